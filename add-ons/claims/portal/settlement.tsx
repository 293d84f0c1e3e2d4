/** What staff see of reviews, corrections and overpayments. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Bill, BillLine } from 'stele/portal'
import { useNetwork } from '../../../portal/app/session.ts'
import { staff as text } from '../../../portal/text/add-ons/claims.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { Field, Form } from '../../../portal/ui/form.tsx'
import { Facts, Note } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import { money } from './lines.tsx'

const openLines = ({ details }: Bill): BillLine[] =>
  (details?.lines ?? []).filter(({ question }) => question !== undefined)

export const waitsForReview = (bill: Bill): boolean => openLines(bill).length > 0

/** What each provider of these claims owes their payer. */
export function Debts({ bills }: { readonly bills: readonly Bill[] }): JSX.Element {
  const { institution } = useNetwork()
  const debts = new Map(bills.map((bill) => [`${bill.provider} ${bill.payer}`, bill]))
  const noteOf = ([key, bill]: [string, Bill]): JSX.Element | undefined =>
    bill.owed === undefined ? undefined : (
      <Note key={key} tone="warning">
        {text.owes(
          institution(bill.provider).name,
          institution(bill.payer).name,
          money(bill, bill.owed),
        )}
      </Note>
    )
  return <>{[...debts].map(noteOf)}</>
}

/** How a claim's payment differs from its decision. */
export function Settlement({ bill }: { readonly bill: Bill }): JSX.Element {
  const { payment } = bill
  const amounts = [
    [text.paidBefore, bill.paidBefore],
    [text.offset, payment?.offset || undefined],
    [bill.state === 'adjudicated' ? text.toPay : text.payment, payment?.amount],
    [text.overpaid, bill.overpaid],
  ] as const
  const items = amounts.flatMap(([label, cents]) =>
    cents === undefined ? [] : [[label, money(bill, cents)] as const],
  )
  return (
    <>
      {items.length > 0 && <Facts items={items} />}
      <Debts bills={[bill]} />
    </>
  )
}

interface ReviewProps {
  readonly busy: boolean
  /** `allowed` gives the cents to allow, or null for a denial. It throws for a mistyped amount. */
  readonly answer: (line: number, allowed: () => number | null) => unknown
}

function centsOf(typed: string): number {
  const [, whole, fraction = ''] = /^(\d{1,12})(?:\.(\d\d?))?$/.exec(typed.trim()) ?? []
  if (whole === undefined) throw new UserError(text.amountInvalid)
  return Number(whole + fraction.padEnd(2, '0'))
}

function Review({ line, busy, answer }: ReviewProps & { readonly line: BillLine }): JSX.Element {
  const [typed, setTyped] = useState('')
  const { number, code } = line
  return (
    <Form onSubmit={() => answer(number, () => centsOf(typed))}>
      <Field
        label={text.price(number, code)}
        hint={text.priceHint}
        value={typed}
        onInput={setTyped}
      />
      <div class="actions">
        <Button submit kind="primary" busy={busy}>
          {text.allowLine(number)}
        </Button>
        <Button busy={busy} onClick={() => answer(number, () => null)}>
          {text.denyLine(number)}
        </Button>
      </div>
    </Form>
  )
}

/** A form for each line that waits for a person. */
export function Reviews({ bill, ...props }: ReviewProps & { readonly bill: Bill }): JSX.Element {
  return (
    <>
      {openLines(bill).map((line) => (
        <Review key={line.number} line={line} {...props} />
      ))}
    </>
  )
}
