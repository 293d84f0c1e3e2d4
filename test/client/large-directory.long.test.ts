// A staff directory of 50,000 entries, through the SDK and the nodes' own stores, checks and reads.
// Replication and the commands are in test/e2e/audit.long.test.ts.
import { join } from 'node:path'
import t from 'tap'
import { nameAt } from '../../client/staff/former-names.ts'
import { publishDirectory } from '../../client/actions/staff/publish-directory.ts'
import { createClient } from '../../client/create-client.ts'
import { fetchDirectory } from '../../client/staff/fetch-directory.ts'
import { NodeDirectory } from '../../node/api/directory.ts'
import { MAIN, PARTS } from '../../node/directory/directory-formats.ts'
import { DirectoryKeeper } from '../../node/directory/directory-keeper.ts'
import { DirectoryStore } from '../../node/directory/directory-store.ts'
import { fromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { createSigner } from '../../primitives/signature.ts'
import { partOf, signPart } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { openDirectory } from '../../primitives/staff-directory/staff-directory.ts'
import { testDirectory } from '../helpers/directory.ts'

t.setTimeout(180_000)

const id = (n) => sha256(u32Bytes(n))
const chain = id(0)
const institution = id(1)
const PATIENT = id(2)
const person = (n) => ({ account: id(100 + n), name: `Dr Firstname Lastname ${n}`, title: 'Nurse' })
const people = (count) => Array.from({ length: count }, (_, n) => person(n))
const member = 2
let operator = createSigner(id(3))
let movedBytes = 0

/** A transport to one node. `changes` replaces methods, and null removes one. */
function transportOf(methods, changes = {}) {
  const node = {
    nodes: () => [node],
    with: (others) => transportOf(methods, others),
    async request(method, given) {
      const params = typeof given === 'function' ? given() : given
      const handle = { ...methods, ...changes }[method]
      if (handle === null) throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: method })
      const answer = await handle(params)
      movedBytes += JSON.stringify([params, answer]).length
      return answer
    },
  }
  return node
}

async function openNode(folder) {
  const ledger = {
    chain,
    operatorKey: () => operator.publicKey,
    account: (account) => ({
      member,
      kind: toHex(account) === toHex(PATIENT) ? 'patient' : 'clinician',
    }),
  }
  async function serviceOf(format) {
    const options = { format, folder: join(folder, format.name), chain, secret: id(4) }
    const store = new DirectoryStore(options, { warn: ({ code }) => t.fail(code) })
    await store.start()
    return { store, keeper: new DirectoryKeeper(store, ledger) }
  }
  const [main, parts] = await Promise.all([MAIN, PARTS].map(serviceOf))
  const api = new NodeDirectory(undefined, { main, parts })
  return transportOf({
    identity_members: () => ({ items: [{ member, account: toHex(institution), name: 'clinic' }] }),
    directory_get: () => api.get(member),
    directory_parts: (params) => api.parts(member, params.parts),
    directory_publish: ({ directory }) =>
      main.keeper.take(fromHex(directory)).then(() => ({ copies: 1 })),
    directory_publishPart: ({ part }) =>
      parts.keeper.take(fromHex(part)).then(() => ({ copies: 1 })),
  })
}

/** A node of release 0.2.0 has the main document only. */
const asReleased = (node) =>
  node.with({
    directory_get: async () => ({ directory: (await node.request('directory_get', {})).directory }),
    directory_parts: null,
    directory_publishPart: null,
  })
const clientOf = (...nodes) =>
  createClient({
    transport: { ...nodes[0], nodes: () => nodes },
    chain: { id: chain },
    account: { id: institution, signer: operator },
  })
const read = (client, accounts) =>
  fetchDirectory(client, { member, operatorKey: operator.publicKey, accounts }, {})
async function entryOf(client, account) {
  const { directory } = await read(client, [account])
  return directory.staff.find((entry) => toHex(entry.account) === toHex(account))
}
async function measured(what, work) {
  const before = movedBytes
  const startMs = performance.now()
  const result = await work()
  const bytes = movedBytes - before
  t.comment(`${what}: ${bytes} bytes, ${Math.round(performance.now() - startMs)} ms`)
  return { result, bytes }
}

const folder = testDirectory(t)
const node = await openNode(folder)
const client = clientOf(node)

await t.test('a directory that is full at release 0.2.0 grows to 50,000 entries', async (t) => {
  const released = clientOf(asReleased(node))
  await publishDirectory(released, { add: people(4_000) })
  await t.rejects(publishDirectory(released, { add: [person(4_000)] }), {
    code: 'DIRECTORY_TOO_LARGE',
  })
  await publishDirectory(clientOf(asReleased(node), node), { add: [person(4_000)] })
  await measured('publish all', () => publishDirectory(client, { add: people(50_000) }))

  const { directory } = await read(clientOf(asReleased(node), await openNode(folder)))
  t.equal(new Set(directory.staff.map(({ name }) => name)).size, 50_000, 'after a restart')
  const main = openDirectory(chain, fromHex((await node.request('directory_get', {})).directory))
  t.match(main.directory, { sequence: 1, staff: { length: 4_000 } }, 'older readers lose nothing')
})

