/** Lists the records whose own text may repeat those that a patient erases. */
import { hostname } from 'node:os'
import { readMergedChart } from '../../../client/actions/read-chart.ts'
import type { Account } from '../../../client/account.ts'
import type { Client } from '../../../client/create-client.ts'
import type { ErasurePreview, LinkedRecord } from '../../../client/links/preview-erasure.ts'
import { itemsOf } from '../../../client/summary/items.ts'
import { findRepeating } from '../../../client/summary/repeats.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'

export interface Repeating {
  readonly repeating: readonly LinkedRecord[]
  /** Why some or all records were not searched. */
  readonly notSearched?: string
}

export const NOT_THE_PATIENT: Repeating = {
  repeating: [],
  notSearched: "only the patient's own wallet opens them",
}

/** Reads her charts. One that does not open is reported, and does not hold up the erasure. */
export async function searchOwnCharts(
  client: Client,
  own: readonly Account[],
  records: readonly string[],
  { erased, closed }: ErasurePreview,
): Promise<Repeating> {
  const accounts = own.map((account) => ({ subject: account.id, account }))
  const details = { who: 'The patient', device: hostname(), reason: 'preview an erasure' }
  const going = new Set([...erased, ...closed].map(({ record }) => toHex(record)))
  try {
    const input = { accounts, purpose: 'PATRQT', details } as const
    const { resources, missing, failed } = await readMergedChart(client, input, { partial: true })
    const repeating = findRepeating(itemsOf(resources), records)
      .filter(({ record }) => !going.has(record))
      .map(({ resource: { subject, record } }) => ({ subject, record, kind: 'record' as const }))
    const code = missing[0]?.code ?? failed[0]?.error.code
    return { repeating, ...(code && { notSearched: `some did not open (${code})` }) }
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    return { repeating: [], notSearched: `the chart did not open (${error.code})` }
  }
}
