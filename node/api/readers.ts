import { equalBytes, fromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { ATTRIBUTES } from '../../primitives/calls/attributes.ts'
import { directiveTerms } from '../../primitives/calls/directives/directives.ts'
import { recordsCalls } from '../../primitives/calls/records.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { receiptBundle } from '../../primitives/receipt.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import { consentCount, isOfItsInstitution, listConsents, listRecords, readAccount, readerOf, readVersion, recordCount } from '../../contracts/index.ts'
import type { ListedConsent, ReadVersion } from '../../contracts/index.ts'
import { howCarried } from '../../contracts/consent/carried.ts'
import { directiveCounts, keptLimits, listDirectives, type ListedDirective } from '../../contracts/consent/directives.ts'
import { maySeeDirective, maySeeGrant } from '../../contracts/consent/visibility.ts'
import { mayRepresent } from '../../contracts/guardians/read.ts'
import { attributes, sequences } from '../../contracts/identity/accounts.ts'
import { readMember, readNode, readRoster, readRecord } from '../../contracts/index.ts'
import { findRow, readPage } from '../../state/db/indexes.ts'
import { peerIdOf } from '../../p2p/identity.ts'
import type { Caller, PageOf, PageQuery, ProvenPageOf } from '../../rpc/ports.ts'
import type { IdentityReader } from '../../rpc/methods/identity.ts'
import type { RecordReader } from '../../rpc/methods/record.ts'
import type { Consent, Directive } from '../../rpc/shapes/consent.ts'
import type { Account, Members } from '../../rpc/shapes/identity.ts'
import type { ReadBackAccounts } from '../../rpc/shapes/read-back.ts'
import type { RecordVersion } from '../../rpc/shapes/record.ts'
import { isRefusedCaller } from './acting-kind.ts'
import { maySeeChart, overseesChart, overseesWholeChart, requireCharts } from './charts/chart.ts'
import { RecordLists } from '../charts/record-lists.ts'
import { ChartRecords, subjectOfPacked } from './charts/chart-records.ts'
import type { Head } from './head.ts'
import { holdsPermit } from './permits.ts'
import { readBackAccounts } from './read-back.ts'
import { Turns } from './turns.ts'
import { endingOfDirective, endingOfGrantees } from './ended-consents.ts'
import { awaitsReview, findRestriction } from './family/consent-restrictions.ts'
import { shownLevel } from './family/trail-level.ts'
import type { NodeView } from './node-view.ts'
import { inheritedOnCollection } from '../../contracts/consent/inherited.ts'
import { presentSources } from './charts/chart-reader.ts'

type ReadersNode = NodeView<'clock' | 'executor' | 'rules' | 'store' | 'world'>

const notFound = (): SteleError => new SteleError({ code: 'RPC_NOT_FOUND', message: 'there is no such thing, or it is not for the caller to know' })

/** Reads accounts, members, consents and records of the committed state. Who may not see a thing is told that there is none. */
export class NodeReaders implements IdentityReader, RecordReader {
  readonly #node: ReadersNode
  readonly #head: Head
  /** A version with all its sections takes milliseconds. */
  readonly #turns = new Turns(1)
  readonly #lists = new RecordLists(() => this.#turns.next())

  constructor(node: ReadersNode, head: Head) {
    this.#node = node
    this.#head = head
  }

  get #reader(): ReturnType<typeof readerOf> {
    return readerOf(this.#node.parts.world.view())
  }

  async readBack(account: string | undefined, caller: Caller): Promise<ReadBackAccounts> {
    return { ...await readBackAccounts(this.#node.parts.world, account, caller), asOf: this.#head.asOf }
  }

  /** Any account may look up another's public keys and certificates: they are what one seals to. */
  account(id: string, _caller: Caller): Promise<Account> {
    const reader = this.#reader
    const account = readAccount(reader, fromHex(id))
    if (account === undefined) return Promise.reject(notFound())
    const certified = ATTRIBUTES.flatMap((attribute) => readRoster(reader).members.flatMap((issuer) => {
      const found = reader.get(attributes, fromHex(id), attribute, issuer)
      return found === undefined ? [] : [{ attribute, value: found.value, until: Number(found.until) }]
    }))
    return Promise.resolve({
      id, kind: account.kind, member: account.member, suspended: account.suspended, enrolledAt: Number(account.createdHeight),
      signKeys: account.signKeys.map(({ key, from }) => ({ key: toHex(key), from: Number(from) })), sealKeys: account.sealKeys.map(({ key, from }) => ({ key: toHex(key), from: Number(from) })),
      attributes: certified, asOf: this.#head.asOf,
    })
  }

  members(): Promise<Members> {
    const reader = this.#reader
    const roster = readRoster(reader)
    const items = roster.members.map((number) => {
      const member = readMember(reader, number)!
      const nodes = member.nodes.map((node) => {
        const { attestationKey, transportKey } = readNode(reader, node)!
        return { node, attestationKey: toHex(ed25519KeyId(attestationKey)), peer: peerIdOf(transportKey), voter: roster.nodes.includes(node) }
      })
      return { member: number, name: member.name, account: toHex(member.account), operatorKey: toHex(ed25519KeyId(member.operatorKey)), nodes, sealKey: toHex(member.operatorSealKey), status: 'active' as const, attributes: [] }
    })
    return Promise.resolve({ items, asOf: this.#head.asOf })
  }

  async list(subject: string, page: PageQuery, caller: Caller): Promise<ProvenPageOf<RecordVersion>> {
    const reader = this.#reader
    const id = fromHex(subject)
    if (!this.#maySeeRecords(id, caller)) throw notFound()
    const chart = ChartRecords.of(reader, this.#node.parts.store, this.#lists, id)
    const all = await chart?.list()
    return this.#provenPage(page, all?.length ?? recordCount(reader, id), async (from, limit) => {
      const items: RecordVersion[] = []
      for (const item of all?.slice(from, from + limit) ?? listRecords(reader, id, from, limit)) {
        if ('current' in item) items.push(...await this.#versions(id, item.record, item.current - 1, 1, chart))
        else items.push(await chart!.version(item, true))
      }
      return items
    })
  }

  async history(record: string, page: PageQuery, caller: Caller): Promise<ProvenPageOf<RecordVersion>> {
    const id = fromHex(record)
    const permitFor = (subject: Uint8Array): Promise<boolean> => holdsPermit(this.#node, caller, (permit) => equalBytes(permit.record, id) && equalBytes(permit.subject, subject))
    // Anyone can register a format 1 record under the id of another chart's packed one, so each subject is tried.
    for (const subject of [subjectOfPacked(this.#reader, id), readRecord(this.#reader, id)?.subject]) {
      if (subject === undefined) continue
      const isKeeper = this.#maySeeRecords(subject, caller)
      if (!isKeeper && !(await permitFor(subject))) continue
      const found = readRecord(this.#reader, id)
      const latest = found !== undefined && equalBytes(found.subject, subject) ? found.latest : 0
      const chart = ChartRecords.of(this.#reader, this.#node.parts.store, this.#lists, subject)
      const packed = chart?.history(id) ?? []
      if (latest + packed.length === 0) continue
      return this.#provenPage(page, latest + packed.length, async (from, limit) => [
        ...await this.#versions(subject, id, from, Math.max(0, Math.min(limit, latest - from)), chart),
        ...await Promise.all(packed.slice(Math.max(0, from - latest), Math.max(0, from + limit - latest)).map((entry) => chart!.version(entry, isKeeper))),
      ])
    }
    throw notFound()
  }

  async consents(patient: string, page: PageQuery, caller: Caller): Promise<PageOf<Consent> & { readonly seq: string }> {
    const reader = this.#reader
    const id = fromHex(patient)
    if (this.#seesOwnOnly(id, caller)) return { ...await this.#page<Consent>(page, 0, () => Promise.resolve([])), seq: '0' }
    this.#mustSee(patient, caller)
    const isLimited = this.#isLimited(id, caller)
    // The patient's sequence number counts her hidden consents too.
    const lastSeq = isLimited ? 0n : reader.get(sequences, id) ?? 0n
    const count = consentCount(reader, id)
    const visible = isLimited ? listConsents(reader, id, 0, count).filter((each) => maySeeGrant(reader, each, fromHex(caller.account))) : undefined
    const slice = (from: number, limit: number): ListedConsent[] => visible?.slice(from, from + limit) ?? listConsents(reader, id, from, limit)
    const listed = await this.#page(page, visible?.length ?? count, (from, limit) => Promise.all(slice(from, limit).map(async (consent) => {
      const { rows } = await readPage(this.#node.parts.world.rows(), { space: 'consentChange', owner: consent.id, order: 'newest', atHeight: Number.MAX_SAFE_INTEGER, limit: 1 })
      const isPaused = consent.state === 'live' && awaitsReview(reader, { patient: id, sinceHeight: consent.sinceHeight })
      return { ...consentJson(consent, lastSeq, toHex(rows[0]?.value ?? consent.id)), ...(isPaused && { restriction: 'paused' as const }), ...endingOfGrantees(reader, [consent.terms.grantee]) }
    })))
    return { ...listed, seq: lastSeq.toString() }
  }

  async directives(patient: string, page: PageQuery, caller: Caller): Promise<PageOf<Directive>> {
    const reader = this.#reader
    const id = fromHex(patient)
    const shown = (each: ListedDirective): Directive => {
      const carried = howCarried(reader, each)
      const restriction = findRestriction(presentSources(this.#node.parts), each)
      return { ...directiveJson(each), ...(reader.get(keptLimits, each.id) && { keepsLimits: true }), ...(carried && { carried }), ...(restriction && { restriction }), ...endingOfDirective(reader, each.terms) }
    }
    const seesOwnOnly = this.#seesOwnOnly(id, caller)
    if (!seesOwnOnly && !maySeeChart(reader, id, caller, this.#node.parts.clock.nowMs())) this.#mustSee(patient, caller)
    if (seesOwnOnly || this.#isLimited(id, caller)) {
      // The list is filtered before it is paged, so that no cursor counts what is hidden.
      const visible = listDirectives(reader, id, 0, reader.get(directiveCounts, id) ?? 0)
        .filter(({ author }) => !seesOwnOnly || toHex(author) === caller.account)
        .filter((each) => maySeeDirective(reader, each, fromHex(caller.account)))
      return this.#page(page, visible.length, (from, limit) => Promise.resolve(visible.slice(from, from + limit).map(shown)))
    }
    requireCharts(this.#node.parts)
    const refusals = caller.kind === 'institution' ? inheritedOnCollection(presentSources(this.#node.parts), id) : []
    const inherited = refusals.map((each) => ({ patient: toHex(each.patient), terms: directiveJson(each).terms }))
    const listed = await this.#page(page, reader.get(directiveCounts, id) ?? 0, (from, limit) => Promise.resolve(listDirectives(reader, id, from, limit).map(shown)))
    return { ...listed, ...(inherited.length > 0 && { inherited }) }
  }

  /** Versions from + 1 to from + limit. */
  #versions(subject: Uint8Array, record: Uint8Array, from: number, limit: number, chart?: ChartRecords): Promise<RecordVersion[]> {
    return this.#turns.each(Array.from({ length: limit }, (_, i) => from + 1 + i), async (number) => {
      const version = readVersion(this.#reader, record, number)!
      return { ...recordJson(record, subject, version, await this.#registration(record, version)), ...await chart?.closing(record) }
    })
  }

  /** Who registered a version, with the storage receipts the transaction carried and the proof of its receipt. Nothing of it is known where the block was pruned. */
  async #registration(record: Uint8Array, { version, height }: ReadVersion): Promise<Registration> {
    const { world, store } = this.#node.parts
    if (!store.keeps(Number(height))) return { id: null, receipts: [], bundle: null }
    const place = await findRow(world.rows(), { space: 'recordVersion', owner: record, height: Number(height), value: u32Bytes(version) })
    const { id, body } = decodeTransaction(store.block(place.height)!.envelope.transactions[place.position]!, this.#node.parts.rules.chain)
    const { receipts } = decode(recordsCalls.register, body.args)
    const bundle = await store.receiptBundle(place)
    return { id: toHex(id), receipts: receipts.map(({ node, signature }) => ({ node, signature: toHex(signature) })), bundle: bundle === undefined ? null : toHex(encode(receiptBundle, bundle)) }
  }

  /** As `#mustSee`, and also the institution that has taken over the subject's chart. */
  #maySeeRecords(subject: Uint8Array, caller: Caller): boolean {
    return maySeeChart(this.#reader, subject, caller, this.#node.parts.clock.nowMs()) || this.#actsForInstitution(subject, caller)
      || overseesWholeChart(this.#reader, subject, caller, this.#node.parts.clock.nowMs())
  }

  #isLimited(subject: Uint8Array, caller: Caller): boolean {
    return shownLevel(this.#reader, subject, caller, this.#node.parts.clock.nowMs()) !== 'V'
  }

  /** A representative whom a refusal names sees only the directives that they wrote. */
  #seesOwnOnly(subject: Uint8Array, caller: Caller): boolean {
    const nowMs = this.#node.parts.clock.nowMs()
    return mayRepresent(this.#reader, subject, fromHex(caller.account), BigInt(nowMs)) && !overseesChart(this.#reader, subject, caller, nowMs)
  }

  /** The subject itself, its other representatives, its institution and that institution's auditors see a subject's consents. */
  #mustSee(subject: string, caller: Caller): void {
    if (caller.account === subject) return
    if (overseesChart(this.#reader, fromHex(subject), caller, this.#node.parts.clock.nowMs())) return
    if (!this.#actsForInstitution(fromHex(subject), caller)) throw notFound()
  }

  #actsForInstitution(subject: Uint8Array, caller: Caller): boolean {
    const ofInstitution = caller.kind === 'institution' || caller.kind === 'auditor' || caller.kind === 'service'
    return ofInstitution && isOfItsInstitution(this.#reader, subject, caller)
      && !isRefusedCaller(this.#reader, subject, caller, this.#node.parts.clock.nowMs())
  }

  async #provenPage<T>(query: PageQuery, count: number, read: (from: number, limit: number) => Promise<T[]>): Promise<ProvenPageOf<T>> {
    return { ...await this.#page(query, count, read), firstHeight: this.#node.parts.store.floor }
  }

  /** Lists grow at their end only, so positions stay. What stands there is read from the present state. */
  async #page<T>({ after, limit, order }: PageQuery, count: number, read: (from: number, limit: number) => Promise<T[]>): Promise<PageOf<T>> {
    const { asOf } = this.#head
    const [size, done] = after === null ? [count, 0] : after.split(':').map(Number)
    if (size === undefined || done === undefined || !Number.isSafeInteger(size) || !Number.isSafeInteger(done) || size > count || done > size) throw new SteleError({ code: 'RPC_CURSOR_INVALID', message: 'the cursor is none of this list' })
    const take = Math.min(limit, size - done)
    const items = order === 'oldest' ? await read(done, take) : (await read(size - done - take, take)).reverse()
    return { items, next: done + take < size ? `${size}:${done + take}` : null, asOf }
  }
}

export function consentJson(consent: ListedConsent, lastSeq: bigint, changedBy: string): Consent {
  const { id, version, state, terms, sinceHeight } = consent
  const { grantee } = terms
  return {
    id: toHex(id), version, status: state === 'live' ? 'active' : 'revoked',
    grantee: { account: grantee.kind === 'account' ? toHex(grantee.value) : null, member: grantee.kind === 'member' ? grantee.value : null },
    from: Number(terms.from), until: Number(terms.until), requires: terms.requires.map((group) => group.map(toHex)), classes: terms.classes, purposes: [...terms.purposes], actions: terms.actions,
    confidentialityMax: terms.confidentialityMax, seq: lastSeq.toString(), changedBy, changedAt: Number(sinceHeight),
  }
}

export function directiveJson({ id, version, state, author, terms, sinceHeight, sinceMs }: ListedDirective): Directive {
  return { id: toHex(id), version, status: state === 'live' ? 'active' : 'revoked', author: toHex(author), terms: toHex(encode(directiveTerms, terms)), changedAt: Number(sinceHeight), changedAtMs: Number(sinceMs) }
}

interface Registration { readonly id: string | null; readonly receipts: RecordVersion['receipts']; readonly bundle: string | null }

function recordJson(record: Uint8Array, subject: Uint8Array, version: ReadVersion, registration: Registration): RecordVersion {
  return {
    record: toHex(record), version: version.version, subject: toHex(subject),
    sections: version.sections.map(({ commitment, blob, size, class: coarse, confidentiality, tags }) => ({ commitment: toHex(commitment), blob: toHex(blob), size: size.toString(), class: coarse, confidentiality, tags: tags.map(toHex) })),
    custodians: [...version.custodians],
    provenance: { activity: version.provenance.activity, author: toHex(version.provenance.author), source: toHex(version.provenance.source), recordedAt: Number(version.provenance.recordedAt) },
    receipts: registration.receipts, registrar: toHex(version.registrar), registeredBy: registration.id, registeredAt: Number(version.height), bundle: registration.bundle,
  }
}
