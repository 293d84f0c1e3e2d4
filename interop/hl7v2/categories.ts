/**
 * Gives reports and results a category where OBR-24 states none. It never infers `imaging` or
 * `RAD`: those put a record into another data class, where a consent that withheld it would no
 * longer apply.
 */
import { testOfLoinc, testOfTerm, type Test } from '../../clinical/terminology/tests.ts'
import { ucumCode } from '../../clinical/units/spellings.ts'
import type { Chart } from './chart.ts'
import { clinicalSystem, concept, LOINC, mappedCodings, standardConcept, UNKNOWN } from './codes.ts'
import { readUnit } from './datatypes.ts'
import { table, type Element } from './json.ts'
import { named, type Segment, type Value } from './message.ts'

/** The kind of service that an OBR reports on, such as a laboratory test or an imaging study. */
export interface Service {
  /** The category of its results, unless they have their own. */
  readonly category: string | undefined
  /** The sender stated the category, in OBR-24 or by an SPM. */
  readonly isStated: boolean
  /** The DiagnosticReport's `category`. */
  readonly reportCategories: readonly (Element | undefined)[]
  /** It is imaging, pathology or another study that is reported in prose. */
  readonly isStudy: boolean
  readonly isCulture: boolean
}

/** Gives the category for a diagnostic service section (OBR-24, HL7 table 0074). */
const categoryOfSection = table({
  laboratory: 'BG BLB CH CP HM IMM LAB MB MCB MYC OSL SP SR TX VR',
  imaging: 'CT CUS NMR NMS OUS RAD RUS RX VUS XRC',
})
/**
 * Gives a vital sign's LOINC code for a name of IEEE 11073, which monitors send, or for another
 * name that can mean nothing else.
 */
const vitalSignLoinc = table({
  '8480-6': 'MDC_PRESS_BLD_NONINV_SYS SYSTOLIC_BLOOD_PRESSURE SYSTOLIC_BP BP_SYSTOLIC',
  '8462-4': 'MDC_PRESS_BLD_NONINV_DIA DIASTOLIC_BLOOD_PRESSURE DIASTOLIC_BP BP_DIASTOLIC',
  '8867-4': 'MDC_PULS_RATE_NON_INV MDC_PULS_OXIM_PULS_RATE MDC_ECG_HEART_RATE PULSE PULSE_RATE',
  '9279-1': 'MDC_RESP_RATE RESPIRATORY_RATE',
  '2708-6': 'MDC_PULS_OXIM_SAT_O2 SPO2',
  '8310-5': 'MDC_TEMP MDC_TEMP_BODY BODY_TEMPERATURE',
  '29463-7': 'MDC_MASS_BODY_ACTUAL BODY_WEIGHT',
  '8302-2': 'MDC_LEN_BODY_ACTUAL BODY_HEIGHT',
})
/** FHIR requires the category vital-signs with these LOINC codes, whatever the order. */
const ALWAYS_VITAL: ReadonlySet<string> = new Set(
  '85353-1 9279-1 8867-4 2708-6 8310-5 8302-2 9843-4 29463-7 39156-5 85354-9 8480-6 8462-4'.split(
    ' ',
  ),
)
/**
 * This and the next four match an order's code and name, its section and its sender. CPT's codes
 * begin with 7 for radiology, and with 8 for laboratory.
 */
const RADIOLOGY =
  /\b(?:CT(?![/-])|MRI?|C?XR|x-?ray|RIS|PACS|RAD)\b|ultraso|mammog|radiol|^7\d{4}\^/i
const CARDIOLOGY = /\b(?:E[CK]G|EC|echo|holter)\b|cardiog|cardiol/i
const PATHOLOGY = /\b(?:SP|CP)\b|pathology|histol|cytol|biops/i
const CULTURE = /\b(?:MB|MCB|MYC)\b|\bcult|suscept|sensitivities/i
const LABORATORY = /lab(?:s?\b|orat)|\bLIM?S\b|serum|plasma|urinal|blood count|^8\d{4}\^/i
/** Marks a laboratory assay. In its name CT is chlamydia, so it is not taken for radiology. */
const ASSAY = /\b(?:PCR|NAAT?|[DR]NA)\b/i
const VITAL_SIGNS = /\bvital(?:s\b| sign)|blood pressure/i
/** An amount in a volume, in UCUM. */
const CONCENTRATION = /\/[dmu]?L$/
const RADIOLOGY_CATEGORY = 'LP29684-5'
/** US Core's categories of reports that no laboratory makes. */
const STUDIES = [
  { pattern: RADIOLOGY, code: RADIOLOGY_CATEGORY },
  { pattern: CARDIOLOGY, code: 'LP29708-2' },
] as const

