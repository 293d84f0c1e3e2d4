// A chart takes any number of writes at a constant cost, and writes that wait share a commit.
import t from 'tap'
import { getChartLog, sendAndWait, setDirective } from '../../../client/actions/all.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { catchUpIndex } from '../../../client/packs/chart-index.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { serveUpdate } from '../../../institution/updates/serve.ts'
import { QUEUE_LIMITS, ChartWriteQueue } from '../../../gateway/fhir/write/chart-write-queue.ts'
import { chartLock } from '../../../gateway/core/locks.ts'
import { currentStanding } from '../../../gateway/core/confirmed-rows.ts'
import { receive } from '../../../gateway/mllp/receive.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { appendEntries, changeChart } from '../../../institution/writes/chart-writes.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { COARSE_CLASSES } from '../../../primitives/calls/labels.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { eventually } from '../../helpers/dev.ts'
import { order, oru, result } from '../../helpers/inputs/feed-messages.ts'
import { enrolPatient, observationsAt } from '../../helpers/scenes/gateway-patient.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { override } from '../../helpers/time/short-waits.ts'
import { createCountedGateway } from './counted-gateway.ts'

const SIZE = bySize({
  usual: { singles: 200, bundles: 3, perBundle: 200, volumeBytes: 4096, timeout: 600_000 },
  full: { singles: 100_000, bundles: 200, perBundle: 1000, volumeBytes: null, timeout: 7_200_000 },
})
const LONG = { timeout: SIZE.timeout }
/** Under these limits, a flood of writes to one chart still fills several packs. */
const FLOOD_LIMITS = bySize({ usual: { sharing: 8, waiting: 24 }, full: {} })
const PATIENTS_IN_ROUND = bySize({ usual: [1, 16], full: [1, 16, 64] })

t.setTimeout(0)
const net = await startSampleNetwork(t, { members: 2 })
const hospital = net.institution(1)
const range = (length) => Array.from({ length }, (_, n) => n)

/** `written` holds the value of each acknowledged Observation, by its id. */
const newPatient = async () => ({
  ...(await enrolPatient(net, 1, SIZE.volumeBytes)),
  written: new Map(),
})

let serial = 0
const observation = ({ id }, more) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'urn:example:lifetime', code: 'pulse' }] },
  subject: { reference: `Patient/${id}` },
  valueInteger: serial++,
  ...more,
})

async function send(method, path, body) {
  const { status, json, text } = await net.fhir(1, method, path, body)
  if (status >= 300) throw new Error(`${status} ${text}`)
  return json
}

async function create(patient) {
  const resource = observation(patient)
  patient.written.set((await send('POST', 'Observation', resource)).id, resource.valueInteger)
}

/** Reads at another hospital. Returns how many Observations were never acknowledged. */
async function checkReadBack(t, { id, written }) {
  const read = await observationsAt(net, 2, `Patient/${id}/$everything?_count=10000`)
  const found = read.map((each) => [each.id, each.valueInteger])
  const byId = new Map(found)
  t.equal([...written].filter(([key, value]) => byId.get(key) !== value).length, 0, 'none is lost')
  t.equal(new Set(byId.values()).size, found.length, 'none is doubled')
  return found.length - written.size
}

const gateway = createCountedGateway(t, { net, hospital })
const { cost, methods, steps, client, writeHere, together, countedRoutes } = gateway

/** The least of several writes, since one may meet a backup or another gateway's rows. */
async function costOfWrite(patient) {
  const least = {}
  for (const resource of range(6).map(() => observation(patient))) {
    const before = { ...cost }
    patient.written.set((await writeHere(resource)).id, resource.valueInteger)
    for (const key of Object.keys(cost))
      least[key] = Math.min(least[key] ?? Infinity, cost[key] - before[key])
  }
  return least
}

async function checkGrowth(t, fill) {
  const patient = await newPatient()
  const first = await costOfWrite(patient)
  t.equal(first.transactions, 1)
  await fill(patient)
  t.same(await costOfWrite(patient), first, `the last writes also cost ${JSON.stringify(first)}`)
  t.equal(await checkReadBack(t, patient), 0)
}

await t.test('a chart of single writes', LONG, (t) =>
  checkGrowth(t, (patient) => forEachBounded(range(SIZE.singles), 16, () => create(patient))),
)

