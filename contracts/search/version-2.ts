/** Version 2 of `search`: segments in parts, and what an index lacks. */
import { equalBytes } from '../../primitives/bytes.ts'
import { searchCalls, searchEvents } from '../../primitives/calls/search.ts'
import type { SearchIndex, StoredSegment } from '../../primitives/calls/search.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { search } from './contract.ts'
import { checkPublishing, isStored, retire, rowOf, storageProofs } from './publishing.ts'
import { drafts, gaps, indexes, partOwners, segments } from './tables.ts'

/** Whether these ids differ from each other and from every row. */
const areNew = (context: CheckContext, ids: readonly Uint8Array[]): boolean =>
  ids.every(
    (id, i) =>
      context.get(segments, context.caller.member, id) === undefined &&
      ids.findIndex((other) => equalBytes(other, id)) === i,
  )

function putPart(context: ApplyContext, owner: Uint8Array, part: StoredSegment): void {
  const { member } = context.caller
  context.put(segments, [member, part.id], rowOf(part, 0))
  context.put(partOwners, [member, part.id], owner)
}

function advance(context: ApplyContext, index: SearchIndex): void {
  const { member } = context.caller
  const revision = index.revision + 1
  context.put(indexes, [member], { ...index, revision })
  context.emit('published', searchEvents.published, { member, revision })
}

const stage = call({
  args: searchCalls.stage,
  proofs: (reader, sender, { part }) => storageProofs(reader, sender, part),
  check(context, { revision, draft, part }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('INDEXER_INVALID')
    const index = context.get(indexes, member)
    if (index?.revision !== revision) return refuse('INDEX_CHANGED')
    if (part === null) return pass(index)
    if (!areNew(context, [draft, part.id])) return refuse('INDEX_CHANGED')
    return isStored(context, part) ? pass(index) : refuse('SEGMENT_NOT_STORED')
  },
  apply(context, { draft, part }, index) {
    const { member } = context.caller
    if (part === null) context.delete(drafts, member)
    else {
      const before = context.get(drafts, member)
      const parts = before !== undefined && equalBytes(before.id, draft) ? before.parts + 1 : 1
      context.put(drafts, [member], { id: draft, parts })
      putPart(context, draft, part)
    }
    advance(context, index)
  },
})

const assemble = call({
  args: searchCalls.assemble,
  proofs: (reader, sender, { segment }) => storageProofs(reader, sender, segment),
  check(context, args) {
    const checked = checkPublishing(context, args)
    if ('code' in checked) return checked
    const draft = context.get(drafts, context.caller.member)
    const isDraft = draft !== undefined && equalBytes(draft.id, args.segment.id)
    return isDraft && args.asOf <= args.revision ? checked : refuse('INDEX_CHANGED')
  },
  apply(context, { segment, retires, asOf }, index) {
    const { member } = context.caller
    retire(context, retires, context.block.timeMs)
    context.put(segments, [member, segment.id], rowOf(segment, asOf))
    context.delete(drafts, member)
    const others = index.segments.slice(0, -1)
    const older = others.filter((id) => context.get(segments, member, id)!.revision <= asOf)
    advance(context, { ...index, segments: others.toSpliced(older.length, 0, segment.id) })
  },
})

const amend = call({
  args: searchCalls.amend,
  proofs: (reader, sender, { segment, part }) =>
    [segment, part].flatMap((each) => storageProofs(reader, sender, each)),
  check(context, { revision, segment, former, part, drops }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('INDEXER_INVALID')
    const index = context.get(indexes, member)
    const owner = context.get(partOwners, member, drops)
    const isValid =
      index?.revision === revision &&
      index.segments.some((id) => equalBytes(id, segment.id)) &&
      owner !== undefined &&
      equalBytes(owner, segment.id) &&
      context.get(segments, member, drops)!.retiredMs === null &&
      areNew(context, part === null ? [former] : [former, part.id])
    if (!isValid) return refuse('INDEX_CHANGED')
    const areStored = isStored(context, segment) && (part === null || isStored(context, part))
    return areStored ? pass(index) : refuse('SEGMENT_NOT_STORED')
  },
  apply(context, { segment, former, part, drops }, index) {
    const { member } = context.caller
    const before = context.get(segments, member, segment.id)!
    context.put(segments, [member, former], before)
    retire(context, [former, drops], context.block.timeMs)
    context.put(segments, [member, segment.id], rowOf(segment, before.revision))
    if (part !== null) putPart(context, segment.id, part)
    advance(context, index)
  },
})

const report = call({
  args: searchCalls.report,
  check: ({ caller }) => (caller.kind === 'institution' ? pass(null) : refuse('INDEXER_INVALID')),
  apply(context, { gap }) {
    const { member } = context.caller
    if (gap === null) context.delete(gaps, member)
    else context.put(gaps, [member], gap)
    context.emit('reported', searchEvents.reported, { member, gap })
  },
})

export const searchV2 = defineContract({
  ...search,
  version: 2,
  calls: { ...search.calls, stage, assemble, amend, report },
  proofRights: [...search.proofRights!, { table: gaps, allows: 'anyAccount' }],
})
