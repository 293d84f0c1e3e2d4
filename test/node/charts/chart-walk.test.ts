// What nodes and the audit trail work out from parts of a log equals what folding all of it gives.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { OpenedRecords } from '../../../client/audit/opened-records.ts'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { readChart, readRows } from '../../../contracts/charts/read.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { ChartRecords } from '../../../node/api/charts/chart-records.ts'
import { PermittedSet } from '../../../node/charts/permitted-set.ts'
import { readableCharts } from '../../../node/charts/readable-charts.ts'
import { RecordLists } from '../../../node/charts/record-lists.ts'
import { bytesToText, toHex } from '../../../primitives/bytes.ts'
import { flagsOf, newestOf, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { reopeningBytes } from '../../../primitives/calls/charts/charts.ts'
import {
  originsBySlot,
  originsKey,
  originsRow,
} from '../../../primitives/calls/charts/compactions.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../../primitives/codec.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { sectionOf, signerOf } from '../../helpers/contract-world.ts'

function scene() {
  const world = new ChartWorld()
  world.divide()
  world.grant()
  const subject = world.patient.account
  const requester = world.doctor.account
  const spent = { reads: 0, pauses: 0 }
  const reader = { get: (...args) => (spent.reads++, world.reader.get(...args)) }
  const pause = async () => void spent.pauses++
  const sources = () => sourcesAt(reader, world.timeMs)
  const use = {
    subject,
    requester,
    part: 'body',
    action: 'read',
    purpose: 'TREAT',
    capacity: 'self',
  }
  const lists = new RecordLists(pause)
  const followed = new PermittedSet(use)
  return {
    world,
    subject,
    spent,
    use,
    records: () => ChartRecords.of(reader, undefined, lists, subject),
    async digest(set = followed) {
      await set.advance(reader, () => authorityFor(sources(), use), pause)
      return set.digest
    },
    async readable(selection) {
      const query = { reader: toHex(requester), purpose: 'TREAT', subject: toHex(subject) }
      const { items } = await readableCharts(sources, { ...query, ...selection }, pause)
      return (items[0]?.records ?? []).map(({ record, version }) => `${record}/${version}`)
    },
  }
}

async function play(moves, reached) {
  const { world, subject, use, records, digest, readable } = scene()
  const send = (call, args, by = world.hospital) =>
    world.call(by, 'charts', call, { subject, ...args })
  const idOf = (each) => toHex(each.record ?? recordIdOf({ subject }, each))
  const nameOf = (each) => `${idOf(each)}/${each.version ?? each.current}`
  const listed = new Map()
  const withdrawals = []
  const digests = new Map()
  const decisions = []
  const makes = {
    store: (entry) => world.store([entry, `new ${world.height}`]),
    import(entry) {
      const id = world.fresh(16)
      world.store([entry], { import: { id, part: 0, last: false } })
      return world.store([`new ${world.height}`], { import: { id, part: 1, last: true } })
    },
    older() {
      const record = world.fresh()
      const args = world.registration(subject, record, [sectionOf('d'), sectionOf('b')])
      listed.set(toHex(record), `${toHex(record)}/1`)
      return world.call(world.hospital, 'records', 'register', args).code
    },
    relabel: (entry) =>
      send('relabel', { revision: world.revision, labels: world.labels([entry]) }).code,
    withdraw({ name }) {
      const { tx, code } = send('withdraw', {
        records: [world.recordId(name)],
        reason: 'duplicate',
      })
      if (code === 'OK') withdrawals.push(tx)
      return code
    },
    reopen() {
      if (withdrawals.length === 0) return 'none'
      const signature = signerOf('governance 1').sign(
        reopeningBytes(world.chain, subject, withdrawals),
      )
      return send('reopen', { withdrawals: withdrawals.splice(0), signature }).code
    },
    erase: ({ name }) => send('erase', { records: [world.recordId(name)] }).code,
  }
  world.store(['a', { name: 'own', internal: true }])
  world.store(['b', 'c'])
  const pack = world.compact([0, 1])
  for (const [kind, name, confidentiality] of [['store', 'a', 'N'], ...moves]) {
    if (makes[kind]({ name, confidentiality }) === 'OK') reached.add(kind)
    const flags = (entry) => decodeFlags(flagsOf(entry))
    const all = readChart(world.reader, subject).entries.filter((each) => !flags(each).internal)
    for (const entry of all) listed.set(idOf(entry), nameOf(entry))
    const list = await records().list()
    for (const from of [0, list.length >> 1])
      assert.deepEqual(list.slice(from, list.length).map(nameOf), [...listed.values()].slice(from))

    const open = all.filter(
      (each) =>
        each === newestOf(each) && each.state === 'live' && flags(each).confidentiality !== 'R',
    )
    for (const changedAfter of [1, Number(world.height) - 1]) {
      const changed = open.filter(({ changedAt }) => changedAt > changedAfter)
      assert.deepEqual(await readable({ changedAfter }), changed.map(nameOf))
    }
    const id = toHex(world.recordId(name))
    assert.deepEqual(
      await readable({ changedAfter: 0, records: [id] }),
      open.filter((each) => idOf(each) === id).map(nameOf),
    )

    const set = open.map(nameOf).join()
    const found = await digest()
    assert.equal(found, await digest(new PermittedSet(use)))
    for (const [other, itsDigest] of digests) assert.equal(found === itsDigest, set === other)
    digests.set(set, found)

    const { opened } = world.ask(world.doctor, { selection: { keys: open.map(({ key }) => key) } })
    decisions.push([
      opened,
      world.height,
      open.map((each) => nameOf(each) + flags(each).confidentiality),
    ])
  }
  const { reader, revision } = world
  const log = {
    head: { revision },
    rows: readRows(reader, subject, 0, revision),
    chart: readChart(reader, subject),
  }
  const trail = new OpenedRecords(subject, log, undefined)
  const origins = new Map([
    [bytesToText(pack), originsBySlot(decode(originsRow, world.state.get(originsKey(pack))))],
  ])
  assert.ok(decisions[0][0].packs.some((each) => trail.isCompacted(each.pack)))
  for (const [opened, height, expected] of decisions) {
    const shown = trail
      .packed(opened, height, origins)
      .map((each) => nameOf(each) + each.confidentiality)
    assert.deepEqual(shown.sort(), expected.sort())
  }
}

t.test('lists, changes, the feed and old decisions agree with the folded chart', async (t) => {
  const kinds = ['erase', 'import', 'older', 'relabel', 'reopen', 'store', 'withdraw']
  const move = fc.tuple(...[kinds, 'abcd', 'LNR'].map((each) => fc.constantFrom(...each)))
  const reached = new Set()
  const moves = fc.array(move, { minLength: 20, maxLength: 30 })
  await fc.assert(
    fc.property(moves, (each) => play(each, reached)),
    { seed: 1, numRuns: 6, endOnFailure: true },
  )
  t.same([...reached].sort(), kinds)
})

t.test('a large chart is read once, in steps, and then only where it changed', async (t) => {
  const { world, spent, records, digest, readable } = scene()
  for (let n = 0; n < 6; n++)
    t.equal(world.store(Array.from({ length: 500 }, (_, i) => `${n} ${i}`)), 'OK')
  await Promise.all([records().list(), digest()])
  t.ok(spent.pauses >= 4 && spent.reads > 3000)
  const changedAfter = Number(world.height)
  world.store(['last'])
  spent.reads = 0
  t.equal((await records().list()).slice(2991, 3001).length, 10)
  t.equal(records().history(world.recordId('0 0')).length, 1)
  t.equal((await readable({ changedAfter })).length, 1)
  await digest()
  t.ok(spent.reads < 300, `${spent.reads} reads`)
})
