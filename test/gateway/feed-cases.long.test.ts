// Streams of messages and documents whose right chart is known, on a network with default settings.
// Member 1 gets them over HTTP, and member 2 gets the HL7 v2 messages over MLLP. Each case has its own
// patients, so the cases run together and their writes share blocks.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { CROSSING_CASES, isMet } from '../helpers/crossing-cases.ts'
import { potassium, radiology, registration, report, withPid } from '../helpers/departments.ts'
import { exchange, framed } from '../helpers/mllp.ts'
import { startSampleNetwork } from '../helpers/sample-network.ts'
import { bySize } from '../helpers/size.ts'

t.setTimeout(0)
t.jobs = 16
const CASES = join(import.meta.dirname, '../cases/feed')
const HOSPITAL = corpusPath('hl7v2/simulated-hospital/messages.hl7')
const LONG = { timeout: 1_200_000 }

const { fhir, folderOf, restartGateway } = await startSampleNetwork(t, { members: 2 })
const [port] = await freePorts(1)
const senders = [{ application: 'SIMHOSP', processingIds: ['T'] }]
await setYamlValue(join(folderOf(2), 'custodian.yaml'), ['senders'], senders)
await restartGateway(2, { mllp: { port, client: 'development' } })

const caseText = (name) => readFileSync(join(CASES, name), 'utf8')
const messagesOf = (text) => text.replaceAll(/[\r\n]+/g, '\r').split(/(?<=\r)(?=MSH)/)
const overMllp = (messages) => exchange(port, Buffer.concat(messages.map(framed)))
const ingest = (body, type) => fhir(1, 'POST', '$ingest', body, { 'content-type': type })

async function search(member, query) {
  const { status, json, text } = await fhir(member, 'GET', `${query}&_count=1000`)
  if (status !== 200) throw new Error(text)
  return (json.entry ?? [])
    .filter((each) => each.search.mode === 'match')
    .map((each) => each.resource)
}

async function chartOf(member, number, type) {
  const patients = await search(member, `Patient?identifier=${number}`)
  if (patients.length !== 1) throw new Error(`${number} finds ${patients.length} patients`)
  return type === 'Patient' ? patients : search(member, `${type}?patient=${patients[0].id}`)
}

const stateOf = ({ clinicalStatus }) => clinicalStatus?.coding[0].code
const results = ['Observation', (it) => `${it.status} ${it.valueQuantity?.value ?? it.valueString}`]
const person = ['Patient', ({ name: [{ given }], birthDate }) => `${given} ${birthDate}`]
const allergies = [
  'AllergyIntolerance',
  (it) => (stateOf(it) === 'active' ? it.code.coding[0].display : []),
]
const contacts = [
  'Patient',
  (it) => [it.address?.[0].city, it.telecom?.length, it.contact?.[0].name.given[0]].join(' '),
]

/** For each file, the charts to look at: a record number, how to read the chart, and its lines. */
const MESSAGES = {
  'final-without-value': [['H4X111', results, 'final 6.8']],
  training: [['H4X501', results, 'final 4.1']],
  series: [['H4X121', results, 'final 78', 'final 141', 'final 84']],
  'same-code-correction': [
    ['H4X142', results, 'final Staphylococcus aureus', 'corrected Proteus mirabilis'],
  ],
  'late-preliminary': [['H4X191', results, 'final 2.4']],
  'cancelled-report': [
    ['H4X131', ['Observation', (it) => /^(cancelled|entered-in-error)$/.test(it.status)], true],
  ],
  'partial-correction': [
    ['H4X141', ['DiagnosticReport', (it) => it.result.length], 3],
    ['H4X141', results, 'final 139', 'corrected 4.4', 'final 2.4'],
  ],
  'sparse-pid': [['H4X101', contacts, 'Tarnby 1 Bram']],
  'number-lost': [['H4X231', results, 'final 4']],
  twins: [
    ['H4X182', person, 'Ada 2019-04-04'],
    ['H4X188', person, 'Bea 2019-04-04'],
    ['H4X182', allergies],
  ],
  'visit-reopened': [['H4X171', ['Encounter', (it) => it.status], 'finished']],
  renumbered: [
    ['H4X229', results, 'corrected 4'],
    ['H4X221', results, 'corrected 4'],
  ],
  'no-known-allergy': [['H4X211', allergies, 'Amoxicillin']],
  'allergy-iam': [['H4X202', allergies, 'Codeine']],
  'lab-oul': [['H4X201', results, 'final 6.6']],
  merge: [
    ['H4X151', allergies, 'Penicillin G'],
    ['H4X159', allergies, 'Penicillin G'],
  ],
  'corrected-identity': [
    ['H4X161', person, 'Emeric 1985-07-16'],
    ['H4X161', results, 'final 6.1'],
  ],
  'shared-number': [
    ['H4X181', person, 'Nell 1962-02-02'],
    ['H4X189', person, 'Rolf 1977-08-08'],
  ],
}

