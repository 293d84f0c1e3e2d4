/** The patient's bills: read each, let the payer check it, or dispute it. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { allowPayer, DISPUTE_REASONS, disputeBill, isDisputable, listOwnBills } from 'stele/portal'
import type { Bill, DisputeReason } from 'stele/portal'
import {
  useNetwork,
  useSession,
  type OwnAccount,
  type Session,
} from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/claims.ts'
import { text as common } from '../../../portal/text/common.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Choice } from '../../../portal/ui/form.tsx'
import { formatDate, joinWords } from '../../../portal/ui/format.ts'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty, UserError } from '../../../portal/ui/states.tsx'
import { Lines, toneOf } from './lines.tsx'

function patientAt({ wallet }: Session, { account, member, relation }: OwnAccount) {
  const tags = wallet.relations[relation]!.tagKey && wallet.tags(relation)
  return { account, member, patient: account.id, tags }
}

export default function Bills(): JSX.Element {
  const { institution, settings } = useNetwork()
  const session = useSession()
  const load = useLoad(async () => {
    const lists = session.patientAccounts.map(async (own) => {
      return {
        own,
        ...(await listOwnBills(own.client, patientAt(session, own), settings.institutions)),
      }
    })
    const found = await Promise.all(lists)
    const all = found.flatMap(({ own, bills, allowed }) =>
      bills.map((bill) => ({ own, bill, isAllowed: allowed.includes(bill.payer) })),
    )
    const silent = [...new Set(found.flatMap((each) => each.silent))]
    const isInUse = found.some((each) => each.isInUse)
    return { isInUse, all: all.sort((a, b) => b.bill.submittedMs - a.bill.submittedMs), silent }
  }, [session.patientAccounts])
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {({ isInUse, all, silent }) => (
          <>
            {silent.length > 0 && (
              <Note tone="warning">
                <p>{text.silent(joinWords(silent.map((member) => institution(member).name)))}</p>
                <Button onClick={load.reload}>{common.retry}</Button>
              </Note>
            )}
            {all.length + silent.length === 0 && (
              <Empty icon="inbox" title={text.none}>
                <p class="muted">{isInUse ? text.noneHint : text.off}</p>
              </Empty>
            )}
            {all.map((each) => (
              <BillCard key={each.bill.id} {...each} reload={load.reload} />
            ))}
          </>
        )}
      </Loaded>
    </Page>
  )
}

interface CardProps {
  readonly own: OwnAccount
  readonly bill: Bill
  readonly isAllowed: boolean
  readonly reload: () => void
}

function BillCard({ own, bill, isAllowed, reload }: CardProps): JSX.Element {
  const { institution, settings } = useNetwork()
  const session = useSession()
  const change = useChange()
  const at = patientAt(session, own)
  const [done, setDone] = useState('')
  const [report, setReport] = useState<{ readonly reason?: DisputeReason }>()
  const payer = institution(bill.payer).name
  const run = (words: string, work: () => Promise<unknown>): unknown =>
    change.run(async () => {
      await work()
      setDone(words)
      setReport(undefined)
      reload()
    })
  const allow = (): unknown =>
    run(text.allowed, () => allowPayer(own.client, at, bill.payer, () => session.save()))
  const send = (): unknown =>
    run(text.sent, async () => {
      if (report?.reason === undefined) throw new UserError(text.chooseFirst)
      await disputeBill(own.client, at, settings.institutions, { bill, reason: report.reason })
    })
  return (
    <Card
      title={text.bill(institution(bill.provider).name, formatDate(bill.submittedMs))}
      lead={text.sentTo(payer)}
    >
      <p>
        <Badge tone={toneOf(bill)}>{text.states[bill.state]}</Badge>
      </p>
      <Lines bill={bill} share={text.youPay} />
      {bill.state === 'submitted' && !isAllowed && (
        <Note>
          <p>{text.needsConsent(payer)}</p>
          <Button kind="primary" busy={change.isPending} onClick={allow}>
            {text.allow(payer)}
          </Button>
        </Note>
      )}
      {bill.dispute && (
        <Note>
          {text.youSaid(text.reasons[bill.dispute.reason])} {text.disputes[bill.dispute.state]}
        </Note>
      )}
      {report && (
        <Choice
          label={text.why}
          options={DISPUTE_REASONS.map((value) => ({ value, label: text.reasons[value] }))}
          value={report.reason}
          onChange={(reason) => setReport({ reason })}
        />
      )}
      {isDisputable(bill) && (
        <div class="actions">
          <Button onClick={() => setReport(report ? undefined : {})}>
            {report ? text.keep : text.dispute}
          </Button>
          {report && (
            <Button kind="primary" busy={change.isPending} onClick={send}>
              {text.send}
            </Button>
          )}
        </div>
      )}
      <ChangeStatus change={change}>{done}</ChangeStatus>
    </Card>
  )
}
