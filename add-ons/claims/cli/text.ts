/** Prints claims for people, or as JSON. */
import type { Client } from '../../../client/create-client.ts'
import type { Bill } from '../client/types.ts'
import { formatCents } from '../interop/values.ts'
import { plain, table } from '../../../cli/support/output.ts'
import { hospitalName } from '../../../cli/support/patient-accounts.ts'
import { dayText } from '../../../cli/support/usage.ts'

const stateOf = ({ state, dispute }: Bill): string =>
  dispute === null ? state : `${state}; dispute ${dispute.state} (${dispute.reason})`
const payableOf = ({ state, payable }: Bill): string =>
  state === 'submitted' ? '' : formatCents(payable)

export function listText(bills: readonly Bill[]): string {
  if (bills.length === 0) return 'no claims'
  const rows = bills.map((bill) => [
    bill.id.slice(0, 12),
    dayText(bill.submittedMs),
    plain(bill.details?.number ?? ''),
    plain(bill.details?.patient ?? ''),
    formatCents(bill.total),
    payableOf(bill),
    stateOf(bill),
  ])
  return table([['CLAIM', 'SUBMITTED', 'NUMBER', 'PATIENT', 'TOTAL', 'PAYABLE', 'STATE'], ...rows])
}

export async function billText(client: Client, bill: Bill): Promise<string> {
  const { details } = bill
  const facts = [
    ['claim', bill.id],
    ['state', stateOf(bill)],
    ['provider', await hospitalName(client, bill.provider)],
    ['payer', await hospitalName(client, bill.payer)],
    ['patient', details?.patient ?? ''],
    ['total', `${formatCents(bill.total)} ${details?.currency ?? ''}`],
    ['payable', payableOf(bill)],
  ].filter(([, value]) => value !== '')
  const lines = (details?.lines ?? []).map(({ number, date, code, charge, decision }) => [
    ...[`${number}`, date, code, formatCents(charge)],
    ...(decision ? [decision.paid, decision.patientShare].map(formatCents) : ['', '']),
    decision?.reason ?? '',
  ])
  const heading = ['LINE', 'DATE', 'CODE', 'CHARGE', 'PLAN PAYS', 'PATIENT PAYS', 'REASON']
  const tables = lines.length === 0 ? [facts] : [facts, [heading, ...lines]]
  return tables.map((rows) => table(rows.map((row) => row.map(plain)))).join('\n\n')
}
