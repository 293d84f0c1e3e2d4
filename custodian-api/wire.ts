/** The bytes on the custodian's socket. Each name is sent as a tag, so released ones must stay. */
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
  variant,
} from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { TRANSACTION_LIMITS } from '../primitives/transaction.ts'
import { sectionKeySchema } from '../privacy/section-format.ts'
import { memosAnswer, memosRequest } from './messages/alias-memos.ts'
import { visitsAnswer, visitsRequest } from './messages/claims.ts'
import { repairPace } from './messages/repair-pace.ts'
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
  shareLabels,
} from './messages/labels.ts'
import { foundAccounts, nameQuery } from './messages/name-query.ts'
import { packKeysSchema, packNotesSchema } from './messages/pack-keys.ts'
import { labelsSchema } from './patients/patient-file.ts'
import { identitySchema, notesSchema } from './patients/patient-identity.ts'
import {
  accountList,
  claimMode,
  claimResult,
  patientMatches,
  searchText,
} from './patients/identity-claims.ts'
import { bareRowsAnswer, rowsAnswer, rowsRequest } from './messages/studies.ts'
import { reviewAnswer, reviewRequest } from './messages/reviews.ts'
import { indexCommand, indexStatus } from './messages/index-status.ts'
import { tombstoneAnswer, tombstoneRequest } from './messages/tombstones.ts'

/** Bytes of one request or response at most: the labels of about a million resources. */
export const BODY_BYTES_MAX = 512 * 1024 * 1024
const transaction = bytes({ max: TRANSACTION_LIMITS.transactionBytesMax })

/** What the importer asks of its custodian. Bytes in the canonical codec, one request a POST. */
export const doorRequest = variant({
  keepKeys: struct({
    subject: fixedBytes(32),
    record: fixedBytes(32),
    version: u32,
    changedMs: optional(u64),
    keys: array(struct({ commitment: fixedBytes(32), key: sectionKeySchema }), { max: 64, min: 1 }),
  }),
  keepPack: packKeysSchema,
  packNotes: struct({ pack: fixedBytes(32) }),
  keepRelation: struct({ subject: fixedBytes(32), tagKey: fixedBytes(32) }),
  relation: struct({ subject: fixedBytes(32) }),
  keepEnrolment: struct({
    card: fixedBytes(32),
    account: fixedBytes(32),
    transaction,
    tagKey: optional(fixedBytes(32)),
  }),
  enrolment: struct({ card: fixedBytes(32) }),
  findKeys: struct({
    record: fixedBytes(32),
    version: u32,
    commitments: array(fixedBytes(32), { max: 64 }),
  }),
  findAccounts: struct({ identity: identitySchema }),
  searchPatients: struct({ text: searchText }),
  identity: struct({ subject: fixedBytes(32) }),
  claimIdentity: struct({ subject: fixedBytes(32), identity: identitySchema, mode: claimMode }),
  claimNoted: struct({
    subject: fixedBytes(32),
    identity: identitySchema,
    notes: notesSchema,
    mode: claimMode,
  }),
  matchPatients: struct({ identity: identitySchema, notes: notesSchema }),
  patient: struct({ subject: fixedBytes(32) }),
  reviews: reviewRequest,
  rememberLabels: struct({ subject: fixedBytes(32), labels: labelsSchema }),
  addLabels,
  finishLabels,
  settleLabels,
  shareLabels,
  replaceLabels: addLabels,
  forgetLabels: struct({ subject: fixedBytes(32) }),
  forgetRecords: struct({
    subject: fixedBytes(32),
    records: array(fixedBytes(32), { max: 1_000_000 }),
  }),
  backUp: struct({ subject: fixedBytes(32) }),
  studyRows: rowsRequest,
  readFact: factRequest,
  readHeld: heldRequest,
  update: struct({ subject: fixedBytes(32), request: bytes({ max: BODY_BYTES_MAX }) }),
  index: struct({ command: indexCommand }),
  countGenomes: countRequest,
  genomeStatus: struct({ subject: fixedBytes(32) }),
  findByName: nameQuery,
  findInSystem: struct({ system: searchText }),
  freeBytes: struct({}),
  reachesNode: struct({}),
  duplicates: struct({}),
  gatewayMark: markRequest,
  findVisits: visitsRequest,
  studyOutcomes: rowsRequest,
  repairPace: struct({}),
  aliasMemos: memosRequest,
  tombstones: tombstoneRequest,
  giveUpAccount: struct({ subject: fixedBytes(32) }),
})
export type DoorRequest = Infer<typeof doorRequest>
export const doorAnswer = variant({
  kept: struct({}),
  relation: struct({ tagKey: optional(fixedBytes(32)) }),
  enrolment: struct({ transaction: optional(transaction) }),
  refused: struct({ code: text({ max: 64 }), message: text({ max: 256 }) }),
  keysFound: struct({ changedMs: optional(u64) }),
  noKeys: struct({}),
  packNotes: packNotesSchema,
  patients: patientMatches,
  reviews: reviewAnswer,
  accounts: accountList,
  identity: identitySchema,
  claim: claimResult,
  labels: labelsSchema,
  labelsAdded,
  labelsFinished,
  backupPending: struct({ code: text({ max: 64 }), retryable: boolean }),
  studyRows: bareRowsAnswer,
  candidates: array(
    struct({ account: fixedBytes(32), identity: identitySchema, notes: notesSchema }),
    { max: 64 },
  ),
  fact: factAnswer,
  held: heldAnswer,
  updated: bytes({ max: BODY_BYTES_MAX }),
  index: indexStatus,
  genomeCount,
  genomeStatus,
  foundAccounts,
  freeBytes: optional(u64),
  reachesNode: boolean,
  duplicates: array(accountList, { max: 1_000_000 }),
  gatewayMark: markAnswer,
  visits: visitsAnswer,
  studyOutcomes: rowsAnswer,
  repairPace: optional(repairPace),
  aliasMemos: memosAnswer,
  tombstones: tombstoneAnswer,
})
export type DoorAnswer = Infer<typeof doorAnswer>
