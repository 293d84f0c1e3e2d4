/** The fields in which a patient or a verifier chooses a statement. */
import type { JSX } from 'preact'
import { KNOWN_TESTS, KNOWN_VACCINES, parseStatement, type Statement } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/proofs.ts'
import { Choice, Field, Select, type Option } from '../../../portal/ui/form.tsx'
import { Coverage } from './shared.tsx'

export const FIRST_DRAFT = {
  kind: 'age' as keyof typeof text.kinds,
  years: '18',
  test: KNOWN_TESTS[0] as (typeof KNOWN_TESTS)[number],
  comparison: 'under' as keyof typeof text.comparisons,
  limit: '6.5',
  upperLimit: '',
  days: '90',
  vaccine: KNOWN_VACCINES[0] as (typeof KNOWN_VACCINES)[number],
  request: '',
}
export type StatementDraft = typeof FIRST_DRAFT

export function statementOf(draft: StatementDraft): Statement {
  const { kind, test, comparison, limit, upperLimit } = draft
  if (kind === 'age') return parseStatement(`over ${draft.years}`)
  if (kind === 'vaccination') return parseStatement(`vaccinated with ${draft.vaccine.products}`)
  const limits = comparison === 'between' ? `${limit} and ${upperLimit}` : limit
  return parseStatement(
    `${test.name} ${comparison} ${limits.replaceAll(',', '.')} ${test.unit} in ${draft.days} days`,
  )
}

const optionsOf = <K extends string>(labels: Record<K, string>): Option<K>[] =>
  (Object.keys(labels) as K[]).map((value) => ({ value, label: labels[value] }))
const byName = <T extends { name: string }>(list: readonly T[]): Option<T>[] =>
  list.map((value) => ({ value, label: text.nameOf(value.name) }))

export function StatementFields(props: {
  readonly draft: StatementDraft
  readonly onChange: (draft: StatementDraft) => void
  /** Offers to paste a verifier's request. */
  readonly takesRequest?: boolean
}): JSX.Element {
  const { draft, takesRequest } = props
  const { kind, test, comparison } = draft
  const bind = <K extends keyof StatementDraft>(key: K) => {
    const set = (value: StatementDraft[K]): void => props.onChange({ ...draft, [key]: value })
    return { value: draft[key], onChange: set, onInput: set, required: true }
  }
  const kinds = optionsOf(text.kinds).filter(({ value }) => takesRequest || value !== 'request')
  return (
    <>
      <Choice label={text.what} options={kinds} {...bind('kind')} />
      {kind === 'age' && <Field label={text.years} type="number" {...bind('years')} />}
      {kind === 'result' && (
        <>
          <Select label={text.test} options={byName(KNOWN_TESTS)} {...bind('test')} />
          <Coverage statement={parseStatement(`${test.name} over 0 ${test.unit} in 1 day`)} />
          <Select
            label={text.comparison}
            options={optionsOf(text.comparisons)}
            {...bind('comparison')}
          />
          <Field label={text.limit(test.unit)} {...bind('limit')} />
          {comparison === 'between' && (
            <Field label={text.upperLimit(test.unit)} {...bind('upperLimit')} />
          )}
          <Field label={text.days} type="number" {...bind('days')} />
        </>
      )}
      {kind === 'vaccination' && (
        <Select label={text.vaccine} options={byName(KNOWN_VACCINES)} {...bind('vaccine')} />
      )}
      {kind === 'request' && (
        <Field label={text.request} hint={text.requestHint} {...bind('request')} />
      )}
    </>
  )
}
