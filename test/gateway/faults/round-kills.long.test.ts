// Holds one step of a round in a relay, kills a process there, and then checks every chart.
// The seed fixes the order of the cases, and which of them the usual size runs.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { startNode } from '../../../cli/devnet/dev-network.ts'
import { allReady } from '../../../cli/devnet/ready.ts'
import { getChartLog } from '../../../client/actions/index.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { isBackupCopy, isStoredAsInternal } from '../../../primitives/calls/charts/chart-log.ts'
import { chartsCalls } from '../../../primitives/calls/charts/charts.ts'
import { decode } from '../../../primitives/codec.ts'
import { inspectTransaction } from '../../../primitives/transaction.ts'
import { CallRelay } from '../../helpers/faults/call-relay.ts'
import { eventually } from '../../helpers/dev.ts'
import { observationsAt } from '../../helpers/scenes/gateway-patient.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { checkBacklogWarning } from '../feed/backlog-steps.ts'
import { checkErasureDelay, checkQueuedMessages } from '../feed/queued-steps.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
/** A pattern for the titles of the cases to run. */
const ONLY = new RegExp(process.env['STELE_TEST_CASE'] ?? '')
const LONG = { timeout: 600_000 }
const MEMBER = 3
const SYSTEM = 'urn:example:round-kills'
/** The first of them is staged early, the second leaves alone, and the others share a round. */
const AT_ONCE = 4
const WAVES_MAX = 20
/** The sender and name of each call, from a newcomer's search to the labels of a write. */
const STEPS = [
  ['gateway', 'stageNewcomer'],
  ['gateway', 'search_lookup'],
  ['gateway', 'keepEnrolment'],
  ['gateway', 'enrolNewcomer'],
  ['custodian', 'chart_round'],
  ['custodian', 'chart_commit'],
  ['gateway', 'keepCheck'],
  ['gateway', 'visit_rows'],
  ['gateway', 'keepWrite'],
  ['gateway', 'chart_round'],
  ['gateway', 'chart_commit'],
  ['gateway', 'finishLabels'],
]

const random = new SeededRandom(SEED)
const cases = STEPS.flatMap(([from, name]) =>
  ['gateway', 'custodian', 'node'].flatMap((victim) => {
    // A transaction can outlive its sender, and arrive when that has started again.
    const mayBeLate = name === 'chart_commit' && victim === from
    return ['before', 'after', ...(mayBeLate ? ['during'] : [])].map((when) => {
      const title = `the ${victim} dies ${when} the ${from}'s ${name}`
      return { title, from, name, victim, when, mayBeLate, order: random.below(1e9) }
    })
  }),
)
  .filter(({ title }) => ONLY.test(title))
  .sort((a, b) => a.order - b.order)
const chosen = bySize({ usual: cases.filter((each) => each.mayBeLate).slice(0, 1), full: cases })

t.setTimeout(0)
const net = await startSampleNetwork(t)
const { network } = net
const { client, door } = net.institution(MEMBER)
const folder = net.folderOf(MEMBER)
const relay = new CallRelay(t, folder)

const PROCESSES = {
  gateway: { child: () => net.gateway(MEMBER).child, start: () => net.reopenGateway(MEMBER) },
  custodian: {
    child: () => network.custodians[MEMBER - 1],
    start: async () => (network.custodians[MEMBER - 1] = await startCustodian(folder)),
  },
  node: {
    child: () => network.nodes[MEMBER - 1].child,
    async start() {
      const { name } = network.nodes[MEMBER - 1]
      network.nodes[MEMBER - 1] = await startNode(MEMBER, name, network.directory, undefined, true)
      assert.ok(await allReady(network.nodes, LONG.timeout))
    },
  },
}

await relay.relayGateway()
await relay.relayCustodian()
// These move into processes of their own.
for (const name of bySize({ usual: ['custodian'], full: ['node', 'custodian'] })) {
  await PROCESSES[name].child().stop()
  await PROCESSES[name].start()
}
await PROCESSES.gateway.start()

/** Repeats a request after a lost answer or a 503. Any other refusal fails the test. */
async function send(method, path, body) {
  for (; ; await sleep(200)) {
    const answer = await net.fhir(MEMBER, method, path, body).catch((error) => {
      if (!/^(ECONN|EPIPE|UND_ERR_)/.test(error.cause?.code)) throw error
    })
    if (answer?.status < 300) return answer.json
    if (answer !== undefined) assert.equal(answer.status, 503, answer.text)
  }
}

let serial = 0
/** The code of the Observations of the present case. */
let code = 'first'
const observation = (reference) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: SYSTEM, code }] },
  subject: { reference },
  valueInteger: serial++,
})

