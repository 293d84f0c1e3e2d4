/**
 * Merges what a source says about a patient into the stored Patient, field by field. A value with
 * the authority of patient registration wins over one without it. Between equals, the newer wins.
 *
 * FHIR updates, senders with the setting `registration`, and ADT messages have that authority. The
 * exception is the A08, which any department may send. A sender becomes a registrar of the patient
 * by that setting or by another ADT event. Once she has a registrar, an A08 from a sender that is
 * none has no authority.
 *
 * A field's stamp tells who last set the field, and when.
 */
import { isDeepStrictEqual as isEqual } from 'node:util'
import { asList, asObject, asText, valuesAt, type JsonObject } from '../fhir/json.ts'
import { identifierKey, personOf } from '../fhir/person.ts'
import { identifiersOf } from '../fhir/search.ts'
import type { Fields } from './fields.ts'
import {
  isDeathTiedToVisit,
  isDead,
  isFromNonRegistrar,
  isRegistrar,
  readStamps,
  STAMP_URI,
  nextReplacedValues,
  digestOfFieldValue,
  visitOfDeath,
  wasRevived,
  withRegistrar,
  writeStamps,
  type FieldStamp,
  type FieldStamps,
} from './patient-stamps.ts'
import { digestOf } from './state.ts'
import type { PatientSource } from './patient-source.ts'

/** What the merge of each field needs to know. */
interface Merge {
  readonly stored: JsonObject | undefined
  readonly source: PatientSource
  /** The source has the authority of registration for this patient. */
  readonly hasAuthority: boolean
  /** A digest of the sender. */
  readonly by: string | undefined
  /** When the source recorded the details, or `UNKNOWN_TIME`. */
  readonly atMs: number
  readonly before: Fields
  readonly sent: Fields
  readonly cleared: readonly string[]
}

/** A value that the source gives for one field. A cleared or absent value is undefined. */
interface Proposal {
  readonly name: string
  readonly value: JsonObject | undefined
  readonly old: JsonObject | undefined
  readonly isRepeat: boolean
  /** The stamp of `old`. */
  readonly stamp: FieldStamp | undefined
}

interface MergedField {
  readonly value: JsonObject | undefined
  readonly stamp: FieldStamp | undefined
  /** This field alone is a reason to store a new version. */
  readonly isChanged: boolean
}

/** As a time, this is earlier than any real one. */
const UNKNOWN_TIME = 0
/** The start of a version 5 UUID, which the HL7 v2 converter gives as an id. */
const MESSAGE_ID = /^.{8}-.{4}-5.{3}-8/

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
  // Security labels accumulate. Only a Patient that no message or document has set can lose one.
  const replacesLabels = isFhirUpdate && stamps.size === 0
  const labels = replacesLabels
    ? asList(newMeta?.['security'])
    : unite(oldMeta?.['security'], newMeta?.['security'])
  const isNewest = source.fhir !== undefined || merge.atMs >= updatedMs(stored)
  const lists = {
    identifier: mergeIdentifiers(stored, incoming, merge.hasAuthority && isNewest),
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
  // Joins a list that was split into fields. If all are as sent, it keeps the sender's order.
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
  // To cancel the discharge at which she was reported dead also clears her death.
  const revives = readmits !== undefined && isDeathTiedToVisit(stored, source)
  // A source that does not say whether it speaks for registration does so only as a FHIR update.
  const speaksForRegistration = source.leads ?? fhir === 'update'
  return {
    stored,
    source,
    hasAuthority: speaksForRegistration && !isFromNonRegistrar(stored, source),
    by: source.sender && digestOf(source.sender),
    atMs: Date.parse(source.time ?? '') || updatedMs(incoming),
    before: splitPatient(stored),
    sent: splitPatient(incoming),
    cleared: revives ? [...cleared, 'deceased'] : cleared,
  }
}

