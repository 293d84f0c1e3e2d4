// Recovery codes, links, merging wallets, and the end of an invitation.
import * as fc from 'fast-check'
import t from 'tap'
import { createWallet, exportBackup, exportWallet, importWallet } from '../../client/index.ts'
import { lockBox, mergeWallets, newRecoveryCode, openBox } from '../../main/sdk/portal.ts'
import { parsePortalLink, parseRecoveryCode, portalLink } from '../../main/sdk/portal.ts'
import { describeBrowser, mergeSignedIn } from '../../main/sdk/portal.ts'
import { startRotation, walletInForce } from '../../main/sdk/portal.ts'
import { openNote, sealNote } from '../../privacy/patient-note.ts'
import { newLinkToken } from '../../client/portal/links.ts'
import { Invitations } from '../../gateway/portal/invitations/invitations-store.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { expireValues } from '../helpers/time/sweeps.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'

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
  await fc.assert(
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
  const key = new Uint8Array(32).fill(1)
  const content = Uint8Array.of(1, 2, 3)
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
  await t.resolves(fc.assert(fc.property(fc.array(step, { maxLength: 20 }), holds), SEEDED))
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
  const config = { dataDir: t.testdir(), file: (path) => path }
  const client = { signer: () => ({ id: chain, signer: { publicKey: chain } }) }
  const operator = { account: chain, key: ed25519KeyId(chain) }
  const context = new GatewayContext(config, { masterKey: chain, institution: { client } })
  const invitations = await Invitations.open(context)
  const store = await context.store('invitations')
  const { token, invitation } = await invitations.create(
    {
      kind: 'staff',
      name: 'Nia',
      role: 'nurse',
    },
    operator,
  )
  t.notMatch(JSON.stringify(await Array.fromAsync(store.entries())), token)
  let nowMs = invitation.createdMs + 7 * 86_400_000 - 1
  t.capture(Date, 'now', () => nowMs)
  await expireValues(context)
  t.match(await invitations.preview({ token }), { name: 'Nia' })
  nowMs++
  await t.rejects(invitations.preview({ token }), { code: 'INVITATION_UNKNOWN' })
  t.strictSame(await invitations.list(), [])
  await expireValues(context)
  t.strictSame(await Array.fromAsync(store.entries()), [])
})

t.test('a rotation keeps the old keys in force until the ledger has the new ones', async (t) => {
  const old = createWallet({ chain })
  old.setAccount(old.addRelation(1).index, chain)
  old.addRecovery(2)
  const copy = { wallet: exportWallet(old), recovery: { code: 'a', generation: 1 } }
  const twice = startRotation(startRotation(copy, 'b'), 'c')
  const keysOf = (file) =>
    [0, 1].map((index) => importWallet(file).keys(index).signer.publicKey.join())
  const inForce = walletInForce(twice)
  t.strictSame(keysOf(inForce), keysOf(copy.wallet))
  t.equal(new Set([...keysOf(inForce), ...keysOf(twice.wallet)]).size, 4, 'also without an account')
  for (const stale of [inForce, copy.wallet])
    t.strictSame(
      mergeWallets(twice.wallet, stale, stale),
      twice.wallet,
      'a stale tab drops no seed',
    )

  const rotated = importWallet(exportBackup(importWallet(twice.wallet)))
  const content = { name: 'Eva', birthDate: '', accounts: [] }
  const read = async (recipient, reader) => {
    const keys = { signer: old.keys(1).signer, recipients: [recipient.keys(0).sealKeys.publicKey] }
    const note = await sealNote(
      chain,
      { account: chain, consent: chain, sequence: 1 },
      content,
      keys,
    )
    return (await openNote(chain, note, reader.keys(0).sealKeys))?.name
  }
  t.strictSame(
    [await read(old, rotated), await read(rotated, rotated), await read(rotated, old)],
    ['Eva', 'Eva', undefined],
  )
})

t.test('devices agree on their list, and have everyday names', async (t) => {
  const list = fc.array(fc.record({ id: fc.nat(30).map(String), usedMs: fc.nat(5) }), {
    maxLength: 30,
    size: 'max',
  })
  const agree = (a, b) => {
    const merged = mergeSignedIn(a, b)
    const others = [mergeSignedIn(b, a), mergeSignedIn(merged, a, undefined)]
    return (
      merged.length <= 16 && others.every((each) => JSON.stringify(each) === JSON.stringify(merged))
    )
  }
  await fc.assert(fc.property(list, list, agree), SEEDED)
  for (const [userAgent, browser, system] of [
    ['(iPhone; CPU iPhone OS 17_5 like Mac OS X) CriOS/126.0 Safari/604.1', 'Chrome', 'iPhone'],
    [
      '(Linux; Android 14) SamsungBrowser/25.0 Chrome/121.0 Safari/537.36',
      'Samsung Internet',
      'Android',
    ],
    ['(Windows NT 10.0) Chrome/126.0 Safari/537.36 Edg/126.0', 'Edge', 'Windows'],
    ['(Macintosh; Intel Mac OS X 10_15_7) Version/17.5 Safari/605.1.15', 'Safari', 'iPad'],
    ['', '', ''],
  ])
    t.strictSame(describeBrowser({ userAgent, maxTouchPoints: 5 }), { browser, system })
})
