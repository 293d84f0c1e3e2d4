import { dirname, isAbsolute, resolve } from 'node:path'
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { Compile } from 'typebox/compile'
import { resolveFiles, serverTlsSchema, trustedProxiesSchema } from '../../host/tls-config.ts'
import { s3Schema } from '../../host/s3/config.ts'
import { deepFreeze, parseYaml, readText } from '../../host/yaml.ts'
import { configuredCommand } from '../../keystore/key-passphrase.ts'
import { backupSchema, resolveBackup } from './backup.ts'

const closed = { additionalProperties: false } as const
const port = (description: string, value: number) => Type.Integer({ minimum: 0, maximum: 65535, default: value, description })

/**
 * The one configuration file of a node. Descriptions say what gets worse at either end; docs/reference/configuration.md is made from this table.
 * What must be equal on all nodes is a chain parameter in genesis, never an option here.
 */
export const configSchema = Type.Object({
  version: Type.Literal(1, { description: 'Format version of this file.' }),
  node: Type.Integer({ minimum: 1, maximum: 0xffffffff, description: 'This node\'s id on the ledger. Ids are never reused.' }),
  genesis: Type.String({ minLength: 1, description: 'Path of the genesis file.' }),
  dataDir: Type.String({ minLength: 1, description: 'Folder for the ledger, state and vault. Only one process may use it.' }),
  keystore: Type.String({ minLength: 1, description: 'Encrypted transport and attestation keys, mode 0600.' }),
  passphraseFile: Type.Optional(Type.String({ minLength: 1, description: 'One-line file with the keystore\'s passphrase. [Keys](../operators/keys.md#where-a-passphrase-comes-from) lists the other sources.' })),
  passphraseCommand: Type.Optional(Type.Array(Type.String(), { minItems: 1, maxItems: 64, description: 'A program and its arguments, in place of `passphraseFile`. It must print the passphrase within 30 seconds. No shell is used.' })),
  statusTokenFile: Type.Optional(Type.String({ minLength: 1, description: 'One-line file with a bearer token that `cluster_status` and /metrics then require.' })),
  p2p: Type.Object({
    listen: Type.Array(Type.String({ pattern: '^/' }), { minItems: 1, maxItems: 8, default: ['/ip4/127.0.0.1/tcp/9000'], description: 'Multiaddresses to listen on. Peers dial the address on the ledger.' }),
    routes: Type.Array(Type.String({ pattern: '^[1-9][0-9]{0,9}=/' }), { maxItems: 256, default: [], description: '`NODE=MULTIADDRESS` entries that override a peer\'s address, for example to use a tunnel. The peer\'s key is still checked. With a wrong address, only the peer can connect.' }),
    peers: Type.Optional(Type.String({ minLength: 1, description: 'File from `stele member peers`, used while the local ledger does not list this node or is older than the file. It can be deleted once the node has joined.' })),
  }, { ...closed, default: {} }),
  rpc: Type.Object({
    host: Type.String({ default: '127.0.0.1', description: 'Address of the RPC listener. Any address but loopback needs `tls` or `allowInsecure`.' }),
    port: port('RPC port; 0 picks a free one.', 8545),
    tls: Type.Optional(serverTlsSchema),
    trustedProxies: Type.Optional(trustedProxiesSchema),
    allowInsecure: Type.Boolean({ default: false, description: 'Allow plain HTTP beyond loopback. Use it only behind a TLS proxy.' }),
    allowedHosts: Type.Array(Type.String({ pattern: '^([^/:]+|\\[[^/]+\\])$' }), { maxItems: 64, default: [], description: 'Host names, without port, accepted in the `Host` header besides loopback names. If the list is empty, a listener beyond loopback accepts any name.' }),
    allowedOrigins: Type.Array(Type.String({ pattern: '^https?://[^/]+$' }), { maxItems: 64, default: [], description: 'Web origins, such as `https://app.example.org`, that may call this node from a browser, besides the portals that members have announced.' }),
    specificationExamples: Type.Boolean({ default: false, description: 'Serve the example methods of the JSON-RPC specification, for conformance tests.' }),
    requestsPerMinute: Type.Optional(Type.Integer({ minimum: 1, maximum: 100_000_000, description: 'Requests per minute for each address and signing account. Default: 1,200,000 on loopback without `trustedProxies`, 60,000 otherwise. A low value refuses bursts; a high one lets one caller crowd out others. Behind a proxy, set `trustedProxies`.' })),
    connectionsPerAddress: Type.Optional(Type.Integer({ minimum: 1, maximum: 2_048, description: 'Open connections per address, out of 2,048 in total. Default: 2,048 on loopback, 256 otherwise. A low value limits a proxy; a high one lets one caller take them all.' })),
  }, { ...closed, default: {} }),
  admin: Type.Object({
    host: Type.String({ default: '127.0.0.1', description: 'Address of the health and metrics listener. Any address but loopback needs `admin.tls` or `rpc.allowInsecure`.' }),
    tls: Type.Optional(serverTlsSchema),
    port: port('Port for /livez, /readyz and /metrics; 0 picks a free one.', 8546),
  }, { ...closed, default: {} }),
  consensus: Type.Object({
    tickMs: Type.Integer({ minimum: 10, maximum: 10_000, default: 100, description: 'Heartbeat interval in ms. A lower value detects a lost leader sooner but adds idle traffic.' }),
    electionTicks: Type.Integer({ minimum: 5, maximum: 1000, default: 10, description: 'Ticks without a leader before an election, randomized up to double. A low value causes needless elections under load.' }),
    preferNotToLead: Type.Boolean({ default: false, description: 'Lead only if no other node will, for example behind a slow line. The node still votes and serves.' }),
  }, { ...closed, default: {} }),
  mempool: Type.Object({
    transactionsMax: Type.Integer({ minimum: 1, maximum: 1_000_000, default: 10_000, description: 'Maximum number of pending transactions. A low value refuses bursts; a high one adds delay.' }),
    bytesMax: Type.Integer({ minimum: 65_536, maximum: 1_073_741_824, default: 33_554_432, description: 'Maximum total size of pending transactions, in bytes.' }),
  }, { ...closed, default: {} }),
  alarms: Type.Object({
    claimsPerDay: Type.Integer({ minimum: 1, maximum: 1_000_000, default: 100, description: 'The node raises an alarm when its institution claims more patient accounts than this in a day. Set it above your busiest day of portal sign-ups.' }),
  }, { ...closed, default: {} }),
  verifier: Type.Object({
    threads: Type.Integer({ minimum: 0, maximum: 64, default: 1, description: 'Signature verification threads; 0 verifies on the event loop.' }),
  }, { ...closed, default: {} }),
  ledger: Type.Object({
    segmentBytes: Type.Integer({ minimum: 2_097_152, maximum: 1_073_741_824, multipleOf: 4096, default: 16_777_216, description: 'Size of each file of a new ledger, in bytes. Small files are numerous; large ones make pruning free space in large steps.' }),
  }, { ...closed, default: {} }),
  snapshots: Type.Object({
    joinBehindBlocks: Type.Optional(Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER, description: 'Download a peer\'s snapshot instead of replaying when it is this many blocks ahead. If unset, 500 applies, and a node that keeps all blocks downloads only while it has under a tenth of the chain. Set it if the node does not catch up.' })),
  }, { ...closed, default: {} }),
  prune: Type.Object({
    keepBlocks: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER, default: 0, description: 'Number of recent blocks to keep with their receipts. Older ones are deleted once a verified snapshot covers them. 0 keeps all, which at least one member should do.' }),
  }, { ...closed, default: {} }),
  vault: Type.Object({
    bytesMax: Type.Integer({ minimum: 1_048_576, maximum: Number.MAX_SAFE_INTEGER, default: 17_592_186_044_416, description: 'Maximum ciphertext stored, in bytes. The default is 16 TiB. A full vault refuses uploads and never evicts. On a disk, it also stops at 512 MiB free.' }),
    driver: Type.Optional(Type.Enum(['disk', 's3'], { description: 'Where ciphertext is stored; without it, on the disk. Change it only after `stele vault move`. See [S3 storage](../operators/storage.md).' })),
    s3: Type.Optional(s3Schema),
  }, { ...closed, default: {} }),
  backup: Type.Optional(backupSchema),
  log: Type.Object({
    level: Type.Enum(['debug', 'info', 'warn', 'error'], { default: 'info', description: 'Lowest level that is logged.' }),
  }, { ...closed, default: {} }),
}, closed)
export type Config = Static<typeof configSchema>

