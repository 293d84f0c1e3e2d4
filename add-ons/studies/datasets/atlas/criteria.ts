/** Translates ATLAS's events, counted criteria and groups into the criteria of a study file. */
import type { StudyEvent } from '../../client/study-types.ts'
import { codeSystemUri } from '../../../../primitives/terminology/code-systems.ts'
import type { ConceptSet } from '../vocabulary/expand.ts'
import type { Fields } from './fields.ts'
import { ageRange, dateRange, numberRange, windowsOf } from './ranges.ts'

/** A criterion as a study file writes it. Undefined fields are left out of the file. */
export type Rule = Readonly<Record<string, unknown>> & { readonly where?: Rule[] }

export type SetUse = Omit<ConceptSet, 'items'>

export interface Context {
  /** The definition becomes a column, which keeps repeated entries and their exits. */
  readonly isColumn: boolean
  /** The study's code set for a concept set. Refuses a set that is missing or has no usable code. */
  codeSet(at: Fields, id: number, use: SetUse): { name: string; codes: string[] } | undefined
  /** The codes of a field that lists concepts, or undefined if the field is not set. */
  listedCodes(at: Fields, key: string): string[] | undefined
  note(sentence: string): void
}

/** `prefix` begins the names of the domain's own fields. An Observation may be any kind of record. */
const DOMAINS: ReadonlyMap<string, { prefix: string; event?: StudyEvent }> = new Map([
  ['ConditionOccurrence', { prefix: 'Condition', event: 'diagnosis' }],
  ['DrugExposure', { prefix: 'Drug', event: 'medicine' }],
  ['Measurement', { prefix: 'Measurement', event: 'result' }],
  ['Observation', { prefix: 'Observation' }],
  ['ProcedureOccurrence', { prefix: 'Procedure', event: 'procedure' }],
  ['VisitOccurrence', { prefix: 'Visit', event: 'visit' }],
  ['Death', { prefix: 'Death', event: 'death' }],
])
const MALE = 8507
const FEMALE = 8532
const VACCINE = `${codeSystemUri('CVX')}|`

export const allOf = (rules: Rule[]): Rule => (rules.length === 1 ? rules[0]! : { all: rules })
export const anyOf = (rules: Rule[]): Rule => (rules.length === 1 ? rules[0]! : { any: rules })

export const withWhere = ({ where = [], ...rule }: Rule, more: readonly Rule[]): Rule =>
  where.length + more.length === 0 ? rule : { ...rule, where: [...where, ...more] }

/** Of a concept's fields, one identifies it and the others only describe it. */
function identified(concept: Fields, key: string): Fields {
  concept.require(key)
  concept.skip(...concept.unread)
  return concept
}

function ageAndSex(fields: Fields): Rule[] {
  const age = fields.object('Age', ageRange)
  const sexes = fields
    .list('Gender', (each) => identified(each, 'CONCEPT_ID').choice('CONCEPT_ID', [MALE, FEMALE]))
    .map((id) => ({ sex: id === MALE ? 'male' : 'female' }))
  return [...(age ? [{ age }] : []), ...(sexes.length > 0 ? [anyOf(sexes)] : [])]
}

function demographics(fields: Fields): Rule[] {
  const day = fields.object('OccurrenceStartDate', dateRange)
  return [...ageAndSex(fields), ...(day ? [{ day }] : [])]
}

/** ATLAS converts no unit, and definitions often give one threshold for each unit. */
function resultFields(fields: Fields, context: Context): Rule | undefined {
  const bounds = fields.object('ValueAsNumber', numberRange)
  const units = fields.list('Unit', (each) => identified(each, 'CONCEPT_CODE').text('CONCEPT_CODE'))
  const answers = context.listedCodes(fields, 'ValueAsConcept')
  if (fields.flag('Abnormal')) fields.refuse('Abnormal cannot be translated')
  const value = units.length > 0 ? { ...bounds, writtenIn: units } : bounds
  return (value ?? answers) && { value, answers }
}

function codeSetOf(
  fields: Fields,
  prefix: string,
  context: Context,
): ReturnType<Context['codeSet']> {
  const sourceKey = `${prefix}SourceConcept`
  const standard = fields.integer('CodesetId')
  const source = fields.integer(sourceKey)
  const id = source ?? standard
  if (id === undefined) {
    if (prefix === 'Visit' || prefix === 'Death') return undefined
    return fields.refuse('an event without a concept set cannot be translated')
  }
  if (prefix === 'Death') return fields.refuse('a cause of death cannot be translated')
  if (source !== undefined && standard !== undefined)
    return fields.refuse(`${sourceKey} beside CodesetId cannot be translated`)
  // An Observation is looked for in every kind of record, so only its codes can keep the procedures
  // and diagnoses of a mixed set from counting.
  const domain = prefix === 'Observation' ? prefix : undefined
  return context.codeSet(fields, id, { isSource: source !== undefined, domain, table: prefix })
}

