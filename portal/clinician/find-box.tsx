/** One box that finds a patient by name and birth date, or by any number. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { findReadablePatients, parsePatientQuery } from 'stele/portal'
import type { PatientQuery, ReadablePatients } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Card } from '../ui/page.tsx'
import { Found } from './found.tsx'
import { explain } from './problems.ts'

interface Search {
  readonly query: PatientQuery
  readonly result: ReadablePatients
}

export function FindBox(): JSX.Element {
  const { institution } = useNetwork()
  const session = useSession()
  const [typed, setTyped] = useState('')
  const [fault, setFault] = useState<string>()
  // The hits go with the screen, so that no name outlasts a consent or an erasure in memory.
  const [search, setSearch] = useState<Search>()
  const looking = useChange('read')

  async function find(): Promise<void> {
    const { client, member } = session.staff!
    const query = parsePatientQuery(typed, client.nowMs())
    setSearch(undefined)
    setFault(typeof query === 'string' ? text.queryFaults[query] : undefined)
    if (typeof query === 'string') return
    const input = { query, member, institution, details: { ...session.details, reason: '' } }
    setSearch({ query, result: await findReadablePatients(client, input).catch(explain) })
  }

  return (
    <>
      <Card>
        <Form onSubmit={() => looking.run(find)}>
          <Field
            type="search"
            label={text.findBox}
            hint={text.findHint}
            value={typed}
            onInput={setTyped}
            error={fault}
          />
          <Button kind="primary" icon="search" submit busy={looking.isPending}>
            {text.findButton}
          </Button>
          <ChangeStatus change={looking} pending={text.lookingUp} />
        </Form>
      </Card>
      <div aria-live="polite">{search && <Found {...search} />}</div>
    </>
  )
}
