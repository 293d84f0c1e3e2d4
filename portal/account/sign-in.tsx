/** The screen for someone who is not signed in. */
import type { JSX } from 'preact'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/account.ts'
import { Page } from '../ui/page.tsx'
import { Samples } from './samples.tsx'

export function SignIn(): JSX.Element {
  return (
    <Page title={text.welcome} lead={text.welcomeLead}>
      {useNetwork().settings.hasSamples === true && <Samples />}
    </Page>
  )
}
