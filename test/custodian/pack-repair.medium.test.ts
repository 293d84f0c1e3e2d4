// The custodian's repair against a node that the test plays. Shares, receipts and proofs are real.
import { mkdtempSync } from 'node:fs'
import t from 'tap'
import { formatRepair } from '../../cli/commands/custody/repair-status.ts'
import { PackRepair } from '../../custodian/repair/pack-repair.ts'
import { Tasks } from '../../host/tasks.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { chartsCalls, shareReceiptBytes } from '../../primitives/calls/charts/charts.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import { rootsOf } from '../../privacy/packs/key-shares.ts'
import { holderKeyBytes, holderKeys, openShareSet } from '../../privacy/packs/share-messages.ts'
import { attester, seed } from '../client/fake-node.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { ObservedChanges } from '../helpers/time/observed-changes.ts'
import { testDirectory } from '../helpers/directory.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

const NODES = [1, 2, 3, 4]
const root = testDirectory(t)

/** Packs of the records a, b and c, which node 4 does not hold. */
function scene(count = 1, packsPerSecond = 50) {
  const world = new ChartWorld()
  const subject = world.patient.account
  const held = new Map()
  for (let i = 0; i < count; i++) {
    const args = world.packArgs(['a', 'b', 'c'].map((name) => name + (i || '')))
    world.call(world.hospital, 'charts', 'registerPack', args)
    const entries = args.slots.map((slot) => ({
      slot,
      key: world.fresh(),
      note: new Uint8Array(0),
    }))
    held.set(toHex(args.pack), { subject, pack: args.pack, entries })
  }
  const { chain, node, client, show } = provingNode(world)
  show(1)
  const seen = { calls: [], slots: [], warnings: [], refusing: [], forgetful: false }
  const listed = new Set(held.keys())
  /** These have lost node 3 too, and the node lists them first. */
  const endangered = new Set()
  const time = { ms: 0, nowMs: () => time.ms, sleep: async (ms) => void (time.ms += ms) }
  const answers = {
    custody_status: () => ({ groups: [{ custodian: 1, repairable: true, packs: listed.size }] }),
    custody_repairs: ({ skip = 0, unless }) => {
      const state = toHex(seed(seen.state?.() ?? 1))
      const holding = { subject: toHex(subject), number: 1, threshold: 3, holders: [1, 2, 3] }
      const items = [...listed]
        .map((pack) => ({ pack, ...holding, live: endangered.has(pack) ? [1, 2] : [1, 2, 3] }))
        .sort((a, b) => a.live.length - b.live.length)
        .slice(skip, skip + (seen.pageSize ?? 512))
      return { state, items: unless === state ? [] : items }
    },
    chart_holders: () => ({
      voters: 4,
      refusals: [],
      items: NODES.map((id) => {
        const key = holderKeys(seed(id)).publicKey
        const signature = toHex(attester(id).sign(holderKeyBytes(chain.id, id, key)))
        return { node: id, key: toHex(key), signature }
      }),
    }),
    chart_deal: async ({ pack, number, shares }) => {
      const place = { chain: chain.id, pack: fromHex(pack), number }
      const receipts = []
      for (const { node: id, sealed } of shares.filter(
        (each) => !seen.refusing.includes(each.node),
      )) {
        const set = await openShareSet(holderKeys(seed(id)), place, fromHex(sealed))
        if (id === 1) seen.slots.push(set.slots)
        const message = shareReceiptBytes(chain.id, place.pack, set, rootsOf(set).root)
        receipts.push({ node: id, signature: toHex(attester(id).sign(message)) })
      }
      return { receipts, refusals: [] }
    },
    chart_keep: () => seen.keepers && { items: [{ keepers: seen.keepers, refusals: [] }] },
    chain_members: () => ({ links: [] }),
    tx_send: ({ transaction }) => {
      const { dealings } = decode(
        chartsCalls.deal,
        decodeTransaction(fromHex(transaction), chain.id).body.args,
      )
      seen.onSend?.(dealings.map(({ pack }) => toHex(pack)))
      seen.calls.push(dealings)
      if (!seen.forgetful) for (const { pack } of dealings) listed.delete(toHex(pack))
    },
  }
  node.intercept = (method, params) => answers[method]?.(params)
  const parts = {
    client,
    packs: { getIntact: async (pack) => held.get(toHex(pack)) },
    erasuresApplied: async () => {},
    logger: { info() {}, warn: (fields) => seen.warnings.push(fields) },
  }
  const options = { directory: mkdtempSync(`${root}/`), member: 1, packsPerSecond }
  const { signal } = new AbortController()
  const open = (changes) => new PackRepair(options, { ...parts, signal, ...changes }, time)
  return {
    chain,
    world,
    subject,
    held,
    listed,
    endangered,
    node,
    show,
    seen,
    time,
    open,
    repair: open(),
  }
}

