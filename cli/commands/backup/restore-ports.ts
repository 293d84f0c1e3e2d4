/** Connects the stages of a restore to the folder, to another member's node and to the terminal. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { canEndDelay } from '../../../custodian/backup/recovery.ts'
import { signPublicKey } from '../../../keystore/keys.ts'
import { retry } from '../../../primitives/async/retry.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GenesisMember } from '../../../primitives/genesis.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { createSigner, ed25519KeyId } from '../../../primitives/signature.ts'
import { readMemberFile } from '../../support/member-file.ts'
import { changeOfCard } from '../../support/membership-change.ts'
import { memberText, planProgress } from '../../support/membership-progress.ts'
import { print, printJson, say } from '../../support/output.ts'
import { ownFiles, voteCommand } from '../../support/own-files.ts'
import { fingerprintOfRebuild } from '../../support/rebuild-request.ts'
import { commandText } from '../../support/text/command-text.ts'
import { timeText, usage } from '../../support/usage.ts'
import { announceRecovery } from '../custody/custody-recover.ts'
import { castVote, proposeSafely } from '../member/member.ts'
import { describeProposal } from '../member/membership-text.ts'
import { askedApproval, ballotText } from '../member/recovery-vote.ts'
import { POLL_MS } from '../member/wait.ts'
import { askForRebuild, FINGERPRINT_FLAGS, fingerprintAdvice } from './rebuild-ask.ts'
import { renumber } from './renumber.ts'
import { hasNodeStarted } from './restore-folder.ts'
import { areKeysBack } from './restore-keys.ts'
import type { Session } from './restore-session.ts'
import { canRecoverKeys, type RestorePorts, type Wait } from './restore-stages.ts'
import { changeIn, isOldNodeRunning } from './restore-standing.ts'

/** How long the proposal stays open. */
const DAYS = 7
const RETRY_MS = 2_000

export function restorePorts(session: Session): RestorePorts {
  const { options, desk, governance, operator } = session
  const { dir } = options
  const signer = createSigner(governance)
  const card = (): GenesisMember => readMemberFile(join(dir, 'member.json'))
  const show = progressOf(session)

  /** The hospital's own ballot asks the others to end the delay. They decide whether they do. */
  const asksToEndDelay = (membership: RpcMembership): boolean =>
    !session.isDevelopment && canEndDelay(membership) && canRecoverKeys(membership)

  return {
    card,
    membership: () => patiently(() => desk.client.call('cluster_membership', {})),
    hasNodeStarted: () => hasNodeStarted(dir),
    async renumber({ nextNode }) {
      say(`node number ${card().nodes[0]!.node} is used up, so the new node becomes ${nextNode}`)
      const nodePassphrase = await session.nodePassphrase()
      await renumber(dir, nextNode, { governance, operator, nodePassphrase })
    },
    async isOperatorKnown() {
      const { items } = await patiently(() => desk.client.call('identity_members', {}))
      const known = items.find(({ member }) => member === desk.member)?.operatorKey
      return known === toHex(ed25519KeyId(signPublicKey(operator.sign)))
    },
    async askSponsor(membership) {
      if (session.note.formerOperatorKey !== undefined)
        return askForRebuild(session, card(), membership)
      throw usage(
        'the ledger names another operator key now; restore into an empty folder, with --operator',
      )
    },
    async announce() {
      if (!(await areKeysBack(session))) await announceRecovery(desk, governance)
    },
    async propose(membership) {
      await proposeSafely(desk, changeOfCard('replace', card(), membership), {
        config: session.configPath,
        rpc: [],
        days: DAYS,
        signer,
        now: !isOldNodeRunning(desk.member, membership),
        endDelay: asksToEndDelay(membership),
        acceptLoss: options.acceptLoss ?? [],
      })
    },
    async vote(found, membership) {
      const endDelay = asksToEndDelay(membership)
      const text = await ballotText(desk, changeIn(found), [], { endDelay })
      const proposal = fromHex(found.proposal)
      await castVote(desk, signer, { proposal, vote: 'yes', reason: 'agreed', text })
    },
    async wait(reason, membership) {
      show(reason, membership)
      await sleep(POLL_MS)
    },
  }
}

