/** Lets a contact read a person's chart once emergency access has started. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { toHex, type MergedChart } from 'stele'
import { openChart } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withAdded } from '../chart/accounts.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { HeldChart, useShown } from '../chart/held-chart.ts'
import { ChartViewer } from '../chart/viewer.tsx'
import { text } from '../text/contacts.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'
import { clientOf } from './accounts.ts'
import type { Account } from 'stele'
import type { PetitionView, WalletWard } from 'stele/family'

export interface WardAccount extends WalletWard {
  readonly name: string
  /** The user's account that acts for it. */
  readonly account: Account
  /** The open request for emergency access. */
  readonly access: PetitionView | undefined
  readonly hasAgreed: boolean
}

export interface WardChart {
  readonly held: HeldChart
  readonly name: string
}

const REASON_MAX = 200

export function ReadForm(props: {
  readonly accounts: readonly WardAccount[]
  readonly onRead: (chart: WardChart) => void
}): JSX.Element {
  const { accounts, onRead } = props
  const network = useNetwork()
  const session = useSession()
  const [reason, setReason] = useState('')
  const reading = useChange('read')
  function describe({ resources, missing, unapplied, failed, added }: MergedChart): ShownChart {
    const unread = failed.map(({ subject, error }) => {
      const { member } = withAdded(accounts, added).find(
        (each) => toHex(each.subject) === toHex(subject),
      )!
      return { place: network.institution(member).name, code: error.code }
    })
    return { resources, missing, unapplied, failed: unread, loadedMs: Date.now() }
  }
  const read = (): Promise<boolean> =>
    reading.run(async () => {
      const input = {
        accounts: accounts.map(({ subject, account }) => ({ subject, account })),
        capacity: 'guardian',
        purpose: 'FAMRQT',
        details: { ...session.details, reason },
      } as const
      const held = await HeldChart.opening(
        (options) => openChart(clientOf(session), input, options),
        describe,
      )
      onRead({ name: accounts[0]!.name, held })
    })
  return (
    <Form onSubmit={read}>
      <Field
        label={text.reason}
        hint={text.reasonHint}
        value={reason}
        onInput={setReason}
        maxLength={REASON_MAX}
        required
      />
      <Button kind="primary" submit busy={reading.isPending}>
        {text.read}
      </Button>
      <ChangeStatus change={reading} pending={text.opening} />
    </Form>
  )
}

export function WardRecords(props: {
  readonly chart: WardChart
  readonly onClose: () => void
}): JSX.Element {
  const { chart, onClose } = props
  const shown = useShown(chart.held)
  useEffect(() => () => chart.held.close(), [chart.held])
  return (
    <ChartViewer
      title={text.recordsOf(chart.name)}
      tabTitle={text.recordsTab}
      owner={chart.name}
      chart={shown}
      everyday
      actions={<Button onClick={onClose}>{text.close}</Button>}
      notices={<Note tone="warning">{text.partial}</Note>}
    />
  )
}
