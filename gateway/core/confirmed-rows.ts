/**
 * Caches ledger rows about callers that were read with a proof. Asking the institution's own node
 * whether they have changed is cheaper than proving them again.
 */
import { LRUCache } from 'lru-cache'
import { standingFrom, type Standing } from '../../client/portal/standing.ts'
import { catchUp, provenValues } from '../../client/proven-rows.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'
import { OwnNode } from './own-node.ts'

/** The values of proven rows, by state key in hex. Undefined means proven to be absent. */
export type ProvenRows = ReadonlyMap<string, Uint8Array | undefined>

/** Asks the own node, linearizably, whether the rows are unchanged. If so, returns its height. */
export async function confirmedAt(
  context: GatewayContext,
  rows: ProvenRows,
): Promise<number | undefined> {
  const now = await context.service(OwnNode).rows.values([...rows.keys()])
  const isSame = [...rows.values()].every(
    (row, at) => now?.values[at] === (row ? toHex(row) : null),
  )
  return isSame ? now?.height : undefined
}

class Signers {
  readonly rows = new LRUCache<string, ProvenRows>({ max: 10_000 })
}

/** Reads an account's keys, role and suspension as of now, from the cache if that is confirmed. */
export async function currentStanding(
  context: GatewayContext,
  account: Uint8Array,
): Promise<Standing | undefined> {
  const { client } = context.institution
  const { rows } = context.service(Signers)
  const known = rows.get(toHex(account))
  if (known !== undefined && (await confirmedAt(context, known)) !== undefined)
    return standingFrom(client, account, async () => (key) => known.get(toHex(key)))
  await catchUp(client, {})
  const proven = new Map<string, Uint8Array | undefined>()
  const standing = await standingFrom(client, account, async (keys) => {
    const valueOf = await provenValues(client, keys, {})
    // A copy, so that the cache does not hold on to the whole proof.
    for (const key of keys) proven.set(toHex(key), valueOf(key)?.slice())
    return valueOf
  })
  if (standing !== undefined) rows.set(toHex(account), proven)
  return standing
}