await t.test('adding or finding one person moves a small share of it', async (t) => {
  const added = person(50_000)
  const add = await measured('add one', () => publishDirectory(client, { add: [added] }))
  const one = await measured('read one', () => entryOf(client, added.account))
  const all = await measured('read all', () => read(client))
  t.equal(one.result.name, added.name)
  t.equal(add.result.sequence, all.result.directory.sequence)
  t.ok(Math.max(add.bytes, one.bytes) < all.bytes / 8)
})

await t.test('entries of parts change like any other, also at the same time', async (t) => {
  const { account } = person(20_000)
  const neighbour = people(9_000).findLast((each) => partOf(each.account) === partOf(account))
  await Promise.all(
    [account, neighbour.account].map((each) => publishDirectory(client, { remove: [each] })),
  )
  t.match(await entryOf(client, account), { left: true })
  t.match(await entryOf(client, neighbour.account), { left: true })
  await publishDirectory(client, { forget: [account] })
  t.equal(await entryOf(client, account), undefined)
  await t.rejects(publishDirectory(client, { remove: [account] }), { code: 'DIRECTORY_NOT_LISTED' })
  await t.rejects(publishDirectory(client, { add: [{ account: PATIENT, name: 'Ana' }] }), {
    code: 'DIRECTORY_NOT_STAFF',
  })
})

await t.test('a rename keeps the former name, until the entry is forgotten', async (t) => {
  const own = await openNode(testDirectory(t))
  const { account } = person(1)
  const startMs = Date.now()
  const change = (what, afterMs) =>
    publishDirectory({ ...clientOf(own), nowMs: () => startMs + afterMs }, what)
  const rename = (name, afterMs) => change({ add: [{ account, name }] }, afterMs)
  async function namesAt(...times) {
    const { directory, former = [] } = await read(clientOf(own), [account])
    return times.map((afterMs) => nameAt(directory.staff[0], former, startMs + afterMs))
  }
  await rename('Vik', 0)
  await rename('Aas', 10)
  await rename('Aas', 15)
  await rename('Vik', 20)
  await change({ remove: [account] }, 25)
  t.same(await namesAt(5, 12, 17, 30), ['Vik', 'Aas', 'Aas', 'Vik'])
  await change({ forget: [account] }, 40)
  await rename('Lund', 50)
  t.same(await namesAt(5, 12, 60), ['Lund', 'Lund', 'Lund'])
  await publishDirectory(clientOf(asReleased(own)), { add: [{ account, name: 'Moe' }] })
  t.same(await namesAt(5), ['Moe'], 'a node of release 0.2.0 renames as it did')
})

await t.test('one node cannot forge, roll back or block a part', async (t) => {
  const { account, name } = person(30_000)
  const part = partOf(account)
  const { directory } = await node.request('directory_get', {})
  const serving = (sequence, signer) => {
    const staff = [{ account, name: 'Mallory', title: null, left: false }]
    const copy = toHex(signPart(chain, { member, part, sequence, staff, former: [] }, signer))
    return node.with({
      directory_get: () => ({ directory, parts: [{ part, sequence: 99 }] }),
      directory_parts: () => ({ items: [copy] }),
    })
  }
  const failing = node.with({ directory_parts: null })
  const malformed = node.with({ directory_get: () => ({ directory, parts: 7 }) })
  for (const faulty of [serving(99, createSigner(id(9))), serving(0, operator), failing, malformed])
    t.equal((await entryOf(clientOf(faulty, node), account)).name, name)
  await t.rejects(read(clientOf(failing), [account]), { code: 'RPC_METHOD_UNKNOWN' })
})

await t.test(
  'long names overflow by their bytes, and signing again covers every part',
  async (t) => {
    const own = await openNode(testDirectory(t))
    const long = '医'.repeat(100)
    const add = people(750).map(({ account }) => ({ account, name: long, title: long }))
    await publishDirectory(clientOf(own), { add })
    operator = createSigner(id(5))
    const renewed = clientOf(own)
    t.same(await read(renewed), { state: 'other-key' })
    await t.rejects(publishDirectory(renewed, { add: [person(750)] }), {
      code: 'DIRECTORY_KEY_CHANGED',
    })
    await publishDirectory(renewed, {}, { resign: true })
    t.equal((await read(renewed)).directory.staff.length, 750)
  },
)
