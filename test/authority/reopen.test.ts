// The governance key undoes withdrawals, so the operator key alone closes no record for good.
import t from 'tap'
import { listWithdrawals, reopenRecords } from '../../client/actions/erasure/reopen-records.ts'
import { readChart, readRows } from '../../contracts/charts/read.ts'
import * as tables from '../../contracts/charts/tables.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { chartHead } from '../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { erasureDecisionBytes, reopeningBytes } from '../../primitives/calls/charts/charts.ts'
import { encode } from '../../primitives/codec.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { bytes32, sectionOf, signerOf } from '../helpers/contract-world.ts'

const OLD = bytes32('a record of format 1')
const OPEN = [true, true, true]
const CLOSED = [false, false, false]

function scene(genesis = {}) {
  const world = new ChartWorld(genesis)
  const subject = world.patient.account
  world.grant()
  const args = world.registration(subject, OLD, [sectionOf('d'), sectionOf('b')])
  args.provenance = { ...args.provenance, activity: 'import' }
  world.call(world.hospital, 'records', 'register', args)
  world.store(['a', 'b'])
  const all = [world.recordId('a'), world.recordId('b'), OLD]
  const send = (call, args, by = world.hospital) =>
    world.call(by, 'charts', call, { subject, ...args })
  const withdraw = (records) => send('withdraw', { records, reason: 'duplicate' }).tx
  const reopen = (
    withdrawals,
    { by = world.hospital, key = signerOf('governance 1'), signed = withdrawals } = {},
  ) => {
    const signature = key.sign(reopeningBytes(world.chain, subject, signed))
    return send('reopen', { withdrawals, signature }, by).code
  }
  const decide = (erasure, decision) => {
    const message = erasureDecisionBytes(world.chain, erasure, decision)
    const args = { erasure, decision, signature: signerOf('governance 1').sign(message) }
    return world.call(world.hospital, 'charts', 'decideErasure', args).code
  }
  const open = () => all.map((record) => world.askOne(record).decision.decision === 'permit')
  return { world, all, send, withdraw, reopen, decide, open }
}

t.test('a withdrawn chart is readable again, in both formats', async (t) => {
  const { world, all, withdraw, reopen, open } = scene()
  const withdrawals = all.map((record) => withdraw([record]))
  const closedAt = BigInt(world.height)
  t.same(open(), CLOSED)
  t.equal(reopen(withdrawals), 'OK')
  t.same(open(), OPEN)
  const changed = world.ask(world.doctor, { selection: { changedAfter: closedAt } })
  t.same(world.named(changed, ['a', 'b']), ['a', 'b'], 'a feed sees the records again')
  t.equal(world.reader.get(tables.announcedQueue).undone, 1, 'custodians index them again')
})

t.test("only the custodian's governance key reopens, and only what it signed", async (t) => {
  const { world, all, withdraw, reopen, open } = scene()
  const first = withdraw(all.slice(0, 1))
  const second = withdraw(all.slice(1))
  const other = signerOf('governance 2')
  t.equal(reopen([first], { key: world.hospital.signer }), 'GOVERNANCE_SIGNATURE_INVALID')
  t.equal(reopen([first], { key: other }), 'GOVERNANCE_SIGNATURE_INVALID')
  t.equal(reopen([first, second], { signed: [first] }), 'GOVERNANCE_SIGNATURE_INVALID')
  t.equal(reopen([first], { by: world.institution(2), key: other }), 'NOT_CUSTODIAN')
  t.equal(reopen([first], { by: world.patient }), 'NOT_CUSTODIAN')
  t.equal(reopen([first, first]), 'DUPLICATE_ID')
  t.equal(reopen([first, bytes32('no withdrawal')]), 'WITHDRAWAL_UNKNOWN')
  t.same(open(), CLOSED)
  t.equal(reopen([first]), 'OK')
  t.same(open(), [true, false, false])
})

t.test('a replayed signature does not undo a later withdrawal', async (t) => {
  const { all, withdraw, reopen, open } = scene()
  const first = withdraw(all)
  t.equal(reopen([first]), 'OK')
  const second = withdraw(all)
  t.equal(reopen([first]), 'WITHDRAWAL_UNKNOWN')
  t.same(open(), CLOSED)
  t.equal(reopen([second]), 'OK')
  t.same(open(), OPEN)
})

