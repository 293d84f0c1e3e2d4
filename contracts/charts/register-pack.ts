/** Adds a pack to a chart. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import {
  CHART_LIMITS,
  chartsCalls,
  chartsEvents,
  PACK_RECEIPT_VERSION,
} from '../../primitives/calls/charts/charts.ts'
import type { RegisterPackArgs } from '../../primitives/calls/charts/charts.ts'
import {
  areLabelsValid,
  ascendBelow,
  firstHalf,
  isIdInChart,
  isInternal,
  PACK_LIMITS,
} from '../../primitives/calls/charts/pack-labels.ts'
import { collectionRefusal } from '../access/writes.ts'
import { receiptFault, receiptProofs } from '../records/receipts.ts'
import type { Stored } from '../records/receipts.ts'
import { records } from '../records/tables.ts'
import { call, pass, sourcesOf } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import type { ChartsCode } from './codes.ts'
import { dealingProofs, isDealingValid, withoutSignatures } from './dealing.ts'
import { replacesLimited } from './limit-versions.ts'
import { dropPending, prepare, putHead } from './log.ts'
import type { Appendix } from './log.ts'
import { isCustodianOf } from './read.ts'
import { dealings, marks, packs, rows } from './tables.ts'

/** The pack as its storage receipts describe it. */
function asStored({ pack, blob, size, files, receipts }: RegisterPackArgs): Stored {
  const sections = [{ blob, size }, ...files]
  return { record: pack, version: PACK_RECEIPT_VERSION, sections, custodians: [], receipts }
}

function isWellFormed({ subject, pack, slots, files, labels }: RegisterPackArgs): boolean {
  const fileSlots = files.map(({ slot }) => slot)
  return (
    isIdInChart(subject, pack) &&
    areLabelsValid(labels) &&
    slots.length === labels.keys.length &&
    ascendBelow(slots, PACK_LIMITS.slots) &&
    ascendBelow(fileSlots, PACK_LIMITS.slots) &&
    fileSlots.every((slot) => slots.includes(slot))
  )
}

/** Each must be a format 1 record of the subject with one entry in the pack. */
function originalsFault(
  context: CheckContext,
  { subject, originals, labels }: RegisterPackArgs,
): ChartsCode | undefined {
  const unused = new Set(originals.length === 0 ? [] : labels.keys.map(bytesToText))
  for (const { record, latest } of originals) {
    const row = context.get(records, record)
    if (row === undefined || !equalBytes(row.subject, subject)) return 'ORIGINAL_UNKNOWN'
    if (!unused.delete(bytesToText(firstHalf(record)))) return 'ORIGINAL_UNKNOWN'
    // The entry's commitment holds its version. Under another number it would never open.
    if (row.latest !== latest) return 'CHART_CHANGED'
  }
  return undefined
}

/** A repack, a version without other records' names and the custodian's backup collect nothing new. */
function collectsRefused(
  context: CheckContext,
  { subject, labels, originals }: RegisterPackArgs,
): boolean {
  const isRefused = collectionRefusal(sourcesOf(context), subject, context.caller.account)
  const continued = new Set(originals.map(({ record }) => bytesToText(firstHalf(record))))
  return labels.keys.some(
    (key, at) =>
      isRefused({ labels, at }) &&
      !isInternal(labels.flags[at]!) &&
      !continued.has(bytesToText(key)) &&
      !replacesLimited(context, subject, key),
  )
}

/** Part 0 replaces an incomplete import. A later part must follow the parts before it. */
function sequenceFault(
  { head, bytes, used }: Appendix,
  args: RegisterPackArgs,
): ChartsCode | undefined {
  const { id, part } = args.import
  const { pending } = head
  const follows =
    pending !== null && equalBytes(pending.import, id) && pending.packs.length === part
  if (args.revision !== head.revision || (part > 0 && !follows)) return 'CHART_CHANGED'
  if (part >= CHART_LIMITS.importPacksMax) return 'IMPORT_TOO_LARGE'
  const total = used + (part > 0 ? pending!.bytes : 0) + bytes
  return total > CHART_LIMITS.bytesMax ? 'CHART_FULL' : undefined
}

export const registerPack = call({
  args: chartsCalls.registerPack,
  proofs: (reader, { chainId }, args) => [
    ...receiptProofs(reader, chainId, asStored(args)),
    ...dealingProofs(reader, chainId, args.pack, args.dealing),
  ],
  check(context, args) {
    const { subject, pack, root, slots, labels, originals, dealing } = args
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    if (!isWellFormed(args) || context.get(packs, pack) !== undefined) return refuse('PACK_INVALID')
    const outdated = originalsFault(context, args)
    if (outdated !== undefined) return refuse(outdated)
    if (collectsRefused(context, args)) return refuse('COLLECTION_REFUSED')
    const value = { pack, root, import: args.import.id, slots, labels, originals }
    const appendix = prepare(context, subject, { kind: 'pack', value })
    if (typeof appendix === 'string') return refuse(appendix)
    const fault = sequenceFault(appendix, args)
    if (fault !== undefined) return refuse(fault)
    if (receiptFault(context, asStored(args)) !== undefined) return refuse('PACK_NOT_STORED')
    const isDealt = dealing.number === 1 && isDealingValid(context, pack, dealing)
    return isDealt ? pass(appendix) : refuse('DEALING_INVALID')
  },
  apply(context, args, appendix) {
    const { subject, pack, blob, size, files, receipts } = args
    const { id, part, last } = args.import
    const { head, row } = appendix
    if (part === 0) dropPending(context, appendix)
    const position = head.revision + part
    const nodes = receipts.map(({ node }) => node)
    const current = withoutSignatures(args.dealing)
    context.put(rows, [subject, position], row)
    context.put(packs, [pack], { subject, position, blob, size, files, nodes })
    context.put(dealings, [pack], { current, previous: null, timeMs: context.block.timeMs })
    for (const { record } of args.originals) {
      const state = context.get(marks, record)?.state ?? 'live'
      context.put(marks, [record], { continued: true, state })
    }
    const earlier = part === 0 ? { packs: [], bytes: 0 } : head.pending!
    const pending = {
      import: id,
      packs: [...earlier.packs, pack],
      bytes: earlier.bytes + appendix.bytes,
    }
    if (!last) return putHead(context, subject, { ...head, pending })
    const revision = position + 1
    putHead(context, subject, {
      ...head,
      revision,
      bytes: head.bytes + pending.bytes,
      pending: null,
    })
    context.emit('changed', chartsEvents.changed, { subject, revision, kind: 'pack' })
  },
})
