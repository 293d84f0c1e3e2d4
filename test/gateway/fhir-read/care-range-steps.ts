// `$everything` with `start` and `end`, on the network of fhir-read.long.test.ts.
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'

const meta = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
/** Other files choose ids on the same network. */
const to = (name) => ({ reference: `${name}-care` })
const subject = to('Patient/patient')
/** The gateway replaces ids, so a tag names each record. */
const record = (resourceType, id, more = {}) => ({
  resourceType,
  id: `${id}-care`,
  ...more,
  meta: { ...more.meta, tag: [{ system: 'urn:example:name', code: id }] },
})
const result = (id, more) =>
  record('Observation', id, { status: 'final', code: { text: 'Mass' }, subject, ...more })
const order = (id, authoredOn, drug, more) =>
  record('MedicationRequest', id, {
    status: 'completed',
    intent: 'order',
    subject,
    authoredOn,
    medicationReference: to(`Medication/${drug}`),
    ...more,
  })

const careOf = (year) => [
  record('Encounter', `visit${year}`, {
    status: 'finished',
    class: { code: 'AMB' },
    subject,
    period: { start: `${year}-05-01`, end: `${year}-05-09` },
  }),
  record('Practitioner', `doctor${year}`, {
    identifier: [{ system: 'urn:example:npi', value: randomUUID() }],
  }),
  result(`result${year}`, {
    effectiveDateTime: `${year}-05-02`,
    performer: [to(`Practitioner/doctor${year}`)],
  }),
  result(`undated${year}`, { encounter: to(`Encounter/visit${year}`) }),
  record('Provenance', `source${year}`, {
    target: [to(`Observation/undated${year}`)],
    recorded: '2025-01-01T00:00:00Z',
    agent: [{ who: { display: 'Laboratory' } }],
  }),
  record('Medication', `part${year}`, { code: { text: `Part ${year}` } }),
  record('Medication', `mix${year}`, {
    ingredient: [{ itemReference: to(`Medication/part${year}`) }],
  }),
  order(`order${year}`, `${year}-05-03`, `mix${year}`),
  record('Binary', `file${year}`, { contentType: 'text/plain', data: btoa(`Seen in ${year}`) }),
  record('DocumentReference', `letter${year}`, {
    status: 'current',
    subject,
    date: `${year}-05-09T10:00:00Z`,
    content: [{ attachment: { url: `Binary/file${year}-care` } }],
  }),
]
const namesOfCare = (year) => careOf(year).map((each) => each.meta.tag[0].code)
const ALWAYS = ['patient', 'allergy', 'timeless']

const newChart = () => [
  record('Patient', 'patient', {
    identifier: [{ system: 'urn:example:mrn', value: randomUUID() }],
  }),
  record('AllergyIntolerance', 'allergy', {
    patient: subject,
    onsetDateTime: '1990',
    clinicalStatus: {
      coding: [
        {
          system: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical',
          code: 'active',
        },
      ],
    },
  }),
  result('timeless'),
  ...careOf(2020),
  ...careOf(2022),
]

const namesIn = ({ entry = [] }) =>
  entry.map(
    ({ resource }) => resource.meta.tag.find(({ system }) => system === 'urn:example:name').code,
  )

export async function careRangeSteps(t, { fhir }, { patient, bundleOf, narrow }): Promise<void> {
  const path = `Patient/${patient.id}/$everything`
  async function pagesOf(member, first, headers) {
    const pages = []
    for (let url = first; url !== undefined;) {
      const { status, json, text } = await fhir(member, 'GET', url, undefined, headers)
      if (status !== 200) throw new Error(text)
      pages.push({ total: json.total, names: namesIn(json) })
      url = json.link.find(({ relation }) => relation === 'next')?.url
    }
    return pages
  }
  async function check(query, expected, { member = 2, headers, base = path } = {}) {
    const pages = await pagesOf(member, `${base}?${query}`, headers)
    t.same(pages.flatMap(({ names }) => names).sort(), expected.toSorted(), query)
    t.same([...new Set(pages.map(({ total }) => total))], [expected.length], 'the total')
    return pages
  }

  const chart = newChart()
  await patient.put(bundleOf(chart))
  await patient.grant(2)
  const recent = [...ALWAYS, ...namesOfCare(2022)]
  const pages = await check('start=2021&_count=3', recent)
  await check('end=2020-05', [...ALWAYS, ...namesOfCare(2020)])
  await check('start=2020-05-05&end=2020-05-05', [
    ...ALWAYS,
    'visit2020',
    'undated2020',
    'source2020',
  ])
  await check('end=1980', ['patient', 'timeless'])
  await check('end=1980&_type=Encounter', [])
  await check('start=2021&_since=2999', [])
  await check('start=2021&_type=Provenance', ['source2022'])
  await check('start=2021&_type=Medication,Practitioner', ['mix2022', 'part2022', 'doctor2022'])
  // The date of a visit outside the scopes must not show in what is left out.
  await check('start=2023', ['patient', 'timeless', 'undated2020', 'undated2022'], {
    member: 1,
    headers: narrow,
  })
  const parameter = [{ name: 'start', valueDate: '2021-01-01' }]
  const posted = await fhir(2, 'POST', path, { resourceType: 'Parameters', parameter })
  t.same(namesIn(posted.json).sort(), recent.toSorted())
  t.equal((await fhir(2, 'GET', `${path}?start=2022&end=2021`)).status, 400)
  t.match((await fhir(2, 'GET', 'metadata')).text, '`start` and `end` select')

  await patient.put(bundleOf([...chart, order('secret', '2022-06-01', 'mix2020', { meta })]))
  await check('start=2021', [...recent, 'secret', 'mix2020', 'part2020'], { member: 1 })
  t.same(await check('start=2021&_count=3', recent), pages, 'a withheld order changes no page')

  const entry = newChart().map((resource) => ({
    resource,
    request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
  }))
  const written = await fhir(1, 'POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
  t.equal(written.status, 200, 'a chart under ids that its client chose', { text: written.text })
  await check('start=2021', recent, { member: 1, base: 'Patient/patient-care/$everything' })

  const feed = readFileSync(
    `${import.meta.dirname}/../../cases/feed/everything-dates-a.hl7`,
    'utf8',
  )
  for (const message of feed.replaceAll(/[\r\n]+/g, '\r').split(/(?<=\r)(?=MSH)/))
    await fhir(1, 'POST', '$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
  const { id } = (await fhir(1, 'GET', 'Patient?identifier=A122')).json.entry[0].resource
  for (const [bound, value] of Object.entries({ start: 5.5, end: 3.3 })) {
    const { json } = await fhir(1, 'GET', `Patient/${id}/$everything?${bound}=2025-03-10`)
    t.same(
      json.entry.map(({ resource }) => resource.valueQuantity?.value ?? resource.resourceType),
      ['Patient', 'DiagnosticReport', 'DocumentReference', value],
      `results that came by HL7, with ${bound}`,
    )
  }
}
