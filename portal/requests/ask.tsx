/** A clinician asks a patient for access, by the patient's identifier. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ACCESS_REQUEST_LIMITS as LIMITS, errorCode } from 'stele/portal'
import { sendAccessRequest, sharingPurposesIn, type SharingPurpose } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { NotAllowed } from '../clinician/fields.tsx'
import { useNumberKind } from '../clinician/number-kind.tsx'
import { PurposeField } from '../clinician/purpose-field.tsx'
import { useAllowed } from '../clinician/purposes.ts'
import { takeSoughtNumber } from '../clinician/sought-number.ts'
import { DEFAULT_DAYS, PERIOD_DAYS } from '../sharing/periods.ts'
import { usePlaces } from '../sharing/sharer.ts'
import { text as clinicianText } from '../text/staff/clinician.ts'
import { ask as text } from '../text/requests.ts'
import { periodName } from '../text/sharing-steps.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form, Select } from '../ui/form.tsx'
import { Loaded } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { problemText, UserError } from '../ui/states.tsx'

const ALL = 0
/** Each hospital looks among all the numbers of its own patients. */
const OWN_NUMBER = { value: 'own', label: clinicianText.ownNumber }

export default function Ask(): JSX.Element {
  const load = useAllowed('read')
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {(allowed) => {
          const purposes = sharingPurposesIn(allowed)
          return purposes.includes('TREAT') ? <AskForm purposes={purposes} /> : <NotAllowed />
        }}
      </Loaded>
    </Page>
  )
}

function AskForm({ purposes }: { readonly purposes: readonly SharingPurpose[] }): JSX.Element {
  const { settings } = useNetwork()
  const { client } = useSession().staff!
  const places = usePlaces()
  const sending = useChange()
  const [member, setMember] = useState(settings.member)
  const [sought] = useState(takeSoughtNumber)
  const [value, setValue] = useState(sought.value)
  const { fields: kindFields, kind } = useNumberKind([OWN_NUMBER], sought.system)
  const system = kind === OWN_NUMBER.value ? '' : kind
  const [purpose, setPurpose] = useState(purposes[0]!)
  const [days, setDays] = useState(DEFAULT_DAYS)
  const [message, setMessage] = useState('')
  const [isRefused, setRefused] = useState(false)
  const [reached, setReached] = useState<readonly number[]>([])
  const hospitals = settings.institutions.filter(({ portal }) => portal !== undefined)

  async function send(): Promise<void> {
    const identifier = { value: value.trim(), ...(system && { system }) }
    const terms = { identifier, purpose, days, message: message.trim() }
    const chosen = hospitals.filter((each) => member === ALL || each.member === member)
    const answers = await Promise.allSettled(
      chosen.map((at) => sendAccessRequest(client, at, terms)),
    )
    const membersWith = (status: string): number[] =>
      chosen.filter((_, at) => answers[at]!.status === status).map((each) => each.member)
    setReached(membersWith('fulfilled'))
    const error: unknown = answers.find((each) => each.status === 'rejected')?.reason
    if (error !== undefined) {
      const isLimit = errorCode(error) === 'GATEWAY_RATE_LIMITED'
      const why = isLimit ? text.tooMany(LIMITS.perClinicianMax) : problemText(error, true)
      throw new UserError(`${text.notSent(places(membersWith('rejected')))} ${why}`)
    }
    setValue('')
    setMessage('')
  }

  function submit(): void {
    setRefused(value.trim() === '')
    if (value.trim() === '') return
    setReached([])
    void sending.run(send)
  }

  return (
    <Card>
      <Form onSubmit={submit}>
        <Select
          label={text.hospital}
          value={member}
          onChange={setMember}
          options={[
            ...hospitals.map((each) => ({ value: each.member, label: each.name })),
            { value: ALL, label: text.all },
          ]}
        />
        <Field
          label={text.value}
          hint={text.valueHint}
          value={value}
          onInput={setValue}
          maxLength={LIMITS.identifierMax}
          error={isRefused && value.trim() === '' ? text.noValue : undefined}
        />
        {kindFields}
        {member === ALL && system === '' && <Note tone="warning">{text.anySystem}</Note>}
        <PurposeField purposes={purposes} value={purpose} onChange={setPurpose} />
        <Select
          label={text.period}
          value={days}
          onChange={setDays}
          options={PERIOD_DAYS.map((each) => ({ value: each, label: periodName(each) }))}
        />
        <Field
          type="multiline"
          label={text.message}
          hint={text.messageHint(LIMITS.messageMax)}
          value={message}
          onInput={setMessage}
          maxLength={LIMITS.messageMax}
        />
        <Note>{text.whoSees}</Note>
        <Button kind="primary" submit busy={sending.isPending}>
          {text.send}
        </Button>
        <div role="status" class="status">
          {reached.length > 0 && (
            <Note tone="good">
              <p class="row-title">{text.sent(places(reached))}</p>
              <p>{text.sentHint(LIMITS.keptDays)}</p>
            </Note>
          )}
        </div>
        <ChangeStatus change={sending} pending={text.sending} />
      </Form>
    </Card>
  )
}
