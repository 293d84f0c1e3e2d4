/** The requests that keep keys and enrolments, and back them up. They are rows of `REQUESTS`. */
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
} from '../../primitives/codec.ts'
import { TRANSACTION_LIMITS } from '../../primitives/transaction.ts'
import { sectionKeySchema } from '../../privacy/section-format.ts'
import { writeKept } from '../messages/labels.ts'
import { openPack, packKeysSchema, packNotesSchema } from '../messages/pack-keys.ts'
import { labelsSchema } from '../patients/patient-file.ts'
import { identitySchema, notesSchema } from '../patients/patient-identity.ts'
import { NO_NEW_DATA, id, oneAccount } from './common.ts'
import { defineRequest, done, either, empty, maybe, tagged } from './define-request.ts'
import { TIMEOUT_MS } from './limits.ts'

const KEEPS_PACK = { method: 'custom', step: 'keep', yieldsToBackup: true } as const

const tagKey = fixedBytes(32)
const transaction = bytes({ max: TRANSACTION_LIMITS.transactionBytesMax })

export const KEY_REQUESTS = {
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
}
