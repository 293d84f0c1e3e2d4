// The index of a chart says what folding its log says, and keeps the cost of every call flat.
import assert from 'node:assert/strict'
import t from 'tap'
import { readEntries, readRecords } from '../../../contracts/charts/excerpt.ts'
import { readChart } from '../../../contracts/charts/read.ts'
import { heads, recoveryDelay } from '../../../contracts/charts/tables.ts'
import { backlogBytes } from '../../../contracts/charts/volumes/advance.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { concatBytes, toHex } from '../../../primitives/bytes.ts'
import { COPY_KEY_PREFIX, flagsOf, tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { erasureDecisionBytes, reopeningBytes } from '../../../primitives/calls/charts/charts.ts'
import { firstHalf, idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { chooser } from '../../helpers/choose.ts'
import { signerOf } from '../../helpers/contract-world.ts'
import { voteForProtocol3 } from '../../helpers/worlds/protocol-vote.ts'
import { bySize } from '../../helpers/runner/size.ts'

t.setTimeout(bySize({ usual: 120_000, full: 1_800_000 }))
const governance = signerOf('governance 1')

const send = (world, call, args, by = world.hospital) =>
  world.call(by, 'charts', call, { subject: world.patient.account, ...args })

const factsOf = (entry) => ({
  key: toHex(entry.key),
  place: [entry.position, entry.slot, entry.version],
  labels: [flagsOf(entry), ...tagsOf(entry).map(toHex)],
  state: entry.state,
  reason: entry.state === 'withdrawn' ? entry.reason : undefined,
  changedAt: entry === entry.history.at(-1) && entry.state === 'live' ? entry.changedAt : 0n,
  versions: entry.history.map(({ version }) => version),
})

function compare(world, why) {
  const { reader } = world
  const subject = world.patient.account
  const folded = readChart(reader, subject)
  const expected = folded.entries.map(factsOf)
  const keys = folded.entries.map(({ key }) => key)
  const named = readRecords(reader, subject, keys)
  const whole = (chart) => [chart.isClosed, chart.lastErasure, [...chart.waiting.keys()].sort()]
  const inRows = [...readEntries(reader, subject).inRows(0, world.revision)]
  assert.deepEqual(inRows.map(factsOf), expected, why)
  assert.deepEqual(named.entries.map(factsOf), expected, why)
  assert.deepEqual(whole(named), whole(folded), why)
}

function randomMoves(world, choose) {
  const subject = world.patient.account
  const withdrawals = []
  const erasures = []
  const copies = []
  const take = (list) => list.splice(choose(list.length), 1)[0] ?? world.fresh()
  const some = () => [...new Set(Array.from({ length: 1 + choose(3) }, () => `r${choose(10)}`))]
  const entries = () =>
    some().map((name) => ({ name, tags: some(), confidentiality: 'NRV'[choose(3)] }))
  const records = () => some().map((name) => world.recordId(name))
  const keep = (list, { code, tx }) => (code === 'OK' && list.push(tx), code)
  const decide = (erasure, decision) => {
    const signature = governance.sign(erasureDecisionBytes(world.chain, erasure, decision))
    const args = { erasure, decision, signature }
    return world.call(world.hospital, 'charts', 'decideErasure', args).code
  }
  return {
    store: () => world.store(entries()),
    import() {
      const id = world.fresh(16)
      world.store(entries(), { import: { id, part: 0, last: false } })
      return world.store(entries(), { import: { id, part: 1, last: choose(4) > 0 } })
    },
    copy() {
      copies.push(idInChart(subject, concatBytes(COPY_KEY_PREFIX, world.fresh(12))))
      return world.store([{ record: copies.at(-1), internal: true }])
    },
    eraseCopy: () => keep(erasures, send(world, 'erase', { records: [take(copies)] })),
    relabel: () =>
      send(world, 'relabel', { revision: world.revision, labels: world.labels(entries()) }).code,
    withdraw() {
      const reason = ['duplicate', 'wrong-patient'][choose(2)]
      return keep(withdrawals, send(world, 'withdraw', { records: records(), reason }))
    },
    reopen() {
      const undone = [take(withdrawals)]
      const signature = governance.sign(reopeningBytes(world.chain, subject, undone))
      return send(world, 'reopen', { withdrawals: undone, signature }).code
    },
    erase: () => send(world, 'erase', { records: records() }, world.patient).code,
    announce: () => keep(erasures, send(world, 'erase', { records: records() })),
    undo: () => decide(take(erasures), 'undo'),
    complete: () => decide(take(erasures), 'skip-delay'),
    closeAll() {
      const { tx } = send(world, 'eraseAll')
      if (choose(2) === 0) send(world, 'advanceIndex', { volumeBytes: null })
      compare(world, 'while everything waits')
      return decide(tx, 'undo')
    },
  }
}

t.test('the index agrees with the folded log after every change', async (t) => {
  const succeeded = new Set()
  for (let seed = 1; seed <= bySize({ usual: 4, full: 300 }); seed++) {
    const world = new ChartWorld()
    const choose = chooser(seed)
    const moves = Object.entries(randomMoves(world, choose))
    const dividedAt = choose(50)
    for (let step = 0; step < 90; step++) {
      if (step === dividedAt) world.divide()
      const [name, move] = moves[step < 6 ? 0 : choose(moves.length)]
      if (move() === 'OK') succeeded.add(name)
      compare(world, `seed ${seed}, step ${step}: ${name}`)
    }
  }
  t.equal(succeeded.size, 12, 'every kind of change took effect')
})

const packOf = (number) =>
  Array.from({ length: 500 }, (_, i) => `${number}-${i}`).map((name) => ({
    name,
    tags: [name, ...'abcdefgh'],
  }))

/** What the block is charged. A decision's receipt shows a fixed cost. */
function costOf(world, by, contract, call, args) {
  const { receipts, cost } = world.block([world.transaction(by, contract, call, args)])
  assert.equal(receipts[0].code, 'OK', call)
  return cost
}

function costsOf(world, number) {
  const { hospital, doctor, patient } = world
  const subject = patient.account
  const record = world.recordId(`${number}-7`)
  const named = world.requestArgs({ selection: { keys: [firstHalf(record)] } })
  return {
    write: costOf(world, hospital, 'charts', 'registerPack', world.packArgs([`new ${number}`])),
    correction: costOf(world, hospital, 'charts', 'registerPack', world.packArgs([`${number}-8`])),
    read: costOf(world, doctor, 'access', 'requestChart', named),
    erasure: costOf(world, patient, 'charts', 'erase', { subject, records: [record] }),
  }
}

t.test('a call on a large chart costs what it costs on a small one', async (t) => {
  const world = new ChartWorld()
  world.grant()
  const packs = bySize({ usual: 100, full: 2_000 })
  let early
  for (let number = 0; number < packs; number++) {
    assert.equal(world.store(packOf(number)), 'OK')
    if (number === 20) early = costsOf(world, 1)
  }
  for (const [name, cost] of Object.entries(costsOf(world, 2)))
    t.ok(cost < early[name] + 3_000, `${name}: ${early[name]} and ${cost}`)

  const request = world.requestArgs()
  t.equal(world.call(world.doctor, 'access', 'requestChart', request).code, 'CHART_IN_VOLUMES')
  const stranger = world.enroll(3, 'clinician', 'stranger')
  t.equal(world.ask(stranger).decision.decision, 'deny', 'a denial does not tell the size')
  t.same([...world.volumesFor(stranger)], [])
  const costs = [...world.volumesFor()].map((volume) =>
    costOf(world, world.doctor, 'access', 'requestVolume', { request, volume }),
  )
  t.ok(costs.length >= packs / 5 && Math.max(...costs) < 1_000_000, `${costs.length} volumes`)
})

t.test('a chart that protocol 2 filled takes every kind of change after the vote', async (t) => {
  const world = new ChartWorld({ v: 2 })
  const subject = world.patient.account
  world.grant()
  const id = world.fresh(16)
  let count = 0
  for (let part = 0; part < 5; part++)
    world.store(packOf(count++), { import: { id, part, last: part === 4 } })
  while (world.store(packOf(count)) === 'OK') count++
  const withdraw = (number) => {
    const records = packOf(number).map(({ name }) => world.recordId(name))
    return send(world, 'withdraw', { records: records.slice(0, 250), reason: 'duplicate' }).code
  }
  let withdrawn = 0
  while (withdraw(withdrawn) === 'OK') withdrawn++
  t.same([withdraw(withdrawn), world.store(['new'])], ['CHART_FULL', 'CHART_FULL'])

  voteForProtocol3(world)
  const before = [...world.volumesFor()]
  t.same([withdraw(withdrawn++), world.store(['new'])], ['OK', 'OK'])
  const labels = world.labels([{ name: '0-300', confidentiality: 'V' }])
  t.equal(send(world, 'relabel', { revision: world.revision, labels }).code, 'OK')
  t.ok(backlogBytes(world.reader, subject) > world.reader.get(heads, subject).bytes / 2)
  const opened = world.walk().flatMap(({ entries }) => entries)
  t.equal(opened.length, 500 * count - 250 * withdrawn, 'it is read before it is indexed')

  const advance = () => send(world, 'advanceIndex', { volumeBytes: null }, world.patient).code
  while (backlogBytes(world.reader, subject) > 0) assert.equal(advance(), 'OK')
  t.equal(advance(), 'ALREADY_DONE')
  t.same([...world.volumesFor()].slice(0, before.length), before, 'indexing moves no volume')
  compare(world)
})

t.test('only a development network sets the size of volumes', async (t) => {
  const world = new ChartWorld()
  const resize = (volumeBytes) => send(world, 'advanceIndex', { volumeBytes }).code
  world.state.delete(recoveryDelay.keyOf())
  t.equal(resize(4096), 'VOLUME_SIZE_INVALID')
  writerOf(world.state).put(recoveryDelay, [], 3_000n)
  t.same([resize(500_001), resize(4096)], ['VOLUME_SIZE_INVALID', 'OK'])
})