const compiled = Compile(configSchema)

/**
 * Reads, completes and checks a configuration file. Paths in the result are absolute; the result is frozen.
 * Throws `CONFIG_UNREADABLE`, `CONFIG_SYNTAX` or `CONFIG_INVALID` naming key, line and rule.
 */
export function loadConfig(path: string): Config {
  return parseConfig(readText(path), path)
}

export function parseConfig(text: string, path: string): Config {
  const config = parseYaml(configSchema, compiled, text, path)
  if (config.passphraseCommand !== undefined) config.passphraseCommand = configuredCommand(path, 'passphrase', config.passphraseCommand, config.passphraseFile)
  return deepFreeze(withAbsolutePaths(config, dirname(resolve(path))))
}

function withAbsolutePaths(config: Config, base: string): Config {
  const absolute = (path: string): string => (isAbsolute(path) ? path : resolve(base, path))
  const withTls = <T extends { tls?: object }>(listener: T): T => (listener.tls === undefined ? listener : { ...listener, tls: resolveFiles(listener.tls, absolute) })
  return {
    ...config, genesis: absolute(config.genesis), dataDir: absolute(config.dataDir), keystore: absolute(config.keystore),
    rpc: withTls(config.rpc), admin: withTls(config.admin),
    ...(config.statusTokenFile !== undefined && { statusTokenFile: absolute(config.statusTokenFile) }),
    ...(config.vault.s3?.credentialsFile !== undefined && { vault: { ...config.vault, s3: { ...config.vault.s3, credentialsFile: absolute(config.vault.s3.credentialsFile) } } }),
    ...(config.backup && { backup: resolveBackup(config.backup, absolute) }),
    p2p: config.p2p.peers === undefined ? config.p2p : { ...config.p2p, peers: absolute(config.p2p.peers) },
    ...(config.passphraseFile === undefined ? {} : { passphraseFile: absolute(config.passphraseFile) }),
  }
}
