/** Gives a restored folder a new node: its number, keys, card and configuration. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { tlsFromEnvironment } from '../../../institution/core/node-transports.ts'
import { replaceFile } from '../../../host/durable-file.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import type { NodeAccess } from '../../../host/node-access.ts'
import { yamlText } from '../../../host/yaml-writer.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { keyPassphrase, ownPassphrase } from '../../../keystore/key-passphrase.ts'
import { newSeed, readKeys, signPublicKey, writeKeys } from '../../../keystore/keys.ts'
import { cardOf } from '../../../keystore/member-card.ts'
import { listenAddresses } from '../../../keystore/member-keys.ts'
import { readNewPassphrase } from '../../../keystore/new-passphrase.ts'
import type { Manifest, Settings } from '../../../node/backup/format.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { SITE_FILES } from '../../setup/site.ts'
import type { KeyPassphraseFiles } from '../../support/options/key-options.ts'
import { writeMemberFile } from '../../support/member-file.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { say } from '../../support/output.ts'
import { connect } from '../../support/rpc-connection.ts'
import { usage } from '../../support/usage.ts'
import { writeRestoreNote, type RestoreNote } from './restore-folder.ts'
import { visitTexts } from './setup.ts'

const ADDRESS = /^\/(?:ip4\/[0-9.]+|ip6\/[0-9a-f:]+|dns[46]?\/[a-z0-9.-]+)\/tcp\/[0-9]{1,5}$/i
/** Settings that name passphrases, tokens and TLS files, which a backup does not hold. */
const NOT_BACKED_UP = /File$|^(key|certificate|ca|clientCa)$/

export interface ReplacementOptions extends KeyPassphraseFiles {
  readonly governance?: string
  /** The key in that file, if it is open already. */
  readonly governanceKey?: Uint8Array
  readonly operator?: string
  readonly offline?: string
  readonly rpcCa?: string
  readonly address?: readonly string[]
}

/** What was opened to fill the folder, so that the same run does not ask for it again. */
export interface OpenKeys {
  readonly governance: Uint8Array
  readonly operatorPassphrase: string
  readonly nodePassphrase: string
}

export interface Replacement {
  readonly node: number
  /** The custodian's configuration with which commands reach `rpc`. */
  readonly config: string
  /** Whether `stele setup` made the institution. */
  readonly isSite: boolean
  readonly rpc: string
  /** The options that give a command the governance key. */
  readonly governance: readonly string[]
  readonly membership: RpcMembership
  readonly isDevelopment: boolean
  readonly keys: OpenKeys
}

export function requireAddresses(addresses: readonly string[] | undefined): void {
  if (addresses?.every((address) => ADDRESS.test(address)) === false)
    throw usage('--address takes a multiaddress, such as /ip4/203.0.113.5/tcp/9000')
}

/** Writes `node.json` and `member.json`. Throws `RESTORE_NOT_A_MEMBER`, KEYSTORE_* or CLIENT_*. */
export async function prepareReplacement(
  folder: string,
  { chain, member, configs }: Manifest,
  rpc: string,
  options: ReplacementOptions,
): Promise<Replacement> {
  requireAddresses(options.address)
  const peer = connect(rpc, { rpcTls: foreignTls(folder, configs.custodian, options, existsSync) })
  const membership = await peer.call('cluster_membership', {})
  const own = membership.members.find((each) => each.member === member && each.active)
  if (own === undefined || (await peer.call('chain_info', {})).chain !== chain) {
    const message = "the backup's institution is not a member of the network at --rpc"
    throw new SteleError({ code: 'RESTORE_NOT_A_MEMBER', message, details: { member, chain } })
  }
  const path = governancePath(folder, options)
  const { governancePassphraseFile: file, nodePassphraseFile } = options
  const settings = { passphraseFile: options.operatorPassphraseFile }
  const governance = options.governanceKey ?? (await readGovernanceKey(path, file, settings))
  mustBeGovernanceKey(signPublicKey(governance), member, membership)
  const passphrase = await keyPassphrase('operator', settings)
  const restored = join(folder, 'operator.json')
  const operator = await readKeys(options.operator ?? restored, 'operator', passphrase)
  const { items } = await peer.call('identity_members', {})
  const current = items.find((each) => each.member === member)?.operatorKey
  if (toHex(ed25519KeyId(signPublicKey(operator.sign))) !== current)
    throw usage(
      'the ledger names another operator key; use a backup from after its rotation, or give the current key file with --operator',
    )
  if (options.operator !== undefined)
    await replaceFile(restored, `${restored}.new`, readFileSync(options.operator))

  const keys = { transport: newSeed(), attestation: newSeed() }
  const ofNode = await ownPassphrase('node', { passphraseFile: nodePassphraseFile })
  if (ofNode === undefined && process.stdin.isTTY) say('The new node keys need a passphrase.')
  const nodePassphrase = ofNode ?? (await readNewPassphrase(undefined))
  await writeKeys(join(folder, 'node.json'), 'node', keys, nodePassphrase)
  const { nextNode: node, nodes } = membership
  const addresses = options.address ?? nodes.find((each) => each.member === member)!.addresses
  const card = cardOf({ member, node, name: own.name, addresses }, { governance }, operator, keys)
  writeMemberFile(join(folder, 'member.json'), card)
  const keyFlag = options.offline ? ['--offline', resolve(options.offline)] : ['--governance', path]
  const passphraseFlag = isLasting(file) ? ['--governance-passphrase-file', resolve(file)] : []
  return {
    node,
    config: options.rpcCa === undefined ? 'custodian.yaml' : 'restore.yaml',
    isSite: options.offline !== undefined,
    rpc,
    governance: [...keyFlag, ...passphraseFlag],
    membership,
    isDevelopment: readGenesis(join(folder, 'genesis.json')).kind === 'development',
    keys: { governance, operatorPassphrase: passphrase, nodePassphrase },
  }
}

