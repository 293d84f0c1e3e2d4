/** Finds a patient's accounts by an identifier. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { findPatient, toHex } from 'stele'
import type { FoundPatient } from 'stele'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { memory } from '../chart/memory.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Form } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { ReasonField, SearchGaps, useIdentifier, type SoughtNumber } from './fields.tsx'
import { choosePatient } from './open-chart.ts'
import { explain } from './problems.ts'
import { mayBreakGlass } from './roles.ts'

interface Lookup extends FoundPatient {
  readonly number: string
  readonly reason: string
}

/** Kept, because a day has few lookups. */
const lastLookup = memory<Lookup | undefined>(undefined)

export async function lookUpNumber(
  { staff, details }: Session,
  sought: SoughtNumber,
  reason: string,
): Promise<Lookup> {
  const input = { ...sought, details: { ...details, reason }, survivors: true }
  const result = await findPatient(staff!.client, input).catch(explain)
  return { ...result, reason, number: sought.identifier.replace(/^[^|]*\|/, '') }
}

export default function Find(): JSX.Element {
  const session = useSession()
  const identifier = useIdentifier()
  const [reason, setReason] = useState('')
  const looking = useChange('read')
  const found = lastLookup.use()
  async function find(): Promise<void> {
    lastLookup.set(undefined)
    lastLookup.set(await lookUpNumber(session, identifier.value(), reason))
  }
  return (
    <Page title={text.find} lead={text.findLead}>
      <Card>
        <Form onSubmit={() => looking.run(find)}>
          {identifier.fields}
          <ReasonField value={reason} onInput={setReason} />
          <Button kind="primary" icon="search" submit busy={looking.isPending}>
            {text.lookUp}
          </Button>
          <ChangeStatus change={looking} pending={text.lookingUp} />
        </Form>
      </Card>
      <div aria-live="polite">{found && <Found {...found} />}</div>
    </Page>
  )
}

export function Found(lookup: Lookup): JSX.Element {
  const { number, reason, failed, unindexed } = lookup
  const session = useSession()
  const accounts = withPlaceNames(useNetwork(), lookup.accounts)
  const open = (chosen: typeof accounts): void =>
    choosePatient('/find', { accounts: chosen }, { purpose: 'TREAT', reason })
  return (
    <Card title={text.resultFor(number)}>
      {accounts.length === 0 && (
        <Empty icon="person" title={text.notFound}>
          <p class="muted">{text.notFoundWhy}</p>
          <Button to="/ask">{text.ask}</Button>
          {mayBreakGlass(session) && (
            <Button icon="emergency" to="/break-glass">
              {text.emergencyAccess}
            </Button>
          )}
        </Empty>
      )}
      {accounts.length > 1 && <Note tone="warning">{text.several}</Note>}
      <List>
        {accounts.map((account) => (
          <Row
            key={toHex(account.subject)}
            icon="hospital"
            title={text.recordsAt(account.source.name)}
            onClick={() => open([account])}
          />
        ))}
      </List>
      {accounts.length > 1 && <Button onClick={() => open(accounts)}>{text.openTogether}</Button>}
      <SearchGaps failed={failed} unindexed={unindexed} />
    </Card>
  )
}
