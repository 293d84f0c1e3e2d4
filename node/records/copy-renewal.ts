/**
 * A node that leaves takes its copies with it. So before a planned change, and after each change of
 * voters, every node owes a pass that fetches what it must now keep. The custodians confirm a plan
 * only once all nodes have finished.
 */
import { planTable } from '../../contracts/membership/plan-tables.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import { boolean, decode, encode, u32, u64 } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import type { PackInventory } from './pack-inventory.ts'

const METHODS = { voters: 'copies-renewed', plan: 'copies-planned' } as const
const ASK_MS = 2_000

type Inventory = Pick<PackInventory, 'db' | 'reader'>
type Parts = Pick<NodeParts, 'config' | 'network'>

/** The ledger numbers its sets of voters from 1, the founders. */
export const voterSetOf = ({ reader }: Inventory): number => reader.get(governanceTable)?.sets ?? 1

/** The height from which the planned change needs new confirmations. Undefined without a plan. */
export function planHeightOf({ reader }: Inventory): number | undefined {
  const plan = reader.get(planTable)
  return plan && Number(plan.since)
}

/** Whether this node owes a pass over the ciphertext. */
export function isRenewalDue(inventory: Inventory): boolean {
  const { db } = inventory
  const planHeight = planHeightOf(inventory)
  if (planHeight !== undefined && db.cursor('copiedForPlan') !== planHeight) return true
  return (db.cursor('copiedFor') ?? 1) < voterSetOf(inventory)
}

/**
 * Whether a fetch failed because every other voter said that it has no intact copy. Waiting does
 * not bring such a blob back, so it must not hold up every later change of members.
 */
export function isLostEverywhere(error: unknown): boolean {
  if (!(error instanceof SteleError) || error.details['failures'] === undefined) return false
  const answers = Object.values(error.details['failures'] as Record<number, string>)
  return answers.every((code) => code === 'VAULT_NOT_FOUND' || code === 'VAULT_DAMAGED')
}

export interface RenewalParts {
  readonly inventory: Inventory & Pick<PackInventory, 'catchUp'>
  /** The renewal of what every voter keeps. */
  readonly peerRenewal: { isDue(): Promise<boolean> }
  readonly logger: Logger
}

async function hasWorkLeft({ inventory, peerRenewal }: RenewalParts): Promise<boolean> {
  // A block that the map has not followed yet may make the pass due again.
  await inventory.catchUp()
  return (await peerRenewal.isDue()) || isRenewalDue(inventory)
}

export function answerRenewals({ network }: Parts, renewal: RenewalParts): void {
  const { inventory } = renewal
  network.sync.handle(METHODS.voters, async () => {
    const present = voterSetOf(inventory)
    return encode(u32, (await hasWorkLeft(renewal)) ? present - 1 : present)
  })
  network.sync.handle(METHODS.plan, async (_from, body) => {
    const isSamePlan = planHeightOf(inventory) === Number(decode(u64, body))
    return encode(boolean, isSamePlan && !(await hasWorkLeft(renewal)))
  })
}

/** Those of `nodes` that have not confirmed their pass for the present voters and the plan. */
export async function nodesStillCopying(
  { config, network }: Parts,
  renewal: RenewalParts,
  nodes: readonly number[],
): Promise<number[]> {
  const { inventory, logger } = renewal
  const present = voterSetOf(inventory)
  const planHeight = planHeightOf(inventory)
  if (present === 1 && planHeight === undefined) return []
  const isCopying = async (node: number): Promise<boolean> => {
    if (node === config.node) return hasWorkLeft(renewal)
    const ask = (method: string, body: Uint8Array): Promise<Uint8Array> =>
      network.sync.request(node, method, body, { timeoutMs: ASK_MS })
    try {
      if (planHeight === undefined)
        return decode(u32, await ask(METHODS.voters, new Uint8Array(0))) < present
      return !decode(boolean, await ask(METHODS.plan, encode(u64, BigInt(planHeight))))
    } catch (error) {
      logger.debug({ node, code: errorCode(error) }, 'a voter did not report on its copies')
      // A node of an earlier release cannot tell, but no such node follows a plan.
      return planHeight !== undefined || errorCode(error) !== 'P2P_METHOD_UNKNOWN'
    }
  }
  const answers = await Promise.all(nodes.map(isCopying))
  // The answers say nothing about a plan that has begun or moved on meanwhile.
  const planHeightNow = planHeightOf(inventory)
  if (planHeightNow !== undefined && planHeightNow !== planHeight) return [...nodes]
  return nodes.filter((_, i) => answers[i])
}
