/**
 * Gives a converted resource the confidentiality level of its predecessor: a withdrawn, erased or
 * forbidden record that it would have updated, or such an order that it reports on. The update
 * rules cannot do this, because they see only live records.
 *
 * The level comes from the chart's log, or from a remnant, which is the level that the custodian
 * keeps under the hashed names of a record that is gone.
 */
import { termOfKey } from '../../custodian-api/labels/names.ts'
import { FORMER, IDENTITY } from '../../custodian-api/labels/remnants.ts'
import { dateFacets } from '../../interop/fhir/facets.ts'
import { recordDate } from '../../interop/fhir/fields.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { isClosed as isRestricted } from '../../interop/fhir/import/spread.ts'
import { codeOf, hasFillerNumber, idOf, timeOf, typeOf } from '../../interop/updates/elements.ts'
import { withoutEventTime } from '../../interop/updates/event-time.ts'
import { codesOfForm, distinctForms } from '../../interop/updates/identity-form.ts'
import {
  identityKeys,
  isNeverMerged,
  numberKeys,
  orderedKeys,
  originOf,
} from '../../interop/updates/keys.ts'
import { stateOf } from '../../interop/updates/state.ts'
import type { Resource } from '../../interop/updates/view.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { mayHaveRemovedRecords } from '../charts/log-index.ts'
import { instanceOf, typeAndCodes } from '../charts/resource-entry.ts'
import { keyed, type TaggedChart } from '../charts/tagged-chart.ts'

/**
 * The types that a number identifies, whatever code each sender gives. Several tests may share a
 * number.
 */
const KNOWN_BY_NUMBER = ['Encounter', 'DocumentReference', 'Appointment']
/** The types that recur under one number or code. */
const KNOWN_BY_DAY = ['Observation', 'DiagnosticReport', 'Immunization']

/** The numbers of the order that a message's report answers. Other resources have none. */
const orderKeys = (resource: Resource): string[] =>
  typeOf(resource) === 'DiagnosticReport' && originOf(resource) === 'message'
    ? numberKeys(resource)
    : []

/** Whether the resource's code is part of its identity, because no number identifies it alone. */
const needsCode = (resource: Resource): boolean =>
  !KNOWN_BY_NUMBER.includes(typeOf(resource)) || numberKeys(resource).length === 0

type Codes = PlannedResource['codes']
type Identities = Record<'own' | 'sought', string[]>

const hash = (...parts: string[]): string => termOfKey(JSON.stringify(parts))

/** The code in a resource's name: its own, or else the first of `codes`. It may be empty. */
function codeInName(resource: Resource, codes: Codes): string {
  if (!needsCode(resource)) return ''
  return codeOf(resource) || (codes[0]?.code ?? '')
}

/** What tells apart records with one key and code: a document's part, or a recurring type's day. */
function dayOrPartInName(resource: Resource): string {
  const type = typeOf(resource)
  if (type === 'DocumentReference') return stateOf(resource)?.subId ?? ''
  return KNOWN_BY_DAY.includes(type) ? timeOf(resource).slice(0, 'YYYY-MM-DD'.length) : ''
}

/**
 * Hashes the names of a resource (`own`), and those of the records that it may follow (`sought`). A
 * name is made of the type, a match key, the code, and the day or the part of a document. What the
 * type does not need is left empty.
 */
function hashIdentities(resource: Resource, codes: Codes): Identities {
  if (isNeverMerged(resource)) return { own: [], sought: [] }
  const type = typeOf(resource)
  const code = codeInName(resource, codes)
  const part = dayOrPartInName(resource)
  const keys = identityKeys(resource)
  const keysOrId = keys.length > 0 ? keys : [idOf(resource)]
  const own = keysOrId.map((key) => hash(type, key, code, part))
  const sought = [
    ...own,
    ...orderKeys(resource).map((key) => hash('ServiceRequest', key, code, '')),
  ]
  if (type !== 'MedicationRequest') return { own, sought }
  // A pharmacy answers a prescription under its own code for the drug. So a prescription is also
  // named by its numbers alone, and the answer, which has a filler number, seeks those.
  const numberOnlyNames = keys.map((key) => hash(type, key))
  return hasFillerNumber(resource)
    ? { own, sought: [...sought, ...numberOnlyNames] }
    : { own: [...own, ...numberOnlyNames], sought }
}

