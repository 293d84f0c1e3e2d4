/** The institution's trials: their proven state, and the documents that match it. */
import { Type, type Static, type TSchema } from 'typebox'
import { Value } from 'typebox/value'
import type { TrialSummary } from '../client/types.ts'
import { DOCUMENT_BYTES_MAX, outcomesSchema, protocolSchema } from '../interop/schema.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { trialKeys, trialRow, trialVersionRow } from '../../../primitives/calls/trials.ts'
import type { TrialRow, TrialVersionRow } from '../../../primitives/calls/trials.ts'
import { u32 } from '../../../primitives/codec.ts'
import { hash32 } from '../../../primitives/ids.ts'
import { protocolHashes, saltedHash, trialName } from '../../../primitives/trial-protocol.ts'
import type { ProtocolDocument, ResultsDocument } from '../../../primitives/trial-protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { oneTo, prove, proveAll } from '../../../gateway/core/contract-calls.ts'
import { NO_PATIENTS } from '../../../gateway/core/lifetime.ts'
import { memberNumbers } from '../../../gateway/core/members.ts'
import { notFound } from '../../../gateway/core/refusal.ts'
import { CLOSED, hex32 } from '../../../gateway/core/schemas.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { refusal } from './errors.ts'
import { askMember } from '../../../gateway/core/peers.ts'

const STORED_BYTES_MAX = 2 * DOCUMENT_BYTES_MAX

export const reasonSchema = Type.String({ maxLength: 2_000, pattern: '\\S' })

const protocolDocument = Type.Object(
  { salt: hex32, protocol: protocolSchema, change: Type.Optional(reasonSchema) },
  CLOSED,
)
const resultsDocument = Type.Object({ salt: hex32, outcomes: outcomesSchema }, CLOSED)
type Document = ProtocolDocument | ResultsDocument

export interface ProvenTrial extends TrialRow {
  readonly id: Uint8Array
}

export interface Trial extends ProvenTrial {
  /** Oldest first. `document` is undefined until the sponsor has produced it. */
  readonly versions: readonly (TrialVersionRow & { document: ProtocolDocument | undefined })[]
}

export const isParty = ({ sponsor, sites }: TrialRow, member: number): boolean =>
  sponsor === member || sites.includes(member)

export const newestDocument = ({ versions }: Trial): ProtocolDocument | undefined =>
  versions.findLast(({ document }) => document)?.document

export function summaryOf(trial: Trial): TrialSummary {
  const { id, versions, lockedMs, ...row } = trial
  const protocol = newestDocument(trial)?.protocol
  return {
    id: toHex(id),
    name: (protocol && trialName(protocol)) ?? null,
    title: protocol?.title ?? null,
    ...row,
    registeredMs: Number(versions[0]!.timeMs),
    lockedMs: lockedMs === null ? null : Number(lockedMs),
  }
}

