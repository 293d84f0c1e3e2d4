/**
 * An observation that was sent without a time takes that of its message's event, and is marked so.
 * Each message that repeats it has another time, so the update rules and tombstones ignore that time.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import type { Resource } from './view.ts'

const EVENT_TIME_URI = 'urn:stele:time-of-first-report'

export const eventTimeElements = (time: string): Resource => ({
  effectiveDateTime: time,
  _effectiveDateTime: { extension: [{ url: EVENT_TIME_URI, valueDateTime: time }] },
})

/**
 * Whether an observation is dated only by its message's event. The marking extension repeats the
 * time, so it lapses when a FHIR write corrects the time.
 */
export const hasEventTime = (observation: Resource): boolean =>
  valuesAt(observation['_effectiveDateTime'], 'extension').some(
    (each) =>
      textAt(each, 'url') === EVENT_TIME_URI &&
      textAt(each, 'valueDateTime') === observation['effectiveDateTime'],
  )

export function withoutEventTime(resource: Resource): Resource {
  if (!hasEventTime(resource)) return resource
  const { effectiveDateTime: _time, _effectiveDateTime: _mark, ...undated } = resource
  return undated
}

/**
 * Whether the incoming time replaces a stored one that came from an event. An event's time gives
 * way to a stated one, and to that of an earlier event that arrives late.
 */
export function replacesEventTime(incoming: Resource, stored: Resource): boolean {
  const time = textAt(incoming, 'effectiveDateTime')
  if (time === '' || !hasEventTime(stored)) return false
  if (!hasEventTime(incoming)) return true
  return Date.parse(time) < Date.parse(textAt(stored, 'effectiveDateTime'))
}