t.test(
  'packs are dealt to every voter, 32 to a transaction; then a pass is one request',
  async (t) => {
    const { node, seen, repair } = scene(33)
    await repair.pass()
    t.same(
      seen.calls.map(({ length }) => length),
      [32, 1],
    )
    t.match(seen.calls[1][0].dealing, {
      number: 2,
      threshold: 3,
      holders: NODES.map((id) => ({ node: id })),
    })
    node.calls.length = 0
    await repair.pass()
    t.same(node.calls, ['custody_repairs'])
  },
)

t.test('the background task rests only when the node lists no pack', async (t) => {
  const { node, seen, open } = scene()
  const changes = new ObservedChanges()
  const tasks = new Tasks(silentLogger)
  t.teardown(() => tasks.stop())
  tasks.repeat(...open({ changes, signal: tasks.signal }).background)
  await changes.rested()
  t.equal(seen.calls.length, 1)
  t.same(node.calls.slice(-2), ['custody_repairs', 'custody_repairs'], 'it has looked once more')
})

t.test(
  'a slot is left out if its erasure is proven, even while its key is still here',
  async (t) => {
    const { world, subject, show, seen, repair } = scene()
    world.call(world.patient, 'charts', 'erase', { subject, records: [world.recordId('b')] })
    show(2)
    await repair.pass()
    t.same(seen.slots, [[0, 2]])
  },
)

t.test('a pack that lacks the key of a live slot is not dealt, and others still are', async (t) => {
  const { held, seen, repair } = scene(3)
  const [first, second, third] = held.values()
  first.entries.pop()
  held.delete(toHex(second.pack))
  await repair.pass()
  t.same(
    seen.calls.flat().map(({ pack }) => pack),
    [third.pack],
  )
  t.same(seen.warnings, [{ packs: 2 }])
})

t.test('nothing is dealt before the erasures are applied', async (t) => {
  const { seen, open } = scene()
  const erasuresApplied = () => Promise.reject(new Error('catching up'))
  await t.rejects(open({ erasuresApplied }).pass(), /catching up/)
  t.same(seen.slots, [])
})

t.test('a holder that refuses its shares causes no transaction and few dealings', async (t) => {
  const { seen, repair } = scene(12)
  seen.refusing = [4]
  await repair.pass()
  t.same(seen.calls, [])
  t.ok(seen.slots.length <= 4)
})

t.test('under protocol 4, a missing holder that is still away gets a box', async (t) => {
  const { seen, repair } = scene(6)
  seen.refusing = [4]
  seen.keepers = [1, 2, 3]
  await repair.pass()
  const holders = seen.calls.flat().map(({ dealing }) => dealing.holders.map(({ node }) => node))
  t.same(
    holders,
    Array.from({ length: 6 }, () => [1, 2, 3, 4]),
  )
})

