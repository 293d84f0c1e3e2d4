/** Says who a patient is, so that staff can tell her from a namesake. */
import type { JSX } from 'preact'
import type { DeskPatient } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../text/desk.ts'
import { Card, Facts } from '../ui/page.tsx'
import type { CardProps } from './card.ts'

export const patientName = ({ name }: DeskPatient): string => name || text.unnamed

/** The name, date of birth and numbers, as the head of a printed page has them. */
export const patientLine = (patient: DeskPatient): string =>
  [patientName(patient), text.born(dateWords(patient.birthDate)), ...patient.numbers].join(' · ')

export function DetailsCard({ patient }: CardProps): JSX.Element {
  const { birthDate, numbers, otherNames, accounts, hasJoined, deceased } = patient
  const items: [string, string][] = [
    [text.birthDate, dateWords(birthDate)],
    [text.number, numbers.join(', ')],
    [text.otherNames, otherNames.join('; ')],
    [text.merged, accounts.length > 1 ? text.accounts(accounts.length) : ''],
    [text.portal, hasJoined ? text.joined : text.notJoined],
    [text.status, deceased ? text.deceased : ''],
  ]
  return (
    <Card>
      <Facts items={items.filter(([, words]) => words !== '')} />
    </Card>
  )
}
