// A round does what its items would do one by one, and tells no patient about the others.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { estimateFractionOfRound } from '../../../client/packs/send-round.ts'
import { readRows } from '../../../contracts/charts/read.ts'
import { dealings, heads, packs, rows } from '../../../contracts/charts/tables.ts'
import { progress } from '../../../contracts/charts/volumes/tables.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { mayProve } from '../../../node/api/proof-rights.ts'
import { roundPacksOf } from '../../../node/chain/round-packs.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { chartsCalls, chartsEvents } from '../../../primitives/calls/charts/charts.ts'
import { newcomerOf } from '../../../primitives/calls/charts/newcomers.ts'
import { LABEL_KINDS } from '../../../primitives/calls/charts/pack-labels.ts'
import { hideResults, revealResults } from '../../../primitives/calls/charts/rounds.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { TRANSACTION_LIMITS } from '../../../primitives/transaction.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { roundArgs } from '../../helpers/worlds/round-args.ts'

const names = (count, prefix = '') => Array.from({ length: count }, (_, i) => `${prefix}${i}`)
const enrol = (world, count) => names(count).map((name) => world.enroll(1, 'patient', name))
const argsOf = (world, items) => roundArgs(items, { chain: world.chain, secret: world.fresh() })

function send(world, args, by = world.hospital) {
  const receipt = world.call(by, 'charts', 'registerRound', args)
  if (receipt.code !== 'OK') return { results: [receipt.code] }
  const hidden = decode(chartsEvents.round, receipt.events[0].data).results
  return { receipt, results: revealResults(args, hidden) }
}

/** An item for a patient who has no account yet. */
function newcomerIn(world, { by = world.hospital, revision = 0, ...changes } = {}) {
  const args = { sealKey: world.fresh() }
  const enrolment = world.transaction(by, 'identity', 'enrollUnclaimed', args, {
    salt: 0,
    ...changes,
  })
  const item = world.packArgs(['a'], { subject: enrolment.id, revision })
  return { ...item, enrolment, newcomer: newcomerOf(enrolment.body) }
}

/** Besides the world's patient: two plain charts, a large one, an erased one and a foreign one. */
function scene() {
  const world = new ChartWorld()
  const others = [...enrol(world, 4), world.enroll(2, 'patient', 'foreign')]
  world.divide(4096, others[2].account)
  const erased = { subject: others[3].account }
  world.store(['gone'], erased)
  assert.equal(world.call(others[3], 'charts', 'eraseAll', erased).code, 'OK')
  const itemOf = ({ chart, entries, revision }) =>
    world.packArgs(names(entries), { subject: others[chart].account, revision })
  return { world, others, itemOf }
}

const anyItem = fc.record({
  chart: fc.nat(4),
  entries: fc.integer({ min: 1, max: 5 }),
  revision: fc.constantFrom(0, 0, 1),
})

function rowsOf({ reader }, { subject, pack }) {
  const head = reader.get(heads, subject)
  const log = readRows(reader, subject, 0, head?.revision ?? 0).map(({ change }) => change)
  const indexed = reader.get(progress, subject)?.position
  return [head, log, indexed, reader.get(packs, pack), reader.get(dealings, pack)?.current]
}

t.test('each item gets the result and the rows that it would get alone', async (t) => {
  const seen = new Set()
  const property = fc.property(fc.array(anyItem, { minLength: 1, maxLength: 7 }), (drawn) => {
    const { world, itemOf } = scene()
    const { world: plain } = scene()
    const items = drawn.map(itemOf)
    const args = argsOf(world, items)
    const { receipt, results } = send(world, args)
    const codes = items.map(
      (item) => plain.call(plain.hospital, 'charts', 'registerPack', item).code,
    )
    assert.deepEqual(
      results,
      codes.map((code) => code.replace('NOT_CUSTODIAN', 'ALONE')),
    )
    for (const item of items) assert.deepEqual(rowsOf(world, item), rowsOf(plain, item))
    const followed = roundPacksOf(receipt, () => ({
      args: encode(chartsCalls.registerRound, args),
    }))
    const registered = items.filter((_, at) => codes[at] === 'OK')
    assert.deepEqual(...[followed, registered].map((all) => all.map(({ pack }) => toHex(pack))))
    for (const code of results) seen.add(code)
  })
  await fc.assert(property, { seed: 62, numRuns: 12 })
  t.same([...seen].sort(), ['ALONE', 'CHART_CHANGED', 'CHART_ERASED', 'OK'])
})

