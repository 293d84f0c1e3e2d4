/** Votes in the policy rule that claims need: payers may ask to read for payment. */
import { getPolicy, proposePolicy, votePolicy } from '../../../client/actions/policy.ts'
import type { SampleVoter } from '../../../cli/support/add-on.ts'

const RULE = `
@id("payers")
permit (principal, action, resource)
when { context.purpose in Purpose::"HPAYMT" && principal.role == Role::"payer" };
`

export async function allowPayers(voters: readonly SampleVoter[]): Promise<void> {
  const { client } = voters[0]!.institution
  const { source } = await getPolicy(client)
  if (source.includes(RULE.trim())) return
  const untilMs = client.nowMs() + 3_600_000
  const { id: proposal } = await proposePolicy(client, { source: source + RULE, untilMs })
  // All ask the proposer's node, which is sure to have the proposal.
  for (const { institution, governanceKey } of voters) {
    const account = institution.client.signer()
    const { state } = await votePolicy(
      client,
      { proposal, vote: 'yes', governanceKey },
      { account },
    )
    if (state === 'passed') return
  }
}
