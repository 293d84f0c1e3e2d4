/** The institution's staff, with what it certifies for each. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import { getStaffPerson, searchStaff, STAFF_ATTRIBUTES } from 'stele/portal'
import type { NewInvitation, StaffMember, StaffPage } from 'stele/portal'
import { roleName } from '../text/common.ts'
import { text } from '../text/staff/staff.ts'
import { Button } from '../ui/button.tsx'
import { Field } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Page } from '../ui/page.tsx'
import { Empty, Problem } from '../ui/states.tsx'
import { InvitationLink } from './invitation-link.tsx'
import { StaffForm } from './invite-forms.tsx'
import { findNotPassedOn, isPerson, StaffAccounts } from './staff-accounts.tsx'
import { StaffPerson } from './staff-person.tsx'
import { Found } from './staff-search.tsx'
import { useStaff } from './use-staff.ts'

/** A shorter list needs no search. */
const SEARCH_FROM = 10

function summaryOf({ kind, role, specialty, licence }: StaffMember): string {
  const parts = [
    role ? roleName(role.value) : kind === 'auditor' && roleName(kind),
    specialty && roleName(specialty.value),
    licence && text.licence(licence.value),
  ]
  return parts.filter(Boolean).join(' · ') || text.nothing
}

const mainAccount = (own: readonly StaffMember[]): StaffMember | undefined =>
  own.find(({ suspended }) => !suspended) ??
  own.findLast(({ signIn }) => signIn === 'none') ??
  own[0]

/** One item for each person: their first account that works, and all their accounts. */
function peopleOf(all: readonly StaffMember[]): { person: StaffMember; own: StaffMember[] }[] {
  const byId = new Map(all.map((each) => [each.account, each]))
  return all
    .map((person) => ({ person, own: person.accounts.flatMap((id) => byId.get(id) ?? []) }))
    .filter(({ person, own }) => person === mainAccount(own))
}

function badgeOf(own: readonly StaffMember[], isSelf: boolean): JSX.Element | undefined {
  const person = mainAccount(own)!
  if (own.every(({ left, suspended }) => left && suspended)) return <Badge>{text.left}</Badge>
  if (own.every(({ suspended }) => suspended)) return <Badge tone="danger">{text.suspended}</Badge>
  // An account with the person's own keys replaces the ones that are older.
  const later = person.signIn === 'none' ? own.slice(own.indexOf(person)) : own
  if (own.some(({ left }) => left) || later.some(({ suspended }) => suspended))
    return <Badge tone="warning">{text.stillActive}</Badge>
  if (person.kind !== 'auditor' && findNotPassedOn(person, own).length > 0)
    return <Badge tone="warning">{text.needsPassing}</Badge>
  if (person.signIn === 'unmatched') return <Badge tone="warning">{text.unmatched}</Badge>
  if (STAFF_ATTRIBUTES.some((each) => (person[each]?.untilMs ?? Infinity) <= Date.now()))
    return <Badge tone="warning">{text.expired}</Badge>
  if (later.some(({ renewByMs }) => renewByMs !== undefined))
    return <Badge tone="warning">{text.ending}</Badge>
  return isSelf ? <Badge>{text.you}</Badge> : undefined
}

/** Shows `first` until the person's accounts have loaded. */
function Chosen(props: {
  readonly first: StaffMember
  readonly isSelf: (person: StaffMember) => boolean
  readonly onChoose: (person: StaffMember | undefined) => void
  readonly onChange: () => void
}): JSX.Element {
  const { first, onChoose } = props
  const { client, at } = useStaff()
  const own = useLoad(() => getStaffPerson(client, at, first.account), [client])
  const [invitation, setInvitation] = useState<NewInvitation | 'form' | 'lost'>()
  const person = own.value?.find(({ account }) => account === first.account) ?? first
  const isSelf = props.isSelf(person)
  const changed = (): void => {
    own.reload()
    props.onChange()
  }
  const done = (): void => {
    setInvitation(undefined)
    changed()
  }
  if (typeof invitation === 'string')
    return (
      <StaffForm
        same={person}
        isLost={invitation === 'lost'}
        onBack={done}
        onMade={setInvitation}
      />
    )
  if (invitation !== undefined) return <InvitationLink invitation={invitation} onDone={done} />
  return (
    <StaffPerson
      person={person}
      isSelf={isSelf}
      onChange={changed}
      onBack={() => onChoose(undefined)}
    >
      {own.error !== undefined && <Problem error={own.error} onRetry={own.reload} />}
      {isPerson(person.kind) && (
        <StaffAccounts
          person={person}
          own={own.value ?? [person]}
          isSelf={isSelf}
          onChoose={onChoose}
          onInvite={() => setInvitation('form')}
          onLost={() => setInvitation('lost')}
          onChanged={changed}
        />
      )}
    </StaffPerson>
  )
}

export default function Staff(): JSX.Element {
  const { client, at, account } = useStaff()
  const staff = useLoad(() => searchStaff(client, at, ''), [client])
  const [chosen, setChosen] = useState<StaffMember>()
  const [wanted, setWanted] = useState('')
  const isSelf = (person: StaffMember): boolean => person.accounts.includes(toHex(account.id))
  if (chosen !== undefined) {
    return (
      <Chosen
        key={chosen.account}
        first={chosen}
        isSelf={isSelf}
        onChoose={setChosen}
        onChange={staff.reload}
      />
    )
  }
  const listOf = ({ staff: shown, total }: StaffPage): JSX.Element => (
    <>
      {shown.length === 0 && <Empty icon="people" title={text.empty} />}
      {total > shown.length && <p>{text.more(shown.length, total)}</p>}
      <List>
        {peopleOf(shown).map(({ person, own }) => (
          <Row
            key={person.account}
            avatar={person.name}
            title={person.name}
            detail={summaryOf(person)}
            aside={badgeOf(own, isSelf(person))}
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
          const shown = peopleOf(first.staff)
            .filter(({ own }) => own.some(({ name }) => name.toLowerCase().includes(search)))
            .flatMap(({ own }) => own)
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
