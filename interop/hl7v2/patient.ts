/** Maps PID, NK1 and MRG to a Patient. */
import { isFillerDate } from '../../clinical/death.ts'
import type { PatientFacts, PatientNumbers } from '../conversion.ts'
import { isListedIn, roleOfType, rolesOf } from '../fhir/patient-numbers.ts'
import { digestOf } from '../updates/state.ts'
import { patientIdentifiers, type Chart } from './chart.ts'
import { concept } from './codes.ts'
import {
  address,
  humanName,
  identifier,
  identifierKey,
  spellingsOf,
  telecoms,
} from './datatypes.ts'
import { mapDemographics } from './demographics.ts'
import { table, toJson, type Element } from './json.ts'
import { requireWithinLimit, named, type Message, type Segment } from './message.ts'

const gender = table({ male: 'M MALE', female: 'F FEMALE', other: 'O A X', unknown: 'U N' })
/** The events in which MRG names the same person. Others move an account or a visit to another. */
const MERGES = /^A(?:18|30|34|36|39|40|46|47|48)$/

/** The field of PID in which `""` clears each field of the Patient. */
const CLEARED_BY = {
  birthDate: 7,
  gender: 8,
  race: 10,
  address: 11,
  telecom: 13,
  workTelecom: 14,
  communication: 15,
  maritalStatus: 16,
  ethnicity: 22,
  multipleBirth: 24,
}

/** Adds the Patient, and returns what the message says about her that the resource cannot hold. */
export function addPatient(chart: Chart, message: Message): PatientFacts {
  const { pid, times, segments } = chart
  const currentNumbers = patientIdentifiers(pid, [3, 2, 4], chart)
  const currentKeys = new Set(currentNumbers.map(identifierKey))
  const mergeSegments = MERGES.test(chart.event) ? named(segments, 'MRG') : []
  const formerNumbers = mergeSegments
    .flatMap((mrg) => patientIdentifiers(mrg, [1, 4, 2], chart))
    .filter((each) => !currentKeys.has(identifierKey(each)))
  const death = times.dateTime(pid, 29)
  // A placeholder in PID-29 is no date of death.
  const diedAt = death && !isFillerDate(death) ? death : undefined
  const hasDied = yesOrNo(pid.get(30))
  const isMultiple = yesOrNo(pid.get(24))
  const birthOrder = pid.get(25)
  // A birth order from 1 to 9 counts, unless PID-24 denies a multiple birth.
  const hasBirthOrder = isMultiple !== false && /^[1-9]$/.test(birthOrder)
  chart.addPatient({
    identifier: [...currentNumbers, ...formerNumbers.map((each) => ({ use: 'old', ...each }))],
    name: [...pid.all(5), ...pid.all(9)].map(humanName),
    telecom: phones(pid, 13, 14),
    gender: gender(pid.get(8)),
    birthDate: times.date(pid, 7),
    ...(diedAt ? { deceasedDateTime: diedAt } : { deceasedBoolean: hasDied }),
    address: pid.all(11).map(address),
    maritalStatus: concept(pid.first(16), 'HL70002'),
    ...(hasBirthOrder
      ? { multipleBirthInteger: Number(birthOrder) }
      : { multipleBirthBoolean: isMultiple }),
    contact: named(segments, 'NK1').map(contact),
    ...mapDemographics(chart),
    link: formerNumbers.map((identifier) => ({
      other: { type: 'Patient', identifier },
      type: 'replaces',
    })),
  })
  return readFacts(chart, message, mergeSegments, { diedAt, hasDied })
}

/** Lists the fields of the Patient that were sent as `""`. */
function findClearedFields({ pid, segments }: Chart): string[] {
  const cleared = Object.entries(CLEARED_BY).flatMap(([name, at]) =>
    isCleared(pid, at) ? name : [],
  )
  if (isCleared(pid, 29) || isCleared(pid, 30)) cleared.push('deceased')
  if (named(segments, 'NK1').some((nk1) => isCleared(nk1, 2))) cleared.push('contact')
  if (named(segments, 'PD1').some((pd1) => isCleared(pd1, 4))) cleared.push('generalPractitioner')
  return cleared
}

