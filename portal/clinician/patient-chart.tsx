/** A chart under the name that it gives itself. Accounts that disagree on that are shown apart. */
import type { ComponentChildren, JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { identityConflictOf } from 'stele/portal'
import { keyOf, patientKey, peopleIn, type Person } from 'stele/summary'
import { LaunchApp } from '../apps/launch.tsx'
import type { ShownChart } from '../chart/gaps.tsx'
import { ChartViewer } from '../chart/viewer.tsx'
import { text } from '../text/staff/clinician.ts'
import { Choice } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'
import { AddNote, WithdrawOwn } from '../writing/chart-actions.tsx'
import { contradictsNote } from './note-check.ts'
import { personWords, placesOf, type RequestedPatient } from './target.ts'

export function PatientChart(props: {
  readonly target: RequestedPatient
  readonly chart: ShownChart
  readonly back: string
  readonly actions: ComponentChildren
  readonly notices: ComponentChildren
  readonly hasApps?: boolean
  readonly children?: ComponentChildren
}): JSX.Element {
  const { target, chart, back, actions, notices, children } = props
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
  const [chosen, choose] = useState<string>()
  const only = isApart ? (accounts.find(({ key }) => key === chosen) ?? accounts[0]) : undefined
  const shown = useMemo(() => {
    if (only === undefined) return chart
    return { ...chart, resources: resources.filter((each) => patientKey(each) === only.key) }
  }, [chart, only])

  const personAt = (key: string): Person | undefined =>
    people.find(({ account }) => account === key)
  const person = only ? personAt(only.key) : (people.find(({ name }) => name) ?? people[0])
  const unnamed = accounts.filter(({ key }) => !personAt(key)?.name)
  const { note, hits } = target
  const replaced = people.filter(({ isReplaced }) => isReplaced).map(personWords)
  const warnings = (
    <>
      {isApart && <Note tone="danger">{text.conflict}</Note>}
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
      actions={
        <>
          {mayWrite && <AddNote resources={shown.resources} />}
          {props.hasApps && !chart.isLoading && <LaunchApp resources={shown.resources} />}
          {actions}
        </>
      }
      recordActions={(item) => mayWrite && <WithdrawOwn key={item.key} item={item} />}
    >
      {only && (
        <Choice
          label={text.whoseRecords}
          options={accounts.map(({ key, source }) => ({
            value: key,
            label: personWords(personAt(key)),
            hint: source.name,
          }))}
          value={only.key}
          onChange={choose}
        />
      )}
      {children}
    </ChartViewer>
  )
}
