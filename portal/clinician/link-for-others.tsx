/** What a link to a chart shows to a person who is no clinician. It looks nobody up. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { text } from '../text/chart/chart-link.ts'
import { Button } from '../ui/button.tsx'
import { Note, Page } from '../ui/page.tsx'
import { takeChartLink } from './arrived-link.ts'

export default function LinkForOthers(): JSX.Element {
  // The link must not wait for the next person who signs in.
  useEffect(() => {
    takeChartLink()
    addEventListener('hashchange', takeChartLink)
    return () => removeEventListener('hashchange', takeChartLink)
  }, [])
  return (
    <Page title={text.title}>
      <Note>{text.why}</Note>
      <div class="actions">
        <Button to="/">{text.start}</Button>
      </div>
    </Page>
  )
}
