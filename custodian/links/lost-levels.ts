/**
 * Guesses how confidential a missing record was, so that the records which cite it can be
 * restricted too.
 *
 * Release 0.4.0 and earlier kept no level for a record that was never collected, nor for an erased
 * one under a name that no tag shows. The guess errs towards a higher level.
 *
 * A gap is a time in which records may have gone missing. A name is the form in which a resource
 * cites another, such as `Condition/1`, and it dangles if no record has it. A level is packed into
 * bits, so that `|` gives the higher of two.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { qualifierOf } from '../../custodian-api/labels/names.ts'
import type { RememberedResource } from '../../custodian-api/patients/patient-file.ts'
import { findRemovalTimeMs } from '../../institution/charts/log-index.ts'
import type { Tagger } from '../../institution/charts/resource-entry.ts'
import { packedLevelOf, typed } from '../../institution/charts/tagged-chart.ts'
import { erasedEntries } from '../../institution/tombstones/logged-levels.ts'
import { KEEPS_REMNANTS } from '../../institution/writes/earlier-labels.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../../interop/fhir/sensitivity-table.ts'
import { isClosed as isAboveNormal, packLevel } from '../../interop/fhir/import/spread.ts'
import { toHex } from '../../primitives/bytes.ts'
import { recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import type { CurrentChart } from '../../institution/updates/current-chart.ts'
import { findCitations } from '../../interop/fhir/citations.ts'
import { linksOf } from '../../interop/fhir/links.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import { fingerprintTag, HAS_FINGERPRINTS } from '../../institution/tombstones/fingerprints.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'

/** A reference to one of these tells why care was given. Others often lead nowhere by design. */
export const REASON_TYPES = [
  'Condition',
  'Encounter',
  'EpisodeOfCare',
  'Observation',
  'Procedure',
  'DiagnosticReport',
  'ServiceRequest',
  'MedicationRequest',
]

const TYPE_BY_ELEMENT = new Map([
  ['encounter', 'Encounter'],
  ['context', 'Encounter'],
  ['reasonReference', 'Condition'],
  ['condition', 'Condition'],
  ['addresses', 'Condition'],
  ['request', 'MedicationRequest'],
])

/** From this time on, a record of these types and this packed level may be missing. */
export interface Gap {
  readonly sinceMs: number
  /** When a limit on collection was amended or revoked. */
  readonly untilMs?: number
  readonly types: readonly string[]
  readonly level: number
  /** An identifier would find the record, so one that finds none means another. */
  readonly hasFingerprints?: boolean
}

export interface DirectiveVersion {
  readonly terms: DirectiveTerms
  readonly sinceMs: number
  readonly isBinding: boolean
}

/**
 * Lists the gaps that a consent directive has caused. Takes all versions of one directive, oldest
 * first. Each held until the next.
 */
export function gapsOfVersions(versions: readonly DirectiveVersion[], tagOf: Tagger): Gap[] {
  return versions.flatMap(({ terms, sinceMs, isBinding }, at) => {
    const untilMs = versions[at + 1]?.sinceMs ?? Infinity
    return isBinding
      ? gapsOfDirective(terms, sinceMs, tagOf).map((gap) => ({ ...gap, untilMs }))
      : []
  })
}

/**
 * Lists a gap for each level above normal that the terms forbid to collect. A guess has no topic,
 * which would be a false statement, and could forbid the record's updates.
 */
function gapsOfDirective({ active, rules }: DirectiveTerms, sinceMs: number, tagOf: Tagger): Gap[] {
  const conditions = rules
    .filter(({ effect, actions }) => active && effect === 'deny' && actions.includes('collect'))
    .flatMap(({ labels, filters }) => (labels ? [labels, ...filters] : filters))
  const tags = new Set(conditions.flatMap((each) => each.tags.map(toHex)))
  const isRefusedTopic = (topic: Sensitivity): boolean =>
    tags.has(toHex(tagOf(topicFacets([topic])[0]!)))
  const levelsOfTopics = (Object.keys(LEVEL_BY_SENSITIVITY) as Sensitivity[])
    .filter(isRefusedTopic)
    .map((each): Confidentiality => LEVEL_BY_SENSITIVITY[each])
  const namedLevels = conditions.flatMap(({ levels }) => levels)
  return [...levelsOfTopics, ...namedLevels]
    .map((confidentiality) => packLevel({ confidentiality, sensitivities: [] }))
    .filter(isAboveNormal)
    .map((level) => ({ sinceMs, types: REASON_TYPES, level }))
}

