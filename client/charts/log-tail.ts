/** Reads the end of a chart's log, at a cost that does not grow with its earlier rows. */
import { equalBytes } from '../../primitives/bytes.ts'
import { chartRow, type ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { decode } from '../../primitives/codec.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { fetchRows } from './log-pages.ts'

/** No log has a row here, so asking from it gives the head alone. */
const BEYOND_END = 0xffff_ffff

const areOfOneImport = ({ change: a }: ChartRow, { change: b }: ChartRow): boolean =>
  a.kind === 'pack' && b.kind === 'pack' && equalBytes(a.value.import, b.value.import)

/** Returns the rows in force that are late. `isLate` must hold from some block on. */
export async function readLateRows(
  client: Client,
  subject: Uint8Array,
  isLate: (row: ChartRow) => boolean,
  signed: SignedOptions,
): Promise<ChartRow[]> {
  const { revision } = (await fetchRows(client, subject, BEYOND_END, signed)).head
  for (let count = 1; ; count *= 4) {
    const from = Math.max(0, revision - count)
    const { head, rows: encoded } = await fetchRows(client, subject, from, signed)
    const rows = encoded
      .slice(0, head.revision - from)
      .map((row) => decode(chartRow, bytesOf('rows', row)))
    // The packs of an import enter the log with its last, so only that one dates the rows before it.
    const hasEarlyRow = rows.some((row, at) => {
      const next = rows[at + 1]
      return !isLate(row) && (next === undefined || !areOfOneImport(row, next))
    })
    if (from === 0 || hasEarlyRow) return rows.filter(isLate)
  }
}
