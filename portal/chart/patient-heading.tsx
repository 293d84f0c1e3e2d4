/** Who the patient is, and what an emergency needs. It stays in view, and needs no session. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { chartWords, dateWords, joined, sexWords, type Fact, type Summary } from 'stele/summary'
import { text } from '../text/chart/summary.ts'
import { WARNINGS } from './lines.tsx'
import { usePageHeader, usePrinting } from './printing.ts'
import { warningLabel } from './warning-label.ts'
import './language.ts'
import './summary.css'

/** What fits two lines of a phone. The first entry is always shown in full. */
const CHARACTERS = { allergies: 60, warnings: 160, numbers: 36, contacts: 100 }

function Shortened({
  all,
  room,
}: {
  readonly all: readonly string[]
  readonly room: number
}): JSX.Element {
  const [isOpen, setOpen] = useState(false)
  const isPrinting = usePrinting()
  const first = all.filter(
    (_, at) => isPrinting || at === 0 || all.slice(0, at + 1).join().length <= room,
  )
  return (
    <>
      <bdi>{(isOpen ? all : first).join(', ')}</bdi>{' '}
      {first.length < all.length && (
        <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? text.fewer : text.andMore(all.length - first.length)}
        </button>
      )}
    </>
  )
}

/** A date, a doubt or a dispute must not be lost on the way to the heading. */
function markedName({ name, flags, remarks }: Fact): string {
  const doubts = flags.filter(({ tone }) => tone !== 'info').map(({ words }) => words)
  // Other names would push the next entry out of view.
  const kept = remarks.filter((each) => !each.startsWith(chartWords.summary.aliases([])))
  const marks = joined([...doubts, ...kept], '; ')
  return marks ? `${name} (${marks})` : name
}

export function PatientHeading(props: {
  readonly summary: Summary
  /** Shown if the records name nobody. */
  readonly fallback?: string | undefined
  readonly isLoading?: boolean | undefined
}): JSX.Element {
  const { patient, allergies } = props.summary
  const { name, age, sex, birthDate, numbers, deathDate, bloodGroup, contacts } = patient
  const words = chartWords.summary
  const names = allergies.filter(({ risk }) => risk !== 'denial').map((each) => each.name)
  const labelled = numbers.map((each, at) => (at === 0 ? words.numbers(each) : each))
  const title = name || props.fallback || words.nobody
  const born = birthDate && words.born(dateWords(birthDate))
  usePageHeader(joined([title, born, labelled[0] ?? ''], ' · '))
  return (
    <div class="patient" role="group" aria-label={text.patient}>
      <div class="patient-identity">
        <h2>{title}</h2>
        {deathDate !== null && <strong>{words.died(dateWords(deathDate))}</strong>}
        <p>{joined([age, sexWords(sex), born], ' · ')}</p>
        <p class="patient-numbers">
          <Shortened all={labelled} room={CHARACTERS.numbers} />
        </p>
      </div>
      <p class={`patient-allergies ${names.length > 0 ? 'danger' : 'warning'}`}>
        <b>{text.allergiesLabel}</b> <Shortened all={names} room={CHARACTERS.allergies} />{' '}
        {props.isLoading ? <i>{text.unfinished}</i> : names.length === 0 && text.allergiesUnknown}
      </p>
      <div class="patient-warnings">
        {WARNINGS.filter((list) => props.summary[list].length > 0).map((list) => (
          <p key={list} class={list === 'codeStatus' || list === 'alerts' ? 'danger' : 'warning'}>
            <b>{warningLabel(props.summary[list], text.clinical[list])}</b>
            <Shortened
              all={props.summary[list].map(markedName)}
              room={list === 'codeStatus' ? Infinity : CHARACTERS.warnings}
            />{' '}
            {props.isLoading && <i>{text.unfinished}</i>}
          </p>
        ))}
      </div>
      {(bloodGroup || contacts) && (
        <div class="patient-details">
          {bloodGroup && (
            <p>
              <b>{text.bloodGroup}</b> {bloodGroup.text}
            </p>
          )}
          {contacts && (
            <p>
              <b>{text.contacts}</b>{' '}
              <Shortened all={contacts.map((each) => each.text)} room={CHARACTERS.contacts} />
            </p>
          )}
        </div>
      )}
    </div>
  )
}
