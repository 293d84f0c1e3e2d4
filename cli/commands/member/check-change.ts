/** The checks before a member proposes a change or votes for it: quorums, key shares and size. */
import { isDeepStrictEqual } from 'node:util'
import type { Command } from 'commander'
import { getPolicy } from '../../../client/actions/index.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { preflight, type Preflight } from '../../../institution/core/preflight.ts'
import { checkShares, losingMembers, lossTexts } from '../../../institution/core/share-check.ts'
import {
  affectedNode,
  changeEffects,
  NO_EFFECTS,
  type Loss,
  type ShareSituation,
} from '../../../institution/core/share-effects.ts'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import type { ChangeTerms } from '../../../primitives/calls/planned-change.ts'
import { fromJson } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { chainParameters } from '../../../primitives/genesis.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { collect } from '../../support/command-options.ts'
import { askYes, hasTerminal } from '../../support/confirm.ts'
import { say } from '../../support/output.ts'
import { memberNumber } from '../../support/names/references.ts'
import { MEMBERS_FOR_A_SPARE, SMALL_NETWORK_RISK } from '../../support/small-network.ts'
import { patientWarnings, type ConfigOption } from './patients-way-in.ts'
import { reachability } from './reachability.ts'

const POLL_MS = 500
/** A block that is not final after this long waits for voters that do not attest. */
const FINALITY_MS = 10_000

export interface LossOptions {
  readonly acceptLoss?: readonly number[]
}

export interface Proposed {
  readonly change: MembershipChange
  readonly terms: ChangeTerms
  readonly membership: RpcMembership
}

export interface ChangeReport extends Preflight {
  /** Whether `propose` would go on. It may do so with a change that is not `safe`. */
  readonly possible: boolean
  readonly terms: ChangeTerms
  readonly warnings: readonly string[]
}

export const lossOption = (command: Command): Command =>
  command.option(
    '--accept-loss <member...>',
    'go on although packs of these members would never open again',
    collect(memberNumber),
  )

/** What the preflight goes by: the cluster as it is once `height` is final, or will not be. */
async function statusAt({ client }: Institution, height: number): ReturnType<typeof reachability> {
  const deadline = Date.now() + FINALITY_MS
  for (;;) {
    const status = await reachability(client)
    const {
      finalHeight,
      quorum: { reachable, finality },
    } = status
    if (finalHeight >= height || reachable < finality || Date.now() > deadline) return status
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
}

/** A voted Cedar policy replaces the purpose table of the parameters. Says so if the change edits that table. */
async function policyWarnings(
  { client }: Institution,
  change: MembershipChange,
  membership: RpcMembership,
): Promise<string[]> {
  if (
    change.kind !== 'parameters' ||
    isDeepStrictEqual(change.value.policy, fromJson(chainParameters, membership.parameters).policy)
  )
    return []
  const version = await getPolicy(client).then(
    (policy) => policy.version,
    (error: unknown) => {
      if (errorCode(error) === 'UPGRADE_VOTE_MISSING') return 0
      throw error
    },
  )
  if (version === 0) return []
  const warning = `the "policy" table of the parameters has no effect, because Cedar policy version ${version} is in force; use \`stele policy propose\``
  return [warning]
}

const leavesTooFew = ({ change, membership }: Proposed): boolean =>
  change.kind === 'remove' && membership.voters.length <= MEMBERS_FOR_A_SPARE

/** Runs all checks, and prints the warnings. */
async function examine(
  desk: Institution,
  proposed: Proposed,
  {
    acceptLoss,
    shouldSettle,
    config,
  }: LossOptions & ConfigOption & { readonly shouldSettle: boolean },
) {
  const { change, terms, membership } = proposed
  const quorums = preflight(change, membership, await statusAt(desk, membership.asOf.height), terms)
  const assess = (situation: ShareSituation) => changeEffects(change, terms, situation)
  const question = { membership, assess, acceptLoss, shouldSettle: shouldSettle && quorums.safe }
  const shares =
    affectedNode(change, membership) === undefined
      ? NO_EFFECTS
      : await checkShares(desk.client, question)
  const risks = [...shares.risks]
  if (leavesTooFew(proposed))
    risks.push(
      `the ${quorums.after.voters.length} members that remain would survive no failure: ${SMALL_NETWORK_RISK}`,
    )
  const warnings = [
    ...risks,
    ...shares.notes,
    ...(await policyWarnings(desk, change, membership)),
    ...(await patientWarnings(desk, proposed, { config })),
  ]
  for (const warning of warnings) say(`warning: ${warning}`)
  return { quorums, losses: shares.losses, isRisky: risks.length > 0, warnings }
}

/** The result of `stele member preflight`. */
export async function reportOnChange(
  desk: Institution,
  proposed: Proposed,
  { config }: ConfigOption = {},
): Promise<ChangeReport> {
  const { quorums, losses, isRisky, warnings } = await examine(desk, proposed, {
    shouldSettle: false,
    config,
  })
  const reasons = [...quorums.reasons, ...lossTexts(losses)]
  const possible = reasons.length === 0
  return {
    ...quorums,
    safe: possible && !isRisky,
    possible,
    reasons,
    terms: proposed.terms,
    warnings: [...lossTexts(losses), ...warnings],
  }
}

/** Throws `PREFLIGHT_LOSS` if there are losses. `acceptLoss` has those that are accepted already. */
export function refuseLosses(losses: readonly Loss[], { acceptLoss = [] }: LossOptions): void {
  if (losses.length === 0) return
  const members = losingMembers(losses)
  const lines = [
    'the change could destroy records, so nothing was sent',
    ...lossTexts(losses),
    'If a node is away, bring it back with its disk. If one is new or has just returned, let it fetch its shares, and try again.',
    `To give these records up for good, add --accept-loss ${[...acceptLoss, ...members].join(' ')}`,
  ]
  throw new SteleError({ code: 'PREFLIGHT_LOSS', message: lines.join('\n'), details: { members } })
}

/** Throws `PREFLIGHT_UNSAFE`, `PREFLIGHT_LOSS` or `USAGE_NOT_CONFIRMED`. */
export async function requireAcceptable(
  desk: Institution,
  proposed: Proposed,
  options: LossOptions & ConfigOption,
): Promise<void> {
  const { quorums, losses } = await examine(desk, proposed, { ...options, shouldSettle: true })
  const { safe, reasons, down } = quorums
  if (!safe)
    throw new SteleError({
      code: 'PREFLIGHT_UNSAFE',
      message: 'the change is not safe now',
      details: { reasons, down },
    })
  refuseLosses(losses, options)
  if (!leavesTooFew(proposed) || !hasTerminal()) return
  if (await askYes('Go on with fewer than four members?')) return
  throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message: 'nothing was sent' })
}
