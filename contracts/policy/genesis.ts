/** The policy that a network starts with. */
import { parses } from '../../cedar/engine.ts'
import { SteleError } from '../../primitives/error.ts'
import type { ConsortiumPolicy } from '../../primitives/policy/policy.ts'
import { acceptableRules } from '../../primitives/policy/policy-rules.ts'
import type { Writer } from '../runtime/table.ts'
import { enact } from './in-force.ts'

/** Makes it version 1. Throws `GENESIS_STATE_INVALID`. */
export function writeGenesisPolicy(writer: Writer, policy: ConsortiumPolicy): void {
  const rules = acceptableRules(policy)
  if (rules === undefined || !parses(rules)) {
    const message = 'the Cedar policy in the genesis does not parse'
    throw new SteleError({ code: 'GENESIS_STATE_INVALID', message })
  }
  enact(writer, { version: 1, height: 0n, policy })
}
