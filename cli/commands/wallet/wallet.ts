import { existsSync, writeFileSync } from 'node:fs'
import type { Command } from 'commander'
import { getAccountRow } from '../../../client/actions/check-account.ts'
import type { Client } from '../../../client/create-client.ts'
import { createWallet } from '../../../client/wallet.ts'
import type { Wallet } from '../../../client/wallet.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { cardOf } from '../../../institution/enrolment/card-file.ts'
import { hexBytes, integer, mustBeOf, openNodes, openNodesIfNamed, passphraseOf, proveAccount, signingAs } from '../../support/command-options.ts'
import { nodeOptions, optionalNodeOptions } from '../../support/options/network-options.ts'
import type { NodeOptions, OptionalNodeOptions } from '../../support/command-options.ts'
import { print, printJson, say, suggest, table } from '../../support/output.ts'
import { changeWallet, openWallet, saveWallet } from '../../../keystore/wallet-store.ts'
import { memberNumber } from '../../support/names/references.ts'
import { registerMerges } from './merges.ts'
import { registerName } from './name.ts'
import { registerRecover } from './recover.ts'
import { registerReview } from './review.ts'

interface WalletOptions { readonly wallet: string; readonly passphraseFile?: string; readonly json?: boolean }

export function register(program: Command): void {
  const wallet = program.command('wallet').description('create and inspect the encrypted file that holds a person\'s keys (clinicians need one too)').addHelpText('after', `
Examples:
  stele wallet new --wallet ana.json --member 1 --card ana.card --genesis genesis.json
  stele wallet enrolled --wallet ana.json --account HEX
  stele wallet show --wallet ana.json

A wallet has a separate account for each institution, so that institutions share no identifier for
the person. Each of these entries is called a relation. Relations are numbered from 0.`)
  nodeOptions(wallet.command('new')
    .description('create a wallet, or add an institution to one, and write an enrolment card for that institution')
    .requiredOption('--wallet <file>', 'wallet file; created if it does not exist')
    .requiredOption('--member <member>', 'the institution\'s name or number, from `stele member list`', memberNumber)
    .requiredOption('--card <file>', 'enrolment card to write; it contains your public keys and a secret (the tag key) for that institution only')
    .option('--passphrase-file <file>', 'file containing the wallet\'s passphrase (default: STELE_PASSPHRASE, or a prompt)'))
    .addHelpText('after', `
Examples:
  stele wallet new --wallet ana.json --member 1 --card ana.card --genesis genesis.json
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card
  stele wallet enrolled --wallet ana.json --account HEX`)
    .action(create)
  wallet.command('card')
    .description('write an enrolment card again, for an institution that lost your tag key; this creates no new account')
    .requiredOption('--wallet <file>', 'wallet file')
    .requiredOption('--card <file>', 'enrolment card to write')
    .requiredOption('--relation <n>', 'wallet entry, by its number in the RELATION column of `stele wallet show`', integer(0, 1023))
    .option('--passphrase-file <file>', 'file containing the wallet\'s passphrase (default: STELE_PASSPHRASE, or a prompt)')
    .addHelpText('after', `
Examples:
  stele wallet card --wallet ana.json --relation 0 --card ana.card
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card`)
    .action(writeAgain)
  optionalNodeOptions(wallet.command('enrolled')
    .description('save the account id that the institution gave you; now or on first use, the ledger must prove that the account was enrolled with only this wallet\'s keys')
    .requiredOption('--wallet <file>', 'wallet file')
    .requiredOption('--account <hex>', 'account id, as printed by `stele identity enrol`', hexBytes(32))
    .option('--relation <n>', 'wallet entry to save it in, from `stele wallet show` (default: the one that has no account yet)', integer(0, 1023))
    .option('--passphrase-file <file>', 'file containing the wallet\'s passphrase (default: STELE_PASSPHRASE, or a prompt)'), 'the account is verified now instead of on first use')
    .addHelpText('after', `
Examples:
  stele wallet enrolled --wallet ana.json --account HEX
  stele wallet enrolled --wallet ana.json --account HEX --genesis genesis.json --rpc http://127.0.0.1:8500`)
    .action(enrolled)
  optionalNodeOptions(wallet.command('show')
    .description('list the wallet\'s institutions and accounts; shows no secrets')
    .option('--wallet <file>', 'wallet file (default: from the context)')
    .option('--passphrase-file <file>', 'file containing the wallet\'s passphrase (default: STELE_PASSPHRASE, or a prompt)')
    .option('--json', 'print JSON'), 'each account\'s keys on the ledger are listed too', { actor: 'person' })
    .addHelpText('after', `
Examples:
  stele wallet show --wallet ana.json --passphrase-file ana.pass
  stele wallet show --wallet ana.json --genesis genesis.json --rpc http://127.0.0.1:8500

Use the second form to check whether someone has added a key to one of your accounts.`)
    .action(show)
  registerName(wallet)
  registerMerges(wallet)
  registerRecover(wallet)
  registerReview(wallet)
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
  print(`wallet now has account ${toHex(account)}`)
  if (relation > 0) say(`note: to use this account, add --relation ${relation} to your commands`)
}

