/** Derives a visit's status from all that has happened to it, so that arrival order is irrelevant. */
import { textAt } from '../../clinical/json.ts'
import { asObject } from '../fhir/json.ts'
import { msOf } from './elements.ts'
import type { Resource } from './view.ts'

/** The first fact that holds gives the status. */
const STATUSES = [
  ['deleted', 'entered-in-error'],
  ['joined', 'entered-in-error'],
  ['cancelled', 'cancelled'],
  ['ended', 'finished'],
  ['succeeded', 'finished'],
  ['away', 'onleave'],
  ['begun', 'in-progress'],
  ['calledOff', 'cancelled'],
  ['planned', 'planned'],
  ['described', 'in-progress'],
] as const

/** For a visit that was stored with a status alone. */
export function factsOf({ status }: Resource): Record<string, boolean> {
  const fact = STATUSES.find((row) => row[1] === status)?.[0]
  if (fact === undefined) return {}
  return status === 'in-progress' ? { [fact]: true, ended: false } : { [fact]: true }
}

export function settleVisit(visit: Resource, facts: Resource): Resource {
  const start = textAt(visit, 'period.start')
  const end = textAt(visit, 'period.end')
  // FHIR cannot order a day and a time within that day.
  const day = [start, end].find((each) => each && start.startsWith(each) && end.startsWith(each))
  const isReadmitted = !day && (msOf(start) ?? -Infinity) > (msOf(end) ?? Infinity)
  const holds = (fact: string): boolean =>
    facts[fact] === true && !(fact === 'ended' && isReadmitted)
  // It got its end from a change of class that has been undone.
  const isResumed = facts['succeeded'] === false && !facts['ended']
  const period = day
    ? { start: day, end: day }
    : isReadmitted || isResumed
      ? start && { start }
      : asObject(visit['period'])
  const status = STATUSES.find(([fact]) => holds(fact))?.[1] ?? 'unknown'
  return { ...visit, status, period: period || undefined }
}
