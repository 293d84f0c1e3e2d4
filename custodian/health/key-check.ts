/**
 * Compares the custodian's folder with the ledger. A folder that was lost together with its master
 * key looks like a first start; only the ledger shows that the institution has stored packs.
 */
import type { Client } from '../../client/create-client.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { KeptSlots, packAt } from '../../contracts/charts/kept-packs.ts'
import { heads, rows, subjectCounts, subjects } from '../../contracts/charts/tables.ts'
import { progress } from '../../contracts/charts/volumes/tables.ts'
import { remoteState, type RemoteState } from '../../datasets/remote-state.ts'
import type { Task } from '../../host/tasks.ts'
import type { PackChange } from '../../primitives/calls/charts/chart-log.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { PackKeyStore } from '../keys/pack-key-store.ts'
import type { HealthCheck } from '../../institution/core/health-checks.ts'
import { readRecoveryMark } from '../backup/recovery-mark.ts'
import { listEnrollersInFolder } from '../backup/custody.ts'

/** Charts compared at each end of the list: a new folder lacks the oldest, an old copy the newest. */
const CHARTS_PER_END = 3
/** Erased charts have no keys to compare. At most this many charts are read at each end. */
const CHARTS_READ_MAX = 100
/** Of a long log, this many rows are compared at each end. */
const ROWS_PER_END = 32
const SCHEDULE = { firstMs: 0, intervalMs: 600_000, retryMs: 1_000 }
const CALL_MS = 10_000

export interface KeyCheckParts {
  readonly directory: string
  readonly member: number
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  readonly logger: Logger
  readonly signal: AbortSignal
}

export class KeyCheck {
  readonly background: readonly Task[]
  /** Whether the folder lacks keys. Undefined until a comparison has completed. */
  isMissing: boolean | undefined
  readonly #services: KeyCheckParts
  readonly #callOptions: RequestOptions
  readonly #compared = Promise.withResolvers<void>()

  constructor(services: KeyCheckParts) {
    this.#services = services
    this.#callOptions = { timeoutMs: CALL_MS, retries: 0, signal: services.signal }
    const failure = 'the keys could not be compared with the ledger'
    this.background = [{ schedule: SCHEDULE, failure, pass: () => this.#compare() }]
  }

  /** Resolves with the first result. */
  get compared(): Promise<void> {
    return this.#compared.promise
  }

  /** The outcome of the last comparison, for /readyz. It fails until the first one has ended. */
  get result(): HealthCheck {
    const name = 'keys'
    if (this.isMissing === false) return { name, ok: true, text: 'none found missing' }
    const text = this.isMissing
      ? 'CUSTODIAN_KEYS_MISSING: the ledger lists records of this institution whose keys are not in `dataDir`; mount the right volume, or run stele custody recover'
      : 'not compared with the ledger yet'
    return { name, ok: false, text }
  }

  /**
   * Sets `isMissing`. Keys count as missing after an unfinished recovery, or if a sampled pack
   * lacks them and is newer than the height up to which the operator has accepted a loss.
   */
  async #compare(): Promise<void> {
    const { client, directory, member, logger } = this.#services
    const ownCharts = await client
      .callSigned('custody_subjects', { consistency: 'linearizable' }, this.#callOptions)
      .catch(rethrowUnlessBeforeUpgrade)
    const state = remoteState(client, 'rising', this.#callOptions)
    // `ownCharts` is undefined until the network is upgraded to charts. Nothing is sampled then.
    const hasCharts = ownCharts !== undefined && ownCharts.total > 0
    const enrollers = hasCharts
      ? await state.read((reader) => listEnrollersInFolder(reader, member))
      : []
    const acceptedHeight = await readRecoveryMark(directory)
    if (acceptedHeight === 'unfinished') this.isMissing = true
    else {
      const isRequired = ({ height }: SampledPack): boolean => height > acceptedHeight
      this.isMissing = await lacksSampledKeys(
        this.#services,
        enrollers,
        this.#callOptions,
        isRequired,
      )
    }
    this.#compared.resolve()
    if (!this.isMissing) return
    const error = new SteleError({
      code: 'CUSTODIAN_KEYS_MISSING',
      message: 'the ledger lists records of this institution whose keys are not in the folder',
    })
    logger.error({ error }, 'keys are missing; run stele custody recover')
  }
}

type SampledPack = PackChange & { readonly height: bigint }

/**
 * Whether the folder lacks the keys of a required pack, in the oldest or newest charts of these
 * members.
 */
export async function lacksSampledKeys(
  { client, packs }: Pick<KeyCheckParts, 'client' | 'packs'>,
  enrollers: readonly number[],
  call: RequestOptions,
  isRequired: (pack: SampledPack) => boolean | Promise<boolean>,
): Promise<boolean> {
  for (const each of await samplePacks(client, enrollers, call)) {
    const storedKeys = await packs.getIntact(each.pack)
    if (storedKeys === undefined && (await isRequired(each))) return true
  }
  return false
}

/** The wanted packs of the oldest and the newest charts that these members enrolled. */
export async function samplePacks(
  client: Client,
  enrollers: readonly number[],
  call: RequestOptions,
  isWanted: (pack: SampledPack) => boolean = () => true,
): Promise<SampledPack[]> {
  async function sampleEnd(enroller: number, end: 'oldest' | 'newest'): Promise<SampledPack[]> {
    const state = remoteState(client, 'rising', call)
    const count = await state.read((reader) => reader.get(subjectCounts, enroller) ?? 0)
    const packsByChart: SampledPack[][] = []
    for (
      let i = 0;
      i < Math.min(count, CHARTS_READ_MAX) && packsByChart.length < CHARTS_PER_END;
      i++
    ) {
      const position = end === 'oldest' ? i : count - 1 - i
      const subject = await state.read((reader) => reader.get(subjects, enroller, position))
      const chartPacks = await packsAtEnds(remoteState(client, 'rising', call), subject!)
      if (chartPacks.some(isWanted)) packsByChart.push(chartPacks.filter(isWanted))
    }
    return packsByChart.flat()
  }
  const samples = enrollers.flatMap((each) => [
    sampleEnd(each, 'oldest'),
    sampleEnd(each, 'newest'),
  ])
  return (await Promise.all(samples)).flat()
}

/** The packs at both ends of a chart's log whose keys must still be kept. */
export function packsAtEnds(state: RemoteState, subject: Uint8Array): Promise<SampledPack[]> {
  // Without the chart's `progress` row, its whole log would be fetched, so that is asked for at
  // once.
  const expected = [progress.keyOf(subject)]
  return state.read((reader) => {
    const head = reader.get(heads, subject)
    // The packs of an unfinished import have rows beyond the chart's revision.
    const pendingRows = head?.pending?.packs.length ?? 0
    const count = (head?.revision ?? 0) + pendingRows
    const length = Math.min(count, 2 * ROWS_PER_END)
    const keptSlots = new KeptSlots(reader, subject)
    const positionsAtEnds = Array.from({ length }, (_, i) =>
      i < ROWS_PER_END ? i : count - length + i,
    )
    return positionsAtEnds
      .filter((at) => keptSlots.logged(at).length > 0)
      .map((at) => ({
        ...packAt(reader, subject, at)!,
        height: reader.get(rows, subject, at)!.height,
      }))
  }, expected)
}
