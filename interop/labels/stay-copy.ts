/**
 * Makes a reduced copy of an Encounter for studies. A sensitive secondary diagnosis "closes" the
 * Encounter, that is, raises it above confidentiality N. A study then reads the copy instead.
 *
 * A cited diagnosis may arrive or be closed long after its stay. So every stay that such a
 * diagnosis could close gets a copy, and the copy lists what must hold when a study uses it. This
 * module judges the stay's own content, and `add-ons/studies/custodian/closed-stays.ts` judges its
 * references. A "name" is a key by which one record cites another, such as `Condition/7`.
 */
import { objectOf, textAt, textsAt, valuesAt, type Json } from '../../clinical/json.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { PATIENT_LABEL, type Citations } from '../fhir/citations.ts'
import { linksOf } from '../fhir/links.ts'
import { isClosed, packLevel } from '../fhir/import/spread.ts'
import type { Labeller } from './labeller.ts'

export interface StayCopy {
  /** The Encounter, with only the fields that studies read. */
  readonly json: Json
  /**
   * The references to its principal diagnoses and its enclosing stay. The study must read them all.
   */
  readonly needs: readonly unknown[]
  /** The copy is void while any of these names is closed. */
  readonly guards: readonly string[]
  /** The names of its secondary diagnoses and its enclosing stay, which may close the original. */
  readonly causes: readonly string[]
  /** The packed level of the secondary diagnoses that the original states itself. */
  readonly level: number
  /** The original took its level from an earlier version, so that version must have had a copy. */
  readonly isCarried?: boolean
}

/**
 * The largest copy. Sealed, it fills half of an entry's descriptor, which must also hold the
 * encrypted note of the names under which the record is cited.
 */
const COPY_BYTES_MAX = 24 * 1024

/** The fields to copy from an object. `true` keeps a primitive value. */
interface Shape {
  readonly [field: string]: Shape | true
}

const CODING: Shape = { system: true, code: true }
const CONCEPT: Shape = { coding: CODING }
const PERIOD: Shape = { start: true, end: true }
const IDENTIFIER: Shape = { system: true, value: true }
const REFERENCE: Shape = { reference: true, identifier: IDENTIFIER }
const CONDITION: Shape = {
  resourceType: true,
  id: true,
  subject: { reference: true },
  code: { coding: { ...CODING, extension: { url: true, valueCoding: CODING } } },
  category: CONCEPT,
  clinicalStatus: CONCEPT,
  verificationStatus: CONCEPT,
  onsetDateTime: true,
  onsetPeriod: PERIOD,
  abatementDateTime: true,
  recordedDate: true,
}
const ENCOUNTER: Shape = {
  resourceType: true,
  id: true,
  meta: { tag: CODING },
  identifier: IDENTIFIER,
  status: true,
  class: CODING,
  type: CONCEPT,
  period: PERIOD,
  partOf: REFERENCE,
  reasonCode: CONCEPT,
  reasonReference: REFERENCE,
  diagnosis: { condition: REFERENCE },
  hospitalization: { dischargeDisposition: CONCEPT },
  contained: CONDITION,
}

/** Copies only those fields of a value that the shape names. */
function pick(value: unknown, shape: Shape | true): unknown {
  if (shape === true) return typeof value === 'object' ? undefined : value
  if (Array.isArray(value)) return value.map((each) => pick(objectOf(each), shape))
  const json = objectOf(value)
  const fields = Object.keys(shape).filter((field) => json[field] !== undefined)
  return Object.fromEntries(fields.map((field) => [field, pick(json[field], shape[field]!)]))
}

/** The marks of a principal or secondary diagnosis: in FHIR's roles, in SNOMED CT and in words. */
const PRINCIPAL_USE = /^(?:CC|8319008|63161005)$|princip|primary|\bmain\b|haupt/i
const SECONDARY_USE = /^(?:CM|85097005)$|secondary|comorbid|neben/i

/** The codes and words of `diagnosis.use`, which says what role a diagnosis has in the stay. */
const roleTextsOf = (diagnosis: unknown): string[] =>
  ['use.coding.code', 'use.coding.display', 'use.text'].flatMap((path) => textsAt(diagnosis, path))

/**
 * Lists the secondary diagnoses. Where neither rank nor role tells, the first diagnosis of each
 * role is a principal one.
 */
function secondaryDiagnoses(stay: Json): unknown[] {
  const secondary: unknown[] = []
  const rolesWithPrincipal = new Set<string | undefined>()
  for (const diagnosis of valuesAt(stay, 'diagnosis')) {
    const roleTexts = roleTextsOf(diagnosis)
    const rank = Number(objectOf(diagnosis)['rank'])
    const [role] = roleTexts
    // Without a rank, both comparisons are false.
    const isMarkedPrincipal = rank <= 1 || roleTexts.some((text) => PRINCIPAL_USE.test(text))
    const isMarkedSecondary = rank > 1 || roleTexts.some((text) => SECONDARY_USE.test(text))
    if (!isMarkedPrincipal && (isMarkedSecondary || rolesWithPrincipal.has(role)))
      secondary.push(diagnosis)
    else rolesWithPrincipal.add(role)
  }
  return secondary
}

const DIAGNOSIS_LISTS = ['diagnosis', 'reasonCode', 'reasonReference', 'contained'] as const

