import { fromHex } from '../primitives/bytes.ts'
import type { RpcRecordVersion } from '../primitives/rpc-types.ts'
import { CustomMethods } from './custom-methods.ts'
import { CustodianLink, type LinkOptions } from './link.ts'
import type { SectionKeyStore } from '../client/actions/register-record.ts'
import { RequestRounds } from './request-rounds.ts'
import { decodeAnswer, encodeRequest, ROWS, timeoutOf } from './wire.ts'
import type { DoorAnswer, DoorRequest } from './wire.ts'

/** The importer's side of the custodian's door. Give it to `registerRecord` as the key store. */
export class CustodianDoorClient extends CustomMethods implements SectionKeyStore {
  readonly #socket: string
  readonly #link: CustodianLink
  readonly #rounds = new RequestRounds({
    one: (body, timeoutMs) => this.#link.post(body, timeoutMs),
    many: (bodies, timeoutMs) => this.askIfKnown('round', bodies, timeoutMs),
  })
  readonly #respond: ((request: Uint8Array) => Promise<Uint8Array>) | undefined

  /** In the custodian's own process, `respond` takes the place of the socket. */
  constructor(options: LinkOptions, respond?: (request: Uint8Array) => Promise<Uint8Array>) {
    super((asked, timeoutMs) => this.#ask(asked, timeoutMs))
    this.#respond = respond
    this.#socket = options.remote?.urls.join(' ') ?? options.socket
    this.#link = new CustodianLink(options)
  }

  /** On the custodian's disk when this returns, with the time at which the source had last changed the content, if told. Throws `CUSTODIAN_UNREACHABLE` (retryable) or `CUSTODIAN_REFUSED`. */
  async keep({ subject, record, version, sections, keys, changedMs }: Parameters<SectionKeyStore['keep']>[0] & { readonly changedMs?: number }): Promise<void> {
    await this.#ask({ kind: 'keepKeys', value: { subject, record, version, changedMs: changedMs === undefined ? null : BigInt(changedMs), keys: keys.map((key, section) => ({ commitment: sections[section]!.commitment, key })) } })
  }

  /** What the custodian knows of a record version of whose sections, as the ledger names them, it has keys; undefined when it has none: after a restore from before it was stored, though an attempt that failed may have left others, or once they are erased. */
  async findKeys({ record, version, sections }: Pick<RpcRecordVersion, 'record' | 'version'> & { readonly sections: readonly { readonly commitment: string }[] }): Promise<{ readonly changedMs?: number } | undefined> {
    const answer = await this.#ask({ kind: 'findKeys', value: { record: fromHex(record), version, commitments: sections.map(({ commitment }) => fromHex(commitment)) } })
    if (answer.kind !== 'keysFound') return undefined
    return answer.value.changedMs === null ? {} : { changedMs: Number(answer.value.changedMs) }
  }

  /** Keeps the tag key of a relation, that is of one patient account. */
  async keepRelation(subject: Uint8Array, tagKey: Uint8Array): Promise<void> {
    await this.#ask({ kind: 'keepRelation', value: { subject, tagKey } })
  }

  /** Keeps the signed enrolment of a card and, with it, the tag key of the account that it will make. A later one of the same card takes its place. */
  async keepEnrolment(enrolment: Extract<DoorRequest, { kind: 'keepEnrolment' }>['value']): Promise<void> {
    await this.#ask({ kind: 'keepEnrolment', value: enrolment })
  }

  /** The signed enrolment of a card; undefined when there was none. */
  async enrolment(card: Uint8Array): Promise<Uint8Array | undefined> {
    const answer = await this.#ask({ kind: 'enrolment', value: { card } })
    return answer.kind === 'enrolment' ? answer.value.transaction ?? undefined : undefined
  }

  /** Undefined when the relation is unknown or was erased. */
  async tagKey(subject: Uint8Array): Promise<Uint8Array | undefined> {
    const answer = await this.#ask({ kind: 'relation', value: { subject } })
    return answer.kind === 'relation' ? answer.value.tagKey ?? undefined : undefined
  }

  close(): void {
    this.#link.close()
  }

  async #ask(asked: DoorRequest, timeoutMs = timeoutOf(asked)): Promise<DoorAnswer> {
    const body = encodeRequest(asked)
    return decodeAnswer(await (this.#respond?.(body) ?? this.#rounds.post(ROWS[asked.kind].step, body, timeoutMs)), this.#socket)
  }
}
