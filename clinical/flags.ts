/** What a reader must see beside a record's name: its status, and anything that negates it. */
import { UNCONFIRMED_ORDER, unconfirmedWriter } from './order-marks.ts'
import { isPatientReported } from './origin.ts'
import { text } from './words/words.ts'
import { endOf, expiryOf, startOf, statusOf } from './course.ts'
import { deathOf } from './death.ts'
import { joined, listOf, lookUp, objectOf, textAt, textsAt, valuesAt, type Json } from './json.ts'
import { compareWithRange, type Convert } from './units/quantities.ts'
import { codesOf, conceptOrCode, conceptWords, dateWords, hasPassed } from './values.ts'
import { humanize, instantOf, resultWords } from './values.ts'

export interface ReadOptions {
  readonly nowMs: number
  /** From `loadUnits`. Without it, only spellings of one unit are compared. */
  readonly convert?: Convert | undefined
}

export interface Flag {
  /** A FHIR status, or one of ours, such as `ended`, `abnormal` or `do-not-perform`. */
  readonly code: string
  readonly isStatus?: true
  readonly words: string
  readonly tone: 'info' | 'warning' | 'danger'
  /** The record does not state that the thing is so, or that it happened. */
  readonly negates?: true
}

const STATUSES = ['verificationStatus', 'status', 'clinicalStatus', 'lifecycleStatus', 'docStatus']
/** The statuses that go without saying, and get no flag. */
const USUAL = /^(?:final|finished|current|confirmed|available)$/
const NEGATING = /^(?:entered-in-error|refuted|not-done|not-taken|cancelled|revoked|declined)$/
/** The statuses, and below them the interpretations, that are shown without a warning. */
const CALM =
  /^(?:active|completed|in-progress|resolved|inactive|amended|corrected|booked|fulfilled)$/
const CALM_RESULT = /^(?:N|NEG|ND|NR|S|normal|negative|susceptible|sensitive)$/i

export const statusWords = (code: string): string => lookUp(text.statuses, code) ?? humanize(code)

/** Flags one status element. `completed` gets a flag only on a course, such as a prescription. */
function statusFlags(value: unknown, isCourse: boolean): Flag[] {
  if (value === undefined) return []
  const codes = codesOf(value).map((code) => code.toLowerCase())
  // A negating code wins over the first one, and a status without a code is read from its words.
  const negatingCode = codes.find((each) => NEGATING.test(each))
  const [firstCode = conceptWords(value)] = codes
  const code = negatingCode ?? firstCode
  if (code === '' || USUAL.test(code)) return []
  if (code === 'completed' && !isCourse) return []
  // A code of another system, such as SNOMED, has its meaning in its display.
  const words = /^\d/.test(code) ? conceptOrCode(value) : statusWords(code)
  const flag = { code: statusOf(value), isStatus: true, words } as const
  if (NEGATING.test(flag.code)) return [{ ...flag, tone: 'danger', negates: true }]
  return [{ ...flag, tone: CALM.test(flag.code) ? 'info' : 'warning' }]
}

/** Puts an interpretation, such as H or N, into words. An unknown one stays as it was written. */
export function interpretationWords(value: unknown): string {
  const [code = ''] = codesOf(value)
  // A sender's R may be "reactive", so only the harmless letter is spelled out.
  const isBareS = code === 'S' && !conceptWords(value)
  const written = isBareS ? text.results.verdicts.S : conceptOrCode(value)
  return lookUp(text.interpretations, code) ?? written
}

/**
 * Flags a result or one of its components with the laboratory's interpretations. If none of them
 * warns and the value lies outside the laboratory's range, a flag of ours comes first.
 * `componentName` is '' for the result itself.
 */
function resultFlags(part: Json, componentName: string, convert: Convert | undefined): Flag[] {
  const outOfRange = compareWithRange(part, convert)
  const interpretations = listOf(part['interpretation']).map((each) => ({
    words: interpretationWords(each),
    isCalm: CALM_RESULT.test(codesOf(each)[0] ?? conceptWords(each)),
  }))
  if (outOfRange && interpretations.every(({ isCalm }) => isCalm))
    interpretations.unshift({ words: text[outOfRange], isCalm: false })

  return interpretations.flatMap(({ words, isCalm }): Flag[] => {
    if (!words) return []
    const repeatsValue =
      !part['valueQuantity'] && words.toLowerCase() === resultWords(part).toLowerCase()
    if (isCalm) {
      const isWorthShowing = componentName === '' && !repeatsValue
      return isWorthShowing ? [{ code: 'normal', words, tone: 'info' }] : []
    }
    const shownWords = repeatsValue ? text.interpretations.A : words
    return [warning('abnormal', joined([componentName, shownWords], ': '))]
  })
}

/** Whether an extension rules a German diagnosis out. There, the certainty A means excluded. */
const isExcluded = (extension: unknown): boolean =>
  textAt(extension, 'url').endsWith('diagnosesicherheit') &&
  textAt(extension, 'valueCoding.code') === 'A'

/** Pulse, breathing, temperature, pressures and body sizes, for which some systems send 0 when none was taken. */
const RARELY_ZERO = /^(?:8867-4|9279-1|8310-5|8480-6|8462-4|2708-6|29463-7|8302-2|9843-4|39156-5)$/