/** The stay's lists of diagnoses, each with only the items that pass. */
const filterLists = (stay: Json, passes: (item: unknown, list: string) => boolean): Json =>
  Object.fromEntries(
    DIAGNOSIS_LISTS.map((list) => [
      list,
      valuesAt(stay, list).filter((item) => passes(item, list)),
    ]),
  )

const citedDiagnoses = (stay: Json): unknown[] =>
  ['diagnosis.condition', 'reasonReference'].flatMap((path) => valuesAt(stay, path))

const isCondition = (json: unknown): boolean => textAt(json, 'resourceType') === 'Condition'

/** The items of `DIAGNOSIS_LISTS` that state or cite a secondary diagnosis. */
function secondaryItems(stay: Json): Set<unknown> {
  const items = new Set([
    ...secondaryDiagnoses(stay),
    ...valuesAt(stay, 'reasonCode').slice(1),
    ...valuesAt(stay, 'reasonReference').slice(1),
  ])
  // A contained Condition is secondary if only secondary items cite it.
  const citedIn = (json: Json): Set<string> => new Set(textsAt(citedDiagnoses(json), 'reference'))
  const citedByAny = citedIn(stay)
  const citedAsPrincipal = citedIn(filterLists(stay, (item) => !items.has(item)))
  for (const condition of valuesAt(stay, 'contained').filter(isCondition)) {
    const name = `#${textAt(condition, 'id')}`
    if (citedByAny.has(name) && !citedAsPrincipal.has(name)) items.add(condition)
  }
  return items
}

/** Whether a contained diagnosis is tied to no other record, which could close it. */
const standsAlone = (condition: Json): boolean =>
  !('identifier' in condition) &&
  linksOf(condition).every(({ root }) => /^(?:subject|encounter)$/.test(root))

/** Whether a reference names another record, and not a contained resource. */
function pointsOutside(reference: unknown): boolean {
  const target = textAt(reference, 'reference', 'identifier.value')
  return target !== '' && !target.startsWith('#')
}

/**
 * Drops the references to contained diagnoses that were removed, whose ids may tell what they were.
 */
function withoutLooseReferences(lists: Json): Json {
  const containedReferences = new Set(textsAt(lists, 'contained.id').map((id) => `#${id}`))
  return filterLists(lists, (item) => {
    const reference = textAt(item, 'condition.reference', 'reference')
    return !reference.startsWith('#') || containedReferences.has(reference)
  })
}

/**
 * Builds the copy of a stay. Undefined if no secondary diagnosis can close the stay, if other
 * content of it is sensitive, or if the copy would be too large.
 */
export function stayCopyOf(
  stay: Json,
  labeller: Labeller,
  citationsOf: (stay: Json) => Citations,
): StayCopy | undefined {
  const secondary = secondaryItems(stay)
  if (secondary.size === 0 && stay['partOf'] === undefined) return undefined
  // The copy would lose an extension that changes the meaning of the rest.
  if (valuesAt([stay, ...valuesAt(stay, 'contained')], 'modifierExtension').length > 0) return
  const judgeLevel = (json: Json): number =>
    packLevel(labeller.judge('Encounter', { ...json, resourceType: 'Encounter' }))

  const withoutSecondary = { ...stay, ...filterLists(stay, (item) => !secondary.has(item)) }
  // A generated narrative only repeats the other fields, the secondary diagnoses among them.
  const text = textAt(stay, 'text.status') === 'generated' ? undefined : stay['text']
  if (isClosed(judgeLevel({ ...withoutSecondary, text }))) return undefined

  // The copy keeps the principal items, and the secondary ones that are not sensitive.
  const copiedLists = filterLists(stay, (item, list) => {
    if (list === 'contained' && !isCondition(item)) return false
    if (!secondary.has(item)) return true
    if (list === 'contained' && !standsAlone(objectOf(item))) return false
    return !isClosed(judgeLevel({ [list]: [item] }))
  })
  const json = objectOf(pick({ ...stay, ...withoutLooseReferences(copiedLists) }, ENCOUNTER))
  if (isClosed(judgeLevel(json))) return undefined

  const { cites: principalCites, labelledAs } = citationsOf({
    ...withoutSecondary,
    partOf: undefined,
  })
  const needs = [...citedDiagnoses(withoutSecondary), ...valuesAt(stay, 'partOf')]
    .filter(pointsOutside)
    .map((each) => pick(each, REFERENCE))
  const copy = {
    json,
    needs,
    guards: [...principalCites.keys(), ...labelledAs, PATIENT_LABEL],
    causes: [...citationsOf(stay).cites.keys()].filter((name) => !principalCites.has(name)),
    level: judgeLevel(filterLists(stay, (item) => secondary.has(item))),
  }
  return utf8Bytes(JSON.stringify(copy)).length <= COPY_BYTES_MAX ? copy : undefined
}

/**
 * The copy of a version that takes over an earlier version's level. Reasons that were carried over
 * are not judged by the institution's word lists again, so only the principal one stays.
 */
export function carriedCopy(copy: StayCopy): StayCopy {
  const reasonCode = valuesAt(copy.json, 'reasonCode').slice(0, 1)
  return { ...copy, json: { ...copy.json, reasonCode }, isCarried: true }
}
