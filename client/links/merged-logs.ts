/** Fetches the logs of the accounts that are merged with a chart's, since links cross them. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Account } from '../account.ts'
import type { ChartLog } from '../actions/get-chart-log.ts'
import { followChartLog } from '../charts/log-cache.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'

export interface MergedOptions extends SignedOptions {
  /** The patient's other accounts. Each signs for its own chart, if that is merged with this one. */
  readonly accounts?: readonly Account[]
}

/** `logs` starts with `own`. `unread` has the accounts whose log the caller could not get. */
export async function withMergedLogs(
  client: Client,
  own: ChartLog,
  { accounts = [], ...signed }: MergedOptions,
): Promise<{ logs: ChartLog[]; unread: Uint8Array[] }> {
  const logs = [own]
  const unread: Uint8Array[] = []
  for (const hex of own.merged ?? []) {
    if (hex === toHex(own.chart.subject)) continue
    const subject = bytesOf('merged', hex, 32)
    const account = accounts.find(({ id }) => equalBytes(id, subject))
    try {
      logs.push(await followChartLog(client, subject, { ...signed, ...(account && { account }) }))
    } catch (error) {
      if (signed.signal?.aborted === true || !(error instanceof SteleError)) throw error
      unread.push(subject)
    }
  }
  return { logs, unread }
}
