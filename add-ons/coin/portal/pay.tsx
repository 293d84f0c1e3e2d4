/** A patient pays a provider, at once or after the visit. */
import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import type { Client } from 'stele'
import { holdCoins, payCoins } from 'stele/portal'
import { useNetwork } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/coins.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Dialog } from '../../../portal/ui/dialog.tsx'
import { Choice, Field, Form, Select } from '../../../portal/ui/form.tsx'
import { Card } from '../../../portal/ui/page.tsx'
import { inWords } from './statement.tsx'

const DAYS = 30

export function Pay(props: { readonly client: Client; readonly onPaid: () => void }): JSX.Element {
  const { settings, institution } = useNetwork()
  const [to, setTo] = useState(settings.member)
  const [typed, setTyped] = useState('')
  const [isHeld, setHeld] = useState(false)
  const [step, setStep] = useState<'writing' | 'wrong' | 'asking'>('writing')
  /** Kept until the payment is final, so that a second try cannot pay twice. */
  const attempt = useRef(crypto.randomUUID())
  const change = useChange()
  const amount = /^[1-9]\d{0,14}$/.test(typed.trim()) ? Number(typed) : undefined

  const pay = (): unknown =>
    change.run(async () => {
      setStep('writing')
      const payment = { to, amount: amount!, reference: `${attempt.current} ${to} ${amount}` }
      const paying = isHeld
        ? holdCoins(props.client, { ...payment, service: 'visit', days: DAYS })
        : payCoins(props.client, payment)
      await paying.catch(inWords)
      attempt.current = crypto.randomUUID()
      setTyped('')
      props.onPaid()
    })
  const places = settings.institutions.map(({ member, name }) => ({ label: name, value: member }))
  const times = [
    { label: text.now, value: false },
    { label: text.later, hint: text.laterHint(DAYS), value: true },
  ]
  return (
    <Card title={text.pay}>
      <Form onSubmit={() => setStep(amount === undefined ? 'wrong' : 'asking')}>
        <Select label={text.payee} options={places} value={to} onChange={setTo} />
        <Field
          label={text.amount}
          type="number"
          value={typed}
          onInput={setTyped}
          error={step === 'wrong' ? text.amountWrong : undefined}
        />
        <Choice label={text.when} options={times} value={isHeld} onChange={setHeld} />
        <div class="actions">
          <Button kind="primary" submit busy={change.isPending}>
            {text.pay}
          </Button>
        </div>
      </Form>
      <ChangeStatus change={change}>{text.paid}</ChangeStatus>
      {step === 'asking' && (
        <Dialog title={text.ask(amount!, institution(to).name)} onClose={() => setStep('writing')}>
          <p>{isHeld ? text.laterHint(DAYS) : text.askNow}</p>
          <div class="actions">
            <Button onClick={() => setStep('writing')}>{text.no}</Button>
            <Button kind="primary" onClick={pay}>
              {text.yes}
            </Button>
          </div>
        </Dialog>
      )}
    </Card>
  )
}