/** The votes may take days, during which the other member's node may restart. */
function patiently<T>(ask: () => Promise<T>): Promise<T> {
  let isTold = false
  return retry(ask, {
    pauseMs: RETRY_MS,
    when(error) {
      if (!(error instanceof SteleError && error.retryable)) return false
      if (!isTold) say(`the node at --rpc does not answer (${error.code}); trying again`)
      isTold = true
      return true
    },
  })
}

/** Returns a function that prints each proposal's vote once, and the progress when it changes. */
function progressOf(session: Session): (reason: Wait, membership: RpcMembership) => void {
  let shownProposal = ''
  let shownText = ''
  return (reason, membership) => {
    if (reason.kind === 'open' && reason.proposal.proposal !== shownProposal) {
      shownProposal = reason.proposal.proposal
      printVote(session, reason.proposal, membership)
    }
    const text = progressText(session, reason, membership)
    if (text !== shownText) say(text)
    shownText = text
  }
}

function printVote(session: Session, found: RpcProposal, membership: RpcMembership): void {
  const { proposal, ballots } = found
  const endsDelay = askedApproval(changeIn(found), ballots) !== undefined
  const flags = endsDelay ? ['--end-delay'] : []
  const fingerprint = fingerprintOfRebuild(found)
  if (fingerprint !== undefined) flags.unshift(...FINGERPRINT_FLAGS)
  const command = voteCommand(proposal, ownFiles(session.configPath), ...flags)
  if (session.options.json === true)
    return printJson({ event: 'proposed', proposal, fingerprint, command })
  if (fingerprint !== undefined)
    return print(
      `\nThe proposal is open. A voter who does not have your earlier command can run this instead:\n      ${commandText(command)}\n${fingerprintAdvice(fingerprint)}\n`,
    )
  const others = membership.members.filter(
    ({ member, active }) => active && member !== session.desk.member,
  )
  const names = others.map(({ name }) => name).join(', ')
  const why = endsDelay
    ? ' They must be sure that it is you, because --end-delay also ends the 24-hour delay and releases all your keys.'
    : ''
  print(
    `\nTelephone the operators of ${names}, and read them the proposal's id.${why} Each runs this with their own files:\n      ${commandText(command)}\n`,
  )
}

function progressText(session: Session, reason: Wait, membership: RpcMembership): string {
  switch (reason.kind) {
    case 'pending':
      return 'waiting for the ledger to list the new node and its keys'
    case 'sponsor':
      return 'waiting for another member to send the proposal'
    case 'dealing':
      return [
        'the old node still runs. Keep it and its custodian running until the key shares are dealt. If that custodian is lost, stop the old node now',
        ...planProgress(membership, ownFiles(session.configPath)),
      ].join('\n')
    case 'open': {
      const { ballots, until } = reason.proposal
      const yes = ballots.filter(({ vote }) => vote === 'yes').length
      const cast = ballots.map(({ member, vote }) => `${memberText(membership, member)}: ${vote}`)
      return [
        `waiting for the votes until ${timeText(until)}: ${yes} of ${membership.needed}`,
        ...cast,
      ].join('; ')
    }
    case 'held-up': {
      const { by } = reason
      const waiting = `waiting to propose, because ${reason.reason}`
      if (by === undefined) return waiting
      const described = `${waiting}\n  ${describeProposal(by, membership)}`
      if (by.member !== session.desk.member) return described
      const withdraw = commandText(['member', 'withdraw', by.proposal, ...session.peerOptions])
      return `${described}\n  Your own member proposed that. If it is not needed any more, run: ${withdraw}`
    }
  }
}
