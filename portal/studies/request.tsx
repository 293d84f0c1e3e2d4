/** The form for a new study, in steps. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { countCohort, requestStudy, STUDY_FILE_CHARACTERS_MAX } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/studies.ts'
import { text as terms } from '../text/study-terms.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Choice, Field, FileField, Form, Group, type Option } from '../ui/form.tsx'
import { Card, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { CohortBuilder, ColumnBuilder, type Editing } from './builder.tsx'
import { Count } from './count.tsx'
import { emptyDraft, problemOf, studyTextOf, withFormNames, type StudyDraft } from './draft.ts'
import { explained, useGateway } from './gateway.ts'
import { CONDITION_NAMES, MEASUREMENT_NAMES } from './presets.ts'

const words = text.form
type Step = keyof typeof words.steps
const STEPS = Object.keys(words.steps) as Step[]
const KINDS = (['table', 'series', 'file'] as const).map((value) => ({
  value,
  label: words.kinds[value],
}))
const CONDITIONS = CONDITION_NAMES.map((value) => ({ value, label: terms.conditions[value] }))
const PERSON = [
  { value: 'age', label: terms.age },
  { value: 'sex', label: terms.sex },
]
const MEASURED = MEASUREMENT_NAMES.map((value) => ({ value, label: terms.measurements[value] }))

function Checks<T>(props: {
  readonly label: string
  readonly options: readonly Option<T>[]
  readonly values: readonly T[]
  readonly onChange: (values: T[]) => void
}): JSX.Element {
  const { label, options, values, onChange } = props
  return (
    <Group label={label}>
      <div class="study-fields">
        {options.map(({ value, label: name }) => (
          <Check
            key={name}
            label={name}
            checked={values.includes(value)}
            onChange={(isOn) =>
              onChange(isOn ? [...values, value] : values.filter((each) => each !== value))
            }
          />
        ))}
      </div>
    </Group>
  )
}

function Fields({ draft, set, step }: Editing & { readonly step: Step }): JSX.Element {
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
          options={isSeries ? PERSON : [...PERSON, ...MEASURED]}
          values={draft.columns}
          onChange={(columns) => set({ columns })}
        />
        <Field label={words.regions} hint={words.regionsHint} {...bound('regions')} />
        {!isSeries && <ColumnBuilder draft={draft} set={set} />}
      </>
    )
  return (
    <>
      <Field label={words.k} type="number" required {...bound('k')} />
      {isSeries && (
        <>
          <Field label={words.start} type="date" required {...bound('start')} />
          <Field label={words.weeks} type="number" required {...bound('weeks')} />
          <Field label={words.epsilon} hint={words.epsilonHint} required {...bound('epsilon')} />
        </>
      )}
    </>
  )
}

export function Request(props: {
  readonly onSent: (id: string) => void
  readonly onBack: () => void
}): JSX.Element {
  const { client, at } = useGateway()
  const [draft, setDraft] = useState(emptyDraft)
  const set = (change: Partial<StudyDraft>): void =>
    setDraft((before) => ({ ...before, ...change }))
  const change = useChange()
  const [step, setStep] = useState<Step>('about')
  const steps = draft.kind === 'file' ? [] : STEPS
  const previous = steps[steps.indexOf(step) - 1]
  const next = steps[steps.indexOf(step) + 1]
  async function ask<T>(call: (...to: Parameters<typeof countCohort>) => Promise<T>): Promise<T> {
    const problem = problemOf(draft, STUDY_FILE_CHARACTERS_MAX)
    if (problem !== undefined) throw new UserError(problem)
    const file = draft.kind === 'file' ? await draft.file!.text() : studyTextOf(draft)
    return call(client, at, { text: file }).catch((error: unknown) =>
      explained(error, (message) => withFormNames(message, draft)),
    )
  }
  const send = (): Promise<boolean> =>
    change.run(async () => props.onSent((await ask(requestStudy)).id))
  return (
    <Page
      title={step === 'about' ? words.title : `${words.title}: ${words.steps[step]}`}
      back={previous ? () => setStep(previous) : props.onBack}
    >
      <div class="actions" role="group" aria-label={words.stepList}>
        {steps.map((each, at) => (
          <button
            key={each}
            type="button"
            class={each === step ? 'button primary' : 'button'}
            aria-current={each === step && 'step'}
            onClick={() => setStep(each)}
          >
            {at + 1}. {words.steps[each]}
          </button>
        ))}
      </div>
      <Card>
        <Form onSubmit={next ? () => setStep(next) : send}>
          {step === 'about' && (
            <Choice
              label={words.kind}
              options={KINDS}
              value={draft.kind}
              onChange={(kind) =>
                set({ kind, columns: kind === 'table' ? emptyDraft().columns : [] })
              }
            />
          )}
          {draft.kind === 'file' ? (
            <FileField
              label={words.file}
              hint={words.fileHint}
              onChange={([file]) => set({ file })}
            />
          ) : (
            <Fields step={step} draft={draft} set={set} />
          )}
          {/* It stays mounted, because each count costs one of the institution's few. */}
          <div hidden={draft.kind === 'series' || (next !== undefined && step !== 'patients')}>
            <Count draft={draft} count={() => ask(countCohort)} />
          </div>
          <ChangeStatus change={change} />
          <Button kind="primary" submit busy={change.isPending}>
            {next ? words.next : words.send}
          </Button>
        </Form>
      </Card>
    </Page>
  )
}
