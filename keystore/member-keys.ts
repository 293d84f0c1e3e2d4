import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { nodeCertificationBytes } from '../primitives/genesis.ts'
import type { GenesisMember } from '../primitives/genesis.ts'
import { createSigner } from '../primitives/signature.ts'
import { sealPublicKey } from '../privacy/seal.ts'
import type { KdfParameters } from './format.ts'
import { rpcSettings } from './rpc-settings.ts'
import { newSeed, signPublicKey, writeKeys } from './keys.ts'

export type KeyPassphrases = Readonly<Record<'governance' | 'operator' | 'node', string>>

/** One passphrase stands for all three. */
export const eachPassphrase = (given: string | KeyPassphrases): KeyPassphrases => (typeof given === 'string' ? { governance: given, operator: given, node: given } : given)

export interface MemberKeysPlan {
  /** Holds the key files afterwards; must exist. */
  readonly folder: string
  /** The member's place in genesis, from 1, and its node's id. */
  readonly member: number
  readonly node: number
  readonly name: string
  /** Multiaddresses at which the other nodes dial this one. */
  readonly addresses: readonly string[]
  readonly passphrase: string | KeyPassphrases
  readonly cost?: KdfParameters
}

/**
 * Makes the keys of one institution and its node: `governance.json` (offline: it certifies the node), `operator.json` (signs the institution's transactions) and `node.json`
 * (transport and attestation), each encrypted under its passphrase. Returns what genesis holds of it: public keys and the certified node. Throws `KEYSTORE_EXISTS`.
 */
export async function createMemberKeys({ folder, member, node, name, addresses, passphrase, cost }: MemberKeysPlan): Promise<GenesisMember> {
  const of = eachPassphrase(passphrase)
  const governance = { governance: newSeed() }
  const operator = { sign: newSeed(), seal: newSeed() }
  const keys = { transport: newSeed(), attestation: newSeed() }
  await writeKeys(join(folder, 'governance.json'), 'governance', governance, of.governance, cost)
  await Promise.all([writeKeys(join(folder, 'operator.json'), 'operator', operator, of.operator, cost), writeKeys(join(folder, 'node.json'), 'node', keys, of.node, cost)])
  const publicKeys = { transportKey: signPublicKey(keys.transport), attestationKey: signPublicKey(keys.attestation) }
  const certification = createSigner(governance.governance).sign(nodeCertificationBytes({ member, node, ...publicKeys }))
  return {
    member, name, governanceKey: signPublicKey(governance.governance), operatorKey: signPublicKey(operator.sign), operatorSealKey: sealPublicKey(operator.seal),
    nodes: [{ node, ...publicKeys, addresses: [...addresses], certification }],
  }
}

/** What the configuration files of one institution's node and custodian are written from. Paths as they shall stand in the files. */
export interface MemberConfigPlan {
  readonly folder: string
  readonly member: number
  readonly node: number
  readonly genesis: string
  readonly passphraseFile?: string
  /** Takes the place of `passphraseFile` in the node's or the custodian's configuration. */
  readonly passphraseFiles?: { readonly node?: string | undefined; readonly operator?: string | undefined }
  readonly listen: readonly string[]
  readonly rpc: { readonly host: string; readonly port: number }
  /** The name in the node's certificate. With it, RPC is served with TLS. */
  readonly rpcName?: string | undefined
  readonly admin: { readonly host: string; readonly port: number }
  /** The custodian's health and metrics port, on loopback. */
  readonly custodianPort?: number | undefined
  /** Serves the methods of the JSON-RPC specification's examples: development networks only. */
  readonly specificationExamples?: boolean
  /** For a node that joins a running chain: where its file of peers is. */
  readonly peers?: string
}

/** Where a node listens that others dial at these addresses, /ip4/203.0.113.5/tcp/9000 and the like: on all interfaces, or on the loopback one alone; every port once, since it cannot be opened twice. */
export function listenAddresses(addresses: readonly string[]): string[] {
  const everywhere = (address: string): string => `/${/^\/(?:ip|dns)6\//i.test(address) ? 'ip6/::' : 'ip4/0.0.0.0'}/tcp/${address.split('/')[4]!}`
  const isLoopback = (address: string): boolean => address.startsWith('/ip4/127.')
  const open = new Set(addresses.filter((address) => !isLoopback(address)).map(everywhere))
  return [...new Set([...open, ...addresses.filter((address) => isLoopback(address) && !open.has(everywhere(address)))])]
}

/** Writes `config.yaml` and `custodian.yaml`; returns their paths. Never overwrites: `EEXIST`. */
export function writeMemberConfigs({ folder, member, node, genesis, passphraseFile, passphraseFiles, listen, rpc, rpcName, admin, custodianPort, specificationExamples, peers }: MemberConfigPlan): { readonly config: string; readonly custodian: string } {
  const passphrase = (file = passphraseFile): object => (file === undefined ? {} : { passphraseFile: file })
  const config = join(folder, 'config.yaml')
  const custodian = join(folder, 'custodian.yaml')
  const { listener, url, token } = rpcSettings(folder, rpc, rpcName)
  writeFileSync(config, stringify({
    version: 1, node, genesis, dataDir: 'data', keystore: 'node.json', ...passphrase(passphraseFiles?.node), ...token,
    p2p: { listen: [...listen], ...(peers === undefined ? {} : { peers }) }, rpc: { ...listener, ...(specificationExamples === true && { specificationExamples }) }, admin,
  }), { flag: 'wx' })
  writeFileSync(custodian, stringify({ version: 1, member, genesis, rpc: url, ...token, operator: 'operator.json', ...passphrase(passphraseFiles?.operator), dataDir: 'custodian', ...(custodianPort !== undefined && { admin: { port: custodianPort } }) }), { flag: 'wx' })
  return { config, custodian }
}

export function makePrivateFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
}
