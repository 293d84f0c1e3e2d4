/** Carries a patient's opt-out from break-glass from her former accounts to a new one. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { resultOf } from '../../client/failed-call.ts'
import { directiveCounts, keptLimits, listDirectives } from '../../contracts/consent/directives.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { isInForce } from '../../primitives/calls/directive-matcher.ts'
import { isOptOut } from '../../primitives/calls/opt-out.ts'
import { OPT_OUT_PROTOCOL } from '../../primitives/protocol.ts'

export interface FormerAccount {
  readonly account: Uint8Array
  /** Null if the account is not erased, but its tag key is lost. */
  readonly erasedMs: bigint | null
}

interface Choice {
  readonly isOut: boolean
  readonly atMs: number
}

/** Her directives stay on the ledger, so the tombstone needs no copy. Undefined if she never opted out. */
async function choiceAt(
  client: Client,
  { account, erasedMs }: FormerAccount,
): Promise<Choice | undefined> {
  const nowMs = BigInt(client.nowMs())
  const { merged = [] } = await followChartLog(client, account)
  const group = [...new Set([toHex(account), ...merged])].map(fromHex)
  const lists = await remoteState(client, 'linearizable').readEach(group, (reader, id) =>
    listDirectives(reader, id, 0, reader.get(directiveCounts, id) ?? 0).map((each) => ({
      ...each,
      holds: each.state === 'live' || reader.get(keptLimits, each.id) !== undefined,
    })),
  )
  const optOuts = lists
    .flat()
    .filter(({ terms }) => isInForce(terms, nowMs) && isOptOut([terms], nowMs))
  if (optOuts.length === 0) return undefined
  // Her erasure goes on to revoke each directive that also permits something.
  const isOut = optOuts.some(({ holds, sinceMs }) => holds || sinceMs >= (erasedMs ?? Infinity))
  return { isOut, atMs: Math.max(...optOuts.map(({ sinceMs }) => Number(sinceMs))) }
}

/**
 * Closes an unclaimed account to break-glass if that was her last choice. Safe to repeat. Returns
 * false if it is due, but the network has not voted for protocol 4.
 */
export async function carryOptOut(
  client: Client,
  patient: Uint8Array,
  formers: readonly FormerAccount[],
): Promise<boolean> {
  const isBlank = await remoteState(client, 'linearizable').read((reader) => {
    const row = reader.get(accounts, patient)
    const isOwn = row?.member === reader.get(accounts, client.signer().id)?.member
    return isOwn && row?.signKeys.length === 0 && reader.get(directiveCounts, patient) === undefined
  })
  if (!isBlank) return true
  const choices = await Promise.all(formers.map((former) => choiceAt(client, former)))
  const [last] = choices.filter((each) => each !== undefined).sort((a, b) => b.atMs - a.atMs)
  if (last?.isOut !== true) return true
  const { protocol = 1 } = await client.call('node_info', {})
  if (protocol < OPT_OUT_PROTOCOL) return false
  try {
    await sendAndWait(client, { contract: 'consent', call: 'carryOptOut', args: { patient } })
  } catch (error) {
    // She has claimed the account meanwhile, or an earlier attempt has arrived after all.
    if (resultOf(error) !== 'ACCOUNT_NOT_BLANK') throw error
  }
  return true
}
