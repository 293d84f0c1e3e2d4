/** Says on a chart that was opened in an outage, and on each of its printed pages, what it may lack. */
import type { JSX } from 'preact'
import { usePageCaution } from '../chart/printing.ts'
import { text } from '../text/staff/outage.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/page.tsx'
import { sinceWords } from './since.ts'
import { isNetworkUp } from './status.ts'

export function ChartNotice(props: {
  readonly sinceMs: number
  readonly onReopen: () => void
}): JSX.Element {
  const warning = text.outOfDate(sinceWords(props.sinceMs))
  const isBack = isNetworkUp.use()
  usePageCaution(warning)
  return (
    <Note tone="danger">
      <p>
        <strong>{warning}</strong> {text.why}
      </p>
      {isBack && (
        <p class="actions no-print">
          {text.isBack}
          <Button to="/break-glass" onClick={props.onReopen}>
            {text.openAgain}
          </Button>
        </p>
      )}
    </Note>
  )
}
