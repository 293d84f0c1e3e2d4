/**
 * The table of the custodian's requests. The bytes on the socket, the client's methods and the
 * server's checks all derive from it. To add a request, add a row. The compiler then asks for its
 * handler in `custodian/server/handlers.ts`.
 *
 * Callers and custodians of different releases talk to each other. A row's name and its answer's
 * tag are sent as text, so a released name, tag or schema never changes. The client repeats a
 * request after a broken connection, so every request must be safe to repeat.
 */
import {
  array,
  boolean,
  bytes,
  fixedBytes,
  optional,
  struct,
  text,
  u32,
  u64,
} from '../primitives/codec.ts'
import { TRANSACTION_LIMITS } from '../primitives/transaction.ts'
import { sectionKeySchema } from '../privacy/section-format.ts'
import { defineRequest, done, either, empty, maybe, tagged } from './define-request.ts'
import { memosAnswer, memosRequest } from './messages/alias-memos.ts'
import { candidatesAnswer, candidatesRequest, type Question } from './messages/candidates.ts'
import { visitsAnswer, visitsRequest } from './messages/claims.ts'
import { rankedRecords, rankingRequest } from './messages/ranking.ts'
import { repairPace } from './messages/repair-pace.ts'
import { tokenKeys, tokensRequest } from './messages/search-tokens.ts'
import { timelinePage, timelineRequest } from './messages/timeline.ts'
import { factAnswer, factRequest } from './messages/record-proofs.ts'
import { markAnswer, markRequest } from './messages/gateway-marks.ts'
import { countRequest, genomeCount, genomeStatus } from './messages/genomics.ts'
import { heldAnswer, heldRequest } from './messages/held-messages.ts'
import {
  addLabels,
  finishLabels,
  labelsAdded,
  labelsFinished,
  settleLabels,
  erasedLevels,
  packedLevels,
  shareLabels,
  writeKept,
  type Inherited,
} from './messages/labels.ts'
import { foundAccounts, nameQuery } from './messages/name-query.ts'
import { openPack, packKeysSchema, packNotesSchema } from './messages/pack-keys.ts'
import { labelsSchema, type RememberedLabels } from './patients/patient-file.ts'
import {
  contactSchema,
  namesSchema,
  identitySchema,
  notesSchema,
  type PatientIdentity,
} from './patients/patient-identity.ts'
import {
  accountList,
  claimMode,
  claimResult,
  patientMatches,
  searchText,
} from './patients/identity-claims.ts'
import { bareRowsAnswer, rowsAnswer, rowsRequest } from './messages/studies.ts'
import { reviewList } from './patients/identity-reviews.ts'
import { reviewAnswer, reviewRequest, decidedReview, signedDecision } from './messages/reviews.ts'
import { indexCommand, indexStatus } from './messages/index-status.ts'
import { tombstoneAnswer, tombstoneRequest } from './messages/tombstones.ts'

/** Bytes of one request or response at most: the labels of about a million resources. */
export const BODY_BYTES_MAX = 512 * 1024 * 1024

export const ROUND_REQUESTS_MAX = 256

export const TIMEOUT_MS = {
  status: 3_000,
  usual: 10_000,
  /** The first question after a start opens the genomes. That goes on after a timeout. */
  genomes: 30_000,
  /** A search by name waits while its lookup is built. That goes on after a timeout. */
  search: 60_000,
  chart: 90_000,
  /** The first request about an account reads its whole label log or chart log. */
  log: 120_000,
  /** A backup waits for a transaction, and now and then for a second. */
  backup: 120_000,
  /** An update may wait for an election, and then for up to a hundred packs. */
  update: 300_000,
  /** Some requests read every patient's file, or many charts. */
  scan: 600_000,
} as const

/** The policy of a request that names an account, but stores no new data about its patient. */
const NO_NEW_DATA = { servesErased: true, needsBackup: false } as const

export const TITLES_PER_REQUEST = 1024
const titledIds = array(fixedBytes(32), { max: TITLES_PER_REQUEST })

const KEEPS_PACK = { method: 'custom', step: 'keep', yieldsToBackup: true } as const

