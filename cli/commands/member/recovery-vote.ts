/** Lets the vote on a replacement also end the delay of that member's key recovery. */
import { approvalText, isOpen, newestRecovery } from '../../../custodian/backup/recovery.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import { isRecoveryApproval } from '../../../primitives/calls/recovery-approval.ts'
import type { RpcProposal } from '../../../primitives/rpc-types.ts'
import { say } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'

export interface DelayOptions {
  readonly endDelay?: boolean
  readonly keepDelay?: boolean
  readonly textHash?: Uint8Array | undefined
}

type Ballots = RpcProposal['ballots']

export const ENDS_DELAY =
  'end the 24-hour delay of its key recovery, which releases the keys of all its charts'

/** A member asks with its own ballot, which it cannot change. */
export function askedApproval(change: MembershipChange, ballots: Ballots): string | undefined {
  const own = ballots.find(
    ({ member }) => change.kind === 'replace' && member === change.value.member,
  )
  return own?.vote === 'yes' && own.text && isRecoveryApproval(fromHex(own.text))
    ? own.text
    : undefined
}

/** A vote cannot be repeated, so a voter who is asked for an approval must choose. */
export function requireDelayChoice(asked: string | undefined, options: DelayOptions): void {
  if (asked === undefined || options.endDelay || options.keepDelay) return
  throw usage(
    `the member also asks to ${ENDS_DELAY}. Confirm the proposal's id with it by telephone, and vote with --end-delay; or vote with --keep-delay`,
  )
}

/** The text of a yes ballot. `isRebuild`: the member can announce its recovery only after the vote. */
export async function ballotText(
  { client, member: voter }: Pick<Institution, 'client' | 'member'>,
  change: MembershipChange,
  ballots: Ballots,
  options: DelayOptions & { readonly isRebuild?: boolean },
): Promise<Uint8Array | null> {
  const { endDelay, textHash, isRebuild } = options
  if (textHash !== undefined && isRecoveryApproval(textHash))
    throw usage('this --text-hash is no explanation: it would approve a key recovery')
  const asked = askedApproval(change, ballots)
  requireDelayChoice(asked, options)
  if (!endDelay) return textHash ?? null
  if (change.kind !== 'replace') throw usage('--end-delay is only for the replacement of a node')
  const { member } = change.value
  if (isRebuild && asked !== undefined) {
    say(`this vote also lets member ${member} ${ENDS_DELAY}`)
    return fromHex(asked)
  }
  const recovery = await newestRecovery(client, member)
  if (!isOpen(recovery, client.nowMs())) {
    say(`member ${member} has no open key recovery, so this vote ends no delay`)
    return null
  }
  const approval = approvalText(client, member, recovery)
  if (voter !== member && approval !== asked)
    throw usage(
      `member ${member} has not asked for that for its open recovery; vote with --keep-delay`,
    )
  say(
    `this vote also lets member ${member} ${ENDS_DELAY} to key ${recovery.key} (recovery ${recovery.number})`,
  )
  return fromHex(approval)
}
