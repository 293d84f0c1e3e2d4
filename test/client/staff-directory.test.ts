// Which staff directories a reader accepts, and which a node keeps.
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { changeDirectory } from '../../client/staff/change-directory.ts'
import { chooseDirectory } from '../../client/staff/fetch-directory.ts'
import { nameAt } from '../../client/staff/former-names.ts'
import { MAIN } from '../../node/directory/directory-formats.ts'
import { DirectoryKeeper } from '../../node/directory/directory-keeper.ts'
import { DirectoryStore } from '../../node/directory/directory-store.ts'
import { toHex, u32Bytes } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { createSigner } from '../../primitives/signature.ts'
import {
  DIRECTORY_LIMITS,
  openDirectory,
  signDirectory,
  signedDirectory,
} from '../../primitives/staff-directory/staff-directory.ts'
import { testDirectory } from '../helpers/directory.ts'

const id = (n) => sha256(u32Bytes(n))
const chain = id(0)
const operator = createSigner(id(1))
const other = createSigner(id(2))
const RAO = id(3)
const PATIENT = id(4)
const ELSEWHERE = id(5)
const NOBODY = id(6)
const entry = (account, name = 'Dr Rao') => ({ account, name, title: null, left: false })
const directory = (changes = {}) => ({
  member: 2,
  sequence: 1,
  name: 'Lakeside Clinic',
  staff: [entry(RAO)],
  ...changes,
})
const signed = (changes, signer = operator) => signDirectory(chain, directory(changes), signer)
const choose = (...copies) =>
  chooseDirectory(copies.map(toHex), { chain, member: 2, operatorKey: operator.publicKey })
const forged = (changes) =>
  encode(signedDirectory, { ...openDirectory(chain, signed()), directory: directory(changes) })

t.test('a reader takes the newest copy that the member signed', async (t) => {
  const newest = { state: 'verified', directory: directory({ sequence: 3 }) }
  const noise = [forged({ sequence: 9 }), signed({ sequence: 9 }, other), Uint8Array.of(1)]
  t.same(choose(signed({ sequence: 2 }), signed({ sequence: 3 }), ...noise), newest)
  t.same(choose(...noise, signed({ sequence: 3 }), signed({ sequence: 2 })), newest)
  t.same(choose(), { state: 'none' })
  t.same(choose(forged({ name: 'Elsewhere' })), { state: 'invalid' })
  t.same(choose(signed({}, other)), { state: 'other-key' })
  t.same(choose(signed({ member: 3 })), { state: 'invalid' }, "another member's")
  t.same(choose(signDirectory(id(9), directory(), operator)), { state: 'invalid' }, 'another chain')
})

t.test('no changed byte passes', async (t) => {
  const bytes = signed()
  const flips = fc.property(
    fc.nat(bytes.length - 1),
    fc.integer({ min: 1, max: 255 }),
    (at, by) => {
      const changed = bytes.map((byte, i) => (i === at ? byte ^ by : byte))
      return choose(changed).directory === undefined
    },
  )
  await t.resolves(fc.assert(flips, { seed: 1, numRuns: 300 }))
})

t.test('names are one printable line, in any script', async (t) => {
  for (const name of ['Dr Müller-Łęcka', '王芳', 'علی\u200cرضا', 'x'.repeat(100)])
    t.equal(choose(signed({ staff: [entry(RAO, name)] })).directory.staff[0].name, name)
  for (const name of ['', ' Rao', 'a\nb', '\x1b[2J', '\x9b2J', 'a\u202eb', 'x'.repeat(101)])
    t.throws(() => signed({ staff: [entry(RAO, name)] }), { code: 'DIRECTORY_INVALID' })
  t.throws(() => signed({ staff: [entry(RAO), entry(RAO)] }), { code: 'DIRECTORY_INVALID' })
})

t.test('sizes are bounded', async (t) => {
  const many = (length, name) => Array.from({ length }, (_, i) => entry(id(i), name))
  const { staffMax, bytesMax } = DIRECTORY_LIMITS
  t.equal(choose(signed({ staff: many(staffMax) })).directory.staff.length, staffMax)
  const tooLarge = { code: 'DIRECTORY_TOO_LARGE' }
  t.throws(() => signed({ staff: many(staffMax + 1) }), tooLarge)
  t.throws(() => signed({ staff: many(staffMax, 'x'.repeat(100)) }), tooLarge)
  t.throws(() => openDirectory(chain, new Uint8Array(bytesMax + 1)), tooLarge)
})

