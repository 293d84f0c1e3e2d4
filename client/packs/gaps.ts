/**
 * Decides what a reader gets when some packs of a permit do not open. Every reader goes through here.
 *
 * - Each pack is always tried. An accepted loss only ends the waiting, and changes the error code.
 * - A caller that did not ask for a `partial` result gets an error, never a part.
 * - Gaps are named from the permit, so they tell nothing of the records that it withheld.
 *
 * A gap is a permitted entry that did not open. A loss is accepted once its institution has given
 * the entry up.
 */
import { toHex } from '../../primitives/bytes.ts'
import type { OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { isPackFault, RECORD_LOST } from '../../primitives/custody/pack-fault.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError, isRetryable } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { beginningWith } from '../node-order.ts'
import { sleep } from '../platform.ts'
import { unlessDown } from '../transports/outage.ts'

/** A reader that can do without some packs waits less for them than for an answer at all. */
const OPEN_DEFAULTS = { waitMs: 10_000, gapWaitMs: 3_000, pauseMs: 250 } as const

export interface OpenOptions extends SignedOptions {
  /** How long to keep trying while too few members answer, in ms. */
  readonly keyWaitMs?: number
  /** Returns the entries that open, and lists the others in `missing`. By default it throws. */
  readonly partial?: boolean
}

/** A permitted entry that did not open. The decision proves that it exists; the rest is a node's word. */
export interface MissingEntry {
  readonly record: Uint8Array
  readonly version: number
  /** `CLIENT_RECORD_LOST` if its loss was accepted. With any other code, it may open later. */
  readonly code: string
}

/** The shares or the ciphertext of a permit's packs. */
interface Collection {
  /** The positions in the permit of the packs that are not complete. */
  readonly lacking: readonly number[]
  /** Whether another attempt could complete one of those packs. */
  readonly mayGrow: boolean
  collect(client: Client, signed: SignedOptions): Promise<void>
}

/** An entry of the permit as a node lists it. `accepted` means that its loss was accepted. */
type ListedEntry = Readonly<{ record: string; version: number; accepted: boolean }>

/** The entries of each pack of the permit. Undefined if the node cannot tell. */
type ListedPacks = readonly (readonly ListedEntry[])[] | undefined

/** Whether the loss of every entry of the pack at this position is known to be accepted. */
function isPackLossAccepted(listedPacks: ListedPacks, at: number): boolean {
  if (listedPacks === undefined) return false
  return listedPacks[at]!.every(({ accepted }) => accepted)
}

/**
 * Picks the error to report: a refusal, which names the cause, then a pack's fault, then the first.
 */
function mostTellingError(errors: readonly unknown[]): unknown {
  const refusal = errors.find((each) => errorCode(each) === 'RELEASE_REFUSED')
  return refusal ?? errors.find(isPackFault) ?? errors[0]
}

/** Retries the packs of one permit, and keeps track of those that did not open. */
export class Gaps {
  readonly #client: Client
  readonly #permit: OpenedEvent
  readonly #waitMs: number | undefined
  readonly #isPartial: boolean
  readonly #signed: SignedOptions
  /** Position of a pack in the permit → why it did not open. */
  readonly #errors = new Map<number, SteleError>()

  constructor(client: Client, opened: OpenedEvent, options: OpenOptions) {
    const { keyWaitMs, partial = false, ...signed } = options
    this.#client = client
    this.#permit = opened
    this.#waitMs = keyWaitMs
    this.#isPartial = partial
    this.#signed = signed
  }

  /** Notes that these packs did not open. Rethrows an error that is not about single packs. */
  add(packs: readonly number[], error: unknown): void {
    if (!isPackFault(error)) throw error
    for (const at of packs) this.#errors.set(at, error)
  }

  /**
   * Fills a collection as far as it can. A node may be faulty, so each gets a turn. The rounds go on
   * until the time is up, or until another cannot help. The packs that still lack are then noted.
   * Throws `CLIENT_NETWORK_DOWN` if too few nodes work to give shares.
   */
  fill(collection: Collection): Promise<void> {
    return unlessDown(this.#client.transport, 'shares', this.#signed, (signed) =>
      this.#fill(collection, signed),
    )
  }

  async #fill(collection: Collection, signed: SignedOptions): Promise<void> {
    const client = this.#client
    const nodes = client.transport.nodes()
    const startMs = client.nowMs()
    const isTimeUp = (error: unknown): boolean => {
      const isGap = this.#isPartial && isPackFault(error)
      const waitMs = this.#waitMs ?? OPEN_DEFAULTS[isGap ? 'gapWaitMs' : 'waitMs']
      return client.nowMs() >= startMs + waitMs
    }
    for (;;) {
      const errors: unknown[] = []
      for (let turn = 0; turn < nodes.length; turn++) {
        try {
          const node = turn === 0 ? client : beginningWith(client, nodes, turn)
          return await collection.collect(node, signed)
        } catch (error) {
          if (signed.signal?.aborted === true || !(error instanceof SteleError)) throw error
          errors.push(error)
          // A frozen holder delays every node's answer. So once the time is up, a reader that can
          // do without some packs stops after the second node.
          if (this.#isPartial && turn > 0 && isPackFault(error) && isTimeUp(error)) break
        }
      }
      const error = mostTellingError(errors)
      const mayHelp = errors.some(isRetryable) && collection.mayGrow && !isTimeUp(error)
      if (!mayHelp) return this.add(collection.lacking, error)
      const isLossAccepted =
        isPackFault(error) && (await this.#areLossesAccepted(collection.lacking))
      if (isLossAccepted) return this.add(collection.lacking, error)
      await sleep(OPEN_DEFAULTS.pauseMs, signed.signal)
    }
  }

  /** The entries of the packs that were added. Throws instead, unless the result may be partial. */
  async missing(): Promise<MissingEntry[]> {
    const failed = [...this.#errors]
    if (failed.length === 0) return []
    const listedPacks = await this.#fetchEntries()
    if (listedPacks === undefined || !this.#isPartial) {
      // An outage is reported before an accepted loss, since trying again may cure it.
      for (const [at, error] of failed) {
        if (!isPackLossAccepted(listedPacks, at)) throw error
      }
      throw clientError(RECORD_LOST)
    }
    return failed.flatMap(([at, { code }]) =>
      listedPacks[at]!.map(({ record, version, accepted }) => ({
        record: bytesOf('record', record, 32),
        version,
        code: accepted ? RECORD_LOST : code,
      })),
    )
  }

  /** The error to throw for a large file of the permit, whose download failed with `cause`. */
  async explain({ record, version }: Omit<MissingEntry, 'code'>, cause: unknown): Promise<unknown> {
    const listedPacks = isPackFault(cause) ? await this.#fetchEntries() : undefined
    const id = toHex(record)
    const entry = listedPacks?.flat().find((each) => each.record === id && each.version === version)
    return entry?.accepted ? clientError(RECORD_LOST, { cause }) : cause
  }

  async #areLossesAccepted(packs: readonly number[]): Promise<boolean> {
    const listedPacks = await this.#fetchEntries()
    return packs.every((at) => isPackLossAccepted(listedPacks, at))
  }

  /**
   * Asks a node for the entries of each pack of the permit. Returns undefined if the node cannot
   * tell: it runs an earlier release, or the permit has ended. The reading then fails with its
   * first error, so a revocation never passes for damage.
   */
  async #fetchEntries(): Promise<ListedPacks> {
    const params = { request: toHex(this.#permit.request) }
    try {
      const { packs } = await this.#client.callSigned('chart_gaps', params, this.#signed)
      const fits = this.#permit.packs.every(({ slots }, at) => packs[at]?.length === slots.length)
      return fits ? packs : undefined
    } catch (error) {
      if (this.#signed.signal?.aborted === true || !(error instanceof SteleError)) throw error
      return undefined
    }
  }
}
