// A leaver's gateway and its successor's in memory: what is taken of a parcel, and when it is sent again.
import t from 'tap'
import { successors } from '../../contracts/charts/tables.ts'
import { planTable } from '../../contracts/membership/plan-tables.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { HandoverFreeze } from '../../gateway/core/handover-freeze.ts'
import { Signatures } from '../../gateway/core/signatures.ts'
import { Leaving } from '../../gateway/portal/handover/leaving.ts'
import { serveHandover } from '../../gateway/portal/handover/routes.ts'
import { HelperInvitations } from '../../gateway/portal/family/invitations.ts'
import { WalletCopyStore } from '../../gateway/portal/invitations/wallet-copy-store.ts'
import { Arrivals } from '../../gateway/portal/parcels/arrivals.ts'
import { sealBatch } from '../../gateway/portal/parcels/parcel.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { ContractWorld } from '../helpers/contract-world.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

const LEAVER = 1
const SUCCESSOR = 2
const OTHER = 3
const PREDECESSOR = 4
const ID = 'ab'.repeat(32)
const proposal = 'cd'.repeat(32)
const COPY = { id: ID, copy: 'aa', codeBox: 'bb', version: 1 }
const PLAN = {
  proposal: fromHex(proposal),
  node: LEAVER,
  member: LEAVER,
  successor: SUCCESSOR,
  incoming: null,
  stage: 'dealing',
  since: 1n,
  waived: [],
  cancelling: [],
}
const asMember = (member) => ({ kind: 'institution', member })

function newLedger() {
  const world = new ContractWorld(4)
  const accountAt = (member, label) => toHex(world.enroll(member, 'patient', label).account)
  const patient = accountAt(LEAVER, 'patient')
  const acting = [LEAVER, PREDECESSOR, SUCCESSOR, OTHER].map((at) => accountAt(at, `acts ${at}`))
  const { client, show } = provingNode(world)
  let height = 1
  function put(table, key, value) {
    writerOf(world.state).put(table, key, value)
    show(++height)
  }
  put(successors, [PREDECESSOR], LEAVER)
  put(planTable, [], PLAN)
  return { client: { ...client, callSigned: withCatchUp(client) }, put, patient, acting }
}

/** The node in memory is never behind. */
const withCatchUp =
  (client) =>
  (method, ...rest) =>
    method === 'identity_account' ? Promise.resolve({}) : client.callSigned(method, ...rest)

/** Starts the successor's gateway with no data. */
function startSuccessor({ client }) {
  const stored = new Map()
  const arrivals = {
    store: () => {},
    change: async (account, next) => void stored.set(account, await next()),
  }
  const methods = {}
  serveHandover(
    { signed: (name, _schema, handle) => (methods[name] = handle) },
    {
      institution: { client, member: SUCCESSOR },
      service: (kind) => (kind === Arrivals ? arrivals : undefined),
      keepSwept: () => {},
      every: () => {},
    },
  )
  return { stored, call: (name, params) => methods[name](params, asMember(LEAVER)) }
}

async function receive(ledger, { own, family, account = ledger.patient }) {
  const { stored, call } = startSuccessor(ledger)
  const { key } = await call('departure_open', { proposal })
  const parcel = {
    account,
    own: { formerAddresses: [], names: [], ...own },
    family: { appointments: [], helpers: [], ...family },
  }
  const chain = ledger.client.chain.id
  const sealed = await sealBatch({ chain, proposal }, fromHex(key), [parcel])
  await call('departure_put', { proposal, sealed })
  return stored.get(account)
}

const appointmentOf = (account) => ({
  name: 'Odo',
  keys: { signKey: ID, sealKey: ID },
  terms: {
    account,
    birthDate: '1980',
    patient: { name: 'Ada', birthDate: '2020' },
    grounds: {
      relationship: 'parent',
      proof: 'seen',
      level: 'R',
      invitedBy: { account: ID, name: 'Clerk' },
      invitedMs: 1,
    },
  },
  schedule: { limitAge: 12, fallAdvanceMs: 0, endAdvanceMs: 0 },
})

