import { existsSync, writeFileSync } from 'node:fs'
import type { Command } from 'commander'
import { getAccountRow } from '../../client/actions/check-account.ts'
import type { Client } from '../../client/create-client.ts'
import { createWallet } from '../../client/wallet.ts'
import type { Wallet } from '../../client/wallet.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { cardOf } from '../../institution/card-file.ts'
import { hexBytes, integer, mustBeOf, nodeOptions, openNodes, openNodesIfNamed, optionalNodeOptions, passphraseOf, proveAccount, signingAs } from '../support/command-options.ts'
import type { NodeOptions, OptionalNodeOptions } from '../support/command-options.ts'
import { print, printJson, say, table } from '../support/output.ts'
import { changeWallet, openWallet, saveWallet } from '../../keystore/wallet-store.ts'

interface WalletOptions { readonly wallet: string; readonly passphraseFile?: string; readonly json?: boolean }

export function register(program: Command): void {
  const wallet = program.command('wallet').description('a person\'s keys: one account for each institution, so that no two institutions see a common one').addHelpText('after', `
Examples:
  stele wallet new --wallet ana.json --member 1 --card ana.card --genesis genesis.json
  stele wallet enrolled --wallet ana.json --account HEX
  stele wallet show --wallet ana.json`)
  nodeOptions(wallet.command('new')
    .description('make a wallet, or begin a further relation in one, and write the card that the institution enrols')
    .requiredOption('--wallet <file>', 'wallet file, made when it is not there')
    .requiredOption('--member <n>', 'number of the institution', integer(1, 0xffffffff))
    .requiredOption('--card <file>', 'where the card goes: public keys, and the tag key that only the two share')
    .option('--passphrase-file <file>', 'file that opens the wallet; else STELE_PASSPHRASE, else a prompt'))
    .addHelpText('after', `
Examples:
  stele wallet new --wallet ana.json --member 1 --card ana.card --genesis genesis.json
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card
  stele wallet enrolled --wallet ana.json --account HEX`)
    .action(create)
  wallet.command('card')
    .description('write the card of a relation again, for an institution that has lost the tag key; it makes no new account')
    .requiredOption('--wallet <file>', 'wallet file')
    .requiredOption('--card <file>', 'where the card goes')
    .requiredOption('--relation <n>', 'which relation, as `stele wallet show` lists them', integer(0, 1023))
    .option('--passphrase-file <file>', 'file that opens the wallet; else STELE_PASSPHRASE, else a prompt')
    .addHelpText('after', `
Examples:
  stele wallet card --wallet ana.json --relation 0 --card ana.card
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card`)
    .action(writeAgain)
  optionalNodeOptions(wallet.command('enrolled')
    .description('note the account that the institution has enrolled; the ledger must prove that it was enrolled with the keys of this wallet alone, now or at its first use')
    .requiredOption('--wallet <file>', 'wallet file')
    .requiredOption('--account <hex>', 'the account', hexBytes(32))
    .option('--relation <n>', 'which relation; else the one that has no account', integer(0, 1023))
    .option('--passphrase-file <file>', 'file that opens the wallet; else STELE_PASSPHRASE, else a prompt'), 'the account is checked now')
    .addHelpText('after', `
Examples:
  stele wallet enrolled --wallet ana.json --account HEX
  stele wallet enrolled --wallet ana.json --account HEX --genesis genesis.json --rpc http://127.0.0.1:8500`)
    .action(enrolled)
  optionalNodeOptions(wallet.command('show')
    .description('list relations and accounts; no secret is shown')
    .requiredOption('--wallet <file>', 'wallet file')
    .option('--passphrase-file <file>', 'file that opens the wallet; else STELE_PASSPHRASE, else a prompt')
    .option('--json', 'print JSON'), 'the keys that the ledger has for each account are listed too')
    .addHelpText('after', `
Examples:
  stele wallet show --wallet ana.json --passphrase-file ana.pass
  stele wallet show --wallet ana.json --genesis genesis.json --rpc http://127.0.0.1:8500     has somebody added a key?`)
    .action(show)
}

async function enrolled({ wallet: path, account, relation: asked, passphraseFile, ...named }: WalletOptions & OptionalNodeOptions & { account: Uint8Array; relation?: number }): Promise<void> {
  const nodes = await openNodesIfNamed(named)
  const passphrase = await passphraseOf(passphraseFile)
  const copy = await openWallet(path, passphrase)
  const relation = asked ?? relationOf(copy, account)
  if (nodes !== undefined) {
    // On a copy: an account that was enrolled with another key never gets into the file.
    copy.setAccount(relation, account)
    await proveAccount(signingAs(nodes, copy, relation), copy, relation)
  }
  await changeWallet(path, passphrase, (opened) => opened.setAccount(relation, account, { checked: nodes !== undefined }))
  print(`relation ${relation} acts as ${toHex(account)}`)
}