/** Lists the gaps that erased records have left. */
export function gapsOfErasures(log: ChartLog, tagOf: Tagger): Gap[] {
  return [...erasedEntries(log, tagOf).entries].map((entry) => ({
    sinceMs: findRemovalTimeMs(log, recordIdOf(log.chart, entry)) ?? 0,
    types: REASON_TYPES.filter((type) => hasTag(entry, tagOf(typed(type)))),
    level: packedLevelOf(entry, undefined),
    hasFingerprints: hasTag(entry, fingerprintTag(fingerprintKeyOf({ tagOf }), HAS_FINGERPRINTS)),
  }))
}

export interface NamedLevel {
  readonly name: string
  readonly level: number
}

export interface GuessParts {
  readonly chart: CurrentChart
  readonly gaps: readonly Gap[]
  /** Whether none of the patient's records, in any state, has this name. */
  readonly isDangling: (name: string) => boolean
}

/**
 * Guesses a packed level for each dangling name that the resource cites: the highest among the gaps
 * of that type during which a version of the resource was stored.
 */
export async function guessLevels(
  { chart, gaps, isDangling }: GuessParts,
  { keys, cites }: RememberedResource,
): Promise<NamedLevel[]> {
  const entry = keys.flatMap((key) => chart.stored.byKey(key)?.packed ?? []).at(-1)
  // Only a live record needs a guess, and only if its importer did not keep the levels itself.
  if (entry?.state !== 'live' || cites.includes(KEEPS_REMNANTS)) return []
  // A later version may only repeat a reference that was stored during a gap, so all versions
  // count.
  const storedTimes = entry.history.map(({ position }) =>
    Number(chart.stored.log.rows[position]!.timeMs),
  )
  const gapsWhenStored = gaps.filter(({ sinceMs, untilMs = Infinity }) =>
    storedTimes.some((storedMs) => sinceMs <= storedMs && storedMs <= untilMs),
  )
  if (gapsWhenStored.length === 0) return []
  const danglingNames = cites.filter((name) => qualifierOf(name) === '' && isDangling(name))
  // The record is opened only if some name does not show its type.
  const [opened] = danglingNames.every(typeIn) ? [] : await chart.read([entry])
  const impliedTypeByName = impliedTypes(opened?.resource ?? {})
  return danglingNames.flatMap((name) => {
    const type = typeIn(name) ?? impliedTypeByName.get(name)
    if (type === undefined) return []
    const isByIdentifier = name.includes('?')
    const level = gapsWhenStored
      .filter(({ types }) => types.includes(type))
      .filter(({ hasFingerprints }) => !(hasFingerprints && isByIdentifier))
      .reduce((highestLevel, gap) => highestLevel | gap.level, 0)
    // A level of 0 means that no gap fits, so there is no guess.
    return level === 0 ? [] : [{ name, level }]
  })
}

/** Reads the type from a name such as `Condition/1` or `Condition?identifier=…`. */
const typeIn = (name: string): string | undefined => /^(\w+)[/?]/.exec(name)?.[1]

/**
 * Maps the resource's references to the types that their elements imply. A UUID or an identifier
 * has no type itself, so only its element shows whether it means a visit or, say, an author.
 */
function impliedTypes(resource: JsonObject): Map<string, string> {
  const types = new Map<string, string>()
  for (const link of linksOf(resource)) {
    const type = TYPE_BY_ELEMENT.get(link.member)
    if (type === undefined) continue
    // A Communication cites each name without a qualifier, so the link is read as part of one.
    const note = { resourceType: 'Communication', resource: {}, reference: '', key: '' }
    const { cites } = findCitations({ ...note, id: undefined, links: [link] }, () => undefined)
    for (const name of cites.keys()) types.set(name, type)
  }
  return types
}
