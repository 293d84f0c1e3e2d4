/** Results of the `merge` methods. */
import { Type, type Static } from 'typebox'
import { MERGE_CHANGES } from '../../primitives/calls/merges.ts'
import { accountId, height, oneOf, record, timeMs, transactionId } from '../schema.ts'

const count = (description: string) => Type.Integer({ minimum: 0, description })
const description = "the patient's merged accounts, the survivor first; absent if it is alone"

export const mergedAccounts = record({
  merged: Type.Optional(Type.Array(accountId, { description })),
})
export type MergedAccounts = Static<typeof mergedAccounts>

export const mergeEntry = record({
  change: oneOf(MERGE_CHANGES),
  from: accountId,
  into: accountId,
  transaction: transactionId,
  height,
  timeMs,
})

export const mergeStatus = record({
  ...mergedAccounts.properties,
  revision: count('for `identity.answerMerge` and `identity.releaseRefusals`'),
  questions: Type.Array(record({ other: accountId, agreed: Type.Boolean() }), {
    description: 'the claimed accounts with which a merge waits, and whether this one has agreed',
  }),
  inherited: count('refusals of merged accounts that are not yet signed again for this one'),
  kept: count('refusals that an unmerge has left on this account'),
  erasure: Type.Optional(
    record({
      erased: Type.Array(accountId, { description: 'the erased accounts that reach the others' }),
      undecided: Type.Array(accountId, {
        description: 'the merged accounts that staff must erase too, or separate',
      }),
      areClosed: Type.Boolean({ description: 'nobody can read those; false before protocol 5' }),
    }),
  ),
  changes: count('the length of the whole history'),
  history: Type.Array(mergeEntry, { description: 'oldest first, at most 500' }),
})
export type MergeStatus = Static<typeof mergeStatus>
