/** The institution's staff, with what it certifies for each. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import { searchStaff, STAFF_ATTRIBUTES, type StaffMember, type StaffPage } from 'stele/portal'
import { roleName } from '../text/common.ts'
import { text } from '../text/staff.ts'
import { Button } from '../ui/button.tsx'
import { Field } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { StaffPerson } from './staff-person.tsx'
import { useStaff } from './use-staff.ts'

/** A shorter list needs no search. */
const SEARCH_FROM = 10
const TYPING_PAUSE_MS = 400

function summaryOf({ kind, role, specialty, licence }: StaffMember): string {
  const parts = [
    role ? roleName(role.value) : kind === 'auditor' && roleName(kind),
    specialty && roleName(specialty.value),
    licence && text.licence(licence.value),
  ]
  return parts.filter(Boolean).join(' · ') || text.nothing
}

function badgeOf(person: StaffMember, isSelf: boolean): JSX.Element | undefined {
  if (person.suspended) return <Badge tone="danger">{text.suspended}</Badge>
  if (person.left) return <Badge>{text.left}</Badge>
  if (STAFF_ATTRIBUTES.some((each) => (person[each]?.untilMs ?? Infinity) <= Date.now()))
    return <Badge tone="warning">{text.expired}</Badge>
  return isSelf ? <Badge>{text.you}</Badge> : undefined
}

/** Asks the gateway, for an institution with more staff than one answer holds. */
function Found(props: {
  readonly search: string
  readonly children: (page: StaffPage) => JSX.Element
}): JSX.Element {
  const { client, at } = useStaff()
  const found = useLoad(
    async (signal) => {
      await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS))
      signal.throwIfAborted()
      return searchStaff(client, at, props.search)
    },
    [client, props.search],
  )
  return <Loaded load={found}>{props.children}</Loaded>
}

export default function Staff(): JSX.Element {
  const { client, at, account } = useStaff()
  const staff = useLoad(() => searchStaff(client, at, ''), [client])
  const [chosen, setChosen] = useState<StaffMember>()
  const [wanted, setWanted] = useState('')
  const isSelf = (person: StaffMember): boolean => person.account === toHex(account.id)
  if (chosen !== undefined) {
    const changed = (person: StaffMember): void => {
      setChosen((shown) => (shown?.account === person.account ? person : shown))
      staff.reload()
    }
    return (
      <StaffPerson
        person={chosen}
        isSelf={isSelf(chosen)}
        onChange={changed}
        onBack={() => setChosen(undefined)}
      />
    )
  }
  const listOf = ({ staff: shown, total }: StaffPage): JSX.Element => (
    <>
      {shown.length === 0 && <Empty icon="people" title={text.empty} />}
      {total > shown.length && <p>{text.more(shown.length, total)}</p>}
      <List>
        {shown.map((person) => (
          <Row
            key={person.account}
            avatar={person.name}
            title={person.name}
            detail={summaryOf(person)}
            aside={badgeOf(person, isSelf(person))}
            onClick={() => setChosen(person)}
          />
        ))}
      </List>
    </>
  )
  const invite = (
    <Button to="/invite" icon="invite">
      {text.invite}
    </Button>
  )
  return (
    <Page title={text.title} lead={text.lead} actions={invite}>
      <Loaded load={staff}>
        {(first) => {
          const search = wanted.trim().toLowerCase()
          const shown = first.staff.filter(({ name }) => name.toLowerCase().includes(search))
          return (
            <Card>
              {first.total >= SEARCH_FROM && (
                <Field type="search" label={text.search} value={wanted} onInput={setWanted} />
              )}
              {first.total === first.staff.length ? (
                listOf({ staff: shown, total: shown.length })
              ) : search === '' ? (
                listOf(first)
              ) : (
                <Found search={search}>{listOf}</Found>
              )}
            </Card>
          )
        }}
      </Loaded>
    </Page>
  )
}