t.test("only the leaver's own and inherited accounts arrive as acting ones", async (t) => {
  const ledger = newLedger()
  const own = ledger.acting.slice(0, 2)
  const foreign = ledger.acting.slice(2)
  const helperOf = (account) => ({ key: ID, account, role: 'contact', untilMs: 1 })
  const actingOf = (account) => ({ ...helperOf(account), answer: ID, holder: { name: 'Odo' } })
  const { family } = await receive(ledger, {
    family: {
      appointments: ledger.acting.map(appointmentOf),
      helpers: ledger.acting.map(actingOf),
    },
  })
  t.strictSame(family.appointments, own.map(appointmentOf))
  t.strictSame(family.helpers, [
    ...own.map(actingOf),
    ...foreign.map((account) => ({ ...helperOf(account), answer: account })),
  ])
  for (const account of foreign) t.equal(await receive(ledger, { account }), undefined)
})

t.test('a copy arrives only if it was sealed for the leaver or a predecessor', async (t) => {
  const ledger = newLedger()
  const send = (sealedFor) => receive(ledger, { own: { copy: { ...COPY, sealedFor } } })
  for (const member of [LEAVER, PREDECESSOR]) t.has((await send(member)).own.copy, COPY)
  for (const member of [SUCCESSOR, OTHER, 0, 99]) t.notOk((await send(member)).own.copy)
  await t.rejects(send(2 ** 32), { code: 'GATEWAY_BAD_REQUEST' })
})

/** Starts a leaver's gateway with one recovery copy. `turn` runs one pass, and returns its state. */
function startLeaver(t, { client, patient }, line) {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const storeOf = (rows) => async () => ({ entries: () => rows })
  const copy = { ...COPY, isPatient: true }
  const nothing = async () => undefined
  const none = async () => []
  const empty = { store: storeOf([]), get: nothing, of: nothing, require: nothing, list: none }
  const services = new Map([
    [WalletCopyStore, { store: storeOf([[patient, copy]]), get: async () => copy }],
    [HelperInvitations, { listForSuccessor: none }],
    [Arrivals, { hasUnadopted: async () => false }],
    [Signatures, { verify: async () => asMember(SUCCESSOR) }],
  ])
  async function fetch(url, { body }) {
    return Response.json(await line.successor.call(url.split('/').at(-1), JSON.parse(body)))
  }
  let running
  const context = {
    config: { institutions: [{ member: SUCCESSOR, portal: 'memory:', fetch }] },
    institution: { client, member: LEAVER, custodian: { reportHandover: async () => true } },
    logger: silentLogger,
    signal: new AbortController().signal,
    locks: { run: (_name, task) => task() },
    store: async () => ({ put: nothing }),
    service: (kind) => services.get(kind) ?? { ...empty, all: none },
    spawn: (_name, task) => (running = task()),
  }
  const freeze = new HandoverFreeze(context)
  services.set(HandoverFreeze, freeze)
  const leaving = new Leaving(context)
  async function turn() {
    nowMs += 60_000
    await leaving.follow()
    await running
    return leaving.progress.state
  }
  return { turn, freeze }
}

t.test('until custody passes, the leaver sends again what the successor has lost', async (t) => {
  const ledger = newLedger()
  const line = { successor: startSuccessor(ledger) }
  const { turn, freeze } = startLeaver(t, ledger, line)
  t.equal(await turn(), 'done')
  t.ok(line.successor.stored.delete(ledger.patient))
  t.equal(await turn(), 'done')
  t.equal(line.successor.stored.size, 0, 'the same run of that gateway gets nothing twice')

  line.successor = startSuccessor(ledger)
  t.equal(await turn(), 'done')
  t.has(line.successor.stored.get(ledger.patient)?.own.copy, COPY, 'a restored one gets it all')

  const down = { call: () => Promise.reject(new Error('down')) }
  line.successor = down
  t.equal(await turn(), 'unreachable', 'the departure waits for a successor that may be lost')
  line.successor = startSuccessor(ledger)
  t.equal(await turn(), 'done')
  t.equal(line.successor.stored.size, 1)

  ledger.put(successors, [LEAVER], SUCCESSOR)
  line.successor = down
  t.equal(await turn(), 'done')
  t.has(freeze.current, { isComplete: true, hasPassed: true })
})
