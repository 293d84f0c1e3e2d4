/** Merges a version into a record, field by field. Each field keeps the stamp of its writer. */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { asObject, valuesAt } from '../fhir/json.ts'
import { STANDING } from './claims.ts'
import { clearDosage, shareDosage } from './dosage.ts'
import { isValue, msOf, numberOf, typeOf, valueOf } from './elements.ts'
import { verificationCode } from './entries.ts'
import { replacesEventTime } from './event-time.ts'
import {
  fieldOf,
  isPlaceholder,
  joinFields,
  splitFields,
  type Fields,
  type FieldVersions,
} from './fields.ts'
import { sharePressures } from './halves.ts'
import { originOf } from './keys.ts'
import { decideOwnership, type Ruling } from './owners.ts'
import { stateOf, withState, type Stamp, type State } from './state.ts'
import { compareStamps, newest, RANK, rankOf, type Version } from './versions.ts'
import type { Resource } from './view.ts'
import { inferVisitFacts, settleVisit } from './visits.ts'

/** A snapshot writes this, which stands for every field that it does not name. */
export const ALL_FIELDS = '*'

/** The state of a record, or what can be told without one. `recorded` is its source's time. */
export function inferState(resource: Resource, recorded = textAt(resource, 'issued')): State {
  const known = stateOf(resource)
  if (known !== undefined) return known
  const sent = msOf(textAt(resource, 'meta.lastUpdated'))
  const stamp = { rank: rankOf(resource), recorded: msOf(recorded), sent, isInferred: true }
  const isVisit = typeOf(resource) === 'Encounter' && originOf(resource) === 'message'
  const facts = isVisit ? inferVisitFacts(resource) : undefined
  const names = [...splitFields({ ...resource, facts })].flatMap(([name, field]) =>
    isPlaceholder(field) ? [] : name,
  )
  const cancelled = stamp.rank === RANK.void ? stamp : undefined
  return { written: [[stamp, names]], facts, cancelled, isInherited: true }
}

/** Returns the stamp of the version that last wrote a field. */
export const lastWriterStamp = (resource: Resource, field: string): Stamp | undefined =>
  inferState(resource).written?.find(([, names]) => names.includes(field))?.[0]

/** A merge in progress: both versions, and the stamp of each stored field's last writer. */
interface Merge extends FieldVersions {
  readonly stamps: Stamps
}
type Stamps = ReadonlyMap<string, Stamp>

/** Tells whether the incoming version may overwrite a field. */
type Wins = (field: string, stamps: Stamps) => boolean

/**
 * Returns the next version of a record. A field is overwritten if the incoming version outranks its
 * last writer, and is kept if the version omits it. So an outdated version only fills gaps.
 */
export function mergeVersion(stored: Resource | undefined, version: Version): Resource {
  const { resource, stamp, hints = {} } = version
  const before = stored ? inferState(stored) : {}
  const stamps = new Map(before.written?.flatMap(([at, names]) => names.map((name) => [name, at])))
  const { claims, standing, settle } = decideOwnership(stored, before, version)
  const { isLatest, wins } = rankAgainstWriters(stamp, stamps, standing)
  const merge: Merge = {
    stored: splitFields({ ...stored, facts: before.facts }),
    incoming: splitFields({ ...resource, facts: hints.facts }),
    stamps,
  }

  const cleared = findClearedFields(merge, version)
  const completed = completeVersions(merge, version, cleared, wins)
  const consistent = dropDescriptionsOfLosingValue(completed, wins)
  const chosen = chooseFields(consistent, version, cleared, wins)

  const { facts, ...body } = joinFields(chosen.fields)
  const merged = settle({ ...mergeIdentity(stored, resource), ...body })
  const cancellations = [
    before.cancelled,
    hints.cancels ? { ...stamp, rank: RANK.void } : undefined,
  ]
  return withState(facts ? settleVisit(merged, facts as Resource) : merged, {
    ...version.state,
    ...before,
    ...(isLatest && version.state),
    written: groupByWriter(chosen.stamps),
    facts: facts as State['facts'],
    claims,
    cancelled: newest(cancellations.filter((each) => each && standing(each) === STANDING.owner)),
  })
}

