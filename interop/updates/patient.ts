/**
 * Merges what a source says about a patient into the stored Patient, field by field. The
 * registration system leads: its values win over those of other departments. Between equals, the
 * newer value wins.
 */
import { isDeepStrictEqual as isEqual } from 'node:util'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { asList, asObject, asText, valuesAt, type JsonObject } from '../fhir/json.ts'
import { identifierKey, personOf } from '../fhir/person.ts'
import { identifiersOf } from '../fhir/search.ts'
import type { Fields } from './fields.ts'
import {
  diedIn,
  isDead,
  isFromNonRegistrar,
  isRegistrar,
  readStamps,
  STAMP_URI,
  trackReplaced,
  valueKey,
  visitOfDeath,
  wasRevived,
  withRegistrar,
  writeStamps,
  type FieldStamp,
  type FieldStamps,
} from './patient-stamps.ts'
import { digestOf } from './state.ts'

export interface PatientSource {
  /** The source is the registration system. */
  readonly leads?: boolean
  /** When the source recorded these details. The default is `meta.lastUpdated`. */
  readonly time?: string | undefined
  /**
   * The message is sent to update the person. If it changes nothing, it may have overtaken what it
   * undoes.
   */
  readonly announcesChange?: boolean
  /** Tells the senders of ADT apart. */
  readonly sender?: string
  /** Only registration sends such an event. Any department may send an A08. */
  readonly registers?: boolean
  /** The number of the visit that it ends, and of the one whose discharge it cancels. */
  readonly discharges?: string | undefined
  readonly readmits?: string | undefined
  /** The fields that were sent as `""`. */
  readonly cleared?: readonly string[]
  /** An update leads, and drops the fields that it omits unless a message or document set them. */
  readonly fhir?: 'create' | 'update'
}

/** What the merge of each field needs to know. */
interface Merge {
  readonly stored: JsonObject | undefined
  readonly source: PatientSource
  /** The source has the authority of registration for this patient. */
  readonly leads: boolean
  /** A digest of the sender. */
  readonly by: string | undefined
  /** When the source recorded the details, or 0 if that is unknown. */
  readonly atMs: number
  readonly before: Fields
  readonly sent: Fields
  readonly cleared: readonly string[]
}

interface MergedField {
  readonly value: JsonObject | undefined
  readonly stamp: FieldStamp | undefined
  /** This field alone is a reason to store a new version. */
  readonly isChanged: boolean
}

/** Returns the next version of the Patient, or `stored` itself if nothing changes. */
export function mergePatient(
  stored: JsonObject | undefined,
  incoming: JsonObject,
  source: PatientSource = {},
): JsonObject {
  const merge = prepareMerge(stored, incoming, source)
  const { fields, stamps, isChanged } = mergeFields(merge)

  const isFhirUpdate = source.fhir === 'update'
  const oldMeta = asObject(stored?.['meta'])
  const newMeta = asObject(incoming['meta'])
  const labels =
    isFhirUpdate && stamps.size === 0
      ? asList(newMeta?.['security'])
      : unite(oldMeta?.['security'], newMeta?.['security'])
  const isCurrent = merge.leads && (source.fhir !== undefined || merge.atMs >= updatedMs(stored))
  const lists = {
    identifier: mergeIdentifiers(stored, incoming, isCurrent),
    link: unite(isFhirUpdate ? [] : stored?.['link'], incoming['link']),
  }
  const changesLabels = !isEqual(labels, asList(oldMeta?.['security']))
  const changesLists = Object.entries(lists).some(
    ([name, list]) => !isEqual(list, asList(stored?.[name])),
  )
  const changesTags =
    isFhirUpdate && ['tag', 'profile'].some((name) => !isEqual(oldMeta?.[name], newMeta?.[name]))
  if (stored && !isChanged && !changesLabels && !changesLists && !changesTags) return stored

  const meta = mergeMeta(merge, incoming, labels, stamps)
  const joinList = (element: string, names: readonly string[]): unknown =>
    names.every((name) => isEqual(fields.get(name), merge.sent.get(name)))
      ? incoming[element]
      : names.flatMap((name) => valuesAt(fields.get(name), element))
  return withoutEmpty({
    // This keeps the sender's order of elements.
    ...Object.fromEntries(Object.keys(incoming).map((key) => [key, undefined])),
    resourceType: 'Patient',
    id: stored?.['id'] ?? incoming['id'],
    meta,
    ...lists,
    ...Object.fromEntries([...fields.values()].flatMap(Object.entries)),
    telecom: joinList('telecom', PHONES),
    extension: joinList('extension', EXTENSIONS),
  })
}

