/** Names the patient of a review, if the officer's own institution keeps her chart. */
import type { JSX } from 'preact'
import { getPatientDetails } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text as common } from '../text/common.ts'
import { text } from '../text/staff/reviews.ts'
import { useLoad } from '../ui/load.tsx'
import { useStaff } from './use-staff.ts'

export function Patient({ account }: { readonly account: string }): JSX.Element {
  const { client, at } = useStaff()
  const { value, error } = useLoad(() => getPatientDetails(client, at, account), [account])
  if (value === undefined) return <>{error === undefined ? common.loading : text.patientUnread}</>
  if (value.patient === null) return <>{text.patientElsewhere}</>
  const { names, birthDates, identifiers } = value.patient
  const parts = [
    names[0] ?? text.patientUnnamed,
    dateWords(birthDates[0] ?? ''),
    identifiers[0]?.value,
  ]
  return <bdi>{parts.filter(Boolean).join(' · ')}</bdi>
}
