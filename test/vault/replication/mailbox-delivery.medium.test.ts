import { readFileSync } from 'node:fs'
import t from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import type { MailboxAddress } from '../../../vault/mailbox/mailbox.ts'
import { decodeRequest, encodeAnswer, encodeRequest } from '../../../vault/replication/messages.ts'
import type { VaultRequest } from '../../../vault/replication/messages.ts'
import { PostOffice } from '../../../vault/replication/mailbox-delivery.ts'
import { createCluster, type Vault } from '../cluster.ts'
import { createClock, filesWith, random } from '../fixtures.ts'
import { flipByte } from '../object-files.ts'

const address = { request: random.bytes(32), section: 0, kind: 'key' } as const
const entry = { ...address, sealed: Buffer.from('canary-sealed-bytes'), untilMs: null }

t.test('a member that may not post is refused everywhere but at home, and given up after a minute; nothing of it stays', async (t) => {
  const clock = createClock()
  const cluster = await createCluster(t.testdir({}), 3, clock)
  t.teardown(() => cluster.stop())
  cluster.mayPost = async (member) => member !== 2
  const { office } = cluster.vaults[1]!
  t.same(await office.put(entry), { delivered: [], waiting: [1, 3], refused: [] })
  t.equal(await cluster.vaults[0]!.mailbox.get(address), undefined)
  clock.advance(59_999)
  await office.retry()
  t.equal(office.waiting, 2)
  clock.advance(1)
  await office.retry()
  t.equal(office.waiting, 0)
  t.equal(await cluster.vaults[0]!.mailbox.get(address), undefined)
  const other = { ...address, section: 5 }
  t.match(await office.delete(other), { found: false, delivered: { length: 0 } })
  t.match(await cluster.vaults[2]!.office.put({ ...entry, section: 5 }), { delivered: [1] }, 'a stranger cannot forbid an entry beforehand')
})

t.test('a member that had not seen the decision yet takes the entry once it has', async (t) => {
  const cluster = await createCluster(t.testdir({}), 2)
  t.teardown(() => cluster.stop())
  cluster.mayPost = async () => false
  t.match(await cluster.vaults[0]!.office.put(entry), { waiting: [2] })
  cluster.mayPost = async () => true
  await cluster.vaults[0]!.office.retry()
  t.equal(cluster.vaults[0]!.office.waiting, 0)
  t.match(await cluster.vaults[1]!.mailbox.get(address), { origin: 1 })
})

t.test('only the node that posted an entry deletes it elsewhere', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  await cluster.vaults[0]!.office.put(entry)
  t.match(await cluster.vaults[1]!.office.delete(address), { delivered: { length: 0 } })
  t.match(await cluster.vaults[0]!.mailbox.get(address), { origin: 1 })
  t.match(await cluster.vaults[2]!.mailbox.get(address), { origin: 1 })
})

t.test('what was deleted here is not fetched from a member that has not heard of it', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  const { office } = cluster.vaults[0]!
  await office.put(entry)
  cluster.down.add(3)
  t.match(await office.delete(address), { delivered: [2], waiting: [3] })
  cluster.down.clear()
  for (const vault of cluster.vaults.slice(0, 2)) await t.rejects(vault.office.get(address), { code: 'MAILBOX_NOT_FOUND' })
})

t.test('the deletion of details reaches a member that was away, also when who asked for it starts anew meanwhile', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  cluster.mayErase = (member, { trail }) => member === 1 && toHex(trail) === '07'
  const [{ office, mailbox }, , third] = cluster.vaults as [Vault, Vault, Vault]
  const details = { ...address, kind: 'details' } as const
  await office.put({ ...entry, ...details })
  cluster.down.add(3)
  t.match(await office.delete(details, Uint8Array.of(7)), { delivered: [2], waiting: [3] })
  cluster.down.clear()
  const restarted = cluster.restart(1)
  await restarted.start()
  t.equal(restarted.waiting, 1)
  await restarted.retry()
  await t.rejects(third.office.get(details), { code: 'MAILBOX_NOT_FOUND' })
  t.same(await mailbox.owed(), [])
})

