/** Prints claims for people, or as JSON. */
import type { Client } from '../../../client/create-client.ts'
import type { Bill } from '../client/types.ts'
import { formatCents } from '../interop/values.ts'
import { plain, table } from '../../../cli/support/output.ts'
import { hospitalName } from '../../../cli/support/patient-accounts.ts'
import { dayText } from '../../../cli/support/usage.ts'

const shortId = (id: string): string => id.slice(0, 12)
const centsText = (cents: number | undefined): string => (cents ? formatCents(cents) : '')

export const waitsForReview = ({ details }: Bill): boolean =>
  details?.lines.some(({ question }) => question !== undefined) === true

const stateOf = (bill: Bill): string =>
  [
    bill.state,
    waitsForReview(bill) && 'waits for review',
    bill.replacedBy && `replaced by ${shortId(bill.replacedBy)}`,
    bill.dispute && `dispute ${bill.dispute.state} (${bill.dispute.reason})`,
  ]
    .filter(Boolean)
    .join('; ')
const payableOf = ({ state, payable }: Bill): string =>
  state === 'submitted' ? '' : formatCents(payable)

export function listText(bills: readonly Bill[]): string {
  if (bills.length === 0) return 'no claims'
  const rows = bills.map((bill) => [
    shortId(bill.id),
    dayText(bill.submittedMs),
    plain(bill.details?.number ?? ''),
    plain(bill.details?.patient ?? ''),
    formatCents(bill.total),
    payableOf(bill),
    stateOf(bill),
  ])
  return table([['CLAIM', 'SUBMITTED', 'NUMBER', 'PATIENT', 'TOTAL', 'PAYABLE', 'STATE'], ...rows])
}

/** What each provider of these claims owes their payer. */
export async function debtLines(client: Client, bills: readonly Bill[]): Promise<string[]> {
  const debts = new Map(bills.map((bill) => [`${bill.provider} ${bill.payer}`, bill]))
  const lines = [...debts.values()]
    .filter(({ owed }) => owed !== undefined)
    .map(async ({ provider, payer, owed }) => {
      const debtor = await hospitalName(client, provider)
      const creditor = await hospitalName(client, payer)
      return plain(
        `${debtor} owes ${creditor} ${centsText(owed)}, which later payments are reduced by`,
      )
    })
  return Promise.all(lines)
}

export async function billText(client: Client, bill: Bill): Promise<string> {
  const { details, payment } = bill
  const facts = [
    ['claim', bill.id],
    ['state', stateOf(bill)],
    ['provider', await hospitalName(client, bill.provider)],
    ['payer', await hospitalName(client, bill.payer)],
    ['patient', details?.patient ?? ''],
    ['total', `${formatCents(bill.total)} ${details?.currency ?? ''}`],
    ['replaces', shortId(bill.replaces ?? '')],
    ['payable', payableOf(bill)],
    ['paid before', centsText(bill.paidBefore)],
    ['set against debt', centsText(payment?.offset)],
    [
      bill.state === 'adjudicated' ? 'to pay' : 'payment',
      payment ? formatCents(payment.amount) : '',
    ],
    ['overpaid', centsText(bill.overpaid)],
    ['to refund', centsText(bill.refundable)],
    ['provider owes', bill.owed ? `${centsText(bill.owed)} in all, to this payer` : ''],
  ].filter(([, value]) => value !== '')
  const lines = (details?.lines ?? []).map(({ number, date, code, charge, decision, question }) => [
    ...[`${number}`, date, code, formatCents(charge)],
    ...(decision ? [decision.paid, decision.patientShare].map(formatCents) : ['', '']),
    decision?.reason ?? question ?? '',
  ])
  const heading = ['LINE', 'DATE', 'CODE', 'CHARGE', 'PLAN PAYS', 'PATIENT PAYS', 'REASON']
  const tables = lines.length === 0 ? [facts] : [facts, [heading, ...lines]]
  return tables.map((rows) => table(rows.map((row) => row.map(plain)))).join('\n\n')
}
