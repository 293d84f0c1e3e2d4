/** Tells a procedure that an ADT message plans from one that it reports as done. */
import type { Chart } from './chart.ts'
import { named } from './message.ts'

/** The events that plan an admission, or call that plan off. */
const PREADMISSIONS = /^A(?:05|14|27|38)$/
/** The events that show that the patient has come, although PV1-2 may still say `P`. */
const ARRIVALS = /^A0[1-4]$/

interface ProcedureStatus {
  readonly status: 'preparation' | 'completed' | 'unknown'
  /** The message may only repeat a plan, so it does not change a stored status. */
  readonly isDefault: boolean
}

/** Gives the status of a PR1 whose time is `performed`. */
export function procedureStatus(chart: Chart, performed: string | undefined): ProcedureStatus {
  const { event, segments } = chart
  const sent = chart.times.dateTime(segments[0]!, 7) ?? chart.recorded
  const hasPreadmitClass = named(segments, 'PV1')[0]?.get(2).toUpperCase() === 'P'
  const isPreadmission = PREADMISSIONS.test(event) || (hasPreadmitClass && !ARRIVALS.test(event))
  if (isPreadmission || isAfter(performed, sent)) return { status: 'preparation', isDefault: false }
  if (performed === undefined) return { status: 'unknown', isDefault: false }
  const isDayOfAdmission = /^A0[14]$/.test(event) && sent?.startsWith(`${performed}T`) === true
  return { status: 'completed', isDefault: isDayOfAdmission || event === 'A11' }
}

/** Compares two times. If one is only a date, the days as they were written decide. */
function isAfter(time: string | undefined, other: string | undefined): boolean {
  if (time === undefined || other === undefined) return false
  if (time.includes('T') && other.includes('T')) return Date.parse(time) > Date.parse(other)
  const length = Math.min(time.length, other.length)
  return time.slice(0, length) > other.slice(0, length)
}
