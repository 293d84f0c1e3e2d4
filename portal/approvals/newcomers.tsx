/** Lets an officer confirm that an invited colleague, and not the inviter, holds an account. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import { causeOf, confirmNewcomer, listNewcomers, type Newcomer } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { deskRoleOf } from '../desk/roles.ts'
import { WithKey, type Key } from '../institution/staff-accounts.tsx'
import { useStaff } from '../institution/use-staff.ts'
import { newcomers as text } from '../text/staff/approvals-staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem, UserError } from '../ui/states.tsx'

interface Props {
  readonly onConfirmed: () => void
}

/** Two accounts can have one name. */
const markOf = ({ account }: Newcomer): string => account.slice(0, 12).toUpperCase()

function explainRefusal(cause: unknown): never {
  const lacksKey = ['CONFIRMER_INVALID', 'TX_PROOF_INVALID'].includes(causeOf(cause) ?? '')
  throw lacksKey ? new UserError(text.wrongKey, { cause }) : cause
}

export function Newcomers(props: Props): JSX.Element | null {
  const { client, at } = useStaff()
  const { value = [], error, reload } = useLoad(() => listNewcomers(client, at), [client])
  if (error !== undefined) return <Problem error={error} onRetry={reload} />
  if (value.length === 0) return null
  return (
    <Card title={text.title} lead={text.lead}>
      {value.map((each) => (
        <Colleague key={each.account} {...props} newcomer={each} />
      ))}
    </Card>
  )
}

function Colleague({
  newcomer,
  onConfirmed,
}: Props & { readonly newcomer: Newcomer }): JSX.Element {
  const { account, name, invitedBy, needsKey } = newcomer
  const { client } = useStaff()
  const isOfficer = deskRoleOf(useSession()) !== 'clerk'
  const [isAsking, setAsking] = useState(false)
  const change = useChange()
  async function confirm(governanceKey?: Key): Promise<void> {
    await confirmNewcomer(client, { account, governanceKey }).catch(explainRefusal)
    setAsking(false)
    onConfirmed()
  }
  const isOwn = account === toHex(client.signer().id)
  const isOpen = change.state !== 'final'
  return (
    <div class="stack tight">
      <p class="row-title">{text.invited(name, invitedBy)}</p>
      {isOpen && <p>{(isOwn ? text.own : text.check)(markOf(newcomer))}</p>}
      {isOpen && (needsKey || !isOfficer) && <p class="muted">{text.whoCan(invitedBy)}</p>}
      {isOpen && isOfficer && (
        <div class="actions">
          <Button
            busy={change.isPending}
            onClick={() => (needsKey ? setAsking(true) : change.run(() => confirm()))}
          >
            {needsKey ? text.withKey(name) : text.confirm(name)}
          </Button>
        </div>
      )}
      {isAsking ? (
        <WithKey
          title={text.confirm(name)}
          keyLabel={text.key}
          keyHint={text.keyHint}
          change={change}
          run={change.run}
          send={confirm}
          onClose={() => setAsking(false)}
        />
      ) : (
        <ChangeStatus change={change}>{text.confirmed}</ChangeStatus>
      )}
    </div>
  )
}
