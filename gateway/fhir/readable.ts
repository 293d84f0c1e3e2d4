/** Asks the ledger what a caller may read. This opens nothing and makes no audit entry. */
import { mergedAccounts } from '../../client/actions/merges.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { RpcReadableCharts } from '../../primitives/rpc-types.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'

export type ReadableChart = RpcReadableCharts['items'][number]

interface Selection {
  /** An account id in hex. Default: every patient of the network. */
  readonly subject?: string
  readonly subjects?: string[]
  readonly charts?: { subject: string; records: string[] }[]
  readonly versions?: { subject: string; record: string; version: number }[]
  /** Lists each chart's permitted records that changed above this height; 0 lists all. */
  readonly changedAfter?: number
}

/**
 * Lists the selected charts that the caller may read. The answer includes every consent, revocation
 * and record that was committed before the call. It ends early once it has more than `max` charts.
 */
export async function readableCharts(
  { institution, signal }: GatewayContext,
  { client, purpose, recheck }: Caller,
  selection: Selection,
  max = Infinity,
): Promise<ReadableChart[]> {
  const reader = toHex(client.signer().id)
  const params = { ...selection, reader, purpose, consistency: 'linearizable' } as const
  const charts: ReadableChart[] = []
  let from: RpcReadableCharts['next'] = null
  do {
    const page: RpcReadableCharts = await institution.client.callSigned(
      'custody_readable',
      { ...params, ...(from && { from }) },
      { signal },
    )
    charts.push(...page.items)
    from = page.next
  } while (from !== null && charts.length <= max)
  // A caller who has been shut out must get a refusal, not an answer that looks complete.
  if (charts.length === 0) await recheck()
  return charts
}

/** Every account of the patient in hex, the survivor first. Some may be withheld from the caller. */
export async function allAccountsOf(
  context: GatewayContext,
  account: string,
  freshness: { readonly minHeight?: number } = {},
): Promise<string[]> {
  const { institution, signal } = context
  const { accounts } = await mergedAccounts(institution.client, fromHex(account), {
    signal,
    ...freshness,
  })
  return accounts.map((each) => toHex(each))
}

/**
 * Lists the patient's merged accounts that the caller may read. If she has only one, or the caller
 * may read none, it returns just the given account.
 */
export async function readableAccountsOf(
  context: GatewayContext,
  caller: Caller,
  account: string,
): Promise<string[]> {
  const all = await allAccountsOf(context, account)
  if (all.length === 1) return all
  const found = await Promise.all(
    all.map((subject) => readableCharts(context, caller, { subject })),
  )
  const readableAccounts = found.flat().map(({ subject }) => subject)
  return readableAccounts.length > 0 ? readableAccounts : [account]
}

/** Names one version of a record as `RECORD/VERSION`, with the record's id in hex. */
export const versionKey = (record: Uint8Array | string, version: number): string =>
  `${typeof record === 'string' ? record : toHex(record)}/${version}`

/** The `versionKey` of each permitted record's newest version. */
export async function permittedVersions(
  context: GatewayContext,
  caller: Caller,
  subject: string,
  changedAfter = 0,
): Promise<Set<string>> {
  const [chart] = await readableCharts(context, caller, { subject, changedAfter })
  return new Set(chart?.records.map(({ record, version }) => versionKey(record, version)))
}
