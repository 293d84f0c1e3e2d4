/** The screen for someone who is not signed in. */
import type { JSX } from 'preact'
import { usePortal } from '../app/session.ts'
import { text } from '../text/account.ts'
import { Button } from '../ui/button.tsx'
import { Loaded } from '../ui/load.tsx'
import { Card, Page } from '../ui/page.tsx'
import { enter } from './enter.ts'
import { Samples } from './samples.tsx'
import { Unlock, useLocks } from './unlock.tsx'

export function SignIn(): JSX.Element {
  const portal = usePortal()
  const stored = useLocks()
  const samples = portal.network.settings.hasSamples === true && <Samples />
  return (
    <Page title={text.welcome} lead={text.welcomeLead}>
      {stored.value && (
        <Unlock
          locks={stored.value}
          title={text.welcomeBack}
          onOpen={(vault) => enter(portal, vault)}
        >
          <Button kind="quiet" to="/recover">
            {text.haveCode}
          </Button>
        </Unlock>
      )}
      {samples}
      <Loaded load={stored}>
        {(locks) =>
          locks === null && (
            <Card title={text.newHere}>
              <p>{text.howToJoin}</p>
              <p>{text.howToAddDevice}</p>
              <div class="actions">
                <Button to="/join">{text.haveInvitation}</Button>
                <Button to="/recover">{text.haveCode}</Button>
                <Button to="/recover">{text.lostPhone}</Button>
              </div>
            </Card>
          )
        }
      </Loaded>
      <p class="muted">{text.staffLost}</p>
      <Button kind="quiet" to="/wallet-file">
        {text.haveFile}
      </Button>
      <Button kind="quiet" to="/check">
        {text.checkProof}
      </Button>
    </Page>
  )
}
