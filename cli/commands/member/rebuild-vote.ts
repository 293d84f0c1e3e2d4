/** `stele member rebuild`: sends the request of a member that has no backup, and votes for it. */
import { Option, type Command } from 'commander'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { resultOf } from '../../../client/failed-call.ts'
import { catchUp } from '../../../client/proven-rows.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { NO_TERMS } from '../../../institution/core/preflight.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import { rebuildBytes, type SignedRebuild } from '../../../primitives/calls/rebuild.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { verify, type Signer } from '../../../primitives/signature.ts'
import { openDesk } from '../../support/command-options.ts'
import { typedFingerprint } from '../../support/fingerprint.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { print, printJson, say } from '../../support/output.ts'
import {
  fingerprintOfRebuild,
  rebuildFingerprint,
  typedRequest,
} from '../../support/rebuild-request.ts'
import { lossOption, requireAcceptable, type LossOptions } from './check-change.ts'
import { requireDelayChoice, type DelayOptions } from './recovery-vote.ts'
import { membershipUsage } from './terms.ts'
import { requireOldNodeGone, stolenOption, type AlarmOptions } from './thief-alarm.ts'

interface Options extends AlarmOptions, DelayOptions, LossOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly fingerprint: string
  readonly json?: boolean
}

export interface Voting {
  openGovernanceKey(options: Options): Promise<Signer>
  voteYes(desk: Institution, signer: Signer, proposal: Uint8Array, options: Options): Promise<void>
}

const HELP = `
Examples:
  stele member rebuild REQUEST --fingerprint 5d1c-0a7e-93b2-44f0-c86d-1e2f --end-delay \\
    --dir /srv/stele --offline /media/usb/offline

\`stele restore\` prints this command at a hospital that has lost its machine and its backups. Every
voter runs the same one: the first sends the proposal. It is safe to repeat.

First call that hospital on a number that you already have, and let it read out the fingerprint.
A thief of its offline folder can make such a request too, and your vote would give him all its charts.`

export function registerRebuild(command: Command, voting: Voting): void {
  const endDelay = new Option('--end-delay', "also end the delay of that member's key recovery")
  stolenOption(lossOption(command))
    .description('vote for the new node and operator key of a member that has no backup')
    .argument('<request>', 'the request that its `stele restore` printed', typedRequest)
    .requiredOption(
      '--fingerprint <digits>',
      'what that member has read out to you by telephone',
      typedFingerprint,
    )
    .addOption(endDelay.conflicts('keepDelay'))
    .option('--keep-delay', 'agree to the new node and key only')
    .addHelpText('after', HELP)
    .action((signed: SignedRebuild, options: Options) => rebuild(signed, options, voting))
}

const changeOf = ({ request }: SignedRebuild): MembershipChange => ({
  kind: 'replace',
  value: request.replacement,
})

/** Includes what another voter has sent a moment ago. */
async function readMembership({ client }: Institution): Promise<RpcMembership> {
  await catchUp(client, {})
  return client.call('cluster_membership', {})
}

/** The proposal with this fingerprint, unless it has failed. */
const findProposal = ({ proposals }: RpcMembership, fingerprint: string): RpcProposal | undefined =>
  proposals.find(
    (each) => ['open', 'passed'].includes(each.state) && fingerprintOfRebuild(each) === fingerprint,
  )

async function rebuild(signed: SignedRebuild, options: Options, voting: Voting): Promise<void> {
  const { fingerprint } = options
  if (fingerprint !== rebuildFingerprint(changeOf(signed), signed.request.operator))
    throw membershipUsage(
      'the fingerprint is not that of this request, so nothing was sent. Unless you mistyped it, somebody else made the request: warn that member and the other voters',
    )
  const signer = await voting.openGovernanceKey(options)
  const desk = await openDesk(options)
  try {
    const membership = await readMembership(desk)
    mustBeGovernanceKey(signer.publicKey, desk.member, membership)
    const { proposal, state, ballots } =
      findProposal(membership, fingerprint) ?? (await propose(desk, signed, membership, options))
    const own = ballots.find(({ member }) => member === desk.member)
    if (own?.vote === 'no') throw membershipUsage('you have voted against this proposal')
    const isDue = state === 'open' && own === undefined
    if (isDue) await voting.voteYes(desk, signer, fromHex(proposal), options)
    const after = (await readMembership(desk)).proposals.find((each) => each.proposal === proposal)!
    if (options.json === true) printJson({ proposal, state: after.state })
    else print(`${isDue ? 'voted' : 'nothing to do'}; the proposal is ${after.state}`)
  } finally {
    await desk.close()
  }
}

/** Says what is wrong with a request before a block is spent on it. The contract decides all the same. */
function requireCurrent(desk: Institution, signed: SignedRebuild, membership: RpcMembership): void {
  const { request, signature } = signed
  const { member, old, node } = request.replacement
  const lost = membership.members.find((each) => each.member === member && each.active)
  const message = rebuildBytes(desk.client.chain.id, request)
  if (lost === undefined || !verify(fromHex(lost.governanceKey), message, signature))
    throw membershipUsage('no member of this network has signed the request as it stands')
  const isOutdated =
    lost.node !== old || node.node !== membership.nextNode || request.until <= desk.client.nowMs()
  if (isOutdated)
    throw membershipUsage(
      `the request is out of date; ${lost.name} must run \`stele restore\` again, which prints a new one`,
    )
}

/** Makes every check of the vote first, so that no proposal is sent which its sender cannot back. */
export async function propose(
  desk: Institution,
  signed: SignedRebuild,
  membership: RpcMembership,
  options: Options,
): Promise<RpcProposal> {
  const { text } = signed.request
  requireCurrent(desk, signed, membership)
  requireOldNodeGone(changeOf(signed), membership, options)
  requireDelayChoice(text === null ? undefined : toHex(text), options)
  await requireAcceptable(desk, { change: changeOf(signed), terms: NO_TERMS, membership }, options)
  say('sending the proposal')
  const call = { contract: 'membership', call: 'proposeRebuild', args: signed } as const
  const failure = await sendAndWait(desk.client, call).then(
    () => undefined,
    (error: unknown) => error,
  )
  if (failure !== undefined && resultOf(failure) === undefined) throw failure
  // The ledger also refuses the call if another voter has just sent the same request.
  const found = findProposal(await readMembership(desk), options.fingerprint)
  if (found !== undefined) return found
  throw failure ?? membershipUsage('the proposal was sent, but is no longer open')
}
