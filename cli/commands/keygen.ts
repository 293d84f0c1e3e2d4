import { existsSync, statSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { SteleError } from '../../primitives/error.ts'
import { keyPassphraseOptions, keyPassphrases, type KeyPassphraseFiles } from '../support/options/key-options.ts'
import { print, printJson } from '../support/output.ts'

interface Options extends KeyPassphraseFiles { readonly member: string; readonly number: number; readonly node?: number; readonly out: string; readonly address: readonly string[]; readonly passphraseFile?: string; readonly rpcPort: number; readonly rpcName?: string; readonly join?: boolean; readonly json?: boolean }

const ADDRESS = /^\/(?:ip4\/[0-9.]+|ip6\/[0-9a-f:]+|dns[46]?\/[a-z0-9.-]+)\/tcp\/[0-9]{1,5}$/i

const joinSteps = (card: string): string => `next    a member of the chain proposes it, the others vote: stele member propose add --card member.json --config custodian.yaml --governance governance.json
        and writes the file of peers: stele member peers --out peers.json
        tell each voter, by telephone or on paper, the hash that \`stele member list\` must show: card ${card}`

function whole(value: string): number {
  const number = Number(value)
  if (!Number.isInteger(number) || number < 1 || number > 65_000) throw new InvalidArgumentError('Expected an integer from 1 to 65000.')
  return number
}

function name(value: string): string {
  if (!/^[a-z0-9][a-z0-9-]{0,63}$/.test(value)) throw new InvalidArgumentError('Expected at most 64 lower-case letters, digits and hyphens.')
  return value
}

function hostName(value: string): string {
  if (!/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(value)) throw new InvalidArgumentError('Expected a lower-case host name or an IPv4 address, without a port.')
  return value
}

export function register(program: Command): void {
  keyPassphraseOptions(program.command('keygen'))
    .description('generate the keys and configuration of an institution and its node')
    .requiredOption('--member <name>', 'name of the institution: lower-case letters, digits and hyphens', name)
    .requiredOption('--number <n>', 'member number (1, 2, …), agreed with the other members in advance', whole)
    .requiredOption('--out <dir>', 'folder for the keys and configuration; created if it does not exist')
    .option('--address <multiaddr>', 'address at which other nodes reach this node, repeatable', (value: string, before: readonly string[]) => [...before, value], [])
    .option('--node <id>', 'node id, which must never be reused (default: the member number)', whole)
    .option('--rpc-port <n>', 'RPC port to configure; health checks use the next port, and the custodian\'s the port 105 higher', whole, 8545)
    .option('--rpc-name <host>', 'serve RPC to other machines under this name, with TLS and a status token (default: plain HTTP on loopback)', hostName)
    .option('--join', 'join a running network; the node finds its peers in peers.json, from `stele member peers`')
    .option('--passphrase-file <file>', 'file containing the passphrase that encrypts the keys (default: STELE_PASSPHRASE, or a prompt)')
    .option('--json', 'print one line of JSON')
    .addHelpText('after', `
Examples:
  stele keygen --member city-hospital --number 1 --address /ip4/203.0.113.5/tcp/9000 --out city-hospital
  stele keygen --member lake-clinic --number 2 --address /dns4/stele.lake-clinic.example/tcp/9000 --out keys --passphrase-file pass.txt

Each member runs this on its own machine, so nobody sees another member's private keys. It writes:
  governance.json               encrypted key for votes; keep it offline
  operator.json, node.json      encrypted keys of the institution and its node
  member.json                   public; send it to the member that runs \`stele init\`
  config.yaml, custodian.yaml   configuration of the node and the custodian`)
    .action(run)
}

async function run({ member: memberName, number, node = number, out, address: addresses, passphraseFile, rpcPort, rpcName, join: joins, json, ...files }: Options): Promise<void> {
  if (addresses.length === 0 || !addresses.every((address) => ADDRESS.test(address))) {
    throw new SteleError({ code: 'USAGE_ADDRESS', message: 'give at least one --address at which the other nodes reach this one, such as /ip4/203.0.113.5/tcp/9000', details: { addresses } })
  }
  const folder = resolve(out)
  const written = ['governance.json', 'operator.json', 'node.json', 'member.json', 'config.yaml', 'custodian.yaml', ...(rpcName === undefined ? [] : ['status-token'])].map((file) => join(folder, file))
  const taken = written.find((path) => existsSync(path))
  if (taken !== undefined) throw new SteleError({ code: 'OUTPUT_EXISTS', message: 'keys are never overwritten; choose another --out, or move the old files away', details: { path: taken } })
  const [{ createMemberKeys, listenAddresses, makePrivateFolder, writeMemberConfigs }, { writeMemberFile }, { cardHash }, { readNewPassphrase }] = await Promise.all([import('../../keystore/member-keys.ts'), import('../support/member-file.ts'), import('../support/membership-change.ts'), import('../../keystore/new-passphrase.ts')])
  const passphrase = await keyPassphrases(files, () => readNewPassphrase(passphraseFile))
  makePrivateFolder(folder)
  const member = await createMemberKeys({ folder, member: number, node, name: memberName, addresses, passphrase })
  writeMemberFile(join(folder, 'member.json'), member)
  // Relative, so that the folder can be moved or mounted elsewhere. A pipe cannot be read again.
  const stored = (file?: string): string | undefined => (file === undefined || !statSync(file).isFile() ? undefined : relative(folder, file))
  writeMemberConfigs({
    folder, member: number, node, genesis: 'genesis.json', rpcName,
    passphraseFiles: { node: stored(files.nodePassphraseFile ?? passphraseFile), operator: stored(files.operatorPassphraseFile ?? passphraseFile) },
    listen: listenAddresses(addresses),
    rpc: { host: '127.0.0.1', port: rpcPort }, admin: { host: '127.0.0.1', port: rpcPort + 1 }, custodianPort: rpcPort + 105, ...(joins === true && { peers: 'peers.json' }),
  })
  const { nodes: [made], ...keys } = member
  const card = cardHash({ ...keys, node: made! })
  if (json === true) return printJson({ member: number, node, name: memberName, folder, memberFile: join(folder, 'member.json'), cardHash: card, config: join(folder, 'config.yaml') })
  print(`keys of ${memberName} (member ${number}, node ${node}) are in ${folder}

  member.json       public: send it to ${joins === true ? 'an existing member, which proposes it' : 'the member that creates the genesis file'}
  governance.json   certifies this member's keys; move it offline, with its passphrase elsewhere
  operator.json     signs the institution's own transactions
  node.json         the node's transport and attestation keys
${rpcName === undefined ? '' : `  status-token      shows cluster status and metrics\n  tls/              put the certificate of ${rpcName} in chain.pem and its key in key.pem (docs/operators/tls.md)\n`}
${joins === true ? joinSteps(card) : 'next    stele init --network NAME --member */member.json --out genesis.json     (one member, once all files are there)'}
then    put genesis.json${joins === true ? ' and peers.json' : ''} into ${folder}, compare its chain id with the others, and: stele start --config ${join(folder, 'config.yaml')}`)
}
