/** An institution's claims: a provider submits them, and a payer adjudicates and pays. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { CLAIM_UPLOAD_BYTES_MAX, claimsOffice, errorCode, getFeature } from 'stele/portal'
import type { Bill, ClaimsOffice } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { staff as text, text as words } from '../../../portal/text/add-ons/claims.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { download } from '../../../portal/ui/download.ts'
import { Field, FileField, Form, Select } from '../../../portal/ui/form.tsx'
import { formatDate } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty, UserError } from '../../../portal/ui/states.tsx'
import { Lines, money, toneOf } from './lines.tsx'
import { Debts, Reviews, Settlement, waitsForReview } from './settlement.tsx'

/** The gateway's refusals say what staff should do, so they are shown as they are. */
function explained(error: unknown): never {
  const isForStaff = /^(?:CLAIM|COIN|FEATURE)_|^GATEWAY_BAD/.test(errorCode(error) ?? '')
  throw isForStaff ? new UserError((error as Error).message) : error
}

function badgeOf(bill: Bill): JSX.Element {
  if (bill.dispute?.state === 'open') return <Badge tone="warning">{text.disputed}</Badge>
  if (bill.replacedBy) return <Badge tone="info">{text.replaced}</Badge>
  if (waitsForReview(bill)) return <Badge tone="warning">{text.needsReview}</Badge>
  return <Badge tone={toneOf(bill)}>{text.states[bill.state]}</Badge>
}

export default function Claims(): JSX.Element {
  const { institution } = useNetwork()
  const { client, member, role } = useSession().staff!
  const office = claimsOffice(client, institution(member))
  const [before, setBefore] = useState<number>()
  const [chosen, choose] = useState<Bill>()
  const load = useLoad(async () => {
    const feature = await getFeature(client, 'claims')
    if (feature?.on !== true || feature.settings.kind !== 'claims') return null
    return { ...feature.settings.value, ...(await office.list(before ? { before } : {})) }
  }, [client, before])
  const titleOf = ({ details, provider }: Bill): string =>
    details ? `${details.patient}, ${details.number}` : text.claim(institution(provider).name)
  if (chosen !== undefined) {
    const back = (): void => {
      choose(undefined)
      load.reload()
    }
    return (
      <Page title={titleOf(chosen)} tabTitle={text.title} back={back}>
        <ClaimCard office={office} id={chosen.id} />
      </Page>
    )
  }
  const rowOf = (bill: Bill): JSX.Element => (
    <Row
      key={bill.id}
      title={titleOf(bill)}
      detail={`${formatDate(bill.submittedMs)}, ${money(bill, bill.total)}`}
      aside={badgeOf(bill)}
      onClick={() => choose(bill)}
    />
  )
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {(found) => {
          if (found === null)
            return (
              <Empty icon="inbox" title={text.off}>
                <p class="muted">{text.offHint}</p>
              </Empty>
            )
          const { claims, next, payers } = found
          const others = payers.filter((each) => each !== member)
          return (
            <>
              {others.length > 0 && role !== 'payer' && (
                <Upload office={office} payers={others} reload={load.reload} />
              )}
              {payers.includes(member) && role !== 'clerk' && <Upload office={office} />}
              <Debts bills={claims} />
              {claims.length === 0 ? (
                <Empty icon="inbox" title={text.none} />
              ) : (
                <Card>
                  <List>{claims.map(rowOf)}</List>
                </Card>
              )}
              <div class="actions">
                {before && <Button onClick={() => setBefore(undefined)}>{text.newest}</Button>}
                {next && <Button onClick={() => setBefore(next)}>{text.older}</Button>}
              </div>
            </>
          )
        }}
      </Loaded>
    </Page>
  )
}

