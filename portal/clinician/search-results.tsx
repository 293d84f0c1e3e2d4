/** The hits of a search, by patient. */
import type { JSX } from 'preact'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import { search, toHex } from 'stele'
import type { SearchHit } from 'stele'
import { conceptWords, dateWords, joined, typeWords } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { SearchGaps } from './fields.tsx'
import { lastSearch, type LastSearch } from './hits.ts'
import { choosePatient } from './open-chart.ts'
import { explain } from './problems.ts'
import { placesOf, type RequestedPatient } from './target.ts'

const HITS_SHOWN = 5

/** Two accounts are one patient only if the patient's own notes link them. */
type PatientHits = Omit<RequestedPatient, 'hits'> & Pick<LastSearch, 'hits'>

function byPatient({ hits, patients }: LastSearch): PatientHits[] {
  const notes = new Map(
    patients.flatMap((patient) => patient.accounts.map(({ subject }) => [toHex(subject), patient])),
  )
  const groups = Map.groupBy(hits, ({ subject }) => notes.get(toHex(subject)) ?? toHex(subject))
  const dateOf = ({ descriptor }: SearchHit): string => descriptor?.date ?? ''
  return [...groups].map(([who, own]) => ({
    accounts: [
      ...new Map(own.map(({ subject, source }) => [toHex(subject), { subject, source }])).values(),
    ],
    note: typeof who === 'string' ? undefined : who,
    hits: own.toSorted((a, b) => dateOf(b).localeCompare(dateOf(a))),
  }))
}

function hitWords({ descriptor }: SearchHit): string {
  const { title, codes, resourceType = '', date = '' } = descriptor ?? {}
  const name = title || conceptWords({ coding: codes }) || typeWords(resourceType)
  return joined([name, dateWords(date)], ' · ')
}

export function SearchResults(props: {
  readonly last: LastSearch
  readonly isNew: boolean
}): JSX.Element {
  const { last, isNew } = props
  const { client } = useSession().staff!
  const network = useNetwork()
  const targets = useMemo(
    () => byPatient({ ...last, hits: withPlaceNames(network, last.hits) }),
    [last],
  )
  const paging = useChange('read')
  const top = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (isNew) top.current?.focus()
  }, [isNew])
  async function findMore(): Promise<void> {
    const page = await search(client, { ...last.input, after: last.next! }).catch(explain)
    const now = lastSearch.get()
    if (now?.input !== last.input) return
    const hits = now.hits.concat(page.hits)
    const failed = now.failed.concat(page.failed)
    lastSearch.set({ ...now, next: page.next, hits, failed })
  }
  const isEmpty = targets.length === 0
  return (
    <div ref={top} tabIndex={-1}>
      <Card
        title={isEmpty ? text.results : text.hits(last.hits.length, targets.length)}
        lead={!isEmpty && text.hitsLead}
      >
        <SearchGaps failed={last.failed} unindexed={last.unindexed} />
        {isEmpty && (
          <Empty icon="search" title={text.noHits}>
            <p class="muted">{text.noHitsWhy}</p>
          </Empty>
        )}
        <List>
          {targets.map((target, at) => {
            const { accounts, note, hits } = target
            const name = note?.name || text.unnamed(at + 1)
            return (
              <Row key={at} icon="person" title={<bdi>{name}</bdi>} detail={placesOf(accounts)}>
                {hits.slice(0, HITS_SHOWN).map((hit) => (
                  <p key={toHex(hit.record)} class="written">
                    {hitWords(hit)}
                  </p>
                ))}
                {hits.length > HITS_SHOWN && (
                  <p class="muted">{text.andMore(hits.length - HITS_SHOWN)}</p>
                )}
                <div class="actions">
                  <Button
                    label={`${text.openHits}: ${name}`}
                    onClick={() => choosePatient('/search', target, last.use)}
                  >
                    {text.openHits}
                  </Button>
                </div>
              </Row>
            )
          })}
        </List>
        {last.next !== null && (
          <Button busy={paging.isPending} onClick={() => paging.run(findMore)}>
            {text.moreHits}
          </Button>
        )}
        <ChangeStatus change={paging} pending={text.searching} />
      </Card>
    </div>
  )
}
