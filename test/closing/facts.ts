// The facts that carry a case's words, written as FHIR, HL7 v2 and C-CDA. `copy` numbers the
// message: another copy has the same facts and times under a new message id.
import { hash } from 'node:crypto'
import * as cda from '../helpers/inputs/ccda.ts'
import { obx, segment } from '../helpers/inputs/hl7v2.ts'
import { lines, pdfOf } from '../helpers/inputs/pdf.ts'

const LOINC = 'http://loinc.org'
const SNOMED = 'http://snomed.info/sct'
const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm'
const TERMINOLOGY = 'http://terminology.hl7.org/CodeSystem'
const NUMBERS_OID = '1.2.3.4.6'
const NUMBERS = `urn:oid:${NUMBERS_OID}`
export const FACT_IDS = 'https://city.example/facts'
export const RESTRICTED = { system: `${TERMINOLOGY}/v3-Confidentiality`, code: 'R' }

/** The first code is for the fact that is closed, and the second for its sibling. */
export const KINDS = {
  result: { type: 'Observation', system: LOINC, codes: ['5778-6', '5767-9'] },
  problem: { type: 'Condition', system: SNOMED, codes: ['195967001', '38341003'] },
  letter: { type: 'DocumentReference', system: LOINC, codes: ['18842-5', '11488-4'] },
  prescription: { type: 'MedicationRequest', system: RXNORM, codes: ['161', '5640'] },
  allergy: { type: 'AllergyIntolerance', system: SNOMED, codes: ['91935009'] },
  visit: { type: 'Encounter', system: SNOMED, codes: ['185349003', '390906007'] },
  appointment: { type: 'Appointment', system: SNOMED, codes: ['185349003', '390906007'] },
  task: { type: 'Task', system: SNOMED, codes: ['185349003', '390906007'] },
  answers: { type: 'QuestionnaireResponse', system: LOINC, codes: ['72514-3', '38208-5'] },
}

export function factOf(kind, word, { isSibling = false, isSensitive = false } = {}) {
  const { type, system, codes } = KINDS[kind]
  // A tombstone may keep an id, so the id must not contain the word.
  const id = `f${hash('sha256', word).slice(0, 16)}`
  const text = isSensitive ? `Finding ${word} with HIV infection` : `Finding ${word}`
  return { kind, type, coding: { system, code: codes[Number(isSibling)] }, id, word, text }
}

export function uuidOf(...parts) {
  const digest = hash('sha256', parts.join(' '))
  return digest.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5')
}

export const pdfWith = ({ text }) =>
  pdfOf([lines('Dear colleague, the patient went home today and is doing well.', text)])

export const patientOf = ({ number, given, time }) => ({
  resourceType: 'Patient',
  meta: { lastUpdated: time },
  identifier: [{ system: NUMBERS, value: number }],
  name: [{ family: 'Aldous', given: [given] }],
  birthDate: '1979-04-02',
})

const active = (system) => ({ coding: [{ system: `${TERMINOLOGY}/${system}`, code: 'active' }] })

/** With `cited`, the word is not in the resource, but in the Binary or Medication of that name. */
export function resourceOf({ time, providers = {} }, fact, patient, cited) {
  const subject = { reference: patient }
  const code = { coding: [fact.coding] }
  const named = { ...code, text: fact.text }
  const file = cited ? { url: cited } : { data: pdfWith(fact).toString('base64') }
  const drug = cited
    ? { medicationReference: { reference: cited } }
    : { medicationCodeableConcept: named }
  const identifier = { system: FACT_IDS, value: fact.id }
  const doctor = { reference: providers.doctor, display: fact.word }
  const elements = {
    result: {
      subject,
      status: 'final',
      category: [
        { coding: [{ system: `${TERMINOLOGY}/observation-category`, code: 'laboratory' }] },
      ],
      code,
      effectiveDateTime: time,
      valueString: fact.text,
    },
    problem: {
      subject,
      clinicalStatus: active('condition-clinical'),
      code: named,
      onsetDateTime: time,
    },
    letter: {
      subject,
      status: 'current',
      type: code,
      date: time,
      content: [{ attachment: { contentType: 'application/pdf', ...file } }],
    },
    prescription: { subject, status: 'active', intent: 'order', authoredOn: time, ...drug },
    allergy: {
      patient: subject,
      clinicalStatus: active('allergyintolerance-clinical'),
      code: named,
      recordedDate: time,
    },
    // These three also have the word in the elements that worklists are looked up by.
    visit: {
      subject,
      status: 'onleave',
      class: { code: fact.word },
      type: [named],
      period: { start: time, end: time },
      location: [{ location: { reference: providers.ward, display: fact.word } }],
    },
    appointment: {
      status: 'booked',
      serviceType: [named],
      start: time,
      end: time,
      participant: [subject, doctor].map((actor) => ({ actor, status: 'accepted' })),
    },
    task: {
      for: subject,
      status: 'ready',
      intent: 'order',
      code: named,
      authoredOn: time,
      owner: doctor,
    },
    answers: {
      identifier,
      subject,
      status: 'completed',
      authored: time,
      item: [{ linkId: fact.coding.code, answer: [{ valueString: fact.text }] }],
    },
  }
  return {
    resourceType: fact.type,
    meta: { lastUpdated: time, ...(fact.isRestricted && { security: [RESTRICTED] }) },
    identifier: [identifier],
    ...elements[fact.kind],
  }
}

