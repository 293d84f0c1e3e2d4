/** Marks in `record list` the originals, files and drugs that are closed with their records. */
import { followChartLog } from '../../../client/charts/log-cache.ts'
import type { Client } from '../../../client/create-client.ts'
import { hasLinks } from '../../../client/links/has-links.ts'
import { withMergedLogs } from '../../../client/links/merged-logs.ts'
import { closedByLinks } from '../../../client/links/opening.ts'
import { readersOf } from '../../../client/notices/sources.ts'
import type { Wallet } from '../../../client/wallet.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcRecordVersion } from '../../../primitives/rpc-types.ts'

export type ListedRecord = RpcRecordVersion & { readonly closedByLink?: true }

/** It reads the log only if the list has a withdrawn or erased record. */
export async function withLinkStates(
  client: Client,
  records: readonly RpcRecordVersion[],
  wallet?: Wallet,
): Promise<readonly ListedRecord[]> {
  const cause = records.find(({ state }) => state !== undefined)
  if (cause === undefined || !(await hasLinks(client))) return records
  const own = await followChartLog(client, fromHex(cause.subject)).catch((error: unknown) => {
    // Some who may list records may not see the log, such as a representative with limits.
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  })
  if (own === undefined) return records
  const { logs } = await withMergedLogs(client, own, { accounts: readersOf(client, { wallet }) })
  const closed = closedByLinks(logs.map(({ chart }) => chart))
  return records.map((each) => (closed.has(each.record) ? { ...each, closedByLink: true } : each))
}
