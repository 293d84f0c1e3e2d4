import { DISK_FULL_CODES } from '../host/disk-full.ts'
import { invariant } from '../primitives/assert.ts'
import { fromHex } from '../primitives/bytes.ts'
import { decode, encode } from '../primitives/codec.ts'
import { SteleError } from '../primitives/error.ts'
import type { RpcRecordVersion } from '../primitives/rpc-types.ts'
import type { PackKeys } from '../client/packs/deal-keys.ts'
import type { RepairPace } from './messages/repair-pace.ts'
import { PATIENTS_LOST } from './errors.ts'
import type { VisitsAnswer, VisitsRequest } from './messages/claims.ts'
import type { FactAnswer, FactRequest } from './messages/record-proofs.ts'
import type { CountRequest, GenomeCount, GenomeStatus } from './messages/genomics.ts'
import type { MemosAnswer, MemosRequest } from './messages/alias-memos.ts'
import type { MarkAnswer, MarkRequest } from './messages/gateway-marks.ts'
import type { HeldAnswer, HeldRequest } from './messages/held-messages.ts'
import { CustodianLink, type LinkOptions } from './link.ts'
import type { NameQuery } from './messages/name-query.ts'
import type { PackNotes } from './messages/pack-keys.ts'
import type { SectionKeyStore } from '../client/actions/register-record.ts'
import { LabelGraph } from './labels/graph.ts'
import type { AddLabels, FinishLabels, Inherited, LabelsAdded, LabelsFinished } from './messages/labels.ts'
import { NO_LABELS } from './patients/patient-file.ts'
import type { RememberedLabels } from './patients/patient-file.ts'
import { identifying, NO_IDENTITY, splitNotes, type PatientIdentity } from './patients/patient-identity.ts'
import { holds, mainNumber, narrow, type Candidate } from './patients/patient-matching.ts'
import type { ClaimMode, ClaimResult, PatientMatches } from './patients/identity-claims.ts'
import type { BareRowsAnswer, RowsAnswer, RowsRequest } from './messages/studies.ts'
import type { AnswerOf, RequestOf, ReviewRequest } from './messages/reviews.ts'
import type { IndexCommand, IndexStatus } from './messages/index-status.ts'
import { BODY_BYTES_MAX, doorAnswer, doorRequest } from './wire.ts'
import type { DoorAnswer, DoorRequest } from './wire.ts'
import type { TombstoneAnswer, TombstoneRequest } from './messages/tombstones.ts'

const TIMEOUT_MS = 10_000
/** A backup waits for a transaction, and now and then for a second. */
const BACKUP_TIMEOUT_MS = 120_000
/** Some requests about reviews read every patient's file. */
const REVIEWS_TIMEOUT_MS = 600_000
/** The first question after a start opens the genomes. That goes on after a timeout. */
const GENOMES_TIMEOUT_MS = 30_000
/** The first request about an account reads its whole label log. */
const LABELS_TIMEOUT_MS = 120_000
/** An update may wait for an election, and then for up to a hundred packs. */
const UPDATE_TIMEOUT_MS = 300_000
/** A search by name waits while its lookup is built. That goes on after a timeout. */
const SEARCH_TIMEOUT_MS = 60_000
const FACT_TIMEOUT_MS = 90_000
const CATCH_UP_TIMEOUT_MS = 3_000

/** A custodian of an earlier release cannot decode the requests that came later. */
const isUnknownRequest = (error: unknown): boolean => error instanceof SteleError && error.code === 'CUSTODIAN_REFUSED' && String(error.details['code']).startsWith('CODEC_')

const candidatesIn = (answer: DoorAnswer | undefined): Candidate[] | undefined =>
  answer?.kind === 'candidates' ? answer.value.map(({ account, identity, notes }) => ({ account, identity: { ...identity, notes } })) : undefined

/** For a custodian of an earlier release, which takes every number to identify. */
const withoutNotes = (claim: PatientIdentity): PatientIdentity => claim.notes === undefined ? claim : { ...splitNotes(claim).identity, identifiers: identifying(claim) }