/** What the patient and her reader can get, but for the round's id and its masked results. */
function viewOf(before, after) {
  const { world, others, itemOf } = scene()
  const subject = world.patient.account
  const own = world.packArgs(['a', 'b'])
  const request = world.requestArgs()
  const newcomers = after.slice(0, 2).map(({ revision }) => newcomerIn(world, { revision }))
  const items = [...before.map(itemOf), own, ...after.map(itemOf), ...newcomers]
  const { receipt } = send(world, argsOf(world, items))
  const callers = [
    { account: toHex(subject), kind: 'patient', member: 1 },
    { account: toHex(world.doctor.account), kind: 'clinician', member: 2 },
  ]
  const foreignKeys = [
    ...others.flatMap(({ account }) => [heads.keyOf(account), rows.keyOf(account, 0)]),
    ...items.filter((item) => item !== own).map(({ pack }) => packs.keyOf(pack)),
  ]
  world.grant()
  const { opened, receipt: decided } = world.ask(world.doctor, request)
  const events = receipt.events.map((event) => ({ ...event, data: event.data.slice(0, -64) }))
  return {
    receipt: encode(receiptSchema, { ...receipt, tx: subject, events }),
    row: { ...world.reader.get(rows, subject, 0), transaction: null },
    rows: rowsOf(world, own),
    opened,
    cost: decided.cost,
    provable: foreignKeys.filter((key) =>
      callers.some((caller) => mayProve(world.reader, key, caller, world.timeMs)),
    ),
  }
}

t.test('a patient and her reader see the same, whoever else is in the round', async (t) => {
  const alone = viewOf([], [])
  t.same([alone.opened.packs[0].slots, alone.provable], [[0, 1], []])
  const some = fc.array(anyItem, { maxLength: 6 })
  const property = fc.property(some, some, (before, after) =>
    assert.deepEqual(viewOf(before, after), alone),
  )
  await fc.assert(property, { seed: 62, numRuns: 15 })
})

t.test('without the secret, every bit of the results is a coin toss', async (t) => {
  for (const codes of [['OK'], names(64).fill('CHART_ERASED')]) {
    const all = names(200).map((name) => hideResults({ secret: bytes32(name) }, codes))
    const ones = names(512).map((_, bit) => all.filter((each) => (each[bit >> 3] >> (bit & 7)) & 1))
    t.ok(ones.every(({ length }) => length > 65 && length < 135))
  }
})

t.test('nothing is registered that the holders have not signed for', async (t) => {
  const world = new ChartWorld()
  const items = enrol(world, 2).map(({ account }) => world.packArgs(['a'], { subject: account }))
  const changes = {
    blob: (args) => (args.items.blob[1] = world.fresh()),
    size: (args) => args.items.size[1]++,
    pack: (args) => (args.items.pack[1] = world.fresh(16)),
    subject: (args) => args.items.subject.reverse(),
    shares: (args) => (args.holders[2].roots[1] = world.fresh()),
    threshold: (args) => args.threshold--,
    copies: (args) => (args.holders[2].keepsBlobs = false),
    node: (args) => (args.holders[2].node = 9),
    twice: (args) => (args.holders[2] = args.holders[1]),
    absent: (args) => args.holders[2].signature.fill(0),
    column: (args) => args.items.tags.pop(),
    kind: (args) => args.items.kinds[0].push(99),
  }
  for (const [name, change] of Object.entries(changes)) {
    const args = argsOf(world, items)
    change(args)
    t.match(send(world, args).results.join(), /^(ALONE,ALONE|(DEALING|PACK)_INVALID)$/, name)
  }
  const twoCopies = [{ ...items[0], receipts: items[0].receipts.slice(1) }]
  t.same(send(world, argsOf(world, twoCopies)).results, ['ALONE'])
  t.same(send(world, argsOf(world, items), world.institution(2)).results, ['DEALING_INVALID'])
  t.same(send(world, argsOf(world, items)).results, ['OK', 'OK'])
  t.same(send(world, argsOf(world, items)).results, ['ALONE', 'ALONE'], 'nor twice')
})

