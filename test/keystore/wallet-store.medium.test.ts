// Goal: what a person's wallet file holds is never lost by writing it: not by its size, and not by two commands at once.
import t from 'tap'
import { lstatSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { institutionAccount } from '../../client/account.ts'
import { enrolAccount } from '../../client/actions/identity.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { createWallet } from '../../client/wallet.ts'
import type { Wallet } from '../../client/wallet.ts'
import { sampleGenesis } from '../../docs/reference/spec/sample-chain.ts'
import { runCli } from '../../main/cli.ts'
import { openPerson } from '../../cli/support/command-options.ts'
import { writeGenesis } from '../../host/genesis-file.ts'
import { KEYSTORE_TEST_COST as cost, sealJson, writeKeystore } from '../../keystore/keystore.ts'
import { changeWallet, openWallet, saveWallet } from '../../keystore/wallet-store.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { accountRow } from '../../primitives/calls/identity.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'
import { takeLock } from '../../host/lock.ts'
import { FakeNode, seed, testGenesis } from '../client/fake-node.ts'
import { serveNode } from '../helpers/served-node.ts'
import '../helpers/home.ts'

t.setTimeout(290_000)

const newWallet = (): Wallet => {
  const wallet = createWallet({ chain: new Uint8Array(32) })
  wallet.addRelation(1)
  return wallet
}
const snomed = (i: number) => ({ kind: 'code', system: 'http://snomed.info/sct', value: String(100_000_000 + i) }) as const

t.test('a wallet with as many meanings as it may have opens again; a larger one leaves the good file alone', async (t) => {
  const path = join(t.testdir({}), 'ana.json')
  const wallet = newWallet()
  for (let i = 0; i < 100_000; i++) wallet.tags(0).add(snomed(i))
  await saveWallet(path, wallet, 'words', { cost })
  t.equal((await openWallet(path, 'words')).tags(0).meanings().length, 100_000)
  wallet.tags(0).add(snomed(100_000))
  const before = readFileSync(path)
  await t.rejects(saveWallet(path, wallet, 'words', { cost, replace: true }), { code: 'CLIENT_WALLET_INVALID', details: { field: 'relations[0].meanings' } })
  const huge = await sealJson('stele-wallet', {}, 'x'.repeat(33 * 1024 * 1024), 'words', cost)
  await t.rejects(writeKeystore(path, huge, { replace: true }), { code: 'KEYSTORE_MALFORMED', details: { path, bytes: huge.length } })
  t.ok(readFileSync(path).equals(before))
})

t.test('commands that change one wallet at once lose nothing of each other', async (t) => {
  const directory = t.testdir({ words: 'words' })
  const at = (name: string): string => join(directory, name)
  await saveWallet(at('ana.json'), newWallet(), 'words', { cost })
  const wallet = (...args: string[]): Promise<number> => runCli(['node', 'stele', 'wallet', ...args, '--wallet', at('ana.json'), '--passphrase-file', at('words')])
  const account = '07'.repeat(32)
  const [out, told] = [t.capture(process.stdout, 'write', () => true), t.capture(process.stderr, 'write', () => true)]
  const codes = await Promise.all([wallet('new', '--member', '2', '--card', at('2.card')), wallet('enrolled', '--account', account, '--relation', '0'), wallet('new', '--member', '3', '--card', at('3.card'))])
  out.restore()
  told.restore()
  t.same(codes, [0, 0, 0])
  t.equal(told().filter(({ args: [text] }) => String(text).includes('earlier copies lack the new keys')).length, 2)
  const { relations } = await openWallet(at('ana.json'), 'words')
  t.same(relations.map(({ member }) => member).sort(), [1, 2, 3])
  t.same(relations[0]?.account, fromHex(account))
})

t.test('what a consent has taught is added to the wallet as it is by then', async (t) => {
  const directory = t.testdir({ words: 'words' })
  const path = join(directory, 'ana.json')
  const genesis = sampleGenesis()
  writeGenesis(join(directory, 'genesis.json'), genesis)
  const made = createWallet({ chain: chainFromGenesis(genesis).id })
  made.addRelation(1)
  made.setAccount(0, new Uint8Array(32).fill(7), { checked: true })
  await saveWallet(path, made, 'words', { cost })
  const person = await openPerson({ wallet: path, passphraseFile: join(directory, 'words'), relation: 0, rpc: ['http://127.0.0.1:1'], genesis: join(directory, 'genesis.json') })
  // While the consent becomes final, another command begins a relation.
  const { tagKey } = await changeWallet(path, 'words', (wallet) => wallet.addRelation(2), { cost })
  await person.remember([snomed(1)])
  const after = await openWallet(path, 'words')
  t.same([after.relations[1]?.tagKey, after.tags(0).meanings()], [tagKey, [snomed(1)]])
  await person.client.transport.close()
})

t.test('a wallet that is not there is not locked, and one that another command holds is waited for', async (t) => {
  const directory = t.testdir()
  const path = join(directory, 'ana.json')
  await t.rejects(changeWallet(path, 'words', () => undefined), { code: 'KEYSTORE_NOT_FOUND' })
  t.same(readdirSync(directory), [])
  await saveWallet(path, newWallet(), 'words', { cost })
  const unlock = await takeLock(join(directory, '.ana.json.lock'))
  let changed = false
  const change = changeWallet(path, 'words', () => { changed = true }, { cost })
  await new Promise((resolve) => setTimeout(resolve, 120))
  t.notOk(changed)
  await unlock()
  await change
  t.ok(changed)
})

t.test('a wallet behind a symbolic link is changed where it lies, under one lock', async (t) => {
  const directory = t.testdir({ stick: {} })
  const [path, link] = [join(directory, 'stick', 'ana.json'), join(directory, 'ana.json')]
  await saveWallet(path, newWallet(), 'words', { cost })
  symlinkSync(path, link)
  await Promise.all([link, path].map((name, i) => changeWallet(name, 'words', (wallet) => wallet.addRelation(2 + i), { cost })))
  t.ok(lstatSync(link).isSymbolicLink())
  t.equal((await openWallet(path, 'words')).relations.length, 3)
})

t.test('an account that a wallet was told without a node is checked at its first use, and by `enrolled` and `show` when a node is named', async (t) => {
  const directory = t.testdir({ words: 'words' })
  const [path, genesis] = [join(directory, 'ana.json'), join(directory, 'genesis.json')]
  writeGenesis(genesis, testGenesis())
  const node = new FakeNode()
  const rpc = await serveNode(t, node)

  const chain = chainFromGenesis(testGenesis())
  const made = createWallet({ chain: chain.id })
  made.addRelation(1)
  const { account } = await enrolAccount(createClient({ transport: node, chain, account: institutionAccount(chain.id, 1, seed(1)) }), { kind: 'patient', keys: made.keys(0) })
  await saveWallet(path, made, 'words', { cost })
  const key = toHex(stateKeyOf({ kind: 'account', id: account }))
  const honest = node.rows.get(key)!
  const row = decode(accountRow, honest)
  const foreign = encode(accountRow, { ...row, sealKeys: row.sealKeys.map(({ from }) => ({ key: seed(9), from })) })
  const shared = encode(accountRow, { ...row, sealKeys: [...row.sealKeys, { key: seed(9), from: 5n }] })

  const wallet = async (...args: string[]): Promise<{ code: number; out: string }> => {
    const [out, error] = [t.capture(process.stdout, 'write', () => true), t.capture(process.stderr, 'write', () => true)]
    const code = await runCli(['node', 'stele', 'wallet', ...args, '--wallet', path, '--passphrase-file', join(directory, 'words')])
    error.restore()
    out.restore()
    return { code, out: [...out(), ...error()].map(({ args: [text] }) => String(text)).join('') }
  }
  const use = () => openPerson({ wallet: path, passphraseFile: join(directory, 'words'), relation: 0, rpc: [rpc], genesis })
  const nodes = ['--rpc', rpc, '--genesis', genesis]
  node.rows.set(key, foreign)
  t.match(await wallet('enrolled', '--account', toHex(account), ...nodes), { code: 1, out: /CLIENT_ACCOUNT_NOT_OWN/ })
  t.equal((await openWallet(path, 'words')).relations[0]?.account, undefined, 'not noted')
  t.match(await wallet('enrolled', '--account', toHex(account)), { code: 0 })
  await t.rejects(use(), { code: 'CLIENT_ACCOUNT_NOT_OWN' })

  node.rows.set(key, shared)
  t.match(await wallet('show', ...nodes), { code: 0, out: new RegExp(`seal +5 +ANOTHER +${toHex(seed(9))}`) })
  const told = t.capture(process.stderr, 'write', () => true)
  await use()
  told.restore()
  t.match(told().map(({ args: [text] }) => String(text)).join(''), /keys were added to this account/)
  const asked = node.calls.length
  await use()
  t.equal(node.calls.length, asked, 'asked once')
  node.rows.set(key, honest)
  t.match(await wallet('enrolled', '--account', toHex(account), ...nodes), { code: 0 })
  t.equal((await openWallet(path, 'words')).relations[0]?.accountChecked, true)

  await changeWallet(path, 'words', (opened) => [opened.addRelation(2), opened.addRelation(3)], { cost })
  t.match(await wallet('enrolled', '--account', toHex(seed(7))), { code: 2, out: /USAGE_CHOICE.*"relation":1,"member":2.*"relation":2,"member":3/ })
  t.match(await wallet('enrolled', '--account', toHex(seed(6)), '--relation', '2'), { code: 0 })
  t.match(await wallet('enrolled', '--account', toHex(seed(7))), { code: 0, out: /wallet now has account (?:07){32}\n.*add --relation 1 / })
  t.match(await wallet('enrolled', '--account', toHex(seed(8))), { code: 2, out: /USAGE_CHOICE/ })
  t.match(await wallet('enrolled', '--account', toHex(seed(8)), '--relation', '0'), { code: 1, out: /CLIENT_WALLET_INVALID/ })
  t.same((await openWallet(path, 'words')).relations.map(({ account: id }) => id), [account, seed(7), seed(6)])
})

t.test('a card that is there already stops a new wallet before anything is written', async (t) => {
  const directory = t.testdir({ words: 'words', card: 'of before' })
  const at = (name: string): string => join(directory, name)
  writeGenesis(at('genesis.json'), sampleGenesis())
  t.not(await runCli(['node', 'stele', 'wallet', 'new', '--wallet', at('ana.json'), '--member', '1', '--card', at('card'), '--genesis', at('genesis.json'), '--passphrase-file', at('words')]), 0)
  t.same(readdirSync(directory).sort(), ['card', 'genesis.json', 'words'])
})

t.test('a wallet begins no relation on another chain than the one named', async (t) => {
  const directory = t.testdir({ words: 'words' })
  const at = (name: string): string => join(directory, name)
  writeGenesis(at('genesis.json'), sampleGenesis())
  await saveWallet(at('ana.json'), newWallet(), 'words', { cost })
  const told = t.capture(process.stderr, 'write', () => true)
  t.equal(await runCli(['node', 'stele', 'wallet', 'new', '--wallet', at('ana.json'), '--member', '2', '--card', at('card'), '--genesis', at('genesis.json'), '--passphrase-file', at('words')]), 1)
  told.restore()
  t.match(told().map(({ args: [text] }) => String(text)).join(''), /CLIENT_CHAIN_MISMATCH/)
  t.equal((await openWallet(at('ana.json'), 'words')).relations.length, 1)
  t.notOk(readdirSync(directory).includes('card'))
})