t.test('details that another member had erased do not come to one that was away and lags', async (t) => {
  const clock = createClock()
  const cluster = await createCluster(t.testdir({}), 3, clock)
  t.teardown(() => cluster.stop())
  const [author, patients, third] = cluster.vaults as [Vault, Vault, Vault]
  const details = { ...address, kind: 'details' } as const
  cluster.mayPost = async (member) => member === 1
  cluster.mayErase = (member) => member === 2
  cluster.down.add(3)
  await author.office.put({ ...entry, ...details })
  t.match(await patients.office.delete(details), { delivered: [1], waiting: [3] })
  clock.advance(120_000)
  cluster.down.clear()
  cluster.mayErase = () => false
  await patients.office.retry()
  clock.advance(3_600_000)
  await patients.office.retry()
  t.equal((await patients.mailbox.owed()).length, 1, 'however long it replays the chain')
  await author.office.retry()
  t.equal(author.office.waiting, 0)
  t.equal(await third.mailbox.get(details), undefined)
  cluster.mayErase = (member) => member === 2
  await patients.office.retry()
  t.same([await patients.mailbox.owed(), await third.mailbox.isDeleted(details)], [[], true])
})

t.test('a damaged copy keeps nobody from deleting an entry, here or elsewhere', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  cluster.mayErase = (member) => member === 1
  const [first, second, third] = cluster.vaults as [Vault, Vault, Vault]
  for (const kind of ['key', 'details'] as const) {
    await first.office.put({ ...entry, kind })
    for (const { directory } of [first, second]) for (const path of filesWith(directory, 'canary-sealed-bytes')) flipByte(path, readFileSync(path).indexOf('canary-sealed-bytes'))
    t.match(await first.office.delete({ ...address, kind }), { found: true, delivered: [2, 3] }, kind)
    t.ok(await third.mailbox.isDeleted({ ...address, kind }))
  }
})

t.test('a damaged copy hides none that other members have', async (t) => {
  const cluster = await createCluster(t.testdir({}), 2)
  t.teardown(() => cluster.stop())
  const [{ office, directory }] = cluster.vaults as [Vault, Vault]
  await office.put(entry)
  for (const path of filesWith(directory, 'canary-sealed-bytes')) flipByte(path, readFileSync(path).indexOf('canary-sealed-bytes'))
  t.same(Buffer.from((await office.get(address)).sealed), entry.sealed)
  cluster.down.add(2)
  await t.rejects(office.get(address), { code: 'MAILBOX_DAMAGED' }, 'the last one is not told as missing')
})

/** The post office of node 1 beside one other node, which does not answer while `isUp` is false. `owed` is what is on disk. */
function officeBeside(other: { node: number; member: number }) {
  const far = { isUp: false, erasedAt: [] as number[], owed: new Set<string>(), shown: 0 }
  const debt = (to: number, { request, kind }: MailboxAddress): string => `${to} ${toHex(request)} ${kind}`
  const mailbox = {
    put: async () => true, get: async () => undefined, delete: async () => true, isDeleted: async () => false,
    owe: async (to: number, of: MailboxAddress) => { far.owed.add(debt(to, of)) }, settle: async (to: number, of: MailboxAddress) => { far.owed.delete(debt(to, of)) },
  }
  const ask = async (node: number, { kind }: VaultRequest): Promise<void> => {
    if (!far.isUp) throw new SteleError({ code: 'P2P_UNREACHABLE', message: 'the node does not answer' })
    if (kind === 'erase') far.erasedAt.push(node)
  }
  const metrics = { mailboxWaiting: { set: (count: number) => { far.shown = count } } }
  return { far, office: new PostOffice({ node: 1, retryIntervalMs: 3_600_000 }, { mailbox, client: { nodes: () => [other], ask }, clock: createClock(), logger: silentLogger, metrics } as never) }
}

