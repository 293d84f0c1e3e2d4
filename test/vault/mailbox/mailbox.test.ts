import t from 'tap'
import { silentLogger } from '../../../primitives/ports.ts'
import { Mailbox } from '../../../vault/mailbox/mailbox.ts'
import type { MailboxEntry } from '../../../vault/mailbox/mailbox.ts'
import { DETAILS_LIMITS, sealDetails } from '../../../privacy/audit-details.ts'
import { createSealKeyPair } from '../../../privacy/seal.ts'
import { MAILBOX_DEFAULTS } from '../../../vault/options.ts'
import type { MailboxOptions } from '../../../vault/options.ts'
import { createClock, filesBelow, filesWith, random } from '../fixtures.ts'
import { flipByte, objectsIn } from '../object-files.ts'

async function createMailbox(directory: string, options: Partial<MailboxOptions> = {}, clock = createClock(), freeBytes = async () => 2n ** 40n): Promise<Mailbox> {
  const mailbox = new Mailbox({ ...MAILBOX_DEFAULTS, directory, ...options }, { clock, logger: silentLogger, freeBytes })
  await mailbox.start()
  return mailbox
}
const address = { request: random.bytes(32), section: 3, kind: 'key' } as const
const entry = { ...address, sealed: Buffer.from('canary-sealed-bytes'), origin: 2, untilMs: null } satisfies Omit<MailboxEntry, 'storedAtMs'>

t.test('empty, oversized and expired entries are refused', async (t) => {
  const clock = createClock()
  const directory = t.testdir({})
  const mailbox = await createMailbox(directory, { entryBytesMax: 100 }, clock)
  t.teardown(() => mailbox.stop())
  for (const wrong of [{ sealed: new Uint8Array(0) }, { sealed: new Uint8Array(101) }, { untilMs: clock.nowMs() }]) {
    await t.rejects(mailbox.put({ ...entry, ...wrong }), { code: 'MAILBOX_INPUT_INVALID' })
  }
  t.equal(await mailbox.get(address), undefined)
  t.same(filesBelow(directory), [])
})

t.test('the first bytes stay: the same are a no-op, others a conflict', async (t) => {
  const directory = t.testdir({})
  const mailbox = await createMailbox(directory)
  t.teardown(() => mailbox.stop())
  t.equal(await mailbox.put(entry), true)
  t.equal(await mailbox.put(entry), false)
  await t.rejects(mailbox.put({ ...entry, sealed: random.bytes(9) }), { code: 'MAILBOX_CONFLICT' })
  t.equal((await objectsIn(directory)).length, 1)
  t.equal(filesBelow(directory).length, 1)
})

t.test('a deleted entry is gone from disk, does not come back, and is not told apart from one that never was', async (t) => {
  const directory = t.testdir({})
  const mailbox = await createMailbox(directory)
  await mailbox.put(entry)
  t.equal(filesWith(directory, 'canary-sealed-bytes').length, 1, 'the search finds what is there')
  t.equal(await mailbox.delete(address), true)
  t.equal(await mailbox.delete(address), false)
  t.same(filesWith(directory, 'canary-sealed-bytes'), [])
  const other = { ...address, section: 9 }
  t.same([await mailbox.get(address), await mailbox.get(other)], [undefined, undefined])
  await mailbox.stop()
  const again = await createMailbox(directory)
  t.teardown(() => again.stop())
  await t.rejects(again.put(entry), { code: 'MAILBOX_DELETED' })
  t.equal(await again.delete(other), false)
  await t.rejects(again.put({ ...entry, section: 9 }), { code: 'MAILBOX_DELETED' }, 'a deletion that comes first holds too')
})

t.test('details that were deleted before they came never come', async (t) => {
  const clock = createClock()
  const mailbox = await createMailbox(t.testdir({}), {}, clock)
  t.teardown(() => mailbox.stop())
  for (const kind of ['key', 'details'] as const) await mailbox.delete({ ...address, kind })
  clock.advance(366 * 86_400_000)
  await t.rejects(mailbox.put({ ...entry, kind: 'details' }), { code: 'MAILBOX_DELETED' })
  t.equal(await mailbox.put(entry), true, 'a key would have ended long ago')
})

t.test('an expired entry is not served, and the sweep takes it from disk', async (t) => {
  const directory = t.testdir({})
  const clock = createClock()
  const mailbox = await createMailbox(directory, {}, clock)
  t.teardown(() => mailbox.stop())
  await mailbox.put({ ...entry, untilMs: clock.nowMs() + 300_000 })
  await mailbox.put({ ...entry, kind: 'details' })
  t.equal((await mailbox.get(address))?.untilMs, clock.nowMs() + 300_000)
  t.equal(await mailbox.sweep(), 0)
  clock.advance(300_000)
  t.equal(await mailbox.sweep(), 1)
  t.equal(await mailbox.get(address), undefined)
  t.equal(mailbox.expiring, 0)
  t.equal(filesBelow(directory).length, 1)
})

