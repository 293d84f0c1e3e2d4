/** Loads the next page of a part of a long chart, so that its list has no holes. */
import type { ChartPart, OpenedChart } from 'stele/summary'

const APPOINTMENTS = { types: ['Appointment'] } as const satisfies ChartPart

const listsAppointments = ({ types, like }: ChartPart): boolean =>
  like === undefined && (types?.includes('Appointment') ?? true)

/**
 * A part that lists appointments gets all of them with its first page. Pages go by the day on which
 * an appointment was booked, and lists by its start, so any page may hold a coming one.
 */
export async function loadPage(
  opened: OpenedChart,
  part: ChartPart,
  options: Parameters<OpenedChart['loadMore']>[1],
): Promise<void> {
  if (listsAppointments(part)) {
    while (opened.loadedSinceMs(APPOINTMENTS) > -Infinity)
      await opened.loadMore(APPOINTMENTS, options)
  }
  await opened.loadMore(part, options)
}
