/** The `stele policy` commands that list, propose, vote on and withdraw proposals. */
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import {
  getPolicy,
  listPolicyProposals,
  proposePolicy,
  votePolicy,
  withdrawPolicyProposal,
} from '../../../client/actions/index.ts'
import type { PolicyProposal } from '../../../client/actions/index.ts'
import type { Client } from '../../../client/create-client.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { VOTE_REASONS } from '../../../primitives/calls/membership.ts'
import type { VoteReason } from '../../../primitives/calls/membership.ts'
import { SteleError } from '../../../primitives/error.ts'
import { formatPolicyFile } from '../../../primitives/policy/policy-file.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { integer, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { keyOption, ownFiles } from '../../support/own-files.ts'
import { offlineOption } from '../../support/options/key-options.ts'
import { checkAndWarn, readPolicyFile } from '../../support/policy-file.ts'
import { readerOptions, withReader } from '../../support/options/reader-options.ts'
import type { ReaderOptions } from '../../support/options/reader-options.ts'
import { onlyMatch, prefixOf, Reference } from '../../support/names/references.ts'
import { governanceSigner } from '../member/member.ts'
import { findPolicyUpgrade } from '../../../institution/core/policy-upgrade.ts'
import { notePolicyUpgrade } from '../../support/policy-advice.ts'

interface Options {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly governance?: string
  readonly governancePassphraseFile?: string
}
type ProposeOptions = Options & { readonly days: number; readonly replaces?: number }
type VoteOptions = Options & { readonly against?: boolean; readonly reason?: VoteReason }

/** The limit of 30 days is in block time, and this clock may be ahead of it. */
const CLOCK_MARGIN_MS = 60_000
const OPEN_DAYS = 7
const PASSPHRASE_HELP =
  "file containing the governance key's passphrase (default: the institution's passphrase)"

export function policyProposalId(value: string): string {
  const prefix = prefixOf(value)
  if (prefix !== undefined) return prefix
  throw new InvalidArgumentError('Expected an id of 64 digits in hex, or at least its first 4.')
}

export async function findProposal(client: Client, prefix: string): Promise<PolicyProposal> {
  const matches = (await listPolicyProposals(client))
    .map((proposal) => ({ id: toHex(proposal.id), label: proposal.state, proposal }))
    .filter(({ id }) => id.startsWith(prefix))
  return onlyMatch(new Reference('proposal', prefix), matches, '`stele policy list` shows the ids')
    .proposal
}

