/** What the steps of the tour share. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { usePath } from '../app/router.ts'
import { useSession } from '../app/session.ts'
import { text } from '../text/tour.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/page.tsx'
import { openStep, setProgress, STEPS, type Progress, type Step } from './progress.ts'

export const stepAfter = (step: Step): Step => STEPS[STEPS.indexOf(step) + 1]!

/** Marks the step as done once `hasHappened` is true. It then stays done. */
export function useDoneWhen(hasHappened: boolean, { step, isDone }: Progress): void {
  useEffect(() => {
    if (hasHappened && !isDone) setProgress(step, true)
  }, [hasHappened, step, isDone])
}

/** Says what to do, and leads back to the step's screen from any other. */
export function Task(props: {
  readonly step: Step
  readonly children: ComponentChildren
}): JSX.Element {
  const { step, children } = props
  const isAway = !usePath().startsWith(step.path)
  return (
    <>
      <p>{children}</p>
      {isAway && (
        <div class="actions">
          <Button to={step.path}>{text.goThere}</Button>
        </div>
      )}
    </>
  )
}

/** Says what the user has just seen, and offers the next step. */
export function Done(props: {
  readonly step: Step
  readonly children: ComponentChildren
}): JSX.Element {
  const { sample } = useSession()
  const next = stepAfter(props.step)
  return (
    <>
      <Note tone="good">{props.children}</Note>
      <div class="actions">
        <Button kind="primary" onClick={() => openStep(next, sample)}>
          {next.person === sample ? text.readAgain : text.continueAs[next.person]}
        </Button>
      </div>
    </>
  )
}
