// The sealed note, the linking of accounts, and the recognition of one consent at several accounts.
import t from 'tap'
import { linkAccounts, matchesNote } from '../../client/charts/link-accounts.ts'
import { asListed, counterpartMatcher } from '../../client/charts/same-consent.ts'
import { compileConsent } from '../../client/consent-choices.ts'
import { exportBackup, exportWallet, importWallet } from '../../client/wallet-file.ts'
import { createWallet } from '../../client/wallet.ts'
import { encode } from '../../primitives/codec.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import {
  isNoteSigned,
  NOTE_LIMITS,
  openNote,
  patientNote,
  sealNote,
} from '../../privacy/patient-note.ts'

const id = (n) => new Uint8Array(32).fill(n)
const chain = id(9)
const wallet = createWallet({ chain })
for (const member of [1, 2]) wallet.addRelation(member)
const sender = wallet.keys(0)
const reader = wallet.keys(1)
const place = { account: id(1), consent: id(2), sequence: 1 }
const seal = (content) =>
  sealNote(chain, place, content, {
    signer: sender.signer,
    recipients: [reader.sealKeys.publicKey],
  })
const empty = { name: '', birthDate: '', accounts: [] }

t.test(
  'the smallest and the largest note have one size, and open for the grantee alone',
  async (t) => {
    const accounts = Array.from({ length: NOTE_LIMITS.accountsMax }, (_, n) => id(n))
    const largest = { name: '𠮷'.repeat(NOTE_LIMITS.nameMax), birthDate: '1980-04-12', accounts }
    const small = await seal(empty)
    const large = await seal(largest)
    t.equal(encode(patientNote, small).length, encode(patientNote, large).length)
    t.same(await openNote(chain, large, reader.sealKeys), largest)
    t.equal(await openNote(chain, large, sender.sealKeys), undefined)
  },
)

t.test('a note cannot be moved to another account, consent or chain', async (t) => {
  const note = await seal(empty)
  const rowOf = ({ signer }) => ({ signKeys: [{ key: ed25519KeyId(signer.publicKey) }] })
  t.ok(isNoteSigned(chain, note, rowOf(sender)))
  t.notOk(isNoteSigned(chain, note, rowOf(reader)))
  t.notOk(isNoteSigned(id(8), note, rowOf(sender)))
  for (const change of [{ account: id(7) }, { consent: id(7) }, { sequence: 2 }]) {
    const moved = { ...note, body: { ...note.body, ...change } }
    t.notOk(isNoteSigned(chain, moved, rowOf(sender)))
    await t.rejects(openNote(chain, moved, reader.sealKeys), { code: 'SEAL_OPEN_FAILED' })
  }
})

const note = (from, names, name = 'Ana Silva', birthDate = '') => ({
  account: id(from),
  content: { name, birthDate, accounts: names.map(id) },
})

t.test('accounts are merged only if each names the other', async (t) => {
  const persons = (...notes) =>
    linkAccounts(notes).map((list) => list.map(({ account }) => account[0]).join(''))
  t.same(persons(note(3, [1, 2, 3]), note(1, [1, 2]), note(2, [1, 2])), ['3', '12'])
  t.same(persons(note(1, []), note(2, [])), ['1', '2'], 'a name links nothing')
  t.same(
    persons(note(1, [2]), note(3, [2]), note(2, [1]), note(2, [3])),
    ['1223'],
    'over two grants',
  )
})

t.test('a patient is found by whole words, birth date or id', async (t) => {
  const ana = note(0xab, [], 'Ana Lúcia Silva', '1980-04-12')
  for (const query of ['silva, ANA', 'lucia', 'ana 1980', 'ana 1980-04-12', 'abababab'])
    t.ok(matchesNote(ana, query), query)
  for (const query of ['an', 'ana costa', 'ana 1980-12-04', '.*', 'abababac'])
    t.notOk(matchesNote(ana, query), query)
})

t.test('the wallet keeps the name, and refuses one that is not a line of text', async (t) => {
  const own = createWallet({ chain })
  t.notOk('holder' in exportWallet(own), 'the file of 0.1.0 is unchanged')
  own.setHolder({ name: ' Ana ', birthDate: '1980' })
  t.same(importWallet(exportBackup(own)).holder, { name: 'Ana', birthDate: '1980' })
  for (const holder of [
    { name: ' ' },
    { name: 'a\nb' },
    { name: 'a'.repeat(101) },
    { name: 'a', birthDate: '1980-02-30' },
  ])
    t.throws(() => own.setHolder(holder), { code: 'CLIENT_WALLET_INVALID' })
})

t.test('a consent is recognised at another account, although its tags differ', async (t) => {
  const nowMs = Date.UTC(2030, 0, 1)
  const base = {
    grantee: { account: id(5) },
    purposes: ['TREAT'],
    days: 30,
    types: ['Observation'],
  }
  const at = (relation, more) =>
    asListed(compileConsent({ ...base, ...more }, wallet.tags(relation), nowMs))
  const pair = { terms: at(0), from: 0, to: 1 }
  const isSame = counterpartMatcher(wallet, pair, nowMs)
  t.ok(isSame(at(1)))
  for (const other of [
    { types: ['Condition'] },
    { days: 31 },
    { grantee: { account: id(6) } },
    { actions: ['read'] },
  ])
    t.notOk(isSame(at(1, other)))
  const restored = counterpartMatcher(importWallet(exportBackup(wallet)), pair, nowMs)
  t.same(
    [at(1), at(1, { types: ['Condition'] }), at(1, { days: 31 })].map(restored),
    [true, true, false],
    'without tag keys, it errs toward revoking',
  )
})
