/** Fetches the rows of a chart's log, in as many calls as it takes. */
import { toHex } from '../../primitives/bytes.ts'
import { chartHead } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartHead } from '../../primitives/calls/charts/chart-log.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { invalidResponse } from '../invalid.ts'
import { bytesOf } from '../hex.ts'

const EMPTY: ChartHead = { revision: 0, bytes: 0, pending: null, erased: false }

export interface FetchedRows {
  readonly head: ChartHead
  /** Encoded, as hex. */
  readonly rows: readonly string[]
  readonly originals: number
  readonly merged?: readonly string[] | undefined
  readonly home?: string | undefined
  readonly lost?: ReadonlySet<number>
  readonly collection?: readonly { readonly patient: string; readonly terms: string }[]
}

export function fetchedRowsOf(answer: Omit<RpcResult<'chart_changes'>, 'asOf'>): FetchedRows {
  const { rows, originals, merged, home, lost } = answer
  const head = answer.head === null ? EMPTY : decode(chartHead, bytesOf('head', answer.head))
  return { head, rows, originals, merged, home, ...(lost && { lost: new Set(lost) }) }
}

/** The newest head, and the rows from position `from` on. */
export async function fetchRows(
  client: Client,
  subject: Uint8Array,
  from: number,
  signed: SignedOptions,
): Promise<FetchedRows> {
  const rows: string[] = []
  const ask = (paging: { paged?: true }) =>
    client.callSigned(
      'chart_changes',
      { subject: toHex(subject), from: from + rows.length, consistency: 'linearizable', ...paging },
      signed,
    )
  // Older nodes do not know `paged`, and have no log that needs it.
  let answer = await ask({}).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_RESPONSE_TOO_LARGE') throw error
    return ask({ paged: true })
  })
  for (;;) {
    const page = fetchedRowsOf(answer)
    for (const row of page.rows) rows.push(row)
    if (from + rows.length >= page.head.revision) return { ...page, rows }
    if (answer.rows.length === 0) throw invalidResponse('rows', 'must reach the revision')
    answer = await ask({ paged: true })
  }
}
