/**
 * Remembers who last set each field of a Patient, and which senders are her registrars. A registrar
 * has sent an ADT event about her that only patient registration sends, so not just an A08.
 */
import { isDeepStrictEqual as isEqual } from 'node:util'
import { asObject, valuesAt, type JsonObject } from '../fhir/json.ts'
import { personOf } from '../fhir/person.ts'
import type { PatientSource } from './patient-source.ts'
import { digestOf } from './state.ts'

/** Who last set a field, and when. The stored Patient keeps these in `meta.extension`. */
export interface FieldStamp {
  /** The writer had the authority of registration, which wins over other departments. */
  readonly hasAuthority: boolean
  readonly atMs: number
  /** A digest of the sender's name. */
  readonly by?: string | undefined
  /** Digests of the last values that this sender has itself replaced. */
  readonly replaced?: readonly string[] | undefined
  /** For a death, a digest of the visit whose discharge stated it, or `NO_VISIT`. */
  readonly visit?: string | undefined
}
export type FieldStamps = ReadonlyMap<string, FieldStamp>

export const STAMP_URI = 'urn:stele:field-source'
/**
 * A stamp under this prefix and a sender's digest says that the sender has registered the patient.
 */
const REGISTRAR_PREFIX = 'registrar:'
/** Marks a death that no discharge stated. */
const NO_VISIT = '0'
const REPLACED_VALUES_MAX = 4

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

/** Turns each stamp into one extension, whose value is its members separated by spaces. */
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
  { sender, registers }: PatientSource,
): boolean {
  if (sender === undefined || registers) return false
  const registrars = [...readStamps(patient).keys()].filter((name) =>
    name.startsWith(REGISTRAR_PREFIX),
  )
  return registrars.length > 0 && !registrars.includes(REGISTRAR_PREFIX + digestOf(sender))
}

/** Whether the sender with the digest `by` has registered the patient. */
export const isRegistrar = (stamps: FieldStamps, by: string | undefined): boolean =>
  stamps.has(REGISTRAR_PREFIX + by)

/**
 * Returns the stamps with `by` as a registrar. The fields that were set by a sender that is no
 * registrar lose their authority.
 */
export function withRegistrar(
  before: FieldStamps,
  by: string | undefined,
): Map<string, FieldStamp> {
  const stamps = new Map(before)
  stamps.set(REGISTRAR_PREFIX + by, { hasAuthority: true, atMs: 0 })
  for (const [name, stamp] of stamps)
    if (stamp.by && !isRegistrar(stamps, stamp.by))
      stamps.set(name, { ...stamp, hasAuthority: false })
  return stamps
}

/**
 * Digests a field's value. All deaths are equal, and a name does not depend on the former names.
 */
export function digestOfFieldValue(field: JsonObject = {}): string {
  if (isDead(field)) return digestOf('true')
  return digestOf(JSON.stringify(valuesAt(field, 'name')[0] ?? field).toLowerCase())
}

/**
 * Returns the `by` and `replaced` of a field's next stamp, when `value` follows `old`. Remembering
 * the replaced values keeps another sender's stale copy from restoring one.
 */
export function nextReplacedValues(
  stamp: FieldStamp | undefined,
  by?: string,
  old?: JsonObject,
  value?: JsonObject,
): Partial<FieldStamp> {
  // Another sender starts a history of its own. A death is remembered whoever takes it back.
  const isOtherSender = Boolean(stamp?.by) && stamp?.by !== by
  if (isOtherSender && !isDead(old)) return { by }
  const replacedNow = old && !isEqual(value, old) ? [digestOfFieldValue(old)] : []
  return { by, replaced: [...(stamp?.replaced ?? []), ...replacedNow].slice(-REPLACED_VALUES_MAX) }
}

/**
 * Gives the `visit` for the stamp of a death: the visit that the message discharges from, or else
 * that of a death which is already stored, or else `NO_VISIT`. `old` and `stamp` are the stored
 * ones.
 */
export function visitOfDeath(
  { discharges }: PatientSource,
  old: JsonObject | undefined,
  stamp: FieldStamp | undefined,
): string | undefined {
  if (discharges) return digestOf(discharges)
  // A discharge without a number does not tell its visit, but an earlier one may have.
  if (discharges === '') return isDead(old) && stamp?.visit !== NO_VISIT ? stamp?.visit : undefined
  return isDead(old) ? stamp?.visit : NO_VISIT
}

/**
 * Whether cancelling the discharge from the source's visit also takes back her death: it does if the death
 * came with that discharge.
 */
export function isDeathTiedToVisit(
  patient: JsonObject | undefined,
  { readmits = '', misreadVisit }: PatientSource,
): boolean {
  // The discharge with the death may still arrive, so only a chart that says "alive" gives false.
  if (!isDead(patient)) return patient?.['deceasedBoolean'] !== false
  const stamp = readStamps(patient).get('deceased')
  // Release 0.5.0 stored a digest of PID-19, or of nothing, for a discharge without a number.
  if (stamp?.visit) return [digestOf(readmits), digestOf(''), misreadVisit].includes(stamp.visit)
  // The stamp does not tell the visit, so any death from registration counts.
  return stamp?.hasAuthority === true
}

/** Whether registration has taken back her death. Other departments may go on repeating it. */
export const wasRevived = (patient: JsonObject | undefined): boolean =>
  !isDead(patient) &&
  readStamps(patient)
    .get('deceased')
    ?.replaced?.includes(digestOfFieldValue({ deceasedBoolean: true })) === true

/** When registration last stated a field, by its own clock. 0 if it never has. */
export function lastRegistrationMs(patient: JsonObject | undefined, field: string): number {
  const stamp = readStamps(patient).get(field)
  return stamp?.hasAuthority ? stamp.atMs : 0
}
