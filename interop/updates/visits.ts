/** Derives a visit's status from all that has happened to it, so that arrival order is irrelevant. */
import { textAt } from '../../clinical/json.ts'
import { asObject } from '../fhir/json.ts'
import { msOf } from './elements.ts'
import type { Resource } from './view.ts'

/**
 * The first fact that holds gives the status. A visit is `joined` if another record has taken it
 * over, `succeeded` after a change of class, and `described` if a message has given its start.
 */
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

/**
 * Returns the vaguer of two times if it contains the other. FHIR cannot order a day and a time
 * within that day, so such a period begins and ends with the day.
 */
function findCommonDay(start: string, end: string): string | undefined {
  if (start === '' || end === '') return undefined
  if (end.startsWith(start)) return start
  return start.startsWith(end) ? end : undefined
}

function isAfter(time: string, other: string): boolean {
  const ms = msOf(time)
  const otherMs = msOf(other)
  return ms !== undefined && otherMs !== undefined && ms > otherMs
}

/** Returns the visit with the status and the period that follow from its facts. */
export function deriveVisit(visit: Resource, facts: Resource): Resource {
  const start = textAt(visit, 'period.start')
  const end = textAt(visit, 'period.end')
  const day = findCommonDay(start, end)
  // An admission after the end reopens the visit.
  const isReadmitted = day === undefined && isAfter(start, end)
  const holds = (fact: string): boolean =>
    facts[fact] === true && !(fact === 'ended' && isReadmitted)
  const status = STATUSES.find(({ fact }) => holds(fact))?.status ?? 'unknown'
  if (day) return { ...visit, status, period: { start: day, end: day } }

  // A visit that got its end from a change of class loses it when that change is undone.
  const isResumed = facts['succeeded'] === false && !facts['ended']
  if (isReadmitted || isResumed) return { ...visit, status, period: start ? { start } : undefined }
  return { ...visit, status, period: asObject(visit['period']) }
}
