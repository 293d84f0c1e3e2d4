// What one transaction can make a node do is bounded, and no transaction stops the chain.
import assert from 'node:assert/strict'
import t from 'tap'
import { heads } from '../../contracts/charts/tables.ts'
import { VOLUME_LIMITS } from '../../primitives/calls/charts/volumes.ts'
import { DutyCycle } from '../../consensus/duty-cycle.ts'
import { Mempool } from '../../consensus/mempool.ts'
import {
  abortCauseOf,
  executeBlock,
  proposeBlock,
  readAccount,
  readerOf,
  Registry,
} from '../../contracts/index.ts'
import { sequences } from '../../contracts/identity/accounts.ts'
import { call, defineContract, pass } from '../../contracts/runtime/contract.ts'
import { SlowCalls } from '../../node/transactions/slow-calls.ts'
import { bytes, encode, struct, u32 } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { DEFAULT_PARAMETERS } from '../../primitives/genesis.ts'
import { createTransaction } from '../../primitives/transaction.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../helpers/worlds/consent-world.ts'
import { bytes32, ContractWorld } from '../helpers/contract-world.ts'
import { bitTags, costlyRules } from '../helpers/worlds/costly-chart.ts'

t.setTimeout(180_000)
const LIMIT = DEFAULT_PARAMETERS.blockCostMax
const nextBlock = ({ height, timeMs, chain }) => ({
  height: height + 1n,
  timeMs,
  parentTimeMs: timeMs,
  chainId: chain,
})

/** A world whose only contract runs `apply` with the call's number. */
function worldWith(protocol, apply) {
  const world = new ContractWorld(4, DEFAULT_PARAMETERS, protocol)
  const args = struct({ n: u32 })
  const run = call({ args, check: () => pass(0), apply: (context, { n }) => apply(context, n) })
  const calls = { run, other: run }
  const contract = defineContract({ name: 'identity', version: 1, codes: {}, calls })
  const only = new Registry([{ contract, fromHeight: 0n }])
  const registry = { under: () => only }
  let salt = 0
  /** `by`: an account, or a member's number. */
  const send = (by, n, name = 'run') => {
    const { account, signer } = typeof by === 'number' ? world.institution(by) : by
    const body = { chain: world.chain, account, contract: 'identity', call: name }
    const rest = { validUntil: world.timeMs, salt: bytes32(`salt ${++salt}`).subarray(0, 16) }
    return createTransaction({ ...body, ...rest, args: encode(args, { n }) }, signer)
  }
  const ports = (state = world.state) => ({
    state,
    window: world.window.layer(),
    registry,
    verified: () => false,
  })
  return {
    world,
    send,
    propose: (list, state, limit) => proposeBlock(ports(state), nextBlock(world), list, limit),
    execute: (list) => executeBlock(ports(), nextBlock(world), list),
  }
}

/** Each call does `n` steps of 1,000 units. */
function working() {
  const done = { steps: 0 }
  const made = worldWith(2, (context, n) => {
    for (let i = 0; i < n; i++, done.steps++) context.compared(1000)
  })
  return { ...made, done }
}

t.test('a follower stops a block at the cost limit, however much is left to do', async (t) => {
  const { send, execute, done } = working()
  t.match(execute([send(1, 1e6)]), { refused: { position: 0, code: 'TX_COST_TOO_HIGH' } })
  t.ok(done.steps <= LIMIT / 1000)
  done.steps = 0
  const refused = { position: 1, code: 'BLOCK_COST_EXCEEDED' }
  t.match(execute([send(1, 3000), send(1, 1e6)]), { refused })
  t.ok(done.steps <= LIMIT / 1000)
})

t.test('dropped work counts against the proposal and against its member', async (t) => {
  const { send, propose, done } = working()
  const endless = Array.from({ length: 16 }, () => send(1, 1e6))
  const plain = Array.from({ length: 50 }, () => send(2, 1))
  const { included, dropped, deferred, work } = propose([...endless, ...plain])
  t.same(dropped, [{ position: 0, code: 'TX_COST_TOO_HIGH' }])
  t.equal(included.length, 50, 'the other member goes before the second attempt')
  t.same(deferred, [1])
  t.equal(work, 2 * LIMIT)
  t.ok(done.steps <= (2 * LIMIT) / 1000)
})

