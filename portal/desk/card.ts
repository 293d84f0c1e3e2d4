/** What a card of the staff's patient page is given. */
import type { JSX } from 'preact'
import type { DeskPatient } from 'stele/portal'

export interface CardProps {
  readonly patient: DeskPatient
  /** Shows a whole page in place of the cards. */
  readonly open: (page: JSX.Element) => void
  /** Returns from that page to the cards, which then load afresh. */
  readonly close: () => void
}
