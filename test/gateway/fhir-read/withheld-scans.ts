// The scans, totals and offsets that withheld-lists.long.test.ts reads under partial consents.
import assert from 'node:assert/strict'
import { DAYS, STATUSES } from './list-world.ts'

/** For each type, the choices for each parameter that has no index. */
export function unindexedFiltersOf(type) {
  const equal = (name, field) => (value) => ({
    text: `${name}=${value}`,
    holds: (each) => each[field] === value,
  })
  const always = (text) => [{ text, holds: () => true }]
  return {
    Patient: [always('identifier=urn:example:mrn|')],
    Observation: [
      STATUSES.Observation.map(equal('status', 'status')),
      DAYS.map(equal('date', 'day')),
    ],
    Appointment: [always('part-status=accepted')],
    Encounter: [always('type:missing=true')],
    Task: [always('identifier=urn:example:lists|')],
  }[type]
}

const idsOf = ({ entry = [] }) =>
  entry.filter(({ search }) => search.mode === 'match').map(({ resource }) => resource.id)

/** Checks that the total and the offset of a list agree with its `pages`, or are refused with a reason. */
export async function checkCounts(get, path, pages) {
  const ids = pages.flatMap(idsOf)
  const { status, json } = await get(`${path}&_offset=1&_total=accurate`)
  const isDecided =
    !/^Observation.*[?&](?:status|date)=|(?:identifier|part-status|missing|location|practitioner|owner)=/.test(
      path,
    )
  assert.equal(status, isDecided ? 200 : 400, path)
  if (!isDecided) return assert.match(json.issue[0].diagnostics, /each record must be opened/)
  const count = Number(/_count=(\d+)/.exec(path)[1])
  assert.deepEqual([path, json.total, idsOf(json)], [path, ids.length, ids.slice(1, 1 + count)])
}