/**
 * Compares a version with a record's writers: by the senders' standing, then by `compareStamps`.
 */
function rankAgainstWriters(
  stamp: Stamp,
  writers: Stamps,
  standing: Ruling['standing'],
): { isLatest: boolean; wins: Wins } {
  const lastStatus = writers.get('status')
  const lastSnapshot = writers.get(ALL_FIELDS)
  const outranks = (other: Stamp): boolean =>
    (standing(stamp) - standing(other) || compareStamps(stamp, other)) >= 0
  const isLatest = lastStatus === undefined || outranks(lastStatus)
  const followsCancellation = isLatest && lastStatus?.rank === RANK.void
  const wins: Wins = (name, stamps) => {
    const writer = stamps.get(name) ?? (name.startsWith('facts.') ? undefined : lastSnapshot)
    return !writer || outranks(writer) || followsCancellation
  }
  return { isLatest, wins }
}

/** Lists the fields that the version removes. A snapshot removes all that it omits. */
function findClearedFields({ stored, incoming, stamps }: Merge, version: Version): Set<string> {
  const sentEmpty = (version.hints?.cleared ?? []).map(fieldOf)
  const cleared = new Set([...sentEmpty, ...impliedClearings(version)])
  if (!version.isSnapshot) return cleared
  // A mark may add a note later, and a resend must then leave the same state.
  for (const name of [ALL_FIELDS, 'note', ...stored.keys(), ...stamps.keys()])
    if (!incoming.has(name) && !name.startsWith('facts.')) cleared.add(name)
  return cleared
}

/** Completes both versions from each other, where one FHIR element holds several HL7 v2 fields. */
function completeVersions(
  merge: Merge,
  { resource, isSnapshot }: Version,
  cleared: ReadonlySet<string>,
  wins: Wins,
): Merge {
  const { stamps } = merge
  const withUnits = isSnapshot || cleared.has('unit') ? merge : shareUnit(merge)
  const { stored, incoming } = sharePressures(withUnits)
  const versions = {
    stored: clearDosage(stored, (part) => cleared.has(part) && wins('dosageInstruction', stamps)),
    incoming: clearDosage(incoming, (part) => stamps.has(part) && !wins(part, stamps)),
  }
  if (isSnapshot || originOf(resource) !== 'message') return { ...versions, stamps }
  return { ...shareDosage(versions), stamps }
}

/** If the two values differ, removes the fields that describe the losing one, such as its flag. */
function dropDescriptionsOfLosingValue(merge: Merge, wins: Wins): Merge {
  const names = tiedToValue(merge.stored, merge.incoming)
  if (names.length === 0) return merge
  if (!wins('value', merge.stamps)) return { ...merge, incoming: without(merge.incoming, names) }
  const outdated = names.filter((name) => merge.stored.has(name) && wins(name, merge.stamps))
  return {
    ...merge,
    stored: without(merge.stored, outdated),
    stamps: without(merge.stamps, outdated),
  }
}

const without = <T>(byField: ReadonlyMap<string, T>, names: readonly string[]): Map<string, T> =>
  new Map([...byField].filter(([name]) => !names.includes(name)))

/** Takes each field from the version that wins it, and notes its writer. */
function chooseFields(
  merge: Merge,
  { stamp, hints = {} }: Version,
  cleared: ReadonlySet<string>,
  wins: Wins,
): { fields: Fields; stamps: Stamps } {
  const fields = new Map(merge.stored)
  const stamps = new Map(merge.stamps)
  const defaults = hints.defaults?.map(fieldOf)
  for (const name of new Set([...merge.incoming.keys(), ...cleared])) {
    const field = merge.incoming.get(name)
    const isDefault = defaults?.includes(name) || (field && isPlaceholder(field))
    if (field && isDefault && !cleared.has(name)) {
      // A default only fills a gap, and leaves no stamp.
      const own = fields.get(name)
      const isGap = !own || isPlaceholder(own) || replacesEventTime(field, own)
      if (!stamps.has(name) && isGap) fields.set(name, field)
    } else if (wins(name, stamps)) {
      if (field) fields.set(name, field)
      else if (!isAffirmed(fields.get(name))) fields.delete(name)
      stamps.set(name, stamp)
    } else if (field && isAffirmed(field) && !fields.has(name)) fields.set(name, field)
  }
  return { fields, stamps }
}