t.test('a version that another withdrawal closes stays closed', async (t) => {
  const { world, withdraw, reopen, open } = scene()
  const first = withdraw([OLD])
  const originals = [{ record: OLD, latest: 1 }]
  t.equal(world.store([{ name: 'corrected', record: OLD }], { originals }), 'OK')
  const second = withdraw([OLD])
  const state = () => world.reader.get(tables.marks, OLD).state
  t.equal(reopen([second]), 'OK')
  t.same([open(), state()], [OPEN, 'withdrawn'], 'only the corrected version is open')
  t.equal(reopen([first]), 'OK')
  t.equal(state(), 'live')
})

for (const call of ['erase', 'eraseAll']) {
  t.test(`what waits for ${call} opens only when that is undone too`, async (t) => {
    const { all, send, withdraw, reopen, decide, open } = scene()
    const withdrawal = withdraw(all)
    const { tx: erasure } = send(call, call === 'erase' ? { records: [all[0], OLD] } : {})
    t.equal(reopen([erasure]), 'WITHDRAWAL_UNKNOWN')
    t.equal(reopen([withdrawal]), 'OK')
    t.same(open(), [false, call === 'erase', false])
    t.equal(decide(erasure, 'undo'), 'OK')
    t.same(open(), OPEN)
  })
}

t.test('what is erased stays erased', async (t) => {
  const { world, all, send, withdraw, reopen, open } = scene()
  const withdrawal = withdraw(all)
  t.equal(send('erase', { records: [all[0], OLD] }, world.patient).code, 'OK')
  t.equal(reopen([withdrawal]), 'OK')
  t.same(open(), [false, true, false])
  const last = withdraw([all[1]])
  t.equal(send('eraseAll', {}, world.patient).code, 'OK')
  t.equal(reopen([last]), 'CHART_ERASED')
})

t.test('protocol 2 has no such call', async (t) => {
  const { all, withdraw, reopen } = scene({ v: 2 })
  t.equal(reopen([withdraw(all)]), 'CALL_UNKNOWN')
})

/** The hospital's client, answered from the world. It has no proofs, so calls end as `committed`. */
function clientOf(world, subjects) {
  const { account: id, signer } = world.hospital
  const codes = new Map()
  const answers = {
    custody_subjects({ from: { position } = { position: 0 } }) {
      const next = position + 1 < subjects.length ? { member: 1, position: position + 1 } : null
      return { items: [toHex(subjects[position])], next }
    },
    chart_changes({ subject }) {
      const head = world.reader.get(tables.heads, fromHex(subject))
      const rows = readRows(world.reader, fromHex(subject), 0, head.revision)
      return {
        head: toHex(encode(chartHead, head)),
        rows: rows.map((row) => toHex(encode(chartRow, row))),
      }
    },
    tx_send({ transaction }) {
      const { tx, code } = world.run(decodeTransaction(fromHex(transaction), world.chain))
      codes.set(toHex(tx), code)
    },
    tx_wait: ({ id }) => ({
      status: codes.get(id) === 'OK' ? 'committed' : 'failed',
      code: codes.get(id),
    }),
    tx_receipt: () => ({ bundle: null, events: [] }),
  }
  const call = async (method, params) => answers[method](params)
  return {
    call,
    callSigned: call,
    chain: { id: world.chain, genesis: world.genesis },
    nowMs: () => Number(world.timeMs),
    signer: () => ({ id, signer }),
    transport: { nodes: () => [{}] },
  }
}

t.test('the SDK undoes more withdrawals than fit in a call, in every chart', async (t) => {
  const { world, all, send, withdraw, open } = scene()
  const other = world.enroll(1, 'patient', 'another patient').account
  const names = Array.from({ length: 257 }, (_, i) => `r${i}`)
  for (const part of [names.slice(0, 200), names.slice(200)]) world.store(part, { subject: other })
  withdraw([all[0]])
  const since = Number(world.height) + 1
  withdraw([OLD])
  withdraw([all[1]])
  send('erase', { records: [all[1]] }, world.patient)
  for (const name of names) {
    send('withdraw', {
      subject: other,
      records: [world.recordId(name, other)],
      reason: 'duplicate',
    })
  }

  const client = clientOf(world, [world.patient.account, other])
  const options = { governanceKey: bytes32('key governance 1'), until: 'committed' }
  const listed = await listWithdrawals(client, { since })
  t.equal(listed.length, 258, 'not the earlier withdrawal, nor that of the erased record')
  t.match(await reopenRecords(client, listed, options), {
    reopened: { length: 258 },
    skipped: { length: 0 },
  })
  t.same(open(), [false, false, true])
  t.equal(
    readChart(world.reader, other).entries.filter(({ state }) => state === 'live').length,
    257,
  )
  t.equal((await listWithdrawals(client, { since })).length, 0)
  t.equal((await reopenRecords(client, listed, options)).skipped.length, 258)
})