const isDoubtfulZero = ({ valueQuantity, code }: Json): boolean =>
  objectOf(valueQuantity)['value'] === 0 && codesOf(code).some((each) => RARELY_ZERO.test(each))

const warning = (code: string, words: string): Flag => ({ code, words, tone: 'warning' })

/** What a ward writes as the method of a dose that it did not give, or of a flush or a mere check. */
const NO_DOSE_METHOD =
  /^(?:not\b|hold|held|withheld|omitted|missed|(?:patient )?(?:refused|declined)|stopped|confirmed$|removed$|(?:delayed )?flushed)/i

/** Flags what negates a record apart from its status. The last one found is shown first. */
function negationFlags(json: Json, isWithdrawn: boolean): Flag[] {
  const type = json['resourceType']
  const flags: Flag[] = []
  const negate = (code: string, words: string): void => {
    flags.unshift({ code, words, tone: 'danger', negates: true })
  }
  if (isWithdrawn) negate('withdrawn', text.withdrawn)
  // Earlier versions of FHIR negate with these.
  if (['notGiven', 'wasNotGiven', 'notDone'].some((key) => json[key] === true))
    negate('not-done', text.statuses['not-done'])
  if (type === 'MedicationAdministration') {
    const [method] = valuesAt(json, 'dosage.method')
    const written = conceptWords(method) || textAt(method, 'coding.code')
    if (NO_DOSE_METHOD.test(written)) negate('not-done', written)
  }
  if (type === 'Condition' && valuesAt(json, 'code.coding.extension').some(isExcluded))
    negate('refuted', statusWords('refuted'))
  if (json['taken'] === 'n') negate('not-taken', text.statuses['not-taken'])
  for (const each of listOf(json['modifierExtension']))
    negate('modified', joined([text.modified, resultWords(objectOf(each))], ': '))
  if (json['doNotPerform'] === true || json['doNotPerform'] === 'true')
    negate('do-not-perform', text.doNot)
  return flags
}

/** Flags a record's status and what its dates imply. A stated end replaces a status such as active. */
function courseFlags(json: Json, nowMs: number): Flag[] {
  const type = json['resourceType'] as string
  const isDrug = /^Medication(?:Request|Statement)$/.test(type)
  // That a prescription or plan is completed means that it is over.
  const isCourse = isDrug || type === 'CarePlan' || type === 'Goal'
  const flags = STATUSES.flatMap((key) => statusFlags(json[key], isCourse))
  const end = endOf(json, nowMs)
  if (end !== undefined) {
    const otherFlags = flags.filter(
      ({ code }) => !/^(?:active|unknown|on-hold|resolved)$/.test(code),
    )
    return [...otherFlags, warning('ended', text.ended(dateWords(end)))]
  }
  if (isDrug) {
    const start = startOf(json)
    const expiry = expiryOf(json)
    if (instantOf(start) > nowMs) flags.push(warning('starts', text.starts(dateWords(start))))
    if (hasPassed(expiry, nowMs)) flags.push(warning('expired', text.expired(dateWords(expiry))))
  }
  return flags
}

/** Flags other reasons for care, such as a high risk, or that only the patient has reported it. */
function cautionFlags(json: Json): Flag[] {
  const flags: Flag[] = []
  const { intent, resourceType } = json
  if (resourceType !== 'CarePlan' && (intent === 'proposal' || intent === 'plan'))
    flags.push(warning(intent, statusWords(intent)))
  if (json['active'] === false) flags.push(warning('inactive', text.inactive))
  if (deathOf(json) !== undefined) flags.push(warning('died', text.died))
  if (json['criticality'] === 'high')
    flags.push({ code: 'high-risk', words: text.highRisk, tone: 'danger' })
  if (textsAt(json, 'meta.tag.code').includes('possible-duplicate'))
    flags.push(warning('possible-duplicate', text.duplicate))
  if (isPatientReported(json)) flags.push(warning('from-patient', text.fromPatient))
  const writer = unconfirmedWriter(json)
  if (writer !== undefined) flags.push(warning(UNCONFIRMED_ORDER, text.unconfirmedOrder(writer)))
  return flags
}

/** Collects all flags of a record, in the order in which they are shown. */
export function collectFlags(
  json: Json,
  isWithdrawn: boolean,
  { nowMs, convert }: ReadOptions,
): Flag[] {
  const flags = [
    ...negationFlags(json, isWithdrawn),
    ...courseFlags(json, nowMs),
    ...cautionFlags(json),
  ]
  const parts = [json, ...listOf(json['component']).map(objectOf)]
  if (parts.some(isDoubtfulZero)) flags.push(warning('zero', text.results.zero))
  for (const part of parts)
    flags.push(...resultFlags(part, part === json ? '' : conceptOrCode(part['code']), convert))
  if (flags.length < 2) return flags
  const uniqueFlags = [...new Map(flags.map((flag) => [flag.words, flag])).values()]
  if (!uniqueFlags.some(({ negates }) => negates)) return uniqueFlags
  // "Active" beside "Ruled out" would read as a contradiction, so a negated record loses such flags.
  return uniqueFlags.filter(
    ({ code, tone }) => tone !== 'info' || /^(?:completed|resolved)$/.test(code),
  )
}