t.test('no amount of mail pushes out the deletion of details', async (t) => {
  const { far, office } = officeBeside({ node: 2, member: 2 })
  await office.delete({ ...address, kind: 'details' })
  for (let section = 0; section < 10_001; section++) await office.put({ ...entry, section })
  t.equal(office.waiting, 10_000)
  far.isUp = true
  await office.retry()
  t.same([far.erasedAt, far.owed.size], [[2], 0])
})

t.test('who replaces its node still has the details erased that the lost one had', async (t) => {
  const other = { node: 2, member: 2 }
  const { far, office } = officeBeside(other)
  await office.delete({ ...address, kind: 'details' })
  other.node = 5
  far.isUp = true
  await office.retry()
  t.same([far.erasedAt, far.owed.size], [[5], 0], 'a copy of its mailbox may have come along')
})

t.test('the deletion of details stays owed to a member that this node does not know yet', async (t) => {
  const other = { node: 2, member: 2 }
  const { far, office } = officeBeside(other)
  await office.delete({ ...address, kind: 'details' })
  await office.retry()
  t.equal(far.shown, 1)
  other.member = 3
  await office.retry()
  t.same([far.owed.size, far.shown], [1, 0], 'one that has left for good raises no alert')
  other.member = 2
  far.isUp = true
  await office.retry()
  t.same([far.erasedAt, far.owed.size], [[2], 0])
})

t.test('an entry is at every member once posted, and nowhere on disk once deleted', async (t) => {
  const directory = t.testdir({})
  const cluster = await createCluster(directory, 4)
  t.teardown(() => cluster.stop())
  t.match(await cluster.vaults[0]!.office.put(entry), { delivered: [2, 3, 4], waiting: { length: 0 }, refused: { length: 0 } })
  for (const vault of cluster.vaults) t.same(Buffer.from((await vault.office.get(address)).sealed), entry.sealed)
  t.equal(filesWith(directory, 'canary-sealed-bytes').length, 4)
  t.match(await cluster.vaults[0]!.office.delete(address), { found: true, delivered: [2, 3, 4] })
  t.same(filesWith(directory, 'canary-sealed-bytes'), [])
  for (const vault of cluster.vaults) await t.rejects(vault.office.get(address), { code: 'MAILBOX_NOT_FOUND' })
})

t.test('a member that was away gets entry and deletion later; meanwhile its readers collect', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  const [first, second, third] = cluster.vaults
  cluster.down.add(3)
  t.match(await first!.office.put(entry), { delivered: [2], waiting: [3] })
  t.equal(first!.office.waiting, 1)
  await first!.office.retry()
  t.equal(first!.office.waiting, 1)
  cluster.down.clear()
  t.same(Buffer.from((await third!.office.get(address)).sealed), entry.sealed, 'collected from another member')
  t.equal(await third!.mailbox.get(address), undefined)
  await first!.office.retry()
  t.equal(first!.office.waiting, 0)
  t.match(await third!.mailbox.get(address), { origin: 1 })

  cluster.down.add(2)
  await first!.office.put({ ...entry, section: 1 })
  t.match(await first!.office.delete({ ...address, section: 1 }), { waiting: [2] })
  t.equal(first!.office.waiting, 1, 'the posting that the deletion overtook is off the list')
  cluster.down.clear()
  await first!.office.retry()
  await t.rejects(second!.mailbox.put({ ...entry, section: 1, origin: 1 }), { code: 'MAILBOX_DELETED' })
})

