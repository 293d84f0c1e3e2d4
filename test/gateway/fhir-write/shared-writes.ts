// Preconditions, and what several patients or routes share, on a running network.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'

const LONG = { timeout: 300_000 }
const PATCH = { 'content-type': 'application/json-patch+json' }
const system = 'urn:test:shared'

const nameOf = ({ resourceType, id }) => `${resourceType}/${id}`
const to = (resource) => ({ reference: nameOf(resource) })
const make = (resourceType, more) => ({ resourceType, id: randomUUID(), ...more })
const numbered = () => ({ identifier: [{ system, value: randomUUID() }] })
const byNumber = ({ resourceType, identifier }) =>
  `${resourceType}?identifier=${system}|${identifier[0].value}`
const ndjson = (lines) => lines.map((each) => JSON.stringify(each)).join('\n')
const transaction = (entry) => ({ resourceType: 'Bundle', type: 'transaction', entry })
const putting = (resource, url = nameOf(resource)) => ({
  resource,
  request: { method: 'PUT', url },
})

const device = (more) => make('Device', { ...numbered(), type: { text: 'Analyser' }, ...more })
const leaflet = () => make('Binary', { contentType: 'text/plain', data: btoa('Drink water.') })
const result = (patient, analyser) =>
  make('Observation', {
    status: 'final',
    code: { text: 'Glucose' },
    subject: to(patient),
    device: to(analyser),
  })
const letter = (patient, file) =>
  make('DocumentReference', {
    status: 'current',
    subject: to(patient),
    content: [{ attachment: { url: nameOf(file) } }],
  })

