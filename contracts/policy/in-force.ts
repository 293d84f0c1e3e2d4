/** Which policy is in force. */
import type { ConsortiumPolicy, PolicyVersion } from '../../primitives/calls/policy.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import { defaultPolicy } from '../../primitives/policy/policy-default.ts'
import type { Reader, Writer } from '../runtime/table.ts'
import { current, versions } from './tables.ts'

const defaults = new WeakMap<ChainParameters['policy'], ConsortiumPolicy>()

/** The voted policy, or else version 0, which is generated from the chain parameters. */
export function policyInForce(
  reader: Reader,
  { policy: table }: Pick<ChainParameters, 'policy'>,
): Pick<PolicyVersion, 'version' | 'policy'> {
  const voted = reader.get(current)
  if (voted !== undefined) return voted
  let policy = defaults.get(table)
  if (policy === undefined) defaults.set(table, (policy = defaultPolicy(table)))
  return { version: 0, policy }
}

export function versionInForce(reader: Reader): number {
  return reader.get(current)?.version ?? 0
}

export function enact(writer: Writer, row: PolicyVersion): void {
  writer.put(current, [], row)
  writer.put(versions, [row.version], row)
}
