// Messages and documents about one patient, for tests of the update rules. Times are hours of a day.
import type { MemoryChart } from '../worlds/memory-chart.ts'
import { msh, PID, segment } from './hl7v2.ts'

type Fields = Record<number, string>

export const at = (hour: number) => `20240301${String(hour).padStart(2, '0')}00+0100`
export const sent = (type: string, hour: number, ...segments: string[]) =>
  [msh(type, at(hour)), PID, ...segments].join('\r')
export const order = (status: string, more: Fields = {}) =>
  segment('OBR', { 3: 'F1', 4: 'PANEL', 7: at(1), 25: status, ...more })
export const oru = (hour: number, ...segments: string[]) => sent('ORU^R01', hour, ...segments)
export const result = (value: string, status = 'F', more: Fields = {}) =>
  segment('OBX', {
    1: '1',
    2: /^[a-z]/.test(value) ? 'ST' : 'NM',
    3: 'CA',
    5: value,
    11: status,
    ...more,
  })
export const adt = (event: string, hour: number, pv1: Fields = {}, ...segments: string[]) =>
  sent(`ADT^${event}`, hour, segment('PV1', { 2: 'I', 19: 'V1', ...pv1 }), ...segments)
export const mdm = (event: string, hour: number, txa: Fields, text = '') =>
  sent(`MDM^${event}`, hour, segment('TXA', { 2: 'DS', 12: 'D1', ...txa }), text && result(text))
export const vxu = (hour: number, rxa: Fields, ...segments: string[]) =>
  sent(
    'VXU^V04',
    hour,
    'ORC|RE||S1',
    segment('RXA', { 3: '20240201', 5: '03^MMR^CVX', ...rxa }),
    ...segments,
  )

export const problem = (code: string, end = '') => `<entry><act>
  <templateId root="2.16.840.1.113883.10.20.22.4.3"/><statusCode code="active"/>
  <entryRelationship><observation><templateId root="2.16.840.1.113883.10.20.22.4.4"/>
  <id root="2.25.77" extension="e1"/>
  <effectiveTime><low value="20240105"/>${end && `<high value="${end}"/>`}</effectiveTime>
  <value code="${code}" codeSystem="2.16.840.1.113883.6.96"/>
  </observation></entryRelationship></act></entry>`
export const summary = (
  hour: number,
  ...entries: string[]
) => `<ClinicalDocument xmlns="urn:hl7-org:v3">
  <effectiveTime value="${at(hour)}"/><recordTarget><patientRole>
  <id root="2.16.840.1.113883.19.5" extension="B-100"/><telecom value="tel:555-01${hour}"/>
  </patientRole></recordTarget><component><structuredBody><component><section>
  <code code="11450-4"/>${entries.join('')}</section></component></structuredBody></component>
  </ClinicalDocument>`

/** A sorted line for each resource of a type, originals apart. A marked one ends in `?`. */
export function lines(chart: MemoryChart, type: string): string[] {
  const code = (concept) => concept?.coding?.[0].code ?? concept?.text
  const words = (each) => [
    type === 'Observation' ? (each.valueQuantity?.value ?? each.valueString) : code(each.code),
    each.valueQuantity?.unit,
    atob(each.content?.[0].attachment.data ?? ''),
    each.status ?? code(each.clinicalStatus) ?? code(each.verificationStatus),
    each.docStatus,
    each.lotNumber,
    each.result?.length,
    code(each.interpretation?.[0]),
    each.referenceRange?.[0].text,
    each.location?.[0].location.display,
    each.participant
      ?.map(({ individual }) => individual.display)
      .sort()
      .join('+'),
    (each.period?.end ?? each.abatementDateTime) && 'ended',
    code(each.reaction?.[0].manifestation[0]),
    each.reaction?.[0].severity,
    each.meta?.security?.map((label) => label.code).join(),
    each.meta?.tag ? '?' : each.note?.[0].text,
  ]
  const charted = chart.list(type).filter((each) => each.type?.text !== 'HL7 v2 message')
  return charted.map((each) => words(each).filter(Boolean).join(' ')).sort()
}
