// Streams of HL7 v2 messages whose right chart is known. Each has its own patients, so they are sent
// together, and their writes share blocks and index segments.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CROSSING_CASES, isMet } from '../../helpers/inputs/crossing-cases.ts'

const CASES = join(import.meta.dirname, '../../cases/feed')
/** tap writes into the options of a case, so cases that run at once cannot share them. */
export const long = () => ({ timeout: 1_200_000 })
const AT_ONCE = 16

export const caseText = (name) => readFileSync(join(CASES, name), 'utf8')
export const messagesOf = (text) => text.replaceAll(/[\r\n]+/g, '\r').split(/(?<=\r)(?=MSH)/)

export const stateOf = ({ clinicalStatus }) => clinicalStatus?.coding[0].code
export const results = [
  'Observation',
  (it) => `${it.status} ${it.valueQuantity?.value ?? it.valueString}`,
]
export const person = ['Patient', ({ name: [{ given }], birthDate }) => `${given} ${birthDate}`]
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

export async function search(net, query) {
  const { status, json, text } = await net.fhir(1, 'GET', `${query}&_count=1000`)
  if (status !== 200) throw new Error(text)
  return (json.entry ?? [])
    .filter((each) => each.search.mode === 'match')
    .map((each) => each.resource)
}

async function patientWith(net, number) {
  const patients = await search(net, `Patient?identifier=${number}`)
  if (patients.length !== 1) throw new Error(`${number} finds ${patients.length} patients`)
  return patients[0]
}

export async function checkCharts(t, net, charts) {
  for (const [number, own] of Map.groupBy(charts, ([first]) => first)) {
    const patient = await patientWith(net, number)
    for (const [, [type, read], ...lines] of own) {
      const found =
        type === 'Patient' ? [patient] : await search(net, `${type}?patient=${patient.id}`)
      t.same(found.flatMap(read).toSorted(), lines.toSorted(), `${type} of ${number}`)
    }
  }
}

async function checkCrossing(t, net, expectations) {
  for (const [number, own] of Map.groupBy(expectations, ({ patient }) => patient)) {
    const { id } = await patientWith(net, number)
    const { json } = await net.fhir(1, 'GET', `Patient/${id}/$everything?_count=1000`)
    const chart = json.entry.map(({ resource }) => resource)
    for (const each of own) {
      const found = each.search ? await search(net, `${each.search}&patient=${id}`) : chart
      t.ok(isMet(each, found), JSON.stringify(each))
    }
  }
}

/**
 * `deliver` sends one message, and checks that it is accepted unless it is for training. A chart must
 * be right as soon as its last message is acknowledged, so no case waits for the index.
 * With `only`, it sends just the streams of those files.
 */
export async function testStreams(t, net, deliver, { only } = {}) {
  const testStream = (name, messages, check) =>
    t.test(name, long(), async (t) => {
      for (const message of messages)
        await deliver(t, message, { isTraining: message.split('|')[10] === 'T' })
      await check(t)
    })

  t.jobs = AT_ONCE
  for (const name of only ?? Object.keys(MESSAGES)) {
    const messages = messagesOf(caseText(`${name}-a.hl7`))
    testStream(name, messages, (t) => checkCharts(t, net, MESSAGES[name]))
  }
  if (only !== undefined) return
  for (const { name, messages, expectations } of CROSSING_CASES)
    testStream(`messages that cross: ${name}`, messages, (t) => checkCrossing(t, net, expectations))
}
