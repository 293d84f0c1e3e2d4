/** Reads a chart's log. */
import { foldChart } from '../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { Chart, ChartHead } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { decode } from '../../primitives/codec.ts'
import { fetchRows } from '../charts/log-pages.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'

export interface ChartLog {
  readonly head: ChartHead
  /** The rows in force, then those of an incomplete import. */
  readonly rows: readonly ChartRow[]
  readonly chart: Chart
  /** How many format 1 records the subject has. */
  readonly originals: number
  /** In a followed log: the accounts of a merged patient in hex, the survivor first. */
  readonly merged?: readonly string[] | undefined
  /** The claimed one of them that takes the new records, if there is one. */
  readonly home?: string | undefined
  /** In a followed log: the entries whose loss was accepted, by `placeNumberOf`. */
  readonly lost?: ReadonlySet<number>
  /** If the node sent them with the log: the encoded directives that name `collect`, in hex. */
  readonly collection?: readonly { readonly patient: string; readonly terms: string }[]
}

/** The newest log of a chart, for its subject or its institution. The node's word, not a proof. */
export async function getChartLog(
  client: Client,
  subject: Uint8Array,
  signed: SignedOptions = {},
): Promise<ChartLog> {
  const { head, rows: encoded, originals } = await fetchRows(client, subject, 0, signed)
  const rows = encoded.map((row) => decode(chartRow, bytesOf('rows', row)))
  return { head, rows, chart: foldChart(subject, rows.slice(0, head.revision)), originals }
}
