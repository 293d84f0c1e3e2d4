/** Finds the other accounts of a merged patient. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { readStoredChart, type PackParts } from './stored-chart.ts'

/** Lists the accounts that are merged with this one, except those that are erased or about to be. */
export async function otherAccounts(parts: PackParts, subject: Uint8Array): Promise<Uint8Array[]> {
  const { merged = [] } = (await readStoredChart(parts, subject)).log
  const others: Uint8Array[] = []
  for (const id of merged.filter((each) => each !== toHex(subject))) {
    const { head, chart } = (await readStoredChart(parts, fromHex(id))).log
    if (!head.erased && !chart.isClosed) others.push(fromHex(id))
  }
  return others
}

/** The log of an account, then those of the accounts merged with it. Empty for another member's. */
export async function mergedLogs(
  { client, signal }: { readonly client: Client; readonly signal: AbortSignal },
  subject: Uint8Array,
): Promise<ChartLog[]> {
  const own = await followChartLog(client, subject, { signal }).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  })
  if (own === undefined) return []
  const logs = [own]
  for (const account of own.merged ?? []) {
    if (account === toHex(subject)) continue
    logs.push(await followChartLog(client, fromHex(account), { signal }))
  }
  return logs
}
