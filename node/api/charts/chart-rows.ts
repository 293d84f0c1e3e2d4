/** What `chart_changes` and `visit_rows` tell of a chart. */
import { heads, rows } from '../../../contracts/charts/tables.ts'
import { recordCount, type Reader } from '../../../contracts/index.ts'
import { COST } from '../../../contracts/runtime/cost.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { chartHead } from '../../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { ChartChanges } from '../../../rpc/shapes/chart.ts'
import { lostPlaces } from '../../charts/accepted-losses.ts'
import { homeOf, mergedField, mergedWith } from '../../charts/merged-accounts.ts'

/** Any log of protocol 2 fits in `whole`. As hex, it stays below the 10 MiB of a response. */
const ROW_BYTES = { page: 1024 * 1024, whole: 4 * 1024 * 1024 }

export function chartState(reader: Reader, id: Uint8Array): Omit<ChartChanges, 'rows' | 'asOf'> {
  const head = reader.get(heads, id)
  const merged = mergedWith(reader, id)
  const home = homeOf(reader, id, merged)
  const lost = lostPlaces(reader, id)
  return {
    head: head === undefined ? null : toHex(encode(chartHead, head)),
    originals: recordCount(reader, id),
    ...mergedField(id, merged),
    ...(home && { home: toHex(home) }),
    ...(lost.length > 0 && { lost }),
  }
}

const tooLong = (): SteleError =>
  new SteleError({
    code: 'RPC_RESPONSE_TOO_LARGE',
    message:
      'the log of this chart is too long for one answer; upgrade the client, or ask with `paged`',
  })

/** Takes the stored bytes if the reader has them. Decoding a long log would take most of the time. */
const encodedRow = (reader: Reader, subject: Uint8Array, position: number): Uint8Array =>
  reader.getEncoded?.(rows, subject, position) ??
  encode(chartRow, reader.get(rows, subject, position)!)

/** Only a caller that asks for pages gets a part. Throws `RPC_RESPONSE_TOO_LARGE`. */
export function listRows(
  reader: Reader,
  subject: Uint8Array,
  from: number,
  isPaged: boolean,
  limits = ROW_BYTES,
): string[] {
  const { revision = 0, bytes: cost = 0, pending } = reader.get(heads, subject) ?? {}
  // The head tells the size of the whole log, so a long one is refused before any row is read.
  if (!isPaged && from === 0 && cost - revision * COST.read > limits.whole) throw tooLong()
  const end = revision + (pending?.packs.length ?? 0)
  const listed: Uint8Array[] = []
  let bytes = 0
  for (let position = from; position < end; position++) {
    // Pending rows can be replaced between two calls, so no page ends among them.
    if (isPaged && bytes >= limits.page && position < revision) break
    const row = encodedRow(reader, subject, position)
    bytes += row.length
    if (!isPaged && bytes > limits.whole) throw tooLong()
    listed.push(row)
  }
  return listed.map(toHex)
}
