/** The clients of the institution's FHIR API, and who changed each. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { fromHex, getDirectories, toHex } from 'stele'
import { listFhirClients, removeFhirClient, type FhirClient } from 'stele/portal'
import { text } from '../text/staff/clients-staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { ClientForm } from './client-form.tsx'
import { useStaff } from './use-staff.ts'

function History({ history }: Pick<FhirClient, 'history'>): JSX.Element {
  const { client, member } = useStaff()
  const accounts = [...new Set(history.map(({ by }) => by))].map((id) => fromHex(id))
  const names = useLoad(() => getDirectories(client, { members: [member], accounts }), [history])
  const nameOf = (id: string): string =>
    names.value?.[0]?.staff.find(({ account }) => toHex(account) === id)?.name ?? text.account(id)
  const labels: Readonly<Record<string, string>> = text.fields
  return (
    <Card title={text.history}>
      <List>
        {history.map(({ action, by, atMs, fields }, at) => (
          <Row
            key={at}
            title={text.by(text.actions[action], nameOf(by))}
            detail={[formatMoment(atMs), ...fields.map((each) => labels[each])].join(' · ')}
          />
        ))}
      </List>
    </Card>
  )
}

function Chosen(props: {
  readonly chosen: FhirClient
  readonly onSaved: (secret: string | undefined) => void
  readonly onBack: () => void
}): JSX.Element {
  const { chosen, onSaved, onBack } = props
  const { id, name, readBack } = chosen.settings
  const { client, at } = useStaff()
  const [isAsking, setAsking] = useState(false)
  const removing = useChange()
  const remove = () => removing.run(() => removeFhirClient(client, at, id).then(onBack))
  const isRegistered = chosen.state === 'registered'
  const ask = <Button onClick={() => setAsking(true)}>{text.remove}</Button>
  return (
    <Page title={name} lead={id} back={onBack} actions={isRegistered && ask}>
      {chosen.state === 'configured' && <Note>{text.configuredHint}</Note>}
      {isRegistered && readBack && <Note tone="warning">{text.readBackHint}</Note>}
      {isRegistered && !readBack && <ClientForm before={chosen} onSaved={onSaved} />}
      {chosen.history.length > 0 && <History history={chosen.history} />}
      {isAsking && (
        <Dialog title={text.removeTitle(name)} onClose={() => setAsking(false)}>
          <p>{text.removeHint}</p>
          <ChangeStatus change={removing} />
          <div class="actions">
            <Button onClick={() => setAsking(false)}>{text.keep}</Button>
            <Button kind="danger" busy={removing.isPending} onClick={remove}>
              {text.remove}
            </Button>
          </div>
        </Dialog>
      )}
    </Page>
  )
}

function badgeOf({ state, settings }: FhirClient): JSX.Element | undefined {
  if (settings.readBack && state !== 'removed') return <Badge tone="warning">{text.readBack}</Badge>
  return state === 'registered' ? undefined : <Badge>{text[state]}</Badge>
}

function ClientList({
  onChoose,
}: {
  readonly onChoose: (chosen: FhirClient) => void
}): JSX.Element {
  const { client, at } = useStaff()
  const load = useLoad(() => listFhirClients(client, at), [])
  const rowOf = (each: FhirClient): JSX.Element => (
    <Row
      key={each.settings.id}
      title={each.settings.name}
      detail={[each.settings.id, each.settings.scopes].filter(Boolean).join(' · ')}
      aside={badgeOf(each)}
      onClick={() => onChoose(each)}
    />
  )
  return (
    <Card>
      <Loaded load={load}>
        {(all) =>
          all.length === 0 ? <Empty icon="key" title={text.empty} /> : <List>{all.map(rowOf)}</List>
        }
      </Loaded>
    </Card>
  )
}

interface View {
  readonly chosen?: FhirClient | 'new'
  readonly saved?: { readonly secret: string | undefined }
}

export default function Clients(): JSX.Element {
  const [{ chosen, saved }, show] = useState<View>({})
  const onSaved = (secret: string | undefined): void => show({ saved: { secret } })
  if (chosen === 'new')
    return (
      <Page title={text.add} back={() => show({})}>
        <ClientForm onSaved={onSaved} />
      </Page>
    )
  if (chosen) return <Chosen chosen={chosen} onSaved={onSaved} onBack={() => show({})} />
  const add = (
    <Button kind="primary" icon="plus" onClick={() => show({ chosen: 'new' })}>
      {text.add}
    </Button>
  )
  return (
    <Page title={text.title} lead={text.lead} actions={add}>
      {saved && <Note tone="good">{text.saved}</Note>}
      {saved?.secret && (
        <Card title={text.fields.secretDigest} lead={text.secretHint} tone="warning">
          <textarea readOnly rows={3} aria-label={text.fields.secretDigest} value={saved.secret} />
        </Card>
      )}
      <ClientList onChoose={(each) => show({ chosen: each })} />
    </Page>
  )
}
