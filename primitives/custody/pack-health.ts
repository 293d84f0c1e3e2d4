/** When a pack's keys should be dealt again. Nodes and custodians apply the same rules. */
import { releaseQuorum } from '../signed-head.ts'

export interface PackHolding {
  readonly threshold: number
  /** The nodes that the ledger names as holders. */
  readonly holders: readonly number[]
  /** Those of them that vote, answer, and still have their shares. */
  readonly live: readonly number[]
  /** The custodian has accepted the loss of its keys. */
  readonly isGivenUp?: boolean
  /** A node has got new keys since the dealing, and its former keys could open its share. */
  readonly predatesRekey?: boolean
}

/** The custodian's word counts only while the holders confirm it. */
export const isLost = ({ isGivenUp, live, threshold }: PackHolding): boolean =>
  isGivenUp === true && live.length < threshold

export interface VoterSet {
  /** While a planned change waits, these are the voters as they will be. */
  readonly voters: readonly number[]
  /** The node that will replace one of them. */
  readonly incoming?: number | undefined
  /** The voters that can take shares now. */
  readonly answering: readonly number[]
  /** Whether a dealing leaves boxes for the other voters, as it does from protocol 4 on. */
  readonly hasHandoff?: boolean
}

/** Whether a new dealing among the voters that answer is possible, and better than this one. */
export function isRepairable(
  pack: PackHolding,
  { voters, incoming, answering, hasHandoff }: VoterSet,
): boolean {
  const threshold = releaseQuorum(voters.length)
  return (
    !isLost(pack) &&
    answering.length >= threshold &&
    (pack.threshold !== threshold ||
      pack.predatesRekey === true ||
      (incoming !== undefined && !pack.holders.includes(incoming)) ||
      answering.some((node) => !pack.live.includes(node)) ||
      (hasHandoff === true && voters.some((node) => !pack.holders.includes(node))) ||
      pack.holders.some((node) => node !== incoming && !voters.includes(node)))
  )
}

/** Whether the pack cannot spare a holder, although a new dealing would give it more room. */
export function isAtRisk(pack: PackHolding, { voters, answering }: VoterSet): boolean {
  const spare = pack.live.length - pack.threshold
  const possible = answering.length - releaseQuorum(voters.length)
  return !isLost(pack) && spare <= 0 && possible >= 0 && possible > spare
}

/**
 * Whether the pack needs every holder that still votes, in a network that could spare one. No
 * returning node ends this, so no node may be stopped until the pack is dealt again.
 */
export function needsEveryHolder(pack: PackHolding, voters: readonly number[]): boolean {
  const left = pack.holders.filter((node) => voters.includes(node))
  return (
    !isLost(pack) && left.length <= pack.threshold && voters.length > releaseQuorum(voters.length)
  )
}
