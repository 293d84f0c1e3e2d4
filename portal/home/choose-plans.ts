/** Chooses the appointments and messages that have cards of their own on Home. */
import { isSentToPatient, nextAppointments, type Item } from 'stele/summary'

/** A message stays on Home for this long, and then is only under Records. */
const MESSAGE_SHOWN_MS = 30 * 86_400_000

export interface Plans {
  readonly appointments: readonly Item[]
  /** Newest first. */
  readonly messages: readonly Item[]
}

/**
 * Returns what the cards show at this moment, which the card of news then leaves out. While some are
 * still loading it has no appointment, because a later one could pass for the next.
 */
export function choosePlans(
  items: readonly Item[],
  news: ReadonlySet<string>,
  { nowMs, isLoading }: { readonly nowMs: number; readonly isLoading: boolean },
): Plans {
  const isRecent = ({ record, ms }: Item): boolean =>
    news.has(record) || nowMs - ms < MESSAGE_SHOWN_MS
  return {
    appointments: isLoading ? [] : nextAppointments(items, nowMs),
    messages: items.filter((each) => isSentToPatient(each) && isRecent(each)),
  }
}
