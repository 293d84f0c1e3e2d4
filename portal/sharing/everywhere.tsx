/** Makes one change at all of the patient's hospitals, and says where it is not finished. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { HospitalOutcome } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/sharing.ts'
import { ChangeStatus, useChange, type Change } from '../ui/change.tsx'
import { Note } from '../ui/page.tsx'
import { problemText, UserError } from '../ui/states.tsx'
import { usePlaces } from './sharer.ts'

export interface Everywhere {
  readonly change: Change
  readonly outcomes: readonly HospitalOutcome[]
  readonly isFinal: boolean
  readonly needsRetry: boolean
  /** Resolves with whether every hospital has finished. */
  run(work: () => Promise<HospitalOutcome[]>): Promise<boolean>
}

const isComplete = (outcomes: readonly HospitalOutcome[]): boolean =>
  outcomes.every(({ error }) => error === undefined)

export function useEverywhere(): Everywhere {
  const session = useSession()
  const change = useChange()
  const [outcomes, setOutcomes] = useState<readonly HospitalOutcome[]>([])
  async function run(work: () => Promise<HospitalOutcome[]>): Promise<boolean> {
    let results: HospitalOutcome[] = []
    const hasRun = await change.run(async () => {
      setOutcomes([])
      if (!navigator.onLine) throw new UserError(common.problems.offline)
      setOutcomes((results = await work()))
      await session.save()
    })
    return hasRun && isComplete(results)
  }
  const isFinal = change.state === 'final' && isComplete(outcomes)
  const needsRetry = change.state === 'failed' || (change.state === 'final' && !isFinal)
  return { change, outcomes, isFinal, needsRetry, run }
}

export function EverywhereStatus(props: {
  readonly of: Everywhere
  readonly pending?: string
  /** What to say once it is final everywhere. */
  readonly children?: ComponentChildren
}): JSX.Element {
  const { of, pending = common.saving, children } = props
  const places = usePlaces()
  const failed = of.outcomes.filter(({ error }) => error !== undefined)
  const done = of.outcomes.filter(({ error }) => error === undefined)
  const reasons = failed.map(({ error }) => {
    if (error!.details['field'] === 'tags') return text.noTagKey
    return error!.code.startsWith('NOTE_') ? text.noteMissing : problemText(error, true)
  })
  return (
    <>
      <ChangeStatus change={of.change} pending={pending}>
        {of.isFinal && children}
      </ChangeStatus>
      {failed.length > 0 && (
        <div role="alert">
          <Note tone="danger">
            <p class="row-title">{text.unfinished(places(failed.map(({ member }) => member)))}</p>
            {[...new Set(reasons)].map((reason) => (
              <p key={reason}>{reason}</p>
            ))}
            {done.length > 0 && <p>{text.finishedAt(places(done.map(({ member }) => member)))}</p>}
          </Note>
        </div>
      )}
    </>
  )
}
