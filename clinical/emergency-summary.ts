/**
 * Which records the first step of break-glass opens (ADR 0117). The ledger applies their levels.
 * After a release, a rule that takes in more records needs a new `SUMMARY_RULE`.
 */
import { isAdministrativeAlert } from './administrative-alerts.ts'
import { bloodGroup } from './blood-group.ts'
import { isPersonalContact } from './contacts.ts'
import { statusOf } from './course.ts'
import { summaryKindOf } from './lasting-devices.ts'
import { objectOf, textAt, valuesAt, type Json } from './json.ts'
import { Links, type Entry } from './links.ts'
import { ANTIMICROBIAL, isCulture, isSusceptibility } from './microbiology.ts'
import { isFromPatientsApplication } from './origin.ts'

const ALWAYS_INCLUDED_TYPES =
  /^(?:Patient|AllergyIntolerance|Medication(?:Request|Statement|Dispense|Administration)?)$/
const PAST_CONDITION: ReadonlySet<unknown> = new Set(['inactive', 'remission', 'resolved'])
const UNTRUE: ReadonlySet<unknown> = new Set(['entered-in-error', 'refuted'])
/** "Urinalysis with reflex to culture" lists ordinary results. */
const MIXED_PANEL = /urinalysis|reflex|if indicated/i

const MEMBER_PATHS = ['hasMember', 'result']
const CULTURE_PATHS = ['derivedFrom', 'specimen']
const IMPLANT_PATHS = ['device', 'focalDevice.manipulated']

type Resource = Entry & { readonly json: Json }

const valuesAtPaths = (json: Json, paths: readonly string[]): unknown[] =>
  paths.flatMap((path) => valuesAt(json, path))
const isCancelledOrInError = (json: Json): boolean =>
  ['cancelled', 'entered-in-error'].includes(statusOf(json['status']))

const nameOf = (json: Json): string => textAt(json, 'code.text', 'code.coding.display')
/** Whether a result is a number that is neither a drug's susceptibility nor a colony count. */
const isOrdinaryQuantity = (json: Json): boolean =>
  'valueQuantity' in json &&
  !ANTIMICROBIAL.test(nameOf(json)) &&
  !/colon(?:y|ies)/i.test(nameOf(json))
/** Whether a result or a report is, or contains, a culture or a susceptibility. */
const isOfCulture = (json: Json): boolean =>
  /^(?:Observation|DiagnosticReport)$/.test(textAt(json, 'resourceType')) &&
  [json, ...valuesAt(json, 'contained').map(objectOf)].some(
    (each) => isCulture(each) || isSusceptibility(each),
  )

const isBloodGroup = (json: Json): boolean =>
  json['resourceType'] === 'Observation' && Object.keys(bloodGroup(json)).length > 0

/** The codes of a status element. Before R4 a status was a plain code, so both forms are read. */
const statusCodes = (json: Json, name: string): unknown[] => [
  json[name],
  ...valuesAt(json, `${name}.coding.code`),
]

const isUntrue = (json: Json): boolean =>
  [json['status'], ...statusCodes(json, 'verificationStatus')].some((code) => UNTRUE.has(code))

/** Whether a Condition is over by its clinical status or, if it has none, by an abatement. */
function isPastCondition(json: Json): boolean {
  if (json['clinicalStatus'] === undefined)
    return Object.keys(json).some((name) => name.startsWith('abatement'))
  return statusCodes(json, 'clinicalStatus').some((code) => PAST_CONDITION.has(code))
}

/** Whether a resource belongs in the emergency summary by itself, whatever refers to it. */
export function isInSummary(json: Json): boolean {
  if (isFromPatientsApplication(json) || isAdministrativeAlert(json)) return false
  if (isUntrue(json)) return false
  if (ALWAYS_INCLUDED_TYPES.test(textAt(json, 'resourceType'))) return true
  if (json['resourceType'] === 'Condition' && !isPastCondition(json)) return true
  if (json['resourceType'] === 'RelatedPerson')
    return 'telecom' in json && json['active'] !== false && isPersonalContact(json)
  return isBloodGroup(json) || isOfCulture(json) || summaryKindOf(json) !== undefined
}

/** The references by which a record may bring others into the summary, or be brought in itself. */
export function summaryReferences(json: Json, isIncluded: boolean): unknown[] {
  if (isIncluded) return valuesAtPaths(json, [...MEMBER_PATHS, ...CULTURE_PATHS, ...IMPLANT_PATHS])
  // A record that is not included itself may still withdraw an included result, or belong to a
  // culture.
  return valuesAtPaths(
    json,
    isCancelledOrInError(json) ? MEMBER_PATHS : ['hasMember', 'derivedFrom'],
  )
}

/**
 * The records that are in the summary by themselves, and those without which they would mislead:
 * a culture's organisms and specimen, an implant's Device, and a report that withdraws a result.
 */
export function summaryRecords<T extends Resource>(records: readonly T[]): Set<T> {
  const links = new Links(records)
  const cited = (from: T, paths: readonly string[]): T[] =>
    valuesAtPaths(from.json, paths).flatMap((reference) => links.find(from, reference) ?? [])
  const parentsOf = indexReferrers(MEMBER_PATHS)
  const derivedFrom = indexReferrers(['derivedFrom'])

  /** Builds a reverse lookup, from a record to those that refer to it at these paths. */
  function indexReferrers(paths: readonly string[]): (target: T) => T[] {
    const pairs = records.flatMap((from) => cited(from, paths).map((to) => ({ from, to })))
    const byTarget = Map.groupBy(pairs, ({ to }) => to)
    return (target) => byTarget.get(target)?.map(({ from }) => from) ?? []
  }

  /** The members of a culture, the panels above it, and the specimens and sources that they cite. */
  function partsOfCulture(record: T): T[] {
    const isMixed = MIXED_PANEL.test(nameOf(record.json))
    const below = isMixed ? [] : [...cited(record, MEMBER_PATHS), ...derivedFrom(record)]
    // Their report may be all that ties a susceptibility to its organism.
    const above = parentsOf(record).filter(
      ({ json }) => json['resourceType'] === 'Observation' || isSusceptibility(record.json),
    )
    return [
      ...below.filter(({ json }) => !isOrdinaryQuantity(json) && !isCancelledOrInError(json)),
      ...above,
      ...[record, ...above].flatMap((each) => cited(each, CULTURE_PATHS)),
    ]
  }

  /** All reports and panels above a result, if one of them is cancelled or entered in error. */
  function withdrawingReports(record: T): T[] {
    const above = new Set<T>()
    let level = parentsOf(record)
    while (level.length > 0) {
      const unseen = [...new Set(level)].filter((each) => !above.has(each))
      for (const each of unseen) above.add(each)
      level = unseen.flatMap(parentsOf)
    }
    // A valid report that lists the result too keeps it in force, so all of them must be seen.
    return [...above].some(({ json }) => isCancelledOrInError(json)) ? [...above] : []
  }

  const included = records
    .filter(({ json }) => isInSummary(json))
    .flatMap((record) => {
      if (isOfCulture(record.json)) return [record, ...partsOfCulture(record)]
      return summaryKindOf(record.json) === 'implant'
        ? [record, ...cited(record, IMPLANT_PATHS)]
        : [record]
    })
  return new Set([...included, ...included.flatMap(withdrawingReports)])
}