const messages = array(bytes({ max: BODY_BYTES_MAX }), { max: ROUND_REQUESTS_MAX })
const id = fixedBytes(32)
const accountPairs = array(accountList, { max: 1_000_000 })
const tagKey = fixedBytes(32)
const transaction = bytes({ max: TRANSACTION_LIMITS.transactionBytesMax })
const oneAccount = struct({ subject: id })
const bySubject = (subject: Uint8Array): { subject: Uint8Array } => ({ subject })
const notedIdentity = { identity: identitySchema, notes: notesSchema }
const candidates = tagged(
  'candidates',
  array(struct({ account: id, ...notedIdentity }), { max: 64 }),
)
const labelsOfWrite = defineRequest({
  request: addLabels,
  answer: tagged('labelsAdded', labelsAdded),
  timeoutMs: TIMEOUT_MS.log,
  method: 'custom',
  ifUnknown: () => undefined,
  needsBackup: ({ isPreview }) => !isPreview,
})

export const REQUESTS = {
  /** Encoded requests whose rows have a `step`. The socket's server answers each as if it came alone. */
  round: defineRequest({
    request: messages,
    answer: tagged('round', messages),
    method: 'custom',
    ifUnknown: () => undefined,
  }),

  // Keys and enrolments

  keepKeys: defineRequest({
    request: struct({
      subject: id,
      record: id,
      version: u32,
      changedMs: optional(u64),
      keys: array(struct({ commitment: id, key: sectionKeySchema }), { max: 64, min: 1 }),
    }),
    answer: done,
    method: 'custom',
    admission: 'storeOnly',
    needsBackup: false,
  }),
  findKeys: defineRequest({
    request: struct({ record: id, version: u32, commitments: array(id, { max: 64 }) }),
    answer: either({ keysFound: struct({ changedMs: optional(u64) }), noKeys: empty }),
    method: 'custom',
  }),
  keepRelation: defineRequest({
    request: struct({ subject: id, tagKey }),
    answer: done,
    method: 'custom',
    admission: 'storeOnly',
  }),
  relation: defineRequest({
    request: oneAccount,
    answer: tagged('relation', struct({ tagKey: optional(tagKey) })),
    step: 'ask',
    method: 'custom',
    ...NO_NEW_DATA,
  }),
  keepEnrolment: defineRequest({
    request: struct({ card: id, account: id, transaction, tagKey: optional(tagKey) }),
    answer: done,
    method: 'custom',
    admission: 'storeOnly',
    account: ({ account }) => account,
    needsBackup: ({ tagKey }) => tagKey !== null,
  }),
  /** Stages the first backup ahead of `enrolNewcomer`. It enrols nobody, and writes no file. */
  stageNewcomer: defineRequest({
    request: struct({
      transaction,
      tagKey,
      identity: identitySchema,
      notes: optional(notesSchema),
    }),
    answer: done,
    ifUnknown: () => undefined,
  }),
  /** Sends a kept enrolment with the first backup. Without a height, the caller does each step. */
  enrolNewcomer: defineRequest({
    request: struct({
      subject: id,
      transaction,
      identity: identitySchema,
      notes: optional(notesSchema),
    }),
    answer: maybe('newcomerEnrolled', u64),
    timeoutMs: TIMEOUT_MS.backup,
    ifUnknown: () => undefined,
    needsBackup: false,
  }),
  enrolment: defineRequest({
    request: struct({ card: id }),
    answer: tagged('enrolment', struct({ transaction: optional(transaction) })),
    method: 'custom',
  }),
  keepPack: defineRequest({
    request: packKeysSchema,
    answer: done,
    ...KEEPS_PACK,
    admission: 'storeOnly',
    needsBackup: false,
  }),
  keepOpenPack: defineRequest({
    request: openPack,
    answer: tagged('openPackKept', empty),
    ...KEEPS_PACK,
    ifUnknown: () => undefined,
    admission: 'storeOnly',
    needsBackup: false,
  }),
  keepWrite: defineRequest({
    request: struct({ pack: openPack, labels: labelsSchema }),
    answer: tagged('writeKept', writeKept),
    timeoutMs: TIMEOUT_MS.log,
    ...KEEPS_PACK,
    ifUnknown: () => undefined,
    account: ({ pack }) => pack.subject,
  }),
  /** The importer's notes on those entries of a pack whose keys the custodian has. */
  packNotes: defineRequest({
    request: struct({ pack: id }),
    answer: tagged('packNotes', packNotesSchema),
    step: 'ask',
    method: (pack: Uint8Array) => ({ pack }),
  }),
  backUp: defineRequest({
    request: oneAccount,
    answer: either({
      kept: empty,
      backupPending: struct({ code: text({ max: 64 }), retryable: boolean }),
    }),
    timeoutMs: TIMEOUT_MS.backup,
    method: 'custom',
    ...NO_NEW_DATA,
  }),

  // Patients

  findAccounts: defineRequest({
    request: struct({ identity: identitySchema }),
    answer: tagged('accounts', accountList),
    method: 'custom',
  }),
  matchPatients: defineRequest({
    request: struct(notedIdentity),
    answer: candidates,
    step: 'ask',
    method: 'custom',
    ifUnknown: () => undefined,
  }),
  patient: defineRequest({
    request: oneAccount,
    answer: candidates,
    step: 'ask',
    method: 'custom',
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  /** What the custodian knows about the person who owns an account. */
  identity: defineRequest({
    request: oneAccount,
    answer: tagged<'identity', PatientIdentity>('identity', identitySchema),
    method: bySubject,
    ...NO_NEW_DATA,
  }),
  /** The first patients with this identifier (`value` or `system|value`), name or account id prefix. */
  searchPatients: defineRequest({
    request: struct({ text: searchText }),
    answer: tagged('patients', patientMatches),
    timeoutMs: TIMEOUT_MS.search,
    method: (text: string) => ({ text }),
  }),
  /** Every account that fits, in ascending order. */
  findByName: defineRequest({
    request: nameQuery,
    answer: tagged('foundAccounts', foundAccounts),
    timeoutMs: TIMEOUT_MS.search,
    ifUnknown: () => undefined,
  }),
  /** The identifier systems in use, the commonest first, each with the shape of its numbers. */
  numberSystems: defineRequest({
    request: empty,
    answer: tagged(
      'numberSystems',
      array(struct({ system: searchText, shape: searchText }), { max: 20 }),
    ),
    timeoutMs: TIMEOUT_MS.search,
    ifUnknown: () => [],
  }),
  /** The first accounts with an identifier of this system. */
  findInSystem: defineRequest({
    request: struct({ system: searchText }),
    answer: tagged('foundAccounts', foundAccounts),
    timeoutMs: TIMEOUT_MS.search,
    method: (system: string) => ({ system }),
    ifUnknown: () => undefined,
  }),
  claimIdentity: defineRequest({
    request: struct({ subject: id, identity: identitySchema, mode: claimMode }),
    answer: tagged('claim', claimResult),
    method: 'custom',
    needsBackup: ({ mode }) => mode !== 'check',
  }),
  claimNoted: defineRequest({
    request: struct({ subject: id, ...notedIdentity, mode: claimMode }),
    answer: tagged('claim', claimResult),
    method: 'custom',
    ifUnknown: () => undefined,
    needsBackup: ({ mode }) => mode !== 'check',
  }),
  reviews: defineRequest({
    request: reviewRequest,
    answer: tagged('reviews', reviewAnswer),
    timeoutMs: ({ kind }) =>
      ['unchecked', 'claimant'].includes(kind) ? TIMEOUT_MS.scan : TIMEOUT_MS.usual,
    method: 'custom',
  }),
  /** The reviews of accounts that are merged with an erased one. */
  erasureReviews: defineRequest({
    request: empty,
    answer: tagged('erasureReviews', reviewList),
    timeoutMs: TIMEOUT_MS.scan,
    ifUnknown: () => [],
  }),
  decideErasureReview: defineRequest({
    request: signedDecision,
    answer: tagged('erasureReview', decidedReview),
    timeoutMs: TIMEOUT_MS.scan,
  }),
  /** Erases what moved visits left in this chart, if their patients have erased it since. */
  eraseFirstCopies: defineRequest({
    request: oneAccount,
    answer: done,
    timeoutMs: TIMEOUT_MS.scan,
    servesErased: true,
    needsBackup: false,
    ifUnknown: () => undefined,
  }),
  /** Pairs of accounts that have one record number. */
  duplicates: defineRequest({
    request: empty,
    answer: tagged('duplicates', accountPairs),
    timeoutMs: TIMEOUT_MS.scan,
    method: () => ({}),
  }),
  /** Pairs with a like name and birth date, from a year of birth backwards. `next` continues. */
  likelyDuplicates: defineRequest({
    request: struct({ year: u32 }),
    answer: tagged('likelyDuplicates', struct({ pairs: accountPairs, next: optional(u32) })),
    timeoutMs: TIMEOUT_MS.scan,
  }),
  /** From the chart's Patient, if it has one. */
  contactDetails: defineRequest({
    request: struct({ subject: id }),
    answer: maybe('contactDetails', contactSchema),
    servesErased: true,
    method: (subject: Uint8Array) => ({ subject }),
    needsBackup: false,
    ifUnknown: () => undefined,
  }),
  /** The names that the chart's Patient has, but does not use. */
  unusedNames: defineRequest({
    request: struct({ subject: id }),
    answer: maybe('unusedNames', namesSchema),
    servesErased: true,
    method: (subject: Uint8Array) => ({ subject }),
    needsBackup: false,
    ifUnknown: () => undefined,
  }),
  /** The erased accounts of a person. */
  tombstones: defineRequest({
    request: tombstoneRequest,
    answer: tagged('tombstones', tombstoneAnswer),
    step: 'ask',
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => [],
  }),
  /** Says that an account's tag key is lost, so that its patient's next account gets her opt-out. */
  giveUpAccount: defineRequest({
    request: oneAccount,
    answer: done,
    timeoutMs: TIMEOUT_MS.log,
    method: bySubject,
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),

  // Labels

  /** Adds to the labels remembered for an account, and returns them all. */
  rememberLabels: defineRequest({
    request: struct({ subject: id, labels: labelsSchema }),
    answer: tagged('labels', labelsSchema),
    method: (subject: Uint8Array, labels: RememberedLabels) => ({ subject, labels }),
  }),
  addLabels: { ...labelsOfWrite, step: 'keep' as const },
  replaceLabels: labelsOfWrite,
  finishLabels: defineRequest({
    request: finishLabels,
    answer: tagged('labelsFinished', labelsFinished),
    step: 'finish',
    timeoutMs: TIMEOUT_MS.log,
    method: 'custom',
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  /** Spares later writes the check of records that have their levels on the ledger. */
  settleLabels: defineRequest({
    request: settleLabels,
    answer: done,
    timeoutMs: TIMEOUT_MS.log,
    method: (subject: Uint8Array, inherited: Inherited[]) => ({ subject, inherited }),
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  shareLabels: defineRequest({
    request: shareLabels,
    answer: done,
    timeoutMs: TIMEOUT_MS.log,
    method: (accounts: Uint8Array[]) => ({ accounts }),
    ifUnknown: () => undefined,
  }),
  erasedLevels: defineRequest({
    request: erasedLevels,
    answer: tagged('erasedLevels', packedLevels),
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => [],
  }),
  forgetLabels: defineRequest({
    request: oneAccount,
    answer: done,
    method: bySubject,
    servesErased: true,
  }),
  /** Forgets the names of erased records, which a later export has brought back. */
  forgetRecords: defineRequest({
    request: struct({ subject: id, records: array(id, { max: 1_000_000 }) }),
    answer: done,
    timeoutMs: TIMEOUT_MS.log,
    method: (subject: Uint8Array, ids: readonly Uint8Array[]) => ({ subject, records: [...ids] }),
    ...NO_NEW_DATA,
  }),

  // Requests for which the custodian opens records

  /** Applies the update rules. An update stores through other requests, whose policies apply. */
  update: defineRequest({
    request: struct({ subject: id, request: bytes({ max: BODY_BYTES_MAX }) }),
    answer: tagged('updated', bytes({ max: BODY_BYTES_MAX })),
    timeoutMs: TIMEOUT_MS.update,
    method: (subject: Uint8Array, request: Uint8Array) => ({ subject, request }),
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  /** Entries of the gateway's review queue. */
  readHeld: defineRequest({
    request: heldRequest,
    answer: tagged('held', heldAnswer),
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => [],
  }),
  /** A custodian of an earlier release cannot read memos, which counts as an unread entry. */
  aliasMemos: defineRequest({
    request: memosRequest,
    answer: tagged('aliasMemos', memosAnswer),
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => ({ memos: [], unread: 1, next: null }),
    ...NO_NEW_DATA,
  }),
  /** Takes the names of new records out of the earlier ones now, ahead of the background pass. */
  removeNames: defineRequest({
    request: oneAccount,
    answer: done,
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  /** Those of the records whose descriptors have a title. */
  titledRecords: defineRequest({
    request: struct({ subject: fixedBytes(32), records: titledIds }),
    answer: tagged('titledRecords', titledIds),
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => [],
    ...NO_NEW_DATA,
  }),
  /** One value from a patient's chart, for an attestation that the patient asked for. */
  readFact: defineRequest({
    request: factRequest,
    answer: tagged('fact', factAnswer),
    timeoutMs: TIMEOUT_MS.chart,
    ...NO_NEW_DATA,
  }),
  /** The visits that a claim's lines are for. */
  findVisits: defineRequest({
    request: visitsRequest,
    answer: tagged('visits', visitsAnswer),
    timeoutMs: TIMEOUT_MS.chart,
    ifUnknown: () => [],
    ...NO_NEW_DATA,
  }),
  /** At least the live records that fit, including withheld ones. Undefined: list the chart. */
  proposeRecords: defineRequest({
    request: candidatesRequest,
    answer: candidatesAnswer,
    method: (subject: Uint8Array, question: Question) => {
      const { type = null, codes = null, identifiers = null, names = null } = question
      return { subject, type, codes, identifiers, names }
    },
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  /** As `proposeRecords`, but it lists only the first by date, and counts the others. */
  rankRecords: defineRequest({
    request: rankingRequest,
    answer: tagged('rankedRecords', rankedRecords),
    ifUnknown: () => undefined,
    ...NO_NEW_DATA,
  }),
  /** At least the versions that fit, including withheld ones. Undefined while the timeline is behind. */
  proposeVersions: defineRequest({
    request: timelineRequest,
    answer: maybe('proposedVersions', timelinePage),
    timeoutMs: TIMEOUT_MS.search,
    ifUnknown: () => undefined,
  }),
  /** Undefined if the dealing is of other keys. The caller must then ask their holders. */
  searchTokens: defineRequest({
    request: tokensRequest,
    answer: maybe('searchTokens', tokenKeys),
    timeoutMs: 2_000,
    ifUnknown: () => undefined,
  }),
  studyRows: defineRequest({
    request: rowsRequest,
    answer: tagged('studyRows', bareRowsAnswer),
    timeoutMs: TIMEOUT_MS.scan,
    method: 'custom',
  }),
  studyOutcomes: defineRequest({
    request: rowsRequest,
    answer: tagged('studyOutcomes', rowsAnswer),
    timeoutMs: TIMEOUT_MS.scan,
    method: 'custom',
    ifUnknown: () => undefined,
  }),
  /** Exact counts over the patients whose limits allow the use. The caller must add the noise. */
  countGenomes: defineRequest({
    request: countRequest,
    answer: tagged('genomeCount', genomeCount),
    timeoutMs: TIMEOUT_MS.genomes,
  }),
  genomeStatus: defineRequest({
    request: oneAccount,
    answer: tagged('genomeStatus', genomeStatus),
    timeoutMs: TIMEOUT_MS.genomes,
    method: bySubject,
    ...NO_NEW_DATA,
  }),

  // The custodian's own state

  /** The indexer waits for erasures itself, and a status must not hold up the backups. */
  index: defineRequest({
    request: struct({ command: indexCommand }),
    answer: tagged('index', indexStatus),
    timeoutMs: ({ command }) => (command === 'catchUp' ? TIMEOUT_MS.status : TIMEOUT_MS.backup),
    method: 'custom',
    admission: 'immediate',
  }),
  gatewayMark: defineRequest({
    request: markRequest,
    answer: tagged('gatewayMark', markAnswer),
    admission: 'immediate',
  }),
  /** The free space on the custodian's disk. Refused once custody has passed, so gateways stop writing. */
  freeBytes: defineRequest({
    request: empty,
    answer: maybe('freeBytes', u64),
    timeoutMs: TIMEOUT_MS.status,
    method: () => ({}),
    ifUnknown: () => undefined,
    admission: 'immediate',
  }),
  repairPace: defineRequest({
    request: empty,
    answer: maybe('repairPace', repairPace),
    timeoutMs: TIMEOUT_MS.status,
    method: () => ({}),
    ifUnknown: () => undefined,
    admission: 'immediate',
  }),
  /** The public key that this member's ballot names, as the successor of `departed`. */
  successionKey: defineRequest({
    request: struct({ departed: u32 }),
    answer: tagged('successionKey', fixedBytes(32)),
    admission: 'immediate',
  }),
  /** Why the custodian has not confirmed the planned change of members that waits for it. */
  planObstacle: defineRequest({
    request: empty,
    answer: maybe('planObstacle', text({ max: 512 })),
    timeoutMs: TIMEOUT_MS.status,
    method: () => ({}),
    admission: 'immediate',
  }),
  reachesNode: defineRequest({
    request: empty,
    answer: tagged('reachesNode', boolean),
    method: () => ({}),
    ifUnknown: () => true,
    admission: 'immediate',
  }),
}
