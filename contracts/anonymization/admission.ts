import type { DatasetTerms } from '../../primitives/calls/anonymization.ts'
import { purposeAncestry } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { POLICY_PROTOCOL } from '../../primitives/protocol.ts'
import { certifiedFacts, policyAllows } from '../access/policy.ts'
import { readAccount } from '../identity/accounts.ts'
import { policyJudge } from '../policy/judge.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { datasets } from './tables.ts'

/** The broadest purpose of the data set that covers the one asked for: budgets go by it, so that nobody gets a further one by naming a narrower purpose, listed or not. */
export function servedPurpose({ purposes }: Pick<DatasetTerms, 'purposes'>, purpose: Purpose): Purpose | undefined {
  return purposeAncestry(purpose).findLast((each) => purposes.includes(each))
}

/** Whether an institution may contribute. Nothing is released or answered without one that has, so whoever stays away afterwards, or lies about its size, stops the others. */
export function isInvited({ invited }: Pick<DatasetTerms, 'invited'>, member: number): boolean {
  return invited.length === 0 || invited.includes(member)
}

/**
 * Whether somebody may ask for this purpose: the data set serves the purpose and the asker's institution, the consortium's policy admits what is
 * certified about the asker, who is not suspended. Consent is asked person by person when a release is selected and checked.
 */
export function isAdmitted(context: CheckContext, { account, member }: { readonly account: Uint8Array; readonly member: number }, dataset: Uint8Array, terms: Pick<DatasetTerms, 'purposes' | 'recipients'>, purpose: Purpose): boolean {
  if (readAccount(context, account)?.suspended !== false || !terms.recipients.includes(member)) return false
  if (servedPurpose(terms, purpose) === undefined) return false
  const { protocol, parameters, timeMs } = context.block
  if (protocol < POLICY_PROTOCOL) return policyAllows(parameters.policy, purpose, certifiedFacts(context, account, member, timeMs))
  const sources = { reader: context, timeMs, parameters, charge: (units: number) => context.compared(units) }
  const custodian = context.get(datasets, dataset)!.owner
  return policyJudge(sources, { requester: account, action: 'export', purpose, emergency: false, custodian }).on('research', 'N').allowed
}
