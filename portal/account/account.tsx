/** The person's hospitals, and the ways into their account. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { LanguageCard } from '../app/language-card.tsx'
import { isEnglish } from '../app/language.tsx'
import { usePortal, useSession } from '../app/session.ts'
import { MailCard } from '../mail/cards.tsx'
import { text } from '../text/account-screens.ts'
import { text as common } from '../text/common.ts'
import { text as fileText } from '../text/wallet-file.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty, Problem } from '../ui/states.tsx'
import { refresh } from './enter.ts'
import { LinkedAccounts } from './linked-accounts.tsx'
import { SignedIn, WasShutOut } from './signed-in.tsx'
import { changeStored, removals } from './storage.ts'
import { announceRemoval } from './upkeep.ts'
import { currentVault, type Vault } from './vault.ts'
import { TakeoverCodes } from '../representatives/takeover-code.tsx'
import './account.css'

export default function Account(): JSX.Element {
  const { name, sample, staff } = useSession()
  const { SignOut } = usePortal()
  return (
    <Page title={text.account} lead={name} actions={SignOut && <SignOut look="narrow-only" />}>
      {sample === undefined ? <Own vault={currentVault()!} /> : <Sample />}
      {staff && isEnglish() && <LinkedAccounts staff={staff} />}
      <MailCard />
      <LanguageCard />
    </Page>
  )
}

function Sample(): JSX.Element {
  const { network } = usePortal()
  const { patientAccounts, staff } = useSession()
  return (
    <>
      <Card title={text.hospitals}>
        <List>
          {[...patientAccounts, ...(staff ? [staff] : [])].map(({ relation, member }) => (
            <Row key={relation} icon="hospital" title={network.institution(member).name} />
          ))}
        </List>
      </Card>
      <Card title={text.sample}>
        <p>{text.sampleLead}</p>
        <p>{text.sampleHow}</p>
        <p class="device-link">{text.sampleCommand}</p>
      </Card>
    </>
  )
}

function Own({ vault }: { readonly vault: Vault }): JSX.Element {
  const portal = usePortal()
  const hospitals = useLoad(() => refresh(portal, vault), [vault])
  const isKept = useLoad(() => navigator.storage.persisted(), [])
  const [isRemoving, setRemoving] = useState(false)
  const { isCodeNew } = vault.keyring
  const isShutOut =
    hospitals.value?.length !== 0 && hospitals.value?.every(({ state }) => state === 'shutOut')
  // An account that only acts for others is no hospital of hers, but she must hear of its trouble.
  const all =
    hospitals.value?.filter(
      ({ isActing, state, hasCopy }) => !isActing || state !== 'ready' || !hasCopy,
    ) ?? []
  const add = (
    <Button icon="plus" to="/join">
      {text.addHospital}
    </Button>
  )
  return (
    <>
      {isShutOut && <WasShutOut />}
      <TakeoverCodes vault={vault} joining={hospitals} />
      {isCodeNew && <Note tone="warning">{text.codeNotKept}</Note>}
      <Card title={text.hospitals} actions={add}>
        <Loaded load={hospitals}>
          {() =>
            all.length === 0 ? (
              <Empty icon="hospital" title={text.noHospital} />
            ) : (
              <List>
                {all.map(({ member, state, hasCopy, error }, at) => (
                  <Row
                    key={at}
                    icon="hospital"
                    tone={state === 'rotating' ? 'danger' : undefined}
                    title={portal.network.institution(member).name}
                    detail={text.states[state === 'ready' && !hasCopy ? 'noCopy' : state]}
                  >
                    {error === undefined ? undefined : (
                      <Problem error={error} onRetry={hospitals.reload} />
                    )}
                  </Row>
                ))}
              </List>
            )
          }
        </Loaded>
      </Card>
      {!isShutOut && <SignedIn keyring={vault.keyring} />}
      <Card title={text.signingIn}>
        <List>
          <Row
            to="/account/device"
            icon="phone"
            title={text.addDevice}
            detail={text.addDeviceLead}
          />
          <Row to="/account/lock" icon="key" title={text.changeLock} detail={text.changeLockLead} />
          <Row
            to="/account/code"
            icon="print"
            title={isCodeNew ? text.keepCode : text.newCode}
            detail={text.newCodeHint}
          />
          <Row
            to="/account/file"
            icon="download"
            title={fileText.save}
            detail={fileText.saveLead}
          />
          <Row
            icon="trash"
            tone="danger"
            title={text.remove}
            detail={text.removeHint}
            onClick={() => setRemoving(true)}
          />
        </List>
        {isKept.value === false && <p class="muted">{text.mayForget}</p>}
      </Card>
      {isRemoving && <Remove isCodeNew={isCodeNew} onClose={() => setRemoving(false)} />}
    </>
  )
}

function Remove(props: { readonly isCodeNew: boolean; readonly onClose: () => void }): JSX.Element {
  const { network, signOut } = usePortal()
  const removing = useChange()
  const remove = (): Promise<boolean> =>
    removing.run(async () => {
      await announceRemoval(network, currentVault()!)
      await changeStored(network.settings.chain, () => Promise.resolve(undefined))
      removals.postMessage(null)
      signOut()
    })
  return (
    <Dialog title={text.removeAsk} onClose={props.onClose}>
      <p>{text.removeLead}</p>
      {props.isCodeNew && <Note tone="danger">{text.codeNotKept}</Note>}
      <div class="actions">
        <Button onClick={props.onClose}>{common.cancel}</Button>
        <Button kind="danger" busy={removing.isPending} onClick={remove}>
          {text.yesRemove}
        </Button>
      </div>
      <ChangeStatus change={removing} />
    </Dialog>
  )
}
