/**
 * Moves the entries of small packs into one pack. It writes no row of the log, so it cannot change
 * a label or a state, and no writer conflicts with it. The contract cannot check ciphertext, so the
 * old packs stay for the delay of an erasure, and until then the move can be undone.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import type { PackChange } from '../../primitives/calls/charts/chart-log.ts'
import {
  chartsCalls,
  chartsEvents,
  dealingHash,
  PACK_RECEIPT_VERSION,
} from '../../primitives/calls/charts/charts.ts'
import type { CompactionRow } from '../../primitives/calls/charts/compactions.ts'
import { ascendBelow, isIdInChart, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import type { Infer } from '../../primitives/codec.ts'
import { overseesAll } from '../guardians/oversight.ts'
import { accounts } from '../identity/accounts.ts'
import { isRefusedOfficer } from '../identity/visibility.ts'
import { takesPart } from '../membership/members.ts'
import { receiptFault, receiptProofs } from '../records/receipts.ts'
import type { Stored } from '../records/receipts.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, Call, Checked, CheckContext, ProofRight } from '../runtime/contract.ts'
import { ERASURE_TIMES } from './announce-erasure.ts'
import { refuse } from './codes.ts'
import {
  compactionList,
  compactionQueues,
  compactions,
  moves,
  origins,
} from './compaction-tables.ts'
import { dealingProofs, isDealingValid, withoutSignatures } from './dealing.ts'
import { isMovable, isRetired, isSettled } from './placement.ts'
import { custodianMember, isCustodianOf } from './read.ts'
import { deal as listedDeal } from './redealing.ts'
import { dealings, heads, packs, recoveryDelay, rows } from './tables.ts'

/** How many settled compactions one call moves the start of the queue past. */
const QUEUE_STEPS_MAX = 16
const NO_BLOB = { blob: new Uint8Array(32), size: 0n, files: [], nodes: [] }

function put(context: ApplyContext, pack: Uint8Array, row: CompactionRow): void {
  context.put(compactions, [pack], row)
  context.emit('compaction', chartsEvents.compaction, { pack, state: row.state })
}

/** The caller's own compaction, if it is in one of these states. */
function find(
  context: CheckContext,
  pack: Uint8Array,
  ...states: CompactionRow['state'][]
): Checked<CompactionRow> {
  const row = context.get(compactions, pack)
  if (row === undefined || !isCustodianOf(context, row.subject, context.caller)) {
    return refuse('NOT_CUSTODIAN')
  }
  return states.includes(row.state) ? pass(row) : refuse('COMPACTION_STATE_WRONG')
}

/** It comes before any share leaves the custodian, so that an erasure finds a half-made copy. */
const planCompaction = call({
  args: chartsCalls.planCompaction,
  check(context, { subject, pack, positions, slots }) {
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    const head = context.get(heads, subject)
    if (head?.erased === true) return refuse('CHART_ERASED')
    const isNew = isIdInChart(subject, pack) && context.get(packs, pack) === undefined
    const sorted = slots.toSorted((a, b) => a - b)
    if (!isNew || !ascendBelow(sorted, PACK_LIMITS.slots)) return refuse('PACK_INVALID')
    if (!ascendBelow(positions, head?.revision ?? 0)) return refuse('PACK_NOT_MOVABLE')
    const sources: PackChange[] = []
    for (const position of positions) {
      const { change } = context.get(rows, subject, position)!
      if (change.kind !== 'pack' || !isMovable(context, change.value)) {
        return refuse('PACK_NOT_MOVABLE')
      }
      sources.push(change.value)
    }
    const count = sources.reduce((sum, source) => sum + source.slots.length, 0)
    return count === slots.length ? pass(sources) : refuse('PACK_INVALID')
  },
  apply(context, { subject, pack, positions, slots }, sources) {
    let next = 0
    for (const { pack: source, slots: from } of sources) {
      context.put(moves, [source], { pack, from, to: slots.slice(next, (next += from.length)) })
    }
    context.put(origins, [pack], {
      positions: sources.flatMap((source, i) => source.slots.map(() => positions[i]!)),
      from: sources.flatMap((source) => source.slots),
      to: slots,
    })
    // This row keeps `registerPack` from taking the id.
    context.put(packs, [pack], { subject, position: positions[0]!, ...NO_BLOB })
    const { member } = context.get(accounts, subject)!
    const { first, count } = context.get(compactionQueues, member) ?? { first: 0, count: 0 }
    context.put(compactionList, [member, count], pack)
    context.put(compactionQueues, [member], { first, count: count + 1 })
    put(context, pack, { subject, state: 'planned', activation: null })
  },
})

