/**
 * Remembers who last set each field of a Patient, and which senders are her registrars. A registrar
 * has sent an ADT event about her that only patient registration sends, so not just an A08.
 */
import { isDeepStrictEqual as isEqual } from 'node:util'
import { asObject, valuesAt, type JsonObject } from '../fhir/json.ts'
import { personOf } from '../fhir/person.ts'
import type { PatientSource } from './patient.ts'
import { digestOf } from './state.ts'

/** Who last set a field, and when. The stored Patient keeps these in `meta.extension`. */
export interface FieldStamp {
  /** The writer had the authority of registration, which wins over other departments. */
  readonly hasAuthority: boolean
  readonly atMs: number
  /** Digests of the sender, and of the last values that it has itself replaced. */
  readonly by?: string | undefined
  readonly replaced?: readonly string[] | undefined
  /** For a death, a digest of the visit whose discharge stated it, or `NO_VISIT`. */
  readonly visit?: string | undefined
}
export type FieldStamps = ReadonlyMap<string, FieldStamp>

export const STAMP_URI = 'urn:stele:field-source'
/**
 * A stamp under this prefix and a sender's digest says that the sender has registered the patient.
 */
const REGISTRAR = 'registrar:'
const NO_VISIT = '0'
const REPLACED_MAX = 4

export const isDead = (field: JsonObject = {}): boolean => personOf(field).deceased === true

/** Reads the stamps by field name. Each is one extension, whose words `writeStamps` lists. */
export function readStamps(patient: JsonObject | undefined): Map<string, FieldStamp> {
  const stamps = new Map<string, FieldStamp>()
  for (const each of valuesAt(patient, 'meta.extension').map(asObject)) {
    if (each?.['url'] !== STAMP_URI) continue
    const [name, source, atMs, by, replaced, visit] = String(each['valueString']).split(' ')
    stamps.set(name!, {
      hasAuthority: source === 'registration',
      atMs: Number(atMs) || 0,
      by,
      replaced: replaced ? replaced.split(',') : [],
      visit,
    })
  }
  return stamps
}

export function writeStamps(stamps: FieldStamps): JsonObject[] {
  return [...stamps].map(([name, { hasAuthority, atMs, by, replaced, visit }]) => {
    const words = [name, hasAuthority ? 'registration' : 'other', atMs, by, replaced, visit]
    return { url: STAMP_URI, valueString: words.join(' ').trim() }
  })
}

/**
 * Whether the source is an A08 from a sender that has never registered the patient, while another
 * has.
 */
export function isFromNonRegistrar(
  patient: JsonObject | undefined,
  { sender, makesRegistrar }: PatientSource,
): boolean {
  if (sender === undefined || makesRegistrar) return false
  const registrars = [...readStamps(patient).keys()].filter((name) => name.startsWith(REGISTRAR))
  return registrars.length > 0 && !registrars.includes(REGISTRAR + digestOf(sender))
}

export const isRegistrar = (stamps: FieldStamps, by: string | undefined): boolean =>
  stamps.has(REGISTRAR + by)

/** Notes a sender as a registrar. What senders that are none have said then loses its authority. */
export function withRegistrar(
  before: FieldStamps,
  by: string | undefined,
): Map<string, FieldStamp> {
  const stamps = new Map(before)
  stamps.set(REGISTRAR + by, { hasAuthority: true, atMs: 0 })
  for (const [name, stamp] of stamps)
    if (stamp.by && !isRegistrar(stamps, stamp.by))
      stamps.set(name, { ...stamp, hasAuthority: false })
  return stamps
}

/**
 * Digests a field's value. All deaths are equal, and a name does not depend on the former names.
 */
export function valueKey(field: JsonObject = {}): string {
  if (isDead(field)) return digestOf('true')
  return digestOf(JSON.stringify(valuesAt(field, 'name')[0] ?? field).toLowerCase())
}

/**
 * Notes the value that a sender replaces, so that another sender's stale copy cannot restore it.
 */
export function trackReplaced(
  stamp: FieldStamp | undefined,
  by?: string,
  old?: JsonObject,
  value?: JsonObject,
): Partial<FieldStamp> {
  // Another sender starts a history of its own. A death is remembered whoever takes it back.
  const isOtherSender = Boolean(stamp?.by) && stamp?.by !== by
  if (isOtherSender && !isDead(old)) return { by }
  const replacedNow = old && !isEqual(value, old) ? [valueKey(old)] : []
  return { by, replaced: [...(stamp?.replaced ?? []), ...replacedNow].slice(-REPLACED_MAX) }
}

/** Gives the `visit` for the stamp of a death. `old` and `stamp` are the field's stored ones. */
export function visitOfDeath(
  { discharges }: PatientSource,
  old: JsonObject | undefined,
  stamp: FieldStamp | undefined,
): string | undefined {
  if (discharges !== undefined) return digestOf(discharges)
  return isDead(old) ? stamp?.visit : NO_VISIT
}

/**
 * Whether cancelling the discharge from this visit also takes back her death: it does if the death
 * came with that discharge. If the stamp does not tell, any death from registration counts. If she
 * is not dead, the discharge may still arrive, so it is true unless the chart says that she is
 * alive.
 */
export function diedIn(patient: JsonObject | undefined, visit: string): boolean {
  if (!isDead(patient)) return patient?.['deceasedBoolean'] !== false
  const stamp = readStamps(patient).get('deceased')
  if (stamp?.visit) return stamp.visit === digestOf(visit)
  return stamp?.hasAuthority === true
}

/** Whether registration has taken back her death. Other departments may go on repeating it. */
export const wasRevived = (patient: JsonObject | undefined): boolean =>
  !isDead(patient) &&
  readStamps(patient)
    .get('deceased')
    ?.replaced?.includes(valueKey({ deceasedBoolean: true })) === true

/** When registration last stated a field, by its own clock. 0 if it never has. */
export function registeredMs(patient: JsonObject | undefined, field: string): number {
  const stamp = readStamps(patient).get(field)
  return stamp?.hasAuthority ? stamp.atMs : 0
}
