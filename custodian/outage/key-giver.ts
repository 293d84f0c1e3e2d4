/**
 * Releases the keys of the institution's own records during an outage (ADR 0197).
 *
 * The own node judges each read. The custodian trusts it for that and for the outage, and checks the
 * rest itself. So neither the node alone, nor a gateway with the operator key, can get a key, and no
 * key leaves before its read is in the journal.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { isKeyOf, isSignedWithin, mayBeReader } from '../../contracts/emergency/outages.ts'
import { outageSwitches } from '../../contracts/emergency/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Task } from '../../host/tasks.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { OpenedPack } from '../../primitives/calls/charts/chart-requests.ts'
import { outageReadId, type OutageReadBody } from '../../primitives/calls/outages.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { isSignedRead, openReadDetails, outageOrder } from '../../privacy/outage-messages.ts'
import { sealPageKeys, type OutageOrder } from '../../privacy/outage-messages.ts'
import { descriptorKeyOf } from '../../privacy/packs/pack-format.ts'
import type { PackKeyStore } from '../keys/pack-key-store.ts'
import type { Journal } from './journal.ts'
import type { KnownHeight } from './known-height.ts'

const WAIT_MS = 20_000
/** The time for a call, beyond the wait that it asks for. */
const CALL_MS = 5_000
/** The pause after the node gave no reads: it is down, older, or another institution's. */
const PAUSE_MS = { retryable: 1_000, lasting: 30_000 } as const

export interface GiverParts {
  /** Signs as the institution, holds its seal key, and calls only its own node. */
  readonly client: Client
  readonly member: number
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  readonly journal: Pick<Journal, 'add'>
  readonly known: Pick<KnownHeight, 'minHeight'>
  readonly logger: Logger
  readonly signal: AbortSignal
}

const refused = (reason: string): SteleError =>
  new SteleError({ code: 'OUTAGE_READ_REFUSED', message: reason })

export class OutageKeyGiver {
  readonly background: Task
  readonly #parts: GiverParts
  /** The answers that are being made. None of them rejects. */
  readonly #underWay = new Set<Promise<void>>()

  constructor(parts: GiverParts) {
    this.#parts = parts
    const schedule = { firstMs: 0, intervalMs: 0, retryMs: PAUSE_MS.retryable }
    const failure = 'the reads of an outage could not be fetched'
    this.background = { schedule, failure, pass: () => this.#takeOrders() }
  }

  /** Waits for the answers that are under way. */
  async close(): Promise<void> {
    await Promise.all(this.#underWay)
  }

  /** Whether the own node says that there is an outage, in which the institution may read. */
  async isOpen(): Promise<boolean> {
    const { client, signal } = this.#parts
    const options = { signal, retries: 0, timeoutMs: CALL_MS }
    const { reading, untilMs } = await client.callSigned('outage_status', {}, options)
    return reading === 'open' && untilMs !== null && client.nowMs() < untilMs
  }

  /** Checks and journals a read, and then returns its sealed keys. Throws if any step fails. */
  async release({ judged, details: sealed }: OutageOrder): Promise<Uint8Array> {
    const { client, journal } = this.#parts
    const chain = client.chain.id
    const { body } = judged.read
    if (!isSignedRead(chain, judged.read)) throw refused('the reader has not signed the read')
    const [isOpen] = await Promise.all([this.isOpen(), this.#requireProven(body)])
    if (!isOpen) throw refused('the node reports no outage in which charts may be read')
    const details = await openReadDetails(chain, body, sealed, client.signer().sealKeys!.secretKey)
    if (details === undefined) throw refused('the audit details are not those that were signed')
    // The ledger would refuse a report with these times, and the read would reach no trail.
    const isCurrent =
      isSignedWithin(body, BigInt(client.nowMs())) &&
      isSignedWithin(body, judged.readAtMs) &&
      judged.sinceMs <= judged.readAtMs &&
      (judged.emergency?.sinceMs ?? 0n) <= judged.readAtMs
    if (!isCurrent) throw refused('the read was not signed just now')
    const isNew = await journal.add(toHex(outageReadId(chain, body)), { judged, details })
    if (!isNew) throw refused('the read has been answered before')
    const keys = await Promise.all(
      (judged.grant?.packs ?? []).map((each) => this.#keysOf(body, each)),
    )
    return sealPageKeys(chain, body, keys)
  }

  /** Throws unless the ledger proves that the mode is on, and that the key is the reader's. */
  async #requireProven({ reader: id, signer }: OutageReadBody): Promise<void> {
    const { client, member, known, signal } = this.#parts
    const state = remoteState(
      client,
      { minHeight: known.minHeight },
      { signal, retries: 0, timeoutMs: CALL_MS },
    )
    const { isOn, account } = await state.read((reader) => ({
      isOn: reader.get(outageSwitches, member)?.on === true,
      account: reader.get(accounts, id),
    }))
    if (!isOn) throw refused('the institution has not turned on reading in an outage')
    const isOwn =
      account?.member === member &&
      !account.suspended &&
      mayBeReader(account) &&
      isKeyOf(account, signer)
    if (!isOwn) throw refused('the read is not signed by an account of this institution')
  }

  /** Null for a pack of another chart, whose patient would not see the read. */
  async #keysOf(body: OutageReadBody, { pack, slots }: OpenedPack): Promise<Uint8Array[] | null> {
    const kept = await this.#parts.packs.getIntact(pack)
    if (kept === undefined || !equalBytes(kept.subject, body.subject)) return null
    const bySlot = new Map(kept.entries.map(({ slot, key }) => [slot, key]))
    if (!slots.every((slot) => bySlot.has(slot))) return null
    const keys = slots.map((slot) => bySlot.get(slot)!)
    return body.part === 'body' ? keys : keys.map(descriptorKeyOf)
  }

  /** Waits at the node for judged reads, and starts to answer them. */
  async #takeOrders(): Promise<void> {
    const { client, logger, signal } = this.#parts
    const options = { signal, retries: 0, timeoutMs: WAIT_MS + CALL_MS }
    try {
      const { items } = await client.callSigned('outage_requests', { waitMs: WAIT_MS }, options)
      for (const item of items) {
        const answering: Promise<void> = this.#answer(item)
          .catch((error: unknown) => this.#logRefusal(error))
          .finally(() => this.#underWay.delete(answering))
        this.#underWay.add(answering)
      }
    } catch (error) {
      const code = errorCode(error)
      // The other tasks report a node that is down.
      logger.debug({ code }, 'the node gives no reads of an outage')
      const isLasting = code === 'RPC_METHOD_UNKNOWN' || code === 'RPC_FORBIDDEN'
      await sleep(isLasting ? PAUSE_MS.lasting : PAUSE_MS.retryable, undefined, { signal })
    }
  }

  async #answer(item: string): Promise<void> {
    const { client, signal } = this.#parts
    const order = decode(outageOrder, bytesOf('items', item))
    const read = toHex(outageReadId(client.chain.id, order.judged.read.body))
    const keys = await this.release(order).then(toHex, (error: unknown) => {
      this.#logRefusal(error)
      return null
    })
    await client.callSigned('outage_answer', { read, keys }, { signal, retries: 0 })
  }

  #logRefusal(error: unknown): void {
    const { logger, signal } = this.#parts
    if (!signal.aborted) logger.warn({ error }, 'a read in the outage got no keys')
  }
}