function groupByWriter(stamps: Stamps): State['written'] {
  const byStamp = groupBy([...stamps.keys()].sort(), (name) => {
    const { rank, occurred, recorded, sent, by, role } = stamps.get(name)!
    return [rank, occurred, recorded, sent, by, role].join()
  })
  return [...byStamp.values()].map((names) => [stamps.get(names[0]!)!, names])
}

/** Lists the fields that a version removes just by leaving them out. */
function impliedClearings({ resource, stamp, hints }: Version): string[] {
  // A normal result has no flag, so a correction can remove one only by leaving it out.
  if ((stamp.rank === RANK.corrected && valueOf(resource)) || hints?.cleared?.includes('value'))
    return ['interpretation', 'note']
  // FHIR allows no clinical status beside this one.
  if (verificationCode(resource) === 'entered-in-error') return ['status']
  if (!/^(?:Condition|AllergyIntolerance)$/.test(typeOf(resource))) return []
  if (hints?.defaults?.includes('clinicalStatus')) return []
  // To list it says that it is neither deleted nor refuted. Another verdict stays.
  return ['verificationStatus']
}

const isAffirmed = (from: unknown): boolean => /confirmed|provisional/.test(verificationCode(from))

/** The fields that describe one value, and must not be shown beside another. */
function tiedToValue(stored: Fields, given: Fields): string[] {
  const a = stored.get('value') ?? {}
  const b = given.get('value') ?? {}
  if (!valueOf(a) || !valueOf(b) || valueOf(a) === valueOf(b)) return []
  const scale = (of: Resource): string =>
    Object.keys(of).find(isValue) + textAt(of, 'valueQuantity.unit')
  return ['interpretation', 'note', ...(scale(a) === scale(b) ? [] : ['referenceRange'])]
}

/**
 * Gives a quantity without a unit that of the other version. In HL7 v2, an absent unit is
 * unchanged.
 */
function shareUnit({ stored, incoming }: FieldVersions): FieldVersions {
  return { stored: withUnitFrom(stored, incoming), incoming: withUnitFrom(incoming, stored) }
}

function withUnitFrom(fields: Fields, source: Fields): Fields {
  const own = asObject(fields.get('value')?.['valueQuantity'])
  const { unit, system, code, extension } = asObject(source.get('value')?.['valueQuantity']) ?? {}
  if (!unit || !own || own['unit']) return fields
  const valueQuantity = {
    ...own,
    unit,
    ...(code !== undefined && { system, code }),
    ...(extension !== undefined && { extension }),
  }
  return new Map(fields).set('value', { ...fields.get('value'), valueQuantity })
}

/** Merges the identifiers and security labels, which only accumulate, under the record's id. */
function mergeIdentity(stored: Resource | undefined, incoming: Resource): Resource {
  const all = (path: string): unknown[] =>
    [stored, incoming].flatMap((each) => valuesAt(each, path))
  const union = (path: string, keyOf: (item: unknown) => string): unknown[] =>
    [...groupBy(all(path), keyOf).values()].map(
      (same) => same.find((each) => textAt(each, 'use') === 'old') ?? same[0],
    )
  const security = union('meta.security', (each) => JSON.stringify(each))
  const identifier = union('identifier', numberOf)
  const [lastUpdated] = all('meta.lastUpdated')
    .map(String)
    .sort((a, b) => Date.parse(b) - Date.parse(a))
  const { resourceType, id, meta } = stored ?? incoming
  return {
    resourceType,
    id,
    meta: {
      ...asObject(meta),
      ...(lastUpdated && { lastUpdated }),
      ...(security.length > 0 && { security }),
    },
    ...(identifier.length > 0 && { identifier }),
  }
}
