/** The screen with the box that finds a patient, and all recent charts. */
import type { JSX } from 'preact'
import { text } from '../text/staff/clinician.ts'
import { Page } from '../ui/page.tsx'
import { FindBox } from './find-box.tsx'
import { RecentCharts } from './recent-charts.tsx'

export default function Find(): JSX.Element {
  return (
    <Page title={text.find} lead={text.findLead}>
      <FindBox />
      <RecentCharts />
    </Page>
  )
}
