/** The language switch after sign-in, and what a translation shows for a staff screen. */
import type { JSX } from 'preact'
import { text } from '../text/language.ts'
import { Card, Page } from '../ui/page.tsx'
import { LanguageButtons } from './language.tsx'

export const LanguageCard = (): JSX.Element => (
  <Card title={text.title} lead={text.lead}>
    <LanguageButtons />
  </Card>
)

export default function EnglishOnly(): JSX.Element {
  return (
    <Page title={text.englishOnly}>
      <LanguageCard />
    </Page>
  )
}