t.test('a person who left keeps the name until forgotten', async (t) => {
  const left = changeDirectory(directory(), { remove: [RAO] })
  t.same(left.staff, [{ ...entry(RAO), left: true }])
  t.same(changeDirectory(left, { add: [{ account: RAO, name: 'Dr Rao' }] }), directory())
  t.same(changeDirectory(left, { forget: [RAO] }).staff, [])
  t.throws(() => changeDirectory(left, { remove: [NOBODY] }), { code: 'DIRECTORY_NOT_LISTED' })
})

async function openNode(folder, secret = id(7)) {
  const warnings = []
  const store = new DirectoryStore(
    { format: MAIN, folder, chain, secret },
    { warn: (w) => warnings.push(w.code) },
  )
  await store.start()
  const accounts = new Map([
    [toHex(RAO), { kind: 'clinician', member: 2 }],
    [toHex(PATIENT), { kind: 'patient', member: 2 }],
    [toHex(ELSEWHERE), { kind: 'clinician', member: 3 }],
  ])
  const keys = new Map([[2, operator.publicKey]])
  const keeper = new DirectoryKeeper(store, {
    chain,
    operatorKey: (member) => keys.get(member),
    account: (account) => accounts.get(toHex(account)),
  })
  return { store, keeper, keys, warnings }
}

t.test('a node refuses forged, stale and foreign directories', async (t) => {
  const { store, keeper } = await openNode(testDirectory(t))
  await keeper.take(signed({ sequence: 5 }))
  await keeper.take(signed({ sequence: 5 }))
  const refused = [
    ['DIRECTORY_STALE', signed({ sequence: 4 })],
    ['DIRECTORY_STALE', signed({ sequence: 5, name: 'Other' })],
    ['DIRECTORY_INVALID', forged({ sequence: 6 })],
    ['DIRECTORY_INVALID', signed({ sequence: 6 }, other)],
    ['DIRECTORY_INVALID', signed({ member: 3, staff: [] })],
    ...[PATIENT, ELSEWHERE, NOBODY].map((account) => [
      'DIRECTORY_NOT_STAFF',
      signed({ sequence: 6, staff: [entry(account)] }),
    ]),
  ]
  for (const [code, bytes] of refused) await t.rejects(keeper.take(bytes), { code })
  t.same(store.get(2).directory, directory({ sequence: 5 }))
  const race = ['A', 'B'].map((name) => keeper.take(signed({ sequence: 6, name })))
  t.match(await Promise.allSettled(race), [{ status: 'fulfilled' }, { status: 'rejected' }])
})

t.test('a new operator key replaces any sequence number of the old one', async (t) => {
  const { store, keeper, keys } = await openNode(testDirectory(t))
  const last = signed({ sequence: 0xffff_ffff })
  await keeper.take(last)
  keys.set(2, other.publicKey)
  await keeper.take(signed({ sequence: 1 }, other))
  await t.rejects(keeper.take(last), { code: 'DIRECTORY_INVALID' })
  t.equal(store.get(2).directory.sequence, 1)
})

t.test('copies survive a restart, and unreadable ones do not stop it', async (t) => {
  const folder = join(testDirectory(t), 'directories')
  await (await openNode(folder)).keeper.take(signed())
  t.same((await openNode(folder)).store.get(2).directory, directory())

  const rekeyed = await openNode(folder, id(8))
  t.same([rekeyed.warnings, rekeyed.store.all()], [['KEY_STORE_WRONG_KEY'], []])
  await rekeyed.keeper.take(signed())
  const file = readdirSync(join(folder, 'files'), { recursive: true }).find((n) => n.includes('/'))
  writeFileSync(join(folder, 'files', file), 'damaged')
  const damaged = await openNode(folder, id(8))
  t.same([damaged.warnings, damaged.store.all()], [['KEY_STORE_DAMAGED'], []])
})

t.test('an audit entry without a time shows every name that the person has had', async (t) => {
  const former = [
    { account: RAO, name: 'Dr Vik', untilMs: 10n },
    { account: ELSEWHERE, name: 'Dr Moe', untilMs: 15n },
    { account: RAO, name: 'Dr Aas', untilMs: 20n },
    { account: RAO, name: 'Dr Vik', untilMs: 30n },
  ]
  t.equal(nameAt(entry(RAO), former, undefined), 'Dr Vik / Dr Aas / Dr Rao')
  t.equal(nameAt(entry(RAO), former, 12), 'Dr Aas')
  t.equal(nameAt(entry(NOBODY), former, undefined), 'Dr Rao')
})
