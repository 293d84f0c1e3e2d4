/** Lets a privacy officer close a chart or bar a reader for reads in an outage, and lift that again. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { listOutageRestrictions, restrictOutageReads, toHex } from 'stele'
import { getOutageStatus } from 'stele/portal'
import { useStaff } from '../institution/use-staff.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/staff/outage.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty, Problem } from '../ui/states.tsx'
import { findPeople, findRestricted } from './people.ts'
import type { FoundPeople, Person, Restriction } from './people.ts'
import { sinceWords } from './since.ts'
import { isNetworkUp, outageStatus } from './status.ts'

interface Asked extends Person {
  /** Whether the restriction is to be set, or lifted. */
  readonly on: boolean
}

type OnAsk = (asked: Asked) => void

export default function Restrictions(): JSX.Element {
  const { client } = useStaff()
  const list = useLoad(() => listOutageRestrictions(client), [client])
  const [asked, setAsked] = useState<Asked>()
  function done(): void {
    setAsked(undefined)
    list.reload()
  }
  return (
    <Page title={text.title} lead={text.lead}>
      <Mode />
      <Card title={text.restrictions}>
        <Loaded load={list}>{(all) => <Entries all={all} onAsk={setAsked} />}</Loaded>
      </Card>
      <Finder kind="chart" onAsk={setAsked} />
      <Finder kind="reader" onAsk={setAsked} />
      {asked && <Confirm asked={asked} onDone={done} onClose={() => setAsked(undefined)} />}
    </Page>
  )
}

/** Says whether the hospital reads in an outage, and whether it does so now. */
function Mode(): JSX.Element {
  const { client } = useStaff()
  const status = useLoad(() => getOutageStatus(client), [client, outageStatus.use()])
  return (
    <Loaded load={status}>
      {({ isOn, reading, sinceMs, untilMs }) =>
        reading === 'open' ? (
          <Note tone="warning">{text.openUntil(sinceWords(sinceMs!), sinceWords(untilMs!))}</Note>
        ) : (
          <Note>{isOn ? text.isOn : text.isOff}</Note>
        )
      }
    </Loaded>
  )
}

function Entries(props: {
  readonly all: readonly Restriction[]
  readonly onAsk: OnAsk
}): JSX.Element {
  const { all, onAsk } = props
  const isUp = isNetworkUp.use()
  if (all.length === 0) return <Empty icon="shield" title={text.noRestrictions} />
  return (
    <>
      <Note tone="warning">
        <p>{text.reminder}</p>
        {isUp && <Button to="/desk">{text.toDesk}</Button>}
      </Note>
      <List>
        {all.map((entry) => (
          <Entry key={`${entry.kind} ${toHex(entry.account)}`} entry={entry} onAsk={onAsk} />
        ))}
      </List>
    </>
  )
}

/** An entry can be lifted even if its name cannot be read. */
function Entry(props: { readonly entry: Restriction; readonly onAsk: OnAsk }): JSX.Element {
  const { entry, onAsk } = props
  const { kind, account } = entry
  const officer = useStaff()
  const named = useLoad(
    async () =>
      (await findRestricted(officer, entry)) ?? { kind, account, name: text.unnamed[kind] },
    [],
  )
  const isLoading = named.value === undefined && named.error === undefined
  const person: Person = named.value ?? { kind, account, name: text.unnamed[kind] }
  return (
    <Row
      icon={kind === 'chart' ? 'record' : 'person'}
      title={isLoading ? common.loading : person.name}
      detail={[text.kinds[kind], person.detail].filter(Boolean).join(' · ')}
      aside={
        !isLoading && (
          <Button label={text.liftFor(person.name)} onClick={() => onAsk({ ...person, on: false })}>
            {text.lift}
          </Button>
        )
      }
    >
      {named.error !== undefined && <Problem error={named.error} onRetry={named.reload} />}
    </Row>
  )
}

function Finder(props: { readonly kind: Person['kind']; readonly onAsk: OnAsk }): JSX.Element {
  const { kind, onAsk } = props
  const officer = useStaff()
  const [typed, setTyped] = useState('')
  const [sought, setSought] = useState<{ readonly words: string }>()
  const found = useLoad(async () => sought && findPeople(officer, kind, sought.words), [sought])
  return (
    <Card title={text.find[kind]}>
      <Form onSubmit={() => setSought({ words: typed })}>
        <Field
          type="search"
          label={text.findLabel[kind]}
          value={typed}
          onInput={setTyped}
          maxLength={200}
          required
        />
        <Button icon="search" submit>
          {text.search[kind]}
        </Button>
      </Form>
      {sought && <Loaded load={found}>{(all) => all && <Matches {...all} onAsk={onAsk} />}</Loaded>}
    </Card>
  )
}

function Matches({ people, hasMore, onAsk }: FoundPeople & { readonly onAsk: OnAsk }): JSX.Element {
  if (people.length === 0) return <Empty icon="search" title={text.nobody} />
  return (
    <>
      {hasMore && <Note tone="warning">{text.tooMany}</Note>}
      <List>
        {people.map((person) => (
          <Row
            key={toHex(person.account)}
            avatar={person.name}
            title={person.name}
            detail={person.detail}
            onClick={() => onAsk({ ...person, on: true })}
          />
        ))}
      </List>
    </>
  )
}

function Confirm(props: {
  readonly asked: Asked
  readonly onDone: () => void
  readonly onClose: () => void
}): JSX.Element {
  const { asked, onDone, onClose } = props
  const { kind, account, name, on } = asked
  const { client } = useStaff()
  const saving = useChange()
  async function save(): Promise<void> {
    await restrictOutageReads(client, { kind, account, on })
    onDone()
  }
  return (
    <Dialog title={on ? text.confirmTitle[kind] : text.liftTitle} onClose={onClose}>
      <p>{(on ? text.restricts : text.lifts)[kind](name)}</p>
      <ChangeStatus change={saving} />
      <div class="actions">
        <Button busy={saving.isPending} onClick={onClose}>
          {common.cancel}
        </Button>
        <Button kind="danger" busy={saving.isPending} onClick={() => saving.run(save)}>
          {on ? text.restrict[kind] : text.lift}
        </Button>
      </div>
    </Dialog>
  )
}