t.test('slow calls that cost little end their own member’s part of a block', async (t) => {
  let nowMs = 0
  const { send, propose } = worldWith(3, (_, n) => void (nowMs += n))
  const limit = { budgetMs: 100, monotonicMs: () => nowMs }
  const times = (count, member, ms) => Array.from({ length: count }, () => send(member, ms))
  const slowAndQuick = [...times(10, 1, 120), ...times(4, 2, 1)]
  t.same(propose(slowAndQuick, undefined, limit).included, [0, 10, 11, 12, 13])
  const uneven = [...times(9, 1, 10), send(2, 1), send(3, 1)]
  t.equal(propose(uneven, undefined, limit).included.length, 11, 'within the budget, all go in')
  const verySlow = [send(1, 1), send(2, 300), send(3, 300), send(4, 300)]
  t.same(propose(verySlow, undefined, limit).included, [0, 1], 'a block takes one very slow call')
})

t.test('after a very slow call its member waits longest, and break-glass goes on', async (t) => {
  let nowMs = 0
  const { send, propose } = worldWith(3, (context, n) => {
    nowMs += n
    if (n === 300) context.compared(1_000_000)
  })
  const clock = { monotonicMs: () => nowMs }
  const urgent = send(1, 1)
  const limit = {
    budgetMs: 100,
    ...clock,
    pacing: new SlowCalls(clock, (key) => key === urgent.key),
  }
  const included = (...list) => propose(list, undefined, limit).included
  t.same(included(send(1, 500)), [0])
  t.same(included(send(1, 1)), [0], 'a pause during a cheap call counts against nobody')
  t.same(included(send(1, 300)), [0])
  t.same(included(urgent, send(1, 1), send(2, 1)), [0])
  nowMs += 600
  t.same(included(send(1, 1), send(2, 1)), [1], 'the other member goes first')
  nowMs += 600
  t.same(included(send(2, 300)), [0])
  nowMs += 900
  t.same(included(send(2, 1), send(1, 1)), [1], 'the first member has waited long enough')
  nowMs += 900
  t.same(included(send(2, 1)), [], 'two slow members wait twice as long')
  nowMs += 600
  t.same(included(send(2, 1)), [0])
})

/** A leader with a simulated clock. A call takes `n` ms, and is costly from 50 ms on. */
function pacedLeader() {
  let nowMs = 0
  const clock = { monotonicMs: () => nowMs }
  const { world, send, propose } = worldWith(3, (context, n) => {
    nowMs += n
    if (n >= 50) context.compared(300_000)
  })
  const pool = new Mempool()
  const cutting = new DutyCycle(clock)
  const pacing = new SlowCalls(clock, (key) => pool.isUrgent(key))
  const limit = { budgetMs: 100, ...clock, pacing }

  /** Returns the transaction's key. */
  function add(by, n, { name, isUrgent = false } = {}) {
    const transaction = send(by, n, name)
    const { account } = transaction.body
    const { member } = readAccount(readerOf(world.state), account)
    pool.add(transaction, { member, account: String(account), pendingMax: Infinity, isUrgent })
    return transaction.key
  }

  /** Cuts a block if the leader has rested, and moves on to the next heartbeat. */
  function tick() {
    const list = cutting.restMs > 0 ? [] : [...pool.peek(1000, 1e6)]
    const { included, dropped } = cutting.run(() => propose(list, undefined, limit))
    if (dropped.length > 0) throw new Error(dropped[0].code)
    for (const at of included) {
      pool.markCut(list[at].key)
      pool.remove(list[at].key)
    }
    nowMs += 100
  }

  /** How long the transaction waits, up to a minute. `load` runs before each heartbeat. */
  function waitOf(key, load = () => {}) {
    const startMs = nowMs
    while (pool.has(key) && nowMs - startMs < 60_000) {
      load()
      tick()
    }
    return nowMs - startMs
  }
  return { world, pool, add, tick, waitOf }
}

t.test('a call that waits holds up no other call of its account, nor a break-glass', async (t) => {
  const { world, pool, add, tick, waitOf } = pacedLeader()
  const [patient, neighbour] = ['a', 'b'].map((name) => world.enroll(1, 'patient', name))
  const physician = world.enroll(2, 'clinician', 'physician')
  waitOf(add(neighbour, 700))
  const reads = [add(patient, 1), add(physician, 1)]
  pool.prefer(reads[1])
  const passing = [add(patient, 1, { name: 'other' }), add(physician, 1, { isUrgent: true })]
  for (let i = 0; i < 6; i++) tick()
  t.same(
    [...reads, ...passing].map((key) => pool.has(key)),
    [true, true, false, false],
  )
  t.ok(waitOf(reads[0]) < 4 * 700, 'the read follows without any new transaction')
})

