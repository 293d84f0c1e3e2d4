/** Maps PID, NK1 and MRG to a Patient. */
import { patientIdentifiers, type Chart } from './chart.ts'
import { concept } from './codes.ts'
import { address, humanName, identifierKey, telecom } from './datatypes.ts'
import { table, toJson, type Element } from './json.ts'
import { named, type Segment } from './message.ts'

const gender = table({ male: 'M MALE', female: 'F FEMALE', other: 'O A X', unknown: 'U N' })
/** The events in which MRG names the same person. Others move an account or a visit to another. */
const MERGES = /^A(?:18|30|34|36|39|40|46|47|48)$/

export function addPatient(chart: Chart): void {
  const { pid, times, segments } = chart
  const current = patientIdentifiers(pid, [3, 2, 4], chart)
  const currentKeys = new Set(current.map(identifierKey))
  const former = (MERGES.test(chart.event) ? named(segments, 'MRG') : [])
    .flatMap((mrg) => patientIdentifiers(mrg, [1, 4, 2], chart))
    .filter((each) => !currentKeys.has(identifierKey(each)))
  const [diedAt, hasDied] = [times.dateTime(pid, 29), yesOrNo(pid.get(30))]
  const [isMultiple, birthOrder] = [yesOrNo(pid.get(24)), pid.get(25)]
  chart.addPatient({
    identifier: [...current, ...former.map((each) => ({ use: 'old', ...each }))],
    name: [...pid.all(5), ...pid.all(9)].map(humanName),
    telecom: phones(pid, 13, 14),
    gender: gender(pid.get(8)),
    birthDate: times.date(pid, 7),
    ...(diedAt ? { deceasedDateTime: diedAt } : { deceasedBoolean: hasDied }),
    address: pid.all(11).map(address),
    maritalStatus: concept(pid.first(16), 'HL70002'),
    ...(isMultiple !== false && /^[1-9]$/.test(birthOrder)
      ? { multipleBirthInteger: Number(birthOrder) }
      : { multipleBirthBoolean: isMultiple }),
    contact: named(segments, 'NK1').map(contact),
    link: former.map((identifier) => ({
      other: { type: 'Patient', identifier },
      type: 'replaces',
    })),
  })
}

function contact(nk1: Segment): Element | undefined {
  const details = {
    name: humanName(nk1.first(2)),
    telecom: phones(nk1, 5, 6),
    address: address(nk1.first(4)),
    organization: { display: nk1.get(13) },
  }
  if (toJson(details) === undefined) return undefined
  const relationship = [concept(nk1.first(3), 'HL70063'), concept(nk1.first(7), 'HL70131')]
  return { relationship, ...details, gender: gender(nk1.get(15)) }
}

function phones(segment: Segment, home: number, work: number): (Element | undefined)[] {
  return [
    ...segment.all(home).map((xtn) => telecom(xtn, 'home')),
    ...segment.all(work).map((xtn) => telecom(xtn, 'work')),
  ]
}

function yesOrNo(code: string): boolean | undefined {
  return /^[YN]$/i.test(code) ? code.toUpperCase() === 'Y' : undefined
}
