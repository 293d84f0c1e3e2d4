// Deletion notices on a chain in memory, whose blocks count as pruned.
import assert from 'node:assert/strict'
import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readChart } from '../../../contracts/charts/read.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { listNotices } from '../../../gateway/fhir/copies/notices.ts'
import { NOTICE_MS, RecentClosings } from '../../../gateway/fhir/copies/recent-closings.ts'
import { ServedCopies } from '../../../gateway/fhir/copies/served-copies.ts'
import { closedAmong, listClosings } from '../../../node/charts/closings.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { erasureDecisionBytes } from '../../../primitives/calls/charts/charts.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { chooser } from '../../helpers/choose.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.setTimeout(120_000)
const CALLERS = ['lab', 'ward'].map((id) => ({ grant: { profile: { id } } }))
const [LAB] = CALLERS

function scene(t) {
  const world = new ChartWorld()
  const folder = testDirectory(t)
  const { account } = world.patient
  const subject = toHex(account)
  async function callSigned(method, params) {
    const { reader } = world
    if (method === 'custody_closed')
      return { records: closedAmong(reader, fromHex(params.subject), params.records) }
    const store = { height: Number(world.height), floor: Infinity, receipts: async () => [] }
    return listClosings({ store, reader, pause: async () => {} }, params)
  }
  const parts = { institution: { client: { callSigned } }, masterKey: bytes32('key'), logger }
  return {
    world,
    subject,
    filesOf: (store) => globSync(join(folder, store, 'files/*/*')),
    start: () => new GatewayContext({ file: () => folder }, parts),
    copyOf: (id) => ({ subject, record: toHex(world.recordId(id)), type: 'Flag', id }),
    send: (call, args) => world.call(world.hospital, 'charts', call, { subject: account, ...args }),
    isLive: (name) =>
      historyOf(readChart(world.reader, account), world.recordId(name)).at(-1)?.state === 'live',
  }
}

const noticesAfter = (context, caller, after) =>
  listNotices(context, caller, {
    isRecent: ({ height }) => height > after,
    hasType: () => true,
    hasChart: () => true,
  })

t.test('a poller keeps exactly the live records that it was served', async (t) => {
  const kinds = new Set()
  for (const seed of [1, 2]) {
    const { world, start, copyOf, send, isLive } = scene(t)
    const choose = chooser(seed)
    const pollers = CALLERS.map((caller) => ({
      caller,
      after: 0,
      served: new Set(),
      kept: new Set(),
    }))
    const waiting = []
    let context = start()
    const announce = ({ code, tx }) => code === 'OK' && waiting.push(tx)
    function decide(decision, erasure = waiting.pop() ?? world.fresh()) {
      const signature = signerOf('governance 1').sign(
        erasureDecisionBytes(world.chain, erasure, decision),
      )
      world.call(world.hospital, 'charts', 'decideErasure', { erasure, decision, signature })
    }
    async function serve(name, { caller, served, kept }) {
      if (!isLive(name)) return
      await context.service(ServedCopies).note(caller, [copyOf(name)])
      served.add(name)
      kept.add(name)
    }
    async function poll(_name, poller) {
      for (const { id, isGone } of await noticesAfter(context, poller.caller, poller.after)) {
        assert.ok(poller.served.has(id), 'it was never served')
        assert.equal(isGone, !isLive(id))
        kinds.add(isGone)
        poller.kept[isGone ? 'delete' : 'add'](id)
      }
      poller.after = Number(world.height)
      assert.ok([...poller.kept].every(isLive), `seed ${seed}`)
    }
    const moves = [
      serve,
      serve,
      poll,
      (name) => world.store([name]),
      (name) => send('withdraw', { records: [world.recordId(name)], reason: 'wrong-patient' }),
      (name) => announce(send('erase', { records: [world.recordId(name)] })),
      () => decide(['undo', 'skip-delay'][choose(2)]),
      async (name, poller) => {
        const { tx } = send('eraseAll')
        await poll(name, poller)
        decide('undo', tx)
        await poll(name, poller)
        assert.deepEqual(poller.kept, new Set([...poller.served].filter(isLive)))
      },
      () => (context = start()),
    ]
    world.store(['r0', 'r1', 'r2', 'r3', 'r4'])
    for (let step = 0; step < 80; step++)
      await moves[choose(moves.length)](`r${choose(5)}`, pollers[choose(2)])
  }
  t.equal(kinds.size, 2, 'both deletions and undos were reported')
})

t.test('the lists outlast a full disk and damage, and forget closed records in time', async (t) => {
  const { world, subject, start, copyOf, filesOf } = scene(t)
  const erase = (call, args) =>
    world.call(world.patient, 'charts', call, { subject: fromHex(subject), ...args })
  const names = Array.from({ length: 2_100 }, (_, at) => `r${at}`)
  world.store(['r0', 'r2099'])
  const first = start()
  let isFull = true
  first.watchTable = (_name, table) => ({
    get: (id) => table.get(id),
    entries: (onDamaged) => table.entries(onDamaged),
    put: (id, value) => (isFull ? Promise.reject(new Error('ENOSPC')) : table.put(id, value)),
  })
  await t.resolves(first.service(ServedCopies).note(LAB, names.map(copyOf)), 'the read goes on')
  isFull = false
  erase('erase', { records: [world.recordId('r2099')] })
  await first.service(RecentClosings).tend(Number(world.timeMs))
  writeFileSync(filesOf('mark-closings')[0], 'damaged')

  const context = start()
  const copies = context.service(ServedCopies)
  const tendAfter = (ms) => context.service(RecentClosings).tend(Number(world.timeMs) + ms)
  await copies.note(LAB, names.map(copyOf))
  await tendAfter(NOTICE_MS - 1)
  t.same(
    (await noticesAfter(context, LAB, 0)).map(({ id }) => id),
    ['r2099'],
  )
  await tendAfter(NOTICE_MS)
  t.equal((await copies.heldBy(LAB, subject)).map(({ id }) => id).join(), names.slice(0, -1).join())
  erase('eraseAll')
  await tendAfter(NOTICE_MS)
  t.same(['served-copies', 'mark-closings'].flatMap(filesOf), [])
})
