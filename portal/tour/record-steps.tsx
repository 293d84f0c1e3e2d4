/** The first four steps: Ana shares, Dr Rao reads, and Ana sees the read and its block. */
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { toHex } from 'stele'
import { useNetwork, useSession } from '../app/session.ts'
import { useShown } from '../chart/held-chart.ts'
import { openChart } from '../clinician/open-chart.ts'
import { shownBlock, shownRequester } from '../ledger/shown.ts'
import { text } from '../text/tour.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Done, stepAfter, Task, useDoneWhen } from './parts.tsx'
import { openStep, setProgress, STEPS, type Progress } from './progress.ts'
import { doctorClient, useIsShared } from './watch.ts'

const PATIENT = 'Ana Silva'

/** It asks the ledger each time, so the step opens again if Ana stops sharing. */
export function ShareStep({ step }: Progress): JSX.Element {
  const shared = useIsShared()
  const firstAnswer = useRef<boolean | undefined>(undefined)
  firstAnswer.current ??= shared.value
  return (
    <Loaded load={shared}>
      {(isShared) =>
        isShared ? (
          <Done step={step}>{firstAnswer.current ? text.share.already : text.share.done}</Done>
        ) : (
          <Task step={step}>{text.share.task}</Task>
        )
      }
    </Loaded>
  )
}

/** What became of Dr Rao's request for Ana's chart. */
export function useReading(): 'none' | 'read' | 'refused' {
  const open = openChart.use()
  const chart = useShown(open?.chart)
  if (open?.target.note?.name !== PATIENT) return 'none'
  if (open.state === 'refused' || open.state === 'ended') return 'refused'
  return chart !== undefined && !chart.isLoading ? 'read' : 'none'
}

export function Refused(): JSX.Element {
  const { sample } = useSession()
  return (
    <>
      <p>{text.refused}</p>
      <div class="actions">
        <Button onClick={() => openStep(STEPS[0]!, sample)}>{text.continueAs.ana}</Button>
      </div>
    </>
  )
}

export function ReadStep(progress: Progress): JSX.Element {
  const { step, isDone } = progress
  const reading = useReading()
  useDoneWhen(reading === 'read', progress)
  if (isDone) return <Done step={step}>{text.read.done}</Done>
  return reading === 'refused' ? <Refused /> : <Task step={step}>{text.read.task}</Task>
}

/** The next step is on the entry's own page, so it begins without a tap. */
export function ActivityStep({ step }: Progress): JSX.Element {
  const network = useNetwork()
  const doctor = useLoad(async () => toHex((await doctorClient(network)).signer().id), [network])
  const requester = shownRequester.use()
  useEffect(() => {
    if (requester !== undefined && requester === doctor.value) setProgress(stepAfter(step))
  }, [requester, doctor.value])
  return <Loaded load={doctor}>{() => <Task step={step}>{text.activity.task}</Task>}</Loaded>
}

export function BlockStep(progress: Progress): JSX.Element {
  const { step, isDone } = progress
  const isEntryOpen = shownRequester.use() !== undefined
  useDoneWhen(shownBlock.use() !== undefined, progress)
  if (isDone) return <Done step={step}>{text.block.done}</Done>
  return <Task step={step}>{isEntryOpen ? text.block.task : text.activity.task}</Task>
}
