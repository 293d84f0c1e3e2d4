/**
 * Erases the originals, files and drugs that go with erased records (docs/reference/spec/links.md).
 * It works from the logs alone and remembers nothing, so it can be repeated at any time.
 *
 * Such a record is a leftover. Its link to the erased record is `stored` if every version came with
 * it, and it is then erased at once. A link that was `added` later proves nothing, so that erasure
 * waits for the usual delay, and can be undone.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { mergedLogs } from '../../institution/charts/merged-charts.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { causeOf } from '../../client/failed-call.ts'
import { withRoom } from '../../client/packs/chart-index.ts'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import { announcedBy, undoneIn } from '../../primitives/calls/charts/announcements.ts'
import { recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import {
  leftoverOf,
  linkedFold,
  type Leftover,
} from '../../primitives/calls/charts/record-links.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { retry } from '../../primitives/async/retry.ts'

/** Calls are small, because one that costs too much holds up all of the institution's transactions. */
const RECORDS_PER_CALL = 16
/** Outlasts the longest wait that a node imposes after such a call. */
const THROTTLED = { attempts: 70, pauseMs: 1_000 } as const

export interface LeftoverParts {
  /** Signs as the institution. */
  readonly client: Client
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** The records of one `eraseLinked` call. */
export interface Leftovers {
  readonly subject: Uint8Array
  readonly link: Leftover
  readonly records: Uint8Array[]
}

/** Whether the whole chart, or any single record of it, has been erased. */
export const hasErasure = ({ head, chart }: ChartLog): boolean =>
  head.erased || chart.lastErasure >= 0

/** The records that wait for their erasure, or that an undo has saved since the chart's last one. */
function findWaitingOrSpared({ chart, rows }: ChartLog): Set<string> {
  const undone = undoneIn(rows.slice(chart.lastErasure + 1))
  const sparedRecords = rows
    .filter(({ transaction }) => undone.has(bytesToText(transaction)))
    .flatMap((row) => announcedBy(row) ?? [])
  return new Set([...chart.waiting.keys(), ...sparedRecords.map(bytesToText)])
}

/**
 * Finds the records that go with erased ones, grouped into calls. One `added` record would make a
 * whole call wait, so the two kinds never share a call.
 */
export function findLeftovers(logs: readonly ChartLog[]): Leftovers[] {
  if (!logs.some(hasErasure)) return []
  const folds = logs.map(({ chart }) => linkedFold(chart))
  return logs.flatMap((log, at) => {
    const { chart } = log
    const others = folds.toSpliced(at, 1)
    const waitingOrSpared = findWaitingOrSpared(log)
    const calls: Leftovers[] = []
    for (const history of chart.histories.values()) {
      const link = leftoverOf(folds[at]!, history, () => others)
      if (link === undefined) continue
      const record = recordIdOf(chart, history[0]!)
      // A delayed erasure is not announced twice, after an undo, or if the chart awaits erasure.
      const mayAnnounce = !chart.isClosed && !waitingOrSpared.has(bytesToText(record))
      if (link === 'added' && !mayAnnounce) continue
      const call = calls.findLast((each) => each.link === link)
      if (call !== undefined && call.records.length < RECORDS_PER_CALL) call.records.push(record)
      else calls.push({ subject: chart.subject, link, records: [record] })
    }
    return calls
  })
}

/**
 * Erases a patient's leftovers until none is left, since an erased document may leave its file
 * over. A call fails if the chart has changed under it, and the caller tries again.
 */
export async function eraseLeftovers(services: LeftoverParts, subject: Uint8Array): Promise<void> {
  for (;;) {
    let count = 0
    for (const call of findLeftovers(await mergedLogs(services, subject)))
      count += await sendErasure(services, call)
    if (count === 0) return
    services.logger.info({ account: toHex(subject), count }, 'linked records erased')
  }
}

/**
 * Sends one call, and splits it if it costs too much. Returns how many records it erased or
 * announced.
 */
async function sendErasure(
  services: LeftoverParts,
  { subject, records }: Omit<Leftovers, 'link'>,
  call: 'eraseLinked' | 'erase' = 'eraseLinked',
): Promise<number> {
  const { client, signal } = services
  const send = (): Promise<unknown> =>
    sendAndWait(client, { contract: 'charts', call, args: { subject, records } }, { signal })
  try {
    await retry(() => withRoom(client, subject, { signal }, send), {
      ...THROTTLED,
      signal,
      when: (error) => errorCode(error) === 'ACCOUNT_THROTTLED',
    })
    return records.length
  } catch (error) {
    const cause = causeOf(error)
    if (cause === 'ALREADY_DONE') return 0
    if (cause !== 'TX_COST_TOO_HIGH' || call === 'erase') throw error
  }
  // The contract cannot check so many links, so this erasure waits like any other.
  if (records.length === 1) return sendErasure(services, { subject, records }, 'erase')
  let count = 0
  for (const record of records) count += await sendErasure(services, { subject, records: [record] })
  return count
}
