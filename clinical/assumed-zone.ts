/** The mark of an appointment whose sender gave a clock time, and no time zone. */
import { textAt, valuesAt, type Json } from './json.ts'

const ASSUMED_ZONE_URI = 'urn:stele:assumed-time-zone'
const UPDATE_STATE = 'urn:stele:update'

/**
 * Makes the `_start` of a converted appointment, if it needs one. A start in UTC always does, since
 * without one it would pass for that of an earlier release.
 */
export function zoneMark(start: string, isAssumed: boolean): Json | undefined {
  if (!isAssumed && !start.endsWith('Z')) return undefined
  return { extension: [{ url: ASSUMED_ZONE_URI, valueBoolean: isAssumed }] }
}

const extensionAt = (json: Json | undefined, path: string, url: string): unknown =>
  valuesAt(json, `${path}.extension`).find((each) => textAt(each, 'url') === url)

/** Whether only the clock time of an appointment's start is sure, and its offset is a guess. */
export function hasAssumedZone(json: Json | undefined): boolean {
  const mark = extensionAt(json, '_start', ASSUMED_ZONE_URI)
  if (mark !== undefined) return valuesAt(mark, 'valueBoolean')[0] === true
  // Earlier releases left no mark. HL7 v2 writes UTC as +0000, so their `Z` was assumed.
  // An entry of a FHIR document has a state too, but only that of a message names a sender.
  const state = textAt(extensionAt(json, 'meta', UPDATE_STATE), 'valueString')
  return state.includes('"sender":') && textAt(json, 'start').endsWith('Z')
}
