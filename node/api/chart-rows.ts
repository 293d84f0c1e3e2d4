/** The rows in one answer of `chart_changes`. */
import { readRows } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import { chartRow } from '../../primitives/calls/chart-row.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'

/** Any log of protocol 2 fits in `whole`. As hex, it stays below the 10 MiB of a response. */
const ROW_BYTES = { page: 1024 * 1024, whole: 4 * 1024 * 1024 }

/** Only a caller that asks for pages gets a part. Throws `RPC_RESPONSE_TOO_LARGE`. */
export function listRows(
  reader: Reader,
  subject: Uint8Array,
  from: number,
  isPaged: boolean,
  limits = ROW_BYTES,
): string[] {
  const { revision = 0, pending } = reader.get(heads, subject) ?? {}
  const end = revision + (pending?.packs.length ?? 0)
  const listed: string[] = []
  let bytes = 0
  for (let position = from; position < end; position++) {
    // Pending rows can be replaced between two calls, so no page ends among them.
    if (isPaged && bytes >= limits.page && position < revision) break
    const row = encode(chartRow, readRows(reader, subject, position, position + 1)[0]!)
    bytes += row.length
    if (!isPaged && bytes > limits.whole) {
      throw new SteleError({
        code: 'RPC_RESPONSE_TOO_LARGE',
        message:
          'the log of this chart is too long for one answer; upgrade the client, or ask with `paged`',
      })
    }
    listed.push(toHex(row))
  }
  return listed
}
