/** Shows a new recovery code until the person has kept it, and makes another on request. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { newRecoveryCode, type PortalInstitution } from 'stele/portal'
import { navigate } from '../app/router.ts'
import { usePortal } from '../app/session.ts'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { download } from '../ui/download.ts'
import { joinWords } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { refresh } from './enter.ts'
import { Confirmed } from './unlock.tsx'
import { currentVault, type Vault } from './vault.ts'
import './account.css'

export default function RecoveryCode(): JSX.Element {
  const portal = usePortal()
  const vault = currentVault()!
  const [isShown, setShown] = useState(vault.keyring.isCodeNew)
  const making = useChange()
  const make = (): Promise<boolean> =>
    making.run(async () => {
      // Another device may have made a code, which the new one must outrank.
      await refresh(portal, vault)
      await vault.change(({ recovery }) => ({
        recovery: { code: newRecoveryCode(), generation: recovery.generation + 1 },
        isCodeNew: true,
      }))
      setShown(true)
    })
  if (isShown) {
    return (
      <Page title={text.keepCode} lead={text.keepCodeLead}>
        <Code vault={vault} />
      </Page>
    )
  }
  return (
    <Page title={text.newCode} back="/account">
      <Confirmed>
        <Card>
          <p>{text.newCodeLead}</p>
          <Button kind="primary" busy={making.isPending} onClick={make}>
            {text.makeCode}
          </Button>
          <ChangeStatus change={making} />
        </Card>
      </Confirmed>
    </Page>
  )
}

/** A code is shown only once a hospital holds the copy that it opens. */
function Code({ vault }: { readonly vault: Vault }): JSX.Element {
  const portal = usePortal()
  const stored = useLoad(async () => {
    const hospitals = (await refresh(portal, vault)).filter(
      ({ state }) => state === 'ready' || state === 'rotating',
    )
    if (!hospitals.some(({ hasCopy }) => hasCopy))
      throw hospitals[0]?.error ?? new UserError(text.noHospital)
    const where = (has: boolean) =>
      [
        ...new Set(hospitals.filter(({ hasCopy }) => hasCopy === has).map(({ member }) => member)),
      ].map(portal.network.institution)
    return { code: vault.keyring.recovery.code, at: where(true), notAt: where(false) }
  }, [vault])
  const keeping = useChange()
  const keep = (): Promise<boolean> =>
    keeping.run(async () => {
      await vault.change(() => ({ isCodeNew: false }))
      navigate('/', { replace: true })
    })
  return (
    <Loaded load={stored}>
      {({ code, at, notAt }) => (
        <>
          <CodeCard code={code} at={at} />
          {notAt.length > 0 && (
            <Note>{text.codeNotAt(joinWords(notAt.map(({ name }) => name)))}</Note>
          )}
          <Button kind="primary" busy={keeping.isPending} onClick={keep}>
            {text.codeKept}
          </Button>
          <ChangeStatus change={keeping} />
        </>
      )}
    </Loaded>
  )
}

export function CodeCard(props: {
  readonly code: string
  readonly at: readonly Omit<PortalInstitution, 'node'>[]
}): JSX.Element {
  const { code, at } = props
  const use = text.useCodeAt(
    joinWords(at.map(({ name, portal: url }) => (url ? `${name} (${url})` : name))),
  )
  const file = [text.codeFileTitle, code, use, text.codeWarning].join('\n\n')
  return (
    <>
      <Card>
        <p class="recovery-code" translate={false}>
          {code}
        </p>
        <p>{use}</p>
        <div class="actions">
          <Button icon="print" onClick={() => print()}>
            {text.print}
          </Button>
          <Button icon="download" onClick={() => download(text.codeFile, `${file}\n`)}>
            {text.save}
          </Button>
        </div>
      </Card>
      <Note tone="warning">{text.codeWarning}</Note>
    </>
  )
}