function domainEvents(fields: Fields, domain: string, context: Context): Rule[] {
  const { prefix, event } = DOMAINS.get(domain)!
  const set = codeSetOf(fields, prefix, context)
  // This flag only reverses a list of record types, and such a list is refused.
  fields.flag(`${prefix}TypeExclude`)
  const result = (event ?? 'result') === 'result' ? resultFields(fields, context) : undefined
  if (event === undefined && result === undefined)
    context.note('An Observation is looked for in every kind of record, also among the diagnoses.')
  // For a visit itself, VisitType is the record's provenance and not the kind of visit.
  const visitCodes = event === 'visit' ? undefined : context.listedCodes(fields, 'VisitType')
  const firstEver = fields.flag('First') || undefined
  const days = fields.object('OccurrenceStartDate', dateRange)
  const rule = withWhere(
    { event: result ? 'result' : event, codeSet: set?.name, firstEver, ...days, ...result },
    [
      ...ageAndSex(fields),
      ...(visitCodes ? [{ event: 'visit', codes: visitCodes, sameVisit: true }] : []),
      ...(fields.object('CorrelatedCriteria', (each) => groupRules(each, context)) ?? []),
    ],
  )
  const isVaccine = (code: string): boolean => code.startsWith(VACCINE)
  if (event !== 'medicine' || !set?.codes.some(isVaccine)) return [rule]
  const vaccination = { ...rule, event: 'vaccination' }
  if (set.codes.every(isVaccine)) return [vaccination]
  if (firstEver) fields.refuse('First among both medicines and vaccinations cannot be translated')
  return [rule, vaccination]
}

/** Reads `{ Domain: { … } }`. It gives two selections if the drugs include vaccines. */
export function selections(wrapper: Fields, context: Context): Rule[] {
  const domains = wrapper.unread.filter((domain) => DOMAINS.has(domain))
  if (wrapper.unread.length === 0 || domains.length > 1)
    wrapper.refuse('a criterion must name one kind of event')
  return domains.flatMap(
    (domain) => wrapper.object(domain, (own) => domainEvents(own, domain, context)) ?? [],
  )
}

interface Occurrence {
  readonly atLeast: number
  readonly atMost: number | undefined
  readonly count?: 'records'
}

function occurrence(fields: Fields): Occurrence {
  fields.require('Type', 'Count')
  const type = (['exactly', 'at most', 'at least'] as const)[fields.choice('Type', [0, 1, 2]) ?? 2]
  const count = fields.integer('Count', 0) ?? 1
  const bounds = {
    atLeast: type === 'at most' ? 0 : count,
    atMost: type === 'at least' ? undefined : count,
  }
  const isDistinct = fields.flag('IsDistinct')
  const column = fields.text('CountColumn') ?? 'DOMAIN_CONCEPT'
  // "Some" and "none" mean the same for records, days and concepts.
  const isPresence = bounds.atLeast <= 1 && !bounds.atMost
  if (!isDistinct) return isPresence ? bounds : { ...bounds, count: 'records' }
  if (column === 'DOMAIN_CONCEPT' && !isPresence)
    fields.refuse('a count of distinct concepts cannot be translated')
  fields.choice('CountColumn', ['START_DATE', 'DOMAIN_CONCEPT'])
  return bounds
}

function countedRules(fields: Fields, context: Context): Rule[] {
  fields.require('Criteria', 'Occurrence')
  const events = fields.object('Criteria', (each) => selections(each, context)) ?? []
  const windows = windowsOf(fields)
  const sameVisit = fields.flag('RestrictVisit') || undefined
  const { atLeast = 1, atMost, count } = fields.object('Occurrence', occurrence) ?? {}
  if (atLeast === 0 && atMost === undefined) {
    context.note('A criterion of "at least 0" events is met by everyone, and is not written.')
    return []
  }
  if (events.length > 1 && (atLeast > 1 || atMost))
    fields.refuse('a count of both medicines and vaccinations cannot be translated')
  const isDefault = atLeast === (atMost === undefined ? 1 : 0)
  const bounds = { atLeast: isDefault ? undefined : atLeast, atMost, count }
  const rules = events.map(({ where = [], ...own }) => {
    const when = own['event'] === 'medicine' ? 'starts' : undefined
    return withWhere({ ...own, when, ...windows, sameVisit, ...bounds }, where)
  })
  return atMost === 0 ? rules : [anyOf(rules)]
}

/** The rules that must all hold for the group to hold. The list is empty if everyone meets it. */
export function groupRules(group: Fields, context: Context): Rule[] {
  group.require('Type')
  const type = group.choice('Type', ['ALL', 'ANY', 'AT_LEAST', 'AT_MOST']) ?? 'ALL'
  if (type.startsWith('AT_')) group.require('Count')
  const count = group.integer('Count', 0) ?? 1
  const members = [
    ...group.list('DemographicCriteriaList', demographics),
    ...group.list('CriteriaList', (each) => countedRules(each, context)),
    ...group.list('Groups', (each) => groupRules(each, context)),
  ]
  if (type === 'ALL' || members.length === 0) return members.flat()

  // A member that everyone meets has no rule, and lowers the bound for the others.
  const open = members.filter((rules) => rules.length > 0)
  const bound = (type === 'ANY' ? 1 : count) - (members.length - open.length)
  const isUpper = type === 'AT_MOST'
  if (isUpper ? bound < 0 : bound > open.length) group.refuse('nobody can meet the group')
  if (isUpper ? bound >= open.length : bound <= 0) {
    context.note(`A group of the type ${type} is met by everyone, and is not written.`)
    return []
  }
  const any = open.map(allOf)
  if (isUpper) return [bound === 0 ? { none: any } : { any, atMost: bound }]
  return bound === open.length ? open.flat() : [{ ...(bound > 1 && { atLeast: bound }), any }]
}