t.test('a holder that always claims a loss causes ten dealings an hour', async (t) => {
  const { chain, seen, time, repair } = scene()
  seen.forgetful = true
  for (let i = 0; i < 12; i++) await repair.pass()
  t.equal(seen.calls.length, 10)

  const { members } = chain
  t.intercept(chain, 'members', { value: { ...members, voters: members.voters.slice(1) } })
  time.ms += 600_000
  await repair.pass()
  t.ok(seen.calls.length > 10, 'but it cannot block the repair after a change of members')
})

t.test('dealing keeps its rate, turns to endangered packs, and shows its progress', async (t) => {
  const { listed, endangered, seen, time, repair } = scene(12, 2)
  const ids = [...listed]
  const sent = []
  time.ms = 100_000
  seen.onSend = (packs) => {
    sent.push({
      ms: time.ms - 100_000,
      packs: packs.map((id) => ids.indexOf(id)),
      ...repair.progress,
    })
    endangered.add(ids[11])
  }
  await repair.pass()
  t.same(
    sent.map(({ ms }) => ms),
    [0, 1000, 2000, 3000, 4000, 5000],
  )
  t.same(
    sent.flatMap(({ packs }) => packs),
    [0, 1, 2, 3, 4, 5, 11, 6, 7, 8, 9, 10],
  )
  t.same(
    sent.map(({ remainingSeconds }) => remainingSeconds),
    [null, 5, 4, 3, 2, 1],
  )
  t.same(formatRepair(sent[2]), [
    'repair: 4 of 12 packs dealt again, 120 a minute; about 1 min left',
  ])
  t.match(repair.progress, { dealt: 0, left: 0, remainingSeconds: 0 })
})

t.test('after a restart it goes on, and still knows its own dealings', async (t) => {
  const { seen, open, repair } = scene(6, 2)
  Object.assign(seen, { pageSize: 2, state: () => (seen.calls.length === 0 ? 1 : 2) })
  await repair.pass()
  const next = open()
  await next.journal.load()
  t.same([next.progress.dealt, next.made.size, next.made], [2, 2, repair.made])
  await next.pass()
  t.equal(seen.calls.flat().length, 6)
})

t.test('packs without keys starve no others, though every pass is cut short', async (t) => {
  const { held, listed, seen, repair } = scene(6)
  const lost = [...listed].slice(0, 4)
  for (const pack of lost) held.delete(pack)
  seen.pageSize = 2
  for (let pass = 1; pass <= 2; pass++) {
    let pages = 0
    seen.state = () => (++pages <= 2 ? pass : 99)
    await repair.pass()
  }
  t.same([...listed], lost)
})

t.test('inherited packs are dealt as their keys arrive, before the rest of the list', async (t) => {
  const { held, listed, seen, repair } = scene(8)
  const [first, second] = listed
  const withheld = new Map(held)
  for (const pack of [first, second]) held.delete(pack)
  function arrive(pack) {
    held.set(pack, withheld.get(pack))
    repair.keysArrived()
  }
  seen.pageSize = 2
  seen.onSend = () => held.has(first) || arrive(first)
  await repair.pass()
  t.same(
    seen.calls[1].map(({ pack }) => toHex(pack)),
    [first],
  )
  t.same([...listed], [second])
  arrive(second)
  await repair.pass()
  t.equal(listed.size, 0, 'without the back-off')
})

t.test('a pack that always fails is singled out, and tried again later', async (t) => {
  const { held, listed, time, open } = scene(5)
  let failing = [...listed][1]
  const getIntact = async (pack) => {
    if (toHex(pack) !== failing) return held.get(toHex(pack))
    throw new SteleError({ code: 'VAULT_IO', message: 'a bad sector' })
  }
  const repair = open({ packs: { getIntact } })
  for (let i = 0; i < 2; i++) await t.rejects(repair.pass(), { code: 'VAULT_IO' })
  await repair.pass()
  t.same([...listed], [failing])
  time.ms += 120_000
  t.match(repair.progress, { dealt: 4, left: 1, remainingSeconds: null })
  failing = undefined
  await repair.pass()
  t.equal(listed.size, 0)
})
