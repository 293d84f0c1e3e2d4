/** A chart under the name that it gives itself. Accounts that disagree on that are shown apart. */
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { identityConflictOf, type Purpose } from 'stele/portal'
import { keyOf, patientKey, peopleIn, type Person } from 'stele/summary'
import { LaunchApp } from '../apps/launch.tsx'
import type { ShownChart } from '../chart/gaps.tsx'
import type { PlaceKeeper } from '../chart/place.ts'
import { ChartViewer } from '../chart/viewer.tsx'
import { keep, work } from '../resume/work.ts'
import { text } from '../text/staff/clinician.ts'
import { Choice } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'
import { AddNote, WithdrawOwn } from '../writing/chart-actions.tsx'
import type { FoundNews } from './chart-news.ts'
import { NewsCard } from './news-card.tsx'
import { contradictsNote } from './note-check.ts'
import { idsOf, isOf, personWords, placesOf, type RequestedPatient } from './target.ts'

/** Keeps the reader's place over a lock. A place in another chart is never used. */
function placeKeeperOf(accounts: string): PlaceKeeper {
  const { place } = work.get()
  return {
    initial: place?.accounts === accounts ? place : undefined,
    onChange: (next) => keep({ place: next && { ...next, accounts } }),
  }
}

export function PatientChart(props: {
  readonly target: RequestedPatient
  readonly chart: ShownChart
  readonly back: string
  readonly actions: ComponentChildren
  readonly notices: ComponentChildren
  readonly hasApps?: boolean
  readonly news?:
    | { readonly found: FoundNews; readonly purpose: Purpose; readonly isStale: boolean }
    | undefined
  readonly children?: ComponentChildren
}): JSX.Element {
  const { target, chart, back, actions, notices, news, children } = props
  const { resources } = chart
  const { people, isApart, accounts } = useMemo(() => {
    const bySubject = new Map(resources.map((each) => [each.subject, each]))
    const present = new Map([...bySubject.values()].map((each) => [keyOf(each.subject), each]))
    const asked = target.accounts.flatMap(({ subject, source }) => {
      const found = present.get(keyOf(subject))
      return found ? [{ ...found, source }] : []
    })
    const all = [...asked, ...present.values()].map((each) => ({ ...each, key: patientKey(each) }))
    return {
      people: peopleIn(resources),
      isApart: identityConflictOf(resources) !== null,
      accounts: all.filter(({ key }, at) => all.findIndex((each) => each.key === key) === at),
    }
  }, [resources])
  const ids = idsOf(target)
  const { whose } = work.get()
  const [chosen, choose] = useState(whose?.accounts === ids ? whose.key : undefined)
  // Another person's records must not take the place of those that she was reading.
  const isChosenGone = chosen !== undefined && !accounts.some(({ key }) => key === chosen)
  const first = isApart && !isChosenGone ? accounts[0] : undefined
  const only = first && (accounts.find(({ key }) => key === chosen) ?? first)
  const whoseKey = only?.key ?? chosen
  useLayoutEffect(() => {
    keep({ whose: whoseKey === undefined ? undefined : { accounts: ids, key: whoseKey } })
    return () => keep({ whose: undefined })
  }, [ids, whoseKey])
  const shown = useMemo(() => {
    if (isChosenGone) return { ...chart, resources: [] }
    if (only === undefined) return chart
    return { ...chart, resources: resources.filter((each) => patientKey(each) === only.key) }
  }, [chart, only, isChosenGone])

  const personAt = (key: string): Person | undefined =>
    people.find(({ account }) => account === key)
  const person = only ? personAt(only.key) : (people.find(({ name }) => name) ?? people[0])
  const unnamed = accounts.filter(({ key }) => !personAt(key)?.name)
  const { note, hits } = target
  const replaced = people.filter(({ isReplaced }) => isReplaced).map(personWords)
  const warnings = (
    <>
      {isApart && <Note tone="danger">{text.conflict}</Note>}
      {isChosenGone && !chart.isLoading && <Note tone="warning">{text.chosenGone}</Note>}
      {replaced.length > 0 && <Note>{text.merged(replaced.join('; '))}</Note>}
      {note && contradictsNote(people, note, { isApart }) && (
        <Note tone="danger">{text.noteDiffers(personWords(note))}</Note>
      )}
      {!hits && !chart.isLoading && unnamed.length > 0 && (
        <Note tone="warning">
          {people.length > 0 ? text.noIdentityAt(placesOf(unnamed)) : text.noIdentity}
        </Note>
      )}
      {notices}
    </>
  )
  // Only the news of the person on the screen counts as seen.
  const shownAccounts = useMemo(() => {
    const present = Map.groupBy(shown.resources, ({ subject }) => subject)
    const withRecords = [...present.values()].map(([first]) => first!)
    const all = [...(isApart || isChosenGone ? [] : target.accounts), ...withRecords]
    return all.filter(({ subject }, at) => all.findIndex(isOf(subject)) === at)
  }, [shown.resources, target])
  const mayWrite = chart.outageSinceMs === undefined
  const places = placesOf(only ? [only] : accounts)
  const given = !person && note?.name ? text.givenName(note.name) : ''
  return (
    <ChartViewer
      title={text.chart}
      tabTitle={text.chart}
      lead={places}
      owner={given}
      chart={shown}
      notices={warnings}
      back={back}
      placeKeeper={placeKeeperOf(ids)}
      actions={
        <>
          {mayWrite && <AddNote resources={shown.resources} />}
          {props.hasApps && !chart.isLoading && <LaunchApp resources={shown.resources} />}
          {actions}
        </>
      }
      above={(reading, onOpen) =>
        news && (
          <NewsCard
            {...{ ...news, reading, onOpen }}
            accounts={shownAccounts}
            person={person?.name ? person : note}
          />
        )
      }
      recordActions={(item) => mayWrite && <WithdrawOwn key={item.key} item={item} />}
    >
      {(only || (isChosenGone && accounts.length > 0)) && (
        <Choice
          label={text.whoseRecords}
          options={accounts.map(({ key, source }) => ({
            value: key,
            label: personWords(personAt(key)),
            hint: source.name,
          }))}
          value={whoseKey!}
          onChange={choose}
        />
      )}
      {children}
    </ChartViewer>
  )
}
