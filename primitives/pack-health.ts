/** When a pack's keys should be dealt again. Nodes and custodians apply the same rules. */
import { releaseQuorum } from './signed-head.ts'

export interface PackHolding {
  readonly threshold: number
  /** The nodes that the ledger names as holders. */
  readonly holders: readonly number[]
  /** Those of them that vote, answer, and still have their shares. */
  readonly live: readonly number[]
  /** The custodian has accepted the loss of its keys. */
  readonly isGivenUp?: boolean
}

/** The custodian's word counts only while the holders confirm it. */
export const isLost = ({ isGivenUp, live, threshold }: PackHolding): boolean =>
  isGivenUp === true && live.length < threshold

export interface VoterSet {
  readonly voters: readonly number[]
  /** The voters that can take shares now. */
  readonly answering: readonly number[]
  /** Whether a dealing leaves boxes for the other voters, as it does from protocol 4 on. */
  readonly hasHandoff?: boolean
}

/** Whether a new dealing among the voters that answer is possible, and better than this one. */
export function isRepairable(
  pack: PackHolding,
  { voters, answering, hasHandoff }: VoterSet,
): boolean {
  const threshold = releaseQuorum(voters.length)
  return (
    !isLost(pack) &&
    answering.length >= threshold &&
    (pack.threshold !== threshold ||
      answering.some((node) => !pack.live.includes(node)) ||
      (hasHandoff === true && voters.some((node) => !pack.holders.includes(node))) ||
      pack.holders.some((node) => !voters.includes(node)))
  )
}

/** Whether the pack cannot spare a holder, although a new dealing would give it more room. */
export function isAtRisk(pack: PackHolding, { voters, answering }: VoterSet): boolean {
  const spare = pack.live.length - pack.threshold
  const possible = answering.length - releaseQuorum(voters.length)
  return !isLost(pack) && spare <= 0 && possible >= 0 && possible > spare
}
