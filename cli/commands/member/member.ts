import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Option } from 'commander'
import type { Command } from 'commander'
import { sendAndWait } from '../../../client/actions/index.ts'
import { catchUp } from '../../../client/proven-rows.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ballotBytes, membershipChange, VOTE_REASONS } from '../../../primitives/calls/membership.ts'
import type { BallotContent, MembershipChange, VoteReason } from '../../../primitives/calls/membership.ts'
import { fromJson } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { AFTER_DECIDING_VOTE, PLANS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { hexBytes, integer, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { keyPassphraseOptions, type KeyPassphraseFiles } from '../../support/options/key-options.ts'
import { nextSteps, nextText, stepsAfterProposing } from '../../support/membership-progress.ts'
import { leavingNode, NO_TERMS } from '../../../institution/core/preflight.ts'
import { requireReady } from '../../../institution/core/upgrade-readiness.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { mustMatch, networkFingerprint, shortFingerprint, typedFingerprint } from '../../support/fingerprint.ts'
import { cardHash, changeOfCard, mustHold } from '../../support/membership-change.ts'
import { mustBeGovernanceKey, mustBePossible, mustBeVotable, mustBeWithdrawable } from '../../support/membership-checks.ts'
import { describeChange, describeProposal, formatMembership, formatPreflight } from './membership-text.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { connect, withRpcOption } from '../../support/rpc-connection.ts'
import { registerAcceptRisk } from './accept-risk.ts'
import { lossOption, reportOnChange, requireAcceptable, type LossOptions, type Proposed } from './check-change.ts'
import { removeMember, type RemovalOptions } from './remove-member.ts'
import { chooseTerms, describeTerms, successorBallotText, termsOptions, type TermsOptions } from './terms.ts'
import { waitForChange, type WaitOptions } from './wait.ts'
import { ballotText, type DelayOptions } from './recovery-vote.ts'
import { registerRebuild } from './rebuild-vote.ts'
import { requireOldNodeGone, stolenOption, type AlarmOptions } from './thief-alarm.ts'
import { fingerprintOfRebuild } from '../../support/rebuild-request.ts'
import { registerUpgrade } from './member-upgrade.ts'
import { memberNumber, proposalId } from '../../support/names/references.ts'
import type { Step } from '../../support/text/steps.ts'
import { ownFiles, voteCommand } from '../../support/own-files.ts'
import { commandText } from '../../support/text/command-text.ts'
import { ownNodeOption } from './own-node.ts'
import { membershipFrom } from './protocol-upgrade.ts'

interface DeskOptions extends DelayOptions, LossOptions, TermsOptions { readonly config: string; readonly rpc: readonly string[]; readonly json?: boolean; readonly dir?: string; readonly offline?: string; readonly governance?: string; readonly governancePassphraseFile?: string }
interface ChangeOptions extends DeskOptions { readonly card?: string; readonly member?: number; readonly parameters?: string; readonly contract?: string; readonly version?: number; readonly height?: number; readonly days: number }
interface VoteOptions extends DeskOptions, AlarmOptions { readonly fingerprint?: string; readonly network?: string; readonly against?: boolean; readonly reason: VoteReason }
/** `signer`: the governance key, if it is open already. */
interface ProposalOptions extends DeskOptions { readonly days: number; readonly signer?: ReturnType<typeof createSigner> }

const DAY_MS = 86_400_000
const POLL_MS = 500
/** A proposal may stay open for 30 days by the leader's clock; this one may be ahead of it. */
const CLOCKS_DIFFER_MS = 60_000
const KINDS = ['add', 'remove', 'replace', 'rotate', 'parameters', 'activate', 'deactivate'] as const
/** What another member wrote a moment ago may not have come to the own node yet: it is waited for this long, in ms. */
const ARRIVAL_MS = 3_000
const TLS_FROM = ['--tls-from <file>', 'take the certificates from this custodian.yaml, and send no status token'] as const
type Kind = (typeof KINDS)[number]

function governanceOption(command: Command): Command {
  return command.option('--governance <file>', 'this member\'s governance key file, to sign its vote; with propose or remove, also votes yes').option('--governance-passphrase-file <file>', 'file containing the governance key\'s passphrase (default: the institution\'s passphrase)')
    .addOption(new Option('--offline <folder>', 'the offline folder from `stele setup`, instead of --governance').conflicts('governance'))
}

function changeOptions(command: Command): Command {
  return termsOptions(command)
    .option('--card <file>', 'for add, replace, rotate: the institution\'s public member.json')
    .option('--member <member>', 'for remove: the member\'s name or number', memberNumber)
    .option('--parameters <file>', 'for parameters: JSON file with all chain parameters, as printed by `stele member parameters`')
    .option('--contract <name>', 'for activate, deactivate: the contract name')
    .option('--version <n>', 'for activate, deactivate: the contract version', integer(2, 0xffff_ffff))
    .option('--height <n>', 'for activate: first block that uses the version, at least 100 blocks after the last vote', integer(1, Number.MAX_SAFE_INTEGER))
}

export function register(program: Command): void {
  const member = program.command('member').description('list the member institutions, and propose or vote on changes').addHelpText('after', `
Examples:
  stele member list --rpc http://127.0.0.1:8500
  stele member preflight --kind remove --member 3 --config city-hospital/custodian.yaml
  stele member propose add --card east-clinic/member.json --config city-hospital/custodian.yaml --governance governance.json
  stele member vote 6b1f… --config lake-clinic/custodian.yaml --governance governance.json`)
  withRpcOption(ownNodeOption(member.command('list')).description('list members, nodes, the next free numbers, proposals and changes in progress')).option('--json', 'print JSON').addHelpText('after', `
Examples:
  stele member list --dir /srv/stele
  stele member list --rpc http://127.0.0.1:8500`).action(list)
  withRpcOption(member.command('parameters').description('print the current chain parameters as JSON, which you can edit and propose')).addHelpText('after', `
Examples:
  stele member parameters --rpc http://127.0.0.1:8500 > parameters.json
  stele member propose parameters --parameters parameters.json --config city-hospital/custodian.yaml`).action(parametersInForce)
  withRpcOption(member.command('peers').description('write the peers file that a joining node uses to find the others').requiredOption('--out <file>', 'file to write; replaces an existing file')).option(...TLS_FROM).addHelpText('after', `
Examples:
  stele member peers --rpc http://127.0.0.1:8500 --out peers.json`).action(peers)
  changeOptions(institutionOptions(member.command('preflight').description('check how a change would affect the quorums and the key shares; exits with 3 if it would be refused').addOption(kindOption()))).addHelpText('after', `
Examples:
  stele member preflight --kind add --card east-clinic/member.json --config city-hospital/custodian.yaml
  stele member preflight --kind remove --member 3 --config city-hospital/custodian.yaml`).action(runPreflight)
  governanceOption(changeOptions(institutionOptions(lossOption(member.command('propose')).description('propose a change to the members; fails if the preflight check finds it unsafe').argument('<kind>', KINDS.join(', '), oneKind)))
    .option('--days <n>', 'number of days the proposal stays open', integer(1, 30), 7))
    .option('--end-delay', 'for replace: also ask the members to end the delay of your key recovery')
    .addHelpText('after', EXAMPLES)
    .action(propose)
  governanceOption(institutionOptions(stolenOption(lossOption(member.command('vote'))).description('vote on a proposal with the governance key').argument('<proposal>', 'proposal id or its prefix', proposalId)))
    .option('--fingerprint <digits>', 'vote only if the proposal adds or rebuilds a member with this fingerprint', typedFingerprint)
    .option('--network <digits>', 'vote only if this is the network that the newcomer sees', typedFingerprint)
    .option('--against', 'vote no')
    .addOption(new Option('--end-delay', 'for a replacement: also end the delay of that member\'s key recovery').conflicts(['against', 'keepDelay', 'textHash']))
    .option('--keep-delay', 'for a replacement: agree to the new node only')
    .addOption(new Option('--reason <word>', 'reason to record with the vote').choices(VOTE_REASONS).default('agreed'))
    .option('--text-hash <hex>', 'SHA-256 hash of an explanation that is stored off the ledger', hexBytes(32))
    .addHelpText('after', `
Examples:
  stele member vote 6b1f… --dir /srv/stele --offline /media/usb/offline
  stele member vote 6b1f… --config lake-clinic/custodian.yaml --governance governance.json
  stele member vote 6b1f… --config lake-clinic/custodian.yaml --governance governance.json --against --reason security`)
    .action(vote)
  registerRebuild(governanceOption(institutionOptions(member.command('rebuild'))), { openGovernanceKey: governanceSigner, voteYes: (desk, signer, proposal, options) => checkAndVote(desk, signer, proposal, { ...options, reason: 'agreed' }) })
  institutionOptions(member.command('withdraw').description('withdraw your own proposal, or cancel a planned change or the addition of a node that does not catch up').argument('<proposal>', 'proposal id or its prefix', proposalId)).addHelpText('after', `
Examples:
  stele member withdraw 6b1f… --config city-hospital/custodian.yaml`).action(withdraw)
  governanceOption(institutionOptions(termsOptions(lossOption(member.command('remove'))).description('propose removing a member, wait until it has left, and say whether its node may be stopped').requiredOption('--member <member>', 'the member\'s name or number', memberNumber)))
    .option('--days <n>', 'number of days the proposal stays open', integer(1, 30), 7)
    .addHelpText('after', `
Examples:
  stele member remove --member 3 --successor 1 --config city-hospital/custodian.yaml --governance governance.json

If the member's node answers, it serves on until the key shares are dealt to the others. You can
interrupt the command, and run it again.`)
    .action(remove)
  registerAcceptRisk(governanceOption(institutionOptions(member.command('accept-risk'))), governanceSigner)
  governanceOption(institutionOptions(member.command('move').description('propose new addresses for your own node, which keeps its keys and keeps running').requiredOption('--address <multiaddr...>', 'addresses at which other nodes reach the node from now on')))
    .addHelpText('after', `
Examples:
  stele member move --address /dns4/stele.city-hospital.example/tcp/9000 --config custodian.yaml --governance governance.json`)
    .action(move)
  registerUpgrade(governanceOption(institutionOptions(member.command('upgrade'))), governanceSigner)
  keyPassphraseOptions(member.command('card'))
    .description('generate new keys for an existing member, and the member.json needed to propose them')
    .requiredOption('--from <dir>', 'folder with the current key files')
    .option('--offline <folder>', 'the folder of governance.json, which only --renew node needs (default: --from)')
    .requiredOption('--out <dir>', 'folder for the new key files and member.json; created if it does not exist')
    .addOption(new Option('--renew <what>', 'which keys to replace: the node\'s or the institution\'s').choices(['node', 'member']).makeOptionMandatory())
    .requiredOption('--member <n>', 'the member number', integer(1, 0xffff_ffff))
    .requiredOption('--name <name>', 'the member name')
    .requiredOption('--node <n>', 'node id: the current one to rotate keys, or the next free one to replace the node', integer(1, 0xffff_ffff))
    .option('--address <multiaddr...>', 'addresses at which other nodes reach the node; optional when only its keys change', [])
    .option('--passphrase-file <file>', 'file containing the passphrase of both the old and the new key files (default: STELE_PASSPHRASE, or a prompt)')
    .option('--json', 'print JSON')
    .addHelpText('after', `
Examples:
  stele member card --renew node --from /etc/stele --out new-keys --member 1 --name city-hospital --node 1
  stele member card --renew member --from /etc/stele --out new-keys --member 1 --name city-hospital --node 1`)
    .action(card)
  withRpcOption(ownNodeOption(member.command('wait')).description('wait until no membership change is in progress')).option(...TLS_FROM).option('--dealt', 'return as soon as a planned replacement waits only for its new node').option('--seconds <n>', 'timeout in seconds', integer(1, 86_400), 600).option('--json', 'print JSON').addHelpText('after', `
Examples:
  stele member wait --rpc http://127.0.0.1:8500 --seconds 60`).action(waitSettled)
}

const EXAMPLES = `
Examples:
  stele member propose add --card east-clinic/member.json --config city-hospital/custodian.yaml --governance governance.json
  stele member propose remove --member 3 --config city-hospital/custodian.yaml
  stele member propose deactivate --contract access --version 2 --config city-hospital/custodian.yaml
  stele member vote 6b1f… --config lake-clinic/custodian.yaml --governance governance.json --reason agreed
  stele member remove --member 3 --successor 1 --config city-hospital/custodian.yaml --governance governance.json

A change needs as many yes votes as finality needs nodes: 2 of 3, 3 of 4, 4 of 5.`

const kindOption = (): Option => new Option('--kind <kind>', 'kind of change').choices(KINDS).makeOptionMandatory()

function oneKind(value: string): Kind {
  const kind = KINDS.find((each) => each === value)
  if (kind === undefined) throw new SteleError({ code: 'USAGE_MEMBERSHIP', message: `a change is one of ${KINDS.join(', ')}`, details: { kind: value } })
  return kind
}

async function list({ rpc, tlsFrom, json }: { readonly rpc?: string; readonly tlsFrom?: string; readonly json?: boolean }): Promise<void> {
  const node = await connectAs(tlsFrom, rpc)
  const own = ownFiles(tlsFrom)
  const membership = await node.call('cluster_membership', {})
  const next = nextSteps(membership, { own, rpc: ['--rpc', node.url, ...(tlsFrom === undefined ? [] : ['--tls-from', tlsFrom])] })
  if (json === true) printJson({ ...membership, next })
  else print([formatMembership(membership, own), ...nextText(next)].join('\n'))
}

async function parametersInForce({ rpc }: { readonly rpc?: string }): Promise<void> {
  print(JSON.stringify((await connect(rpc).call('cluster_membership', {})).parameters, null, 2))
}

async function connectAs(config: string | undefined, rpc: string | undefined): Promise<ReturnType<typeof connect>> {
  return connect(rpc, config === undefined ? undefined : (await import('../../../custodian-api/config/config.ts')).loadCustodianConfig(config))
}

async function peers({ rpc, out, tlsFrom }: { readonly tlsFrom?: string; readonly rpc?: string; readonly out: string }): Promise<void> {
  const [{ peersFileText }, { mustBeWritable }] = await Promise.all([import('../../../node/membership/roster.ts'), import('../../../host/files.ts')])
  mustBeWritable(out, { replace: true })
  const { nodes, asOf: { height } } = await (await connectAs(tlsFrom, rpc)).call('cluster_membership', {})
  writeFileSync(out, peersFileText({ height, nodes: nodes.map(({ node, member, transportKey, addresses }) => ({ node, member, transportKey: fromHex(transportKey), addresses })) }))
  say(`${nodes.length} nodes written to ${out}`)
}

async function card({ from, offline, out, renew, member, name, node, address, passphraseFile, json, ...files }: KeyPassphraseFiles & { readonly from: string; readonly offline?: string; readonly out: string; readonly renew: 'node' | 'member'; readonly member: number; readonly name: string; readonly node: number; readonly address: readonly string[]; readonly passphraseFile?: string; readonly json?: boolean }): Promise<void> {
  const [{ createCard, RENEWED_FILES }, { writeMemberFile }, { makePrivateFolder }, { mustBeWritable }] = await Promise.all([import('../../../keystore/member-card.ts'), import('../../support/member-file.ts'), import('../../../keystore/member-keys.ts'), import('../../../host/files.ts')])
  makePrivateFolder(out)
  const path = join(out, 'member.json')
  // Before any key is made: new keys beside an old card would be taken for those that the members voted on.
  for (const output of [path, ...RENEWED_FILES[renew].map((file) => join(out, file))]) mustBeWritable(output)
  const made = await createCard({ from, offline, out, renew, member, name, node, addresses: address, passphrase: await (await import('./card-passphrases.ts')).cardPassphrases({ ...files, renew, offline, passphraseFile }) })
  writeMemberFile(path, made)
  if (json === true) printJson({ card: path, member, node })
  else print(path)
}

async function changeOf(kind: Kind, desk: Institution, { card, member, parameters, contract, version, height }: Partial<ChangeOptions>): Promise<MembershipChange> {
  const need = <T>(value: T | undefined, option: string): T => {
    if (value === undefined) throw new SteleError({ code: 'USAGE_MEMBERSHIP', message: `${kind} needs ${option}`, details: {} })
    return value
  }
  switch (kind) {
    case 'remove': return { kind, value: { member: need(member, '--member') } }
    case 'activate': {
      const value = { contract: need(contract, '--contract'), version: need(version, '--version'), height: BigInt(need(height, '--height')) }
      mustHold((await desk.client.call('node_info', {})).contracts, value)
      return { kind, value }
    }
    case 'deactivate': return { kind, value: { contract: need(contract, '--contract'), version: need(version, '--version') } }
    case 'parameters': {
      const { readParameters } = await import('./parameters-file.ts')
      return { kind, value: await readParameters(need(parameters, '--parameters')) }
    }
    default: {
      const { readMemberFile } = await import('../../support/member-file.ts')
      return changeOfCard(kind, readMemberFile(need(card, '--card')), await desk.client.call('cluster_membership', {}))
    }
  }
}

/** Who votes for a version that its own node lacks would stop that node at its height. */
async function checkActivation({ client }: Institution, { kind, value }: MembershipChange): Promise<void> {
  if (kind !== 'activate') return
  mustHold((await client.call('node_info', {})).contracts, value)
  if (value.height === AFTER_DECIDING_VOTE) requireReady(await client.call('cluster_status', {}), value.version)
}

/** The proposal as the own node lists it, undefined when it knows none of this id. */
async function proposalAt({ client }: Institution, id: Uint8Array): Promise<{ readonly found: RpcProposal | undefined; readonly membership: RpcMembership }> {
  const deadline = Date.now() + ARRIVAL_MS
  for (;;) {
    const membership = await client.call('cluster_membership', {})
    const found = membership.proposals.find(({ proposal }) => proposal === toHex(id))
    if (found !== undefined || Date.now() > deadline) return { found, membership }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
}

async function withTerms(desk: Institution, change: MembershipChange, options: TermsOptions & { readonly awaitsRestart: boolean }): Promise<Proposed> {
  const membership = await desk.client.call('cluster_membership', {})
  mustBePossible(change, membership)
  return { change, membership, terms: await chooseTerms(desk, change, membership, options) }
}

async function runPreflight({ kind, json, ...options }: ChangeOptions & { readonly kind: Kind }): Promise<void> {
  const desk = await openDesk(options)
  try {
    const { change, terms, membership } = await withTerms(desk, await changeOf(kind, desk, options), { ...options, awaitsRestart: false })
    say(`checking: ${describeChange(change, membership)}${describeTerms(change, terms, membership)}`)
    const report = await reportOnChange(desk, { change, terms, membership }, options)
    if (json === true) printJson(report)
    else print(formatPreflight(report))
    if (!report.possible) process.exitCode = EXIT.notReady
  } finally {
    await desk.close()
  }
}

function propose(kind: Kind, options: ChangeOptions): Promise<void> {
  return proposeAndPrint((desk) => changeOf(kind, desk, options), options)
}

async function move({ address, ...options }: DeskOptions & { readonly address: readonly string[] }): Promise<void> {
  const { changeOfMove, mustBeDialable } = await import('./move-node.ts')
  mustBeDialable(address)
  const signer = await governanceSigner(options)
  await proposeAndPrint(async ({ client, member }) => {
    // A node that its peers could not dial may not have heard yet of a move that has passed.
    await catchUp(client, {})
    return changeOfMove(member, address, signer, await client.call('cluster_membership', {}))
  }, { ...options, days: 7, signer })
}

async function proposeAndPrint(make: (desk: Institution) => Promise<MembershipChange>, options: ProposalOptions): Promise<void> {
  const desk = await openDesk(options)
  try {
    const { proposal, state, next } = await proposeSafely(desk, await make(desk), options)
    if (options.json === true) return printJson({ proposal: toHex(proposal), state, next })
    print(toHex(proposal))
    say(state === 'open' ? `proposed; the others vote with: ${commandText(voteCommand(toHex(proposal), ownFiles(options.config), ...(options.endDelay === true ? ['--end-delay'] : [])))}` : `the proposal is ${state}`)
    for (const line of nextText(next)) say(line)
  } finally {
    await desk.close()
  }
}

export async function proposeSafely(desk: Institution, change: MembershipChange, options: ProposalOptions): Promise<{ readonly proposal: Uint8Array; readonly state: string; readonly next: readonly Step[] }> {
  const { terms, membership } = await withTerms(desk, change, { ...options, awaitsRestart: true })
  await requireAcceptable(desk, { change, terms, membership }, options)
  // The vote needs its key; better to fail before anything stands on the ledger.
  const governance = options.signer ?? ((options.governance ?? options.offline) === undefined && options.endDelay !== true ? undefined : await governanceSigner(options))
  if (governance !== undefined) mustBeGovernanceKey(governance.publicKey, desk.member, membership)
  const text = (governance && await successorBallotText(desk, change, terms)) ?? await ballotText(desk, change, [], options)
  say(`proposing: ${describeChange(change, membership)}${describeTerms(change, terms, membership)}`)
  const args = { change, until: BigInt(Date.now() + options.days * DAY_MS - CLOCKS_DIFFER_MS) }
  const hasTerms = leavingNode(change, membership) !== undefined && runsProtocol(membership, PLANS_PROTOCOL)
  const { id } = await (hasTerms ? sendAndWait(desk.client, { contract: 'membership', call: 'proposeWithTerms', args: { ...args, terms } }) : sendAndWait(desk.client, { contract: 'membership', call: 'propose', args }))
  if (governance !== undefined) await castVote(desk, governance, { proposal: id, vote: 'yes', reason: 'agreed', text })
  return { proposal: id, state: await stateOf(desk, id), next: stepsAfterProposing(change, terms, membership, ownFiles(options.config)) }
}

async function stateOf(desk: Institution, id: Uint8Array): Promise<string> {
  return (await desk.client.call('cluster_membership', {})).proposals.find(({ proposal }) => proposal === toHex(id))?.state ?? 'unknown'
}

export async function governanceSigner({ config, dir, offline, governance, governancePassphraseFile }: DeskOptions): Promise<ReturnType<typeof createSigner>> {
  if (governance === undefined && (dir ?? offline) !== undefined) {
    const { offlineGovernanceKey } = await import('./offline-key.ts')
    return createSigner(await offlineGovernanceKey({ dir: dirname(config), offline, governancePassphraseFile }))
  }
  if (governance === undefined) throw new SteleError({ code: 'USAGE_MEMBERSHIP', message: 'a vote needs --governance, the governance key file', details: {} })
  const [{ readGovernanceKey }, { loadCustodianConfig }] = await Promise.all([import('../../../keystore/governance-key.ts'), import('../../../custodian-api/config/config.ts')])
  return createSigner(await readGovernanceKey(governance, governancePassphraseFile, loadCustodianConfig(config)))
}

export async function castVote({ client }: Institution, signer: ReturnType<typeof createSigner>, ballot: BallotContent): Promise<void> {
  await sendAndWait(client, { contract: 'membership', call: 'vote', args: { ballot, signature: signer.sign(ballotBytes(client.chain.id, ballot)) } })
}

export async function checkAndVote(desk: Institution, signer: ReturnType<typeof createSigner>, proposal: Uint8Array, { fingerprint, network, against, reason, textHash, ...options }: VoteOptions): Promise<void> {
  const { found, membership } = await proposalAt(desk, proposal)
  mustBeVotable(found, desk.member)
  const change = fromJson(membershipChange, found.change as never)
  if (network !== undefined) mustMatch(network, networkFingerprint(desk.client.chain.id))
  const ofRebuild = fingerprintOfRebuild(found)
  if (fingerprint !== undefined) mustMatch(fingerprint, change.kind === 'add' ? shortFingerprint(cardHash(change.value)) : ofRebuild ?? 'no new member')
  else if (ofRebuild !== undefined && against !== true) throw new SteleError({ code: 'USAGE_MEMBERSHIP', message: 'the proposal also gives that member a new operator key. Call the member on a number that you already have, and give the fingerprint that it reads out with --fingerprint', details: {} })
  mustBeGovernanceKey(signer.publicKey, desk.member, membership)
  if (ofRebuild !== undefined && against !== true) requireOldNodeGone(change, membership, options)
  say(`voting ${against === true ? 'no' : 'yes'} on: ${describeProposal(found, membership)}`)
  let text = textHash ?? null
  if (against !== true) {
    await checkActivation(desk, change)
    // Up to 30 days after the proposal: it is the last vote that puts the change in force, and nodes may have gone since.
    const terms = found.terms ?? NO_TERMS
    await requireAcceptable(desk, { change, terms, membership: { ...membership, open: null } }, options)
    text = await successorBallotText(desk, change, terms, textHash) ?? await ballotText(desk, change, found.ballots, { ...options, textHash, isRebuild: ofRebuild !== undefined })
  }
  await castVote(desk, signer, { proposal, vote: against === true ? 'no' : 'yes', reason, text })
}

async function vote(proposal: Uint8Array, options: VoteOptions): Promise<void> {
  const signer = await governanceSigner(options)
  const desk = await openDesk(options)
  try {
    await checkAndVote(desk, signer, proposal, options)
    const state = await stateOf(desk, proposal)
    if (options.json === true) printJson({ proposal: toHex(proposal), state })
    else print(`voted; the proposal is ${state}`)
  } finally {
    await desk.close()
  }
}

async function withdraw(proposal: Uint8Array, options: DeskOptions): Promise<void> {
  const desk = await openDesk(options)
  try {
    const { found, membership } = await proposalAt(desk, proposal)
    mustBeWithdrawable(found, desk.member, membership, Date.now())
    const { height } = await sendAndWait(desk.client, { contract: 'membership', call: 'withdraw', args: { proposal } })
    const { plan, needed } = await membershipFrom(desk.client, height)
    const withdrawn = plan?.proposal !== toHex(proposal)
    if (options.json === true) printJson({ proposal: toHex(proposal), height, withdrawn })
    else print(withdrawn ? 'withdrawn' : `${plan.cancelling.length} of the ${needed} members needed have asked to cancel the change; its proposer can do so alone`)
  } finally {
    await desk.close()
  }
}

async function remove(options: ProposalOptions & RemovalOptions): Promise<void> {
  const desk = await openDesk(options)
  try {
    await removeMember(desk, options, {
      propose: async () => (await proposeSafely(desk, { kind: 'remove', value: { member: options.member } }, options)).proposal,
      vote: (options.governance ?? options.offline) === undefined ? undefined : async (proposal) => checkAndVote(desk, await governanceSigner(options), proposal, { ...options, reason: 'agreed' }),
    })
  } finally {
    await desk.close()
  }
}

async function waitSettled({ rpc, ...options }: WaitOptions & { readonly rpc?: string }): Promise<void> {
  await waitForChange(await connectAs(options.tlsFrom, rpc), options)
}
