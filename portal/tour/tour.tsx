/**
 * The tour of a sample network. Its panel stands above the screen, so it covers nothing. It says
 * what to do next, and the user does it on the ordinary screens.
 */
import type { ComponentType, JSX } from 'preact'
import type { SamplePerson } from 'stele/portal'
import { REMEMBERED } from '../account/samples.tsx'
import { isEnglish } from '../app/language.tsx'
import { fetchJson } from '../app/network.ts'
import { usePath } from '../app/router.ts'
import { useRoutes } from '../app/screens.ts'
import { usePortal } from '../app/session.ts'
import { text } from '../text/tour.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { NodeDownStep, StopStep } from './node-steps.tsx'
import { leaveTour, openStep, progress, STEPS, type Progress, type Step } from './progress.ts'
import { ActivityStep, BlockStep, ReadStep, ShareStep } from './record-steps.tsx'

const BODIES: Readonly<Record<Step['name'], ComponentType<Progress>>> = {
  share: ShareStep,
  read: ReadStep,
  activity: ActivityStep,
  block: BlockStep,
  stop: StopStep,
  nodeDown: NodeDownStep,
}

export default function Tour(): JSX.Element {
  const current = progress.use()
  const { signOut } = usePortal()
  const title = current
    ? text.heading(current.step.number, STEPS.at(-1)!.number, text[current.step.name].title)
    : text.title
  return (
    <section class="card tour no-print" aria-label={text.name}>
      <div class="heading">
        <p class="row-title">{title}</p>
        <button class="button quiet small" onClick={() => leaveTour(signOut)}>
          {text.leave}
        </button>
      </div>
      <div class="stack tight" aria-live="polite">
        {current ? <CurrentStep {...current} /> : <Introduction />}
      </div>
    </section>
  )
}

function Introduction(): JSX.Element {
  const { session } = usePortal()
  const people = useLoad(() => fetchJson<SamplePerson[]>('samples'), [])
  function show(list: readonly SamplePerson[]): JSX.Element {
    const hasCast = STEPS.every(({ person }) => list.some(({ name }) => name === person))
    if (!hasCast) return <p>{text.noCast}</p>
    return (
      <>
        <p>{text.what}</p>
        <p>{text.plan}</p>
        <div class="actions">
          <Button kind="primary" onClick={() => openStep(STEPS[0]!, session?.sample)}>
            {text.begin}
          </Button>
        </div>
      </>
    )
  }
  return <Loaded load={people}>{show}</Loaded>
}

function CurrentStep(current: Progress): JSX.Element | null {
  const { step } = current
  const { session } = usePortal()
  const path = usePath()
  // Any screen that needs a session first signs the remembered person in again.
  const isOpenToAll = useRoutes().some((route) => route.path === path && !route.isFor)
  if (!session && !isOpenToAll && sessionStorage.getItem(REMEMBERED)) return null
  if (session?.sample !== step.person || session.ward) {
    return (
      <div class="actions">
        <Button kind="primary" onClick={() => openStep(step, undefined)}>
          {text.continueAs[step.person]}
        </Button>
      </div>
    )
  }
  const Body = BODIES[step.name]
  return (
    <>
      <Body {...current} />
      {step.person === 'rao' && !isEnglish() && <p class="muted">{text.partlyEnglish}</p>}
    </>
  )
}