/** Returns each field's next value and stamp, and whether they call for a new version. */
function mergeFields(merge: Merge): { fields: Fields; stamps: FieldStamps; isChanged: boolean } {
  const { source, hasAuthority, by, before, sent, cleared } = merge
  const oldStamps = inferStamps(merge)
  const isNewRegistrar = hasAuthority && source.registers === true && !isRegistrar(oldStamps, by)
  const stamps = isNewRegistrar ? withRegistrar(oldStamps, by) : oldStamps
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

/**
 * Reads the stored stamps. Earlier releases stored a message's Patient whole and without stamps, so
 * each of its fields counts as set by registration at the time of that message.
 */
function inferStamps({ stored, before, source: { fhir } }: Merge): Map<string, FieldStamp> {
  const stamps = readStamps(stored)
  const isFromEarlierRelease = stamps.size === 0 && MESSAGE_ID.test(String(stored?.['id']))
  if (fhir || !isFromEarlierRelease) return stamps
  for (const name of before.keys())
    stamps.set(name, { hasAuthority: true, atMs: updatedMs(stored) })
  return stamps
}

/** Decides whether one field keeps its stored value or takes the source's. */
function mergeField(merge: Merge, name: string, stamp: FieldStamp | undefined): MergedField {
  const { source, hasAuthority, by, atMs, before, sent, cleared } = merge
  const old = before.get(name)
  const unchangedField = { value: old, stamp, isChanged: false }
  if (!sent.has(name) && !cleared.includes(name)) {
    // An omitted field stays. A FHIR update drops one that has no stamp, unless it is the death.
    const isDropped = source.fhir === 'update' && !stamp && name !== 'deceased'
    return isDropped ? { ...unchangedField, value: undefined } : unchangedField
  }

  const value = name === 'name' ? withFormerNames(sent.get(name), old) : sent.get(name)
  const proposal = { name, value, old, isRepeat: isEqual(value, old), stamp }
  if (wasFirstToState(merge, proposal))
    return { value: old, stamp: { hasAuthority, atMs, by }, isChanged: true }
  if (copiesOtherRegistrar(merge, proposal) || repeatsRetractedDeath(merge, proposal))
    return unchangedField
  return mayOverwrite(merge, proposal) ? overwrite(merge, proposal) : unchangedField
}

/**
 * Whether the source and the field's last writer are two senders that both have authority. The
 * field then belongs to the one that stated its value first. A death belongs to neither.
 */
function isSecondRegistrar({ hasAuthority, by }: Merge, { name, stamp }: Proposal): boolean {
  if (name === 'deceased' || !hasAuthority || !stamp?.hasAuthority) return false
  return Boolean(by) && Boolean(stamp.by) && by !== stamp.by
}

/** Whether a second registrar stated the stored value earlier, and only its message is late. */
function wasFirstToState(merge: Merge, proposal: Proposal): boolean {
  if (!isSecondRegistrar(merge, proposal)) return false
  return proposal.isRepeat && merge.atMs < proposal.stamp!.atMs
}

/** Whether a second registrar repeats the first one's value, or one that the first has replaced. */
function copiesOtherRegistrar(merge: Merge, proposal: Proposal): boolean {
  if (!isSecondRegistrar(merge, proposal)) return false
  const { value, isRepeat, stamp } = proposal
  return isRepeat || (stamp?.replaced ?? []).includes(digestOfFieldValue(value))
}

const repeatsRetractedDeath = ({ stored, hasAuthority }: Merge, { value }: Proposal): boolean =>
  !hasAuthority && isDead(value) && wasRevived(stored)

/**
 * Tells who set the stored value, if there is one. A FHIR write leaves no stamp and may have come
 * from registration, so a message or document must treat its value as one with authority.
 */
function lastWriter({ source }: Merge, { old, stamp }: Proposal): FieldStamp | undefined {
  if (stamp) return stamp
  if (old === undefined) return undefined
  return { hasAuthority: !source.fhir, atMs: UNKNOWN_TIME }
}

/** Whether the value replaces the stored one: by authority, and between equals by time. */
function mayOverwrite(merge: Merge, proposal: Proposal): boolean {
  const { source, hasAuthority, atMs } = merge
  const { name, value, old, isRepeat } = proposal
  const previousStamp = lastWriter(merge, proposal)
  if (!previousStamp || source.fhir === 'update') return true
  if (saysLess(value, old)) return false
  const retractsDeath = isDead(old) && !isDead(value)
  if (retractsDeath && !hasAuthority) return false

  const isNewer = atMs === UNKNOWN_TIME || atMs >= previousStamp.atMs
  // Any department may report a death whose date the chart lacks, so only time decides that.
  const reportsDeath = name === 'deceased' && isDead(value) && !isRepeat
  if (reportsDeath && !old?.['deceasedDateTime']) return isNewer
  if (hasAuthority !== previousStamp.hasAuthority) return hasAuthority
  return isNewer
}

/** Gives a field the source's value and stamp. A FHIR write only sets an old stamp's authority. */
function overwrite(merge: Merge, proposal: Proposal): MergedField {
  const { source, hasAuthority, by, atMs } = merge
  const { value, old, isRepeat, stamp } = proposal
  const previousStamp = lastWriter(merge, proposal)
  const previousMs = previousStamp?.atMs ?? UNKNOWN_TIME
  const gainsAuthority = !source.fhir && hasAuthority && !previousStamp?.hasAuthority
  const isAnnounced = hasAuthority && source.announcesChange === true && atMs > previousMs
  // A field that is only repeated gets its new time if another field makes a version.
  const isChanged = !previousStamp || !isRepeat || gainsAuthority || isAnnounced
  if (source.fhir) return { value, stamp: stamp && { ...stamp, hasAuthority }, isChanged }

  const history = nextReplacedValues(stamp, by, old, value)
  const visit = isDead(value) ? visitOfDeath(source, old, stamp) : undefined
  const statedMs = atMs === UNKNOWN_TIME ? previousMs : atMs
  return { value, stamp: { hasAuthority, atMs: statedMs, ...history, visit }, isChanged }
}

/** Merges `meta`, and writes the stamps into it. A late message does not turn back its time. */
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
  const phones = Map.groupBy(asList(patient['telecom']), (each) =>
    asObject(each)?.['use'] === 'work' ? 'workTelecom' : 'telecom',
  )
  for (const [name, telecom] of phones) fields.set(name, { telecom })
  for (const [name, extension] of Map.groupBy(asList(patient['extension']), classifyExtension))
    fields.set(name, { extension })
  return fields
}

