/** Lists an institution's withdrawals, and undoes them with its governance key. */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { bytesToText, fromHex, toHex } from '../../../primitives/bytes.ts'
import { withdrawalsInForce } from '../../../primitives/calls/charts/announcements.ts'
import { CHART_LIMITS, reopeningBytes } from '../../../primitives/calls/charts/charts.ts'
import type { WithdrawalReason } from '../../../primitives/calls/charts/charts.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcCustodySubjects } from '../../../primitives/rpc-types.ts'
import { createSigner } from '../../../primitives/signature.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { resultOf } from '../../failed-call.ts'
import { getChartLog } from '../get-chart-log.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import type { GovernanceOptions } from './waiting-erasures.ts'

export interface Withdrawal {
  /** The id of its transaction. */
  readonly id: Uint8Array
  readonly subject: Uint8Array
  readonly height: number
  readonly timeMs: number
  readonly reason: WithdrawalReason
  /** How many records it named. */
  readonly records: number
}

export interface WithdrawalQuery extends SignedOptions {
  /** Default: every chart that the institution keeps. */
  readonly subject?: Uint8Array
  /** The lowest block height. Default: 0. */
  readonly since?: number
}

export interface Reopened {
  readonly reopened: readonly Withdrawal[]
  /** Their chart was erased, or another caller undid some of them, after they were listed. */
  readonly skipped: readonly Withdrawal[]
}

const CHARTS_AT_ONCE = 8

async function keptSubjects(client: Client, options: SignedOptions): Promise<Uint8Array[]> {
  const subjects: Uint8Array[] = []
  for (let from: RpcCustodySubjects['next'] | undefined; from !== null;) {
    const params = from === undefined ? {} : { from }
    const page: RpcCustodySubjects = await client.callSigned('custody_subjects', params, options)
    subjects.push(...page.items.map(fromHex))
    from = page.next
  }
  return subjects
}

/**
 * The withdrawals that can be undone, oldest first, without those whose records were all erased
 * since. For an institution's client. Without `subject` it reads the log of each of its charts.
 */
export async function listWithdrawals(
  client: Client,
  { subject: only, since = 0, ...options }: WithdrawalQuery = {},
): Promise<Withdrawal[]> {
  const found: Withdrawal[] = []
  const subjects = only === undefined ? await keptSubjects(client, options) : [only]
  await forEachBounded(subjects, CHARTS_AT_ONCE, async (subject) => {
    const { head, rows } = await getChartLog(client, subject, options)
    if (head.erased) return
    const erasedAt = new Map<string, number>()
    rows.forEach(({ change }, position) => {
      if (change.kind !== 'erasure') return
      for (const record of change.value.records) erasedAt.set(bytesToText(record), position)
    })
    for (const { id, position, reason, records } of withdrawalsInForce(rows)) {
      const height = Number(rows[position]!.height)
      const timeMs = Number(rows[position]!.timeMs)
      const isErased = records.every((each) => (erasedAt.get(bytesToText(each)) ?? -1) > position)
      if (height < since || isErased) continue
      found.push({
        id: Uint8Array.from(id),
        subject,
        height,
        timeMs,
        reason,
        records: records.length,
      })
    }
  })
  return found.sort((a, b) => a.height - b.height)
}

/** Each batch names no more records than one withdrawal may, which keeps it within its cost. */
function batchesOf(withdrawals: readonly Withdrawal[]): Withdrawal[][] {
  const batches: Withdrawal[][] = []
  let records = Infinity
  for (const withdrawal of withdrawals) {
    records += withdrawal.records
    if (
      records > CHART_LIMITS.recordsPerCallMax ||
      batches.at(-1)!.length === CHART_LIMITS.undoneMax
    ) {
      batches.push([])
      records = withdrawal.records
    }
    batches.at(-1)!.push(withdrawal)
  }
  return batches
}

/**
 * Undoes withdrawals from `listWithdrawals`, in any number of charts. A record stays closed if it is
 * erased, waits for its erasure, or another withdrawal closes it too. After an interruption, list
 * again and repeat. Throws `UPGRADE_VOTE_MISSING` before protocol 3.
 *
 * @example
 * const withdrawals = await listWithdrawals(client, { since: 5120 })
 * await reopenRecords(client, withdrawals, { governanceKey })
 */
export async function reopenRecords(
  client: Client,
  withdrawals: readonly Withdrawal[],
  { governanceKey, ...options }: GovernanceOptions,
): Promise<Reopened> {
  const signer = createSigner(governanceKey)
  const reopened: Withdrawal[] = []
  const skipped: Withdrawal[] = []
  const charts = [...Map.groupBy(withdrawals, ({ subject }) => toHex(subject)).values()]
  await forEachBounded(charts, CHARTS_AT_ONCE, async (own) => {
    const { subject } = own[0]!
    for (const batch of batchesOf(own)) {
      const ids = batch.map(({ id }) => id)
      const signature = signer.sign(reopeningBytes(client.chain.id, subject, ids))
      const args = { subject, withdrawals: ids, signature }
      const call = { contract: 'charts', call: 'reopen', args } as const
      try {
        await sendAndWait(client, call, { ...options, everywhere: true })
        reopened.push(...batch)
      } catch (error) {
        // One chart that has just changed must not keep the others closed.
        const result = resultOf(error)
        if (result === 'CALL_UNKNOWN') {
          const message = 'undoing a withdrawal needs protocol 3; see `stele member upgrade`'
          throw new SteleError({ code: 'UPGRADE_VOTE_MISSING', message, cause: error })
        }
        if (result !== 'WITHDRAWAL_UNKNOWN' && result !== 'CHART_ERASED') throw error
        skipped.push(...batch)
      }
    }
  })
  return { reopened, skipped }
}
