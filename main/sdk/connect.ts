/** Lets a program act as a person or an institution of a saved context, as `--as` does for a command. */
import {
  actorOf,
  findContext,
  readContexts,
  type Context,
} from '../../cli/support/contexts/context-file.ts'
import { checkAccount } from '../../client/actions/check-account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient, type Client } from '../../client/create-client.ts'
import { clientError } from '../../client/errors.ts'
import { fallback } from '../../client/transports/fallback.ts'
import type { Wallet } from '../../client/wallet.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { openInstitution, type Institution } from '../../institution/core/institution.ts'
import { nodeTransports } from '../../institution/core/node-transports.ts'
import { keyPassphrase } from '../../keystore/key-passphrase.ts'
import { readPassphrase } from '../../keystore/passphrase.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'

export interface ConnectOptions {
  /** The name of a saved context. Default: the current one. */
  readonly context?: string
  /** Default: the passphrase that the context or configuration names, then `STELE_PASSPHRASE`. */
  readonly passphrase?: string
}

export interface ConnectedPerson {
  /** Signs as `account`. */
  readonly client: Client
  /** The id of the wallet's first own account. */
  readonly account: Uint8Array
  readonly wallet: Wallet
}

function requireContext(name: string | undefined): Context {
  const context = findContext(readContexts(), name)
  if (context !== undefined) return context
  const message = 'there is no current context; start `stele up`, or run `stele context set`'
  throw new SteleError({ code: 'USAGE_CONTEXT', message })
}

/** Opens an institution's operator key and connections. Call `close` on the result at the end. */
export async function connectInstitution(
  name: string,
  options: ConnectOptions = {},
): Promise<Institution> {
  const context = requireContext(options.context)
  const saved = actorOf(context.institutions, name, context, 'institution')!
  const config = loadCustodianConfig(saved.config)
  const passphrase = options.passphrase ?? (await keyPassphrase('operator', config))
  return openInstitution(config, passphrase, context.rpc)
}

/** Opens a person's wallet, and checks that its account was enrolled with the wallet's keys alone. */
export async function connectPerson(
  name: string,
  options: ConnectOptions = {},
): Promise<ConnectedPerson> {
  const context = requireContext(options.context)
  const saved = actorOf(context.people, name, context, 'person')!
  const source =
    saved.passphraseFile === null ? { environment: process.env } : { file: saved.passphraseFile }
  const passphrase = options.passphrase ?? (await readPassphrase(source))
  const wallet = await openWallet(saved.wallet, passphrase)
  const chain = chainFromGenesis(readGenesis(context.genesis))
  if (!equalBytes(wallet.chain, chain.id)) throw clientError('CLIENT_CHAIN_MISMATCH')

  const relation = wallet.relations.find(({ acting }) => !acting)?.index ?? 0
  const account = wallet.account(relation)
  const client = createClient({ chain, account, transport: fallback(nodeTransports(context.rpc)) })
  await checkAccount(client, wallet, relation)
  return { client, account: account.id, wallet }
}