export class Catalogue {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Throws unless this institution and `member` are both sponsor or site. */
  async proven(id: Uint8Array, member = this.#context.institution.member): Promise<ProvenTrial> {
    const [row] = await prove(this.#context, trialRow, [trialKeys.trials(id)], 'linearizable')
    if (row && isParty(row, member) && isParty(row, this.#context.institution.member))
      return { ...row, id }
    throw refusal('TRIAL_NOT_FOUND', 'the institution has no part in such a trial')
  }

  async get(id: Uint8Array): Promise<Trial> {
    return (await this.#withDocuments([await this.proven(id)]))[0]!
  }

  async list(): Promise<Trial[]> {
    const context = this.#context
    const { member } = context.institution
    const [count = 0] = await prove(context, u32, [trialKeys.memberCounts(member)], 'linearizable')
    const keys = oneTo(count).map((number) => trialKeys.memberTrials(member, number))
    const ids = await proveAll(context, hash32, keys)
    const rows = await proveAll(context, trialRow, ids.map(trialKeys.trials))
    return this.#withDocuments(rows.map((row, at) => ({ ...row, id: ids[at]! })))
  }

  /** By NCT number, short name or id. `NAME@SPONSOR` tells two sponsors' trials apart. */
  async find(text: string): Promise<Trial> {
    if (/^[0-9a-f]{64}$/.test(text)) return this.get(fromHex(text))
    const [name, at] = text.trim().normalize('NFC').toLowerCase().split('@')
    const [sponsor] = at === undefined ? [] : await memberNumbers(this.#context, [at])
    const named = (await this.list()).flatMap((trial) => {
      const protocol = newestDocument(trial)?.protocol
      const names = [protocol?.nct, protocol?.name].map((each) => each?.toLowerCase())
      return names.includes(name) && trial.sponsor === (sponsor ?? trial.sponsor) ? [trial] : []
    })
    // An acronym gives way to a trial that has no other name.
    const exact = named.filter((trial) => summaryOf(trial).name?.toLowerCase() === name)
    const found = exact.length > 0 ? exact : named
    if (found.length === 1) return found[0]!
    const choices = found.map((trial) => `${summaryOf(trial).name}@${trial.sponsor}`).join(', ')
    const message = choices
      ? `several trials are named "${text}"; give one of ${choices}`
      : `the institution has no trial named "${text}"; \`stele trial list\` shows its trials`
    throw refusal('TRIAL_NOT_FOUND', message)
  }

  /** The sponsor stores a document before it commits the hash. Returns that hash. */
  async keep(trial: Uint8Array, document: Document): Promise<Uint8Array> {
    const hash = saltedHash('trial-document', document)
    await (await this.#store()).put(keyOf(trial, hash), document)
    return hash
  }

  /** For another member's gateway. */
  async produce(trial: string, hash: string, member: number): Promise<Document> {
    const { id } = await this.proven(fromHex(trial), member)
    const document = await (await this.#store()).get(keyOf(id, fromHex(hash)))
    if (document === undefined) throw notFound('this gateway does not have the document')
    return document
  }

  results(trial: ProvenTrial, hash: Uint8Array): Promise<ResultsDocument | undefined> {
    return this.#document(trial, hash, resultsDocument)
  }

  async #withDocuments(trials: readonly ProvenTrial[]): Promise<Trial[]> {
    const keys = trials.flatMap(({ id, version }) =>
      oneTo(version).map((each) => trialKeys.versions(id, each)),
    )
    const rows = await proveAll(this.#context, trialVersionRow, keys)
    return Promise.all(
      trials.map(async (trial) => {
        const versions = rows.splice(0, trial.version).map(async (row) => {
          const document = await this.#document(trial, row.protocol, protocolDocument)
          return {
            ...row,
            document: document && hasOutcomesOf(document, row) ? document : undefined,
          }
        })
        return { ...trial, versions: await Promise.all(versions) }
      }),
    )
  }

  /** Asks the sponsor once, and keeps a copy that the sponsor cannot take back. */
  async #document<S extends TSchema>(
    { id, sponsor }: ProvenTrial,
    hash: Uint8Array,
    schema: S,
  ): Promise<Static<S> | undefined> {
    const kept = await (await this.#store()).get(keyOf(id, hash))
    if (kept !== undefined) return Value.Check(schema, kept) ? kept : undefined
    if (sponsor === this.#context.institution.member) return undefined
    const params = { trial: toHex(id), hash: toHex(hash) }
    const request = { method: 'trial_document', params, answer: schema }
    const sent = await askMember(this.#context, sponsor, request)
    const isTooLong = Buffer.byteLength(JSON.stringify(sent ?? null)) > STORED_BYTES_MAX - 1024
    if (!sent || isTooLong || !equalBytes(saltedHash('trial-document', sent as Document), hash))
      return undefined
    await this.keep(id, sent as Document)
    return sent
  }

  #store(): Promise<Store<Document>> {
    return this.#context.store('trial-documents', { ...NO_PATIENTS, bytesMax: STORED_BYTES_MAX })
  }
}

const keyOf = (trial: Uint8Array, hash: Uint8Array): string => `${toHex(trial)} ${toHex(hash)}`

function hasOutcomesOf(document: ProtocolDocument, row: TrialVersionRow): boolean {
  const { primary, secondary } = protocolHashes(document)
  return equalBytes(primary, row.primary) && equalBytes(secondary, row.secondary)
}
