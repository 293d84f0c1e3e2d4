// Goal: the update rules hold where FHIR writes, messages and other writers meet in one chart.
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { withdrawRecords } from '../../../client/actions/all.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { transact } from '../../../gateway/fhir/write/transact.ts'
import { parseWrite } from '../../../gateway/fhir/write/parse/parse-write.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { at, order, oru, result } from '../../helpers/inputs/feed-messages.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { withCustodian } from '../../../institution/core/with-custodian.ts'

t.setTimeout(0)
t.jobs = 8
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 300_000 })
const net = await startSampleNetwork(t, { members: 1 })
const hospital = net.institution(1)

async function send(...request) {
  const { status, json, text } = await net.fhir(1, ...request)
  if (status >= 300) throw new Error(`${status} ${text}`)
  return json
}
const put = (resource) => send('PUT', `${resource.resourceType}/${resource.id}`, resource)

async function newPatient() {
  const value = randomUUID()
  const person = { resourceType: 'Patient', identifier: [{ system: 'urn:oid:2.999.41', value }] }
  const { id } = await send('POST', 'Patient', person)
  const list = async (type) =>
    ((await send('GET', `${type}?patient=${id}`)).entry ?? [])
      .map(({ resource }) => resource)
      .filter(({ resourceType }) => resourceType === type)
  return {
    id,
    person,
    list,
    feed: (text) =>
      send('POST', '$ingest', text.replace(/B-100[^|]*/, `${value}^^^&2.999.41&ISO^MR`), {
        'content-type': 'x-application/hl7-v2+er7',
      }),
    results: async () =>
      (await list('Observation'))
        .map((each) => `${each.valueQuantity.value} ${each.status}`)
        .sort(),
  }
}

t.test('a series outlasts a withdrawal and a PUT, and FHIR cancels it', long(), async (t) => {
  const { id, feed, list, results } = await newPatient()
  const reading = (hour, value, status, taken) =>
    feed(oru(hour, order(status), result(value, status, { 14: at(taken) })))
  await reading(5, '1', 'F', 4)
  const records = (await list('Observation')).map((each) => fromHex(each.id))
  await withdrawRecords(hospital.client, {
    subject: fromHex(id),
    records,
    reason: 'entered-in-error',
  })
  await reading(3, '2', 'F', 2)
  await reading(4, '1', 'P', 4)
  t.same(await results(), ['2 final'], 'only the withdrawn reading stays out')

  for (const type of ['Observation', 'DiagnosticReport'])
    await put({ ...(await list(type))[0], meta: undefined, status: 'amended' })
  await reading(7, '3', 'C', 2)
  t.same(await results(), ['3 corrected'])
  const [report, other] = await list('DiagnosticReport')
  t.same([report.status, report.result.length, other], ['corrected', 2, undefined])
  await put({ ...report, status: 'cancelled' })
  t.same(await results(), ['3 cancelled'])
})

t.test("a document's entry is known by its identifier, and the newest wins", long(), async (t) => {
  const { person, list } = await newPatient()
  for (const day of [1, 3, 2]) {
    const subject = { reference: `urn:uuid:${randomUUID()}` }
    const identifier = [{ system: 'urn:example:problems', value: '7' }]
    const entry = [
      {
        resourceType: 'Composition',
        status: 'final',
        type: { text: 'Summary' },
        title: 'Summary',
        author: [subject],
        subject,
        date: `2024-03-0${day}`,
      },
      person,
      ...['Gout', 'Asthma'].map((text) => ({
        resourceType: 'Condition',
        identifier,
        subject,
        code: { text },
        note: [{ text: `${text} ${day}` }],
      })),
    ].map((resource) => ({
      resource,
      fullUrl: resource === person ? subject.reference : `urn:uuid:${randomUUID()}`,
    }))
    await send('POST', '$ingest', { resourceType: 'Bundle', type: 'document', entry })
  }
  t.same((await list('Condition')).map(({ note }) => note[0].text).sort(), ['Asthma 3', 'Gout 3'])
})

t.test('an overtaken transaction is stored whole or not at all', long(), async (t) => {
  const patient = await newPatient()
  const other = await newPatient()
  const observation = ({ id }, value, more = {}) => ({
    resourceType: 'Observation',
    status: 'final',
    code: { text: 'Lactate' },
    subject: { reference: `Patient/${id}` },
    valueQuantity: { value },
    ...more,
  })
  const { id } = await send('POST', 'Observation', observation(patient, 0))

  // A second gateway's write path. The first writes between its check and its commit.
  let rival
  const get =
    (door, name) =>
    async (...args) => {
      if (name === 'keepPack' || name === 'keepWrite') await rival()
      return door[name](...args)
    }
  const institution = withCustodian(hospital, new Proxy(hospital.door, { get }))
  const context = new GatewayContext(
    { ...loadGatewayConfig(net.gateway(1).config), dataDir: testDirectory(t) },
    { institution, masterKey: new Uint8Array(32), logger: console },
  )
  const caller = {
    client: hospital.client,
    scopes: new Scopes('system/*.cu'),
    details: { who: 'Ward' },
    grant: { profile: { id: 'Ward' } },
  }
  async function race(value, status, { ifMatch, second = patient } = {}) {
    let done
    rival = () => (done ??= put(observation(patient, value + 2, { id })))
    const writes = [
      parseWrite(
        caller,
        { method: 'PUT', url: `Observation/${id}`, ifMatch },
        observation(patient, value, { id, status }),
        [],
      ),
      parseWrite(
        caller,
        { method: 'POST', url: 'Observation' },
        observation(second, value + 1),
        [],
      ),
    ]
    const outcomes = await transact(context, caller, writes, { isAtomic: true })
    return [
      ...outcomes.map((each) => (each.written ?? each.refusal)?.status),
      ...(await patient.results()),
    ]
  }
  t.same(await race(10, 'amended', { ifMatch: '1' }), [412, undefined, '12 final'])
  t.same(await race(20, 'amended'), [200, 201, '20 amended', '21 final'])
  t.same(await race(30, 'amended', { second: other }), [200, 201, '21 final', '30 amended'])
  t.same(await other.results(), ['31 final'])
})