function asStored(args: Infer<typeof chartsCalls.activateCompaction>): Stored {
  const { pack: record, receipts } = args
  return { record, version: PACK_RECEIPT_VERSION, sections: [args], custodians: [], receipts }
}

const activateCompaction = call({
  args: chartsCalls.activateCompaction,
  proofs: (reader, { chainId }, args) => [
    ...receiptProofs(reader, chainId, asStored(args)),
    ...dealingProofs(reader, chainId, args.pack, args.dealing),
  ],
  check(context, args) {
    const found = find(context, args.pack, 'planned')
    if ('code' in found) return found
    if (context.get(heads, found.prepared.subject)!.erased) return refuse('CHART_ERASED')
    if (receiptFault(context, asStored(args)) !== undefined) return refuse('PACK_NOT_STORED')
    const isDealt = args.dealing.number === 1 && isDealingValid(context, args.pack, args.dealing)
    return isDealt ? found : refuse('DEALING_INVALID')
  },
  apply(context, { pack, root, blob, size, receipts, dealing, mac }, { subject }) {
    const { timeMs, parameters } = context.block
    const nodes = receipts.map(({ node }) => node)
    const current = withoutSignatures(dealing)
    context.put(packs, [pack], { ...context.get(packs, pack)!, blob, size, nodes })
    context.put(dealings, [pack], { current, previous: null, timeMs })
    // Permits that are in force name the old packs.
    const permitMs = BigInt(parameters.permitMsMax)
    const isDevelopment = context.get(recoveryDelay) !== undefined
    const delayMs = isDevelopment ? ERASURE_TIMES.developmentDelayMs : ERASURE_TIMES.delayMs
    const dueMs = timeMs + (delayMs > permitMs ? delayMs : permitMs)
    const activation = { root, dealing: dealingHash(current), mac, dueMs }
    put(context, pack, { subject, state: 'active', activation })
  },
})

/** Its cost does not depend on the plan, so no compaction is too large to undo. */
function settle(context: ApplyContext, pack: Uint8Array, row: CompactionRow): void {
  put(context, pack, row)
  const { member } = context.get(accounts, row.subject)!
  const queue = context.get(compactionQueues, member)!
  const end = Math.min(queue.count, queue.first + QUEUE_STEPS_MAX)
  const at = (position: number): CompactionRow =>
    context.get(compactions, context.get(compactionList, member, position)!)!
  let { first } = queue
  while (first < end && isSettled(at(first))) first++
  context.put(compactionQueues, [member], { ...queue, first })
}

/** It destroys nothing that the old packs do not hold, so the operator key is enough. */
const undoCompaction = call({
  args: chartsCalls.undoCompaction,
  check: (context, { pack }) => find(context, pack, 'planned', 'active'),
  apply: (context, { pack }, row) => settle(context, pack, { ...row, state: 'undone' }),
})

/** Lets the nodes delete the shares and blobs of the old packs. */
const completeCompaction = call({
  args: chartsCalls.completeCompaction,
  check(context, { pack }) {
    const found = find(context, pack, 'active')
    const isEarly = 'prepared' in found && context.block.timeMs < found.prepared.activation!.dueMs
    return isEarly ? refuse('COMPACTION_NOT_DUE') : found
  },
  apply: (context, { pack }, row) => settle(context, pack, { ...row, state: 'final' }),
})

const redeal = listedDeal as Call<Infer<typeof chartsCalls.deal>, unknown>

/** A planned pack has no dealing to replace, and a retired one needs none. */
const deal = call({
  ...redeal,
  check(context, args) {
    for (const { pack } of args.dealings) {
      const subject = context.get(packs, pack)?.subject
      if (subject === undefined || !isCustodianOf(context, subject, context.caller)) break
      const isDealt = context.get(dealings, pack) !== undefined && !isRetired(context, pack)
      if (!isDealt) return refuse('DEALING_INVALID')
    }
    return redeal.check(context, args)
  },
})

export const compactionCalls = {
  deal,
  planCompaction,
  activateCompaction,
  undoCompaction,
  completeCompaction,
}

/** For those who may list the log. A reader would learn from the row what was withheld. */
export const originsRight: ProofRight = {
  table: origins,
  allows(reader, pack, { account, kind, member }, nowMs) {
    const subject = reader.get(compactions, pack)?.subject
    if (subject === undefined) return false
    if (equalBytes(account, subject) || overseesAll(reader, subject, account, nowMs)) return true
    if (isRefusedOfficer(reader, subject, { account, kind }, nowMs)) return false
    const keeper = custodianMember(reader, reader.get(accounts, subject)!.member)
    const isStaff = kind === 'auditor' || kind === 'service'
    return isStaff && member === keeper && takesPart(reader, member)
  },
}
