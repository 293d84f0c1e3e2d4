/** Reads charts from the state. */
import { foldChart } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { accounts } from '../identity/accounts.ts'
import type { Account } from '../identity/accounts.ts'
import { actsAsAuditor } from '../identity/auditors.ts'
import { isPrivacyOfficerOf } from '../identity/officers.ts'
import { records } from '../records/tables.ts'
import type { Caller } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { auditors, closedCharts, heads, marks, rows, successors } from './tables.ts'

/** Rows `from` to before `to` of a chart's log. */
export function readRows(
  reader: Reader,
  subject: Uint8Array,
  from: number,
  to: number,
): ChartRow[] {
  return Array.from({ length: Math.max(0, to - from) }, (_, i) =>
    reader.get(rows, subject, from + i)!,
  )
}

/** The records of a subject. An import that is not complete does not show. */
export function readChart(reader: Reader, subject: Uint8Array): Chart {
  const revision = reader.get(heads, subject)?.revision ?? 0
  return foldChart(subject, readRows(reader, subject, 0, revision))
}

/** The member that keeps the charts of the accounts that `member` enrolled: itself or a successor. */
export function custodianMember(reader: Reader, member: number): number {
  // A successor is a member when it is named and a departed member never returns, so this ends.
  for (let current = member; ;) {
    const next = reader.get(successors, current)
    if (next === undefined) return current
    current = next
  }
}

/** The members that kept those charts before `custodianMember`, from `member` on. */
export function formerKeepersOf(reader: Reader, member: number): number[] {
  const next = reader.get(successors, member)
  return next === undefined ? [] : [member, ...formerKeepersOf(reader, next)]
}

/** Patients have charts. So do institutions, for resources that are about no patient. */
export const hasChart = ({ kind }: Account): boolean => kind === 'patient' || kind === 'institution'

export function isCustodianOf(reader: Reader, subject: Uint8Array, caller: Caller): boolean {
  const account = reader.get(accounts, subject)
  if (caller.kind !== 'institution' || account === undefined || !hasChart(account)) return false
  return custodianMember(reader, account.member) === caller.member
}

/** The keys that the details of a request must be sealed to: the subject's, then one per auditor. */
export function detailsRecipients(
  {
    reader,
    timeMs,
    protocol,
  }: { readonly reader: Reader; readonly timeMs: bigint; readonly protocol: number },
  subject: Account,
): Uint8Array[] {
  const listed = reader.get(auditors, custodianMember(reader, subject.member)) ?? []
  const active = listed.flatMap((id) => {
    const account = reader.get(accounts, id)!
    if (account.suspended) return []
    // Only protocol 5 can list another kind of account.
    if (account.kind !== 'auditor')
      return isPrivacyOfficerOf(reader, id, account.member, timeMs) ? [account] : []
    return protocol < AUTHORITY_PROTOCOL || actsAsAuditor(reader, id, account, timeMs)
      ? [account]
      : []
  })
  const keys = [...subject.sealKeys, ...active.map(({ sealKeys }) => sealKeys.at(-1)!)]
  return keys.map(({ key }) => key)
}

/** Whether the format 1 versions of a record were erased, alone or with everything of its subject. */
export function isErasedInFormatOne(reader: Reader, record: Uint8Array): boolean {
  if (reader.get(marks, record)?.state === 'erased') return true
  const subject = reader.get(records, record)?.subject
  return subject !== undefined && reader.get(heads, subject)?.erased === true
}

/** Whether an erasure of everything waits. Earlier protocols must not pay for the read. */
export const isChartClosed = (reader: Reader, protocol: number, subject: Uint8Array): boolean =>
  protocol >= AUTHORITY_PROTOCOL && reader.get(closedCharts, subject) !== undefined
