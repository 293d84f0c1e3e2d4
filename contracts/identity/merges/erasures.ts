/**
 * Decides which merged accounts an erasure of everything reaches (docs/reference/spec/merges.md).
 * A merge can be a mistake, so the ledger only closes them. Their institution then erases them,
 * takes them out of the group, or spares them for the care that came after the erasure.
 */
import { PLANS_PROTOCOL } from '../../../primitives/protocol.ts'
import { isChartClosed } from '../../charts/read.ts'
import { closedCharts, heads, rows } from '../../charts/tables.ts'
import type { ApplyContext } from '../../runtime/contract.ts'
import type { Reader } from '../../runtime/table.ts'
import { accounts } from '../accounts.ts'
import { bindersIn, memberOf, mergeRowOf, spared, type Member } from './tables.ts'

/** Whether everything of the account is erased, or waits for that. */
export const isWhollyErased = (reader: Reader, id: Uint8Array): boolean =>
  reader.get(heads, id)?.erased === true || reader.get(closedCharts, id) !== undefined

/** An institution that erases an unclaimed duplicate tidies up, and does not erase the patient. */
const standsForPatient = (reader: Reader, { account, into }: Member): boolean =>
  into === null || reader.get(accounts, account)!.signKeys.length > 0

function isEnrolledAfterErasure(reader: Reader, subject: Uint8Array, erased: Uint8Array): boolean {
  const head = reader.get(heads, erased)
  if (head?.erased !== true) return false
  const erasure = reader.get(rows, erased, head.revision - 1)!
  return reader.get(accounts, subject)!.createdHeight > erasure.height
}

/** The merged accounts whose erasure reaches `subject`, and on which staff have not decided. */
export function findReachingErasures(reader: Reader, subject: Uint8Array): Uint8Array[] {
  const { group } = mergeRowOf(reader, subject)
  return bindersIn(group, subject).filter(
    (other) =>
      isWhollyErased(reader, other) &&
      standsForPatient(reader, memberOf(group, other)!) &&
      reader.get(spared, subject, other) === undefined &&
      !isEnrolledAfterErasure(reader, subject, other),
  )
}

export const isClosedByMerge = (reader: Reader, protocol: number, subject: Uint8Array): boolean =>
  protocol >= PLANS_PROTOCOL && findReachingErasures(reader, subject).length > 0

/** Whether the chart's own erasure waits, or that of a merged account has closed it. */
export const isClosedToReaders = (reader: Reader, protocol: number, subject: Uint8Array): boolean =>
  isChartClosed(reader, protocol, subject) || isClosedByMerge(reader, protocol, subject)

/** An erasure reaches only the accounts that were merged at its time. */
export function spareNewcomers(
  context: ApplyContext,
  newcomers: readonly Member[],
  group: readonly Member[],
): void {
  if (context.block.protocol < PLANS_PROTOCOL) return
  for (const erased of group.filter(({ account }) => isWhollyErased(context, account))) {
    for (const { account } of newcomers)
      context.put(spared, [account, erased.account], context.block.height)
  }
}
