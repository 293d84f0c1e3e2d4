/** Merges of one patient's accounts at one institution (docs/reference/spec/merges.md). */
import { u32Bytes } from '../bytes.ts'
import { array, boolean, fixedBytes, oneOf, optional, struct, u32 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { domainBytes } from '../hash.ts'
import { accountId, transactionId } from '../ids.ts'

export const MERGE_CHANGES = ['asked', 'merged', 'declined', 'unmerged', 'released'] as const

export const mergePair = struct({ from: accountId, into: accountId })
export type MergePair = Infer<typeof mergePair>

const directiveVersion = struct({ id: transactionId, version: u32 })
export const restatement = struct({ refusal: directiveVersion, copy: directiveVersion })

export const mergeCalls = {
  merge: mergePair,
  unmerge: mergePair,
  spareMerged: struct({ account: accountId }),
  /** `revision` is that of the sender's account. Each unmerge and each refused merge raises it. */
  answerMerge: struct({ revision: u32, other: accountId, agrees: boolean }),
  /** The sender states that each copy, a directive of another account, stands for its refusal. */
  restateRefusals: struct({ items: array(restatement, { min: 1, max: 32 }) }),
  releaseRefusals: struct({
    account: accountId,
    revision: u32,
    approval: optional(fixedBytes(64)),
  }),
} as const

/** In a notice, `subject` is the account that is told. */
export const mergeChanged = struct({
  subject: accountId,
  change: oneOf(...MERGE_CHANGES),
  from: accountId,
  into: accountId,
})
export type MergeChange = Infer<typeof mergeChanged>['change']

/** What the governance key signs to end the refusals that an unmerge has left on an account. */
export const releaseApproval = (
  chain: Uint8Array,
  account: Uint8Array,
  revision: number,
): Uint8Array => domainBytes('release-refusals', chain, account, u32Bytes(revision))