/** Finds a LOINC code in the sender's settings, in the code or in its translation, or gives ''. */
function findLoincCode(name: Value): string {
  // A CWE has a code in components 1 and 4, each with its system two components later.
  const at = [1, 4].find((each) => clinicalSystem(name(each + 2)) === LOINC)
  return mappedCodings(name).find(({ system }) => system === LOINC)?.code ?? (at ? name(at) : '')
}

/** Looks a test up in Stele's table of common tests, by its LOINC code or else by its name. */
const testOf = (name: Value): Test | undefined =>
  testOfLoinc(findLoincCode(name)) ?? testOfTerm(name(2))

/** Whether a result is a known laboratory test, or an unknown test with a concentration. */
function isLaboratory(obx: Segment): boolean {
  const test = testOf(obx.first(3))
  if (test) return test.category === 'laboratory'
  // The category is part of an undated result's fingerprint, so it follows the unit as it was sent.
  const unit = readUnit(obx.first(6))
  return CONCENTRATION.test(ucumCode((unit.sent ?? unit).name) ?? '')
}

/**
 * Classifies an order by OBR-24, or else by its name, its sender and its results. `order` begins
 * with its OBR.
 */
export function classifyOrder({ segments }: Chart, order: readonly Segment[]): Service {
  const obr = order[0]!
  const section = obr.get(24)
  const hasSpecimen = named(order, 'SPM').length > 0
  const stated = categoryOfSection(section) ?? (hasSpecimen ? 'laboratory' : undefined)
  const orderText = [obr.raw(4), section, segments[0]!.get(3)].join(' ')
  const isVital = VITAL_SIGNS.test(obr.raw(4))
  const isCulture = CULTURE.test(orderText)
  const isPathology = PATHOLOGY.test(orderText) && !isCulture
  const hasLaboratoryResults = !isVital && named(order, 'OBX').some(isLaboratory)
  const studyCode = STUDIES.find(({ pattern }) => pattern.test(orderText))?.code
  const inferCategory = (): string | undefined => {
    if (isVital) return 'exam'
    if (studyCode && !isCulture && !ASSAY.test(orderText)) return 'procedure'
    const hasLaboratoryName =
      LABORATORY.test(orderText) ||
      ASSAY.test(orderText) ||
      testOf(obr.first(4))?.category === 'laboratory'
    if (hasLaboratoryResults || isCulture || isPathology || hasLaboratoryName) return 'laboratory'
    const namesSpecimenSource = obr.get(15) !== ''
    return namesSpecimenSource ? 'laboratory' : undefined
  }
  const category = stated ?? inferCategory()
  const sentConcept = concept(obr.first(24), 'HL70074')
  // US Core's category is added to the sender's, unless the sender's is already `LAB`.
  const usCoreConcept = section === 'LAB' ? undefined : usCoreCategory(category, studyCode)
  return {
    category,
    isStated: stated !== undefined,
    reportCategories: usCoreConcept ? [sentConcept, usCoreConcept] : [sentConcept ?? UNKNOWN],
    isStudy: isPathology || category === 'imaging' || category === 'procedure',
    isCulture,
  }
}

/** Gives US Core's category for a report, or undefined if none fits. */
function usCoreCategory(
  category: string | undefined,
  studyCode: string | undefined,
): Element | undefined {
  if (category === 'laboratory') return standardConcept('v2-0074', 'LAB')
  const code = category === 'imaging' ? RADIOLOGY_CATEGORY : studyCode
  return code ? { coding: [{ system: LOINC, code }] } : undefined
}

export interface ResultClass {
  readonly test: Test | undefined
  readonly category: string | undefined
  /** The LOINC code that FHIR requires, if it is a vital sign. */
  readonly vitalCode?: string
}

/**
 * Finds a result's test and category. `service` is its order, if it has one. A vital sign that FHIR
 * defines comes first, then the category that the order states, and then the result's own test.
 */
export function classifyResult(obx: Segment, service: Service | undefined): ResultClass {
  const name = obx.first(3)
  const loinc = findLoincCode(name)
  const testByCode =
    testOfLoinc(loinc) ?? testOfLoinc(vitalSignLoinc(name(2).replaceAll(' ', '_')) ?? '')
  const test = testByCode ?? testOfTerm(name(2))
  if (ALWAYS_VITAL.has(loinc)) {
    // In an imaging order, a mere translation into LOINC does not take a result out of its class.
    const staysImaging = loinc !== name(1) && service?.category === 'imaging'
    if (!staysImaging) return { test, category: 'vital-signs', vitalCode: loinc }
  }
  if (service?.isStated) return { test, category: service.category }

  // In another order, a "Weight" may be a specimen's, so there a name alone makes no vital sign.
  const isAboutPatient = !service || service.category === 'exam'
  if (test?.category === 'vital-signs' && (testByCode || isAboutPatient))
    return { test, category: test.category, vitalCode: test.codes[0]! }
  const ofResult = testByCode?.category ?? (isLaboratory(obx) ? 'laboratory' : undefined)
  return { test, category: ofResult ?? service?.category }
}
