/** The people whom the user acts for, each with a way to resign. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { dismissRepresentative } from 'stele/family'
import type { HelpedPerson } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { hospitalsOf, requireAll } from '../emergency/accounts.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/contacts.ts'
import { text as helpers } from '../text/helpers.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card } from '../ui/page.tsx'
import { lowestLevel, representedAccounts } from './helped.ts'

export function Represented(props: {
  readonly people: readonly HelpedPerson[]
  readonly onChange: () => void
}): JSX.Element | null {
  const network = useNetwork()
  const session = useSession()
  const [leaving, setLeaving] = useState<HelpedPerson>()
  const change = useChange()
  const people = props.people.filter((each) => representedAccounts(each).length > 0)
  if (people.length === 0) return null
  const resign = ({ accounts }: HelpedPerson): Promise<boolean> =>
    change.run(async () => {
      setLeaving(undefined)
      const outcomes = await Promise.all(
        accounts
          .filter(({ isRepresentative }) => isRepresentative)
          .map(({ subject, relation, member }) =>
            dismissRepresentative(
              network.client,
              { subject },
              { account: session.wallet.account(relation) },
            ).then(
              () => ({ member }),
              (error: unknown) => ({ member, error }),
            ),
          ),
      )
      props.onChange()
      requireAll(network, outcomes)
    })
  return (
    <Card title={text.represented} lead={text.representedLead}>
      <List>
        {people.map((person) => (
          <Row
            key={person.key}
            avatar={person.name}
            title={person.name}
            detail={hospitalsOf(network, representedAccounts(person))}
          >
            <p>{helpers.mayRead(helpers.levels[lowestLevel(session, person)])}</p>
            <Button busy={change.isPending} onClick={() => setLeaving(person)}>
              {text.resign(person.name)}
            </Button>
          </Row>
        ))}
      </List>
      <ChangeStatus change={change} />
      {leaving && (
        <Dialog title={text.resign(leaving.name)} onClose={() => setLeaving(undefined)}>
          <p>{text.resignHint}</p>
          <div class="actions">
            <Button onClick={() => setLeaving(undefined)}>{common.cancel}</Button>
            <Button kind="danger" onClick={() => resign(leaving)}>
              {text.resignYes}
            </Button>
          </div>
        </Dialog>
      )}
    </Card>
  )
}
