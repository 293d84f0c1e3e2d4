/** Reads each of a person's accounts, and those that their hospitals have merged with them. */
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { mergedAccounts } from '../actions/on-demand.ts'
import type { Client } from '../create-client.ts'
import { invalidCall } from '../invalid.ts'
import type { AddedAccount, MergedChart, MergedChartInput, WholeChartOptions } from './types.ts'

/**
 * Returns what `readOne` makes of each account. Its options name the reading account, and have the
 * `onAccounts` that it must call. Throws the first failure if no account could be read.
 */
export async function readAccounts<T>(
  client: Client,
  { accounts, purpose }: Pick<MergedChartInput, 'accounts' | 'purpose'>,
  options: WholeChartOptions,
  readOne: (subject: Uint8Array, options: WholeChartOptions) => Promise<T>,
): Promise<{ readonly found: T[] } & Pick<MergedChart, 'failed' | 'added'>> {
  if (accounts.length === 0) {
    throw invalidCall('accounts', 'must not be empty')
  }
  const failed: MergedChart['failed'][number][] = []
  const added: AddedAccount[] = []
  const seen = new Set(accounts.map(({ subject }) => toHex(subject)))
  async function read(
    { subject, account }: (typeof accounts)[number],
    via = subject,
  ): Promise<T[]> {
    const own = { ...options, ...(account && { account }) }
    const fail = (error: unknown): [] => {
      if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
      failed.push({ subject, error })
      return []
    }
    let merged: readonly Uint8Array[] | undefined
    const onAccounts = (told: readonly Uint8Array[]): void => {
      merged = told
      options.onAccounts?.(told)
    }
    const found: T[] = await readOne(subject, { ...own, onAccounts }).then((one) => [one], fail)
    if (via !== subject) return found
    // The node's first answer was lost, and half a chart must not pass for the whole.
    if (merged === undefined && found.length > 0)
      merged = await mergedAccounts(client, subject, { ...own, purpose }).then(
        (all) => all.accounts,
        fail,
      )
    const others = (merged ?? []).filter((id) => !seen.has(toHex(id)) && seen.add(toHex(id)))
    added.push(...others.map((id) => ({ subject: id, via })))
    const rest = others.map((id) => read({ subject: id, ...(account && { account }) }, via))
    return found.concat(...(await Promise.all(rest)))
  }
  const found = (await Promise.all(accounts.map((each) => read(each)))).flat()
  if (found.length === 0) throw failed[0]!.error
  return { found, failed, ...(added.length > 0 && { added }) }
}
