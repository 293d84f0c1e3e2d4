/** Makes a link, and shows its QR code. */
import type { JSX } from 'preact'
import { useId, useState } from 'preact/hooks'
import type { Client } from 'stele'
import { createHealthLink, errorCode, HEALTH_LINK_LIMITS } from 'stele/portal'
import type { HealthLink, PortalInstitution } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/health-links.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form, Select } from '../ui/form.tsx'
import { formatMoment } from '../ui/format.ts'
import { QrCode } from '../ui/qr-code.tsx'
import { UserError } from '../ui/states.tsx'
import './health-links.css'
import { withViewerAt } from './own-viewer.ts'

type Host = { readonly client: Client; readonly at: PortalInstitution }

const HOURS = { hour: 1, day: 24, week: 7 * 24, month: 30 * 24, year: 365 * 24 }
const PERIODS = Object.keys(HOURS) as (keyof typeof HOURS)[]

/** The accounts that can have links, that of this portal's hospital first. */
export function hostsOf({ institution, settings }: Network, { patientAccounts }: Session): Host[] {
  return patientAccounts
    .filter(({ member, suspended }) => !suspended && institution(member).portal !== undefined)
    .sort((a, b) => Number(b.member === settings.member) - Number(a.member === settings.member))
    .map(({ client, member }) => ({ client, at: institution(member) }))
}

async function create(
  hosts: Host[],
  input: Parameters<typeof createHealthLink>[2],
): Promise<HealthLink> {
  for (const { client, at } of hosts) {
    try {
      return await createHealthLink(client, at, input)
    } catch (error) {
      const code = errorCode(error)
      if (code === 'HEALTH_LINK_TOO_MANY') throw new UserError(text.tooMany)
      if (code === 'HEALTH_LINK_TOO_LARGE') throw new UserError(text.tooLarge)
      // Her account there is erased, or its gateway is of an earlier release.
      if (code !== 'GATEWAY_FORBIDDEN' && code !== 'GATEWAY_NOT_FOUND') throw error
    }
  }
  throw new UserError(text.noHost)
}

export function NewLink(props: {
  readonly bundle: object
  readonly onMade: () => void
  readonly onClose: () => void
}): JSX.Element {
  const { bundle, onMade, onClose } = props
  const { passcodeMin, passcodeMax } = HEALTH_LINK_LIMITS
  const hosts = hostsOf(useNetwork(), useSession())
  const [hours, setHours] = useState(HOURS.week)
  const [passcode, setPasscode] = useState('')
  const [error, setError] = useState<string>()
  const [made, setMade] = useState<HealthLink>()
  const making = useChange()
  async function submit(): Promise<void> {
    const isShort = passcode.trim().length < passcodeMin
    setError(isShort ? text.passcodeShort(passcodeMin) : undefined)
    const input = { bundle, passcode, validMs: hours * 3_600_000 }
    if (!isShort) await making.run(() => create(hosts, input).then(setMade).finally(onMade))
  }
  if (made) return <ShownLink link={made} onClose={onClose} />
  const options = PERIODS.map((each) => ({ label: text.periods[each], value: HOURS[each] }))
  return (
    <Dialog title={text.newLink} onClose={onClose}>
      <p>{text.newLinkLead}</p>
      <Form onSubmit={submit}>
        <Select label={text.period} options={options} value={hours} onChange={setHours} />
        <Field
          label={text.passcode}
          hint={text.passcodeHint}
          value={passcode}
          onInput={setPasscode}
          maxLength={passcodeMax}
          error={error}
        />
        <ChangeStatus change={making} />
        <div class="actions">
          <Button kind="primary" submit busy={making.isPending}>
            {text.make}
          </Button>
          <Button onClick={onClose}>{common.cancel}</Button>
        </div>
      </Form>
    </Dialog>
  )
}

export function ShownLink(props: {
  readonly link: HealthLink
  readonly onClose: () => void
}): JSX.Element {
  const { untilMs } = props.link
  const link = withViewerAt(location.origin, props.link.link)
  const copying = useChange()
  const id = useId()
  return (
    <Dialog title={text.ready} onClose={props.onClose}>
      <p>{text.readyHint}</p>
      <div class="link-code">
        <QrCode text={link} label={text.qr} />
      </div>
      <p>{text.until(formatMoment(untilMs))}</p>
      <div class="field">
        <label for={id}>{text.link}</label>
        <input id={id} readOnly value={link} onFocus={(event) => event.currentTarget.select()} />
      </div>
      <div class="actions">
        <Button onClick={() => copying.run(() => navigator.clipboard.writeText(link))}>
          {text.copy}
        </Button>
        <Button onClick={props.onClose}>{common.close}</Button>
      </div>
      <ChangeStatus change={copying}>{text.copied}</ChangeStatus>
    </Dialog>
  )
}