export const medicationOf = ({ coding, text }) => ({
  resourceType: 'Medication',
  code: { coding: [coding], text },
})

/** The Patient and the facts under the sender's ids. Files and drugs are resources of their own. */
export function exportOf(story) {
  const resources = [{ ...patientOf(story), id: story.number }]
  for (const fact of story.facts) {
    const data = pdfWith(fact).toString('base64')
    const part = {
      letter: { resourceType: 'Binary', contentType: 'application/pdf', data },
      prescription: medicationOf(fact),
    }[fact.kind]
    const cited = part && `${part.resourceType}/${fact.id}`
    if (part) resources.push({ ...part, id: fact.id, meta: { lastUpdated: story.time } })
    resources.push({ ...resourceOf(story, fact, `Patient/${story.number}`, cited), id: fact.id })
  }
  return resources
}

export const ndjsonOf = (story) =>
  exportOf(story)
    .map((resource) => `${JSON.stringify(resource)}\n`)
    .join('')

export const collectionOf = (story) =>
  JSON.stringify({
    resourceType: 'Bundle',
    type: 'collection',
    entry: exportOf(story).map((resource) => ({ resource })),
  })

/** As in a real document, the narrative of each section repeats its entry. */
export function documentOf(story, copy) {
  const urlOf = (name) => `urn:uuid:${uuidOf(story.number, name, copy)}`
  const composition = {
    resourceType: 'Composition',
    status: 'final',
    type: { coding: [{ system: LOINC, code: '60591-5' }] },
    subject: { reference: urlOf('patient') },
    date: story.time,
    author: [{ display: 'Ward 3' }],
    title: 'Summary',
    section: story.facts.map(({ id, text }) => ({
      title: 'Findings',
      text: { status: 'generated', div: `<div xmlns="http://www.w3.org/1999/xhtml">${text}</div>` },
      entry: [{ reference: urlOf(id) }],
    })),
  }
  return {
    resourceType: 'Bundle',
    type: 'document',
    identifier: { system: 'urn:ietf:rfc:3986', value: urlOf('document') },
    timestamp: story.time,
    entry: [
      { fullUrl: urlOf('composition'), resource: composition },
      { fullUrl: urlOf('patient'), resource: patientOf(story) },
      ...story.facts.map((fact) => ({
        fullUrl: urlOf(fact.id),
        resource: resourceOf(story, fact, urlOf('patient')),
      })),
    ],
  }
}

export const hl7Time = (time, laterMs = 0) =>
  `${new Date(Date.parse(time) + laterMs).toISOString().slice(0, 19).replaceAll(/\D/g, '')}+0000`

const hl7Number = (number) => `${number}^^^&${NUMBERS_OID}&ISO^MR`

export function messageOf({ number, given, time }, type, id, segments, laterMs = 0) {
  return [
    `MSH|^~\\&|LAB|City|Stele|Hub|${hl7Time(time, laterMs)}||${type}|${number}-${id}|P|2.5.1`,
    `PID|1||${hl7Number(number)}||Aldous^${given}||19790402`,
    ...segments,
  ].join('\r')
}

export const visitOf = (number, time) => segment('PV1', { 2: 'I', 19: number, 44: hl7Time(time) })

