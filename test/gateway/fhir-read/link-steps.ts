// References by identifier: what a feed stores can be found, cheaply, and can be written back.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { segment } from '../../helpers/inputs/hl7v2.ts'
import { range, SYSTEM } from './candidates-scene.ts'

const LONG = { timeout: 600_000 }
const TIME = '202503100800-0500'
const POTASSIUM = '2823-3^Potassium^LN'
const DRUG = '197361^Amlodipine 5 mg^RXNORM'
const note = (number, parent = '') => [
  segment('TXA', {
    1: '1',
    2: '18842-5^Discharge summary^LN',
    4: TIME,
    12: number,
    13: parent,
    17: 'AU',
  }),
  `OBX|1|TX|NOTE||Text of ${number}||||||F`,
]
const STAY = Object.entries({
  'ADT^A01': [],
  'ORM^O01': ['ORC|NW|P1', `OBR|1|P1||${POTASSIUM}`],
  'ORU^R01': [`OBR|1|P1|F1|${POTASSIUM}|||${TIME}`, `OBX|1|NM|${POTASSIUM}||4.1|mmol/L|||||F`],
  'RDE^O11': ['ORC|NW|P2', `RXE||${DRUG}|5||mg`],
  'RAS^O17': ['ORC|RE|P2', `RXA|0|1|${TIME}||${DRUG}|5|mg`],
  'MDM^T02': note('D1'),
  'MDM^T06': note('D2', 'D1'),
})

const resourcesIn = ({ entry = [] }) => entry.map(({ resource }) => resource)
const numbered = (value) => ({ system: SYSTEM, value })