/** Reads what the update rules and the patient index need to know beside the Patient. */
function readFacts(
  chart: Chart,
  message: Message,
  mergeSegments: readonly Segment[],
  { diedAt, hasDied }: { diedAt: string | undefined; hasDied: boolean | undefined },
): PatientFacts {
  const { pid, times, segments } = chart
  const cleared = findClearedFields(chart)
  // An A37 unlinks two patients, and names the other one in a second PID or in an MRG.
  const unlinked = [...named(message.segments, 'PID').slice(0, 2), ...named(segments, 'MRG')]
  const otherPatients =
    chart.event === 'A37' ? unlinked.filter((each) => each !== pid) : mergeSegments
  requireWithinLimit('patientCountMax', otherPatients.length)
  const [evn] = named(segments, 'EVN')
  const { sendingApplication, sendingFacility } = message.header
  const [pv1] = named(segments, 'PV1')
  const visitField = pv1 ? rawField(pv1, 19) : ''
  const socialSecurityNumber = rawField(pid, 19).split('^')[0]!
  const visitNumber = visitField.split('^')[0]
  const omitsDeath = !diedAt && hasDied === undefined && !cleared.includes('deceased')
  const deniesDeath = hasDied === false || (hasDied === undefined && cleared.includes('deceased'))
  return {
    sender: [sendingApplication, sendingFacility].join(),
    registers: chart.event !== 'A08' || message.sender.registration === true,
    discharges: chart.event === 'A03' ? visitNumber : undefined,
    readmits: chart.event === 'A13' && omitsDeath ? visitNumber : undefined,
    ...(chart.event === 'A13' && { misreadVisit: digestOf(socialSecurityNumber) }),
    // `leads` says that the message speaks for patient registration.
    leads: message.header.type === 'ADT' || message.sender.registration === true,
    time: (evn && times.instant(evn, 2)) ?? times.sent,
    announcesChange: chart.event === 'A08' || chart.event === 'A31',
    cleared,
    numbers: numbersIn(pid, chart),
    others: otherPatients.map((segment) => numbersIn(segment, chart)),
    isAlive: !diedAt && deniesDeath,
    visit: visitField + rawField(pid, 18),
  }
}

/** A field as it was sent. This does not count as mapping it. */
const rawField = ({ source }: Segment, field: number): string =>
  source.split(source[3] ?? '|', field + 1)[field] ?? ''

/** Whether a field has a `""`, and no letter or digit. */
const isCleared = (segment: Segment, field: number): boolean =>
  rawField(segment, field).includes('""') && !/[\p{L}\p{N}]/u.test(rawField(segment, field))

/** Reads the patient numbers of a PID or an MRG, and how far each identifies her. */
export function numbersIn(segment: Segment, chart: Chart): PatientNumbers {
  const fields = segment.name === 'PID' ? [3, 2, 4] : [1, 4, 2]
  // Some senders repeat the account number, or the mother's number, among the patient's own. Such a
  // number counts as shared with others, provided that she has a record number besides.
  const borrowedNumbers = [18, 21].map((at) => /^[\w.-]+/.exec(rawField(segment, at))?.[0])
  const [accountNumber, mothersNumber] = borrowedNumbers
  const hasRecordNumber = segment
    .all(fields[0]!)
    .some((cx) => !borrowedNumbers.includes(cx(1)) && roleOfType(cx(5) || 'MR') === 'record')
  const numbers = fields.flatMap((field, at) =>
    segment.all(field).flatMap((cx) => {
      const isMainField = at === 0
      const found = identifier(cx, chart.facility, isMainField ? 'MR' : `other-${at}`)
      if (found === undefined) return []
      // The type (CX-5) gives the role. A number without one in the main field leaves it open.
      const isUntyped = cx(5) === '' && isMainField
      const statedRole = isUntyped ? undefined : roleOfType(cx(5).toUpperCase())
      const isAccountNumber = cx(1) === accountNumber && statedRole !== 'record'
      const isBorrowed = cx(1) === mothersNumber || isAccountNumber
      const role = hasRecordNumber && isBorrowed ? 'shared' : statedRole

      // A number may be spelled under a local system and under an OID. Release 0.2.0 may have
      // enrolled a patient once under each, so only the local spelling, which is first, decides.
      const spellings = spellingsOf(found).reverse()
      const systems = spellings.map(({ system }) => system)
      const isListed = isListedIn(cx.sender.recordNumbers, cx(4, 1), cx(4, 2), ...systems)
      const local = { role, isListed } as const
      const underOid = { role: role === 'shared' ? role : 'secondary', isListed: false } as const
      return spellings.map((each, i) => ({ identifier: each, ...(i === 0 ? local : underOid) }))
    }),
  )
  return { identifiers: numbers.map((each) => each.identifier), roles: rolesOf(numbers) }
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

function phones(segment: Segment, home: number, work: number): Element[] {
  return [
    ...segment.all(home).flatMap((xtn) => telecoms(xtn, 'home')),
    ...segment.all(work).flatMap((xtn) => telecoms(xtn, 'work')),
  ]
}

function yesOrNo(code: string): boolean | undefined {
  return /^[YN]$/i.test(code) ? code.toUpperCase() === 'Y' : undefined
}
