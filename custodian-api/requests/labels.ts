/** The requests about the labels that resources inherit. They are rows of `REQUESTS`. */
import { array, struct } from '../../primitives/codec.ts'
import {
  addLabels,
  finishLabels,
  labelsAdded,
  labelsFinished,
  settleLabels,
  erasedLevels,
  packedLevels,
  shareLabels,
  type Inherited,
} from '../messages/labels.ts'
import { labelsSchema, type RememberedLabels } from '../patients/patient-file.ts'
import { NO_NEW_DATA, id, oneAccount, bySubject } from './common.ts'
import { defineRequest, done, tagged } from './define-request.ts'
import { TIMEOUT_MS } from './limits.ts'

const labelsOfWrite = defineRequest({
  request: addLabels,
  answer: tagged('labelsAdded', labelsAdded),
  timeoutMs: TIMEOUT_MS.log,
  method: 'custom',
  ifUnknown: () => undefined,
  needsBackup: ({ isPreview }) => !isPreview,
})

export const LABEL_REQUESTS = {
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
}
