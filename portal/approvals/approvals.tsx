/** The page of all requests that wait for approval. */
import type { JSX } from 'preact'
import { text } from '../text/approvals-staff.ts'
import { Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { Requests } from './requests.tsx'

export default function Approvals(): JSX.Element {
  return (
    <Page title={text.title}>
      <Requests ifNone={<Empty icon="inbox" title={text.none} />} />
    </Page>
  )
}