/** The governance key file that was given, or else the one from the backup. */
export function governancePath(folder: string, { governance }: ReplacementOptions): string {
  const path = resolve(governance ?? join(folder, 'original', 'governance.json'))
  if (governance === undefined && !existsSync(path))
    throw usage('the backup holds no governance key; give it with --offline or --governance')
  return path
}

/** `--rpc-ca` wins over the configured files that `counts`, and those over the environment. */
export function foreignTls(
  folder: string,
  custodian: Settings,
  { rpcCa }: ReplacementOptions,
  counts: (path: string) => boolean,
): NodeAccess {
  const configured = Object.entries((custodian['rpcTls'] ?? {}) as Record<string, string>)
    .map(([key, file]) => [key, resolve(folder, file)] as const)
    .filter(([, path]) => counts(path))
  return {
    ...tlsFromEnvironment(),
    ...Object.fromEntries(configured),
    ...(rpcCa && { ca: resolve(rpcCa) }),
  }
}

/** A pipe, as from `<(command)`, can be read only once. */
const isLasting = (file: string | undefined): file is string =>
  file !== undefined && statSync(file, { throwIfNoEntry: false })?.isFile() === true

const passphraseSettings = (file: string | undefined): Settings =>
  isLasting(file) ? { passphraseFile: resolve(file), passphraseCommand: undefined } : {}

/** Writes the configuration files, the node's last. Returns the files they name that are absent. */
export async function writeConfigs(
  folder: string,
  { configs, hasVault, formatOne }: Pick<Manifest, 'configs' | 'hasVault' | 'formatOne'>,
  replacement: Pick<Replacement, 'node' | 'isSite' | 'membership'> &
    Pick<RestoreNote, 'formerOperatorKey'>,
  options: ReplacementOptions,
): Promise<string[]> {
  const { node, isSite, membership, formerOperatorKey } = replacement
  const { address, rpcCa, nodePassphraseFile, operatorPassphraseFile } = options
  const { p2p, vault, backup } = configs.node as Record<string, Settings | undefined>
  const listen = address && { listen: listenAddresses(address) }
  const custodian = {
    ...configs.custodian,
    // A backup lacks the certificates for gateways on other machines.
    listen: undefined,
    remote: undefined,
    ...passphraseSettings(operatorPassphraseFile),
    ...(isSite && { dataDir: SITE_FILES.custodianData }),
  }
  const files = {
    // A database's rows are in the folder now.
    'gateway.yaml': configs.gateway && {
      ...configs.gateway,
      database: undefined,
      relay: undefined,
    },
    'custodian.yaml': custodian,
    // Only the printed steps trust the other member's authority. The services never do.
    'restore.yaml':
      rpcCa === undefined
        ? undefined
        : { ...custodian, rpcTls: foreignTls(folder, custodian, options, () => true) },
    'config.yaml': {
      ...configs.node,
      ...passphraseSettings(nodePassphraseFile),
      node,
      p2p: { ...p2p, ...listen, peers: 'peers.json' },
      ...(backup &&
        !isSite && {
          backup: { ...backup, stateDir: undefined, custodian: undefined, gateway: undefined },
        }),
      // The blobs are on the disk now, and the bucket belongs to the old node.
      ...(hasVault && vault && { vault: { ...vault, driver: undefined, s3: undefined } }),
    },
  }
  const wasOnS3 = vault?.['driver'] === 's3'
  const { height } = membership.asOf
  await writeRestoreNote(folder, { height, formatOne, hasVault, wasOnS3, formerOperatorKey })
  for (const [name, settings] of Object.entries(files)) {
    if (settings === undefined) continue
    const path = join(folder, name)
    await replaceFile(path, `${path}.new`, utf8Bytes(yamlText(settings)))
  }
  return missingFiles(folder, files)
}

/** The passphrases, tokens and TLS files that these settings name, and that are absent. */
export function missingFiles(folder: string, settings: object): string[] {
  const missing = new Set<string>()
  visitTexts(settings, (key, text) => {
    const path = resolve(folder, text)
    if (NOT_BACKED_UP.test(key) && !existsSync(path)) missing.add(path)
    return undefined
  })
  return [...missing]
}
