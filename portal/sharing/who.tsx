/** The first step: finds a person or an institution by name. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { openStaffSearch, type StaffFound, type StaffSearch } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { text } from '../text/sharing-steps.ts'
import { text as sharing } from '../text/sharing.ts'
import { Field } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import type { SharingDraft } from './draft.ts'
import { namedPerson } from './names.ts'

interface Props {
  readonly onChoose: (draft: SharingDraft) => void
  readonly onlyPeople?: boolean
}

const draftOf = (person: StaffFound): SharingDraft => ({
  ...namedPerson(person),
  grantee: { account: person.account },
})

export function Who({ onChoose, onlyPeople = false }: Props): JSX.Element {
  const { patientAccounts, staff } = useSession()
  const { client } = patientAccounts[0] ?? staff!
  const directories = useLoad((signal) => openStaffSearch(client, signal), [client])
  const [typed, setTyped] = useState('')
  return (
    <>
      <Field
        type="search"
        label={onlyPeople ? text.personName : text.name}
        hint={text.nameHint}
        value={typed}
        onInput={setTyped}
        maxLength={100}
      />
      <Loaded load={directories}>
        {(search) => (
          <Matches search={search} typed={typed} onChoose={onChoose} onlyPeople={onlyPeople} />
        )}
      </Loaded>
    </>
  )
}

function Matches(
  props: Props & { readonly search: StaffSearch; readonly typed: string },
): JSX.Element {
  const { search, typed, onChoose } = props
  const found = useLoad(
    async () => ({ ...(await search.find(typed)), ...(props.onlyPeople && { institutions: [] }) }),
    [search, typed],
  )
  const count = found.value && found.value.people.length + found.value.institutions.length
  return (
    <>
      <p class="visually-hidden" role="status">
        {typed !== '' && count !== undefined && text.found(count)}
      </p>
      <Loaded load={found}>
        {({ people, institutions, hasMore }) => (
          <>
            {count === 0 && (
              <Empty icon="search" title={text.noMatch}>
                <p class="muted">{text.noMatchHint}</p>
              </Empty>
            )}
            {people.length > 0 && (
              <Card title={text.people} lead={hasMore && text.more}>
                <List>
                  {people.map(draftOf).map((draft, at) => (
                    <Row
                      key={at}
                      avatar={draft.name}
                      title={draft.name}
                      detail={draft.detail}
                      onClick={() => onChoose(draft)}
                    />
                  ))}
                </List>
              </Card>
            )}
            {institutions.length > 0 && (
              <Card title={text.institutions}>
                <List>
                  {institutions.map(({ member, name }) => (
                    <Row
                      key={member}
                      icon="hospital"
                      title={name}
                      detail={sharing.wholeInstitution}
                      onClick={() =>
                        onChoose({ grantee: { member }, name, detail: sharing.wholeInstitution })
                      }
                    />
                  ))}
                </List>
              </Card>
            )}
          </>
        )}
      </Loaded>
    </>
  )
}
