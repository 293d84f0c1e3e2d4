/** What a row of Home says of a record. Of a sensitive one, it says only that there is one, and if it is urgent. */
import { urgencyOf, type Item } from 'stele/summary'
import { text } from '../text/home-cards.ts'

export interface Glance extends Pick<Item, 'title' | 'value' | 'flags'> {
  /** With whom and where an appointment takes place. */
  readonly parties: readonly string[]
}

function hiddenTitle({ json, kind }: Item): string {
  if (json?.['resourceType'] === 'Appointment') return text.hidden.appointment
  return kind === 'messages' ? text.hidden.message : text.hidden.record
}

/** `known` has what the record does not say by itself. */
export function glanceAt(item: Item, isHidden: boolean, known: Partial<Glance> = {}): Glance {
  if (isHidden) {
    const value = urgencyOf(item) === 'critical' ? text.openSoon : text.tapToOpen
    return { title: hiddenTitle(item), value, flags: [], parties: [] }
  }
  const flags = item.flags.filter(({ code }) => code !== 'booked')
  return { title: item.title, value: item.value, flags, parties: [], ...known }
}