/** The relation that has the account already, else the only one that has none. */
function relationOf({ relations }: Wallet, account: Uint8Array): number {
  const known = relations.find((each) => each.account !== undefined && equalBytes(each.account, account))
  const waiting = relations.filter((each) => each.account === undefined)
  const [found, another] = known === undefined ? waiting : [known]
  if (found === undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: 'every relation has an account; name the one to correct with --relation, or begin another with `stele wallet new`' })
  if (another !== undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: 'several relations have no account; name the one of the institution that told it with --relation', details: { waiting: waiting.map(({ index, member }) => ({ relation: index, member })) } })
  return found.index
}

async function show({ wallet: path, passphraseFile, json, ...named }: WalletOptions & OptionalNodeOptions): Promise<void> {
  const nodes = await openNodesIfNamed(named)
  const wallet = await openWallet(path, await passphraseOf(passphraseFile))
  const rows = wallet.relations.map(({ index, member, account, tagKey }) => ({ relation: index, member, account: account === undefined ? null : toHex(account), tagKey: tagKey !== undefined }))
  const keys = nodes === undefined ? undefined : await ledgerKeys(nodes, wallet)
  if (json === true) return printJson({ chain: toHex(wallet.chain), relations: rows, ...(keys && { keys }) })
  print(table([['RELATION', 'MEMBER', 'ACCOUNT', 'TAGS'], ...rows.map((row) => [String(row.relation), String(row.member), row.account ?? 'not enrolled', row.tagKey ? 'readable' : 'erased'])]))
  if (keys !== undefined) print(`\n${table([['RELATION', 'KEY', 'SINCE BLOCK', 'WHOSE', 'PUBLIC KEY'], ...keys.map((key) => [String(key.relation), key.kind, String(key.from), key.own ? 'this wallet' : 'ANOTHER', key.key])])}`)
}

interface LedgerKey { readonly relation: number; readonly kind: 'sign' | 'seal'; readonly key: string; readonly from: number; readonly own: boolean }

/** The keys that the ledger proves for the wallet's accounts: who has one of them acts as the person, or reads what is sealed to them. */
async function ledgerKeys(nodes: Client, wallet: Wallet): Promise<LedgerKey[]> {
  const known = wallet.relations.filter(({ account }) => account !== undefined)
  return (await Promise.all(known.map(async ({ index: relation }) => {
    const { signer, sealKeys } = wallet.keys(relation)
    const row = await getAccountRow(signingAs(nodes, wallet, relation))
    const listed = (kind: LedgerKey['kind'], own: Uint8Array, keys: readonly { readonly key: Uint8Array; readonly from: bigint }[] = []): LedgerKey[] => keys.map(({ key, from }) => ({ relation, kind, key: toHex(key), from: Number(from), own: equalBytes(key, own) }))
    return [...listed('sign', ed25519KeyId(signer.publicKey), row?.signKeys), ...listed('seal', sealKeys.publicKey, row?.sealKeys)]
  }))).flat()
}

async function writeAgain({ wallet: path, relation, card, passphraseFile }: WalletOptions & { relation: number; card: string }): Promise<void> {
  const { mustBeWritable } = await import('../../host/files.ts')
  mustBeWritable(card)
  const wallet = await openWallet(path, await passphraseOf(passphraseFile))
  writeFileSync(card, cardOf(wallet, relation), { mode: 0o600, flag: 'wx' })
  const { member, account } = wallet.relations[relation]!
  if (account === undefined) say('note: the wallet knows no account of this relation, so the card can become a new one; note it first with `stele wallet enrolled`')
  print(`take ${card} to member ${member} and delete it afterwards`)
}

async function create({ wallet: path, member, card, passphraseFile, ...nodes }: NodeOptions & WalletOptions & { member: number; card: string }): Promise<void> {
  const [{ mustBeWritable }, { readNewPassphrase }] = await Promise.all([import('../../host/files.ts'), import('../../keystore/new-passphrase.ts')])
  mustBeWritable(card)
  // A wallet that is there has its chain and needs no node; but who names another one would get an account that the wallet cannot use.
  const named = nodes.genesis === undefined ? undefined : await openNodes(nodes)
  const passphrase = await (existsSync(path) ? passphraseOf(passphraseFile) : readNewPassphrase(passphraseFile))
  const begin = (wallet: Wallet) => {
    if (named !== undefined) mustBeOf(named.chain, wallet)
    const { index } = wallet.addRelation(member)
    return { index, text: cardOf(wallet, index) }
  }
  const make = async () => {
    const wallet = createWallet({ chain: (named ?? await openNodes(nodes)).chain.id })
    const begun = begin(wallet)
    await saveWallet(path, wallet, passphrase)
    return begun
  }
  const { index, text } = await changeWallet(path, passphrase, begin).catch((error: unknown) => {
    if (errorCode(error) === 'KEYSTORE_NOT_FOUND') return make()
    throw error
  })
  writeFileSync(card, text, { mode: 0o600, flag: 'wx' })
  if (index > 0) say(`copy ${path} again: earlier copies lack this relation, and nothing else brings its keys back`)
  if (nodes.json === true) printJson({ wallet: path, relation: index, card })
  else print(`relation ${index} with member ${member}; take ${card} to the institution and delete it afterwards`)
}