function prepareMerge(
  stored: JsonObject | undefined,
  incoming: JsonObject,
  source: PatientSource,
): Merge {
  const { fhir, readmits, cleared = [] } = source
  const revives = readmits !== undefined && diedIn(stored, readmits)
  return {
    stored,
    source,
    leads: (source.leads ?? fhir === 'update') && !isFromNonRegistrar(stored, source),
    by: source.sender && digestOf(source.sender),
    atMs: Date.parse(source.time ?? '') || updatedMs(incoming),
    before: splitPatient(stored),
    sent: splitPatient(incoming),
    cleared: revives ? [...cleared, 'deceased'] : cleared,
  }
}

function mergeFields(merge: Merge): { fields: Fields; stamps: FieldStamps; isChanged: boolean } {
  const { source, leads, by, before, sent, cleared } = merge
  const known = inferStamps(merge)
  const isNewRegistrar = leads && source.registers === true && !isRegistrar(known, by)
  const stamps = isNewRegistrar ? withRegistrar(known, by) : known
  const fields = new Map(before)
  let isChanged = isNewRegistrar
  for (const name of new Set([...sent.keys(), ...cleared, ...before.keys()])) {
    const field = mergeField(merge, name, stamps.get(name))
    if (field.value === undefined) fields.delete(name)
    else fields.set(name, field.value)
    if (field.stamp) stamps.set(name, field.stamp)
    if (field.isChanged) isChanged = true
  }
  return { fields, stamps, isChanged: isChanged || fields.size !== before.size }
}

function inferStamps({ stored, before, source: { fhir } }: Merge): Map<string, FieldStamp> {
  const stamps = readStamps(stored)
  // Earlier releases stored a message's Patient whole, under a UUID and with the message's time.
  if (!fhir && stamps.size === 0 && /^.{8}-.{4}-5.{3}-8/.test(String(stored?.['id'])))
    for (const name of before.keys()) stamps.set(name, { leads: true, atMs: updatedMs(stored) })
  return stamps
}

/** Decides one field. `stamp` tells who last set it. */
function mergeField(merge: Merge, name: string, stamp: FieldStamp | undefined): MergedField {
  const { stored, source, leads, by, atMs, before, sent, cleared } = merge
  const { fhir } = source
  const old = before.get(name)
  const kept = { value: old, stamp, isChanged: false }
  if (!sent.has(name) && !cleared.includes(name)) {
    const isDropped = fhir === 'update' && !stamp && name !== 'deceased'
    return isDropped ? { ...kept, value: undefined } : kept
  }
  const value = name === 'name' ? withFormerNames(sent.get(name), old) : sent.get(name)
  const isRepeat = isEqual(value, old)
  if (stamp?.leads && leads && stamp.by && by && by !== stamp.by && name !== 'deceased') {
    // A detail is the first sender's that stated it. Another's copy neither renews nor restores it.
    if (isRepeat && atMs < stamp.atMs)
      return { value: old, stamp: { leads, atMs, by }, isChanged: true }
    if (isRepeat || stamp.replaced?.includes(valueKey(value))) return kept
  }
  if (!leads && isDead(value) && wasRevived(stored)) return kept
  // A FHIR write leaves no stamp, and may have come from the registration system.
  const last = stamp ?? (old && { leads: !fhir, atMs: 0 })
  if (last && fhir !== 'update' && !mayOverwrite(merge, name, value, last)) return kept

  const lastMs = last?.atMs ?? 0
  const gainsAuthority = !fhir && leads && !last?.leads
  const isAnnounced = leads && source.announcesChange === true && atMs > lastMs
  // A field that is only repeated gets its new time if another field makes a version.
  const isChanged = !last || !isRepeat || gainsAuthority || isAnnounced
  if (fhir) return { value, stamp: stamp && { ...stamp, leads }, isChanged }
  const history = trackReplaced(stamp, by, old, value)
  const visit = isDead(value) ? visitOfDeath(source, old, stamp) : undefined
  return { value, stamp: { leads, atMs: atMs || lastMs, ...history, visit }, isChanged }
}

/** Whether a value replaces the one that `last` wrote. Any department may report a death. */
function mayOverwrite(
  { leads, atMs, before }: Merge,
  name: string,
  value: JsonObject | undefined,
  last: FieldStamp,
): boolean {
  const old = before.get(name)
  if (saysLess(value, old)) return false
  if (!leads && isDead(old) && !isDead(value)) return false
  const isNewer = atMs === 0 || atMs >= last.atMs
  const isDeath =
    name === 'deceased' && isDead(value) && !isEqual(value, old) && !old?.['deceasedDateTime']
  return leads === last.leads || isDeath ? isNewer : leads
}