export function registerVoting(policy: Command): void {
  readerOptions(
    policy.command('list').description("list each member's latest proposal and its votes"),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele policy list --config city-hospital/custodian.yaml`,
    )
    .action((options: ReaderOptions) => withReader(options, (client) => list(client, options)))
  institutionOptions(
    offlineOption(policy.command('propose')).description(
      'check a policy file and propose it to the members',
    ),
  )
    .argument('<file>', 'Cedar policy file; its comments stay off the ledger')
    .option('--governance <file>', "this member's governance key file, to vote yes at once")
    .option('--governance-passphrase-file <file>', PASSPHRASE_HELP)
    .option(
      '--replaces <version>',
      'fail unless this version is still in force',
      integer(0, 0xffff_ffff),
    )
    .option('--days <n>', 'number of days the proposal stays open', integer(1, 30), OPEN_DAYS)
    .addHelpText(
      'after',
      `
Examples:
  stele policy propose policy.cedar --config city-hospital/custodian.yaml --governance governance.json

The file replaces the whole policy, including the default rule against lapsed licences. It needs as
many yes votes as finality needs nodes: 2 of 3, 3 of 4, 4 of 5.`,
    )
    .action(propose)
  institutionOptions(
    offlineOption(policy.command('upgrade')).description(
      'propose or vote for adding the treating roles that the policy lacks',
    ),
  )
    .option(
      '--governance <file>',
      "this member's governance key file; without it, only print the draft",
    )
    .option('--governance-passphrase-file <file>', PASSPHRASE_HELP)
    .addHelpText(
      'after',
      `
Examples:
  stele policy upgrade --config city-hospital/custodian.yaml > draft.cedar
  stele policy upgrade --config city-hospital/custodian.yaml --governance governance.json

Run it at each member. The first run proposes, and the others vote. It is safe to repeat. Every rule
in force stays, and the new roles get the conditions that your policy sets for nurses.`,
    )
    .action((options: Options) =>
      asInstitution(options, (institution) => upgrade(institution, options)),
    )
  institutionOptions(
    offlineOption(policy.command('vote')).description(
      'check a proposed policy and vote on it with the governance key',
    ),
  )
    .argument('<proposal>', 'proposal id or its prefix', policyProposalId)
    .requiredOption('--governance <file>', "this member's governance key file")
    .option('--governance-passphrase-file <file>', PASSPHRASE_HELP)
    .option('--against', 'vote no')
    .addOption(
      new Option(
        '--reason <word>',
        'reason to record (default: agreed, or policy with --against)',
      ).choices(VOTE_REASONS),
    )
    .addHelpText(
      'after',
      `
Examples:
  stele policy show --proposal 6b1f --config lake-clinic/custodian.yaml
  stele policy vote 6b1f --config lake-clinic/custodian.yaml --governance governance.json

On a \`stele up\` network, each member's governance.json is beside its custodian.yaml, in the data
folder that \`stele up\` prints. \`stele up --json\` gives the path as \`governance\`.`,
    )
    .action((prefix: string, options: VoteOptions) =>
      asInstitution(options, (institution) => vote(institution, prefix, options)),
    )
  institutionOptions(policy.command('withdraw').description('withdraw your own proposal'))
    .argument('<proposal>', 'proposal id or its prefix', policyProposalId)
    .addHelpText(
      'after',
      `
Examples:
  stele policy withdraw 6b1f --config city-hospital/custodian.yaml`,
    )
    .action((prefix: string, options: Options) =>
      asInstitution(options, (institution) => withdraw(institution, prefix, options)),
    )
}

async function asInstitution(
  options: Options,
  work: (institution: Institution) => Promise<void>,
): Promise<void> {
  const institution = await openDesk(options)
  await work(institution).finally(() => institution.close())
}

async function governanceKeyOf({ client, member }: Institution, options: Options): Promise<Signer> {
  const key = await governanceSigner(options)
  mustBeGovernanceKey(key.publicKey, member, await client.call('cluster_membership', {}))
  return key
}

function refusal(message: string, { id, state }: PolicyProposal): SteleError {
  return new SteleError({
    code: 'POLICY_VOTE_REFUSED',
    message,
    details: { proposal: toHex(id), state },
  })
}

async function list(client: Client, { json }: ReaderOptions): Promise<void> {
  const proposals = await listPolicyProposals(client)
  const { members, needed } = await client.call('cluster_membership', {})
  if (json === true) return printJson({ needed, proposals })
  await notePolicyUpgrade(client)
  if (proposals.length === 0) return say('no member has proposed a policy')
  const names = (numbers: readonly number[]): string =>
    numbers
      .map((number) => members.find(({ member }) => member === number)?.name ?? number)
      .join(',') || '-'
  const rows = proposals.map(({ id, member, state, replaces, untilMs, yes, no }) => [
    toHex(id).slice(0, 12),
    names([member]),
    state,
    String(replaces),
    state === 'open' ? `${new Date(untilMs).toISOString().slice(0, 16)}Z` : '-',
    names(yes),
    names(no),
  ])
  print(table([['PROPOSAL', 'BY', 'STATE', 'REPLACES', 'UNTIL', 'YES', 'NO'], ...rows]))
  say(`a proposal needs ${needed} yes votes`)
}