const updatedMs = (patient: JsonObject | undefined): number =>
  Date.parse(String(valuesAt(patient, 'meta.lastUpdated')[0])) || UNKNOWN_TIME

/**
 * Whether a value is vaguer than the old one: a death without its date, a year for a full birth
 * date, or an unknown sex.
 */
function saysLess(value: JsonObject = {}, old: JsonObject = {}): boolean {
  if (value['deceasedBoolean'] === true && 'deceasedDateTime' in old) return true
  if (value['gender'] === 'unknown' && 'gender' in old) return true
  const oldBirthDate = asText(old['birthDate'])
  const sentBirthDate = asText(value['birthDate'])
  return oldBirthDate !== undefined && oldBirthDate.startsWith(`${sentBirthDate}-`)
}

/**
 * Adds the stored names that were not sent. They become `old`, except maiden names and nicknames.
 */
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
 * Merges the identifiers, and lists the retired ones (`use: old`) last. Any source may add or
 * retire a number. Only the newest source with authority changes one in use, and it puts a retired
 * one in use again only while it retires another.
 */
function mergeIdentifiers(
  stored: JsonObject | undefined,
  incoming: JsonObject,
  isNewestAuthority: boolean,
): readonly unknown[] {
  if (stored === undefined) return asList(incoming['identifier'])
  const keyOf = (each: unknown): string =>
    identifiersOf(each).map(identifierKey)[0] ?? JSON.stringify(each)
  const isRetired = (each: unknown): boolean => asObject(each)?.['use'] === 'old'
  const sent = new Map(asList(incoming['identifier']).map((each) => [keyOf(each), each]))
  const renumbers = isNewestAuthority && [...sent.values()].some(isRetired)
  const storedIdentifiers = asList(stored['identifier']).map((old) => {
    const update = asObject(sent.get(keyOf(old)))
    if (update === undefined) return old
    if (isRetired(old)) return renumbers ? update : old
    const mayChange = isNewestAuthority || isRetired(update)
    return mayChange ? { ...asObject(old), ...update } : old
  })
  for (const each of storedIdentifiers) sent.delete(keyOf(each))
  const all = [...storedIdentifiers, ...sent.values()]
  // An unchanged list keeps its order, so that sorting alone makes no new version.
  if (isEqual(all, stored['identifier'])) return all
  return all.sort((a, b) => Number(isRetired(a)) - Number(isRetired(b)))
}

/** Joins two lists, without repetitions. */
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
