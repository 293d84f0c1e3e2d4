/** The calls that merge and unmerge patient accounts. None that the operator key sends opens a record. */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import { isRefusal } from '../../../primitives/calls/directives/directives.ts'
import { mergeCalls, mergeChanged, releaseApproval } from '../../../primitives/calls/merges.ts'
import type { MergePair } from '../../../primitives/calls/merges.ts'
import { decode, encode, type Infer } from '../../../primitives/codec.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import type { SignatureItem } from '../../../primitives/signature.ts'
import { isCustodianOf } from '../../charts/read.ts'
import { liveVersion } from '../../consent/inherited.ts'
import { noticeRows } from '../../guardians/notices.ts'
import { unrestrictedRepresentatives } from '../../guardians/oversight.ts'
import { members } from '../../membership/tables.ts'
import { call, pass, refuserOf } from '../../runtime/contract.ts'
import type { Call, CheckContext, IndexedEvent, IndexRow } from '../../runtime/contract.ts'
import type { Reader } from '../../runtime/table.ts'
import { accounts } from '../accounts.ts'
import { MERGE_CODES } from '../codes.ts'
import { announce, awaitAgreement, bothGroups, groupOf, isClaimed, isWithin } from './groups.ts'
import { join, mayJoin, planSplit, putGroup, requestsOf, split, update } from './groups.ts'
import { memberOf, MERGE_LIMITS, mergeRowOf, restatements, spared } from './tables.ts'
import { isClosedByMerge, isWhollyErased } from './erasures.ts'

const refuse = refuserOf(MERGE_CODES)

/** Fixed, so that a patient's receipt tells nothing about another account. */
const fixedCost = (): number => 30_000

const areOwnPatients = (context: CheckContext, { from, into }: MergePair): boolean =>
  !equalBytes(from, into) &&
  [from, into].every(
    (id) =>
      isCustodianOf(context, id, context.caller) && context.get(accounts, id)!.kind === 'patient',
  )

function joinFault(context: CheckContext, pair: MergePair): keyof typeof MERGE_CODES | undefined {
  const isErased = (id: Uint8Array): boolean =>
    isWhollyErased(context, id) || isClosedByMerge(context, context.block.protocol, id)
  if (isErased(pair.from) || isErased(pair.into)) return 'MERGE_INVALID'
  return bothGroups(context, pair).length > MERGE_LIMITS.accounts ? 'MERGES_TOO_MANY' : undefined
}

const areTogether = (reader: Reader, pair: MergePair): boolean =>
  isWithin(groupOf(reader, pair.from), pair)

function requestBetween(reader: Reader, pair: MergePair): MergePair | undefined {
  const both = bothGroups(reader, pair)
  return requestsOf(reader, pair.from).find((each) => isWithin(both, each))
}

const merge = call({
  args: mergeCalls.merge,
  check(context, pair) {
    if (!areOwnPatients(context, pair)) return refuse('MERGE_INVALID')
    if (areTogether(context, pair)) return pass('repeat')
    const fault = joinFault(context, pair)
    if (fault !== undefined) return refuse(fault)
    if (mayJoin(context, pair)) return pass('join')
    if (requestBetween(context, pair)) return pass('repeat')
    const hasRoom = [pair.from, pair.into].every(
      (id) => mergeRowOf(context, id).requests.length < MERGE_LIMITS.requests,
    )
    return hasRoom ? pass('ask') : refuse('MERGES_TOO_MANY')
  },
  apply(context, pair, step) {
    if (step === 'join') join(context, pair)
    if (step !== 'ask') return
    for (const id of [pair.from, pair.into])
      update(context, id, ({ requests }) => ({ requests: [...requests, pair] }))
    announce(context, 'asked', pair)
  },
})

const unmerge = call({
  args: mergeCalls.unmerge,
  check(context, pair) {
    if (!areOwnPatients(context, pair)) return refuse('MERGE_INVALID')
    if (!areTogether(context, pair) && !requestBetween(context, pair)) return pass(undefined)
    const sides = planSplit(context, pair)
    return sides ? pass(sides) : refuse('KEPT_REFUSALS_TOO_MANY')
  },
  apply(context, pair, sides) {
    if (sides === undefined) return
    const change = areTogether(context, pair) ? 'unmerged' : 'declined'
    split(context, sides)
    announce(context, change, pair)
  },
})

/** The merge that waits for these two accounts to agree, if there is one. */
function questionFor(reader: Reader, own: Uint8Array, other: Uint8Array): MergePair | undefined {
  const group = groupOf(reader, own)
  const pair = { from: own, into: other }
  if (!isClaimed(reader, other)) return undefined
  if (!memberOf(group, other)) return requestBetween(reader, pair)
  if (memberOf(group, other)!.waiting) return { from: other, into: own }
  return memberOf(group, own)!.waiting ? pair : undefined
}

