// The messages of a hospital's departments about one patient. Times are hours of a day.
import { adt, at, lines, order, oru, result, sent } from './feed-messages.ts'
import { PID, segment } from './hl7v2.ts'
import type { MemoryChart } from '../worlds/memory-chart.ts'

export const from = (sender: string, message: string) =>
  message.replace(/^(MSH\|[^|]*\|)\w+/, `$1${sender}`)
export const senderOf = (message: string) => message.split('|')[2]
export const withPid = (message: string, fields) =>
  message.replace(PID, segment('PID', { ...PID.split('|'), ...fields }))

const orc = (hour, control, number) => {
  const [code, state] = control.split(' ')
  return segment('ORC', { 1: code, 2: number, 5: state, 9: at(hour) })
}
/** `control` is ORC-1, and after a space ORC-5. */
export const prescriber = (hour, control, dose = 5, drug = 'WARF') =>
  sent('OMP^O09', hour, orc(hour, control, 'RX1'), `RXO|${drug}|${dose}||mg`)
export const pharmacy = (hour, control, dose = 5) =>
  from('PHARM', sent('RDE^O11', hour, orc(hour, control, 'RX1'), `RXE||WARF|${dose}||mg`))
export const placer = (hour, control, ...rest) =>
  sent('ORM^O01', hour, orc(hour, control, 'P1'), order('', { 3: '' }), ...rest)
export const filler = (hour, control) => from('LAB', placer(hour, control))
export const radiology = (hour, ...head) => from('RIS', sent('ORM^O01', hour, ...head))
export const registration = (...given: Parameters<typeof adt>) => from('REG', adt(...given))
export const report = (hour, status, ...rest) =>
  from('LAB', oru(hour, order(status, { 2: 'P1' }), ...rest))

export const potassium = (value, status = 'F') =>
  result(value, status, { 3: 'K^Potassium^L', 14: at(1) })
export const al1 = (severity, reaction, allergen = 'PEN^Penicillin') =>
  `AL1|1|DA|${allergen}|${severity}|${reaction}`
export const iam = (action, severity = '', reaction = '') =>
  `IAM|1|DA|PEN^Penicillin|${severity}|${reaction}|${action}`
export const dg1 = (type, action = '', code = 'J18') =>
  segment('DG1', { 3: code, 6: type, 21: action })
export const prose = (status, ...texts) =>
  texts.map((text, i) => result(text, status, { 1: `${i + 1}`, 2: 'TX', 3: 'REP', 4: `${i + 1}` }))
export const pressure = (status, ...values) =>
  values.map((value, i) =>
    result(value, status, { 1: `${i + 1}`, 3: `${['8480-6', '8462-4'][i]}^^LN` }),
  )

const WORDS = {
  MedicationRequest: (it) => [
    it.status,
    it.dosageInstruction[0].doseAndRate[0].doseQuantity.value,
    it.note && '?',
  ],
  AllergyIntolerance: (it) => [
    (it.clinicalStatus ?? it.verificationStatus).coding[0].code,
    it.reaction?.[0].severity,
    it.reaction?.[0].manifestation
      .map(({ text }) => text)
      .sort()
      .join('+'),
  ],
  Observation: (it) => [
    it.valueString ?? (it.component ?? [it]).map((each) => each.valueQuantity?.value).join('/'),
    it.status,
    it.meta.tag && '?',
  ],
  Patient: (it) => [
    it.deceasedDateTime || it.deceasedBoolean ? 'dead' : 'alive',
    it.address?.[0].line[0],
  ],
}

/** As `lines`, with what departments dispute. */
export function chartLines(chart: MemoryChart, type: string): string[] {
  if (!WORDS[type]) return lines(chart, type)
  return chart
    .list(type)
    .map((each) => WORDS[type](each).filter(Boolean).join(' '))
    .sort()
}
