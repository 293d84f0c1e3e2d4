/**
 * Decides from the voters' answers whether the shares of the search keys must be dealt again.
 *
 * A dealing is one split of the keys into shares. Its recipients are the nodes to which shares were
 * sent, given as a digest, and its holders or signers are those that signed for theirs.
 */
import type { SearchIndex } from '../../primitives/calls/search.ts'
import { isRepairable } from '../../primitives/custody/pack-health.ts'
import type { RpcIndexState } from '../../primitives/rpc-types.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import type { DealingNote } from './index-progress.ts'

export interface KeySurvey {
  /** The members have voted for other nodes or node keys than the dealing was made for. */
  readonly isOutdated: boolean
  /** A new dealing is possible now, and would be better. */
  readonly isDue: boolean
  /** A planned change of members need not wait for these keys. */
  readonly isReady: boolean
  /** The network can search by name, and this index cannot be searched so yet. */
  readonly lacksNameKey: boolean
  /** Whether a new dealing with these signers and recipients is better. */
  readonly helps: (signers: readonly number[], recipients: string | undefined) => boolean
}

/**
 * Compares the ledger's dealing with the nodes that should hold it. `noted` is the custodian's note
 * of its last dealing.
 */
export function judgeDealing(
  { holders, dealing }: Pick<SearchIndex, 'holders' | 'dealing'>,
  state: Omit<RpcIndexState, 'row'>,
  noted: DealingNote | undefined,
): KeySurvey {
  const { target } = state
  const voters = target?.voters ?? state.voters
  const answering = state.answering.filter((node) => voters.includes(node))
  // A holder that does not answer is taken to have its shares still.
  const isLive = (node: number): boolean =>
    voters.includes(node) && (state.holding.includes(node) || !answering.includes(node))
  const holding = { threshold: dealing.threshold, holders, live: holders.filter(isLive) }
  const dealtTo = noted?.number === dealing.number ? noted.recipients : undefined
  const isOutdated = target !== undefined && target.recipients !== dealtTo
  const helps: KeySurvey['helps'] = (signers, recipients) => {
    if (!isOutdated) return isRepairable(holding, { voters, answering: signers })
    // After a vote, a dealing helps if it goes to the new voters, and enough of them sign.
    return recipients === target.recipients && signers.length >= releaseQuorum(voters.length)
  }
  return {
    isOutdated,
    lacksNameKey: state.hasNameKey === false,
    isDue: helps(answering, target?.recipients),
    isReady:
      !isOutdated && (target?.awaited ?? voters).every((node) => state.holding.includes(node)),
    helps,
  }
}