t.test('one member’s kinds of account cannot keep a call waiting in turns', async (t) => {
  const { world, add, waitOf } = pacedLeader()
  const reader = world.enroll(2, 'clinician', 'reader')
  const kinds = ['patient', 'clinician', 'researcher', 'service', 'auditor']
  for (const by of [1, ...kinds.map((kind) => world.enroll(1, kind, kind))])
    for (let i = 0; i < 20; i++) add(by, 700)
  // A member that has just had a turn goes last.
  const write = () => add(2, 1, { name: 'other' })
  for (let i = 0; i < 8; i++) t.ok(waitOf(add(reader, 1), write) < 4_000)
})

for (const ms of [90, 700]) {
  t.test(`break-glass calls of ${ms} ms do not keep their hospital out`, async (t) => {
    const { world, add, tick, waitOf } = pacedLeader()
    const physician = world.enroll(1, 'clinician', 'physician')
    for (let i = 0; i < 32; i++) add(physician, ms, { isUrgent: true })
    tick()
    t.ok(waitOf(add(1, 1, { name: 'other' })) < 2_000, 'it can suspend the account')
  })
}

t.test('one clinician’s slow break-glass leaves time for the others', async (t) => {
  const { world, add, tick, waitOf } = pacedLeader()
  const [physician, colleague] = ['a', 'b'].map((name) => world.enroll(1, 'clinician', name))
  for (let i = 0; i < 32; i++) add(physician, 700, { isUrgent: true })
  tick()
  const writes = Array.from({ length: 50 }, () => add(2, 1, { name: 'other' }))
  t.ok(waitOf(writes.at(-1)) < 2_000)
  t.ok(waitOf(add(colleague, 1, { isUrgent: true })) < 2_000)
})

t.test('a transaction that finds the block full does not end it for the others', async (t) => {
  const { send, propose } = working()
  const list = [send(1, 1500), send(2, 3000), send(2, 1), send(3, 1), send(3, 1), send(1, 1)]
  const { included, deferred } = propose(list)
  t.same(deferred, [1])
  t.same(included, [0, 3, 4, 5], 'its own account waits behind it')
})

const DEFECTS = {
  'a number out of range': (context) => context.emit('x', u32, 2 ** 32),
  'a missing row': (context) => context.get(sequences, bytes32('nobody')).valueOf(),
  'an event too large for a receipt': (context) =>
    context.emit('x', bytes({ max: 20_000 }), new Uint8Array(20_000)),
  'one event too many': (context) => {
    for (let i = 0; i < 65; i++) context.emit('x', u32, i)
  },
}
const afterWriting = (defect) => (context, n) => {
  context.put(sequences, [bytes32(`row ${n}`)], 1n)
  if (n === 0) defect(context)
}

for (const [name, defect] of Object.entries(DEFECTS)) {
  t.test(`${name} aborts the call, and not the chain`, async (t) => {
    const [leader, follower, old] = [3, 3, 2].map((v) => worldWith(v, afterWriting(defect)))
    const list = [leader.send(1, 0), leader.send(1, 1)]
    const { receipts } = leader.propose(list)
    t.match(receipts, [{ code: 'CALL_ABORTED', events: { length: 0 } }, { code: /^OK$/ }])
    t.ok(abortCauseOf(receipts[0]) instanceof Error)
    t.same(follower.execute(list).receipts, receipts)
    t.equal(follower.world.state.dump(), leader.world.state.dump())
    t.equal(readerOf(leader.world.state).get(sequences, bytes32('row 0')), undefined)

    const before = [old.send(1, 0), old.send(1, 1)]
    t.match(old.execute(before), { refused: { position: 0, code: 'TX_ABORTED' } })
    t.match(old.propose(before), { included: [1], dropped: [{ code: 'TX_ABORTED', cause: Error }] })
    t.equal(readerOf(old.world.state).get(sequences, bytes32('row 0')), undefined)
  })
}

t.test('a stack overflow is no result, because another node may not get it', async (t) => {
  const endless = () => 1 + endless()
  const { send, propose } = worldWith(3, endless)
  t.match(propose([send(1, 0)]), { included: { length: 0 }, dropped: [{ code: 'TX_ABORTED' }] })
})

t.test('a failing disk or a damaged row inside a call still stops the node', async (t) => {
  const key = sequences.keyOf(bytes32('row'))
  const { world, send, propose, execute } = worldWith(3, (context) =>
    context.get(sequences, bytes32('row')),
  )
  const failing = Object.create(world.state)
  failing.get = (asked) => {
    if (Buffer.compare(asked, key) !== 0) return world.state.get(asked)
    throw new SteleError({ code: 'DB_IO', message: 'the disk does not answer' })
  }
  t.throws(() => propose([send(1, 0)], failing), { code: 'DB_IO' })
  world.state.put(key, Uint8Array.of(0xff))
  t.throws(() => execute([send(1, 0)]), { code: 'STATE_VALUE_DAMAGED' })
})

