/** Maps observations and their values, result panels and blood pressures. */
import { ucumCode } from '../../clinical/units/spellings.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { sentUnitExtensions } from '../updates/sent-units.ts'
import { US_CORE } from '../us-core.ts'
import {
  bounds,
  codingsOf,
  concept,
  conceptOrText,
  concepts,
  hasCode,
  hl7Concept,
  identifiers,
  isEmpty,
  nameOf,
  quantity,
  range,
  type Concept,
} from './datatypes.ts'
import { UNKNOWN } from './missing-data.ts'
import type { Fields, Reference } from './output.ts'
import { addPerformers } from './parties.ts'
import {
  hasTemplate,
  isNegated,
  lookUp,
  consumeNotes,
  resource,
  statusIn,
  type Scope,
} from './scope.ts'
import { HL7, LOINC, UCUM } from './systems.ts'
import { SECTION, TEMPLATE } from './templates.ts'
import { dateTime, timeChoice } from './time.ts'
import { all, first, type Element } from './xml.ts'

const STATUSES = {
  completed: 'final',
  active: 'preliminary',
  new: 'registered',
  held: 'registered',
  suspended: 'registered',
  aborted: 'cancelled',
  cancelled: 'cancelled',
}
const ABSENT_REASONS = {
  NA: 'not-applicable',
  ASKU: 'asked-unknown',
  NAV: 'temp-unknown',
  NASK: 'not-asked',
  MSK: 'masked',
  NINF: 'negative-infinity',
  PINF: 'positive-infinity',
}
const IMAGING_TEMPLATES = [TEMPLATE.imagingText, TEMPLATE.imagingCode, TEMPLATE.imagingMeasurement]
const SECTION_CATEGORIES = { '8716-3': 'vital-signs', '29762-2': 'social-history' }

/** FHIR requires one LOINC code for each vital sign, beside any more specific one. */
interface VitalSign {
  readonly required: string
  readonly specific: readonly string[]
}

const VITAL_SIGNS: readonly VitalSign[] = [
  { required: '2708-6', specific: ['2710-2', '59408-5', '20564-1'] },
  { required: '29463-7', specific: ['3141-9', '3142-7', '8350-1', '8351-9', '75292-3'] },
  { required: '8302-2', specific: ['3137-7', '3138-5', '8306-3', '8308-9'] },
  { required: '9843-4', specific: ['8287-5'] },
  { required: '8867-4', specific: ['8893-0', '8889-8'] },
  { required: '8310-5', specific: ['8331-1', '8332-9', '8328-7', '8333-7'] },
  { required: '9279-1', specific: [] },
  { required: '39156-5', specific: [] },
]
const SYSTOLIC = '8480-6'
const DIASTOLIC = '8462-4'

const loinc = (code: string): Concept => ({ coding: [{ system: LOINC, code }] })
const absent = (reason = 'unknown'): Fields => ({
  dataAbsentReason: hl7Concept('data-absent-reason', reason),
})

const findVitalSign = (code: Concept | undefined): VitalSign | undefined =>
  VITAL_SIGNS.find(({ required, specific }) => hasCode(code, required, ...specific))

/** Converts a value to `value[x]`, by its declared type or else its attributes. Empty if there is none. */
export function mapValue(scope: Scope, value: Element | undefined): Fields {
  if (value === undefined) return {}
  const { 'xsi:type': type = '', value: rawValue, code } = value.attributes
  const isCoded = /^C[DEOVS]$/.test(type) || code !== undefined
  if (isCoded) {
    const coded = concept(scope, value)
    if (coded !== undefined || rawValue === undefined) return { valueCodeableConcept: coded }
  }
  if (type === 'BL') return { valueBoolean: lookUp({ true: true, false: false }, rawValue) }
  if (type === 'TS') return { valueDateTime: dateTime(scope, value) }
  if (type === 'IVL_TS') return timeChoice(scope, 'value', value)
  if (type === 'INT' && /^-?\d{1,9}$/.test(rawValue ?? ''))
    return { valueInteger: Number(rawValue) }
  if (type.startsWith('RTO')) {
    const numerator = quantity(scope, first(value, 'numerator'))
    const denominator = quantity(scope, first(value, 'denominator'))
    return numerator && denominator ? { valueRatio: { numerator, denominator } } : {}
  }
  const { low, high } = bounds(scope, value)
  if (low && high) return { valueRange: range(scope, value) }
  if (low) return { valueQuantity: withComparator(low, '>', first(value, 'low')) }
  if (high) return { valueQuantity: withComparator(high, '<', first(value, 'high')) }
  const amount = type === 'ST' ? undefined : quantity(scope, value)
  if (amount !== undefined) return { valueQuantity: amount }
  if (rawValue === undefined) return { valueString: scope.narrative.text(value) }
  return { valueString: [rawValue, value.attributes['unit']].join(' ').trim() }
}

