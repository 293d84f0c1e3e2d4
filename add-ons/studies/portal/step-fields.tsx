/** The fields of each step of the study form. */
import type { JSX } from 'preact'
import { useNetwork } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/staff/studies.ts'
import { text as terms } from '../../../portal/text/add-ons/study-terms.ts'
import { Choice, Field, Group, type Option } from '../../../portal/ui/form.tsx'
import { CohortBuilder, ColumnBuilder, type Editing } from './builder.tsx'
import { Checks } from './checks.tsx'
import { columnsOf, emptyDraft, type StudyDraft } from './draft.ts'
import { Import } from './import.tsx'
import { ModelFields } from './model-fields.tsx'
import { CONDITION_NAMES, MEASUREMENT_NAMES } from './presets.ts'
import type { Step } from './steps.ts'
import { Selection } from './terms.tsx'

const words = text.form
const KINDS = (['table', 'model', 'series'] as const).map((value) => ({
  value,
  label: words.kinds[value],
}))
const CONDITIONS = CONDITION_NAMES.map((value) => ({ value, label: terms.conditions[value] }))
const PERSON = [
  { value: 'age', label: terms.age },
  { value: 'sex', label: terms.sex },
]
const MEASURED = MEASUREMENT_NAMES.map((value) => ({ value, label: terms.measurements[value] }))

export function Fields({ draft, set, step }: Editing & { readonly step: Step }): JSX.Element {
  const sites = useNetwork()
    .settings.institutions.filter(({ portal }) => portal !== undefined)
    .map(({ member, name }) => ({ value: member, label: name }))
  const isSeries = draft.kind === 'series'
  const bound = (
    name: 'title' | 'description' | 'ageMin' | 'regions' | 'k' | 'start' | 'weeks' | 'epsilon',
  ) => ({
    value: draft[name],
    onInput: (value: string) => set({ [name]: value }),
  })
  if (step === 'about')
    return (
      <>
        <Import draft={draft} set={set} />
        <Kind draft={draft} set={set} />
        <Field label={words.name} required maxLength={120} {...bound('title')} />
        <Field
          label={words.description}
          hint={words.descriptionHint}
          type="multiline"
          required
          maxLength={2000}
          {...bound('description')}
        />
        <Checks
          label={words.sites}
          options={sites}
          values={draft.sites}
          onChange={(values) => set({ sites: values })}
        />
      </>
    )
  if (step === 'patients')
    return (
      <>
        {draft.imported && (
          <Group label={words.imported} hint={words.importedHint}>
            <Selection study={draft.imported} />
          </Group>
        )}
        <Checks
          label={isSeries ? words.cases : words.cohort}
          options={CONDITIONS}
          values={draft.conditions}
          onChange={(conditions) => set({ conditions })}
        />
        <Field label={words.ageMin} type="number" {...bound('ageMin')} />
        {!isSeries && <CohortBuilder draft={draft} set={set} />}
      </>
    )
  if (step === 'columns')
    return (
      <>
        <Checks
          label={isSeries ? words.lines : words.columns}
          options={columnOptions(draft)}
          values={draft.columns}
          onChange={(columns) => set({ columns })}
        />
        <Field label={words.regions} hint={words.regionsHint} {...bound('regions')} />
        {!isSeries && <ColumnBuilder draft={draft} set={set} />}
        {draft.kind === 'model' && (
          <ModelFields
            columns={columnsOf(draft)}
            value={draft.model}
            onChange={(model) => set({ model })}
          />
        )}
      </>
    )
  return (
    <>
      <Field label={words.k} type="number" required {...bound('k')} />
      {isSeries && !draft.imported && (
        <>
          <Field label={words.start} type="date" required {...bound('start')} />
          <Field label={words.weeks} type="number" required {...bound('weeks')} />
          <Field label={words.epsilon} hint={words.epsilonHint} required {...bound('epsilon')} />
        </>
      )}
    </>
  )
}

function Kind({ draft, set }: Editing): JSX.Element {
  // A series reads its criteria differently, so a file cannot change to or from one.
  const isAlike = (kind: StudyDraft['kind']): boolean =>
    (kind === 'series') === (draft.kind === 'series')
  const choose = (kind: StudyDraft['kind']): void => {
    const columns = kind === 'series' ? [] : emptyDraft().columns
    set(isAlike(kind) ? { kind } : { kind, columns })
  }
  const options = KINDS.filter(({ value }) => !draft.imported || isAlike(value))
  return <Choice label={words.kind} options={options} value={draft.kind} onChange={choose} />
}

function columnOptions({ kind, imported }: StudyDraft): Option<string>[] {
  const names = imported?.columns.map(({ name }) => name) ?? []
  const own = kind === 'series' ? PERSON : [...PERSON, ...MEASURED]
  return [
    ...names.map((name) => ({ value: name, label: name })),
    ...own.filter(({ value }) => !names.includes(value)),
  ]
}
