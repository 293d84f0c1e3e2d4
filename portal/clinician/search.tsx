/** Searches the encrypted records of all hospitals. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { listPatients, search } from 'stele'
import type { SearchInput } from 'stele'
import { catchUpOwnIndex } from 'stele/portal'
import type { PortalInstitution } from 'stele/portal'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { TestPicker } from '../chart/test-picker.tsx'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form, Select } from '../ui/form.tsx'
import { Loaded } from '../ui/load.tsx'
import { Card, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { firstUse, NotAllowed, optionsOf, UseFields } from './fields.tsx'
import { lastSearch, type Terms } from './hits.ts'
import { explain } from './problems.ts'
import { isClinician } from './roles.ts'
import { SearchResults } from './search-results.tsx'
import type { Use } from './target.ts'
import { everydayPurposes, useAllowed } from './purposes.ts'

const NO_TERMS: Terms = { code: '', types: '', since: '', until: '' }

const listed = (written: string): string[] =>
  written
    .split(',')
    .map((each) => each.trim())
    .filter(Boolean)

async function run(
  session: Session,
  own: PortalInstitution,
  terms: Terms,
  use: Use,
): Promise<void> {
  lastSearch.set(undefined)
  const { since, until } = terms
  const code = listed(terms.code)
  const type = listed(terms.types)
  const where = [...(code.length > 0 ? [{ code }] : []), ...(type.length > 0 ? [{ type }] : [])]
  if (where.length === 0 && !since && !until) throw new UserError(text.termNeeded)
  if (since && until && since > until) throw new UserError(text.datesReversed)
  const input: SearchInput = {
    where,
    since: since || undefined,
    until: until || undefined,
    purpose: use.purpose,
    details: { ...session.details, reason: use.reason },
  }
  const { client } = session.staff!
  // Research needs no names.
  const isNamed = isClinician(session) && use.purpose !== 'HRESCH'
  const isCurrent = await catchUpOwnIndex(client, own)
  const [found, named] = await Promise.all([
    search(client, input).catch(explain),
    isNamed ? listPatients(client) : undefined,
  ])
  const behind = { member: own.member, name: own.name, code: 'SEARCH_INDEX_INCOMPLETE' }
  const failed = isCurrent ? found.failed : [...found.failed, behind]
  lastSearch.set({ ...found, failed, terms, use, input, patients: named?.patients ?? [] })
}

export default function Search(): JSX.Element {
  const load = useAllowed('search')
  return (
    <Page title={text.search} lead={text.searchLead}>
      <Loaded load={load}>
        {(allowed) => {
          const purposes = everydayPurposes(allowed)
          return purposes.length === 0 ? <NotAllowed /> : <SearchForm purposes={purposes} />
        }}
      </Loaded>
    </Page>
  )
}

function SearchForm({ purposes }: { readonly purposes: readonly Use['purpose'][] }): JSX.Element {
  const session = useSession()
  const own = useNetwork().institution(session.staff!.member)
  const last = lastSearch.use()
  const [terms, setTerms] = useState(last?.terms ?? NO_TERMS)
  const [use, setUse] = useState(firstUse(purposes, last?.use))
  const searching = useChange('read')
  const set = (change: Partial<Terms>): void => setTerms({ ...terms, ...change })
  return (
    <>
      <Card>
        <Form onSubmit={() => searching.run(() => run(session, own, terms, use))}>
          <Select<string>
            label={text.common}
            options={[{ value: '', label: text.choose }, ...optionsOf(text.codes)]}
            value={Object.hasOwn(text.codes, terms.code) ? terms.code : ''}
            onChange={(code) => set({ code })}
          />
          <TestPicker codes={terms.code} onPick={(code) => set({ code })} />
          <Field
            label={text.code}
            hint={text.codeHint}
            value={terms.code}
            onInput={(code) => set({ code })}
          />
          <Select<string>
            label={text.kind}
            options={[{ value: '', label: text.anyKind }, ...optionsOf(text.kinds)]}
            value={terms.types}
            onChange={(types) => set({ types })}
          />
          <div class="columns">
            {(['since', 'until'] as const).map((end) => (
              <Field
                key={end}
                type="date"
                label={text[end]}
                value={terms[end]}
                onInput={(day) => set({ [end]: day })}
              />
            ))}
          </div>
          <UseFields use={use} purposes={purposes} onChange={setUse} />
          <Button kind="primary" icon="search" submit busy={searching.isPending}>
            {text.run}
          </Button>
          <ChangeStatus change={searching} pending={text.searching} />
        </Form>
      </Card>
      {last && <SearchResults last={last} isNew={searching.state === 'final'} />}
    </>
  )
}
