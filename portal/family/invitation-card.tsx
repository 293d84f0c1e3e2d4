/** An open invitation: its link, and the field for the code that the invited person reads out. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import {
  closeHelperInvitation,
  confirmHelper,
  portalLink,
  type HelperInvitation,
  type HospitalFamily,
} from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { requireAll } from '../emergency/accounts.ts'
import { text } from '../text/helpers.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { formatDate } from '../ui/format.ts'
import { Card, Note } from '../ui/page.tsx'
import { QrCode } from '../ui/qr-code.tsx'
import { UserError } from '../ui/states.tsx'

interface Props {
  readonly invitation: HelperInvitation
  readonly hospitals: readonly HospitalFamily[]
  /** Gets the person's name if they now have their position. */
  readonly onChange: (added?: string) => void
}

export function InvitationCard({ invitation, hospitals, onChange }: Props): JSX.Element {
  const { name, role, level, untilMs, isWhole } = invitation
  const network = useNetwork()
  const link = portalLink(location.origin, invitation.link)
  const [code, setCode] = useState('')
  const copying = useChange()
  const change = useChange()
  const top = useRef<HTMLDivElement>(null)
  useEffect(() => void top.current?.scrollIntoView(), [])
  const confirm = (): Promise<boolean> =>
    change.run(async () => {
      const result = await confirmHelper(hospitals, invitation.link, code)
      if (result.kind !== 'sent') throw new UserError(text.refusals[result.kind])
      requireAll(network, result.outcomes)
      onChange(name)
    })
  const cancel = (): Promise<boolean> =>
    change.run(() => closeHelperInvitation(invitation).finally(onChange))
  return (
    <div ref={top}>
      <Card
        title={text.invitationFor(name)}
        lead={role === 'representative' && text.mayRead(text.levels[level])}
      >
        {isWhole ? (
          <>
            <p>{text.sendLink(name, formatDate(untilMs))}</p>
            <QrCode text={link} label={text.qrLabel} />
            <label class="field">
              {text.link}
              <textarea
                readOnly
                rows={3}
                value={link}
                onFocus={(event) => event.currentTarget.select()}
              />
            </label>
            <Button onClick={() => copying.run(() => navigator.clipboard.writeText(link))}>
              {text.copy}
            </Button>
            <ChangeStatus change={copying}>{text.copied}</ChangeStatus>
            <p>{text.askCode(name)}</p>
            <Form onSubmit={confirm}>
              <Field label={text.code} value={code} onInput={setCode} required />
              <Button kind="primary" submit busy={change.isPending}>
                {text[role].confirm(name)}
              </Button>
            </Form>
          </>
        ) : (
          <Note tone="warning">{text.refusals.gone}</Note>
        )}
        <ChangeStatus change={change} />
        <Button kind="quiet" busy={change.isPending} onClick={cancel}>
          {text.cancel}
        </Button>
      </Card>
    </div>
  )
}