/** Takes a claim file for one of `payers`, or without them a plan file. */
function Upload(props: {
  readonly office: ClaimsOffice
  readonly payers?: readonly number[]
  readonly reload?: () => void
}): JSX.Element {
  const { office, payers, reload } = props
  const { institution } = useNetwork()
  const change = useChange()
  const [file, setFile] = useState<File>()
  const [payer, setPayer] = useState(payers?.[0])
  const [patient, setPatient] = useState('')
  const [done, setDone] = useState('')
  async function send(): Promise<void> {
    if (!file || file.size > CLAIM_UPLOAD_BYTES_MAX) throw new UserError(text.chooseFile)
    if (payers === undefined) {
      const { fees, members } = await office.setPlan(await file.text())
      return setDone(text.loaded(fees, members))
    }
    const choices = { payer, patient: patient.trim() || undefined }
    const results = await office.submit(new Uint8Array(await file.arrayBuffer()), choices)
    reload?.()
    const said = results.map((each) =>
      'error' in each
        ? text.refused(each.number, `${each.error.message}.`)
        : each.use === 'void'
          ? text.voided(each.number)
          : text.submitted(each.number, each.isNew),
    )
    if (results.some((each) => 'error' in each)) throw new UserError(said.join(' '))
    setDone(said.join(' '))
  }
  const [title, label, hint] = payers
    ? [text.submit, text.claimFile, text.claimHint]
    : [text.plan, text.planFile, text.planHint]
  const options = payers?.map((value) => ({ value, label: institution(value).name }))
  return (
    <Card title={title}>
      <Form onSubmit={() => change.run(() => send().catch(explained))}>
        <FileField label={label} hint={hint} onChange={([first]) => setFile(first)} />
        {options && (
          <Select label={text.payer} options={options} value={payer} onChange={setPayer} />
        )}
        {options && (
          <Field
            label={text.patient}
            hint={text.patientHint}
            value={patient}
            onInput={setPatient}
          />
        )}
        <div class="actions">
          <Button submit kind="primary" busy={change.isPending}>
            {title}
          </Button>
        </div>
      </Form>
      <ChangeStatus change={change}>{done}</ChangeStatus>
    </Card>
  )
}

function ClaimCard({
  office,
  id,
}: {
  readonly office: ClaimsOffice
  readonly id: string
}): JSX.Element {
  const { member, role } = useSession().staff!
  const load = useLoad(() => office.show(id), [id])
  const change = useChange()
  const button = (label: string, work: () => Promise<unknown>): JSX.Element => (
    <Button
      busy={change.isPending}
      onClick={() => change.run(() => work().then(load.reload, explained))}
    >
      {label}
    </Button>
  )
  const save = (format: 'fhir' | 'x12', name: string): JSX.Element =>
    button(text.formats[format], async () => download(name, await office.remittance(id, format)))
  const show = (bill: Bill): JSX.Element => {
    const { state, dispute, refundable } = bill
    const isPayer = bill.payer === member
    const isOpen = dispute?.state === 'open'
    const isDue = isPayer && state === 'adjudicated' && !isOpen && !bill.replacedBy
    const isUndecided = state === 'submitted' && !bill.replacedBy
    const isReversed = state === 'cancelled' && bill.overpaid !== undefined && bill.payable > 0
    const isDecided = state !== 'submitted' && (state !== 'cancelled' || isReversed)
    const mayRefund = role === 'administrator' || (isPayer && role === 'payer')
    const pay = (inCoins: boolean): Promise<Bill> =>
      office.pay(id, { inCoins, amount: bill.payment?.amount ?? bill.payable })
    const review = (line: number, allowed: () => number | null): unknown =>
      change.run(async () => {
        await office.review(id, { line, allowed: allowed() }).then(load.reload, explained)
      })
    return (
      <Card>
        <p>{badgeOf(bill)}</p>
        <Lines bill={bill} share={words.patientPays} />
        <Settlement bill={bill} />
        {isPayer && isUndecided && <Reviews bill={bill} busy={change.isPending} answer={review} />}
        {dispute && (
          <Note tone="warning">{text.dispute(words.reasons[dispute.reason], dispute.state)}</Note>
        )}
        <div class="actions">
          {isUndecided && isPayer && button(text.adjudicate, () => office.adjudicate(id))}
          {state === 'submitted' && !isPayer && button(text.withdraw, () => office.withdraw(id))}
          {isPayer && isOpen && button(text.uphold, () => office.resolve(id, { upheld: true }))}
          {isPayer && isOpen && button(text.reject, () => office.resolve(id, { upheld: false }))}
          {isDue && button(text.pay, () => pay(true))}
          {isDue && button(text.settle, () => pay(false))}
          {refundable !== undefined &&
            mayRefund &&
            button(text[isPayer ? 'refunded' : 'refund'](money(bill, refundable)), () =>
              office.refund(id, { inCoins: !isPayer, amount: refundable }),
            )}
          {isDecided && save('fhir', 'claim-response.json')}
          {isDecided && save('x12', 'remittance.835')}
        </div>
        <ChangeStatus change={change}>{text.done}</ChangeStatus>
      </Card>
    )
  }
  return <Loaded load={load}>{show}</Loaded>
}
