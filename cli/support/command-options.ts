import { InvalidArgumentError } from 'commander'
import { equalBytes, maybeFromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { checkAccount } from '../../client/actions/check-account.ts'
import { chainFromGenesis, fetchChain } from '../../client/chain.ts'
import type { Chain } from '../../client/chain.ts'
import { createClient, withTransport } from '../../client/create-client.ts'
import type { Client } from '../../client/create-client.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { nodeTransports } from '../../institution/core/node-transports.ts'
import type { Wallet } from '../../client/wallet.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { fillAddressBook, newAddressBook } from './contexts/announced.ts'
import { say } from './output.ts'
import { keyPassphrase, type PassphraseSettings } from '../../keystore/key-passphrase.ts'
import { readPassphrase } from '../../keystore/passphrase.ts'
import { changeWallet, openWallet } from '../../keystore/wallet-store.ts'

export const DEFAULT_RPC = 'http://127.0.0.1:8545'

/** Options of every command that talks to nodes. */
export interface NodeOptions { readonly rpc: readonly string[]; readonly genesis?: string; readonly json?: boolean }
/** Options of a command that a person gives. */
export interface PersonOptions extends NodeOptions { readonly wallet: string; readonly passphraseFile?: string; readonly relation: number; /** False for the default of `--relation`, which skips accounts without a chart. */ readonly isRelationTyped?: boolean; readonly addsAnnounced?: boolean; readonly anonymous?: boolean }

/** Options of a command on a wallet that works without nodes and does more with them. */
export interface OptionalNodeOptions { readonly rpc?: readonly string[]; readonly genesis?: string }

/** A client that signs nothing, when any of the options was given. */
export async function openNodesIfNamed({ rpc, genesis }: OptionalNodeOptions): Promise<Client | undefined> {
  return rpc === undefined && genesis === undefined ? undefined : openNodes({ rpc: rpc ?? [DEFAULT_RPC], ...(genesis !== undefined && { genesis }) })
}

export function integer(min: number, max: number): (value: string) => number {
  return (value) => {
    const number = Number(value)
    if (!Number.isInteger(number) || number < min || number > max) throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`)
    return number
  }
}

/** Bytes as lower-case hex, of exactly that length. */
export function hexBytes(length: number): (value: string) => Uint8Array {
  return (value) => {
    const bytes = maybeFromHex(value)
    if (bytes?.length !== length) throw new InvalidArgumentError(`Expected ${length} bytes in lower-case hex (${2 * length} digits).`)
    return bytes
  }
}

/** Collects a repeatable option. */
export const collect = <T>(parse: (value: string) => T) => (value: string, before: readonly T[] = []): T[] => [...before, parse(value)]

/** A client that signs nothing. Says it when the chain is taken from the node instead of from a file. */
export async function openNodes({ rpc, genesis }: NodeOptions): Promise<Client> {
  const transport = fallback(nodeTransports(rpc))
  const chain: Chain = genesis === undefined ? await fetchChain(transport) : chainFromGenesis(readGenesis(genesis))
  if (genesis === undefined) say('note: trusting the node\'s copy of the genesis file; give --genesis FILE to verify against your own')
  return createClient({ transport, chain })
}

export async function passphraseOf(file: string | undefined): Promise<string> {
  return readPassphrase({ ...(file === undefined ? {} : { file }), environment: process.env, terminal: { input: process.stdin, output: process.stderr } })
}

export const operatorPassphrase = (config: PassphraseSettings): Promise<string> => keyPassphrase('operator', config)

/** By a command's options object: resolving names and running the command share one prompt. */
const unlocked = new WeakMap<object, { readonly wallet: Wallet; readonly passphrase: string }>()
const institutionPassphrases = new WeakMap<object, string>()

export async function unlockWallet(options: Pick<PersonOptions, 'wallet' | 'passphraseFile'>): Promise<{ readonly wallet: Wallet; readonly passphrase: string }> {
  if (!unlocked.has(options)) {
    const passphrase = await passphraseOf(options.passphraseFile)
    unlocked.set(options, { passphrase, wallet: await openWallet(options.wallet, passphrase) })
  }
  return unlocked.get(options)!
}

export interface Person {
  readonly client: Client
  readonly wallet: Wallet
  readonly relation: number
  /** Adds to the wallet file what tags of the relation mean. */
  remember(meanings: readonly TagMeaning[], relation?: number): Promise<void>
  /** Changes the wallet file, and `wallet` with it. */
  change(change: (wallet: Wallet) => void): Promise<void>
  /** Removes the relation's tag key and meanings from the wallet file. */
  eraseTagKey(relation?: number): Promise<void>
}

/** Throws `CLIENT_CHAIN_MISMATCH` for a wallet of another chain. */
export function mustBeOf(chain: Chain, wallet: Wallet): void {
  if (!equalBytes(wallet.chain, chain.id)) throw new SteleError({ code: 'CLIENT_CHAIN_MISMATCH', message: 'the wallet belongs to another chain', details: { wallet: toHex(wallet.chain), nodes: toHex(chain.id) } })
}

/** A client that signs as the account of the wallet's relation. Throws `CLIENT_CHAIN_MISMATCH`, `CLIENT_WALLET_INVALID`. */
export function signingAs({ transport, chain }: Client, wallet: Wallet, relation: number): Client {
  mustBeOf(chain, wallet)
  return createClient({ transport, chain, account: wallet.account(relation) })
}

/** Has the ledger prove the account of a relation, and says so when it has got further keys since: they may be a thief's. Throws as `checkAccount`. */
export async function proveAccount(client: Client, wallet: Wallet, relation: number): Promise<void> {
  const { laterKeys } = await checkAccount(client, wallet, relation)
  if (laterKeys > 0) say(`note: keys were added to this account after enrolment (${laterKeys}). List them with \`stele wallet show --genesis FILE --rpc URL\`. If one is not yours, ask the institution to suspend the account`)
}

/**
 * Opens a wallet for the chain of the nodes; the client signs as the account of the relation. The first time, the ledger must prove that the account was enrolled with the wallet's keys alone. Throws KEYSTORE_*, CLIENT_*.
 */
export async function openPerson(options: PersonOptions): Promise<Person> {
  const nodes = await openNodes(options)
  const { wallet, passphrase } = await unlockWallet(options)
  const firstOwn = wallet.relations.find(({ acting }) => !acting)?.index ?? 0
  const relation = options.isRelationTyped ? options.relation : options.relation || firstOwn
  const book = newAddressBook(nodes)
  const client = signingAs(withTransport(nodes, book.transport(nodes.transport.nodes(), fallback)), wallet, relation)
  if (options.addsAnnounced === true) await fillAddressBook(book, client, options)
  if (wallet.relations[relation]?.accountChecked !== true) {
    await proveAccount(client, wallet, relation)
    const { id } = wallet.account(relation)
    await changeWallet(options.wallet, passphrase, (now) => { if (equalBytes(now.account(relation).id, id)) now.setAccount(relation, id, { checked: true }) })
      .catch(() => say('note: the wallet file cannot be written, so its account will be verified again next time'))
  }
  return {
    client, wallet, relation,
    change: (change) => changeWallet(options.wallet, passphrase, change).then(() => change(wallet)),
    eraseTagKey: (index = relation) => changeWallet(options.wallet, passphrase, (now) => now.eraseTagKey(index)),
    remember: async (meanings, index = relation) => {
      if (meanings.length > 0) await changeWallet(options.wallet, passphrase, (now) => { for (const meaning of meanings) now.tags(index).add(meaning) })
    },
  }
}

/** Opens an institution's side: operator keys and the door to its custodian. */
export async function openDesk(options: { readonly config: string; readonly rpc: readonly string[]; readonly addsAnnounced?: boolean }): Promise<Institution> {
  // Only here: checking a configuration loads some seven hundred modules.
  const { loadCustodianConfig } = await import('../../custodian-api/config/config.ts')
  const config = loadCustodianConfig(options.config)
  const passphrase = institutionPassphrases.get(options) ?? await operatorPassphrase(config)
  institutionPassphrases.set(options, passphrase)
  if (config.rpcTls?.ca !== undefined) {
    // Calls to the institution's own portal use the default `fetch`.
    const [tls, { parseCertificates }] = await Promise.all([import('node:tls'), import('../../host/tls.ts')])
    tls.setDefaultCACertificates([...tls.getCACertificates(), ...parseCertificates(config.rpcTls.ca).map(String)])
  }
  const institution = await openInstitution(config, passphrase, options.rpc)
  if (options.addsAnnounced === true) await fillAddressBook(institution.addresses!, institution.client)
  return institution
}

/** The passphrase with which `openDesk` opened the operator key for these options. */
export function institutionPassphrase(options: object): string {
  return institutionPassphrases.get(options)!
}
