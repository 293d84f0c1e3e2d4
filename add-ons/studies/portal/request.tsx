/** The form for a new study, in steps. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { countCohort, requestStudy, type Study } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Form } from '../../../portal/ui/form.tsx'
import { Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Count } from './count.tsx'
import { emptyDraft, studyTextOf, withFormNames, type StudyDraft } from './draft.ts'
import { asSentence, checkStudy, explained, isRefusal, useGateway } from './gateway.ts'
import { Fields } from './step-fields.tsx'
import { isBefore, missingAnswer, stepOfRefusal, STEPS, type Mistake, type Step } from './steps.ts'
import { Terms } from './terms.tsx'

const words = text.form

/** It stands above the fields and takes the focus, because a step can be longer than the screen. */
function MistakeNote({ mistake }: { readonly mistake: Mistake }): JSX.Element {
  const note = useRef<HTMLDivElement>(null)
  useEffect(() => note.current?.focus(), [mistake])
  return (
    <div ref={note} tabIndex={-1} role="alert" class="study-warning">
      <Note tone="danger">{mistake.message}</Note>
    </div>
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
  const [mistake, setMistake] = useState<Mistake>()
  // The last step sends the file that it shows, even if the draft changed during the check.
  const [checked, setChecked] = useState<{ file: string; study: Study }>()
  const checking = useChange('read')
  const previous = STEPS[STEPS.indexOf(step) - 1]
  const next = STEPS[STEPS.indexOf(step) + 1]

  async function check(): Promise<Mistake | undefined> {
    const file = studyTextOf(draft)
    try {
      setChecked({ file, study: await checkStudy(at, file) })
      return undefined
    } catch (error) {
      if (!isRefusal(error)) throw error
      return {
        step: stepOfRefusal(error.message),
        message: asSentence(withFormNames(error.message, draft)),
      }
    }
  }
  /** Going back always works. Going forward stops at a step on the way that has a mistake. */
  async function mistakeBefore(target: Step): Promise<Mistake | undefined> {
    if (!isBefore(step, target)) return undefined
    const missing = missingAnswer(draft)
    if (missing && isBefore(missing.step, target)) return missing
    const refused = await check()
    return refused && isBefore(refused.step, target) ? refused : undefined
  }
  const go = (target: Step): Promise<boolean> =>
    checking.run(async () => {
      const found = await mistakeBefore(target)
      if (!change.isPending) change.reset()
      setMistake(found)
      setStep(found?.step ?? target)
    })
  const explain = (error: unknown): never =>
    explained(error, (message) => withFormNames(message, draft))
  const send = (): Promise<boolean> =>
    change.run(async () => {
      const { id } = await requestStudy(client, at, { text: checked!.file }).catch(explain)
      props.onSent(id)
    })
  return (
    <Page
      title={step === 'about' ? words.title : `${words.title}: ${words.steps[step]}`}
      lead={step === 'review' && checked!.study.title}
      back={previous ? () => go(previous) : props.onBack}
    >
      <div class="actions" role="group" aria-label={words.stepList}>
        {STEPS.map((each, at) => (
          <button
            key={each}
            type="button"
            class={each === step ? 'button primary' : 'button'}
            aria-current={each === step && 'step'}
            onClick={() => go(each)}
          >
            {at + 1}. {words.steps[each]}
          </button>
        ))}
      </div>
      {mistake && <MistakeNote mistake={mistake} />}
      {step === 'review' && <Terms study={checked!.study} />}{' '}
      <Card>
        <Form onSubmit={next ? () => go(next) : send}>
          {step !== 'review' && <Fields key={step} step={step} draft={draft} set={set} />}
          {/* It stays mounted, because each count costs one of the institution's few. */}
          <div hidden={draft.kind === 'series' || (next !== undefined && step !== 'patients')}>
            <Count
              draft={draft}
              count={() => countCohort(client, at, { text: studyTextOf(draft) }).catch(explain)}
            />
          </div>
          <ChangeStatus change={change} />
          <ChangeStatus change={checking} pending={words.checking} />
          <div class="actions">
            {previous && (
              <Button label={words.backTo(words.steps[previous])} onClick={() => go(previous)}>
                {words.back}
              </Button>
            )}
            <Button kind="primary" submit busy={change.isPending || checking.isPending}>
              {next ? words.next : words.send}
            </Button>
          </div>
        </Form>
      </Card>
    </Page>
  )
}