/** Merges the patient with the number `from` into this one. */
export const mergeOf = (patient, from) =>
  messageOf(patient, 'ADT^A40', 'merge', [`MRG|${hl7Number(from)}`])

/** Moves a visit from the patient with the number `from` to this one. */
export const moveOf = (patient, from, visit) =>
  messageOf(patient, 'ADT^A45', `move-${visit}`, [
    `MRG|${hl7Number(from)}||||${visit}`,
    segment('PV1', { 2: 'I', 19: visit }),
  ])

/** A prescription that repeats the name of its reason, beside the reference and in its narrative. */
export const citing = (prescription, reference, display) => ({
  ...prescription,
  reasonReference: [{ reference, display }],
  text: {
    status: 'generated',
    div: `<div xmlns="http://www.w3.org/1999/xhtml">Prescribed for ${display}</div>`,
  },
})

const embedded = (fact, fields) =>
  obx('ED', `^AP^PDF^Base64^${pdfWith(fact).toString('base64')}`, fields)

/** One report for each fact. A letter is an embedded PDF, and a printout repeats the result in one. */
export function oruOf(story, copy, { isCorrection = false, withPrintout = false, visit } = {}) {
  const status = isCorrection ? 'C' : 'F'
  const laterMs = isCorrection ? 3_600_000 : 0
  const times = { 7: hl7Time(story.time), 22: hl7Time(story.time, laterMs) }
  const segments = story.facts.flatMap((fact, at) => {
    const code = `${fact.coding.code}^^LN`
    const report = segment('OBR', { 1: `${at + 1}`, 3: fact.id, 4: code, ...times, 25: status })
    const fields = { 1: '1', 3: code, 11: status }
    if (fact.kind === 'letter') return [report, embedded(fact, fields)]
    const result = obx('ST', isCorrection ? `${fact.text}, corrected` : fact.text, fields)
    const printout = embedded(fact, { 1: '2', 3: '11502-2^Laboratory report^LN' })
    return withPrintout && at === 0 ? [report, result, printout] : [report, result]
  })
  const stay = visit === undefined ? [] : [visitOf(visit, story.time)]
  return messageOf(story, 'ORU^R01', `${status}${copy}`, [...stay, ...segments], laterMs)
}

export const adtOf = (story, copy) =>
  messageOf(story, 'ADT^A01', copy, [
    visitOf(`V${story.number}`, story.time),
    ...story.facts.map(({ coding, text }, at) =>
      segment('DG1', { 1: `${at + 1}`, 3: `${coding.code}^${text}^SCT`, 5: hl7Time(story.time) }),
    ),
  ])

export const rdeOf = (story, copy) =>
  messageOf(
    story,
    'RDE^O11',
    copy,
    story.facts.flatMap(({ id, coding, text }) => [
      segment('ORC', { 1: 'NW', 2: id, 9: hl7Time(story.time) }),
      `RXE||${coding.code}^${text}^RXNORM|400||mg`,
    ]),
  )

export const mdmOf = (story, copy, fact) =>
  messageOf(story, 'MDM^T02', `${fact.coding.code}-${copy}`, [
    segment('TXA', { 2: `${fact.coding.code}^^LN`, 4: hl7Time(story.time), 12: fact.id, 17: 'AU' }),
    embedded(fact, { 1: '1', 3: `${fact.coding.code}^^LN` }),
  ])

export function ccdaOf(story, copy) {
  const time = hl7Time(story.time)
  const sections = story.facts.map(({ kind, id, coding, text }) => {
    const entryId = `<id root="1.2.3.4.5" extension="${id}"/>`
    const content =
      kind === 'problem'
        ? `${cda.template(4)}${entryId}<effectiveTime><low value="${time}"/></effectiveTime>
          <value xsi:type="CD" code="${coding.code}" displayName="${text}" ${cda.SNOMED}/>`
        : `${cda.template(2)}${entryId}<code code="${coding.code}" ${cda.LOINC}/>
          <statusCode code="completed"/><effectiveTime value="${time}"/>
          <value xsi:type="ST">${text}</value>`
    const entry = `<observation moodCode="EVN">${content}</observation>`
    return cda.section(kind === 'problem' ? '11450-4' : '30954-2', [entry], `<text>${text}</text>`)
  })
  return cda
    .ccda(sections.join(''), { mrn: story.number, given: story.given, time })
    .replace('extension="doc"', `extension="${story.number}-${copy}"`)
}