/** Turns the one end of an open interval into a quantity with a comparator, such as "< 5". */
function withComparator(amount: unknown, sign: '<' | '>', end: Element | undefined): Fields {
  const isStrict = end?.attributes['inclusive'] === 'false'
  return { ...(amount as Fields), comparator: isStrict ? sign : `${sign}=` }
}

/** Maps an observation's first value, or else the reason why it has none. */
function mapResult(scope: Scope, observation: Element): Fields {
  const [value, ...more] = all(observation, 'value')
  if (more.length > 0) scope.output.skip('further values of an observation')
  const result = mapValue(scope, value)
  if (!isEmpty(result)) return result
  return absent(lookUp(ABSENT_REASONS, value?.attributes['nullFlavor']))
}

/** Maps a reference range. Without limits or a text of its own, its value is used as its text. */
function mapReferenceRange(scope: Scope, element: Element): Fields {
  const value = first(element, 'value')
  const limits = bounds(scope, value)
  const coded = value?.attributes['code'] === undefined ? undefined : concept(scope, value)
  let text = scope.narrative.text(first(element, 'text'))
  if (text === undefined && isEmpty(limits))
    text = coded ? nameOf(coded) : scope.narrative.text(value)
  if (isEmpty([limits, text])) return {}
  // A range without a type is the normal one, so a "high" range must say so.
  const meaning = concept(scope, first(element, 'interpretationCode'))
  return { ...limits, type: hasCode(meaning, 'N') ? undefined : meaning, text }
}

/** Chooses FHIR's category of an observation: by its template or code, or else by its section. */
function chooseCategory(
  scope: Scope,
  observation: Element,
  { code, isImaging }: { code?: Concept | undefined; isImaging: boolean | undefined },
): string | undefined {
  if (hasTemplate(observation, TEMPLATE.vitalSign)) return 'vital-signs'
  if (findVitalSign(code)) return 'vital-signs'
  if (hasTemplate(observation, ...IMAGING_TEMPLATES)) return 'imaging'
  if (hasTemplate(observation, TEMPLATE.assessmentScale, TEMPLATE.assessmentScaleItem))
    return 'survey'
  if (hasTemplate(observation, TEMPLATE.procedureObservation)) return 'procedure'
  const isResult = hasTemplate(observation, TEMPLATE.result) || scope.section === SECTION.results
  if (!isResult) return lookUp(SECTION_CATEGORIES, scope.section)
  return isImaging ? 'imaging' : 'laboratory'
}

/** US Core's categories for what FHIR's own list lacks. */
function assessmentCategory({ section }: Scope, observation: Element): Concept | undefined {
  const isCognitive =
    hasTemplate(observation, TEMPLATE.cognitiveProblem, TEMPLATE.mentalStatus) ||
    section === SECTION.mentalStatus
  const isFunctional =
    hasTemplate(observation, TEMPLATE.functionalStatus, TEMPLATE.functionalProblem) ||
    section === SECTION.functionalStatus
  if (!isCognitive && !isFunctional) return undefined
  const code = isCognitive ? 'cognitive-status' : 'functional-status'
  return { coding: [{ system: `${US_CORE}/CodeSystem/us-core-category`, code }] }
}