/** The importer's side of the custodian's door. Give it to `registerRecord` as the key store. */
export class CustodianDoorClient implements SectionKeyStore {
  readonly #socket: string
  readonly #link: CustodianLink
  readonly #respond: ((request: Uint8Array) => Promise<Uint8Array>) | undefined

  /** In the custodian's own process, `respond` takes the place of the socket. */
  constructor(options: LinkOptions, respond?: (request: Uint8Array) => Promise<Uint8Array>) {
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

  /** Keeps the keys of a pack's entries; on the custodian's disk when this returns. */
  async keepPack({ subject, pack, entries }: PackKeys): Promise<void> {
    await this.#ask({ kind: 'keepPack', value: { subject, pack, entries: [...entries] } })
  }

  /** The importer's notes on those entries of a pack whose keys the custodian has. */
  async packNotes(pack: Uint8Array): Promise<PackNotes> {
    const answer = await this.#ask({ kind: 'packNotes', value: { pack } })
    return answer.kind === 'packNotes' ? answer.value : []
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

  /** A custodian of an earlier release cannot read memos, which counts as an unread entry. */
  async aliasMemos(value: MemosRequest): Promise<MemosAnswer> {
    const answer = await this.#askIfKnown({ kind: 'aliasMemos', value })
    return answer?.kind === 'aliasMemos' ? answer.value : { memos: [], unread: 1, next: null }
  }

  /** The erased accounts of a person. A custodian of an earlier release knows none. */
  async tombstones(value: TombstoneRequest): Promise<TombstoneAnswer> {
    const answer = await this.#askIfKnown({ kind: 'tombstones', value })
    return answer?.kind === 'tombstones' ? answer.value : []
  }

  /** Says that an account's tag key is lost, so that its patient's next account gets her opt-out. */
  async giveUpAccount(subject: Uint8Array): Promise<void> {
    await this.#askIfKnown({ kind: 'giveUpAccount', value: { subject } })
  }

  async gatewayMark(value: MarkRequest): Promise<MarkAnswer> {
    const answer = await this.#ask({ kind: 'gatewayMark', value })
    invariant(answer.kind === 'gatewayMark', 'the custodian answers what it was asked')
    return answer.value
  }

  /** Undefined when the relation is unknown or was erased. */
  async tagKey(subject: Uint8Array): Promise<Uint8Array | undefined> {
    const answer = await this.#ask({ kind: 'relation', value: { subject } })
    return answer.kind === 'relation' ? answer.value.tagKey ?? undefined : undefined
  }

  /** On the custodian's disk. Undefined from a custodian of an earlier release. */
  async freeBytes(): Promise<bigint | undefined> {
    const answer = await this.#askIfKnown({ kind: 'freeBytes', value: {} }, CATCH_UP_TIMEOUT_MS)
    return answer?.kind === 'freeBytes' ? answer.value ?? undefined : undefined
  }

  /** Undefined from a custodian of an earlier release. */
  async repairPace(): Promise<RepairPace | undefined> {
    const answer = await this.#askIfKnown({ kind: 'repairPace', value: {} }, CATCH_UP_TIMEOUT_MS)
    return answer?.kind === 'repairPace' ? answer.value ?? undefined : undefined
  }

  /** True from a custodian of an earlier release. */
  async reachesNode(): Promise<boolean> {
    const answer = await this.#askIfKnown({ kind: 'reachesNode', value: {} }, TIMEOUT_MS)
    return answer?.kind !== 'reachesNode' || answer.value
  }

  /** The accounts that a patient's identifiers lead to. More than one means that the patient is ambiguous. */
  async findAccounts(identity: PatientIdentity): Promise<Uint8Array[]> {
    if (identity.notes !== undefined && identity.identifiers.some(({ system }) => system !== '')) {
      const { likely } = narrow(identity, await this.matchPatients(identity))
      const main = mainNumber(identity)
      if (likely.length > 1 && likely.every((each) => holds(each.identity, main))) {
        // The custodian knows whether they are duplicates that have been merged.
        const distinct = await this.findAccounts({ ...NO_IDENTITY, identifiers: [main!] })
        if (distinct.length === 1) return distinct
      }
      if (likely.length > 0 || identity.linkedIds.length === 0) return likely.map(({ account }) => account)
      return this.findAccounts({ ...NO_IDENTITY, linkedIds: identity.linkedIds })
    }
    const answer = await this.#ask({ kind: 'findAccounts', value: { identity: splitNotes(identity).identity } })
    invariant(answer.kind === 'accounts', 'the response fits the request')
    return answer.value
  }

  /** The accounts that have a claim's numbers, with all that is known of each. */
  async matchPatients(claim: PatientIdentity): Promise<Candidate[]> {
    const answer = await this.#askIfKnown({ kind: 'matchPatients', value: splitNotes(claim) }, TIMEOUT_MS)
    return candidatesIn(answer) ?? Promise.all((await this.findAccounts(withoutNotes(claim))).map((account) => this.patient(account)))
  }

  /** As `identity`, with the notes of the patient index. */
  async patient(account: Uint8Array): Promise<Candidate> {
    const answer = await this.#askIfKnown({ kind: 'patient', value: { subject: account } }, TIMEOUT_MS)
    return candidatesIn(answer)?.[0] ?? { account, identity: await this.identity(account) }
  }

  /** The first patients with this identifier (`value` or `system|value`), name or account id prefix. */
  async searchPatients(text: string): Promise<PatientMatches> {
    const answer = await this.#ask({ kind: 'searchPatients', value: { text } }, SEARCH_TIMEOUT_MS)
    invariant(answer.kind === 'patients', 'the response fits the request')
    return answer.value
  }

  /** Every account that fits, in ascending order. Undefined from a custodian of an earlier release. */
  async findByName(value: NameQuery): Promise<Uint8Array[] | undefined> {
    const answer = await this.#askIfKnown({ kind: 'findByName', value }, SEARCH_TIMEOUT_MS)
    return answer?.kind === 'foundAccounts' ? answer.value : undefined
  }

  /** The first accounts with an identifier of this system. Undefined as for `findByName`. */
  async findInSystem(system: string): Promise<Uint8Array[] | undefined> {
    const answer = await this.#askIfKnown({ kind: 'findInSystem', value: { system } }, SEARCH_TIMEOUT_MS)
    return answer?.kind === 'foundAccounts' ? answer.value : undefined
  }

  /** Exact counts over the patients whose limits allow the use. The caller must add the noise. */
  async countGenomes(value: CountRequest): Promise<GenomeCount> {
    const answer = await this.#ask({ kind: 'countGenomes', value }, GENOMES_TIMEOUT_MS)
    invariant(answer.kind === 'genomeCount', 'the response fits the request')
    return answer.value
  }

  async genomeStatus(subject: Uint8Array): Promise<GenomeStatus> {
    const answer = await this.#ask({ kind: 'genomeStatus', value: { subject } }, GENOMES_TIMEOUT_MS)
    invariant(answer.kind === 'genomeStatus', 'the response fits the request')
    return answer.value
  }

  /** One value from a patient's chart, for an attestation that the patient asked for. */
  async readFact(value: FactRequest): Promise<FactAnswer> {
    const answer = await this.#ask({ kind: 'readFact', value }, FACT_TIMEOUT_MS)
    invariant(answer.kind === 'fact', 'the response fits the request')
    return answer.value
  }

  /** The visits that a claim's lines are for. A custodian of an earlier release finds none. */
  async findVisits(value: VisitsRequest): Promise<VisitsAnswer> {
    const answer = await this.#askIfKnown({ kind: 'findVisits', value }, FACT_TIMEOUT_MS)
    return answer?.kind === 'visits' ? answer.value : []
  }

  /** Has the custodian apply the update rules. Undefined from a custodian of an earlier release. */
  async update(subject: Uint8Array, request: Uint8Array): Promise<Uint8Array | undefined> {
    const answer = await this.#askIfKnown({ kind: 'update', value: { subject, request } }, UPDATE_TIMEOUT_MS)
    invariant(answer === undefined || answer.kind === 'updated', 'the response fits the request')
    return answer?.value
  }

  /** Entries of the gateway's review queue. A custodian of an earlier release opens none. */
  async readHeld(value: HeldRequest): Promise<HeldAnswer> {
    const answer = await this.#askIfKnown({ kind: 'readHeld', value })
    return answer?.kind === 'held' ? answer.value : []
  }

  /** What the custodian knows about the person who owns an account. */
  async identity(subject: Uint8Array): Promise<PatientIdentity> {
    const answer = await this.#ask({ kind: 'identity', value: { subject } })
    invariant(answer.kind === 'identity', 'the response fits the request')
    return answer.value
  }

  /** Compares an identity with the account's and, as `mode` says, remembers it in the same step. */
  async claimIdentity(subject: Uint8Array, identity: PatientIdentity, mode: ClaimMode): Promise<ClaimResult> {
    const noted = identity.notes && await this.#askIfKnown({ kind: 'claimNoted', value: { subject, ...splitNotes(identity), mode } }, TIMEOUT_MS)
    const answer = noted ?? await this.#ask({ kind: 'claimIdentity', value: { subject, identity: withoutNotes(identity), mode: mode === 'correct' ? 'confirm' : mode } })
    invariant(answer.kind === 'claim', 'the response fits the request')
    return answer.value
  }

  /** Reads or changes the review queue, or the record of checks at other institutions. */
  async reviews<Kind extends ReviewRequest['kind']>(kind: Kind, asked: RequestOf<Kind>): Promise<AnswerOf<Kind>> {
    const value: unknown = kind === 'open' ? { ...asked, identity: splitNotes((asked as RequestOf<'open'>).identity).identity } : asked
    const answer = await this.#ask({ kind: 'reviews', value: { kind, value } as ReviewRequest }, kind === 'unchecked' || kind === 'claimant' ? REVIEWS_TIMEOUT_MS : TIMEOUT_MS)
    invariant(answer.kind === 'reviews' && answer.value.kind === kind, 'the response fits the request')
    return answer.value.value as AnswerOf<Kind>
  }

  /** Adds to the labels remembered for an account, and returns them all. */
  async rememberLabels(subject: Uint8Array, labels: RememberedLabels): Promise<RememberedLabels> {
    const answer = await this.#ask({ kind: 'rememberLabels', value: { subject, labels } })
    invariant(answer.kind === 'labels', 'the response fits the request')
    return answer.value
  }

  /** Remembers the labels of a write, and returns what they inherit from all that is remembered. */
  async addLabels(value: AddLabels): Promise<LabelsAdded> {
    const answer = await this.#askIfKnown({ kind: 'addLabels', value })
    if (answer?.kind === 'labelsAdded') return answer.value
    const all = await this.rememberLabels(value.subject, value.isPreview ? NO_LABELS : value.labels)
    return LabelGraph.of(value.labels, LabelGraph.of(all)).about(value.labels.resources)
  }

  /** Tells which labels a committed write holds, and returns what is left to do before it is acknowledged. */
  async finishLabels(value: FinishLabels): Promise<LabelsFinished> {
    const answer = await this.#askIfKnown({ kind: 'finishLabels', value })
    if (answer?.kind === 'labelsFinished') return answer.value
    return { inherited: LabelGraph.of(await this.rememberLabels(value.subject, NO_LABELS)).needs(null), isBackedUp: false }
  }

  /** Spares later writes the check of records that have their levels on the ledger. */
  async settleLabels(subject: Uint8Array, inherited: Inherited[]): Promise<void> {
    await this.#askIfKnown({ kind: 'settleLabels', value: { subject, inherited } })
  }

  async shareLabels(accounts: Uint8Array[]): Promise<void> {
    await this.#askIfKnown({ kind: 'shareLabels', value: { accounts } })
  }

  async forgetLabels(subject: Uint8Array): Promise<void> {
    await this.#ask({ kind: 'forgetLabels', value: { subject } })
  }

  /** As `addLabels`, but the custodian first forgets what it knew of these resources. */
  async replaceLabels(value: AddLabels): Promise<LabelsAdded> {
    const answer = await this.#askIfKnown({ kind: 'replaceLabels', value })
    if (answer?.kind === 'labelsAdded') return answer.value
    throw new SteleError({ code: 'CUSTODIAN_REFUSED', message: 'the custodian cannot relabel; restart it with this release' })
  }

  /** Forgets the names and labels of erased records, which a later export has brought back. */
  async forgetRecords(subject: Uint8Array, records: readonly Uint8Array[]): Promise<void> {
    await this.#ask({ kind: 'forgetRecords', value: { subject, records: [...records] } }, LABELS_TIMEOUT_MS)
  }

  /** When this returns, the subject's tag key and patient file survive the loss of the custodian's folder, unless the network has no charts yet. Throws `CUSTODIAN_BACKUP_PENDING`. */
  async backUp(subject: Uint8Array): Promise<void> {
    const answer = await this.#ask({ kind: 'backUp', value: { subject } }, BACKUP_TIMEOUT_MS)
    if (answer.kind !== 'backupPending') return
    const { code, retryable } = answer.value
    throw new SteleError({ code: 'CUSTODIAN_BACKUP_PENDING', message: 'the custodian has not backed up the patient file yet', details: { reason: code }, retryable })
  }

  /** The rows of those accounts that consent to a study and are in its cohort. */
  /** A custodian of an earlier release gives no outcomes. */
  async studyRows(asked: RowsRequest): Promise<BareRowsAnswer & Partial<RowsAnswer>> {
    const answer = (await this.#askIfKnown({ kind: 'studyOutcomes', value: asked }, REVIEWS_TIMEOUT_MS)) ?? (await this.#ask({ kind: 'studyRows', value: asked }, REVIEWS_TIMEOUT_MS))
    invariant(answer.kind === 'studyOutcomes' || answer.kind === 'studyRows', 'the response fits the request')
    return answer.value
  }

  /** Pairs of accounts that have one record number. */
  async duplicates(): Promise<Uint8Array[][]> {
    const answer = await this.#ask({ kind: 'duplicates', value: {} }, REVIEWS_TIMEOUT_MS)
    invariant(answer.kind === 'duplicates', 'the response fits the request')
    return answer.value
  }

  /** Asks the indexer. Importers use `flushIndex`. */
  async index(command: IndexCommand): Promise<IndexStatus> {
    const ask = (asked: IndexCommand): Promise<DoorAnswer> => this.#ask({ kind: 'index', value: { command: asked } }, command === 'catchUp' ? CATCH_UP_TIMEOUT_MS : BACKUP_TIMEOUT_MS)
    const answer = await ask(command).catch((error: unknown) => {
      if (command !== 'catchUp' || !isUnknownRequest(error)) throw error
      return ask('flush')
    })
    invariant(answer.kind === 'index', 'the response fits the request')
    return answer.value
  }

  close(): void {
    this.#link.close()
  }

  /** Undefined from a custodian that keeps no label logs. */
  #askIfKnown(asked: DoorRequest, timeoutMs = LABELS_TIMEOUT_MS): Promise<DoorAnswer | undefined> {
    return this.#ask(asked, timeoutMs).catch((error: unknown) => {
      if (!isUnknownRequest(error)) throw error
      return undefined
    })
  }

  async #ask(asked: DoorRequest, timeoutMs = TIMEOUT_MS): Promise<DoorAnswer> {
    const body = encode(doorRequest, asked)
    // Only labels can be this large. The custodian would cut such a request off.
    if (body.length > BODY_BYTES_MAX) throw new SteleError({ code: 'PATIENT_FILE_FULL', message: 'one import has too many resources for one account', details: { bytesMax: BODY_BYTES_MAX } })
    const answer = decode(doorAnswer, await (this.#respond?.(body) ?? this.#link.post(body, timeoutMs)), { maxBytes: BODY_BYTES_MAX })
    // To callers, a custodian that is still starting is the same as one that is not running yet.
    if (answer.kind === 'refused' && answer.value.code === 'CUSTODIAN_CATCHING_UP') throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: answer.value.message, details: { socket: this.#socket, reason: answer.value.message === PATIENTS_LOST ? 'CUSTODIAN_KEYS_MISSING' : answer.value.code }, retryable: true })
    if (answer.kind === 'refused') throw new SteleError({ code: 'CUSTODIAN_REFUSED', message: 'the custodian refused', details: { code: answer.value.code, text: answer.value.message }, retryable: DISK_FULL_CODES.includes(answer.value.code) })
    return answer
  }
}
