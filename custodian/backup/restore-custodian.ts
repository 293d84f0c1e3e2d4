/** Restores every chart that an institution keeps, and finds the format 1 records that are lost. */
import { bytesOf } from '../../client/hex.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { heads, marks } from '../../contracts/charts/tables.ts'
import {
  recordCounts,
  recordLists,
  records,
  sections,
  versions,
} from '../../contracts/records/tables.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { subjectPages } from '../../institution/charts/subject-pages.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { restoreChart } from './restore-chart.ts'
import type { RestoreParts } from './restore-chart.ts'

const AT_ONCE = 8

export interface RestoreReport {
  charts: number
  /** Packs whose keys this run restored. */
  packs: number
  /** What a further run may still restore. `pack` is null where the whole chart failed. */
  readonly failed: {
    readonly subject: string
    readonly pack: string | null
    readonly code: string
  }[]
  /** Patients whose tag key had no backup. */
  readonly withoutTagKey: string[]
  /** Format 1 records that were not repacked, and whose keys this custodian does not have. */
  readonly lostRecords: { readonly subject: string; readonly record: string }[]
}

/**
 * Restores all charts, several at a time, and reports what is still missing. Safe to repeat. Stops
 * at the first error that would hit every chart, such as an outage.
 */
export async function restoreCustodian(
  parts: RestoreParts & { readonly member: number },
  onProgress: (done: number, total: number) => void = () => {},
): Promise<RestoreReport> {
  const { client } = parts
  const report: RestoreReport = {
    charts: 0,
    packs: 0,
    failed: [],
    withoutTagKey: [],
    lostRecords: [],
  }

  async function restoreSubject(subject: string): Promise<void> {
    const id = bytesOf('items', subject, 32)
    const { packs, failed, lacksTagKey } = await restoreChart(parts, id)
    report.packs += packs
    report.failed.push(...failed.map((each) => ({ subject, ...each })))
    if (lacksTagKey) report.withoutTagKey.push(subject)
    for await (const record of findLostRecords(parts, id))
      report.lostRecords.push({ subject, record })
  }

  for await (const { items, total } of subjectPages(client)) {
    await forEachBounded(items, AT_ONCE, async (subject) => {
      try {
        await restoreSubject(subject)
      } catch (error) {
        if (!concernsOneChart(error)) throw error
        report.failed.push({ subject, pack: null, code: error.code })
      }
      report.charts++
      onProgress(report.charts, total)
    })
  }
  return report
}

/** Whether the error is limited to one chart, so that the restore can go on with the others. */
function concernsOneChart(error: unknown): error is SteleError {
  // A denial hits every chart: it means that the recovery has ended, or has not begun.
  if (errorCode(error) === 'CLIENT_ACCESS_DENIED') return false
  return error instanceof SteleError && !error.retryable
}

/** Yields the ids, in hex, of the subject's format 1 records whose keys the folder lacks. */
async function* findLostRecords(
  { client, keys, member }: RestoreParts & { readonly member: number },
  subject: Uint8Array,
): AsyncGenerator<string> {
  const formatOneRecords = await remoteState(client, 'final').read((reader) =>
    listFormatOneRecords(reader, subject, member),
  )
  for (const { record, version, commitment } of formatOneRecords) {
    const found = await keys.sections.find(record, version, [commitment])
    if (found === undefined) yield toHex(record)
  }
}

/** Lists the live records in `member`'s custody that exist only in format 1. Absent rows are skipped. */
export function listFormatOneRecords(
  reader: Reader,
  subject: Uint8Array,
  member: number,
): { record: Uint8Array; version: number; commitment: Uint8Array }[] {
  const count = reader.get(recordCounts, subject) ?? 0
  if (reader.get(heads, subject)?.erased === true) return []
  return Array.from({ length: count }, (_, i) => reader.get(recordLists, subject, i)).flatMap(
    (record) => {
      if (record === undefined) return []
      const status = reader.get(marks, record)
      const version = reader.get(records, record)?.current
      const isRepacked = status?.continued === true
      const isLive = (status?.state ?? 'live') === 'live'
      if (version === undefined || isRepacked || !isLive) return []
      const commitment = reader.get(sections, record, version, 0)?.commitment
      const keepers = reader.get(versions, record, version)?.custodians ?? []
      const isOurs = keepers.some((keeper) => custodianMember(reader, keeper) === member)
      return isOurs && commitment !== undefined ? [{ record, version, commitment }] : []
    },
  )
}