t.test('an entry is taken from a member that may post it; what only others have is not the same for ever', async (t) => {
  const cluster = await createCluster(t.testdir({}), 4)
  t.teardown(() => cluster.stop())
  cluster.mayPost = async (member) => member === 3
  const [reader, , custodian, friend] = cluster.vaults
  const lie = encodeAnswer({ kind: 'entry', value: { sealed: random.bytes(176), origin: 3, storedAt: 0n, until: null } })
  cluster.tamper = (node, request) => (node === 2 && request.kind === 'collect' ? lie : undefined)
  t.notSame(Buffer.from((await reader!.office.get(address)).sealed), entry.sealed, 'nobody but the reader can tell')
  await custodian!.mailbox.put({ ...entry, origin: 3 })
  for (let i = 0; i < 20; i++) t.same(Buffer.from((await reader!.office.get(address)).sealed), entry.sealed)
  await friend!.mailbox.put({ ...entry, origin: 3 })
  cluster.down.add(3)
  while (!Buffer.from((await reader!.office.get(address)).sealed).equals(entry.sealed));
  t.pass('who asks again comes by the right one')
})

t.test('a member that never answers holds up neither who reads, nor who posts, nor what waits for others', async (t) => {
  // A request may take longer than this test, so a call that waits for the silent member fails the test.
  const cluster = await createCluster(t.testdir({}), 4, undefined, { requestTimeoutMs: 3_600_000 })
  t.teardown(() => cluster.stop())
  const [first, second] = cluster.vaults
  cluster.silent.add(3)
  cluster.down.add(4)
  const alive = setInterval(() => undefined, 1_000) // Timeouts of requests alone do not keep a process running.
  t.teardown(() => clearInterval(alive))
  await t.rejects(second!.office.get(address), { code: 'MAILBOX_NOT_FOUND' })
  t.match(await first!.office.put(entry), { delivered: [2], waiting: [3, 4] })
  const asked = cluster.requests.length
  t.match(await first!.office.put({ ...entry, section: 1 }), { delivered: [2], waiting: [3, 4] })
  t.equal(cluster.requests.length - asked, 2, 'the silent one is not waited for twice')
  cluster.down.clear()
  const stopping = new AbortController()
  const retrying = first!.office.retry(stopping.signal)
  while (first!.office.waiting > 2) await new Promise((resolve) => setImmediate(resolve))
  t.match(await cluster.vaults[3]!.mailbox.get(address), { origin: 1 })
  stopping.abort()
  await retrying
})

t.test('an expired delivery is not made, an expired copy not collected', async (t) => {
  const clock = createClock()
  const cluster = await createCluster(t.testdir({}), 2, clock)
  t.teardown(() => cluster.stop())
  cluster.down.add(2)
  await cluster.vaults[0]!.office.put({ ...entry, untilMs: clock.nowMs() + 1_000 })
  clock.advance(1_000)
  cluster.down.clear()
  cluster.requests.length = 0
  await cluster.vaults[0]!.office.retry()
  t.same(cluster.requests, [])
  t.equal(cluster.vaults[0]!.office.waiting, 0)
  cluster.tamper = (_node, request) => (request.kind === 'collect' ? encodeAnswer({ kind: 'entry', value: { sealed: entry.sealed, origin: 1, storedAt: 0n, until: BigInt(clock.nowMs()) } }) : undefined)
  await t.rejects(cluster.vaults[1]!.office.get(address), { code: 'MAILBOX_NOT_FOUND' })
})

t.test('bytes that are no request are the peer\'s fault', async (t) => {
  for (const bytes of [new Uint8Array(0), Uint8Array.of(0x80), random.bytes(100)]) t.throws(() => decodeRequest(bytes), { code: 'VAULT_MESSAGE_INVALID' })
  const good = encodeRequest({ kind: 'collect', value: address })
  t.throws(() => decodeRequest(good.subarray(1)), { code: 'VAULT_MESSAGE_INVALID' })
  t.match(decodeRequest(good), { kind: 'collect' })
})

t.test('starting and stopping twice is harmless', async (t) => {
  const cluster = await createCluster(t.testdir({}), 1)
  t.teardown(() => cluster.stop())
  const { office } = cluster.vaults[0]!
  await office.start()
  await office.start()
  await office.stop()
  await office.stop()
  t.equal(office.waiting, 0)
})
