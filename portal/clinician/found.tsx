/** Shows the patients whom a search has found, and what it could not search. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import {
  isLikelyNumber,
  type PatientHit,
  type PatientQuery,
  type ReadablePatients,
} from 'stele/portal'
import { dateWords, joined, lookUp } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card, Note } from '../ui/page.tsx'
import { Empty, problemText } from '../ui/states.tsx'
import { SearchGaps } from './fields.tsx'
import { openFound } from './open-found.ts'
import { mayBreakGlass } from './roles.ts'
import { soughtNumber } from './sought-number.ts'
import { bornWords, placesOf, type RequestedPatient } from './target.ts'

interface Props {
  readonly query: PatientQuery
  readonly result: ReadablePatients
}

/** Says how the text was read, so that the clinician notices if she meant something else. */
function soughtWords({ number, name, birthDates }: PatientQuery): string {
  if (name === undefined || birthDates.length === 0) return name ?? number!.replace(/^[^|]*\|/, '')
  return text.nameBorn(
    name,
    birthDates.map((date) => dateWords(date)),
  )
}

/** `link` is set if a link from the hospital's own system began the search. */
export function Found({
  query,
  result,
  link,
}: Props & Pick<RequestedPatient, 'link'>): JSX.Element {
  const { hits, hasMore, failed, unindexed } = result
  const isByNumber =
    result.isFoundByNumber || (query.birthDates.length === 0 && isLikelyNumber(query))
  return (
    <Card title={text.resultFor(soughtWords(query))}>
      <Limits {...result} />
      <SearchGaps failed={failed} unindexed={unindexed} />
      {hits.length > 0 && query.birthDates.length > 1 && (
        <Note tone="warning">{text.severalDates}</Note>
      )}
      {hits.some(({ hasNamesake }) => hasNamesake) && <Note tone="warning">{text.alike}</Note>}
      {hits.length > 1 && isByNumber && <Note tone="warning">{text.several}</Note>}
      {hits.length === 0 ? (
        <NoHit query={query} result={result} />
      ) : (
        <List>
          {hits.map((hit) => (
            <HitRow key={toHex(hit.accounts[0]!.subject)} {...hit} link={link} />
          ))}
        </List>
      )}
      {hasMore && <Note>{text.tooManyHits}</Note>}
    </Card>
  )
}

/** Says why only the clinician's own hospital was searched. */
function Limits({ nameOnlyHere, lookupError, isFoundByNumber }: ReadablePatients): JSX.Element {
  const here = useNetwork().institution(useSession().staff!.member).name
  return (
    <>
      {nameOnlyHere && !isFoundByNumber && <Note>{text.nameOnlyHere[nameOnlyHere](here)}</Note>}
      {lookupError && (
        <Note tone="warning">
          {text.othersNotSearched(here)}{' '}
          {lookUp(text.lookupProblems, lookupError.code) ?? problemText(lookupError)}
        </Note>
      )}
    </>
  )
}

function HitRow({
  name,
  birthDate,
  link,
  ...hit
}: PatientHit & Pick<RequestedPatient, 'link'>): JSX.Element {
  const accounts = withPlaceNames(useNetwork(), hit.accounts)
  const places = accounts.map(({ source, number }) => text.placeWithNumber(source.name, number))
  return (
    <Row
      {...(name ? { avatar: name } : { icon: 'hospital' })}
      title={name ? <bdi>{name}</bdi> : text.recordsAt(placesOf(accounts))}
      detail={name ? joined([bornWords(birthDate), ...places], ' · ') : text.nameNotShown}
      onClick={() => openFound(accounts, 'TREAT', link)}
    />
  )
}

/** It reads the same whether the patient is unknown or has given no consent. */
function NoHit({ query, result }: Props): JSX.Element {
  const session = useSession()
  const here = useNetwork().institution(session.staff!.member).name
  const isFinished = result.lookupError === undefined && result.failed.length === 0
  const title = result.nameOnlyHere ? text.notFoundAt(here) : text.notFound
  const isNumber = query.name === undefined || isLikelyNumber(query)
  return (
    <Empty icon="person" title={isFinished ? title : text.notFinished}>
      {!isFinished && <p>{text.notFinishedWhy}</p>}
      <p>{text.checkTyped}</p>
      <p class="muted">{text.consentNeeded(here)}</p>
      <div class="actions">
        <Button to="/ask" onClick={() => soughtNumber.set(isNumber ? query.number : undefined)}>
          {text.ask}
        </Button>
        {mayBreakGlass(session) && (
          <Button icon="emergency" to="/break-glass">
            {text.emergencyAccess}
          </Button>
        )}
      </div>
    </Empty>
  )
}