function mergeMeta(
  { stored, source: { fhir } }: Merge,
  incoming: JsonObject,
  security: readonly unknown[],
  stamps: FieldStamps,
): JsonObject {
  const oldMeta = fhir === 'update' ? undefined : asObject(stored?.['meta'])
  const meta = { ...oldMeta, ...asObject(incoming['meta']) }
  if (!fhir && updatedMs(stored) > updatedMs(incoming))
    meta['lastUpdated'] = oldMeta!['lastUpdated']
  const others = [incoming, stored]
    .flatMap((each) => valuesAt(each, 'meta.extension'))
    .filter((each) => asObject(each)?.['url'] !== STAMP_URI)
  return withoutEmpty({
    ...meta,
    security,
    extension: [...unite([], others), ...writeStamps(stamps)],
  })
}

/** PID-13 and PID-14 are sent and cleared separately. */
const PHONES = ['telecom', 'workTelecom'] as const
/** A message that states a race leaves the other extensions as they are. */
const EXTENSIONS = ['race', 'ethnicity', 'extension'] as const

const classifyExtension = (extension: unknown): string =>
  /\/us-core-(race|ethnicity)$/.exec(String(asObject(extension)?.['url']))?.[1] ?? 'extension'

/** Groups the elements that change together, such as `birthDate` and `_birthDate`. */
function splitPatient(patient: JsonObject = {}): Map<string, JsonObject> {
  const fields = new Map<string, JsonObject>()
  for (const [key, value] of Object.entries(patient)) {
    if (/^(?:resourceType|id|meta|identifier|link|telecom|extension)$/.test(key)) continue
    const name = key.replace(/^_/, '').replace(/^(deceased|multipleBirth).*/, '$1')
    fields.set(name, { ...fields.get(name), [key]: value })
  }
  const phones = groupBy(asList(patient['telecom']), (each) =>
    asObject(each)?.['use'] === 'work' ? 'workTelecom' : 'telecom',
  )
  for (const [name, telecom] of phones) fields.set(name, { telecom })
  for (const [name, extension] of groupBy(asList(patient['extension']), classifyExtension))
    fields.set(name, { extension })
  return fields
}

const updatedMs = (patient: JsonObject | undefined): number =>
  Date.parse(String(valuesAt(patient, 'meta.lastUpdated')[0])) || 0

/**
 * Whether a value is vaguer than the old one: a death without its date, a year for a full birth
 * date, or an unknown sex.
 */
function saysLess(value: JsonObject = {}, old: JsonObject = {}): boolean {
  return (
    (value['deceasedBoolean'] === true && 'deceasedDateTime' in old) ||
    (value['gender'] === 'unknown' && 'gender' in old) ||
    asText(old['birthDate'])?.startsWith(`${asText(value['birthDate'])}-`) === true
  )
}

function withFormerNames(
  sent: JsonObject | undefined,
  old: JsonObject | undefined,
): JsonObject | undefined {
  const textOf = (name: unknown): string | undefined =>
    personOf({ name }).names[0]?.text.toLowerCase()
  const current = new Set(valuesAt(sent, 'name').map(textOf))
  const former = valuesAt(old, 'name')
    .filter((name) => !current.has(textOf(name)))
    .map(asObject)
    .map((name) =>
      /^(?:maiden|nickname)$/.test(String(name?.['use'])) ? name : { ...name, use: 'old' },
    )
  return former.length === 0 ? sent : { name: [...valuesAt(sent, 'name'), ...former] }
}

/**
 * Merges the identifiers. A retired number stays retired, unless the newest word of registration
 * puts it in use again.
 */
function mergeIdentifiers(
  stored: JsonObject | undefined,
  incoming: JsonObject,
  isCurrent: boolean,
): readonly unknown[] {
  if (stored === undefined) return asList(incoming['identifier'])
  const keyOf = (each: unknown): string =>
    identifiersOf(each).map(identifierKey)[0] ?? JSON.stringify(each)
  const isOld = (each: unknown): boolean => asObject(each)?.['use'] === 'old'
  const sent = new Map(asList(incoming['identifier']).map((each) => [keyOf(each), each]))
  const renumbers = isCurrent && [...sent.values()].some(isOld)
  const kept = asList(stored['identifier']).map((old) => {
    const update = asObject(sent.get(keyOf(old)))
    if (update === undefined) return old
    if (isOld(old)) return renumbers ? update : old
    return isCurrent || isOld(update) ? { ...asObject(old), ...update } : old
  })
  for (const each of kept) sent.delete(keyOf(each))
  const all = [...kept, ...sent.values()]
  return isEqual(all, stored['identifier'])
    ? all
    : all.sort((a, b) => Number(isOld(a)) - Number(isOld(b)))
}

function unite(old: unknown, added: unknown): unknown[] {
  return [
    ...new Map(
      [...asList(old), ...asList(added)].map((each) => [JSON.stringify(each), each]),
    ).values(),
  ]
}

function withoutEmpty(object: JsonObject): JsonObject {
  const isFilled = (value: unknown): boolean =>
    typeof value === 'object' && value !== null
      ? Object.keys(value).length > 0
      : value !== undefined
  return Object.fromEntries(Object.entries(object).filter(([, value]) => isFilled(value)))
}
