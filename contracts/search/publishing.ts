/** The calls with which an institution keeps its index: its key shares and its segments. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import {
  keyReceiptBytes,
  SEARCH_LIMITS,
  searchCalls,
  searchEvents,
  SEGMENT_RECEIPT_VERSION,
  segmentRecord,
} from '../../primitives/calls/search.ts'
import type { KeyDealing, SearchIndex, StoredSegment } from '../../primitives/calls/search.ts'
import type { Infer } from '../../primitives/codec.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import type { DealingTarget } from '../../primitives/custody/dealing-target.ts'
import { validTargets } from '../membership/plan.ts'
import { nodes, rosterTable } from '../membership/tables.ts'
import { receiptFault, receiptProofs } from '../records/receipts.ts'
import type { Stored } from '../records/receipts.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext, Checked } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { handleKeys, indexes, segments } from './tables.ts'
import type { SegmentRow } from './tables.ts'

type DealArgs = Infer<typeof searchCalls.deal>

/** Empty unless the holders are distinct voters, in ascending order. */
export function holderProofs(
  reader: Reader,
  { chainId, member }: { chainId: Uint8Array; member: number },
  { dealing, receipts }: DealArgs,
): SignatureItem[] {
  const voters = reader.get(rosterTable)!.nodes
  const isValid = receipts.every(
    ({ node }, i) => voters.includes(node) && (i === 0 || node > receipts[i - 1]!.node),
  )
  const message = keyReceiptBytes(chainId, member, dealing)
  return (isValid ? receipts : []).map(({ node, signature }) => ({
    publicKey: reader.get(nodes, node)!.attestationKey,
    message,
    signature,
  }))
}

const haveSameKeys = (a: KeyDealing, b: KeyDealing): boolean =>
  a.commitments.every((list, i) => equalBytes(list[0]!, b.commitments[i]![0]!))

export function retire(context: ApplyContext, ids: readonly Uint8Array[], retiredMs: bigint): void {
  const { member } = context.caller
  for (const id of ids)
    context.put(segments, [member, id], { ...context.get(segments, member, id)!, retiredMs })
}

export const deal = call({
  args: searchCalls.deal,
  proofs: holderProofs,
  check(context, args) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('INDEXER_INVALID')
    const before = context.get(indexes, member)
    const { number, threshold, commitments } = args.dealing
    const proofs = holderProofs(context, { chainId: context.block.chainId, member }, args)
    const fits = (target: DealingTarget): boolean =>
      threshold === target.threshold &&
      args.receipts.every(({ node }) => target.voters.includes(node))
    const isValid =
      number === (before?.dealing.number ?? 0) + 1 &&
      validTargets(context).some(fits) &&
      commitments.every(({ length }) => length === threshold) &&
      proofs.length >= threshold &&
      proofs.every((item) => context.verified(item))
    return isValid ? pass(before) : refuse('KEY_DEALING_INVALID')
  },
  apply(context, { dealing, receipts, handleKey }, before) {
    const { member } = context.caller
    const holders = receipts.map(({ node }) => node)
    if (before !== undefined && haveSameKeys(before.dealing, dealing)) {
      context.put(indexes, [member], { ...before, dealing, holders })
    } else {
      // No token under the new keys opens them, so they get no time to finish a search.
      retire(context, before?.segments ?? [], 0n)
      const revision = (before?.revision ?? 0) + 1
      context.put(indexes, [member], { dealing, holders, revision, segments: [] })
      context.put(handleKeys, [member], handleKey)
    }
    context.emit('dealt', searchEvents.dealt, { member, number: dealing.number })
  },
})

const asStored = (member: number, { id, blob, size, receipts }: StoredSegment): Stored => ({
  record: segmentRecord(member, id),
  version: SEGMENT_RECEIPT_VERSION,
  sections: [{ blob, size }],
  custodians: [],
  receipts,
})

export const storageProofs = (
  reader: Reader,
  { chainId, member }: { chainId: Uint8Array; member: number },
  segment: StoredSegment | null,
): readonly SignatureItem[] =>
  segment === null ? [] : receiptProofs(reader, chainId, asStored(member, segment))

export const isStored = (context: CheckContext, segment: StoredSegment): boolean =>
  segment.size <= BigInt(SEARCH_LIMITS.segmentBytesMax) &&
  receiptFault(context, asStored(context.caller.member, segment)) === undefined

export function rowOf({ blob, size, receipts }: StoredSegment, revision: number): SegmentRow {
  return { blob, size, nodes: receipts.map(({ node }) => node), revision, retiredMs: null }
}

export function checkPublishing(
  context: CheckContext,
  { revision, segment, retires }: Infer<typeof searchCalls.publish>,
): Checked<SearchIndex> {
  const { kind, member } = context.caller
  if (kind !== 'institution') return refuse('INDEXER_INVALID')
  const index = context.get(indexes, member)
  if (index?.revision !== revision) return refuse('INDEX_CHANGED')
  const retired = new Set(retires.map(bytesToText))
  const kept = index.segments.filter((id) => !retired.has(bytesToText(id)))
  if (kept.length + retires.length !== index.segments.length) return refuse('INDEX_CHANGED')
  if (segment === null) return pass({ ...index, segments: kept })
  if (context.get(segments, member, segment.id) !== undefined) return refuse('INDEX_CHANGED')
  if (kept.length >= SEARCH_LIMITS.segmentsMax) return refuse('INDEX_FULL')
  return isStored(context, segment)
    ? pass({ ...index, segments: [...kept, segment.id] })
    : refuse('SEGMENT_NOT_STORED')
}

export const publish = call({
  args: searchCalls.publish,
  proofs: (reader, sender, { segment }) => storageProofs(reader, sender, segment),
  check: checkPublishing,
  apply(context, { segment, retires }, index) {
    const { member } = context.caller
    const revision = index.revision + 1
    retire(context, retires, context.block.timeMs)
    if (segment !== null) context.put(segments, [member, segment.id], rowOf(segment, revision))
    context.put(indexes, [member], { ...index, revision })
    context.emit('published', searchEvents.published, { member, revision })
  },
})
