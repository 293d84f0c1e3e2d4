/** The requests for which the custodian opens records. They are rows of `REQUESTS`. */
import { array, bytes, fixedBytes, struct } from '../../primitives/codec.ts'
import { memosAnswer, memosRequest } from '../messages/alias-memos.ts'
import { candidatesAnswer, candidatesRequest, type Question } from '../messages/candidates.ts'
import { visitsAnswer, visitsRequest } from '../messages/claims.ts'
import { countRequest, genomeCount, genomeStatus } from '../messages/genomics.ts'
import { heldAnswer, heldRequest, marksRequest } from '../messages/held-messages.ts'
import { rankedRecords, rankingRequest } from '../messages/ranking.ts'
import {
  factAnswer,
  factRequest,
  testFactAnswer,
  testFactRequest,
} from '../messages/record-proofs.ts'
import { tokenKeys, tokensRequest } from '../messages/search-tokens.ts'
import { bareRowsAnswer, rowsAnswer, rowsRequest } from '../messages/studies.ts'
import { timelinePage, timelineRequest } from '../messages/timeline.ts'
import { NO_NEW_DATA, id, oneAccount, bySubject } from './common.ts'
import { defineRequest, done, maybe, tagged } from './define-request.ts'
import { BODY_BYTES_MAX, TIMEOUT_MS, TITLES_PER_REQUEST } from './limits.ts'

const titledIds = array(fixedBytes(32), { max: TITLES_PER_REQUEST })

export const RECORD_REQUESTS = {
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
  /** The gateway's marks in a patient's chart. A custodian of an earlier release opens none. */
  readMarks: defineRequest({
    request: marksRequest,
    answer: tagged('marks', heldAnswer),
    timeoutMs: TIMEOUT_MS.log,
    ifUnknown: () => [],
    ...NO_NEW_DATA,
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
  /** As `readFact`, for the newest result of a test that has several codes. */
  readTestFact: defineRequest({
    request: testFactRequest,
    answer: tagged('testFact', testFactAnswer),
    timeoutMs: TIMEOUT_MS.chart,
    ifUnknown: () => undefined,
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
}
