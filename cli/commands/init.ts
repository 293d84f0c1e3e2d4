import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { certificateQuorum, commitQuorum } from '../../primitives/member-set.ts'
import type { ConsortiumPolicy } from '../../primitives/policy/policy.ts'
import { print, printJson, say, table } from '../support/output.ts'

interface Options { readonly network: string; readonly member: readonly string[]; readonly members?: number; readonly out: string; readonly host: string; readonly portBase: number; readonly policy?: string; readonly json?: boolean }

function count(value: string): number {
  const number = Number(value)
  if (!Number.isInteger(number) || number < 1 || number > 16) throw new InvalidArgumentError('Expected an integer from 1 to 16.')
  return number
}

function port(value: string): number {
  const number = Number(value)
  if (!Number.isInteger(number) || number < 1024 || number > 65_000) throw new InvalidArgumentError('Expected a port from 1024 to 65000.')
  return number
}

function name(value: string): string {
  if (!/^[a-z0-9][a-z0-9-]{0,63}$/.test(value)) throw new InvalidArgumentError('Expected at most 64 lower-case letters, digits and hyphens.')
  return value
}

export function register(program: Command): void {
  program.command('init')
    .description('create the genesis file of a new network, or a complete trial network')
    .option('--network <name>', 'name of the network', name, 'stele')
    .option('--member <files...>', 'every member\'s member.json, from `stele keygen`')
    .option('--members <n>', 'create a trial network of n members, with all keys in one folder (instead of --member)', count)
    .requiredOption('--out <path>', 'genesis file to write; with --members, the folder to create')
    .option('--policy <file>', 'Cedar policy that the network starts with (default: a policy by purpose and role)')
    .option('--host <ip>', 'with --members: address of all nodes', '127.0.0.1')
    .option('--port-base <n>', 'with --members: first port; each node uses three (RPC, health, peers), and the next node starts 10 higher', port, 8500)
    .option('--json', 'print one line of JSON')
    .addHelpText('after', `
Examples:
  stele init --network region-north --member city-hospital/member.json lake-clinic/member.json north-lab/member.json --out genesis.json
  stele init --members 4 --out trial
  stele init --members 4 --policy policy.cedar --out trial

With --member and no --policy, treatment needs a certified role and an active licence.

The chain id is the hash of the genesis file. Before starting its node, each member should compare
it with the others over a separate channel, such as the telephone.`)
    .action(({ member = [], ...options }: Partial<Options> & Omit<Options, 'member'>) => run({ ...options, member }))
}

async function run(options: Options): Promise<void> {
  if ((options.member.length === 0) === (options.members === undefined)) {
    throw new SteleError({ code: 'USAGE_CHOICE', message: 'give either --member FILE…, the public files of all members, or --members N for a trial network' })
  }
  if (existsSync(options.out)) throw new SteleError({ code: 'OUTPUT_EXISTS', message: 'nothing is overwritten; choose another --out', details: { path: resolve(options.out) } })
  const policy = options.policy === undefined ? undefined : (await (await import('../support/policy-file.ts')).readPolicyFile(options.policy)).policy
  return options.members === undefined ? compose(options, policy) : trial(options, options.members, policy)
}

async function compose({ network, member: files, out, json }: Options, policy: ConsortiumPolicy | undefined): Promise<void> {
  const [{ composeGenesis, readMemberFile }, { writeGenesis }] = await Promise.all([import('../support/member-file.ts'), import('../../host/genesis-file.ts')])
  const { genesis, chain } = composeGenesis(network, 'production', Date.now(), files.map(readMemberFile), policy)
  writeGenesis(out, genesis)
  const voters = genesis.members.length
  if (voters < 4) say("warning: with fewer than four members, an institution that loses its node's and its custodian's folders loses its records, even with `stele backup`: see docs/operators/backup.md#fewer-than-four-members")
  if (json === true) return printJson({ genesis: resolve(out), chain: toHex(chain), network, members: genesis.members.map(({ member, name: own, nodes }) => ({ member, name: own, nodes: nodes.map(({ node }) => node) })) })
  print(table([['MEMBER', 'NAME', 'NODE', 'ADDRESSES'], ...genesis.members.flatMap(({ member, name: own, nodes }) => nodes.map(({ node, addresses }) => [String(member), own, String(node), addresses.join(' ')]))]))
  print(`
chain id   ${toHex(chain)}
genesis    ${resolve(out)}
quorum     writes need ${commitQuorum(voters)} of ${voters} nodes, finality ${certificateQuorum(voters)} of ${voters}

next    send genesis.json to every member; each compares the chain id with the others, puts the file beside its config.yaml, and runs
        stele start --config config.yaml`)
}

async function trial({ network, out, host, portBase, json }: Options, members: number, policy: ConsortiumPolicy | undefined): Promise<void> {
  const [{ createNetwork }, { MEMBER_NAMES }] = await Promise.all([import('../devnet/create-network.ts'), import('../devnet/dev-network.ts')])
  const made = await createNetwork({
    network, kind: 'development', directory: resolve(out), timeMs: Date.now(), ...(policy && { policy }),
    members: Array.from({ length: members }, (_, i) => ({ name: MEMBER_NAMES[i] ?? `member-${i + 1}`, custodianPort: portBase + 10 * i + 5, node: { host, rpc: portBase + 10 * i, admin: portBase + 10 * i + 1, p2p: portBase + 10 * i + 2 } })),
  })
  if (json === true) return printJson({ genesis: made.genesisPath, chain: toHex(made.chain), network, members: made.members.map(({ member, name: own, config, custodian }) => ({ member, name: own, config, custodian })) })
  print(table([['NODE', 'NAME', 'RPC', 'CONFIG'], ...made.members.map(({ member, name: own, config, node }) => [String(member), own, `http://${node.host}:${node.rpc}`, config])]))
  print(`
chain id   ${toHex(made.chain)}
keys       all in ${resolve(out)}, each folder with its passphrase: for trials only

next    stele start --config ${made.members[0]!.config}     (one terminal per node, or: stele dev --data ${resolve(out)})`)
}
