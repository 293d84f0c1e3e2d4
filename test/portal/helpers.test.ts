// Accounts that only act for others, the link to help a patient, and how people are told apart.
import { registerHooks } from 'node:module'
import * as fc from 'fast-check'
import t from 'tap'
import { ownAccounts } from '../../client/charts/own-accounts.ts'
import {
  createWallet,
  exportBackup,
  exportWallet,
  importWallet,
  toHex,
} from '../../client/index.ts'
import { helperCode } from '../../client/portal/family/terms.ts'
import { findSamePerson, unusedLabel } from '../../client/portal/family/wards.ts'
import * as api from '../../client/portal/index.ts'

// These stand-ins ask the test's client, because the SDK's functions need proofs of the state.
const FAMILY = `data:text/javascript,
  export const listWards = (client, options) => client.listWards(options);
  export const getFamily = (client, options) => client.getFamily(options)`
const hooks = registerHooks({
  resolve: (name, context, next) => next(name === 'stele/family' ? FAMILY : name, context),
})
const { loadGuardedWards } = await import('../../portal/family/guarded-wards.ts')
hooks.deregister()

const id = (byte) => new Uint8Array(32).fill(byte)
const token = 'a'.repeat(32)
const holder = { name: 'Mia Holt', birthDate: '2021-05-04' }
const members = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 5 })

function parentWallet() {
  const wallet = createWallet({ chain: id(1) })
  wallet.setAccount(wallet.addActing(2).index, id(2), { checked: true })
  wallet.wards.set({ label: 'Mia', holder, account: id(3), member: 2, relation: 0, tagKey: id(4) })
  return wallet
}

t.test('an acting account is no chart, also after a copy, a merge and a rotation', async (t) => {
  const other = createWallet({ chain: id(1) })
  other.addRelation(1)
  const merged = api.mergeWallets(exportWallet(other), exportBackup(parentWallet()))
  const rotated = api.startRotation({ wallet: merged, recovery: { generation: 1 } }, 'code')
  const wallet = importWallet(rotated.wallet)
  t.same(
    wallet.relations.map(({ acting }) => acting),
    [undefined, true],
  )
  t.match(wallet.wards.list(), [{ holder, relation: 1 }])
  await t.rejects(ownAccounts(undefined, wallet, {}), {
    details: { rule: 'must have a patient account' },
  })
})

t.test('an older recovery copy does not bring back an ended appointment', async (t) => {
  const wallet = parentWallet()
  const before = exportWallet(wallet)
  const copy = exportBackup(wallet)
  api.forgetWard(wallet.wards, wallet.wards.list()[0])
  const saved = api.mergeWallets(before, exportWallet(wallet), before)
  t.strictSame(api.mergeWallets(saved, copy).wards, [
    { label: 'Mia', account: toHex(id(3)), member: 2, relation: 0 },
  ])
})

t.test('a ward that an incomplete list omits has not ended', async (t) => {
  async function sync(answer) {
    const client = { signer: () => ({ id: id(2) }), callSigned: async () => answer }
    const { ended, isIncomplete } = await api.syncWards(
      { client, wallet: parentWallet(), relations: [0] },
      {},
    )
    return [ended.map(({ label }) => label), isIncomplete]
  }
  t.strictSame(await sync({ items: [] }), [['Mia'], false])
  t.strictSame(await sync({ items: [], incomplete: true }), [[], true])
})

t.test('a contact learns that a person or a petition may be missing', async (t) => {
  async function load({ lacksWards = false, lacksPetitions = false }) {
    const client = {
      async listWards({ onIncomplete }) {
        if (lacksWards) onIncomplete()
        return [
          { subject: id(3), isGuardian: true },
          { subject: id(4), isGuardian: false },
        ]
      },
      getFamily: async ({ subject }) => ({
        petitions: [subject[0]],
        ...(lacksPetitions && { incomplete: true }),
      }),
    }
    const { wards, isIncomplete } = await loadGuardedWards([{ client }])
    return [wards.flatMap(({ petitions }) => petitions), isIncomplete]
  }
  t.strictSame(await load({}), [[3], false])
  t.strictSame(await load({ lacksWards: true }), [[3], true])
  t.strictSame(await load({ lacksPetitions: true }), [[3], true])
})

t.test('no account is offered twice, and the code covers each', async (t) => {
  const property = fc.property(members, members, (his, [member, ...others]) => {
    const link = api.parsePortalLink(
      api.portalLink('https://a.example', { kind: 'help', member, others, token }),
    )
    const wallet = createWallet({ chain: id(1) })
    for (const [at, each] of his.entries())
      wallet.setAccount(wallet.addRelation(each).index, id(at))
    const { parts } = api.prepareOffer(wallet, link, [...his.keys()])
    const answers = parts.map(({ answer }) => answer)
    const code = helperCode(token, answers)
    return (
      String(parts.map((each) => each.member)) === String([member, ...others]) &&
      new Set(answers).size === answers.length &&
      answers.every((_, at) => helperCode(token, answers.with(at, toHex(id(99)))) !== code)
    )
  })
  await t.resolves(fc.assert(property, { seed: 158, numRuns: 25 }))
  t.equal(api.parsePortalLink(`#/join?at=1.2&code=${token}`), undefined)
})

t.test('namesakes and newborn twins are never taken for one ward', async (t) => {
  const mia = { subject: id(1), member: 1, holder }
  const elsewhere = { subject: id(2), member: 2, holder }
  const grandmother = { subject: id(3), member: 3, holder: { ...holder, birthDate: '1950-01-01' } }
  t.same(findSamePerson(mia, [mia, elsewhere, grandmother]), [mia, elsewhere])
  t.same(findSamePerson(mia, [mia, elsewhere, { ...mia, subject: id(4) }]), [])
  t.equal(unusedLabel(parentWallet().wards, 'MIA'), 'MIA (2)')
})

t.test('every contact is listed once, whatever the hospitals call them', async (t) => {
  const names = fc.array(fc.constantFrom('Al', 'Bo', undefined), { maxLength: 4 })
  const property = fc.property(fc.array(names, { maxLength: 3 }), (lists) => {
    const hospitals = lists.map((list, member) => {
      const guardians = list.map((_, at) => id(10 * member + at))
      const named = guardians.map((each, at) => [toHex(each), list[at]])
      return { member, family: { circle: { guardians } }, names: Object.fromEntries(named) }
    })
    const people = api.listHelpers(hospitals, 'contact')
    return (
      people.flatMap(({ posts }) => posts).length === lists.flat().length &&
      people.every(({ posts }) => new Set(posts.map(({ member }) => member)).size === posts.length)
    )
  })
  await t.resolves(fc.assert(property, { seed: 158 }))
})
