/** Keeps what was proven about callers, and proves it again only when its rows have changed. */
import { LRUCache } from 'lru-cache'
import { standingFrom, type Standing } from '../../client/portal/standing.ts'
import { catchUp, provenValues } from '../../client/proven-rows.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'
import { OwnNode } from './own-node.ts'

/** By state key in hex. */
export type ProvenRows = ReadonlyMap<string, Uint8Array | undefined>

/** The own node's height, if the rows still hold after every block committed before the call. */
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

/** As `provenStanding`, after every block that was committed before the call. */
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
