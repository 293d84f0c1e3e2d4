// Recovery codes, links, merging wallets, and the end of an invitation.
import fc from 'fast-check'
import t from 'tap'
import { createWallet, exportBackup, exportWallet, importWallet } from '../../client/index.ts'
import { lockBox, mergeWallets, newRecoveryCode, openBox } from '../../client/portal/index.ts'
import { parsePortalLink, parseRecoveryCode, portalLink } from '../../client/portal/index.ts'
import { newLinkToken } from '../../client/portal/links.ts'
import { Invitations } from '../../gateway/portal/invitations-store.ts'
import { Store } from '../../gateway/core/store.ts'

t.setTimeout(600_000)
const SEEDED = { seed: 25, numRuns: 100 }
const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const chain = new Uint8Array(32)

t.test('a recovery code survives sloppy typing, and every typo is noticed', async (t) => {
  const code = newRecoveryCode()
  const sloppy = ` ${code.toLowerCase().replaceAll('0', 'O').replaceAll('1', 'l').replaceAll('-', ' – ')}\n`
  t.equal(parseRecoveryCode(sloppy), code)
  const plain = [...code.replaceAll('-', '')]
  const wrong = plain.flatMap((_, at) => [...ALPHABET].map((other) => plain.with(at, other)))
  const random = plain.slice(0, 26)
  const swapped = random.flatMap((a, i) => random.map((b, j) => plain.with(i, b).with(j, a)))
  const typos = [...wrong, ...swapped, plain.slice(1)].map((each) => each.join(''))
  t.strictSame(
    typos.filter((each) => each !== plain.join('') && parseRecoveryCode(each)),
    [],
    code,
  )
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => !parseRecoveryCode(text)),
    SEEDED,
  )
})

t.test('a link is found in pasted text, but not if it is cut or too long', async (t) => {
  const link = { kind: 'join', member: 12, token: newLinkToken() }
  const url = portalLink('https://portal.example', link)
  t.strictSame(parsePortalLink(`Your link: <${url}>.`), link)
  t.strictSame([url.slice(0, -1), `${url}x`, ''].map(parsePortalLink), [
    undefined,
    undefined,
    undefined,
  ])
})

t.test('a box opens only unchanged, and with its key', async (t) => {
  const [key, content] = [new Uint8Array(32).fill(1), Uint8Array.of(1, 2, 3)]
  const box = await lockBox(key, content)
  t.strictSame(await openBox(key, box), content)
  t.equal(await openBox(chain, box), undefined)
  for (const damaged of [box.slice(2), box.slice(0, 26), 'no hex', ''])
    t.equal(await openBox(key, damaged), undefined)
})

t.test('tabs that save in any order lose no change, and revive no erased tag key', async (t) => {
  const step = fc.tuple(
    fc.nat(2),
    fc.constantFrom('relation', 'meaning', 'erase', 'ward'),
    fc.nat(5),
  )
  const holds = (steps) => {
    const start = createWallet({ chain })
    for (const member of [1, 2]) start.addRelation(member)
    let stored = exportWallet(start)
    const tabs = [0, 1, 2].map(() => ({ wallet: importWallet(stored), base: stored }))
    const expected = new Map(stored.relations.map(({ seed }) => [seed, []]))
    const wards = []
    for (const [n, [which, action, pick]] of steps.entries()) {
      const { wallet, base } = tabs[which]
      const { index, seed, tagKey } = base.relations[pick % base.relations.length]
      if (action === 'relation')
        expected.set(Buffer.from(wallet.addRelation(3).seed).toString('hex'), [])
      if (action === 'meaning' && tagKey !== undefined) {
        wallet.tags(index).add({ kind: 'code', system: 's', value: `${n}` })
        expected.get(seed)?.push(`${n}`)
      }
      if (action === 'erase') {
        wallet.eraseTagKey(index)
        expected.set(seed, undefined)
      }
      if (action === 'ward') {
        wallet.wards.set({ label: `${n}`, account: chain.with(0, n), member: 1, relation: index })
        wards.push([`${n}`, seed])
      }
      tabs[which].base = exportWallet(wallet)
      stored = exportWallet(importWallet(mergeWallets(stored, tabs[which].base, base)))
    }
    const found = stored.relations.map(({ seed, meanings }) => [
      seed,
      meanings?.map(({ value }) => value),
    ])
    const foundWards = (stored.wards ?? []).map(({ label, relation }) => [
      label,
      stored.relations[relation].seed,
    ])
    return JSON.stringify([found, foundWards]) === JSON.stringify([[...expected], wards])
  }
  t.doesNotThrow(() => fc.assert(fc.property(fc.array(step, { maxLength: 20 }), holds), SEEDED))
})

t.test("another device's backup adds its accounts, and takes no tag key away", async (t) => {
  const here = createWallet({ chain })
  here.addRelation(1)
  const there = importWallet(exportWallet(here))
  there.setAccount(0, chain.with(0, 1), { checked: true })
  there.addRecovery(3)
  here.addRelation(2)
  const { relations } = importWallet(mergeWallets(exportWallet(here), exportBackup(there)))
  t.strictSame(
    relations.map(({ member, account, tagKey }) => [member, account?.[0], tagKey !== undefined]),
    [
      [1, 1, true],
      [2, undefined, true],
      [3, undefined, false],
    ],
  )
})

t.test('an invitation is stored without its token, and ends after seven days', async (t) => {
  const store = await Store.open({ directory: t.testdir() }, chain)
  const invitations = await Invitations.open({ store: async () => store, institution: {} })
  const { token, invitation } = await invitations.create({
    kind: 'staff',
    name: 'Nia',
    role: 'nurse',
  })
  t.notMatch(JSON.stringify(await Array.fromAsync(store.entries())), token)
  let nowMs = invitation.createdMs + 7 * 86_400_000 - 1
  t.capture(Date, 'now', () => nowMs)
  await invitations.deleteExpired()
  t.match(await invitations.preview({ token }), { name: 'Nia' })
  nowMs++
  await t.rejects(invitations.preview({ token }), { code: 'INVITATION_UNKNOWN' })
  t.strictSame(await invitations.list(), [])
  await invitations.deleteExpired()
  t.strictSame(await Array.fromAsync(store.entries()), [])
})
