/** Says how many copies are needed, so that a planned change of members leaves two of them. */
import type { Reader } from '../../contracts/index.ts'
import { planTable } from '../../contracts/membership/plan-tables.ts'
import { rosterTable } from '../../contracts/membership/tables.ts'
import type { VaultNode } from '../../vault/ports.ts'
import { holdersOf, type StoredVersion } from '../../vault/replication/copies.ts'
import type { ChainRules } from '../chain/chain-rules.ts'

/** Whatever the chain requires, a single copy would be lost with its machine. */
export const COPIES_MIN = 2
/** In a smaller network, a third copy would make each write need every node. */
const VOTERS_FOR_SPARE_COPY = 4

/** The fewest copies of a new write. While a change waits, one of them may be about to leave. */
export function fewestNewCopies({ members, plan }: Pick<ChainRules, 'members' | 'plan'>): number {
  const needsSpare = plan !== undefined && members.voters.length >= VOTERS_FOR_SPARE_COPY
  return needsSpare ? COPIES_MIN + 1 : COPIES_MIN
}

/** Lists the voters that must have a version before the planned change. Empty without a plan. */
export function stayingKeepers(
  reader: Reader,
  version: StoredVersion,
  voters: readonly Pick<VaultNode, 'node' | 'member'>[],
): readonly number[] {
  const plan = reader.get(planTable)
  if (plan === undefined) return []
  const staying = voters.filter(({ node }) => node !== plan.node)
  return holdersOf(version, staying, COPIES_MIN)
}

/** Whether a new write lacks its spare copy, because it was uploaded before the vote. */
export function missesPlan(reader: Reader, listVersions: () => readonly StoredVersion[]): boolean {
  const plan = reader.get(planTable)
  if (plan === undefined || reader.get(rosterTable)!.nodes.length < VOTERS_FOR_SPARE_COPY)
    return false
  return listVersions().some(({ nodes }) => nodes.includes(plan.node) && nodes.length <= COPIES_MIN)
}
