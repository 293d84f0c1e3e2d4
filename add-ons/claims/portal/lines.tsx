/** A bill's lines and sums, as patients and staff see them. */
import type { JSX } from 'preact'
import type { Bill } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/claims.ts'
import { LOCALE } from '../../../portal/text/common.ts'
import { formatDate } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Facts, type Tone } from '../../../portal/ui/page.tsx'

export const toneOf = ({ state }: Bill): Tone =>
  state === 'denied' ? 'warning' : state === 'paid' || state === 'settled' ? 'good' : 'info'

export function money({ details }: Bill, cents: number): string {
  const currency = /^[A-Z]{3}$/.exec(details?.currency ?? '')?.[0]
  const style = currency && ({ style: 'currency', currency } as const)
  // British English would write US$ for $.
  return (cents / 100).toLocaleString(LOCALE.replace('en-GB', 'en'), {
    ...style,
    minimumFractionDigits: 2,
  })
}

export function Lines({
  bill,
  share,
}: {
  readonly bill: Bill
  readonly share: string
}): JSX.Element {
  const lines = bill.details?.lines ?? []
  const isDecided = bill.state !== 'cancelled' && lines.some(({ decision }) => decision)
  const owed = lines.reduce((sum, { decision }) => sum + (decision?.patientShare ?? 0), 0)
  const sums = [
    [text.total, bill.total],
    [text.planPays, bill.payable],
    [share, owed],
  ] as const
  return (
    <>
      {bill.replaces && <p>{text.corrects}</p>}
      {bill.replacedBy && <p>{text.corrected}</p>}
      <List>
        {lines.map(({ number, date, code, charge, decision, question }) => (
          <Row
            key={number}
            title={`${text.service(code)} (${code})`}
            detail={`${formatDate(Date.parse(`${date}T12:00`))}. ${isDecided ? text.decision(decision?.reason ?? '') : (question ?? '')}`}
            aside={money(bill, charge)}
          />
        ))}
      </List>
      <Facts
        items={sums
          .slice(0, isDecided ? 3 : 1)
          .map(([label, cents]) => [label, money(bill, cents)])}
      />
    </>
  )
}
