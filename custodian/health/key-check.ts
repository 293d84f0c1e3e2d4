/**
 * Compares the custodian's folder with the ledger. A folder that was lost together with its master
 * key looks like a first start; only the ledger shows that the institution has stored packs.
 */
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { KeptSlots, packAt } from '../../contracts/charts/kept-packs.ts'
import { heads, rows } from '../../contracts/charts/tables.ts'
import { progress } from '../../contracts/charts/volumes/tables.ts'
import { remoteState, type RemoteState } from '../../datasets/remote-state.ts'
import type { Task } from '../../host/tasks.ts'
import type { PackChange } from '../../primitives/calls/chart-log.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { unlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { PackKeyStore } from '../keys/pack-key-store.ts'
import type { HealthCheck } from '../../institution/core/health-checks.ts'
import { readMark } from '../backup/recovery-mark.ts'

/** Charts compared at each end of the list: a new folder lacks the oldest, an old copy the newest. */
export const SAMPLE = 3
/** Erased charts have no keys to compare. At most this many charts are read at each end. */
export const READ_MAX = 100
/** Of a long log, this many rows are compared at each end. */
const ROWS = 32
const SCHEDULE = { firstMs: 0, intervalMs: 600_000, retryMs: 1_000 }
const CALL_MS = 10_000

export interface KeyCheckParts {
  readonly directory: string
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  readonly logger: Logger
  readonly signal: AbortSignal
}

export class KeyCheck {
  readonly background: readonly Task[]
  /** Undefined until a comparison has completed. */
  isMissing: boolean | undefined
  readonly #parts: KeyCheckParts
  readonly #call: RequestOptions
  readonly #compared = Promise.withResolvers<void>()

  constructor(parts: KeyCheckParts) {
    this.#parts = parts
    this.#call = { timeoutMs: CALL_MS, retries: 0, signal: parts.signal }
    const failure = 'the keys could not be compared with the ledger'
    this.background = [{ schedule: SCHEDULE, failure, pass: () => this.#compare() }]
  }

  /** Resolves with the first result. */
  get compared(): Promise<void> {
    return this.#compared.promise
  }

  get result(): HealthCheck {
    const name = 'keys'
    if (this.isMissing === false) return { name, ok: true, text: 'none found missing' }
    const text = this.isMissing
      ? 'CUSTODIAN_KEYS_MISSING: the ledger lists records of this institution whose keys are not in `dataDir`; mount the right volume, or run stele custody recover'
      : 'not compared with the ledger yet'
    return { name, ok: false, text }
  }

  async #compare(): Promise<void> {
    const { oldest = [], newest = [] } = (await this.#ends().catch(unlessBeforeUpgrade)) ?? {}
    this.isMissing = (await this.#lacksKeys(oldest)) || (await this.#lacksKeys(newest))
    this.#compared.resolve()
    if (!this.isMissing) return
    const error = new SteleError({
      code: 'CUSTODIAN_KEYS_MISSING',
      message: 'the ledger lists records of this institution whose keys are not in the folder',
    })
    this.#parts.logger.error({ error }, 'keys are missing; run stele custody recover')
  }

  async #ends(): Promise<Record<'oldest' | 'newest', readonly string[]>> {
    const { client } = this.#parts
    const params = { consistency: 'linearizable' } as const
    const { items, next, total } = await client.callSigned('custody_subjects', params, this.#call)
    const from = next && { member: next.member, position: total - READ_MAX }
    const last = from
      ? (await client.callSigned('custody_subjects', { from }, this.#call)).items
      : items.slice(SAMPLE)
    return { oldest: items, newest: last.toReversed() }
  }

  async #lacksKeys(subjects: readonly string[]): Promise<boolean> {
    const { client, directory, packs } = this.#parts
    const mark = await readMark(directory)
    if (mark === 'unfinished') return true
    let compared = 0
    for (const each of subjects.slice(0, READ_MAX)) {
      const state = remoteState(client, 'rising', this.#call)
      const kept = await packsAtEnds(state, bytesOf('items', each, 32))
      for (const { pack, height } of kept)
        if (height > mark && (await packs.getIntact(pack)) === undefined) return true
      if (kept.length > 0 && ++compared === SAMPLE) break
    }
    return false
  }
}

/** The packs at both ends of a chart's log whose keys must still be kept. */
export function packsAtEnds(
  state: RemoteState,
  subject: Uint8Array,
): Promise<(PackChange & { readonly height: bigint })[]> {
  // Without its progress, a chart's whole log would be fetched.
  const expected = [progress.keyOf(subject)]
  return state.read((reader) => {
    const head = reader.get(heads, subject)
    const count = (head?.revision ?? 0) + (head?.pending?.packs.length ?? 0)
    const length = Math.min(count, 2 * ROWS)
    const kept = new KeptSlots(reader, subject)
    return Array.from({ length }, (_, i) => (i < ROWS ? i : count - length + i))
      .filter((at) => kept.logged(at).length > 0)
      .map((at) => ({
        ...packAt(reader, subject, at)!,
        height: reader.get(rows, subject, at)!.height,
      }))
  }, expected)
}