async function checkCharts(t, member, charts) {
  for (const [number, [type, read], ...lines] of charts) {
    const found = (await chartOf(member, number, type)).flatMap(read)
    t.same(found.toSorted(), lines.toSorted(), `${type} of ${number} at member ${member}`)
  }
}

for (const [name, charts] of Object.entries(MESSAGES)) {
  t.test(`HL7 v2: ${name}`, LONG, async (t) => {
    for (const message of messagesOf(caseText(`${name}-a.hl7`))) {
      const isTraining = message.split('|')[10] === 'T'
      const [{ status, text }, [ack]] = await Promise.all([
        ingest(message, 'x-application/hl7-v2+er7'),
        overMllp([message]),
      ])
      t.match(String(status), isTraining ? /^4/ : /^200/, '$ingest', { text })
      t.match(ack.text, isTraining ? /\rMSA\|AR\|.*\|202\^/s : /\rMSA\|AA\|/)
    }
    await Promise.all([1, 2].map((member) => checkCharts(t, member, charts)))
  })
}

async function deliver(t, member, message) {
  if (member === 2) return t.equal((await overMllp([message]))[0].code, 'AA', 'it is accepted')
  const { status, text } = await ingest(message, 'x-application/hl7-v2+er7')
  return t.equal(status, 200, 'it is accepted', { text })
}

for (const { name, messages, expectations } of CROSSING_CASES) {
  t.test(`messages that cross: ${name}`, LONG, async (t) => {
    const check = async (member) => {
      for (const message of messages) await deliver(t, member, message)
      for (const [number, own] of Map.groupBy(expectations, ({ patient }) => patient)) {
        const [{ id }] = await chartOf(member, number, 'Patient')
        const { json } = await fhir(member, 'GET', `Patient/${id}/$everything?_count=1000`)
        const chart = json.entry.map(({ resource }) => resource)
        for (const each of own) {
          const found = each.search ? await search(member, `${each.search}&patient=${id}`) : chart
          t.ok(isMet(each, found), `${JSON.stringify(each)} at member ${member}`)
        }
      }
    }
    await Promise.all([1, 2].map(check))
  })
}

t.test('one patient and several departments', LONG, async (t) => {
  await t.test("an order's stale quote of a corrected result is not charted", LONG, async (t) => {
    const messages = [
      report(2, 'F', potassium('6')),
      report(3, 'C', potassium('4', 'C')),
      radiology(4, potassium('6')),
    ]
    await overMllp(messages)
    await checkCharts(t, 2, [['B-100', results, 'corrected 4']])
  })

  await t.test('a death that came with a discharge goes with its cancellation', LONG, async (t) => {
    const death = ['Patient', (it) => it.deceasedBoolean === true]
    await overMllp([withPid(registration('A03', 5), { 30: 'Y' })])
    await checkCharts(t, 2, [['B-100', death, true]])
    await overMllp([registration('A13', 6), withPid(radiology(7), { 30: 'Y' })])
    await checkCharts(t, 2, [['B-100', death, false]])
  })
})

