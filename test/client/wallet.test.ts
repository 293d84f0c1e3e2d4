import { hkdfSync } from 'node:crypto'
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { checkAccount } from '../../client/actions/check-account.ts'
import { enrolAccount } from '../../client/actions/identity.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { createWallet } from '../../client/wallet.ts'
import { exportBackup, exportWallet, importWallet } from '../../client/wallet-file.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { accountRow, type Account } from '../../primitives/calls/identity.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { verify } from '../../primitives/signature.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { FakeNode, seed, testGenesis } from './fake-node.ts'

const chain = seed(9)

t.test('a wallet file that is wrong anywhere is refused by the name of the member', async (t) => {
  const good = exportWallet(createWallet({ chain }))
  const relation = { index: 0, member: 1, seed: '00'.repeat(32), tagKey: '00'.repeat(32) }
  for (const [json, field] of [
    [null, '(root)'], [[], '(root)'], [{ ...good, v: 2 }, 'v'], [{ ...good, extra: 1 }, 'extra'],
    [{ ...good, chain: undefined }, 'chain'], [{ ...good, relations: {} }, 'relations'], [{ ...good, relations: [{ ...relation, index: 1 }] }, 'relations[0].index'],
    [{ ...good, relations: [{ ...relation, seed: 'AB'.repeat(32) }] }, 'relations[0].seed'], [{ ...good, relations: [{ ...relation, seed: '00' }] }, 'relations[0].seed'],
    [{ ...good, relations: [{ ...relation, member: 0 }] }, 'relations[0].member'], [{ ...good, relations: [{ ...relation, account: 'xx' }] }, 'relations[0].account'],
    [{ ...good, relations: [{ ...relation, meanings: [{ kind: 'name', system: 's', value: 'v' }] }] }, 'relations[0].meanings[0].kind'],
    [{ ...good, relations: [{ ...relation, note: 'x' }] }, 'relations[0].note'],
  ] as const) t.throws(() => importWallet(json), { code: 'CLIENT_WALLET_INVALID', details: { field } }, field)
  t.throws(() => createWallet({ chain, relations: [{ index: 0, member: 1, seed: new Uint8Array(31) }] }), { code: 'CLIENT_WALLET_INVALID', details: { field: 'relations[0].seed' } })
})

t.test('no two relations share a key, neither in one wallet nor when a thief or a restored backup goes on with an older copy', async (t) => {
  const wallet = createWallet({ chain })
  wallet.addRelation(1)
  const copy = importWallet(exportWallet(wallet))
  const keys = [wallet.keys(0), ...[wallet, wallet, copy, copy].map((each) => each.keys(each.addRelation(2).index))]
  t.equal(new Set(keys.flatMap(({ signer, sealKeys }) => [signer.publicKey, sealKeys.publicKey, sealKeys.secretKey]).map(toHex)).size, 5 * 3)
  t.same(copy.keys(0), wallet.keys(0), 'functions aside, equal')
  const { signer } = wallet.keys(0)
  t.ok(verify(signer.publicKey, seed(3), signer.sign(seed(3))))
})

t.test('a derived key is a published vector, so that other implementations can be compared', async (t) => {
  const { signer, sealKeys } = createWallet({ chain: seed(2), relations: [{ index: 0, member: 1, seed: seed(1) }] }).keys(0)
  t.same({ sign: toHex(signer.publicKey), seal: toHex(sealKeys.publicKey) }, VECTOR)
  const derived = hkdfSync('sha256', seed(1), seed(2), 'stele/wallet/v1/seal', 32)
  t.same(sealKeys.secretKey, new Uint8Array(derived), 'RFC 5869 as another library computes it')
})
const VECTOR = { sign: '79cc47d1dcdb1fef99da240a5d30d2c5025961f1c05db51a20f925e28576be73', seal: 'ca8c666c3bcf3b9e6d11412f031fb99c718dfa05300bead47a8b188692ceb44e' }

t.test('tag keys are random: two relations give different tags for one meaning', async (t) => {
  const meaning = { kind: 'type', system: 'http://hl7.org/fhir/resource-types', value: 'Observation' } as const
  const wallet = createWallet({ chain })
  const [a, b] = [1, 1].map((member) => wallet.tags(wallet.addRelation(member).index)) as [TagDictionary, TagDictionary]
  t.notOk(equalBytes(a.add(meaning), b.add(meaning)))
  t.same(a.meaningOf(a.add(meaning)), meaning)
})

t.test('the working file restores everything; the backup leaves out tag keys and still signs', async (t) => {
  const wallet = createWallet({ chain })
  wallet.addRelation(3)
  wallet.setAccount(0, seed(77))
  const tag = wallet.tags(0).add({ kind: 'code', system: 'http://loinc.org', value: '718-7' })
  const restored = importWallet(JSON.parse(JSON.stringify(exportWallet(wallet))))
  t.same(restored.tags(0).meaningOf(tag), { kind: 'code', system: 'http://loinc.org', value: '718-7' })
  t.same(restored.account(0).id, seed(77))
  const backup = JSON.stringify(exportBackup(wallet))
  t.notMatch(backup, /tagKey|718-7/)
  const fromBackup = importWallet(JSON.parse(backup))
  t.same(fromBackup.account(0).signer.publicKey, wallet.account(0).signer.publicKey)
  t.throws(() => fromBackup.tags(0), { code: 'CLIENT_WALLET_INVALID', details: { field: 'relations[0].tagKey' } })
})