await t.test('a chart of bundles', LONG, (t) =>
  checkGrowth(t, async (patient) => {
    const request = { method: 'POST', url: 'Observation' }
    for (let n = 0; n < SIZE.bundles; n++) {
      const entry = range(SIZE.perBundle).map(() => ({ resource: observation(patient), request }))
      const answer = await send('POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
      for (const [at, { response }] of answer.entry.entries())
        patient.written.set(response.location.split('/')[1], entry[at].resource.valueInteger)
    }
  }),
)

await t.test('an input beyond the size of one import is stored in several', LONG, async (t) => {
  const patient = await newPatient()
  const { subject } = patient
  const tags = range(2000).map(() => client.random.bytes(16))
  const record = idInChart(subject, client.random.bytes(16))
  const content = new Uint8Array(1)
  // Each version takes a pack of its own, of 42 kB.
  const entries = range(50).map((n) => ({
    record,
    version: n + 1,
    class: COARSE_CLASSES[0],
    confidentiality: 'V',
    tags,
    descriptor: content,
    content,
  }))
  await changeChart(hospital, subject, (chart) =>
    appendEntries(hospital, chart, {
      kinds: [],
      entries: entries.slice(chart.byId(record).packed.length),
      onStored() {},
    }),
  )
  const { head, chart } = await getChartLog(hospital.client, subject)
  t.same([head.bytes > 2_000_000, historyOf(chart, record).length], [true, 50])
  t.equal(await catchUpIndex(hospital.client, subject), false, 'all of it is indexed')
  await create(patient)
  t.equal(await checkReadBack(t, patient), 0)
})

await t.test('writes that wait share a pack, and each keeps its own outcome', LONG, async (t) => {
  const patient = await newPatient()
  await writeHere(observation(patient, { id: 'alias' }))
  const [{ resource: stored }] = (await send('GET', `Observation?patient=${patient.id}`)).entry
  const [a, b, refused, ...rivals] = await together(t, patient, () => [
    writeHere(observation(patient), { who: 'A' }),
    writeHere(observation(patient), { who: 'B' }),
    writeHere(observation(patient, { id: 'unknown' }), { ifMatch: '7' }),
    ...['alias', stored.id].map((id) => writeHere(observation(patient, { id }), { ifMatch: '1' })),
  ])
  t.same([a.status, b.status, refused.status], [201, 201, 412])
  t.same(rivals.map(({ status }) => status).sort(), [200, 412], 'one record under two names')
  const { chart } = await getChartLog(hospital.client, patient.subject)
  const packs = [a, b, stored].map(({ id }) => historyOf(chart, fromHex(id)).at(-1).position)
  t.equal(new Set(packs).size, 1)
  for (const [who, { id }] of Object.entries({ A: a, B: b })) {
    const [{ response }] = (await send('GET', `Observation/${id}/_history`)).entry
    t.equal(response.outcome.issue[0].diagnostics, `written by ${who}`)
  }

  override(t, QUEUE_LIMITS, FLOOD_LIMITS)
  const flood = await together(t, patient, () =>
    range(QUEUE_LIMITS.waiting + 1).map(() => writeHere(observation(patient))),
  )
  t.same(
    flood
      .filter(({ status }) => status !== 201)
      .map(({ status, retryable }) => [status, retryable]),
    [[429, true]],
  )
})

await t.test('a write that the ledger refuses does not fail its group', LONG, async (t) => {
  const patient = await newPatient()
  const code = { system: 'urn:example:lifetime', code: 'forbidden' }
  const rule = { effect: 'deny', actions: ['collect'], codes: [code] }
  const keepPack = hospital.door.keepPack.bind(hospital.door)
  const sizes = []
  // The directive comes after the gateway's checks, and before its transaction.
  t.capture(hospital.door, 'keepPack', async (keys) => {
    if (sizes.push(keys.entries.length) === 1)
      await setDirective(patient.client, compileDirective(rule, patient.tags, Date.now()))
    return keepPack(keys)
  })
  const resources = [{}, { code: { coding: [code] } }, {}].map((more) => observation(patient, more))
  const results = await together(t, patient, () => resources.map((each) => writeHere(each)))
  t.equal(sizes[0], 3, 'they began as one pack')
  t.match(results, [{ status: 201 }, { status: 403, code: 'COLLECTION_REFUSED' }, { status: 201 }])
  for (const at of [0, 2]) patient.written.set(results[at].id, resources[at].valueInteger)
  t.equal(await checkReadBack(t, patient), 0)
})

await t.test('a round of writes reads the ledger once, and obeys a suspension', LONG, async (t) => {
  const { own, post, account } = await countedRoutes(t)
  const patients = await Promise.all(
    range(PATIENTS_IN_ROUND.at(-1)).map(async () => {
      const [id, sealKey, tagKey] = range(3).map(() => client.random.bytes(32))
      return { id: toHex((await enrol(hospital, 'patient', { id, sealKey, tagKey })).account) }
    }),
  )
  const isRead = (method) => !/^(?:tx_|chart_(?:stage|commit|keep|round))/.test(method)
  async function readsOf(count) {
    methods.length = steps.length = 0
    const answers = await Promise.all(
      patients.slice(0, count).map((each) => post(observation(each))),
    )
    t.same(
      answers.filter(({ statusCode }) => statusCode !== 201).map(({ body }) => body),
      [],
    )
    return methods.filter(isRead)
  }
  for (const count of PATIENTS_IN_ROUND) {
    let reads = await readsOf(count)
    // A first write proves its caller, and one that meets a backup reads its chart again.
    for (let left = 5; left > 0 && reads.length > 1; left--) reads = await readsOf(count)
    t.same(reads, ['visit_rows'], `${count} writes to as many patients`)
    const questions = steps.splice(0, steps.indexOf('visit_rows'))
    t.same(
      questions,
      range(count).flatMap(() => ['tombstones', 'tagKey']),
      'beside that call',
    )
    t.notOk(
      steps.some((step) => questions.includes(step)),
      'and not after it',
    )
    if (count === 1) t.equal(methods.length, 3, 'the others are the staging and the transaction')
  }
  await currentStanding(own, account)
  methods.length = 0
  t.match(await currentStanding(own, account), { suspended: false })
  t.same(methods, ['visit_rows'], 'a signed request proves nothing again')

  const identity = (call, args) =>
    sendAndWait(hospital.client, { contract: 'identity', call, args })
  await identity('suspend', { account })
  try {
    methods.length = 0
    const bodies = [observation(patients[0]), observation({ id: 'f'.repeat(64) }), {}]
    const refused = await Promise.all(bodies.map(post))
    t.match(refused[0], { statusCode: 403, body: /is suspended/ })
    t.equal(new Set(refused.map(({ body }) => body)).size, 1, 'whatever was sent')
    t.ok(methods.every(isRead), 'nothing is staged')
    t.match(await currentStanding(own, account), { suspended: true })
  } finally {
    await identity('resume', { account, without: [] })
  }
  t.equal((await post(observation(patients[0]))).statusCode, 201)
})

/** The shortest of several, since one may be the first of its kind, or meet a backup. */
async function stepsOf(write) {
  const all = []
  for (const n of range(4)) {
    steps.length = 0
    await write(n)
    all.push([...steps])
  }
  return all.sort((a, b) => a.length - b.length)[0]
}

await t.test(
  'a write takes three steps in a row, and a message one transaction',
  LONG,
  async (t) => {
    const { own, post, grant } = await countedRoutes(t)
    const patient = await newPatient()
    t.same(await stepsOf(() => post(observation(patient))), [
      ...['tombstones', 'tagKey', 'visit_rows'],
      ...['keepWrite', 'chart_round'],
      ...['chart_commit', 'finishLabels'],
    ])

    // The custodian's part runs here. Its own requests would not leave its process.
    t.capture(hospital.door, 'update', (...asked) => serveUpdate(own.institution, ...asked))
    const feed = async (n) => {
      const text = oru(n + 2, order('F', { 3: `F${n}` }), result(`${n}`))
      const person = `${patient.id.slice(0, 12)}^^^&2.999.62&ISO^MR||Stepney^Una||19620601|F`
      const bytes = Buffer.from(text.replace(/B-100[^\r]*/, person))
      const [ack] = await Array.fromAsync(
        receive(own, { ...grant, scope: 'system/*.cu' }, { bytes }),
      )
      t.match(Buffer.from(ack).toString(), /MSA\|AA/)
    }
    // It also looks for its place in the review queue, if another test has left a message there.
    const taken = (await stepsOf(feed)).filter((step) => step !== 'findAccounts')
    t.same(taken, [
      ...['visit_rows', 'matchPatients', 'update'],
      ...['patient', 'visit_rows', 'tagKey', 'tombstones', 'addLabels'],
      ...['keepPack', 'chart_round', 'chart_commit', 'finishLabels'],
    ])
  },
)

await t.test('an erased record stays out if its tombstone comes late', LONG, async (t) => {
  const { own, post } = await countedRoutes(t)
  const [former, waiting, staging] = await Promise.all(range(3).map(newPatient))
  const numberOf = ({ id }) => ({ system: `urn:example:lifetime:${id.slice(0, 8)}`, value: id })
  const identify = ({ id }, ...identifier) =>
    send('PUT', `Patient/${id}`, { resourceType: 'Patient', id, identifier })
  const erased = { valueInteger: serial++, effectiveDateTime: '2020-02-02' }
  await identify(former, numberOf(waiting), numberOf(staging))
  for (const each of [observation(former, erased), observation(staging)])
    t.equal((await post(each)).statusCode, 201)
  const args = { subject: former.subject }
  await sendAndWait(former.client, { contract: 'charts', call: 'eraseAll', args })
  const identity = toIdentity({ identifiers: [numberOf(waiting)] })
  await eventually(
    () => Promise.all([hospital.door.tagKey(former.subject), hospital.door.findAccounts(identity)]),
    ([tagKey, accounts]) => tagKey === undefined && accounts.length === 0,
  )

  const joins = t.capture(own.service(ChartWriteQueue), 'submit', ChartWriteQueue.prototype.submit)
  const [posted] = await own.locks.run(chartLock(waiting.id), async () => {
    const started = Promise.resolve(post(observation(waiting, erased)))
    await eventually(async () => joins.calls.length, Boolean)
    await hospital.door.claimIdentity(waiting.subject, identity, 'add')
    return [started]
  })
  t.equal((await posted).statusCode, 410, 'she got her old number while it waited for its turn')
  t.equal((await post(observation(waiting, erased))).statusCode, 410, 'or before it began')

  const keeping = t.capture(hospital.door, 'keepWrite', async (...asked) => {
    keeping.restore()
    await identify(staging, numberOf(staging))
    return hospital.door.keepWrite(...asked)
  })
  t.equal((await post(observation(staging, erased))).statusCode, 410, 'or while it was staged')
})

await t.test('a plain write is acknowledged before its labels are finished', async (t) => {
  t.setTimeout(60_000)
  const patient = await newPatient()
  await writeHere(observation(patient))
  const acknowledged = Promise.withResolvers()
  const finishLabels = hospital.door.finishLabels.bind(hospital.door)
  const finishing = t.capture(hospital.door, 'finishLabels', (asked) =>
    acknowledged.promise.then(() => finishLabels(asked)),
  )
  const before = cost.custodian
  t.equal((await writeHere(observation(patient))).status, 201)
  t.equal(cost.custodian - before, 4, 'the tag key, tombstones, keys with labels, and the finish')
  acknowledged.resolve()
  t.same(await finishing.calls[0].returned, { inherited: [], isBackedUp: true })
})

for (const moment of ['before the write', 'before its keys', 'after its keys']) {
  await t.test(`a write that seems plain inherits what was closed ${moment}`, LONG, async (t) => {
    const patient = await newPatient()
    const { id } = await send('POST', 'Observation', observation(patient))
    const citing = () => observation(patient, { derivedFrom: [{ reference: `Observation/${id}` }] })
    await writeHere(citing())
    const system = 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality'
    const closed = observation(patient, { id, meta: { security: [{ system, code: 'R' }] } })
    const close = (now) => now === moment && send('PUT', `Observation/${id}`, closed)
    const keepWrite = hospital.door.keepWrite.bind(hospital.door)
    const keeping = t.capture(hospital.door, 'keepWrite', async (...asked) => {
      keeping.restore()
      await close('before its keys')
      return keepWrite(...asked).finally(() => close('after its keys'))
    })
    await close('before the write')
    steps.length = 0
    const written = await writeHere(citing())
    t.equal(keeping.calls.length, 1)
    t.notOk(steps.includes('addLabels'), 'the answer to its keys told the level')
    const { chart, rows } = await getChartLog(hospital.client, patient.subject)
    const versions = historyOf(chart, fromHex(written.id))
    t.same(versions.map(levelOf), ['R'])
    const later = rows.slice(versions[0].position).filter(({ change }) => change.kind !== 'pack')
    t.same(later, [], 'it was never open')
  })
}

await t.test('requests that arrive together enrol each person once', LONG, async (t) => {
  const people = ['a', 'b', 'a', 'b'].map((value, at) => ({
    resourceType: 'Patient',
    identifier: [
      { system: 'urn:example:lifetime', value },
      { system: `urn:example:ward:${at}`, value },
    ],
  }))
  const made = await Promise.all(people.map((each) => send('POST', 'Patient', each)))
  const ids = made.map(({ id }) => id)
  t.same(
    ids.map((id) => ids.indexOf(id)),
    [0, 1, 0, 1],
  )
})
