/**
 * A node that leaves takes its copies of ciphertext with it. So after each change of voters, every
 * node owes a pass that fetches what it must now keep. Operators wait for that before the next change.
 */
import { governanceTable } from '../../contracts/membership/tables.ts'
import { decode, encode, u32 } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import type { PackInventory } from './pack-inventory.ts'

const METHOD = 'copies-renewed'
const ASK_MS = 2_000

type Inventory = Pick<PackInventory, 'db' | 'reader'>
type Parts = Pick<NodeParts, 'config' | 'network'>

/** The ledger numbers its sets of voters from 1, the founders. */
export const voterSetOf = ({ reader }: Inventory): number => reader.get(governanceTable)?.sets ?? 1

const renewedFor = ({ db }: Inventory): number => db.cursor('copiedFor') ?? 1

export const isRenewalDue = (inventory: Inventory): boolean =>
  renewedFor(inventory) < voterSetOf(inventory)

/**
 * Whether a fetch failed because every other voter said that it has no intact copy. Waiting does
 * not bring such a blob back, so it must not hold up every later change of members.
 */
export function isLostEverywhere(error: unknown): boolean {
  if (!(error instanceof SteleError) || error.details['failures'] === undefined) return false
  const answers = Object.values(error.details['failures'] as Record<number, string>)
  return answers.every((code) => code === 'VAULT_NOT_FOUND' || code === 'VAULT_DAMAGED')
}

export function answerRenewals({ network }: Parts, inventory: Inventory): void {
  network.sync.handle(METHOD, async () => encode(u32, renewedFor(inventory)))
}

/** Those of `nodes` that have not confirmed their pass for the present voters. */
export async function nodesStillCopying(
  { config, network }: Parts,
  { inventory, logger }: { readonly inventory: Inventory; readonly logger: Logger },
  nodes: readonly number[],
): Promise<number[]> {
  const present = voterSetOf(inventory)
  if (present === 1) return []
  const isCopying = async (node: number): Promise<boolean> => {
    if (node === config.node) return isRenewalDue(inventory)
    try {
      const options = { timeoutMs: ASK_MS }
      return (
        decode(u32, await network.sync.request(node, METHOD, new Uint8Array(0), options)) < present
      )
    } catch (error) {
      logger.debug({ node, code: errorCode(error) }, 'a voter did not report on its copies')
      // A node of an earlier release cannot tell.
      return errorCode(error) !== 'P2P_METHOD_UNKNOWN'
    }
  }
  const answers = await Promise.all(nodes.map(isCopying))
  return nodes.filter((_, i) => answers[i])
}
