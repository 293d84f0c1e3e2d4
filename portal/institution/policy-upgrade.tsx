/** Offers to propose the roles of today's default policy, if the policy in force lacks them. */
import type { JSX } from 'preact'
import { proposePolicyUpgrade, reviewPolicyUpgrade } from 'stele/portal'
import { text } from '../text/staff/proposals.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { explainWith, useStaff } from './use-staff.ts'

export function PolicyUpgrade(props: { readonly onOpen: (id: string) => void }): JSX.Element {
  const { client, at } = useStaff()
  const review = useLoad(() => reviewPolicyUpgrade(client, at), [client])
  const change = useChange()
  async function propose(): Promise<void> {
    const made = await proposePolicyUpgrade(client, at).catch(explainWith(text.upgrade.refused))
    if (made.proposal === null) review.reload()
    else props.onOpen(made.proposal)
  }
  return (
    <Loaded load={review}>
      {({ gains, proposal }) =>
        gains.length > 0 && (
          <Card title={text.upgrade.title} lead={text.upgrade.lead} tone="warning">
            {gains.map((gain) => (
              <p key={gain}>{text.upgrade.gain(gain)}</p>
            ))}
            <Button
              kind="primary"
              busy={change.isPending}
              onClick={() => (proposal === null ? change.run(propose) : props.onOpen(proposal))}
            >
              {proposal === null ? text.upgrade.propose : text.upgrade.open}
            </Button>
            <ChangeStatus change={change} />
          </Card>
        )
      }
    </Loaded>
  )
}
