/** What the ledger has only hashes of: events, for their parties, and names, for all partners. */
import { Type } from 'typebox'
import { eventBy } from '../../../contracts/drugs/events.ts'
import { takesPart, type DrugSettings } from '../../../contracts/drugs/partners.ts'
import { products, type EventRow } from '../../../contracts/drugs/tables.ts'
import { hashesOf } from '../interop/epcis/aliases.ts'
import { EPCIS_LIMITS } from '../interop/epcis/errors.ts'
import type { TraceEvent } from '../interop/epcis/model.ts'
import { readEpcis } from '../interop/epcis/read.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { textHash } from '../../../primitives/calls/drugs.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { NO_PATIENTS } from '../../../gateway/core/lifetime.ts'
import { forbidden, notFound } from '../../../gateway/core/refusal.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { askMember } from '../../../gateway/core/peers.ts'
import { openLedger, type Ledger } from './drugs-contract.ts'
import { TEXT_LENGTH_MAX } from './schemas.ts'

export const eventStore = (context: GatewayContext): Promise<Store<string>> =>
  context.store('drug-events', { ...NO_PATIENTS, bytesMax: 3 * EPCIS_LIMITS.bytes })
const textStore = (context: GatewayContext): Promise<Store<string>> =>
  context.store('drug-texts', NO_PATIENTS)

export const mayRead = (row: EventRow, member: number, settings: DrugSettings): boolean =>
  [row.by, ...row.partners, ...settings.regulators].includes(member)

export async function keepEvent(context: GatewayContext, event: TraceEvent): Promise<void> {
  await (await eventStore(context)).put(toHex(event.hash), event.source)
}

/** Returns the hash for the ledger. */
export async function keepText(context: GatewayContext, text: string): Promise<Uint8Array> {
  const store = await textStore(context)
  const hash = textHash(text)
  if ((await store.get(toHex(hash))) === undefined) await store.put(toHex(hash), text)
  return hash
}

/** For another member's gateway. */
export async function produce(
  context: GatewayContext,
  kind: 'event' | 'text',
  hash: string,
  member: number,
): Promise<{ text: string }> {
  const { rows, settings, member: own } = await openLedger(context)
  if (kind === 'event') {
    const row = await rows.read((reader) => eventBy(reader, fromHex(hash), own))
    if (row === undefined || !mayRead(row, member, settings))
      throw forbidden("only the event's trading partners and the regulators may read it")
  } else if (!takesPart(settings, member)) throw forbidden('only trading partners may read that')
  const text = await (await (kind === 'event' ? eventStore : textStore)(context)).get(hash)
  if (text === undefined) throw notFound('this gateway does not have it')
  return { text }
}

/** Fetches the details for one request, and stops asking a gateway that did not answer. */
export class Details {
  readonly #context: GatewayContext
  readonly #ledger: Ledger
  readonly #silent = new Set<number>()

  constructor(context: GatewayContext, ledger: Ledger) {
    this.#context = context
    this.#ledger = ledger
  }

  async event(hash: Uint8Array, by: number): Promise<TraceEvent | undefined> {
    const kept = await (await eventStore(this.#context)).get(toHex(hash))
    const source = kept ?? (await this.#ask(by, 'event', hash, EPCIS_LIMITS.bytes))
    try {
      const found = source === undefined ? [] : readEpcis(source)
      const hashes = found.length === 1 ? hashesOf(found[0]!) : []
      return hashes.some((each) => equalBytes(each, hash)) ? found[0] : undefined
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#context.logger.warn({ member: by, code: error.code }, 'an event was not readable')
      return undefined
    }
  }

  /** Keeps a copy, so that later requests tell the other member nothing. */
  async text(hash: Uint8Array, by: number): Promise<string | null> {
    const kept = await (await textStore(this.#context)).get(toHex(hash))
    if (kept !== undefined) return kept
    const sent = await this.#ask(by, 'text', hash, TEXT_LENGTH_MAX)
    if (sent === undefined || !equalBytes(textHash(sent), hash)) return null
    await keepText(this.#context, sent)
    return sent
  }

  async productName(gtin: bigint): Promise<string | null> {
    const row = await this.#ledger.rows.read((reader) => reader.get(products, gtin))
    return row === undefined ? null : this.text(row.name, row.manufacturer)
  }

  async #ask(
    member: number,
    kind: 'event' | 'text',
    hash: Uint8Array,
    maxLength: number,
  ): Promise<string | undefined> {
    if (member === this.#ledger.member || this.#silent.has(member)) return undefined
    const answer = Type.Object({ text: Type.String({ maxLength }) })
    const request = { method: 'drug_details', params: { kind, hash: toHex(hash) }, answer }
    const sent = await askMember(this.#context, member, request)
    if (sent === undefined) this.#silent.add(member)
    return sent?.text
  }
}
