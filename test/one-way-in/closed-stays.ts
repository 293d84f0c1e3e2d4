// Generates stays that a secondary diagnosis closes, some of which are closed for another cause too.
import * as fc from 'fast-check'
import { coding, concept, STAY } from '../datasets/studies/one-patient.ts'

const ICD = 'http://hl7.org/fhir/sid/icd-10-cm'
export const PNEUMONIA = `${ICD}|J18.9`
export const DEPRESSION = `${ICD}|F32.9`
export const HIV = `${ICD}|B20`
export const RESTRICTED = {
  security: [coding('http://terminology.hl7.org/CodeSystem/v3-Confidentiality|R')],
}

const cite = ({ resourceType, id }) => ({ reference: `${resourceType}/${id}` })

/** The ways to state a secondary diagnosis. Each returns the further resources that it needs. */
const SECONDARY = {
  ranked(stay, condition) {
    stay.diagnosis.unshift({ condition: cite(condition), rank: 7 })
    return [condition]
  },
  displayed(stay, condition) {
    stay.diagnosis.push({ condition: { ...cite(condition), display: 'Major depression' } })
    return [condition]
  },
  contained(stay, condition) {
    stay.contained = [condition]
    stay.diagnosis.push({ condition: { reference: `#${condition.id}` }, rank: 2 })
    return []
  },
  reason(stay, { code }) {
    stay.reasonCode = [concept(PNEUMONIA), code]
    return []
  },
}

/** Each closes the stay as a whole, at a level and with a topic that the diagnosis may have too. */
const CAUSES = {
  label: ({ stay }) => (stay.meta = RESTRICTED),
  principal: ({ principal }) => (principal.code = concept(DEPRESSION)),
  labelledPrincipal: ({ principal }) => (principal.meta = RESTRICTED),
  firstReason: ({ stay }) => (stay.reasonCode = [concept(DEPRESSION), ...(stay.reasonCode ?? [])]),
  type: ({ stay }) => (stay.type = [{ text: 'Psychiatric admission' }]),
  ward: ({ stay }) => (stay.location = [{ location: { display: 'Psychiatric ward' } }]),
  labelledWard({ stay, others }) {
    others.push({ resourceType: 'Location', id: stay.id, name: 'Rowan', meta: RESTRICTED })
    stay.location = [{ location: cite(others.at(-1)) }]
  },
}

/** Stay number `at` has a day of its own, by which a study's column finds it. */
export const dayOf = (at) => `2023-06-${String(at + 1).padStart(2, '0')}`

export function stayOf(patient, at, { way = 'ranked', code = DEPRESSION, cause } = {}) {
  const own = (resourceType, name) => ({
    resourceType,
    id: `${patient.id}-${name}${at}`,
    subject: cite(patient),
  })
  const principal = { ...own('Condition', 'a'), code: concept(PNEUMONIA) }
  const visit = { status: 'finished', period: { start: dayOf(at), end: dayOf(at) } }
  const diagnosis = [{ condition: cite(principal), rank: 1 }]
  const stay = { ...own('Encounter', 's'), ...visit, class: coding(STAY), diagnosis }
  const others = SECONDARY[way](stay, { ...own('Condition', 'b'), code: concept(code) })
  CAUSES[cause]?.({ stay, principal, others })
  const emergency = coding(STAY.replace('IMP', 'EMER'))
  const part = { ...own('Encounter', 'e'), ...visit, class: emergency, partOf: cite(stay) }
  return { stay, principal, others, part, all: [principal, ...others, stay], counts: !cause }
}

/** Every way without another cause, and every cause with a random way. */
export async function generateStays(patient, seed) {
  const ways = Object.keys(SECONDARY)
  const fixed = [
    ...ways.map((way) => ({ way })),
    ...Object.keys(CAUSES).map((cause) => ({ cause })),
  ]
  const free = fc.record({ way: fc.constantFrom(...ways), code: fc.constantFrom(DEPRESSION, HIV) })
  const draws = await fc.sample(free, { seed, numRuns: fixed.length })
  return draws.map((drawn, at) => stayOf(patient, at, { ...drawn, ...fixed[at] }))
}

export const ADMISSION = [
  'MSH|^~\\&|ADT|Birchfield|Stele|City|20230601120000+0000||ADT^A01|closed-stay-1|P|2.5.1',
  'PID|1||stay-7^^^&2.999.64&ISO^MR||Lark^Ida||19600505|F',
  `PV1|1|I${'|'.repeat(17)}visit-7${'|'.repeat(25)}20230601100000+0000`,
  'PV2|||J18.9^^I10C~F32.9^^I10C',
].join('\r')

const problem = (code) => `<entryRelationship typeCode="SUBJ">
  <observation classCode="OBS" moodCode="EVN"><templateId root="2.16.840.1.113883.10.20.22.4.4"/>
  <id root="2.999.64.2" extension="${code.length}${code[0]}"/><statusCode code="completed"/>
  <value xsi:type="CD" code="${code}" codeSystem="2.16.840.1.113883.6.90"/>
  </observation></entryRelationship>`

export const DOCUMENT = `<ClinicalDocument xmlns="urn:hl7-org:v3"
  xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <id root="2.999.64.1"/><code code="34133-9" codeSystem="2.16.840.1.113883.6.1"/>
  <effectiveTime value="20230610"/>
  <recordTarget><patientRole><id root="2.999.64" extension="stay-7"/><patient>
  <name><given>Ida</given><family>Lark</family></name><birthTime value="19600505"/>
  </patient></patientRole></recordTarget>
  <component><structuredBody><component><section>
  <code code="46240-8" codeSystem="2.16.840.1.113883.6.1"/>
  <entry><encounter classCode="ENC" moodCode="EVN">
  <templateId root="2.16.840.1.113883.10.20.22.4.49"/><id root="2.999.64.3"/>
  <code code="IMP" codeSystem="2.16.840.1.113883.5.4"/><effectiveTime value="20230602"/>
  ${problem('J18.9')}${problem('F32.9')}
  </encounter></entry></section></component></structuredBody></component></ClinicalDocument>`
