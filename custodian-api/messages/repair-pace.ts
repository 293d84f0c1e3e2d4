/** How fast a custodian deals packs again, and how long the rest will take. */
import { struct, u32, type Infer } from '../../primitives/codec.ts'
import type { RpcCustodyStatus } from '../../primitives/rpc-types.ts'

/** A million packs in under six hours. */
export const PACKS_PER_SECOND = 50

export const repairPace = struct({
  /** Since the list of packs to repair was last empty. */
  dealt: u32,
  /** Measured over the last minute. */
  packsPerMinute: u32,
})
export type RepairPace = Infer<typeof repairPace>

export interface RepairProgress extends RepairPace {
  readonly left: number
  /** Null while packs wait and none is being dealt. */
  readonly remainingSeconds: number | null
}

export function progressOf(pace: RepairPace, left: number): RepairProgress {
  const seconds = left === 0 ? 0 : Math.ceil((60 * left) / pace.packsPerMinute)
  return { ...pace, left, remainingSeconds: Number.isFinite(seconds) ? seconds : null }
}

export const packsToRepair = ({ groups }: RpcCustodyStatus, member: number): number =>
  groups
    .filter(({ custodian, repairable }) => repairable && custodian === member)
    .reduce((sum, { packs }) => sum + packs, 0)