t.test('a chart with a backlog runs only as the first item', async (t) => {
  const { world, itemOf } = scene()
  world.store(['a'])
  world.divide()
  const behind = world.packArgs(['b'])
  const plain = (chart) => itemOf({ chart, entries: 1, revision: 0 })
  t.same(send(world, argsOf(world, [plain(0), behind])).results, ['OK', 'ALONE'])
  t.same(send(world, argsOf(world, [behind, plain(1)])).results, ['OK', 'OK'])
})

t.test('what the client puts into one round fits in a transaction', async (t) => {
  const world = new ChartWorld()
  function fill(entries, tags, voters, isNew) {
    const tagged = names(entries).map((name) => ({ name, tags: names(tags, `${name}-`) }))
    const item = world.packArgs(tagged, { revision: 2 ** 31, size: 2n ** 19n })
    if (isNew) item.newcomer = newcomerIn(world).newcomer
    item.labels.kinds = [...LABEL_KINDS]
    item.slots = item.slots.map((slot) => 300 + slot)
    item.dealing.holders = names(voters).map((_, i) => ({ node: 300 + i, root: item.root }))
    const count = Math.min(
      64,
      Math.floor(1 / estimateFractionOfRound({ item, blob: [] }, voters, Infinity)),
    )
    const from = { chain: world.chain, secret: item.root, sign: () => new Uint8Array(64) }
    const { length } = encode(chartsCalls.registerRound, roundArgs(names(count).fill(item), from))
    assert.ok(length <= TRANSACTION_LIMITS.argumentBytesMax, `${length} bytes`)
    return count
  }
  const upTo = (max) => fc.integer({ min: 1, max })
  const property = fc.property(
    upTo(40),
    upTo(32),
    upTo(64),
    fc.boolean(),
    (...sizes) => fill(...sizes.slice(0, 4)) > 0,
  )
  await fc.assert(property, { seed: 62, numRuns: 40 })
  t.equal(fill(1, 32, 4), 64, 'and so do 64 records with 32 tags each, among four members')
})

t.test('an item enrols its patient with her pack, or not at all', async (t) => {
  const world = new ChartWorld()
  const plain = newcomerIn(world)
  const stale = newcomerIn(world, { revision: 1 })
  const expired = newcomerIn(world, { validUntil: world.timeMs })
  const foreign = newcomerIn(world, { by: world.institution(2) })
  const other = { ...newcomerIn(world), newcomer: plain.newcomer }
  const items = [stale, expired, foreign, other, plain]
  const { results } = send(world, argsOf(world, items))
  t.same(results, ['CHART_CHANGED', 'ALONE', 'ALONE', 'ALONE', 'OK'])
  t.same(
    items.filter(({ subject }) => world.reader.get(accounts, subject)),
    [plain],
  )
})

t.test('a round and the enrolment make one account, and neither replaces it', async (t) => {
  const steps = [
    (world, item) => send(world, argsOf(world, [item])).results[0],
    (world, item) => world.run(item.enrolment).code,
  ]
  const made = [steps, steps.toReversed()].map(([first, second]) => {
    const world = new ChartWorld()
    const item = newcomerIn(world)
    const row = () => world.reader.get(accounts, item.subject)
    t.equal(first(world, item), 'OK')
    const enrolled = row()
    const keys = { account: item.subject, signKey: item.newcomer.signer, sealKey: world.fresh() }
    t.equal(world.call(world.hospital, 'identity', 'claim', keys).code, 'OK')
    const claimed = row()
    t.equal(second(world, item), 'OK')
    t.same(send(world, argsOf(world, [item])).results, ['ALONE'])
    t.same(row(), claimed)
    return enrolled
  })
  t.same(...made)
})
