/** Says that records are loading, and how many have come. */
import type { JSX } from 'preact'
import { text } from '../text/chart/summary.ts'
import { Loading } from '../ui/states.tsx'

/** The count stands outside the status, or a screen reader would speak each change. */
export function Progress(props: {
  readonly label: string
  readonly count: number | undefined
}): JSX.Element {
  const { label, count = 0 } = props
  return (
    <div class="chart-progress">
      <Loading label={label} />
      {count > 0 && <p class="muted">{text.readSoFar(count)}</p>}
    </div>
  )
}
