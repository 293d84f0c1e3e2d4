/**
 * Keeps a custodian from answering while its folder lacks patients. It would call them unknown, and
 * each would be enrolled a second time.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../client/create-client.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { exists } from '../../host/files.ts'
import type { Task } from '../../host/tasks.ts'
import type { PackChange } from '../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { PATIENTS_LOST } from '../../custodian-api/errors.ts'
import type { PackKeyStore } from '../keys/pack-key-store.ts'
import { packsAtEnds, samplePacks } from './key-check.ts'
import { readRecoveryMark } from '../backup/recovery-mark.ts'
import { listEnrollersInFolder } from '../backup/custody.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 5_000, retryMs: 500 }

export interface Folder {
  readonly directory: string
  readonly member: number
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'has'>
}

/**
 * Whether the folder lacks patients that the ledger shows. It samples the packs of patient files
 * and held messages, whose keys only this custodian can have kept. A damaged file, a pack that a
 * program stored by itself, and an unfinished succession do not count.
 */
export async function lacksPatients(folder: Folder, call: RequestOptions = {}): Promise<boolean> {
  const { directory, member, client, packs } = folder
  // A recovery notes the block height up to which the operator has accepted the loss of keys.
  const acceptedHeight = await readRecoveryMark(directory)
  if (acceptedHeight === 'unfinished') return true
  const listed = await client
    .callSigned('custody_subjects', { consistency: 'linearizable' }, call)
    .catch(rethrowUnlessBeforeUpgrade)
  // `listed` is undefined if the network has no charts yet. No patient can be missing then.
  if (listed === undefined || listed.total === 0) return false
  const state = remoteState(client, 'linearizable', call)
  const enrollers = await state.read((reader) => listEnrollersInFolder(reader, member))
  const hasInternal = ({ labels }: PackChange): boolean => labels.flags.some(isInternal)
  const samples = await Promise.all([
    samplePacks(client, enrollers, call, hasInternal),
    packsAtEnds(remoteState(client, 'rising', call), client.signer().id),
  ])
  for (const { pack, height } of samples.flat().filter(hasInternal))
    if (height > acceptedHeight && !(await packs.has(pack))) return true
  return false
}

/**
 * Repeats `lacksPatients` from the start until no patient is missing. After that, nothing on the
 * ledger blocks requests again.
 */
export class PatientGuard {
  readonly background: readonly Task[]
  /** Undefined until the first comparison with the ledger has ended. */
  #isLacking: boolean | undefined
  readonly #folder: Folder
  readonly #compared = Promise.withResolvers<void>()

  constructor(folder: Folder, { logger, signal }: { logger: Logger; signal: AbortSignal }) {
    this.#folder = folder
    const pass = async (): Promise<void> => {
      const isLacking = await lacksPatients(folder, { timeoutMs: 10_000, retries: 0, signal })
      if (isLacking && !this.#isLacking) logger.error({}, PATIENTS_LOST)
      this.#isLacking = isLacking
      this.#compared.resolve()
    }
    const failure = 'the patients could not be compared with the ledger'
    this.background = [{ schedule: SCHEDULE, failure, pass, isDone: () => !this.#isLacking }]
  }

  /**
   * Whether the folder lacks patients. Undefined if the first comparison has not ended within
   * `waitMs`.
   */
  async isLacking(waitMs: number): Promise<boolean | undefined> {
    if (this.#isLacking === undefined)
      await Promise.race([this.#compared.promise, sleep(waitMs, undefined, { ref: false })])
    const isFolderGone = !exists(join(this.#folder.directory, 'keys', 'check'))
    return isFolderGone || this.#isLacking
  }

  /**
   * Throws `CUSTODIAN_CATCHING_UP` unless the folder has all patients. Clients of every release
   * then try again.
   */
  async requireAll(waitMs: number): Promise<void> {
    const isLacking = await this.isLacking(waitMs)
    if (isLacking === false) return
    const message = isLacking ? PATIENTS_LOST : 'the custodian is still checking its folder'
    throw new SteleError({ code: 'CUSTODIAN_CATCHING_UP', message, retryable: true })
  }
}
