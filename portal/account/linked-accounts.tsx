/** Lets a member of staff confirm the other accounts that an administrator has linked to theirs. */
import type { JSX } from 'preact'
import { confirmLink, getLinkedAccounts, toHex } from 'stele'
import { sharesConsents } from 'stele/portal'
import type { OwnAccount } from '../app/session.ts'
import { text } from '../text/staff/staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'

export function LinkedAccounts({ staff }: { readonly staff: OwnAccount }): JSX.Element | null {
  const { client } = staff
  const { id } = staff.account
  const person = useLoad((signal) => getLinkedAccounts(client, id, { signal }), [client])
  const change = useChange()
  const others = (person.value ?? []).filter(
    ({ account, suspended }) => !suspended && toHex(account) !== toHex(id),
  )
  if (person.error !== undefined) return <Problem error={person.error} onRetry={person.reload} />
  if (others.length === 0) return null
  return (
    <Card title={text.ownLinks} lead={text.ownLinksLead}>
      <List>
        {others.map((other) => {
          const isConfirmed = sharesConsents(id, other)
          const toggle = (): Promise<boolean> =>
            change.run(async () => {
              await confirmLink(client, { other: other.account, confirmed: !isConfirmed })
              person.reload()
            })
          return (
            <Row
              key={toHex(other.account)}
              title={text.accountOf(text.waysIn[other.signIn], toHex(other.account).slice(0, 8))}
              detail={isConfirmed ? text.usesYours : text.usesNotYours}
              aside={
                <Button busy={change.isPending} onClick={toggle}>
                  {isConfirmed ? text.withdraw : text.isMine}
                </Button>
              }
            />
          )
        })}
      </List>
      <ChangeStatus change={change}>{text.saved}</ChangeStatus>
    </Card>
  )
}
