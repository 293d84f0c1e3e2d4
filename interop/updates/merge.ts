/** Merges a version into a record, field by field. Each field keeps the stamp of its writer. */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { asObject, valuesAt } from '../fhir/json.ts'
import { clearDosage, shareDosage } from './dosage.ts'
import { isValue, msOf, numberOf, typeOf, valueOf } from './elements.ts'
import { verdictOf } from './entries.ts'
import { replacesEventTime } from './event-time.ts'
import { fieldOf, isPlaceholder, join, split, type Fields } from './fields.ts'
import { originOf } from './keys.ts'
import { rulingOn } from './owners.ts'
import { shareHalves } from './halves.ts'
import { stateOf, withState, type Stamp, type State } from './state.ts'
import { compareStamps, newest, RANK, rankOf, type Version } from './versions.ts'
import type { Resource } from './view.ts'
import { factsOf, settleVisit } from './visits.ts'

/** A snapshot writes this, which stands for every field that it does not name. */
export const ALL_FIELDS = '*'

/** The state of a record, or what can be told without one. `recorded` is its source's time. */
export function inferState(resource: Resource, recorded = textAt(resource, 'issued')): State {
  const known = stateOf(resource)
  if (known !== undefined) return known
  const sent = msOf(textAt(resource, 'meta.lastUpdated'))
  const stamp = { rank: rankOf(resource), recorded: msOf(recorded), sent, isInferred: true }
  const isVisit = typeOf(resource) === 'Encounter' && originOf(resource) === 'message'
  const facts = isVisit ? factsOf(resource) : undefined
  const names = [...split({ ...resource, facts })].flatMap(([name, field]) =>
    isPlaceholder(field) ? [] : name,
  )
  const cancelled = stamp.rank === RANK.void ? stamp : undefined
  return { written: [[stamp, names]], facts, cancelled, isInherited: true }
}

export const stampOf = (resource: Resource, field: string): Stamp | undefined =>
  inferState(resource).written?.find(([, names]) => names.includes(field))?.[0]

export function mergeVersion(stored: Resource | undefined, version: Version): Resource {
  const { resource, stamp, hints = {}, isSnapshot = false } = version
  const before = stored ? inferState(stored) : {}
  const stamps = new Map(before.written?.flatMap(([at, names]) => names.map((name) => [name, at])))
  const fields = split({ ...stored, facts: before.facts })
  const given = split({ ...resource, facts: hints.facts })
  const last = stamps.get('status')
  const floor = stamps.get(ALL_FIELDS)
  const { claims, standing, settle } = rulingOn(stored, before, version)
  const outranks = (other: Stamp): boolean =>
    (standing(stamp) - standing(other) || compareStamps(stamp, other)) >= 0
  const isLatest = last === undefined || outranks(last)
  const wins = (name: string): boolean => {
    const other = stamps.get(name) ?? (name.startsWith('facts.') ? undefined : floor)
    return !other || outranks(other) || (isLatest && last?.rank === RANK.void)
  }
  const cleared = new Set([...(hints.cleared ?? []).map(fieldOf), ...impliedClearings(version)])
  if (isSnapshot) {
    // A mark may add a note later, and a resend must then leave the same state.
    for (const name of [ALL_FIELDS, 'note', ...fields.keys(), ...stamps.keys()])
      if (!given.has(name) && !name.startsWith('facts.')) cleared.add(name)
  }
  if (!isSnapshot && !cleared.has('unit')) shareUnit(fields, given)
  shareHalves(fields, given)
  clearDosage(fields, (part) => cleared.has(part) && wins('dosageInstruction'))
  clearDosage(given, (part) => stamps.has(part) && !wins(part))
  if (!isSnapshot && originOf(resource) === 'message') shareDosage(fields, given)
  for (const name of tiedToValue(fields, given)) {
    if (!wins('value')) given.delete(name)
    else if (wins(name) && fields.delete(name)) stamps.delete(name)
  }
  const defaults = hints.defaults?.map(fieldOf)
  for (const name of new Set([...given.keys(), ...cleared])) {
    const field = given.get(name)
    const isDefault = defaults?.includes(name) || (field && isPlaceholder(field))
    if (field && isDefault && !cleared.has(name)) {
      const own = fields.get(name)
      const isGap = !own || isPlaceholder(own) || replacesEventTime(field, own)
      if (!stamps.has(name) && isGap) fields.set(name, field)
    } else if (wins(name)) {
      if (field) fields.set(name, field)
      else if (!isAffirmed(fields.get(name))) fields.delete(name)
      stamps.set(name, stamp)
    } else if (field && isAffirmed(field) && !fields.has(name)) fields.set(name, field)
  }
  const { facts, ...body } = join(fields)
  const merged = settle({ ...headOf(stored, resource), ...body })
  const byStamp = groupBy([...stamps.keys()].sort(), (name) => {
    const { rank, occurred, recorded, sent, by, role } = stamps.get(name)!
    return [rank, occurred, recorded, sent, by, role].join()
  })
  const cancellations = [
    before.cancelled,
    hints.cancels ? { ...stamp, rank: RANK.void } : undefined,
  ]
  return withState(facts ? settleVisit(merged, facts as Resource) : merged, {
    ...version.state,
    ...before,
    ...(isLatest && version.state),
    written: [...byStamp.values()].map((names) => [stamps.get(names[0]!)!, names]),
    facts: facts as State['facts'],
    claims,
    cancelled: newest(cancellations.filter((each) => each && standing(each) === 0)),
  })
}

/** Where an absent field does say something. */
function impliedClearings({ resource, stamp, hints }: Version): string[] {
  // A normal result has no flag, so a correction can remove one only by leaving it out.
  if ((stamp.rank === RANK.corrected && valueOf(resource)) || hints?.cleared?.includes('value'))
    return ['interpretation', 'note']
  // FHIR allows no clinical status beside this one.
  if (verdictOf(resource) === 'entered-in-error') return ['status']
  if (!/^(?:Condition|AllergyIntolerance)$/.test(typeOf(resource))) return []
  if (hints?.defaults?.includes('clinicalStatus')) return []
  // To list it says that it is neither deleted nor refuted. Another verdict stays.
  return ['verificationStatus']
}

const isAffirmed = (from: unknown): boolean => /confirmed|provisional/.test(verdictOf(from))

/** The fields that describe one value, and must not be shown beside another. */
function tiedToValue(stored: Fields, given: Fields): string[] {
  const a = stored.get('value') ?? {}
  const b = given.get('value') ?? {}
  if (!valueOf(a) || !valueOf(b) || valueOf(a) === valueOf(b)) return []
  const scale = (of: Resource): string =>
    Object.keys(of).find(isValue) + textAt(of, 'valueQuantity.unit')
  return ['interpretation', 'note', ...(scale(a) === scale(b) ? [] : ['referenceRange'])]
}

/** The unit is a field of its own in HL7 v2, so an absent one is unchanged. */
function shareUnit(...versions: Fields[]): void {
  const quantities = versions.map((each) => asObject(each.get('value')?.['valueQuantity']))
  const { unit, system, code, extension } = quantities.find((each) => each?.['unit']) ?? {}
  quantities.forEach((own, at) => {
    if (!unit || !own || own['unit']) return
    const valueQuantity = {
      ...own,
      unit,
      ...(code !== undefined && { system, code }),
      ...(extension !== undefined && { extension }),
    }
    versions[at]!.set('value', { ...versions[at]!.get('value'), valueQuantity })
  })
}

/** The elements that only accumulate. */
function headOf(stored: Resource | undefined, incoming: Resource): Resource {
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
