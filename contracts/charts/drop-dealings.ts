/**
 * Removes the dealings of the packs that final compactions have replaced.
 *
 * Nothing needs them: a compaction becomes final only after every permit that names its old packs
 * has ended, and nodes then delete the shares. A cursor follows each member's list of compactions
 * from its start, so it also reaches those that became final under an earlier protocol.
 */
import { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import { call, pass, type ApplyContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { compactionList, compactions, dropCursors, origins } from './compaction-tables.ts'
import { packAt } from './kept-packs.ts'
import { isSettled } from './placement.ts'
import { custodianMember } from './read.ts'
import { dealings } from './tables.ts'

/** A step ends once this many such steps would fill a block. */
const STEPS_PER_BLOCK = 8

const START = { position: 0, packs: 0 }

/** The compaction at a position of a member's list. Undefined if there is none, or it is open. */
function settledCompactionAt(reader: Reader, enroller: number, position: number) {
  const pack = reader.get(compactionList, enroller, position)
  if (pack === undefined) return undefined
  const row = reader.get(compactions, pack)!
  return isSettled(row) ? { ...row, pack } : undefined
}

/** Moves a member's cursor on, until it meets an open compaction or has cost enough. */
export function dropReplacedDealings(context: ApplyContext, enroller: number): void {
  const spentBefore = context.spent()
  const hasCostEnough = (): boolean =>
    STEPS_PER_BLOCK * (context.spent() - spentBefore) >= context.block.parameters.blockCostMax
  let { position, packs } = context.get(dropCursors, enroller) ?? START
  while (!hasCostEnough()) {
    const compaction = settledCompactionAt(context, enroller, position)
    if (compaction === undefined) break
    const { pack, subject, state } = compaction
    // The packs of an undone compaction are in use again.
    const replaced = state === 'final' ? [...new Set(context.get(origins, pack)!.positions)] : []
    for (const logPosition of replaced.slice(packs)) {
      context.delete(dealings, packAt(context, subject, logPosition)!.pack)
      packs++
      if (hasCostEnough()) break
    }
    if (packs < replaced.length) break
    position++
    packs = 0
  }
  context.put(dropCursors, [enroller], { position, packs })
}

/** Takes one step for the subjects that `enroller` enrolled. It destroys nothing that is in use. */
export const dropDealings = call({
  args: chartsCalls.dropDealings,
  check(context, { enroller }) {
    const { kind, member } = context.caller
    if (kind !== 'institution' || custodianMember(context, enroller) !== member)
      return refuse('NOT_CUSTODIAN')
    const { position } = context.get(dropCursors, enroller) ?? START
    const isDue = settledCompactionAt(context, enroller, position) !== undefined
    return isDue ? pass(undefined) : refuse('COMPACTION_STATE_WRONG')
  },
  apply: (context, { enroller }) => dropReplacedDealings(context, enroller),
})