/**
 * Hashes the names of the resource, and then those of each released form that has other names. A
 * remnant has the names of the form in which its record was stored.
 */
function hashIdentitiesOfForms(resource: Resource, planned: PlannedResource): Identities[] {
  const forms = distinctForms(resource)
  // A category may stand in for a missing code, so the codes come from the oldest form.
  const codes = codesOfForm(forms.at(-1)!, resource, planned.codes)
  return distinctBy(forms, (form) => [
    identityKeys(form),
    codeInName(form, codes),
    dayOrPartInName(form),
  ]).map((form) => hashIdentities(form, codes))
}

/** Keeps the first of the items that `describe` gives equal JSON. */
function distinctBy<T>(items: readonly T[], describe: (item: T) => unknown): T[] {
  const groups = Map.groupBy(items, (item) => JSON.stringify(describe(item)))
  return [...groups.values()].map(([first]) => first!)
}

/** Adds the names by which each resource meets its remnant, and a report the remnant of its order. */
export function withPredecessors(
  planned: readonly PlannedResource[],
  resources: readonly Resource[],
): PlannedResource[] {
  const identities = planned.map((each) => hashIdentitiesOfForms(resources[each.entry]!, each))
  // Vendors give many entries one id, which then identifies none of them. So only unique names
  // count.
  const occurrences = Map.groupBy(
    identities.flatMap((forms) => [...new Set(forms.flatMap(({ own }) => own))]),
    (name) => name,
  )
  const isUnique = (name: string): boolean => (occurrences.get(name)?.length ?? 0) <= 1
  return planned.map((each, at) => ({
    ...each,
    alsoCitedAs: identities[at]![0]!.own.filter(isUnique)
      .map((name) => IDENTITY + name)
      .concat(each.alsoCitedAs ?? []),
    alsoCites: identities[at]!.flatMap(({ sought }) => sought)
      .filter(isUnique)
      .map((name) => FORMER + name)
      .concat(each.alsoCites ?? []),
  }))
}

/** The packed level of those predecessors that the logs show. A withdrawn record has no remnant. */
export function levelOfRemovedPredecessors(
  planned: PlannedResource,
  resource: Resource,
  charts: readonly TaggedChart[],
): number {
  const chartsWithRemovals = charts.filter(({ stored }) => mayHaveRemovedRecords(stored.log))
  if (chartsWithRemovals.length === 0 || isNeverMerged(resource)) return 0
  const searches = distinctForms(resource).flatMap((form) =>
    listSearches(form, codesOfForm(form, resource, planned.codes)),
  )
  const distinctSearches = distinctBy(searches, (tags) => tags)
  return chartsWithRemovals
    .flatMap((chart) => distinctSearches.map((tags) => chart.levelOfRemovedRecords(tags)))
    .filter(isRestricted)
    .reduce((all, level) => all | level, 0)
}

/** Lists the sets of tags that a predecessor has, if it was stored in this form. */
function listSearches(resource: Resource, codes: Codes): TagMeaning[][] {
  const type = typeOf(resource)
  const date = recordDate(type, withoutEventTime(resource))
  // Each of these two is one tag, or none where the type does not need it.
  const code = needsCode(resource) ? typeAndCodes(type, codes).slice(1, 2) : []
  const day = date && KNOWN_BY_DAY.includes(type) ? dateFacets(date).slice(0, 1) : []
  // The ids in a document are too often a template's, so only a message's keys are searched.
  const keys = originOf(resource) === 'message' ? identityKeys(resource) : []
  return [
    [instanceOf(`${type}/${idOf(resource)}`), ...code, ...day],
    ...keys.map((key) => [keyed(`${type} ${key}`), ...code, ...day]),
    ...orderedKeys(resource).map((key) => [keyed(`${type} ${key}`)]),
    ...orderKeys(resource).map((key) => [keyed(`ServiceRequest ${key}`), ...code]),
  ]
}
