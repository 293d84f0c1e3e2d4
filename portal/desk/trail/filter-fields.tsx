/** The fields that narrow a trail, and their words for a printout. */
import type { JSX } from 'preact'
import { dateWords } from 'stele/summary'
import { trail as text } from '../../text/desk.ts'
import { Field, Select } from '../../ui/form.tsx'
import type { TrailFilter, TrailKind } from './filter.ts'
import './trail.css'

const KINDS = (Object.keys(text.kinds) as TrailKind[]).map((value) => ({
  value,
  label: text.kinds[value],
}))

export function filterWords({ who, since, until, kind }: TrailFilter): string[] {
  const parts = [
    [text.who, who.trim()],
    [text.kind, kind === 'all' ? '' : text.kinds[kind]],
    [text.since, dateWords(since)],
    [text.until, dateWords(until)],
  ]
  return parts.filter(([, words]) => words !== '').map((part) => part.join(': '))
}

export function FilterFields(props: {
  readonly filter: TrailFilter
  readonly onChange: (filter: TrailFilter) => void
}): JSX.Element {
  const { filter, onChange } = props
  const { who, since, until, kind } = filter
  const set = (name: keyof TrailFilter) => (value: string) => onChange({ ...filter, [name]: value })
  const error = until !== '' && until < since ? text.backwards : undefined
  return (
    <div class="card trail-filter no-print">
      <Field type="search" label={text.who} hint={text.whoHint} value={who} onInput={set('who')} />
      <Select label={text.kind} options={KINDS} value={kind} onChange={set('kind')} />
      <Field type="date" label={text.since} value={since} onInput={set('since')} />
      <Field type="date" label={text.until} value={until} onInput={set('until')} error={error} />
    </div>
  )
}
