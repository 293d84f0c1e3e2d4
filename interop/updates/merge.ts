/**
 * Merges a version into a record, field by field.
 *
 * A stamp has a version's status, times and sender. The record's state keeps, for each field, the
 * stamp of the version that last wrote it. A snapshot is a version from a sender that always sends
 * the whole record. A visit's facts are what has happened to it, such as a discharge. They are
 * merged like fields, and kept in the state.
 */
import { textAt } from '../../clinical/json.ts'
import { asObject, valuesAt } from '../fhir/json.ts'
import { AUTHORITY } from './claims.ts'
import { withoutClearedDosageParts, fillDosageGaps } from './dosage.ts'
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
import { decideOwnership, type Ownership } from './owners.ts'
import { stateOf, withState, type Stamp, type State } from './state.ts'
import { compareStamps, newest, RANK, rankOf, type Version } from './versions.ts'
import type { Resource } from './view.ts'
import { inferVisitFacts, deriveVisit } from './visits.ts'

/** A snapshot writes this, which stands for every field that it does not name. */
export const ALL_FIELDS = '*'

/** The state of a record, or what can be told without one. `recorded` is its source's time. */
export function inferState(resource: Resource, recorded = textAt(resource, 'issued')): State {
  const state = stateOf(resource)
  if (state !== undefined) return state
  const sent = msOf(textAt(resource, 'meta.lastUpdated'))
  const stamp = { rank: rankOf(resource), recorded: msOf(recorded), sent, isInferred: true }
  const isVisit = typeOf(resource) === 'Encounter' && originOf(resource) === 'message'
  const facts = isVisit ? inferVisitFacts(resource) : undefined
  const statedFields = [...splitFields({ ...resource, facts })]
    .filter(([, field]) => !isPlaceholder(field))
    .map(([name]) => name)
  const cancelled = stamp.rank === RANK.void ? stamp : undefined
  return { written: [[stamp, statedFields]], facts, cancelled, isInherited: true }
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
type MayOverwrite = (field: string, stamps: Stamps) => boolean

/**
 * Returns the next version of a record. A field is overwritten if the incoming version outranks its
 * last writer, and is kept if the version omits it. So an outdated version only fills gaps.
 */
export function mergeVersion(stored: Resource | undefined, version: Version): Resource {
  if (stored && version.isOverruled) return stored
  if (stored && version.startsAfresh)
    return mergeVersion(emptied(stored), { ...version, startsAfresh: false })
  const { resource, stamp, hints = {} } = version
  const storedState = stored ? inferState(stored) : {}
  const stamps = stampsByField(storedState)
  // `claims` are what each sender has said, and `derive` sets the elements that those decide.
  const { claims, standing: authorityOf, derive } = decideOwnership(stored, storedState, version)
  const { isLatest, mayOverwrite } = rankAgainstWriters(stamp, stamps, authorityOf)
  const merge: Merge = {
    stored: splitFields({ ...stored, facts: storedState.facts }),
    incoming: splitFields({ ...resource, facts: hints.facts }),
    stamps,
  }

  const clearedFields = findClearedFields(merge, version)
  const completed = completeVersions(merge, version, clearedFields, mayOverwrite)
  const consistent = dropDescriptionsOfLosingValue(completed, mayOverwrite)
  const chosen = chooseFields(consistent, version, clearedFields, mayOverwrite)

  const { facts, ...body } = joinFields(chosen.fields)
  const merged = derive({ ...mergeIdentity(stored, resource), ...body })
  // As with the fields, an outdated version only fills gaps in the state.
  const state = isLatest
    ? { ...storedState, ...version.state }
    : { ...version.state, ...storedState }
  return withState(facts ? deriveVisit(merged, facts as Resource) : merged, {
    ...state,
    written: groupByWriter(chosen.stamps),
    facts: facts as State['facts'],
    claims,
    cancelled: lastCancellationByOwner(storedState, version, authorityOf),
  })
}

/** Reduces a record to its identity, its account and what tells its owner. */
function emptied(stored: Resource): Resource {
  const { resourceType, id, meta, identifier, subject } = stored
  const { claims, rival } = inferState(stored)
  return withState({ resourceType, id, meta, identifier, subject }, { claims, rival })
}

/** Maps each field to the stamp of its last writer. This is the inverse of `groupByWriter`. */
function stampsByField({ written: fieldsByStamp = [] }: State): Stamps {
  return new Map(fieldsByStamp.flatMap(([stamp, names]) => names.map((name) => [name, stamp])))
}

/** Returns the newer of the stored cancellation and the version's. Only the owner's count. */
function lastCancellationByOwner(
  storedState: State,
  { stamp, hints }: Version,
  authorityOf: Ownership['standing'],
): Stamp | undefined {
  const cancellations = storedState.cancelled ? [storedState.cancelled] : []
  if (hints?.cancels) cancellations.push({ ...stamp, rank: RANK.void })
  return newest(cancellations.filter((each) => authorityOf(each) === AUTHORITY.owner))
}

/**
 * Compares a version with a record's writers: by the senders' authority, then by `compareStamps`.
 * Returns whether it outranks the last writer of the status, and a test for each field.
 */
function rankAgainstWriters(
  stamp: Stamp,
  writers: Stamps,
  authorityOf: Ownership['standing'],
): { isLatest: boolean; mayOverwrite: MayOverwrite } {
  const lastStatus = writers.get('status')
  const lastSnapshot = writers.get(ALL_FIELDS)
  const outranks = (other: Stamp): boolean => {
    const byAuthority = authorityOf(stamp) - authorityOf(other)
    return byAuthority === 0 ? compareStamps(stamp, other) >= 0 : byAuthority > 0
  }
  const isLatest = lastStatus === undefined || outranks(lastStatus)
  // A version that is issued after a cancellation starts afresh, and so wins every field.
  const followsCancellation = isLatest && lastStatus?.rank === RANK.void
  const mayOverwrite: MayOverwrite = (name, stamps) => {
    // A snapshot has also written, as empty, each field that it omitted.
    const implicitWriter = isVisitFact(name) ? undefined : lastSnapshot
    const writer = stamps.get(name) ?? implicitWriter
    return !writer || outranks(writer) || followsCancellation
  }
  return { isLatest, mayOverwrite }
}

/** Whether a field says what has happened to a visit. No snapshot repeats or removes those. */
const isVisitFact = (field: string): boolean => field.startsWith('facts.')

/** Lists the fields that the version removes. A snapshot removes all that it omits. */
function findClearedFields({ stored, incoming, stamps }: Merge, version: Version): Set<string> {
  const sentEmpty = (version.hints?.cleared ?? []).map(fieldOf)
  const clearedFields = new Set([...sentEmpty, ...impliedClearings(version)])
  if (!version.isSnapshot) return clearedFields
  // A possible duplicate gets a note later. A resend must leave the same state, so `note` is
  // listed.
  for (const name of [ALL_FIELDS, 'note', ...stored.keys(), ...stamps.keys()])
    if (!incoming.has(name) && !isVisitFact(name)) clearedFields.add(name)
  return clearedFields
}

/** Completes both versions from each other, where one FHIR element holds several HL7 v2 fields. */
function completeVersions(
  merge: Merge,
  { resource, isSnapshot }: Version,
  clearedFields: ReadonlySet<string>,
  mayOverwrite: MayOverwrite,
): Merge {
  const { stamps } = merge
  const withUnits = isSnapshot || clearedFields.has('unit') ? merge : shareUnit(merge)
  const { stored, incoming } = sharePressures(withUnits)
  // A cleared part of a dosage is removed from the older version, so that sharing cannot restore
  // it.
  const versions = {
    stored: withoutClearedDosageParts(
      stored,
      (part) => clearedFields.has(part) && mayOverwrite('dosageInstruction', stamps),
    ),
    incoming: withoutClearedDosageParts(
      incoming,
      (part) => stamps.has(part) && !mayOverwrite(part, stamps),
    ),
  }
  if (isSnapshot || originOf(resource) !== 'message') return { ...versions, stamps }
  return { ...fillDosageGaps(versions), stamps }
}

/** If the two values differ, removes the fields that describe the losing one, such as its flag. */
function dropDescriptionsOfLosingValue(merge: Merge, mayOverwrite: MayOverwrite): Merge {
  const names = tiedToValue(merge.stored, merge.incoming)
  if (names.length === 0) return merge
  if (!mayOverwrite('value', merge.stamps))
    return { ...merge, incoming: withoutFields(merge.incoming, names) }
  const outdated = names.filter(
    (name) => merge.stored.has(name) && mayOverwrite(name, merge.stamps),
  )
  return {
    ...merge,
    stored: withoutFields(merge.stored, outdated),
    stamps: withoutFields(merge.stamps, outdated),
  }
}

const withoutFields = <T>(
  byField: ReadonlyMap<string, T>,
  names: readonly string[],
): Map<string, T> => new Map([...byField].filter(([name]) => !names.includes(name)))

/** Takes each field from the version that wins it, and notes its writer. */
function chooseFields(
  merge: Merge,
  { stamp, hints = {} }: Version,
  clearedFields: ReadonlySet<string>,
  mayOverwrite: MayOverwrite,
): { fields: Fields; stamps: Stamps } {
  const fields = new Map(merge.stored)
  const stamps = new Map(merge.stamps)
  const defaults = (hints.defaults ?? []).map(fieldOf)
  for (const name of new Set([...merge.incoming.keys(), ...clearedFields])) {
    const field = merge.incoming.get(name)
    const isDefault = field !== undefined && (defaults.includes(name) || isPlaceholder(field))
    if (isDefault && !clearedFields.has(name)) {
      // A default only fills a gap, and leaves no stamp.
      if (!stamps.has(name) && fillsGap(field, fields.get(name))) fields.set(name, field)
    } else if (mayOverwrite(name, stamps)) {
      // The winner sets or clears the field, but clearing never removes a certainty.
      if (field) fields.set(name, field)
      else if (!statesCertainty(fields.get(name))) fields.delete(name)
      stamps.set(name, stamp)
    } else if (field && statesCertainty(field) && !fields.has(name)) {
      // The winner would not have removed this certainty, so it is kept although it comes late.
      fields.set(name, field)
    }
  }
  return { fields, stamps }
}

/** Whether the stored field is absent, a placeholder, or an event's time that this one replaces. */
const fillsGap = (field: Resource, stored: Resource | undefined): boolean =>
  !stored || isPlaceholder(stored) || replacesEventTime(field, stored)

/** Lists each distinct stamp with the fields that it wrote, which is how the state stores them. */
function groupByWriter(stamps: Stamps): State['written'] {
  const byStamp = Map.groupBy([...stamps.keys()].sort(), (name) => {
    const { rank, occurred, recorded, sent, by, role } = stamps.get(name)!
    return [rank, occurred, recorded, sent, by, role].join()
  })
  return [...byStamp.values()].map((names) => [stamps.get(names[0]!)!, names])
}

/** Lists the fields that a version removes just by leaving them out. */
function impliedClearings({ resource, stamp, hints }: Version): string[] {
  // A normal result has no flag, so a correction can remove one only by leaving it out.
  const correctsValue = stamp.rank === RANK.corrected && valueOf(resource) !== ''
  if (correctsValue || hints?.cleared?.includes('value')) return ['interpretation', 'note']
  // FHIR allows no clinical status beside this one, so that is removed.
  if (verificationCode(resource) === 'entered-in-error') return ['status']
  if (!/^(?:Condition|AllergyIntolerance)$/.test(typeOf(resource))) return []
  if (hints?.defaults?.includes('clinicalStatus')) return []
  // To list an entry says that it is neither deleted nor refuted. `chooseFields` keeps a certainty.
  return ['verificationStatus']
}

/** Whether a field holds a `verificationStatus` of confirmed, unconfirmed or provisional. */
const statesCertainty = (field: unknown): boolean =>
  /confirmed|provisional/.test(verificationCode(field))

/** If the versions have different values, lists the fields that describe only one of them. */
function tiedToValue(stored: Fields, incoming: Fields): string[] {
  const storedValue = stored.get('value') ?? {}
  const incomingValue = incoming.get('value') ?? {}
  if (
    !valueOf(storedValue) ||
    !valueOf(incomingValue) ||
    valueOf(storedValue) === valueOf(incomingValue)
  )
    return []
  // A reference range stays valid as long as the value keeps its type and its unit.
  const typeAndUnit = (value: Resource): string =>
    Object.keys(value).find(isValue) + textAt(value, 'valueQuantity.unit')
  if (typeAndUnit(storedValue) === typeAndUnit(incomingValue)) return ['interpretation', 'note']
  return ['interpretation', 'note', 'referenceRange']
}

/**
 * Gives a quantity without a unit that of the other version. In HL7 v2, an absent unit is
 * unchanged.
 */
function shareUnit({ stored, incoming }: FieldVersions): FieldVersions {
  return { stored: withUnitFrom(stored, incoming), incoming: withUnitFrom(incoming, stored) }
}

function withUnitFrom(fields: Fields, source: Fields): Fields {
  const quantity = asObject(fields.get('value')?.['valueQuantity'])
  const { unit, system, code, extension } = asObject(source.get('value')?.['valueQuantity']) ?? {}
  if (!unit || !quantity || quantity['unit']) return fields
  const valueQuantity = {
    ...quantity,
    unit,
    ...(code !== undefined && { system, code }),
    ...(extension !== undefined && { extension }),
  }
  return new Map(fields).set('value', { ...fields.get('value'), valueQuantity })
}

/** Merges the identifiers and security labels, which only accumulate, under the record's id. */
function mergeIdentity(stored: Resource | undefined, incoming: Resource): Resource {
  const valuesOfBoth = (path: string): unknown[] =>
    [stored, incoming].flatMap((each) => valuesAt(each, path))
  const union = (path: string, keyOf: (item: unknown) => string): unknown[] =>
    [...Map.groupBy(valuesOfBoth(path), keyOf).values()].map(preferRetired)
  const security = union('meta.security', (each) => JSON.stringify(each))
  const identifier = union('identifier', numberOf)
  const [lastUpdated] = valuesOfBoth('meta.lastUpdated')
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

/** Chooses among the copies of one identifier or label. An identifier once retired stays so. */
function preferRetired(copies: readonly unknown[]): unknown {
  const retiredCopy = copies.find((each) => textAt(each, 'use') === 'old')
  return retiredCopy ?? copies[0]
}
