/** Gets the wallet back with a recovery code. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { errorCode, parseRecoveryCode, recoverWallet, type WalletCopy } from 'stele/portal'
import { usePortal } from '../app/session.ts'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { LockFirst, Restore } from './restore.tsx'

export default function Recover(): JSX.Element {
  const { network, session } = usePortal()
  const at = network.institution(network.settings.member)
  const [typed, setTyped] = useState('')
  const [copy, setCopy] = useState<WalletCopy>()
  const finding = useChange('read')
  const find = (): Promise<boolean> =>
    finding.run(async () => {
      const code = parseRecoveryCode(typed)
      if (code === undefined) throw new UserError(text.codeTypo)
      const found = await recoverWallet(network.client, at, code).catch((error: unknown) => {
        throw errorCode(error) === 'WALLET_COPY_UNKNOWN'
          ? new UserError(text.codeUnknown(at.name))
          : error
      })
      setCopy(found)
    })
  const form = (
    <Card>
      <Form onSubmit={find}>
        <Field label={text.code} hint={text.codeHint} required value={typed} onInput={setTyped} />
        <Button kind="primary" submit busy={finding.isPending}>
          {text.next}
        </Button>
      </Form>
      <ChangeStatus change={finding} pending={text.checking} />
      <p class="muted">{text.codeLost}</p>
    </Card>
  )
  return (
    <Page title={text.recover} back="/">
      {copy && <Note>{text.lostDevice}</Note>}
      {copy ? <Restore copy={copy} /> : session ? <LockFirst /> : form}
    </Page>
  )
}