/** The relation that has the account already, else the only one that has none. */
function relationOf({ relations }: Wallet, account: Uint8Array): number {
  const known = relations.find((each) => each.account !== undefined && equalBytes(each.account, account))
  const waiting = relations.filter((each) => each.account === undefined && !each.recovered)
  const [found, another] = known === undefined ? waiting : [known]
  if (found === undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: 'every entry of this wallet already has an account; to correct one, give its number with --relation, or add an institution with `stele wallet new`' })
  if (another !== undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: 'several entries of this wallet have no account yet; choose the enrolling institution\'s entry with --relation', details: { waiting: waiting.map(({ index, member }) => ({ relation: index, member })) } })
  return found.index
}

async function show({ wallet: path, passphraseFile, json, ...named }: WalletOptions & OptionalNodeOptions): Promise<void> {
  const nodes = await openNodesIfNamed(named)
  const wallet = await openWallet(path, await passphraseOf(passphraseFile))
  const rows = wallet.relations.map(({ index, member, account, tagKey, acting }) => ({ relation: index, member, account: account === undefined ? null : toHex(account), tagKey: tagKey !== undefined, ...(acting && { acting }) }))
  const keys = nodes === undefined ? undefined : await ledgerKeys(nodes, wallet)
  if (json === true) return printJson({ chain: toHex(wallet.chain), relations: rows, ...(wallet.holder && { holder: wallet.holder }), ...(keys && { keys }) })
  print(table([['RELATION', 'MEMBER', 'ACCOUNT', 'TAGS'], ...rows.map((row) => [String(row.relation), String(row.member), row.account ?? (wallet.relations[row.relation]!.recovered ? 'waiting for recovery' : 'not enrolled'), row.acting ? 'none: acts for others' : row.tagKey ? 'readable' : wallet.relations[row.relation]!.recovered ? 'missing' : 'erased'])]))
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
  const { mustBeWritable } = await import('../../../host/files.ts')
  mustBeWritable(card)
  const wallet = await openWallet(path, await passphraseOf(passphraseFile))
  writeFileSync(card, cardOf(wallet, relation), { mode: 0o600, flag: 'wx' })
  const { member, account } = wallet.relations[relation]!
  if (account === undefined) say('note: this wallet entry has no account id, so enrolling the card may create a new account; save the id first with `stele wallet enrolled`')
  print(`take ${card} to member ${member} and delete it afterwards`)
}

async function create({ wallet: path, member, card, passphraseFile, ...nodes }: NodeOptions & WalletOptions & { member: number; card: string }): Promise<void> {
  const [{ mustBeWritable }, { readNewPassphrase }] = await Promise.all([import('../../../host/files.ts'), import('../../../keystore/new-passphrase.ts')])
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
  if (index > 0) say(`back up ${path} again: earlier copies lack the new keys (relation ${index})`)
  if (nodes.json === true) printJson({ wallet: path, relation: index, card })
  else {
    print(`created keys for member ${member} in ${path}; take the card ${card} to that institution, then delete it`)
    suggest(`the institution enrols the card (stele identity enrol) and gives you an account id; save it with: stele wallet enrolled --wallet ${path} --account ID`)
  }
}
