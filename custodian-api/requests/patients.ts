/** The requests that find patients and keep their identities. They are rows of `REQUESTS`. */
import { array, optional, struct, u32 } from '../../primitives/codec.ts'
import { foundAccounts, nameQuery } from '../messages/name-query.ts'
import { reviewAnswer, reviewRequest, decidedReview, signedDecision } from '../messages/reviews.ts'
import { tombstoneAnswer, tombstoneRequest } from '../messages/tombstones.ts'
import {
  accountList,
  claimMode,
  claimResult,
  patientMatches,
  searchText,
} from '../patients/identity-claims.ts'
import { reviewList } from '../patients/identity-reviews.ts'
import {
  contactSchema,
  namesSchema,
  identitySchema,
  notesSchema,
  type PatientIdentity,
} from '../patients/patient-identity.ts'
import { NO_NEW_DATA, id, oneAccount, bySubject } from './common.ts'
import { defineRequest, done, empty, maybe, tagged } from './define-request.ts'
import { TIMEOUT_MS } from './limits.ts'

const accountPairs = array(accountList, { max: 1_000_000 })
const notedIdentity = { identity: identitySchema, notes: notesSchema }
const candidates = tagged(
  'candidates',
  array(struct({ account: id, ...notedIdentity }), { max: 64 }),
)

export const PATIENT_REQUESTS = {
  findAccounts: defineRequest({
    request: struct({ identity: identitySchema }),
    answer: tagged('accounts', accountList),
    method: 'custom',
    servesOutage: true,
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
    servesOutage: true,
    ...NO_NEW_DATA,
  }),
  /** The first patients with this identifier (`value` or `system|value`), name or account id prefix. */
  searchPatients: defineRequest({
    request: struct({ text: searchText }),
    answer: tagged('patients', patientMatches),
    timeoutMs: TIMEOUT_MS.search,
    method: (text: string) => ({ text }),
    servesOutage: true,
  }),
  /** Every account that fits, in ascending order. */
  findByName: defineRequest({
    request: nameQuery,
    answer: tagged('foundAccounts', foundAccounts),
    timeoutMs: TIMEOUT_MS.search,
    servesOutage: true,
    ifUnknown: () => undefined,
  }),
  /** The first accounts that the emergency lookup would find by this number. */
  findByNumber: defineRequest({
    request: struct({ system: searchText, value: searchText }),
    answer: tagged('accounts', accountList),
    timeoutMs: TIMEOUT_MS.search,
    servesOutage: true,
  }),
  /** The first accounts that the emergency lookup would find by this name and birth date. */
  findByNameAndBirth: defineRequest({
    request: struct({ name: searchText, birthDate: searchText }),
    answer: tagged('accounts', accountList),
    timeoutMs: TIMEOUT_MS.search,
    servesOutage: true,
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
    servesOutage: true,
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
}
