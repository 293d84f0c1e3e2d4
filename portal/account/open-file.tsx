/** Puts the account of a wallet file on this device. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { exportWallet, importWallet } from 'stele'
import type { UnopenedWallet, WalletCopy } from 'stele/portal'
import { useNetwork, usePortal } from '../app/session.ts'
import { text as account } from '../text/account-screens.ts'
import { text } from '../text/wallet-file.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, FileField, Form } from '../ui/form.tsx'
import { Card, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { LockFirst, Restore } from './restore.tsx'
import { explainFileProblem, openWalletFile, readWalletFile } from './wallet-file.ts'

interface StepProps {
  readonly onDone: (copy: WalletCopy) => void
}

const hasChart = ({ wallet }: WalletCopy): boolean =>
  wallet.relations.some(({ recovered }) => recovered)

/** A patient's date of birth later tells her own invitations from those of her family. */
const lacksDetails = (copy: WalletCopy): boolean =>
  copy.name === '' || (hasChart(copy) && copy.wallet.holder?.birthDate?.length !== 10)

export default function OpenFile(): JSX.Element {
  const { session } = usePortal()
  const [copy, setCopy] = useState<WalletCopy>()
  function step(): JSX.Element {
    if (copy === undefined) return session ? <LockFirst /> : <ChooseFile onDone={setCopy} />
    if (lacksDetails(copy)) return <AskDetails copy={copy} onDone={setCopy} />
    return <Restore copy={copy} isCodeNew />
  }
  return (
    <Page title={text.open} back="/">
      {step()}
    </Page>
  )
}

function ChooseFile({ onDone }: StepProps): JSX.Element {
  const network = useNetwork()
  const [file, setFile] = useState<UnopenedWallet>()
  const [passphrase, setPassphrase] = useState('')
  const opening = useChange('read')
  function choose([chosen]: File[]): void {
    setFile(undefined)
    if (chosen)
      void opening.run(() => readWalletFile(network, chosen).then(setFile, explainFileProblem))
  }
  const open = (unopened: UnopenedWallet): Promise<boolean> =>
    opening.run(() =>
      openWalletFile(network, unopened, passphrase).then(onDone, explainFileProblem),
    )
  return (
    <Card>
      <p>{text.openLead}</p>
      <FileField label={text.file} hint={text.fileHint} onChange={choose} />
      {file && (
        <Form onSubmit={() => open(file)}>
          {file.isEncrypted && (
            <Field
              type="password"
              label={text.passphrase}
              required
              value={passphrase}
              onInput={setPassphrase}
            />
          )}
          <Button kind="primary" submit busy={opening.isPending}>
            {account.next}
          </Button>
        </Form>
      )}
      <ChangeStatus change={opening} pending={text.working} />
    </Card>
  )
}

function AskDetails({ copy, onDone }: StepProps & { readonly copy: WalletCopy }): JSX.Element {
  const [typed, setTyped] = useState(copy.name)
  const [birthDate, setBirthDate] = useState('')
  const naming = useChange('read')
  async function keepName(): Promise<void> {
    const name = typed.replaceAll(/\s+/g, ' ').trim()
    if (name === '') throw new UserError(text.nameHint)
    const wallet = importWallet(copy.wallet)
    wallet.setHolder({ name, ...(birthDate && { birthDate }) })
    onDone({ ...copy, name, wallet: exportWallet(wallet) })
  }
  return (
    <Card>
      <Form onSubmit={() => naming.run(keepName)}>
        <Field
          label={text.name}
          hint={text.nameHint}
          required
          maxLength={100}
          value={typed}
          onInput={setTyped}
        />
        {hasChart(copy) && (
          <Field
            type="date"
            label={account.birthDate}
            required
            value={birthDate}
            onInput={setBirthDate}
          />
        )}
        <Button kind="primary" submit>
          {account.next}
        </Button>
      </Form>
      <ChangeStatus change={naming} />
    </Card>
  )
}
