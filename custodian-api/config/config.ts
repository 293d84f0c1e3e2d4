import { dirname, resolve } from 'node:path'
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { Compile } from 'typebox/compile'
import { adminSchema } from '../../host/admin-config.ts'
import { clientTlsSchema, resolveFiles } from '../../host/tls-config.ts'
import { deepFreeze, parseYaml, readText } from '../../host/yaml.ts'
import { configuredCommand } from '../../keystore/key-passphrase.ts'
import { SteleError } from '../../primitives/error.ts'
import { listenSchema, remoteSchema } from './link-config.ts'
import { announceSchema, checkAnnounce } from './announce-config.ts'
import { PACKS_PER_SECOND } from '../messages/repair-pace.ts'
import { checkSenders, sendersSchema } from './senders-config.ts'

/**
 * The configuration file of an institution's custodian; the commands that act for the institution read it too. Paths are relative to the file.
 * Descriptions say what gets worse at either end; docs/reference/configuration.md is made from this table.
 */
export const custodianConfigSchema = Type.Object({
  version: Type.Literal(1, { description: 'Format version of this file.' }),
  member: Type.Integer({ minimum: 1, maximum: 0xffffffff, description: 'The institution\'s member number.' }),
  genesis: Type.String({ minLength: 1, description: 'Path of the genesis file, the custodian\'s only trust anchor.' }),
  rpc: Type.String({ pattern: '^https?://', description: 'URL of the institution\'s own node. That node evaluates permits, so never use another institution\'s.' }),
  rpcTls: Type.Optional(clientTlsSchema),
  announce: Type.Optional(announceSchema),
  outageReads: Type.Optional(Type.String({ pattern: '^[0-9a-f]{128}$', description: 'The governance key\'s signature that turns on [reading in an outage](../operators/downtime.md), from `stele setup`. It counts only until the ledger has a choice.' })),
  statusTokenFile: Type.Optional(Type.String({ minLength: 1, description: 'The node\'s status token, if it has one. The gateway and commands send it to `rpc`.' })),
  operator: Type.String({ minLength: 1, description: 'Encrypted operator keys, mode 0600.' }),
  passphraseFile: Type.Optional(Type.String({ minLength: 1, description: 'One-line file with the operator key\'s passphrase. [Keys](../operators/keys.md#where-a-passphrase-comes-from) lists the other sources.' })),
  passphraseCommand: Type.Optional(Type.Array(Type.String(), { minItems: 1, maxItems: 64, description: 'A program and its arguments, in place of `passphraseFile`. It must print the passphrase within 30 seconds. No shell is used.' })),
  masterPassphraseFile: Type.Optional(Type.String({ minLength: 1, description: 'One-line file with a separate passphrase for the master key. Without it the operator passphrase is used, so importers can open every data key.' })),
  masterPassphraseCommand: Type.Optional(Type.Array(Type.String(), { minItems: 1, maxItems: 64, description: 'A program and its arguments, in place of `masterPassphraseFile`. It must print the passphrase within 30 seconds. No shell is used.' })),
  dataDir: Type.String({ minLength: 1, description: 'Folder for data keys, tag keys, patient details and the permit cursor. Only one process may use it. A backup of it keeps erased keys until a custodian is started on it.' }),
  keystore: Type.Optional(Type.String({ minLength: 1, description: 'Encrypted master key, created on the first start. Default: `dataDir` with `.key.json` appended.' })),
  socket: Type.Optional(Type.String({ minLength: 1, description: 'Unix socket for the institution\'s importers. Default: `custodian.sock` in `dataDir`.' })),
  socketAccess: Type.Enum(['owner', 'group'], { default: 'owner', description: 'Who may submit keys: the custodian\'s user, or also its group. For `group`, put `socket` outside `dataDir`, which only the owner can enter.' }),
  listen: Type.Optional(listenSchema),
  remote: Type.Optional(remoteSchema),
  waitMs: Type.Integer({ minimum: 100, maximum: 25_000, default: 20_000, description: 'Long-poll timeout for new permits, in ms. A low value polls more often; a high one detects a dead node later.' }),
  retryMs: Type.Integer({ minimum: 50, maximum: 60_000, default: 500, description: 'Delay before retrying a key release when too few members responded, in ms. A low value loads a struggling cluster; a high one delays readers.' }),
  repairPacksPerSecond: Type.Integer({ minimum: 1, maximum: 1_000, default: PACKS_PER_SECOND, description: 'How many packs get [fresh key shares](../operators/keys.md#repair) each second, at most. A low value leaves packs short of holders for longer; a high one slows reads and writes on every node.' }),
  senders: Type.Optional(sendersSchema),
  admin: Type.Optional(adminSchema),
  log: Type.Object({
    level: Type.Enum(['debug', 'info', 'warn', 'error'], { default: 'info', description: 'Lowest level that is logged.' }),
  }, { additionalProperties: false, default: {} }),
}, { additionalProperties: false })

type Parsed = Static<typeof custodianConfigSchema>
/** Absolute paths, defaults filled in, frozen. */
export type CustodianConfig = Omit<Parsed, 'keystore' | 'socket'> & { readonly keystore: string; readonly socket: string }

const compiled = Compile(custodianConfigSchema)

/** Reads and checks the file. Throws `CONFIG_UNREADABLE`, `CONFIG_SYNTAX` or `CONFIG_INVALID` naming key, line and rule. */
export function loadCustodianConfig(path: string): CustodianConfig {
  return parseCustodianConfig(readText(path), path)
}

export function parseCustodianConfig(text: string, path: string): CustodianConfig {
  const parsed = parseYaml<Parsed>(custodianConfigSchema, compiled, text, path)
  checkSenders(parsed.senders ?? [], path)
  for (const side of ['listen', 'remote'] as const) {
    if (parsed[side]?.urls?.some((url) => !URL.canParse(url))) throw new SteleError({ code: 'CONFIG_INVALID', message: `${side}.urls must have the form https://HOST:PORT`, details: { path, key: `${side}.urls` } })
  }
  for (const name of ['passphrase', 'masterPassphrase'] as const) {
    const command = parsed[`${name}Command`]
    if (command !== undefined) parsed[`${name}Command`] = configuredCommand(path, name, command, parsed[`${name}File`])
  }
  const at = (relative: string): string => resolve(dirname(resolve(path)), relative)
  const dataDir = at(parsed.dataDir)
  return deepFreeze({
    ...parsed, dataDir, genesis: at(parsed.genesis), operator: at(parsed.operator),
    ...(parsed.announce && { announce: checkAnnounce(parsed.announce, path, at) }),
    ...(parsed.rpcTls && { rpcTls: resolveFiles(parsed.rpcTls, at) }),
    ...(parsed.listen && { listen: { ...parsed.listen, tls: resolveFiles(parsed.listen.tls, at) } }),
    ...(parsed.remote && { remote: { ...parsed.remote, tls: resolveFiles(parsed.remote.tls, at) } }),
    ...(parsed.statusTokenFile !== undefined && { statusTokenFile: at(parsed.statusTokenFile) }),
    keystore: parsed.keystore === undefined ? `${dataDir}.key.json` : at(parsed.keystore),
    socket: parsed.socket === undefined ? resolve(dataDir, 'custodian.sock') : at(parsed.socket),
    ...(parsed.passphraseFile === undefined ? {} : { passphraseFile: at(parsed.passphraseFile) }),
    ...(parsed.masterPassphraseFile === undefined ? {} : { masterPassphraseFile: at(parsed.masterPassphraseFile) }),
  })
}