/** A new patient's bundle. Returns her with the values that were acknowledged. */
async function admit() {
  const identifier = [{ system: SYSTEM, value: randomUUID() }]
  const entryOf = (resource) => {
    const request = { method: 'POST', url: resource.resourceType }
    return { fullUrl: `urn:uuid:${randomUUID()}`, resource, request }
  }
  const patient = entryOf({ resourceType: 'Patient', identifier })
  const first = observation(patient.fullUrl)
  const entry = [patient, entryOf(first)]
  const stored = await send('POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
  const id = stored.entry[0].response.location.split('/')[1]
  return { id, identifier, values: [first.valueInteger] }
}

async function write(patient) {
  const resource = { ...observation(`Patient/${patient.id}`), id: randomUUID() }
  await send('PUT', `Observation/${resource.id}`, resource)
  patient.values.push(resource.valueInteger)
}

/** Undefined unless the call stages or commits packs. */
function itemsIn({ names: [name], params }) {
  if (name === 'chart_round') return params.items.length
  if (name !== 'chart_commit') return undefined
  const { call, args } = inspectTransaction(fromHex(params.transactions[0])).body
  return call === 'registerRound' ? decode(chartsCalls[call], args).items.subject.length : 0
}

/** Kills at the step, in a round of several patients. The result then has `restarted`. */
function arm({ from, name, victim, when }) {
  const trap = {}
  const outcome = Promise.withResolvers()
  async function crash(forward) {
    const child = PROCESSES[victim].child()
    const answer = when === 'after' ? await forward() : undefined
    child.process.kill('SIGKILL')
    await child.exited
    const to = name.includes('_') ? 'node' : 'custodian'
    // A call between the other two goes on.
    outcome.resolve([from, to].includes(victim) ? undefined : (answer ?? forward()))
    await PROCESSES[victim].start()
    if (when === 'during') await sleep(random.below(1_000)).then(forward)
  }
  const waiting = []
  relay.intercept = async (call, forward) => {
    if (trap.restarted) return forward()
    if (call.from === from && call.names.includes(name) && !(itemsIn(call) < 2)) {
      trap.restarted = crash(forward)
      return outcome.promise
    }
    // These delays let the others gather for the next round.
    if (call.names[0] === 'chart_round') await sleep(100)
    if (call.names[0] === 'enrolNewcomer') {
      const released = new Promise((resolve) => waiting.push(resolve))
      if (waiting.length >= AT_ONCE) for (const release of waiting.splice(0)) release()
      await Promise.race([released, sleep(1_000)])
    }
    return forward()
  }
  return trap
}

const ascending = (values) => values.toSorted((a, b) => a - b)
const valuesAt = async (path) =>
  ascending((await observationsAt(net, MEMBER, path)).map(({ valueInteger }) => valueInteger))
const countCharts = async () =>
  (await client.callSigned('custody_subjects', { consistency: 'linearizable' })).total

async function checkChart({ id, identifier: identifiers, values }) {
  const accounts = await door.findAccounts(toIdentity({ identifiers }))
  assert.deepEqual(accounts.map(toHex), [id], 'her number leads to her one account')
  const { entries } = (await getChartLog(client, accounts[0])).chart
  assert.ok(isBackupCopy(entries[0]), 'a backup precedes her records')
  const records = entries.filter((entry) => !isStoredAsInternal(entry))
  assert.equal(records.length, 1 + values.length, 'each write made one version')
  for (const { pack, slot } of entries.slice(-AT_ONCE * 2))
    assert.ok(
      (await door.packNotes(pack.pack)).some((held) => held.slot === slot),
      'the custodian has its key',
    )
  assert.deepEqual(await valuesAt(`Patient/${id}/$everything?_count=1000`), ascending(values))
}

const admitAll = () => Promise.all(Array.from({ length: AT_ONCE }, admit))
const known = await admitAll()

await t.test('without a fault, a newcomer repeats no question', LONG, async (t) => {
  const most = { identity_account: 1, check: 1, claimNoted: 2, enrolNewcomer: 1, backUp: 0 }
  async function repeated() {
    relay.calls.length = 0
    await admit()
    const all = relay.calls.flatMap(({ from, names }) => (from === 'gateway' ? names : []))
    return Object.keys(most).filter((name) => all.filter((one) => one === name).length > most[name])
  }
  // A search starts again if another hospital's index has just changed.
  await t.resolves(eventually(repeated, (names) => names.length === 0))
})

for (const each of chosen) {
  await t.test(`${each.title} (seed ${SEED})`, LONG, async (t) => {
    code = randomUUID()
    relay.calls.length = 0
    const before = { charts: await countCharts(), serial }
    const trap = arm(each)
    const newcomers = []
    for (let wave = 0; trap.restarted === undefined; wave++) {
      assert.ok(wave < WAVES_MAX, 'a round takes this step')
      const [admitted] = await Promise.all([admitAll(), ...known.map(write)])
      newcomers.push(...admitted)
    }
    await trap.restarted

    await eventually(() => awaitIndex(door), Boolean)
    await Promise.all([...known, ...newcomers].map(checkChart))
    t.equal(await countCharts(), before.charts + newcomers.length, 'no chart is left over')
    const values = Array.from({ length: serial - before.serial }, (_, n) => before.serial + n)
    t.same(await valuesAt(`Observation?code=${SYSTEM}|${code}&_count=1000`), values, 'the index')
  })
}

await t.test('queued messages yield to erasures, refusals and suspensions', LONG, (t) =>
  checkQueuedMessages(t, net),
)

await t.test('readers are warned while a lost hospital has a queue', LONG, (t) =>
  checkBacklogWarning(t, net),
)

await t.test("what is acknowledged during an erasure's delay is kept", LONG, (t) =>
  checkErasureDelay(t, net),
)