t.test('a full mailbox refuses, and takes again once an entry has expired', async (t) => {
  const clock = createClock()
  const mailbox = await createMailbox(t.testdir({}), { expiringMax: 1 }, clock)
  t.teardown(() => mailbox.stop())
  await mailbox.put({ ...entry, untilMs: clock.nowMs() + 1 })
  const next = { ...entry, section: 4, untilMs: clock.nowMs() + 2 }
  await t.rejects(mailbox.put(next), { code: 'MAILBOX_FULL', retryable: true })
  clock.advance(1)
  await mailbox.sweep()
  t.equal(await mailbox.put(next), true)
})

t.test('nothing else takes the room of keys, neither by its number nor by filling the disk', async (t) => {
  const clock = createClock()
  let free = 1_000n
  const mailbox = await createMailbox(t.testdir({}), { expiringMax: 4, freeBytesMin: 1_000n }, clock, async () => free)
  t.teardown(() => mailbox.stop())
  const key = (section: number) => mailbox.put({ ...entry, section, untilMs: clock.nowMs() + 1_000 })
  const details = (section: number) => mailbox.put({ ...entry, section, kind: 'details' })
  const joint = (section: number) => mailbox.put({ ...entry, section, kind: 'joint', untilMs: clock.nowMs() + 1_000 })
  for (let section = 0; section < 5; section++) t.equal(await details(section), true)
  for (let section = 0; section < 2; section++) t.equal(await joint(section), true)
  await t.rejects(joint(2), { code: 'MAILBOX_FULL', retryable: true })
  t.equal(await key(0), true)
  free = 999n
  await t.rejects(details(5), { code: 'VAULT_DISK_FULL', retryable: true })
  t.equal(await mailbox.delete({ ...address, section: 4, kind: 'details' }), true, 'what is there can be deleted')
  t.equal(await key(1), true)
  t.equal(mailbox.expiring, 4)
  clock.advance(1_000)
  await mailbox.sweep()
  await t.rejects(joint(2), { code: 'VAULT_DISK_FULL' })
  free = 499n
  await t.rejects(key(2), { code: 'VAULT_DISK_FULL' }, 'the ledger needs the rest')
})

t.test('the largest details fit, and nothing larger passes as details or key', async (t) => {
  const mailbox = await createMailbox(t.testdir({}))
  t.teardown(() => mailbox.stop())
  const { whoMax, deviceMax, reasonMax, recipientsMax } = DETAILS_LIMITS
  const context = { chain: random.bytes(32), request: address.request, record: random.bytes(32), version: 1, section: 0, readerKey: random.bytes(32) }
  const recipients = Array.from({ length: recipientsMax }, () => createSealKeyPair(random).publicKey)
  const sealed = await sealDetails(context, random.bytes(32), { who: '患'.repeat(whoMax), device: '者'.repeat(deviceMax), reason: '病'.repeat(reasonMax) }, recipients, random)
  t.equal(await mailbox.put({ ...entry, kind: 'details', sealed }), true)
  for (const [kind, length] of [['details', 11_265], ['key', 300]] as const) await t.rejects(mailbox.put({ ...entry, section: 1, kind, sealed: random.bytes(length) }), { code: 'MAILBOX_INPUT_INVALID' })
})

t.test('every flipped byte of a stored entry is found, not served, and may be deleted', async (t) => {
  const directory = t.testdir({})
  const mailbox = await createMailbox(directory)
  t.teardown(() => mailbox.stop())
  await mailbox.put(entry)
  const { path, at: start, value: good } = (await objectsIn(directory))[0]!
  for (let at = 0; at < good.length; at++) {
    if (at > 0) flipByte(path, start + at - 1)
    flipByte(path, start + at)
    await t.rejects(mailbox.get(address), { code: 'MAILBOX_DAMAGED' }, `byte ${at}`)
  }
  t.equal(await mailbox.sweep(), 0)
  t.equal(await mailbox.delete(address), true)
  t.equal(await mailbox.get(address), undefined)
})

t.test('entries survive a restart and are listed by request, section and kind', async (t) => {
  const directory = t.testdir({})
  const clock = createClock(1_700_000_000_000)
  const mailbox = await createMailbox(directory, {}, clock)
  const wanted = [{ section: 0, kind: 'details' }, { section: 0, kind: 'key' }, { section: 11, kind: 'key' }] as const
  for (const at of [...wanted].reverse()) await mailbox.put({ ...entry, ...at, untilMs: at.kind === 'key' ? clock.nowMs() + 1_000 : null })
  await mailbox.put({ ...entry, request: random.bytes(32) })
  await mailbox.stop()
  await t.rejects(mailbox.get(address), { code: 'VAULT_STOPPED' })
  const again = await createMailbox(directory, {}, clock)
  t.teardown(() => again.stop())
  t.equal(again.expiring, 2)
  const found = await again.list(address.request)
  t.same(found.map(({ section, kind }) => ({ section, kind })), wanted)
  t.match(found[0], { origin: 2, storedAtMs: 1_700_000_000_000, untilMs: null })
  t.same(Buffer.from(found[0]!.sealed), entry.sealed)
  t.same(await again.list(random.bytes(32)), [])
})