/** Whether a statement has one of CPT's radiology codes, 70000 to 79999. */
export function hasImagingCode(statement: Element): boolean {
  return codingsOf(first(statement, 'code')).some(
    (each) => each.system?.endsWith('/cpt') && /^7\d{4}$/.test(each.code),
  )
}

function timeOf(scope: Scope, observation: Element): Element | undefined {
  return first(observation, 'effectiveTime') ?? scope.parent?.effectiveTime
}

/** Names the specimen: a fluid, or the organism whose susceptibilities were tested. */
function mapSpecimen(scope: Scope, statement: Element): Fields {
  const entity = first(statement, 'specimen/specimenRole/specimenPlayingEntity')
  const named = conceptOrText(scope, first(entity, 'code'), first(entity, 'name'))
  return { display: named && nameOf(named) }
}

/**
 * Maps an observation. One with neither a code nor a value is left out, as is a negated one without
 * a coded value.
 */
export function observation(scope: Scope, element: Element): Fields | undefined {
  let code = conceptOrText(scope, first(element, 'code'), first(element, 'text'))
  let result = mapResult(scope, element)
  if (code === undefined && 'dataAbsentReason' in result) return undefined
  if (isNegated(element)) {
    // FHIR cannot negate a value. So it becomes a text without its code, which no search takes for a
    // finding.
    const denied = result['valueCodeableConcept'] as Concept | undefined
    if (denied === undefined) return undefined
    result = { valueCodeableConcept: { text: `Not found: ${nameOf(denied)}` } }
  }
  const required = findVitalSign(code)?.required
  if (required !== undefined && !hasCode(code, required)) {
    code = { ...code, coding: [...code!.coding!, { system: LOINC, code: required }] }
  }
  if (required !== undefined || hasCode(code, SYSTOLIC, DIASTOLIC)) result = withUnitCode(result)
  const category = chooseCategory(scope, element, { code, isImaging: scope.parent?.isImaging })
  const interpretation = concepts(scope, element, 'interpretationCode')
  return resource(scope, 'Observation', {
    identifier: identifiers(element),
    status: statusIn(scope, element, STATUSES) ?? 'unknown',
    category: [hl7Concept('observation-category', category) ?? assessmentCategory(scope, element)],
    code: code ?? UNKNOWN,
    subject: scope.patient,
    ...timeChoice(scope, 'effective', timeOf(scope, element)),
    performer: addPerformers(scope, element),
    ...result,
    interpretation,
    note: consumeNotes(scope, element),
    bodySite: concept(scope, first(element, 'targetSiteCode')),
    method: concept(scope, first(element, 'methodCode')),
    specimen: mapSpecimen(scope, element),
    referenceRange: all(element, 'referenceRange/observationRange').map((each) =>
      mapReferenceRange(scope, each),
    ),
  })
}

/**
 * Adds the UCUM code to a result's unit. FHIR requires UCUM for a vital sign, whose unit vendors
 * spell in many ways.
 */
function withUnitCode(result: Fields): Fields {
  const amount = result['valueQuantity'] as Fields | undefined
  const name = amount?.['unit']
  if (!amount || typeof name !== 'string' || amount['code'] || amount['comparator']) return result
  // A survey inch differs from FHIR's inch by two parts in a million.
  const unit = name === '[in_us]' ? 'in' : name
  const code = ucumCode(unit, { scale: 'degrees' })
  if (code === undefined) return result
  const extension = sentUnitExtensions({ name, code: undefined })
  return { valueQuantity: { ...amount, unit, system: UCUM, code, extension } }
}

/** The systolic or the diastolic Observation of a blood pressure. */
interface PressureHalf {
  /** Its position among the panel's components: 0 for systolic, and 1 for diastolic. */
  readonly index: number
  /** The fields in which both halves of one measurement agree. */
  readonly shared: Fields
  /** The lists to which both halves contribute. */
  readonly lists: Fields
  readonly component: Fields
}