/** An answer may come before the question. Its result never tells whether `other` exists. */
const answerMerge = call({
  args: mergeCalls.answerMerge,
  fixedCost,
  check(context, { revision, other, agrees }) {
    const { account, kind } = context.caller
    if (kind !== 'patient' || equalBytes(account, other)) return refuse('MERGE_INVALID')
    if (revision !== mergeRowOf(context, account).revision) return refuse('MERGE_REVISION_STALE')
    const asked = questionFor(context, account, other)
    const sides = asked && !agrees ? planSplit(context, asked) : []
    return sides ? pass({ asked, sides }) : refuse('KEPT_REFUSALS_TOO_MANY')
  },
  apply(context, { revision, other, agrees }, { asked, sides }) {
    const given = agrees ? [{ account: other, height: context.block.height }] : []
    update(context, context.caller.account, ({ agreed }) => ({
      revision: agrees ? revision : revision + 1,
      agreed: agreed
        .filter(({ account }) => !equalBytes(account, other))
        .concat(given)
        .slice(-MERGE_LIMITS.accounts),
    }))
    if (asked === undefined) return
    if (!agrees) {
      split(context, sides)
      announce(context, 'declined', asked)
    } else if (areTogether(context, asked)) {
      putGroup(context, groupOf(context, other))
      if (!questionFor(context, asked.from, asked.into)) announce(context, 'merged', asked)
    } else if (!joinFault(context, asked) && mayJoin(context, asked)) join(context, asked)
  },
})

/** The ledger cannot compare tags of two accounts, so only a refusal's own account can vouch. */
const restateRefusals = call({
  args: mergeCalls.restateRefusals,
  fixedCost,
  check(context, { items }) {
    const { account } = context.caller
    const group = groupOf(context, account)
    const targets = items.flatMap((item) => {
      const refusal = liveVersion(context, item.refusal)
      const copy = liveVersion(context, item.copy)
      if (!refusal || !copy || !equalBytes(refusal.patient, account)) return []
      const isSignedAgain = isRefusal(copy.terms) && equalBytes(copy.author, copy.patient)
      return isSignedAgain && memberOf(group, copy.patient) ? [copy.patient] : []
    })
    return targets.length === items.length ? pass(targets) : refuse('RESTATEMENT_INVALID')
  },
  apply(context, { items }, targets) {
    const { height } = context.block
    for (const [at, item] of items.entries())
      context.put(restatements, [item.refusal.id, targets[at]!], { item, height })
  },
})

function approvalOf(
  reader: Reader,
  { chainId, member, kind }: { chainId: Uint8Array; member: number; kind: string },
  { account, revision, approval }: Infer<typeof mergeCalls.releaseRefusals>,
): SignatureItem[] {
  if (approval === null || kind !== 'institution') return []
  const publicKey = reader.get(members, member)!.governanceKey
  return [{ publicKey, message: releaseApproval(chainId, account, revision), signature: approval }]
}

const releaseRefusals = call({
  args: mergeCalls.releaseRefusals,
  proofs: approvalOf,
  fixedCost,
  check(context, args) {
    const { caller, block } = context
    const [approval] = approvalOf(context, { ...caller, chainId: block.chainId }, args)
    const isEntitled = approval
      ? isCustodianOf(context, args.account, caller) && context.verified(approval)
      : args.approval === null &&
        caller.kind === 'patient' &&
        equalBytes(caller.account, args.account)
    if (!isEntitled) return refuse('RELEASE_NOT_APPROVED')
    const { revision, kept } = mergeRowOf(context, args.account)
    return revision === args.revision ? pass(kept) : refuse('MERGE_REVISION_STALE')
  },
  apply(context, { account }, kept) {
    if (kept.length === 0) return
    update(context, account, () => ({ kept: [] }))
    announce(context, 'released', { from: kept[0]!.patient, into: account })
  },
})

/** Opens an account that a merged one's erasure has closed. Unlike an unmerge, it lifts no refusal. */
export const spareMerged = call({
  args: mergeCalls.spareMerged,
  check(context, { account }) {
    if (!isCustodianOf(context, account, context.caller)) return refuse('MERGE_INVALID')
    if (!isClosedByMerge(context, context.block.protocol, account)) return pass([])
    // Staff may erase the group's unclaimed accounts next, which must not close this one again.
    const others = groupOf(context, account).map((each) => each.account)
    return pass(others.filter((id) => isWhollyErased(context, id) || !isClaimed(context, id)))
  },
  apply(context, { account }, others) {
    for (const other of others) context.put(spared, [account, other], context.block.height)
  },
})

export const mergingCalls = { merge, unmerge, answerMerge, restateRefusals, releaseRefusals }

export const awaitingAgreement = (claim: Call<unknown, unknown>): Call<unknown, unknown> => ({
  ...claim,
  apply(context, args, prepared) {
    claim.apply(context, args, prepared)
    awaitAgreement(context, (args as { account: Uint8Array }).account)
  },
})

/** Tells every account on both sides, and the representatives who may see everything of one. */
export function mergeNotices(event: IndexedEvent, reader: Reader): IndexRow[] {
  const changed = decode(mergeChanged, event.data)
  const sources = { reader, timeMs: event.timeMs, protocol: NEWEST_PROTOCOL }
  const rows = bothGroups(reader, changed).flatMap(({ account: subject }) => {
    const data = encode(mergeChanged, { ...changed, subject })
    const told = [subject, ...unrestrictedRepresentatives(sources, subject)]
    return noticeRows('guardians', { ...event, data }, told)
  })
  return [...new Map(rows.map((row) => [bytesToText(row.owner), row])).values()]
}