export async function sharedWrites(t, net) {
  const statusOf = async (...request) => (await net.fhir(1, ...request)).status
  async function ok(...request) {
    const { status, text, json } = await net.fhir(1, ...request)
    assert.ok(status < 300, `${request[0]} ${request[1]}: ${status} ${text}`)
    return json
  }
  const put = (resource) => ok('PUT', nameOf(resource), resource)
  const putAll = (resources) => ok('POST', '', transaction(resources.map((each) => putting(each))))
  const found = async (query) =>
    (await ok('GET', query)).entry?.map(({ resource }) => resource) ?? []
  const inChart = (patient, resource) => found(`${byNumber(resource)}&patient=${patient.id}`)
  // No patient has consented to this client, so it finds only the catalogue.
  const stranger = await registerClient(net, 1, { role: 'physician' })
  const asStranger = await stranger.signIn()
  const isInCatalogue = async (resource) =>
    (await net.fhir(1, 'GET', byNumber(resource), undefined, asStranger)).json.total === 1
  const patients = ['Marsh', 'Keel'].map((family) =>
    make('Patient', { ...numbered(), name: [{ family }] }),
  )
  const [noa, ida] = patients
  await putAll(patients)

  await t.test('one condition in a transaction stores one record', LONG, async (t) => {
    const visit = {
      resourceType: 'Encounter',
      status: 'planned',
      class: { code: 'AMB' },
      subject: to(noa),
      ...numbered(),
    }
    const form = { resourceType: 'Questionnaire', status: 'active', ...numbered() }
    for (const resource of [visit, form]) {
      const urls = [byNumber(resource), byNumber(resource).replace('|', '%7C')]
      t.equal(
        await statusOf('POST', '', transaction(urls.map((url) => putting(resource, url)))),
        400,
      )
      const creates = urls.map((url) => ({ resource, request: { method: 'POST', url } }))
      const [first, second] = (await ok('POST', '', transaction(creates))).entry
      t.equal(first.response.status, '201 Created')
      t.has(second.response, { status: '200 OK', location: first.response.location })
      t.equal(await statusOf('PUT', urls[0], resource), 200)
    }
  })

  await t.test('If-None-Match keeps what exists', LONG, async (t) => {
    const tryPut = (resource, tag) =>
      statusOf('PUT', nameOf(resource), resource, { 'if-none-match': tag })
    t.equal(await tryPut({ ...noa, gender: 'female' }, '*'), 412)
    for (const resource of [device(), device({ patient: to(noa) })]) {
      const statuses = []
      for (const tag of ['*', '*', 'W/"7", W/"1"', 'W/"7"', 'soon'])
        statuses.push(await tryPut(resource, tag))
      t.same(statuses, [201, 412, 412, 200, 400])
      t.equal(await statusOf('DELETE', nameOf(resource), undefined, { 'if-none-match': '*' }), 412)
    }
    const request = { method: 'PUT', url: nameOf(noa), ifNoneMatch: '*' }
    t.equal(await statusOf('POST', '', transaction([{ resource: noa, request }])), 412)
  })

  const routes = {
    'one transaction': (shared, charts) => putAll([...shared, ...charts.flat()]),
    async 'a transaction each'(shared, charts) {
      for (const chart of charts) await putAll([...shared, ...chart])
    },
    async 'a bulk import'(shared, charts) {
      const body = ndjson([...patients, ...shared, ...charts.flat()])
      const { parameter } = await ok('POST', '$import', body, {
        'content-type': 'application/fhir+ndjson',
      })
      assert.equal(parameter.find(({ name }) => name === 'refused').valueInteger, 0)
    },
  }
  for (const [route, send] of Object.entries(routes)) {
    await t.test(`each chart copies a shared device and file: ${route}`, LONG, async (t) => {
      const analyser = device()
      const file = leaflet()
      const charts = patients.map((each) => [result(each, analyser), letter(each, file)])
      await send([analyser, file], charts)
      for (const [at, [measured, written]] of charts.entries()) {
        const [, cited] = await found(`Observation?_id=${measured.id}&_include=Observation:device`)
        t.same(cited.identifier, analyser.identifier)
        const { url } = (await ok('GET', nameOf(written))).content[0].attachment
        t.equal((await ok('GET', url)).data, file.data)
        t.equal(
          (await found(`Binary?patient=${patients[at].id}&_id=${url.split('/')[1]}`)).length,
          1,
        )
        t.equal(await statusOf('GET', url, undefined, asStranger), 404)
      }
      t.notOk(await isInCatalogue(analyser))
    })
  }

  await t.test('single writes share equipment, but no file', LONG, async (t) => {
    const sent = device({ id: undefined })
    const analyser = await ok('PUT', byNumber(sent), sent)
    t.equal(await statusOf('PUT', byNumber(sent), sent), 200)
    for (const each of patients) {
      await put(result(each, analyser))
      t.equal((await inChart(each, analyser)).length, 1)
    }
    const file = await ok('POST', 'Binary', leaflet())
    await put(letter(noa, file))
    t.equal(await statusOf('POST', 'DocumentReference', letter(ida, file)), 422)
  })

  await t.test("a patient's own device is not in the catalogue", LONG, async (t) => {
    const personal = [
      { type: { text: 'Cardiac pacemaker' }, status: 'inactive' },
      { udiCarrier: [{ deviceIdentifier: '00643169007222' }] },
      { patient: { display: 'Noa Marsh' } },
    ]
    for (const more of personal) t.equal(await statusOf('POST', 'Device', device(more)), 422)
    const unused = await put(device())
    const meter = device()
    await putAll([meter, result(noa, meter)])
    t.ok((await found('Device?_sort=-_lastUpdated')).every(({ id }) => id !== unused.id))
    t.notOk(await isInCatalogue(meter), 'only one patient cites it')
    t.equal(await statusOf('PUT', nameOf(meter), { ...meter, patient: to(ida) }), 422)

    for (const { id } of [meter, unused]) {
      const namesake = device({ id, serialNumber: '4711' })
      await putAll([namesake, result(ida, namesake)])
      t.notOk(await isInCatalogue(namesake), 'a reused id shares nothing')
      t.equal((await inChart(ida, namesake)).length, 1)
    }
    t.equal((await inChart(noa, meter)).length, 1)
  })

  await t.test('only its own update takes a device out of the catalogue', LONG, async (t) => {
    const pump = await put(device())
    const hers = { status: 'completed', subject: to(noa) }
    await put(make('Procedure', { ...hers, focalDevice: [{ manipulated: to(pump) }] }))
    await put(make('DeviceUseStatement', { ...hers, device: to(pump) }))
    await putAll([pump, make('DeviceUseStatement', { ...hers, device: to(pump) })])
    t.ok(await isInCatalogue(pump))
    await put(result(ida, pump))
    t.equal((await inChart(ida, pump)).length, 1)

    await ok('PATCH', nameOf(pump), [{ op: 'add', path: '/patient', value: to(noa) }], PATCH)
    t.notOk(await isInCatalogue(pump))
    t.equal((await inChart(noa, pump)).length, 1)
    t.same((await ok('GET', nameOf(pump))).patient, to(noa))
  })

  await t.test('a search of the catalogue says how to find the other devices', LONG, async (t) => {
    const manufacturer = randomUUID()
    const spare = await put(device({ manufacturer }))
    const worn = await put(device({ manufacturer, patient: to(noa) }))
    const query = `Device?manufacturer=${manufacturer}`
    const answer = await found(query)
    t.ok(answer.some(({ id }) => id === spare.id))
    t.match(answer.find(({ issue }) => issue).issue, [{ diagnostics: /_sort=_lastUpdated/ }])
    t.ok((await found(`${query}&_sort=_lastUpdated`)).some(({ id }) => id === worn.id))
  })

  await t.test('an Organization is listed once, whichever route came first', LONG, async (t) => {
    const [early, late, ward] = ['Elm', 'Oak', 'Ash'].map((name) =>
      make('Organization', { name, ...numbered() }),
    )
    const sister = { ...ward, id: randomUUID(), name: 'Ash Pharmacy' }
    const create = (each) => ok('POST', 'Organization', { ...each, name: `${each.name} Clinic` })
    const first = await create(early)
    const taxed = make('Organization', { name: 'Fir', ...numbered() })
    const [north, south] = [randomUUID(), randomUUID()].map((value) => ({
      ...taxed,
      identifier: [...taxed.identifier, { system: 'urn:test:npi', value }],
    }))
    await create(north)
    const path = join(
      t.testdir({ 'a.ndjson': ndjson([early, late, ward, sister, south]) }),
      'a.ndjson',
    )
    await withImportPlan([path], { labeller: createLabeller() }, (plan) =>
      importFhir(net.institution(1), plan, { source: IMPORTER }),
    )
    for (const each of [first, await create(late)])
      t.match(await ok('GET', byNumber(each)), { total: 1, entry: [{ resource: { id: each.id } }] })
    t.equal((await found(byNumber(ward))).length, 2, 'departments may share a number')
    t.equal((await found(byNumber(taxed))).length, 2, 'another identifier tells them apart')
    const byValue = `Organization?identifier=${early.identifier[0].value}`
    t.equal(await statusOf('PUT', byValue, { ...early, id: undefined }), 412, 'the names differ')
  })
  await stranger.remove()
}
