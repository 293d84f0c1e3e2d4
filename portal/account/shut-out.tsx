/** Says what shutting out changes, has the new recovery code kept, and only then changes the keys. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { newRecoveryCode } from 'stele/portal'
import { useNetwork, usePortal, useSession } from '../app/session.ts'
import { text as account } from '../text/account-screens.ts'
import { text } from '../text/signed-in.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { joinWords } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { refresh } from './enter.ts'
import { CodeCard } from './recovery-code.tsx'
import { shutOutOthers } from './rotation.ts'
import { WasShutOut } from './signed-in.tsx'
import { Confirmed } from './unlock.tsx'
import type { Hospital } from './upkeep.ts'
import { currentVault } from './vault.ts'

const membersOf = (hospitals: readonly Hospital[]): number[] => [
  ...new Set(hospitals.map(({ member }) => member)),
]

function useNames(): (hospitals: readonly Hospital[]) => string {
  const { institution } = useNetwork()
  return (hospitals) => joinWords(membersOf(hospitals).map((member) => institution(member).name))
}

export default function ShutOut(): JSX.Element {
  const portal = usePortal()
  const [attempt, setAttempt] = useState(0)
  const goOn = (): void => setAttempt(attempt + 1)
  // The first run learns of hospitals that the lost device has added. The later ones change the keys.
  const hospitals = useLoad(() => refresh(portal, currentVault()!), [attempt])
  const step = (all: readonly Hospital[]): JSX.Element => {
    if (all.every(({ state }) => state === 'shutOut')) return <WasShutOut />
    return attempt > 0 ? <Outcome all={all} onRetry={goOn} /> : <Prepare all={all} onStart={goOn} />
  }
  return (
    <Page title={text.shutOut} back="/account">
      <Confirmed>
        <Loaded load={hospitals} label={attempt > 0 ? text.working : account.checking}>
          {step}
        </Loaded>
      </Confirmed>
    </Page>
  )
}

function Prepare(props: {
  readonly all: readonly Hospital[]
  readonly onStart: () => void
}): JSX.Element {
  const { institution } = useNetwork()
  const isPatient = useSession().patientAccounts.length > 0
  const names = useNames()
  const [code, setCode] = useState<string>()
  const starting = useChange()
  if (code !== undefined) {
    const start = (): Promise<boolean> =>
      starting.run(() => shutOutOthers(currentVault()!, code).then(props.onStart))
    const keepers = props.all.filter(({ state }) => state !== 'erased')
    return (
      <>
        <p role="status">{text.codeLead}</p>
        <CodeCard code={code} at={membersOf(keepers).map(institution)} />
        <p>{text.keepBoth}</p>
        <Button kind="danger" busy={starting.isPending} onClick={start}>
          {text.confirm}
        </Button>
        <ChangeStatus change={starting} />
      </>
    )
  }
  return (
    <>
      <Card title={text.changes}>
        <p>
          {text.lead(names(props.all))} {text.otherHospital}
        </p>
        <p>{text.otherDevices}</p>
        <p>{text.oldCode}</p>
        {isPatient && <p>{text.links}</p>}
        {isPatient && <p>{text.requests}</p>}
      </Card>
      <Card title={text.stays}>
        {isPatient && <p>{text.kept}</p>}
        <p>{text.limits}</p>
      </Card>
      <Button key="next" kind="primary" onClick={() => setCode(newRecoveryCode())}>
        {account.next}
      </Button>
    </>
  )
}

function Outcome(props: {
  readonly all: readonly Hospital[]
  readonly onRetry: () => void
}): JSX.Element {
  const isPatient = useSession().patientAccounts.length > 0
  const names = useNames()
  const open = props.all.filter(({ state }) => state !== 'ready' && state !== 'erased')
  const withoutCopy = props.all.filter(({ state, hasCopy }) => state === 'ready' && !hasCopy)
  if (open.length > 0) {
    const error = open.find((each) => each.error !== undefined)?.error
    return (
      <>
        <div role="status">
          <Note tone="danger">{text.unfinished(names(open))}</Note>
        </div>
        {error !== undefined && <Problem error={error} />}
        <Button onClick={props.onRetry}>{text.tryAgain}</Button>
      </>
    )
  }
  return (
    <>
      <div role="status">
        <Note tone="good">{text.finished}</Note>
      </div>
      {withoutCopy.length > 0 && <Note>{text.codeNotAt(names(withoutCopy))}</Note>}
      {isPatient && <p>{text.check}</p>}
      <div class="actions">
        {isPatient && (
          <Button kind="primary" to="/emergency">
            {text.checkAccount}
          </Button>
        )}
        <Button to="/account/device">{account.addDevice}</Button>
      </div>
    </>
  )
}
