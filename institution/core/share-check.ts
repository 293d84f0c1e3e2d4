/**
 * Asks a node about all key shares before a vote. If it cannot tell, every member's packs count as
 * lost.
 *
 * The vote is on a change of members, and share-effects.ts works out what that does to the shares.
 */
import type { Client } from '../../client/create-client.ts'
import { SteleError } from '../../primitives/error.ts'
import { CHARTS_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'
import { poll } from '../../primitives/async/retry.ts'
import type { RpcMembership } from '../../primitives/rpc-types.ts'
import { NO_EFFECTS, type Loss, type ShareEffects, type ShareSituation } from './share-effects.ts'

/** A node that has just returned needs a moment to report, and to fetch the boxes kept for it. */
const POLLING = { attempts: 15, pauseMs: 1_000 } as const

export interface ShareQuestion {
  readonly membership: RpcMembership
  readonly assess: (situation: ShareSituation) => ShareEffects
  /** The members whose loss the operator accepts. */
  readonly acceptLoss?: readonly number[] | undefined
  /** Whether to ask again for a while, if the losses may be temporary. */
  readonly shouldSettle: boolean
}

/** The descriptions of the losses, each once. */
export const lossTexts = (losses: readonly Loss[]): string[] => [
  ...new Set(losses.map(({ text }) => text)),
]
/** The members that would lose packs, in ascending order. */
export const losingMembers = (losses: readonly Loss[]): number[] =>
  [...new Set(losses.map(({ member }) => member))].sort((a, b) => a - b)

function assumeAllLost(
  { members }: RpcMembership,
  cause: string,
  isUncertain: boolean,
): ShareEffects {
  const text = `the key shares could not be checked (${cause}), so any member's packs could be lost: first try again, until \`stele custody status --all\` lists them`
  return { ...NO_EFFECTS, losses: members.map(({ member }) => ({ member, text, isUncertain })) }
}

/**
 * Assesses the node's custody status. A partial status is an uncertain loss, and an error a certain
 * one.
 */
async function askOnce(
  client: Client,
  { membership, assess }: ShareQuestion,
): Promise<ShareEffects> {
  try {
    const custody = await client.callSigned('custody_status', {})
    if (custody.isPartial)
      return assumeAllLost(membership, 'the node is still listing its packs', true)
    return assess({ membership, custody, nowMs: client.nowMs() })
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    return assumeAllLost(membership, error.code, false)
  }
}

/**
 * Works out which packs a change of members would endanger or lose. A loss that the operator
 * accepts is returned as a risk.
 */
export async function checkShares(client: Client, question: ShareQuestion): Promise<ShareEffects> {
  const { membership, acceptLoss = [], shouldSettle: mayAskAgain } = question
  if (!runsProtocol(membership, CHARTS_PROTOCOL)) return NO_EFFECTS
  const isAccepted = ({ member }: Loss): boolean => acceptLoss.includes(member)
  // Asking again ends once each loss is certain, or accepted by the operator.
  const isConclusive = ({ losses }: ShareEffects): boolean =>
    !mayAskAgain || losses.every((loss) => isAccepted(loss) || !loss.isUncertain)
  const { losses, risks, notes } = await poll(() => askOnce(client, question), {
    ...POLLING,
    until: isConclusive,
  })
  const accepted = lossTexts(losses.filter(isAccepted)).map((text) => `accepted as lost: ${text}`)
  return {
    losses: losses.filter((loss) => !isAccepted(loss)),
    risks: [...accepted, ...risks],
    notes,
  }
}