t.test('erasing a tag key forgets what the tags meant, for good', async (t) => {
  const wallet = createWallet({ chain })
  const { tagKey } = wallet.addRelation(3)
  wallet.tags(0).add({ kind: 'type', system: 's', value: 'Condition' })
  wallet.eraseTagKey(0)
  t.same(tagKey, seed(0), 'the bytes are overwritten')
  t.throws(() => wallet.tags(0), { code: 'CLIENT_WALLET_INVALID' })
  t.notMatch(JSON.stringify(exportWallet(wallet)), /Condition|tagKey/)
  t.throws(() => wallet.account(0), { code: 'CLIENT_WALLET_INVALID', details: { rule: 'is not enrolled yet' } })
  t.throws(() => wallet.account(5), { code: 'CLIENT_WALLET_INVALID', details: { field: 'relations[5]' } })
})

t.test('an account of which the institution keeps or kept a key, or that another one enrolled, is refused; the right one is asked about once', async (t) => {
  const node = new FakeNode()
  const own = chainFromGenesis(testGenesis())
  const hospital = createClient({ transport: node, chain: own, account: institutionAccount(own.id, 1, seed(1)) })
  const wallet = createWallet({ chain: own.id })
  wallet.addRelation(1)
  const { account } = await enrolAccount(hospital, { kind: 'patient', keys: wallet.keys(0) })
  wallet.setAccount(0, account)
  const key = toHex(stateKeyOf({ kind: 'account', id: account }))
  const honest = decode(accountRow, node.rows.get(key)!)
  const [sign, seal, hidden] = [honest.signKeys[0]!, honest.sealKeys[0]!, { key: seed(9), from: honest.createdHeight + 1n }]
  const later = { from: honest.createdHeight + 2n }
  const check = () => checkAccount(createClient({ transport: node, chain: own }), wallet, 0)
  const cases: [string, Partial<Account>, RegExp][] = [
    ['a hidden signing key', { signKeys: [{ ...hidden, key: Uint8Array.of(1, ...seed(9)) }, { ...sign, ...later }] }, /signing key/],
    ['a hidden signing key that was removed again', { signKeys: [{ ...sign, ...later }] }, /signing key/],
    ['a hidden seal key', { sealKeys: [hidden, { ...seal, ...later }] }, /seal key/],
    ['a seal key of somebody else alone', { sealKeys: [hidden] }, /seal key/],
    ['another institution', { member: 2 }, /member 1, not 2/],
  ]
  for (const [what, fault, rule] of cases) {
    node.rows.set(key, encode(accountRow, { ...honest, ...fault }))
    await t.rejects(check(), { code: 'CLIENT_ACCOUNT_NOT_OWN', details: { account: toHex(account), rule } }, what)
  }
  const [thiefs, copy] = [{ key: Uint8Array.of(1, ...seed(9)), ...later }, importWallet(exportWallet(wallet))]
  node.rows.set(key, encode(accountRow, { ...honest, signKeys: [sign, thiefs] }))
  t.same(await checkAccount(createClient({ transport: node, chain: own }), copy, 0), { laterKeys: 1 }, 'what a thief of the wallet added keeps nobody from revoking with a copy')
  node.rows.set(key, encode(accountRow, honest))
  await check()
  const { length } = node.calls
  await check()
  t.equal(node.calls.length, length)
  t.equal(importWallet(exportWallet(wallet)).relations[0]?.accountChecked, true)
  t.throws(() => wallet.setAccount(0, seed(77)), { code: 'CLIENT_WALLET_INVALID', details: { field: 'relations[0].account' } }, 'a proven account is never replaced')
  wallet.setAccount(0, account)
  t.equal(wallet.relations[0]?.accountChecked, true)
})

t.test('an account whose claim or recovery the node has not committed yet is asked about again', async (t) => {
  const node = new FakeNode()
  const own = chainFromGenesis(testGenesis())
  const hospital = createClient({ transport: node, chain: own, account: institutionAccount(own.id, 1, seed(1)) })
  const wallet = createWallet({ chain: own.id })
  wallet.addRecovery(1)
  const { account } = await enrolAccount(hospital, { kind: 'patient', keys: wallet.keys(0) })
  wallet.setAccount(0, account)
  const key = toHex(stateKeyOf({ kind: 'account', id: account }))
  const claimed = node.rows.get(key)!
  node.rows.set(key, encode(accountRow, { ...decode(accountRow, claimed), signKeys: [] }))
  // A wallet remembers a check that passed, so each takes a copy.
  const check = () => checkAccount(createClient({ transport: node, chain: own }), importWallet(exportWallet(wallet)), 0)
  await t.rejects(check(), { code: 'CLIENT_ACCOUNT_NOT_OWN' }, 'an account that stays unclaimed is refused')

  const request = node.request.bind(node)
  node.request = (...args) => request(...args).finally(() => node.rows.set(key, claimed))
  const row = decode(accountRow, claimed)
  const lost = { ...row.signKeys[0], key: row.signKeys[0].key.map((byte, at) => (at === 5 ? byte ^ 1 : byte)) }
  for (const signKeys of [[], [lost]]) {
    node.rows.set(key, encode(accountRow, { ...row, signKeys }))
    await t.resolves(check(), `after ${signKeys.length} earlier keys`)
  }
})
