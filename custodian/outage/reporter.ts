/**
 * Brings the journal's reads into the patients' trails, once the network works again.
 *
 * The ledger takes each read and each emergency once, so any step can be repeated after a crash. An
 * entry is deleted only when its decision is final and its details are deposited.
 */
import { decisionOf, depositDetails, openedOf } from '../../client/actions/request-access.ts'
import { sendAndWait, waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import type { ConfirmedReceipt } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { isRetryable } from '../../client/errors.ts'
import { causeOf, resultOf } from '../../client/failed-call.ts'
import { outageReads, reportId } from '../../contracts/access/version-4.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Task } from '../../host/tasks.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Journal, JournalEntry, Journalled } from './journal.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 2_000 } as const
const AT_ONCE = 16
const CALL_MS = 10_000
const RETRY_MS = 60_000
/** The details are there from an earlier attempt, or the patient has deleted them since. */
const DEPOSITED = ['MAILBOX_CONFLICT', 'MAILBOX_DELETED']

export interface ReporterParts {
  /** Signs as the institution. */
  readonly client: Client
  readonly journal: Journal
  readonly logger: Logger
  readonly signal: AbortSignal
}

export function reportTask({ client, journal, logger, signal }: ReporterParts): Task {
  /** When each read whose report has failed is tried again. It stays in the journal meanwhile. */
  const retryAtMs = new Map<string, number>()
  const isDue = ({ id, isReported }: Journalled): boolean =>
    !isReported && client.nowMs() >= (retryAtMs.get(id) ?? 0)

  /** Resolves with undefined if the ledger has this report already. */
  const unlessKnown = (sending: Promise<ConfirmedReceipt>): Promise<ConfirmedReceipt | undefined> =>
    sending.catch((error: unknown) => {
      if (resultOf(error) !== 'OUTAGE_REPORTED') throw error
      return undefined
    })

  async function reportEmergency({ judged: { read, emergency } }: JournalEntry): Promise<void> {
    const args = { read, emergency: emergency! }
    const call = { contract: 'emergency', call: 'reportOutageEmergency', args } as const
    await unlessKnown(sendAndWait(client, call, { signal })).catch((error: unknown) => {
      if (resultOf(error) !== 'OUTAGE_KEY_UNKNOWN') throw error
      logger.warn(
        {},
        'a break-glass cannot go to review, since its key is gone; its reads are flagged',
      )
    })
  }

  async function findReceipt(judged: JournalEntry['judged']): Promise<ConfirmedReceipt> {
    const state = remoteState(client, 'linearizable', { signal })
    const transaction = await state.read((reader) => reader.get(outageReads, reportId(judged)))
    // The state proves that it is committed, so waiting does not help if the node has pruned it.
    const { firstHeight } = await client.call('tx_status', { id: toHex(transaction!) }, { signal })
    if (firstHeight !== undefined) {
      const message = 'the node has pruned the block of this report'
      throw new SteleError({ code: 'BLOCK_PRUNED', message, details: { firstHeight } })
    }
    return waitForReceipt(client, transaction!, { signal, waitMs: CALL_MS })
  }

  async function reportRead(id: string, { judged, details }: JournalEntry): Promise<void> {
    const call = { contract: 'access', call: 'reportOutageRead', args: judged } as const
    try {
      const sent = await unlessKnown(sendAndWait(client, call, { signal }))
      const receipt = sent ?? (await findReceipt(judged))
      // A permit has no recipients if the patient's chart has been erased since.
      if (judged.grant !== null && openedOf(receipt)!.recipients.length === 0) return
      await depositDetails(client, decisionOf(receipt), receipt, details.salt, details, { signal })
    } catch (error) {
      const code = errorCode(error) ?? ''
      if (code === 'BLOCK_PRUNED')
        logger.warn({ read: id }, 'a read is in the trail, but it is too late to add its details')
      else if (!DEPOSITED.includes(code)) throw error
    }
  }

  /** Only a fault of the network ends the pass, so that one entry cannot hold up the others. */
  async function attempt(id: string, work: (entry: JournalEntry) => Promise<void>): Promise<void> {
    try {
      await work(await journal.read(id))
    } catch (error) {
      if (signal.aborted || isRetryable(error)) throw error
      retryAtMs.set(id, client.nowMs() + RETRY_MS)
      logger.error(
        { read: id, code: causeOf(error) },
        'a read of an outage is not in its trail yet',
      )
    }
  }

  async function report(entries: readonly Journalled[]): Promise<void> {
    // An emergency is reported once, by a read of its furthest step.
    const byEmergency = new Map<string, Journalled>()
    for (const each of entries) {
      const { emergency } = each
      if (emergency && (emergency.full || !byEmergency.has(emergency.id)))
        byEmergency.set(emergency.id, each)
    }
    await forEachBounded([...byEmergency.values()], AT_ONCE, ({ id }) =>
      attempt(id, reportEmergency),
    )
    // A read whose emergency has failed waits with it, so that the review is not forgotten.
    await forEachBounded(entries.filter(isDue), AT_ONCE, (each) =>
      attempt(each.id, async (entry) => {
        await reportRead(each.id, entry)
        each.isReported = true
        retryAtMs.delete(each.id)
      }),
    )
    const count = entries.filter(({ isReported }) => isReported).length
    logger.info({ count }, "reads of an outage have entered the patients' trails")
  }

  async function pass(): Promise<void> {
    if (journal.size === 0) return
    const options = { signal, retries: 0, timeoutMs: CALL_MS }
    const { sinceMs } = await client.callSigned('outage_status', {}, options)
    if (sinceMs !== null) return
    const { entries } = journal
    for (const { id, isReported, keepUntilMs } of entries)
      if (isReported && client.nowMs() > keepUntilMs) await journal.delete(id)
    if (entries.some(isDue)) await report(entries.filter(isDue))
  }

  return {
    schedule: SCHEDULE,
    failure: 'the reads of an outage have not reached the trails yet',
    level: 'warn',
    pass,
    changes: journal.changes,
    hasWorkLeft: () => journal.unreported > retryAtMs.size,
  }
}