/** Splits a systolic or diastolic Observation for joining. Returns undefined for any other resource. */
function readPressureHalf(fields: Fields): PressureHalf | undefined {
  const index = [SYSTOLIC, DIASTOLIC].findIndex((code) => hasCode(fields['code'] as Concept, code))
  if (fields['resourceType'] !== 'Observation' || index < 0) return undefined
  const { meta, identifier, status, subject, performer, note, bodySite, method, ...rest } = fields
  const {
    resourceType: _type,
    category: _,
    effectiveDateTime,
    effectivePeriod,
    ...component
  } = rest
  const shared = { meta, status, subject, effectiveDateTime, effectivePeriod, bodySite, method }
  return { index, shared, lists: { identifier, performer, note }, component }
}

/** Builds a blood pressure from one half or both. A half that is missing is given as unknown. */
function buildPressurePanel(halves: readonly PressureHalf[]): Fields {
  const merged = (name: string): unknown[] => {
    const items = halves.flatMap(({ lists }) => lists[name])
    return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()]
  }
  const component = [SYSTOLIC, DIASTOLIC].map((code, at) => {
    const half = halves.find(({ index }) => index === at)
    return half?.component ?? { code: loinc(code), ...absent() }
  })
  return {
    resourceType: 'Observation',
    ...halves[0]!.shared,
    category: [hl7Concept('observation-category', 'vital-signs')],
    code: { ...loinc('85354-9'), text: 'Blood pressure' },
    component,
    identifier: merged('identifier'),
    performer: merged('performer'),
    note: merged('note'),
  }
}

/**
 * Merges each systolic and diastolic Observation of the same time into one, as FHIR requires. The
 * panel takes the place of its first half.
 */
export function joinBloodPressures(resources: readonly Fields[]): Fields[] {
  const mergedResources: Fields[] = []
  // The halves that still lack their partner, by their shared fields and their index.
  const unpairedHalves = new Map<string, { half: PressureHalf; position: number }[]>()
  for (const each of resources) {
    const half = readPressureHalf(each)
    if (half === undefined) {
      mergedResources.push(each)
      continue
    }
    const digest = sha256Hex(Buffer.from(JSON.stringify(half.shared)))
    const partner = unpairedHalves.get(`${digest} ${1 - half.index}`)?.shift()
    if (partner !== undefined) {
      mergedResources[partner.position] = buildPressurePanel([partner.half, half])
      continue
    }
    const key = `${digest} ${half.index}`
    if (!unpairedHalves.has(key)) unpairedHalves.set(key, [])
    unpairedHalves.get(key)!.push({ half, position: mergedResources.length })
    mergedResources.push(buildPressurePanel([half]))
  }
  return mergedResources
}

/** When the panel, or else the last of its results, was written down. It needs a time of day. */
function findIssueTime(scope: Scope, organizer: Element): string | undefined {
  const latestAt = (path: string): string | undefined =>
    all(organizer, path)
      .flatMap((time) => dateTime(scope, time) ?? [])
      .filter((time) => time.includes('T'))
      .sort((a, b) => Date.parse(a) - Date.parse(b))
      .at(-1)
  return latestAt('author/time') ?? latestAt('component/observation/author/time')
}

/** Maps a Result Organizer to a DiagnosticReport that lists `result`. */
export function report(scope: Scope, organizer: Element, result: Reference[]): Fields {
  const time = first(organizer, 'effectiveTime') ?? first(organizer, 'component/*/effectiveTime')
  const category = chooseCategory(scope, organizer, { isImaging: hasImagingCode(organizer) })
  const isImaging = category === 'imaging'
  return resource(scope, 'DiagnosticReport', {
    identifier: identifiers(organizer),
    status: statusIn(scope, organizer, STATUSES) ?? 'unknown',
    category: [{ coding: [{ system: `${HL7}v2-0074`, code: isImaging ? 'RAD' : 'LAB' }] }],
    code: concept(scope, first(organizer, 'code')) ?? UNKNOWN,
    subject: scope.patient,
    ...timeChoice(scope, 'effective', time),
    issued: findIssueTime(scope, organizer),
    performer: addPerformers(scope, organizer),
    specimen: [mapSpecimen(scope, organizer)],
    result,
  })
}