async function upgrade(institution: Institution, options: Options): Promise<void> {
  const { client, member } = institution
  const { version } = await getPolicy(client)
  const found = await findPolicyUpgrade(client)
  if (found === undefined) {
    if (options.json === true) return printJson({ proposal: null, state: 'passed', version })
    return say('the policy in force needs no upgrade; nothing was proposed')
  }
  const { source, gains, replaces, proposal } = found
  say(
    ['the upgrade keeps every rule in force, and adds rules for these roles to', ...gains].join(
      '\n  ',
    ),
  )
  if (options.governance === undefined) {
    if (options.json === true)
      printJson({ proposal: proposal?.id ?? null, state: 'draft', version, source })
    else print(source.trimEnd())
    return say(`nothing was sent; add ${keyOption(options.config)} to vote for this draft`)
  }
  if (proposal === undefined) {
    const checked = formatPolicyFile(checkAndWarn(source).policy)
    return proposeSource(institution, checked, { ...options, days: OPEN_DAYS, replaces })
  }
  if (!proposal.yes.includes(member)) return vote(institution, toHex(proposal.id), options)
  if (options.json === true) return printJson({ proposal: proposal.id, state: 'open', version })
  print('this member has voted; the proposal is open')
}

async function propose(file: string, options: ProposeOptions): Promise<void> {
  const source = formatPolicyFile((await readPolicyFile(file)).policy)
  await asInstitution(options, (institution) => proposeSource(institution, source, options))
}

/** Repeating it with the same policy continues with the proposal that it made before. */
async function proposeSource(
  institution: Institution,
  source: string,
  options: ProposeOptions,
): Promise<void> {
  const { client, member } = institution
  const governanceKey =
    options.governance === undefined ? undefined : await governanceKeyOf(institution, options)
  const inForce = await getPolicy(client)
  if (inForce.version > 0 && inForce.source === source) {
    const { version } = inForce
    if (options.json === true) return printJson({ proposal: null, state: 'passed', version })
    return say(`this policy is already in force as version ${version}; nothing was proposed`)
  }
  const open = (await listPolicyProposals(client)).find(
    (each) => each.member === member && each.state === 'open',
  )
  if (open !== undefined && open.source !== source) {
    throw refusal('this member has another open proposal; withdraw it first', open)
  }
  const untilMs = client.nowMs() + options.days * DAY_MS - CLOCK_MARGIN_MS
  const replaces = options.replaces ?? inForce.version
  const { id: proposal } = open ?? (await proposePolicy(client, { source, untilMs, replaces }))
  const hasVoted = open !== undefined && [...open.yes, ...open.no].includes(member)
  const { state } =
    governanceKey === undefined || hasVoted
      ? { state: 'open' }
      : await votePolicy(client, { proposal, vote: 'yes', governanceKey })
  const version = state === 'passed' ? replaces + 1 : inForce.version
  if (options.json === true) return printJson({ proposal, state, version })
  print(toHex(proposal))
  say(
    state === 'open'
      ? `proposed; members vote with: stele policy vote ${toHex(proposal).slice(0, 12)} ${ownFiles(options.config).keys.join(' ')}`
      : `the policy is in force as version ${version}`,
  )
}

async function vote(institution: Institution, prefix: string, options: VoteOptions): Promise<void> {
  const { client, member } = institution
  const found = await findProposal(client, prefix)
  if (found.state !== 'open') throw refusal('the proposal is not open', found)
  if ([...found.yes, ...found.no].includes(member)) {
    throw refusal('this member has already voted, and a vote cannot be changed', found)
  }
  const { against, reason } = options
  // The proposer may have used the SDK, which does not check against the schema.
  if (against !== true) checkAndWarn(found.source)
  const { state } = await votePolicy(client, {
    proposal: found.id,
    vote: against === true ? 'no' : 'yes',
    governanceKey: await governanceKeyOf(institution, options),
    ...(reason && { reason }),
  })
  const version = state === 'passed' ? found.replaces + 1 : found.replaces
  if (options.json === true) printJson({ proposal: found.id, state, version })
  else if (state === 'passed') print(`voted; the policy is in force as version ${version}`)
  else print(`voted; the proposal is ${state}`)
}

async function withdraw(
  { client, member }: Institution,
  prefix: string,
  { json }: Options,
): Promise<void> {
  const found = await findProposal(client, prefix)
  if (found.state !== 'open') throw refusal('the proposal is not open', found)
  if (found.member !== member)
    throw refusal('only its proposer can withdraw a proposal; vote against it', found)
  const { height } = await withdrawPolicyProposal(client, found.id)
  if (json === true) printJson({ proposal: found.id, height })
  else print('withdrawn')
}
