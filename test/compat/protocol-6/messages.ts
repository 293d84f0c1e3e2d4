/**
 * The HL7 v2 messages and C-CDA documents that the fixture of 0.6.0 has received, as bytes. All data
 * is made up. A test may send them again. Do not change them: the fixture holds these very bytes.
 */
import { segment } from '../../helpers/inputs/hl7v2.ts'
import { BIRTH_DATE, NUMBERS } from '../protocol-4/requests.ts'
import { POTASSIUM, QUEUED_SENDER, SODIUM } from '../protocol-5/messages.ts'

const AUTHORITY = NUMBERS.replace('urn:oid:', '')
const BORN = BIRTH_DATE.replaceAll('-', '')

/**
 * Builds a result without MSH-18. `time` is the hour and minute on 4 January 2027. Where it has no
 * offset, it is the time in Chicago, six hours behind UTC. Each character becomes one byte.
 */
function result({ id, from = 'LAB', time, patient, family = patient, born = BORN, ...found }) {
  const { test, value, note } = found
  const at = `20270104${time}`
  const segments = [
    `MSH|^~\\&|${from}|CITY|STELE|CITY|${at}||ORU^R01|${id}|P|2.5.1`,
    `PID|1||${patient}^^^City&${AUTHORITY}&ISO^MR||${family}^Sam||${born}|F`,
    segment('OBR', { 1: '1', 3: `L-${id}`, 4: `${test}^^LN`, 7: at, 22: at, 25: 'F' }),
    `OBX|1|NM|${test}^^LN||${value}|mmol/L^^UCUM|||||F`,
    ...(note === undefined ? [] : [`NTE|1||${note}`]),
  ]
  return Buffer.from(segments.join('\r'), 'latin1')
}

/** The dash is a byte that Windows-1252 has, and ISO 8859-1 lacks. */
const NOTE_IN_1252 = 'Muestra a 4 °C \x96 revisión'
export const NOTE = 'Muestra a 4 °C – revisión'

const potassium = (value: number) => ({ test: POTASSIUM, value })
const sodium = (value: number) => ({ test: SODIUM, value })
const withNote = (value: number) => ({ ...sodium(value), note: NOTE_IN_1252 })

/** Tess's potassium rises. Release 0.6.0 takes the later time for UTC, and so for the earlier one. */
export const WITHOUT_OFFSET = [
  result({ id: 'BEDSIDE', from: 'BEDSIDE', time: '1500+0000', patient: 'tess', ...potassium(4.1) }),
  result({ id: 'LOCAL', time: '1130', patient: 'tess', ...potassium(6.9) }),
]

export const IN_WINDOWS_1252 = result({
  id: 'WINDOWS',
  time: '1510+0000',
  patient: 'tess',
  ...withNote(138.5),
})

/** Hedy's messages. One is charted, the next has a mistyped birth date, and the last waits behind it. */
export const HELD = [
  result({ id: 'BEFORE', time: '1400+0000', patient: 'hedy', ...potassium(4.2) }),
  result({ id: 'MISTYPED', time: '1000', patient: 'hedy', born: '19190405', ...withNote(139.25) }),
  result({ id: 'BEHIND', time: '1700+0000', patient: 'hedy', ...potassium(6.8) }),
]

const queued = (fields) => result({ from: QUEUED_SENDER, ...fields })

/** Is charted before the queue stalls. */
export const CHARTED = queued({
  id: 'FIRST',
  time: '1300+0000',
  patient: 'quincy',
  ...potassium(4.3),
})

/** These wait in the queue: a time without an offset, and a new patient's name in Windows-1252. */
export const QUEUED = [
  queued({ id: 'NEXT', time: '1100', patient: 'quincy', ...potassium(5.7) }),
  queued({
    id: 'NEWCOMER',
    time: '1710+0000',
    patient: 'nell',
    family: 'Muñoz',
    ...withNote(131.5),
  }),
]

/** Erin has erased this result. Its time has no offset. */
export const ERASED_RESULT = result({
  id: 'ERASED',
  time: '0900',
  patient: 'erin',
  ...sodium(141.0731),
})

/** Eva was erased with her whole chart, which had this result. Its time has no offset. */
export const OF_ERASED_PATIENT = result({
  id: 'EVA',
  time: '0930',
  patient: 'eva',
  ...sodium(136.5),
})

const document = (id: string, patient: string, section: string) =>
  Buffer.from(`<ClinicalDocument xmlns="urn:hl7-org:v3" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <templateId root="2.16.840.1.113883.10.20.22.1.1"/>
  <id root="2.16.840.1.113883.19.4" extension="${id}"/>
  <code code="34133-9" codeSystem="2.16.840.1.113883.6.1"/>
  <title>Visit summary</title>
  <effectiveTime value="20270103120000-0600"/>
  <recordTarget><patientRole><id root="${AUTHORITY}" extension="${patient}"/>
    <patient><name><given>Sam</given><family>${patient}</family></name>
      <administrativeGenderCode code="F"/><birthTime value="${BORN}"/></patient>
  </patientRole></recordTarget>
  <component><structuredBody><component><section>${section}
  </section></component></structuredBody></component>
</ClinicalDocument>`)

/** Tess's allergy is only in the table. Release 0.6.0 makes no record of it. */
export const ALLERGY_IN_TABLE = document(
  'TABLE',
  'tess',
  `
    <templateId root="2.16.840.1.113883.10.20.22.2.6"/>
    <code code="48765-2" codeSystem="2.16.840.1.113883.6.1"/><title>Allergies</title>
    <text><table><thead><tr><th>Substance</th><th>Reaction</th><th>Status</th></tr></thead>
      <tbody><tr><td>Ceftriaxone</td><td>Anaphylaxis</td><td>Active</td></tr></tbody></table></text>`,
)

/** Erin has erased the weight in this document. Its time has no offset. */
export const ERASED_DOCUMENT = document(
  'ERASED',
  'erin',
  `
    <templateId root="2.16.840.1.113883.10.20.22.2.4.1"/>
    <code code="8716-3" codeSystem="2.16.840.1.113883.6.1"/><title>Vital signs</title>
    <entry><organizer classCode="CLUSTER" moodCode="EVN">
      <templateId root="2.16.840.1.113883.10.20.22.4.26"/><statusCode code="completed"/>
      <component><observation classCode="OBS" moodCode="EVN">
        <templateId root="2.16.840.1.113883.10.20.22.4.27"/>
        <id root="2.16.840.1.113883.19.6" extension="W1"/>
        <code code="29463-7" codeSystem="2.16.840.1.113883.6.1" displayName="Body weight"/>
        <statusCode code="completed"/><effectiveTime value="202701031100"/>
        <value xsi:type="PQ" value="61.0732" unit="kg"/>
      </observation></component>
    </organizer></entry>`,
)