t.test('C-CDA documents', LONG, async (t) => {
  for (const name of [
    'current-drug-a',
    'later-document-a.1',
    'later-document-a.2',
    'body-side-a',
    'uuid-oid-a',
  ])
    t.equal((await ingest(caseText(`${name}.xml`), 'application/xml')).status, 200)
  await checkCharts(t, 1, [
    ['H4X331', ['MedicationStatement', (it) => it.status], 'active'],
    ['H4X311', ['Condition', stateOf], 'resolved'],
    ['H4X341', ['Condition', (it) => /left/i.test(JSON.stringify(it.bodySite))], true],
    ['urn:oid:2.25.190384756102938475610293847561029384|H4X351', person, 'Tamsin 1968-04-12'],
  ])
})

t.test('FHIR transactions', LONG, async (t) => {
  for (const name of ['local-day', 'long-id', 'next-page', 'binary-read'])
    t.equal((await fhir(1, 'POST', '', caseText(`${name}-a.json`))).status, 200)
  t.equal((await search(1, 'Observation?patient=H4X411&date=2025-03-08')).length, 1)
  await checkCharts(t, 1, [['H4X401', results, 'final 70']])
  const { json: first } = await fhir(1, 'GET', 'Observation?patient=H4X421&_count=2')
  const { url } = first.link.find(({ relation }) => relation === 'next')
  t.equal(first.entry.length + (await search(1, url)).length, 3)
  const binary = await fhir(1, 'GET', 'Binary/H4X431-file', undefined, { accept: 'text/plain' })
  t.equal(binary.text, 'Seen in clinic.')
})

const segmentsOf = (message, name) =>
  message
    .split('\r')
    .map((line) => line.split('|'))
    .filter(([id]) => id === name)
const numberOf = (message, name, field) => segmentsOf(message, name)[0]?.[field].split('^')[0]
const figuresOf = (range = '') => range.match(/[\d.]+/g)?.map(Number) ?? []
const words = (text) =>
  text
    .replaceAll(/\\\.br\\|~/g, ' ')
    .trim()
    .replaceAll(/\s+/g, ' ')

function sentResult([, , , code, , value, unit, range]) {
  const [, comparator, number] = /^([<>]?)(-?[\d.]+)$/.exec(value) ?? []
  return [
    code.split('^')[0],
    number ? `${comparator}${Number(number)} ${unit}` : words(value),
    figuresOf(range),
  ].join('|')
}

function storedResult({
  code,
  valueQuantity: quantity,
  valueString = '',
  referenceRange: [range] = [],
}) {
  const bounds = [range?.low, range?.high].flatMap((bound) => bound?.value ?? [])
  const value = quantity
    ? `${quantity.comparator ?? ''}${quantity.value} ${quantity.unit ?? ''}`
    : words(valueString)
  return [code.coding[0].code, value, bounds.length > 0 ? bounds : figuresOf(range?.text)].join('|')
}

t.test(
  "Simulated Hospital's results keep their patient, value, unit and range",
  { ...LONG, skip: HOSPITAL === undefined && CORPUS_ABSENT },
  async (t) => {
    const all = messagesOf(readFileSync(HOSPITAL, 'utf8'))
    t.equal(all.flatMap((message) => segmentsOf(message, 'OBX')).length, 2316)
    const merge = all.find((message) => numberOf(message, 'MRG', 1))
    const retired = numberOf(merge, 'MRG', 1)
    const survivor = numberOf(merge, 'PID', 3)
    const ownerOf = (message) =>
      numberOf(message, 'PID', 3) === retired ? survivor : numberOf(message, 'PID', 3)
    const step = bySize({ usual: 16, full: 1 })
    const patients = new Map(
      [...Map.groupBy(all, ownerOf)].filter(
        ([number], at) => at % step === 0 || number === survivor,
      ),
    )
    await forEachBounded([...patients], 10, async ([number, messages]) => {
      t.same(
        (await overMllp(messages)).map(({ code }) => code),
        messages.map(() => 'CA'),
      )
      const expected = messages.flatMap((message) => segmentsOf(message, 'OBX')).map(sentResult)
      await checkCharts(t, 2, [
        [number, ['Observation', (it) => (it.component ?? [it]).map(storedResult)], ...expected],
      ])
    })
  },
)
