/** Makes a change, and shows that it is under way, final or failed. */
import type { ComponentChildren, JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { text } from '../text/common.ts'
import { Note } from './page.tsx'
import { Loading, Problem } from './states.tsx'

export interface Change {
  readonly state: 'idle' | 'pending' | 'final' | 'failed'
  readonly kind: 'change' | 'read'
  readonly isPending: boolean
  readonly error: unknown
  /** Resolves with whether `work` succeeded. A second call while it runs does nothing. */
  run(work: () => Promise<unknown>): Promise<boolean>
  reset(): void
}

export function useChange(kind: Change['kind'] = 'change'): Change {
  const [{ state, error }, set] = useState<Partial<Change> & Pick<Change, 'state'>>({
    state: 'idle',
  })
  const isRunning = useRef(false)
  async function run(work: () => Promise<unknown>): Promise<boolean> {
    if (isRunning.current) return false
    isRunning.current = true
    set({ state: 'pending' })
    try {
      await work()
      set({ state: 'final' })
      return true
    } catch (cause) {
      set({ state: 'failed', error: cause })
      return false
    } finally {
      isRunning.current = false
    }
  }
  return {
    kind,
    state,
    error,
    isPending: state === 'pending',
    run,
    reset: () => set({ state: 'idle' }),
  }
}

export function ChangeStatus(props: {
  readonly change: Change
  readonly pending?: string
  /** What to say once the change is final. */
  readonly children?: ComponentChildren
}): JSX.Element {
  const { change, pending = text.saving, children } = props
  return (
    <>
      {change.isPending && <Loading label={pending} />}
      <div role="status" class="status">
        {change.state === 'final' && children && <Note tone="good">{children}</Note>}
      </div>
      {change.state === 'failed' && (
        <Problem error={change.error} isChange={change.kind === 'change'} />
      )}
    </>
  )
}
