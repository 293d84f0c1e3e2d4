/** Reads from the ledger whose charts a member has inherited, and whether it is giving up its own. */
import { custodianMember } from '../../contracts/charts/read.ts'
import {
  openSuccessions,
  subjectCounts,
  successionKeys,
  successors,
} from '../../contracts/charts/tables.ts'
import { planTable } from '../../contracts/membership/plan-tables.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import type { Reader } from '../../contracts/runtime/table.ts'

/** The passing of a departed member's charts to this member, which is its successor. */
export interface Succession {
  readonly departed: number
  /** The members that enrolled these patients: the departed one, and those that it had succeeded. */
  readonly enrollers: readonly number[]
  /**
   * - `open`: the successor is still restoring the charts.
   * - `ended`: it has restored them.
   * - `manual`: the ledger does not track this succession, as before protocol 5. Only a recovery
   *   that the operator starts brings the keys.
   */
  readonly state: 'open' | 'ended' | 'manual'
  /** The public key to which the nodes release these charts while the succession is open. */
  readonly key: Uint8Array | undefined
}

export interface Custody {
  /** The member that keeps this member's charts now, if custody has passed. */
  readonly passedTo: number | undefined
  /** This member's part in a planned departure, until custody passes. */
  readonly role: 'leaving' | 'successor' | undefined
  readonly successions: readonly Succession[]
}

/** The member keeps its own charts, has inherited none, and has no part in a planned departure. */
export const NO_CUSTODY_CHANGE: Custody = { passedTo: undefined, role: undefined, successions: [] }

/** Reads who keeps the member's charts, its part in a planned departure, and whom it has succeeded. */
export function readCustody(reader: Reader, member: number): Custody {
  const keeper = custodianMember(reader, member)
  if (keeper !== member) return { ...NO_CUSTODY_CHANGE, passedTo: keeper }
  const role = readDepartureRole(reader, member)
  return { passedTo: undefined, role, successions: readSuccessions(reader, member) }
}

function readDepartureRole(reader: Reader, member: number): Custody['role'] {
  const plan = reader.get(planTable)
  // A plan is a departure if no new member comes in. It counts only while key shares are dealt.
  if (plan?.stage !== 'dealing' || plan.incoming !== null) return undefined
  if (plan.member === member) return 'leaving'
  return plan.successor === member ? 'successor' : undefined
}

/** Reads one succession for each departed member whose charts passed directly to this member. */
export function readSuccessions(reader: Reader, member: number): Succession[] {
  const { nextMember } = reader.get(governanceTable)!
  const members = Array.from({ length: nextMember - 1 }, (_, at) => at + 1)
  const predecessors = (heir: number): number[] =>
    members.filter((each) => reader.get(successors, each) === heir)
  const withPredecessors = (heir: number): number[] => [
    heir,
    ...predecessors(heir).flatMap(withPredecessors),
  ]
  return predecessors(member).map((departed): Succession => {
    const enrollers = withPredecessors(departed).filter(
      (each) => reader.get(subjectCounts, each) !== undefined,
    )
    const key = reader.get(successionKeys, departed, member)?.key
    if (reader.get(openSuccessions, departed) !== undefined)
      return { departed, enrollers, key, state: 'open' }
    return { departed, enrollers, key, state: key === undefined ? 'manual' : 'ended' }
  })
}

/**
 * Lists the members whose patients this custodian's folder must have: the member itself, and the
 * predecessors whose succession has ended. Empty if the member has handed its charts on.
 */
export function listEnrollersInFolder(reader: Reader, member: number): number[] {
  if (reader.get(successors, member) !== undefined) return []
  const ended = readSuccessions(reader, member).filter(({ state }) => state === 'ended')
  return [member, ...ended.flatMap(({ enrollers }) => enrollers)]
}
