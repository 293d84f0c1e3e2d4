/** Reads the identifiers, lot and temperatures of an event that `checkEvent` has accepted. */
import { SteleError } from '../../../../primitives/error.ts'
import { asObject, valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { parseGs1Code } from '../gs1/code.ts'
import { checkElement, isLotOrSerial } from '../gs1/elements.ts'
import { resolve, type RawEvent } from './document.ts'
import { refuseField } from './errors.ts'
import { canonicalLink } from './links.ts'
import type { Gln, Item, Parties, Temperature } from './model.ts'
import { parseTime } from './values.ts'
import { bareWord, VOCABULARIES, type Vocabulary } from './vocabulary.ts'

export const objectsAt = (root: JsonObject, path: string): JsonObject[] =>
  valuesAt(root, path) as JsonObject[]

export const expanded = (event: RawEvent, value: unknown): string =>
  resolve(event, String(value ?? ''))?.join('') ?? String(value ?? '')

export const wordOf = (event: RawEvent, vocabulary: Vocabulary, value: unknown): string =>
  bareWord(vocabulary, expanded(event, value))

/** Reads an identifier as a Digital Link without its query, which the hash does not cover. */
function readKey<T>(event: RawEvent, path: string, uri: unknown, read: (link: string) => T): T {
  const link = canonicalLink(expanded(event, uri)).split(/[?#]/, 1)[0]!
  if (/^urn:epc:id:(sgtin|sscc|sgln|pgln):/.test(link))
    refuseField(event.position, path, 'is an EPC URN with wrong lengths or characters')
  try {
    return read(link)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const code = error.code === 'GS1_CHECK_DIGIT' ? error.code : undefined
    return refuseField(event.position, path, error.message, code)
  }
}

/** Undefined for anything but a serialised GTIN or an SSCC. */
export const itemOf = (event: RawEvent, path: string, uri: unknown): Item | undefined =>
  readKey(event, path, uri, (link) => {
    if (!/^https?:.*\/(0[01]|gtin|sscc)\/\d{8}/.test(link)) return undefined
    const { gtin, serial, sscc } = parseGs1Code(link)
    if (sscc !== undefined) return { sscc }
    return gtin !== undefined && serial !== undefined ? { gtin, serial } : undefined
  })

/** Undefined for a place or party that has no GLN. */
export const glnOf = (event: RawEvent, path: string, uri: unknown): Gln | undefined =>
  readKey(event, path, uri, (link) => {
    const [, key, gln] = /^https?:.*?\/(414|417|gln|party)\/(\d+)(?:\/|$)/.exec(link) ?? []
    if (gln !== undefined) checkElement(key === '417' || key === 'party' ? '417' : '414', gln)
    return gln
  })

const ROLES = new Map(
  Object.entries({ owning_party: 'owner', possessing_party: 'possessor', location: 'location' }),
)

/** Undefined if one role has two different parties. */
export function partiesOf(event: RawEvent, side: 'source' | 'destination'): Parties | undefined {
  const parties: Record<string, Gln> = {}
  for (const [index, entry] of objectsAt(event.fields, `${side}List`).entries()) {
    const role = ROLES.get(wordOf(event, VOCABULARIES.party, entry['type']))
    const gln = glnOf(event, `${side}List[${index}].${side}`, entry[side])
    if (role === undefined || gln === undefined) continue
    if ((parties[role] ??= gln) !== gln) return undefined
  }
  return parties
}

export function lotOf(event: RawEvent): { lot?: string; expiry?: string } {
  const found: { lot?: string; expiry?: string } = {}
  for (const [key, value] of Object.entries(asObject(event.fields['ilmd']) ?? {})) {
    const name = /^(?:cbvmda:|urn:epcglobal:cbv:mda[:#]?)(\w+)$/.exec(expanded(event, key))?.[1]
    if (name !== 'lotNumber' && name !== 'itemExpirationDate') continue
    const written = typeof value === 'string' ? value.trim() : ''
    // A date in XML may have a zone.
    const text = name === 'lotNumber' ? written : written.replace(/(?:Z|[+-]\d\d:\d\d)$/, '')
    const fail = (rule: string): never => refuseField(event.position, `ilmd.${key}`, rule)
    if (name === 'lotNumber' && !isLotOrSerial(text))
      fail('must be text of 1 to 20 characters that GS1 allows')
    if (name !== 'lotNumber' && parseTime(`${text}T00:00Z`) === undefined)
      fail('must be a date as YYYY-MM-DD')
    if ((found[name === 'lotNumber' ? 'lot' : 'expiry'] ??= text) !== text) fail('is given twice')
  }
  return found
}

const READINGS = ['value', 'minValue', 'maxValue', 'meanValue']
const TO_CELSIUS = new Map<unknown, (value: number) => number>([
  ['CEL', (value) => value],
  ['FAH', (value) => (value - 32) / 1.8],
  ['KEL', (value) => value - 273.15],
])

/** Undefined if a temperature has a unit that cannot be converted, or none. */
export function temperaturesOf(event: RawEvent, eventTimeMs: number): Temperature[] | undefined {
  const temperatures: Temperature[] = []
  for (const [at, sensor] of objectsAt(event.fields, 'sensorElementList').entries()) {
    const { time, endTime } = asObject(sensor['sensorMetadata']) ?? {}
    for (const [index, report] of objectsAt(sensor, 'sensorReport').entries()) {
      const values = READINGS.flatMap((name) => valuesAt(report, name) as number[])
      const type = wordOf(event, VOCABULARIES.measurement, report['type'])
      if (!/^(MT-)?Temperature$/i.test(type) || values.length === 0) continue
      const convert = TO_CELSIUS.get(report['uom'])
      if (convert === undefined) return undefined
      // Rounding twice removes the binary error of the conversion. Adding 0 turns -0 into 0.
      const tenths = values.map((value) => Math.round(Math.round(convert(value) * 1e6) / 1e5) + 0)
      const min = Math.min(...tenths)
      const max = Math.max(...tenths)
      const path = `sensorElementList[${at}].sensorReport[${index}]`
      if (min < -2732 || max > 30_000)
        refuseField(event.position, path, 'must be between absolute zero and 3000 °C')
      const timeMs = parseTime(report['time'] ?? time ?? endTime) ?? eventTimeMs
      temperatures.push({ min, max, timeMs })
    }
  }
  return temperatures
}
