/** Finds the other accounts of a merged patient. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { readStoredChart, type PackParts } from './stored-chart.ts'

/** Leaves out those that are being erased. */
export async function otherAccounts(parts: PackParts, subject: Uint8Array): Promise<Uint8Array[]> {
  const { merged = [] } = (await readStoredChart(parts, subject)).log
  const others: Uint8Array[] = []
  for (const id of merged.filter((each) => each !== toHex(subject))) {
    const { head, chart } = (await readStoredChart(parts, fromHex(id))).log
    if (!head.erased && !chart.isClosed) others.push(fromHex(id))
  }
  return others
}
