/** Derives a visit's status from all that has happened to it, so that arrival order is irrelevant. */
import { textAt } from '../../clinical/json.ts'
import { asObject } from '../fhir/json.ts'
import { msOf } from './elements.ts'
import type { Resource } from './view.ts'

/** The first fact that holds gives the status. */
const STATUSES = [
  { fact: 'deleted', status: 'entered-in-error' },
  { fact: 'joined', status: 'entered-in-error' },
  { fact: 'cancelled', status: 'cancelled' },
  { fact: 'ended', status: 'finished' },
  { fact: 'succeeded', status: 'finished' },
  { fact: 'away', status: 'onleave' },
  { fact: 'begun', status: 'in-progress' },
  { fact: 'calledOff', status: 'cancelled' },
  { fact: 'planned', status: 'planned' },
  { fact: 'described', status: 'in-progress' },
] as const

/** Infers what has happened to a visit that was stored with a status alone. */
export function inferVisitFacts({ status }: Resource): Record<string, boolean> {
  const fact = STATUSES.find((row) => row.status === status)?.fact
  if (fact === undefined) return {}
  return status === 'in-progress' ? { [fact]: true, ended: false } : { [fact]: true }
}

/** Returns the visit with the status and the period that follow from its facts. */
export function settleVisit(visit: Resource, facts: Resource): Resource {
  const start = textAt(visit, 'period.start')
  const end = textAt(visit, 'period.end')
  // FHIR cannot order a day and a time within that day.
  const day = [start, end].find((each) => each && start.startsWith(each) && end.startsWith(each))
  const isReadmitted = !day && (msOf(start) ?? -Infinity) > (msOf(end) ?? Infinity)
  const holds = (fact: string): boolean =>
    facts[fact] === true && !(fact === 'ended' && isReadmitted)
  const status = STATUSES.find(({ fact }) => holds(fact))?.status ?? 'unknown'
  if (day) return { ...visit, status, period: { start: day, end: day } }

  // The visit got its end from a change of class that has been undone.
  const isResumed = facts['succeeded'] === false && !facts['ended']
  if (isReadmitted || isResumed) return { ...visit, status, period: start ? { start } : undefined }
  return { ...visit, status, period: asObject(visit['period']) }
}
