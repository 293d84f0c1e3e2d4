/** The institution's balance and statement, and the form with which a confirmer confirms a fee. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmFeeAsStaff, getFeature, getInstitutionStatement } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { staff, text } from '../../../portal/text/add-ons/coins.ts'
import { LOCALE } from '../../../portal/text/common.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Field, Form, Select } from '../../../portal/ui/form.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note, Page } from '../../../portal/ui/page.tsx'
import { inWords, StatementCard } from './statement.tsx'

export default function Fees(): JSX.Element {
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  const load = useLoad(async () => {
    const [feature, statement] = await Promise.all([
      getFeature(client, 'coin'),
      getInstitutionStatement(client, institution(member)),
    ])
    const settings = feature?.on && feature.settings.kind === 'coin' && feature.settings.value
    return { settings, statement }
  }, [client])
  return (
    <Page title={text.title} lead={staff.lead}>
      <Loaded load={load}>
        {({ settings, statement }) => (
          <>
            {!settings && <Note>{text.off}</Note>}
            {settings && settings.confirmers.includes(member) && <FeeForm />}
            {(settings || statement.lines.length > 0) && (
              <>
                <Card title={staff.balance(statement.balance)} />
                <StatementCard statement={statement} />
              </>
            )}
          </>
        )}
      </Loaded>
    </Page>
  )
}

/** The next month, this one, and the last twelve. */
function monthOptions(): { label: string; value: string }[] {
  const now = new Date()
  return Array.from({ length: 14 }, (_, back) => {
    const day = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + 1 - back))
    const label = day.toLocaleString(LOCALE, { month: 'long', year: 'numeric', timeZone: 'UTC' })
    return { label, value: day.toISOString().slice(0, 7) }
  })
}

function FeeForm(): JSX.Element {
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  const months = monthOptions()
  const [address, setAddress] = useState('')
  const [month, setMonth] = useState(months[1]!.value)
  const [isNew, setNew] = useState(true)
  const change = useChange()
  const confirm = (): unknown =>
    change.run(async () => {
      const confirming = confirmFeeAsStaff(client, institution(member), { address, month })
      setNew((await confirming.catch(inWords)).isNew)
    })
  return (
    <Card title={staff.confirm} lead={staff.confirmHint}>
      <Form onSubmit={confirm}>
        <Field
          label={staff.address}
          value={address}
          onInput={setAddress}
          maxLength={200}
          required
        />
        <Select label={staff.month} options={months} value={month} onChange={setMonth} />
        <div class="actions">
          <Button kind="primary" submit busy={change.isPending}>
            {staff.submit}
          </Button>
        </div>
      </Form>
      <ChangeStatus change={change}>{isNew ? staff.confirmed : staff.before}</ChangeStatus>
    </Card>
  )
}