/** Stores the entries from `from` to before `to`, or until the chart is full. */
function fill(world, from, to, tagsFor) {
  for (let first = from; first < to; first += 500) {
    const entry = (n) => ({ name: `e${n}`, tags: tagsFor(n), summary: true })
    const code = world.store(Array.from({ length: 500 }, (_, i) => entry(first + i)))
    if (code !== 'OK') return code
  }
  return 'OK'
}

/** Returns the patient's second account, which represents her. */
function withCostlyDirectives(t, world) {
  const second = world.enroll(1, 'patient', 'second account')
  const appointment = {
    representative: second.account,
    until: world.timeMs + 86_400_000n,
    seq: ++world.patient.seq,
  }
  t.equal(world.send(world.patient, 'guardians', 'appoint', appointment).code, 'OK')
  for (let i = 0; i < 4; i++)
    t.equal(world.direct(costlyRules([person(second), person(world.doctor)])).code, 'OK')
  return second
}

const AS_FAMILY = { capacity: 'guardian', purpose: 'FAMRQT' }

t.test('protocol 2 keeps its charge for each pattern, and drops what exceeds it', async (t) => {
  const world = new ConsentWorld({ v: 2 })
  fill(world, 0, 3500, bitTags)
  const representative = withCostlyDirectives(t, world)
  t.equal(world.ask(representative, AS_FAMILY).entries.length, 2048)
  fill(world, 3500, 4000, bitTags)
  t.throws(() => world.ask(representative, AS_FAMILY), /TX_COST_TOO_HIGH/)
})

t.test(
  'the largest chart that one request reads, under the most rules, is read by everyone who may',
  { timeout: 170_000 },
  async (t) => {
    const world = new ConsentWorld()
    // Most entries have no tags, so that the chart holds the most of them.
    const tagsFor = (n) => (n < 5000 ? bitTags(n) : [])
    const bytes = () => world.reader.get(heads, world.patient.account)?.bytes ?? 0
    for (let n = 0; bytes() < VOLUME_LIMITS.wholeChartBytes - 15_000; n += 500)
      assert.equal(fill(world, n, n + 500, tagsFor), 'OK')
    const representative = withCostlyDirectives(t, world)
    const wide = Array.from({ length: 32 }, (_, i) => bytes32(`wide ${i}`).subarray(0, 16))
    for (let i = 0; i < 32; i++) {
      const requires = i === 0 ? [] : [wide, wide, wide, wide]
      world.grant({ requires })
      world.grant({ requires, grantee: { kind: 'member', value: 2 } })
    }
    const subject = world.patient.account
    t.equal(world.send(world.doctor, 'emergency', 'declare', { subject }).code, 'OK')
    const readers = {
      patient: [world.patient, { purpose: 'PATRQT' }],
      representative: [representative, AS_FAMILY],
      clinician: [world.doctor, {}],
      'break-glass': [world.doctor, { capacity: 'emergency', purpose: 'BTG' }],
    }
    for (const [who, [actor, use]] of Object.entries(readers))
      t.equal(world.ask(actor, use).entries.length, 2048, who)
  },
)

t.test('a recheck judges only the entries of its permit', async (t) => {
  const world = new ConsentWorld({ v: 2 })
  world.grant()
  fill(world, 0, 1500, bitTags)
  world.direct([ruleOf('deny', { labels: tagged('secret') })])
  const keys = [0, 600, 1200].map((n) => world.recordId(`e${n}`).subarray(0, 16))
  const permit = world.ask(world.doctor, { selection: { keys } })
  t.equal(permit.entries.length, 3)

  // Judging an entry walks the list of its tags.
  const lists = new Set(world.ask().entries.map(({ labels, at }) => labels.indexes[at]))
  const walked = new Set()
  const iterator = Array.prototype[Symbol.iterator]
  Reflect.set(Array.prototype, Symbol.iterator, function () {
    if (lists.has(this)) walked.add(this)
    return iterator.call(this)
  })
  const verdict = world.recheck(permit)
  Reflect.set(Array.prototype, Symbol.iterator, iterator)
  t.equal(verdict, 'ok')
  t.equal(walked.size, 3)

  world.store([{ name: 'e601', tags: ['secret'] }])
  t.equal(world.recheck(permit), 'ok')
  world.store([{ name: 'e600', tags: ['secret'] }])
  t.same(world.recheck(permit), { gone: 'ENTRY_CLOSED' }, 'a correction in another pack counts')
})
