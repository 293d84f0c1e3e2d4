/** Merges what a source says about a patient into the stored Patient, field by field. */
import { isDeepStrictEqual as isEqual } from 'node:util'
import { groupBy } from '../../primitives/group-by.ts'
import { asList, asObject, asText, valuesAt, type JsonObject } from '../fhir/json.ts'
import { identifierKey, personOf } from '../fhir/person.ts'
import { identifiersOf } from '../fhir/search.ts'
import { digestOf } from './state.ts'

export interface PatientSource {
  /** It is the registration system. */
  readonly leads?: boolean
  /** When the source recorded these details. The default is `meta.lastUpdated`. */
  readonly time?: string | undefined
  /** It is sent to update the person. If it changes nothing, it may have overtaken what it undoes. */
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

/** Who last set a field, and when. The stored Patient keeps these in `meta.extension`. */
interface Stamp {
  readonly leads: boolean
  readonly atMs: number
  /** Digests of the sender, and of the last values that it has itself replaced. */
  readonly by?: string | undefined
  readonly replaced?: readonly string[] | undefined
  /** Of a death: a digest of the visit whose discharge stated it, or `APART`. */
  readonly visit?: string | undefined
}

const STAMP = 'urn:stele:field-source'
/** With a sender's digest, it names the stamp that says that this sender has registered her. */
const REGISTRAR = 'registrar:'
const APART = '0'
const REPLACED_MAX = 4

/** Returns `stored` itself if nothing changes. */
export function mergePatient(
  stored: JsonObject | undefined,
  incoming: JsonObject,
  source: PatientSource = {},
): JsonObject {
  const { fhir, readmits } = source
  const leads = (source.leads ?? fhir === 'update') && !isCopy(stored, source)
  const revives = readmits !== undefined && diedIn(stored, readmits)
  const cleared = [...(source.cleared ?? []), ...(revives ? ['deceased'] : [])]
  const by = source.sender && digestOf(source.sender)
  const before = fieldsOf(stored)
  const sent = fieldsOf(incoming)
  const stamps = stampsOf(stored)
  const atMs = Date.parse(source.time ?? '') || updatedMs(incoming)
  // Earlier releases stored a message's Patient whole, under a UUID and with the message's time.
  if (!fhir && stamps.size === 0 && /^.{8}-.{4}-5.{3}-8/.test(String(stored?.['id'])))
    for (const name of before.keys()) stamps.set(name, { leads: true, atMs: updatedMs(stored) })
  const fields = new Map(before)
  const isNewRegistrar = leads && source.registers === true && !stamps.has(REGISTRAR + by)
  if (isNewRegistrar) addRegistrar(stamps, by)
  let isChanged = stored === undefined || isNewRegistrar
  for (const name of new Set([...sent.keys(), ...cleared, ...before.keys()])) {
    const old = before.get(name)
    const stamp = stamps.get(name)
    if (!sent.has(name) && !cleared.includes(name)) {
      if (fhir === 'update' && !stamp && name !== 'deceased') fields.delete(name)
      continue
    }
    const value = name === 'name' ? withFormerNames(sent.get(name), old) : sent.get(name)
    // A FHIR write leaves no stamp, and may have come from the registration system.
    const last = stamp ?? (old && { leads: !fhir, atMs: 0 })
    if (stamp?.leads && leads && stamp.by && by && by !== stamp.by && name !== 'deceased') {
      // A detail is the first sender's that stated it. Another's copy neither renews nor restores it.
      const isRepeat = isEqual(value, old)
      if (isRepeat && atMs < stamp.atMs) {
        stamps.set(name, { leads, atMs, by })
        isChanged = true
      }
      if (isRepeat || stamp.replaced?.includes(valueKey(value))) continue
    }
    if (!leads && isDead(value) && wasRevived(stored)) continue
    if (last && fhir !== 'update') {
      const isNewer = atMs === 0 || atMs >= last.atMs
      const isDeath =
        name === 'deceased' && isDead(value) && !isEqual(value, old) && !old?.['deceasedDateTime']
      const wins = leads === last.leads || isDeath ? isNewer : leads
      if (!wins || saysLess(value, old) || (!leads && isDead(old) && !isDead(value))) continue
    }
    // A field that is only repeated gets its new time if another field makes a version.
    isChanged ||= !last || !isEqual(value, old) || (!fhir && leads && !last.leads)
    isChanged ||= leads && source.announcesChange === true && atMs > (last?.atMs ?? 0)
    if (value === undefined) fields.delete(name)
    else fields.set(name, value)
    const history = historyOf(stamp, by, old, value)
    const visit = isDead(value)
      ? visitOfDeath(source, isDead(old) ? stamp?.visit : APART)
      : undefined
    if (!fhir) stamps.set(name, { leads, atMs: atMs || (last?.atMs ?? 0), ...history, visit })
    else if (stamp) stamps.set(name, { ...stamp, leads })
  }

  const both = (path: string): unknown[] =>
    [incoming, stored].flatMap((each) => valuesAt(each, path))
  const oldMeta = asObject(stored?.['meta'])
  const newMeta = asObject(incoming['meta'])
  const labels =
    fhir === 'update' && stamps.size === 0
      ? asList(newMeta?.['security'])
      : unite(oldMeta?.['security'], newMeta?.['security'])
  const isCurrent = leads && (!!fhir || atMs >= updatedMs(stored))
  const lists = {
    identifier: mergeIdentifiers(stored, incoming, isCurrent),
    link: unite(fhir === 'update' ? [] : stored?.['link'], incoming['link']),
  }
  isChanged ||=
    fields.size !== before.size ||
    !isEqual(labels, asList(oldMeta?.['security'])) ||
    Object.entries(lists).some(([name, list]) => !isEqual(list, asList(stored?.[name]))) ||
    (fhir === 'update' &&
      ['tag', 'profile'].some((name) => !isEqual(oldMeta?.[name], newMeta?.[name])))
  if (!isChanged) return stored!

  const meta = withoutEmpty({
    ...(fhir !== 'update' && oldMeta),
    ...newMeta,
    ...(!fhir &&
      updatedMs(stored) > updatedMs(incoming) && { lastUpdated: oldMeta!['lastUpdated'] }),
    security: labels,
    extension: [
      ...unite(
        [],
        both('meta.extension').filter((each) => asObject(each)?.['url'] !== STAMP),
      ),
      ...[...stamps].map(([name, stamp]) => ({
        url: STAMP,
        valueString: [
          name,
          stamp.leads ? 'registration' : 'other',
          stamp.atMs,
          stamp.by,
          stamp.replaced,
          stamp.visit,
        ]
          .join(' ')
          .trim(),
      })),
    ],
  })
  const joinList = (element: string, names: readonly string[]): unknown =>
    names.every((name) => isEqual(fields.get(name), sent.get(name)))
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

/** PID-13 and PID-14 are sent and cleared separately. */
const PHONES = ['telecom', 'workTelecom'] as const
/** A message that states a race leaves the other extensions as they are. */
const EXTENSIONS = ['race', 'ethnicity', 'extension'] as const

const classifyExtension = (extension: unknown): string =>
  /\/us-core-(race|ethnicity)$/.exec(String(asObject(extension)?.['url']))?.[1] ?? 'extension'

/** Groups the elements that change together, such as `birthDate` and `_birthDate`. */
function fieldsOf(patient: JsonObject = {}): Map<string, JsonObject> {
  const fields = new Map<string, JsonObject>()
  for (const [key, value] of Object.entries(patient)) {
    if (/^(?:resourceType|id|meta|identifier|link|telecom|extension)$/.test(key)) continue
    const name = key.replace(/^_/, '').replace(/^(deceased|multipleBirth).*/, '$1')
    fields.set(name, { ...fields.get(name), [key]: value })
  }
  const phones = groupBy(
    asList(patient['telecom']),
    (each) => PHONES[asObject(each)?.['use'] === 'work' ? 1 : 0],
  )
  for (const [name, telecom] of phones) fields.set(name, { telecom })
  for (const [name, extension] of groupBy(asList(patient['extension']), classifyExtension))
    fields.set(name, { extension })
  return fields
}

function stampsOf(patient: JsonObject | undefined): Map<string, Stamp> {
  const stamps = new Map<string, Stamp>()
  for (const each of valuesAt(patient, 'meta.extension').map(asObject)) {
    if (each?.['url'] !== STAMP) continue
    const [name, source, atMs, by, replaced, visit] = String(each['valueString']).split(' ')
    stamps.set(name!, {
      leads: source === 'registration',
      atMs: Number(atMs) || 0,
      by,
      replaced: replaced ? replaced.split(',') : [],
      visit,
    })
  }
  return stamps
}

/** Whether it is an A08 from a sender that has never registered her, while another has. */
export function isCopy(
  patient: JsonObject | undefined,
  { sender, registers }: PatientSource,
): boolean {
  if (sender === undefined || registers) return false
  const registrars = [...stampsOf(patient).keys()].filter((name) => name.startsWith(REGISTRAR))
  return registrars.length > 0 && !registrars.includes(REGISTRAR + digestOf(sender))
}

/** What the others have said so far turns out to be a copy. */
function addRegistrar(stamps: Map<string, Stamp>, by: string | undefined): void {
  stamps.set(REGISTRAR + by, { leads: true, atMs: 0 })
  for (const [name, stamp] of stamps)
    if (stamp.by && !stamps.has(REGISTRAR + stamp.by)) stamps.set(name, { ...stamp, leads: false })
}

/** Equal for every death, and for a name whatever its former names. */
const valueKey = (field: JsonObject = {}): string =>
  digestOf(JSON.stringify(isDead(field) || (valuesAt(field, 'name')[0] ?? field)).toLowerCase())

function historyOf(
  stamp: Stamp | undefined,
  by?: string,
  old?: JsonObject,
  value?: JsonObject,
): Partial<Stamp> {
  if (stamp?.by && stamp.by !== by && !isDead(old)) return { by }
  const gone = old && !isEqual(value, old) ? [valueKey(old)] : []
  return { by, replaced: [...(stamp?.replaced ?? []), ...gone].slice(-REPLACED_MAX) }
}

const visitOfDeath = ({ discharges }: PatientSource, known?: string): string | undefined =>
  discharges === undefined ? known : digestOf(discharges)

/** Whether her death, if she has one, came with the discharge from this visit, as far as is known. */
export function diedIn(patient: JsonObject | undefined, visit: string): boolean {
  const stamp = stampsOf(patient).get('deceased')
  if (!isDead(patient)) return patient?.['deceasedBoolean'] !== false
  return stamp?.visit ? stamp.visit === digestOf(visit) : stamp?.leads === true
}

/** Whether registration has taken back her death. Other departments may go on repeating it. */
export const wasRevived = (patient: JsonObject | undefined): boolean =>
  !isDead(patient) &&
  stampsOf(patient)
    .get('deceased')
    ?.replaced?.includes(valueKey({ deceasedBoolean: true })) === true

/** When registration last stated a field, by its own clock. 0 if it never has. */
export function registeredMs(patient: JsonObject | undefined, field: string): number {
  const stamp = stampsOf(patient).get(field)
  return stamp?.leads ? stamp.atMs : 0
}

const updatedMs = (patient: JsonObject | undefined): number =>
  Date.parse(String(valuesAt(patient, 'meta.lastUpdated')[0])) || 0
const isDead = (field: JsonObject = {}): boolean => personOf(field).deceased === true

/** A death without its date, a year for a full birth date, or an unknown sex. */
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

/** A retired number stays retired, unless the newest word of registration puts it in use again. */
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