export async function testLinks(t, net, { startGateway, send, newPatient }) {
  const search = async (path) => resourcesIn(await send('GET', path))
  const typesOf = async (path) => (await search(path)).map((each) => each.resourceType).join(' ')
  const visitOf = ({ id }, value) =>
    send('POST', 'Encounter', {
      resourceType: 'Encounter',
      identifier: [numbered(value), numbered(randomUUID())],
      status: 'finished',
      class: { code: 'AMB' },
      subject: { reference: `Patient/${id}` },
    })

  async function newFeed(family) {
    const { id } = await newPatient()
    const number = id.slice(0, 12)
    const identifier = [{ system: 'urn:oid:2.999.176', value: number }]
    const person = { identifier, name: [{ family, given: ['Ida'] }], birthDate: '1955-04-12' }
    await send('PUT', `Patient/${id}`, { resourceType: 'Patient', id, ...person })
    async function ingest(type, segments, visit = 'V1') {
      const message = [
        `MSH|^~\\&|EHR|Riverton|||${TIME}||${type}|${randomUUID()}|P|2.5.1`,
        `PID|1||${number}^^^&2.999.176&ISO^MR||${family}^Ida||19550412`,
        segment('PV1', { 1: '1', 2: 'I', 19: visit, 44: TIME }),
        ...segments,
      ].join('\r')
      const headers = { 'content-type': 'x-application/hl7-v2+er7' }
      const { status, text } = await net.fhir(1, 'POST', '$ingest', message, headers)
      assert.equal(status, 200, text)
    }
    return { id, ingest }
  }

  await t.test('the records of a feed refer to their visit, in either order', LONG, async (t) => {
    for (const [family, messages] of Object.entries({ Marsh: STAY, Fenwick: STAY.toReversed() })) {
      const { id, ingest } = await newFeed(family)
      const gateway = startGateway()
      const search = async (path) => resourcesIn(await gateway.get(path))
      const count = async (path) => (await search(path)).length
      for (const [type, segments] of messages) await ingest(type, segments)
      const [visit] = await search(`Encounter?patient=${id}`)
      const [order] = await search(`MedicationRequest?patient=${id}`)
      const [letter] = await search(`DocumentReference?patient=${id}&identifier=D1`)
      for (const [path, expected] of Object.entries({
        [`Observation?encounter=${visit.id}`]: 1,
        [`ServiceRequest?encounter=${visit.id}`]: 1,
        [`DocumentReference?encounter=${visit.id}`]: 2,
        [`DocumentReference?patient=${id}&relatesto=${letter.id}`]: 1,
        [`MedicationAdministration?patient=${id}&request=${order.id}&context=${visit.id}`]: 1,
        [`Observation?patient=${id}&encounter:identifier=V1&_include=Observation:encounter`]: 2,
        [`Observation?patient=${id}&encounter.class=IMP`]: 1,
        [`Encounter?_id=${visit.id}&_revinclude=Observation:encounter`]: 2,
        [`Encounter?patient=${id}&_has:Observation:encounter:code=2823-3`]: 1,
      }))
        t.equal(await count(path), expected, path)

      await ingest('ADT^A08', [], 'V2')
      await ingest('ADT^A50', ['MRG|||||V1'], 'V2')
      const valid = await search(`Encounter?patient=${id}&status:not=entered-in-error`)
      const [result] = await search(`Observation?patient=${id}`)
      t.same(
        [result.encounter.reference],
        valid.map((each) => `Encounter/${each.id}`),
        'renumbered',
      )
    }
  })

  await t.test(
    'a link is cheap in a large chart, is not stored, and is not guessed',
    LONG,
    async (t) => {
      const patient = await newPatient()
      const encounter = { identifier: numbered('V1') }
      const [id] = await patient.add(range(2).map((n) => patient.observation(n, { encounter })))
      const path = `Observation/${id}`
      const gateway = startGateway()
      t.strictSame((await gateway.get(path)).encounter, encounter)
      const visit = await visitOf(patient, 'V1')
      const other = await visitOf(patient, 'V2')
      const served = await gateway.get(path)
      t.match(served.encounter, { ...encounter, reference: `Encounter/${visit.id}` })
      t.same(
        [gateway.count('volume_next'), gateway.probe.judged],
        [0, 1],
        'only that visit is opened',
      )
      t.strictSame(await startGateway('no custodian').get(path), served)

      t.equal((await send('PUT', path, served)).meta.versionId, '1')
      const patch = JSON.stringify([
        { op: 'test', path: '/encounter/reference', value: served.encounter.reference },
        { op: 'replace', path: '/status', value: 'amended' },
      ])
      const headers = { 'content-type': 'application/json-patch+json' }
      t.equal((await net.fhir(1, 'PATCH', path, patch, headers)).status, 200)
      await visitOf(patient, 'V1')
      const ambiguous = await gateway.get(path)
      t.strictSame(ambiguous.encounter, encounter)
      const reference = `Encounter/${other.id}`
      await send('PUT', path, { ...ambiguous, encounter: { ...served.encounter, reference } })
      t.strictSame((await gateway.get(path)).encounter, { ...encounter, reference })
    },
  )

  await t.test('only a search that follows a clinician looks her up', LONG, async (t) => {
    const patient = await newPatient()
    const performer = [patient.id, 'nobody'].map((value) => ({
      type: 'Practitioner',
      identifier: numbered(value),
    }))
    await patient.add([patient.observation(0, { performer })])
    const doctor = await send('POST', 'Practitioner', {
      resourceType: 'Practitioner',
      identifier: [numbered(patient.id)],
      name: [{ family: 'Okafor' }],
    })
    const all = `Observation?patient=${patient.id}`
    t.strictSame((await search(all))[0].performer, performer)
    t.equal(await typesOf(`${all}&performer=Practitioner/${doctor.id}`), 'Observation')
    t.equal(await typesOf(`${all}&performer:Practitioner.family=Okafor`), 'Observation')
    const [result, included] = await search(`${all}&_include=Observation:performer`)
    t.equal(included.id, doctor.id)
    t.same(
      result.performer.map((each) => each.reference),
      [`Practitioner/${doctor.id}`, undefined],
    )
  })
}
