/** Declares an emergency: which patient, why, and a confirmation. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { FoundPatient } from 'stele'
import { parseEmergencyCard } from 'stele/emergency'
import { navigate } from '../app/router.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { sinceWords } from '../outage/since.ts'
import { useOpenSinceMs } from '../outage/status.ts'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { text as common } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Choice, Field, Form } from '../ui/form.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { emergencyTarget, openEmergency } from './emergency.ts'
import { lookUpInEmergency } from './emergency-lookup.ts'
import { SearchGaps, useIdentifier } from './fields.tsx'
import { lastMatches, MatchList } from './matches.tsx'
import { accountOf, MyEmergencies } from './my-emergencies.tsx'
import { explain } from './problems.ts'
import {
  personWords,
  placesOf,
  REASON_MAX,
  type PatientAccount,
  type RequestedPatient,
} from './target.ts'

type Way = 'chosen' | 'card' | 'number' | 'name'
type Found = RequestedPatient & Partial<Pick<FoundPatient, 'failed'>>

export default function BreakGlass(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const { client, member } = session.staff!
  const outageSinceMs = useOpenSinceMs()
  const chosen = emergencyTarget.use()
  const [way, setWay] = useState<Way>(chosen ? 'chosen' : 'card')
  // The next emergency must not start with this patient.
  useEffect(() => () => emergencyTarget.set(undefined), [])
  const [card, setCard] = useState('')
  const identifier = useIdentifier()
  const [name, setName] = useState('')
  const [birthDate, setBirthDate] = useState('')
  const [reason, setReason] = useState('')
  const [found, setFound] = useState<Found>()
  const finding = useChange('read')

  async function find(): Promise<Found | undefined> {
    if (!/[\p{L}\p{N}]/u.test(reason)) throw new UserError(text.whyNeeded)
    lastMatches.set(undefined)
    if (way === 'chosen') return chosen!
    if (way === 'card') {
      const { accounts } = parseEmergencyCard(card, client.chain.id)
      return { accounts: await Promise.all(accounts.map((id) => accountOf(network, client, id))) }
    }
    const number = way === 'number' ? identifier.value() : undefined
    if (!number && (name.trim() === '' || birthDate === '')) throw new UserError(text.personNeeded)
    const person = { name, birthDate }
    const result = await lookUpInEmergency(network, session, number ?? { person }, reason)
    if (number && !number.hospitals) return result
    const typed = number?.identifier ?? personWords(person)
    lastMatches.set({ ...result, reason, sought: typed, foundMs: Date.now() })
    if (result.accounts.length === 1) return result
    // The list of matches stands above the form.
    scrollTo(0, 0)
    return undefined
  }
  const ways = [
    ...(chosen ? [{ value: 'chosen' as const, ...wordsOf(chosen) }] : []),
    { value: 'card' as const, label: text.byCard },
    { value: 'number' as const, label: text.byNumber },
    { value: 'name' as const, label: text.byName },
  ]
  function choose(account: PatientAccount, given: string): void {
    setReason(given)
    setFound({ accounts: [account] })
  }
  function reopen(target: RequestedPatient): void {
    emergencyTarget.set(target)
    setWay('chosen')
    document.querySelector<HTMLElement>('main textarea')?.focus()
  }
  return (
    <Page title={text.breakGlass} lead={text.breakGlassLead}>
      {outageSinceMs !== undefined && (
        <Note tone="warning">
          {outageText.ownPatientsOnly(sinceWords(outageSinceMs), network.institution(member).name)}
        </Note>
      )}
      <div aria-live="polite">
        <MatchList onChoose={choose} />
      </div>
      <Card>
        <Form onSubmit={() => finding.run(() => find().then(setFound, explain))}>
          <Choice<Way> label={text.which} options={ways} value={way} onChange={setWay} />
          {way === 'card' && (
            <Field label={text.card} hint={text.cardHint} value={card} onInput={setCard} />
          )}
          {way === 'number' && identifier.fields}
          {way === 'name' && (
            <>
              <Field
                label={text.fullName}
                hint={text.fullNameHint}
                value={name}
                onInput={setName}
                maxLength={200}
              />
              <Field
                type="date"
                label={text.dateOfBirth}
                value={birthDate}
                onInput={setBirthDate}
              />
            </>
          )}
          <Field
            type="multiline"
            label={text.why}
            hint={text.reasonHint}
            maxLength={REASON_MAX}
            value={reason}
            onInput={setReason}
          />
          <ChangeStatus
            change={finding}
            pending={(outageSinceMs === undefined ? text : outageText).lookingUp}
          />
          <Button kind="primary" submit busy={finding.isPending}>
            {text.next}
          </Button>
        </Form>
      </Card>
      <MyEmergencies onReopen={reopen} />
      {found && <Confirm found={found} reason={reason} onClose={() => setFound(undefined)} />}
    </Page>
  )
}

function wordsOf({ note, accounts }: RequestedPatient): { label: string; hint?: string } {
  const places = placesOf(accounts)
  return note
    ? { label: personWords(note), hint: places }
    : { label: text.patientAt(text.chosenPatient, places) }
}

function Confirm(props: {
  readonly found: Found
  readonly reason: string
  readonly onClose: () => void
}): JSX.Element {
  const { found, reason, onClose } = props
  const session = useSession()
  const network = useNetwork()
  const isInOutage = useOpenSinceMs() !== undefined
  const opens = ({ source }: PatientAccount): boolean =>
    !isInOutage || network.institution(source.member).member === session.staff!.member
  const reachable = found.accounts.filter(opens)
  const elsewhere = found.accounts.filter((account) => !opens(account))
  const opening = useChange('read')
  async function open(): Promise<void> {
    await openEmergency(session, { target: found, reason }, 'summary')
    navigate('/break-glass/chart')
  }
  return (
    <Dialog title={text.confirmTitle} onClose={onClose}>
      {reachable.length > 0 && <p>{text.confirmPlaces(placesOf(reachable))}</p>}
      {elsewhere.length > 0 && (
        <Note tone="warning">{outageText.keptElsewhere(placesOf(elsewhere))}</Note>
      )}
      <SearchGaps failed={found.failed ?? []} unindexed={[]} />
      {reachable.length > 0 && <Note tone="warning">{(isInOutage ? outageText : text).told}</Note>}
      <ChangeStatus change={opening} pending={text.declaring} />
      <div class="actions">
        <Button busy={opening.isPending} onClick={onClose}>
          {common.cancel}
        </Button>
        {reachable.length > 0 && (
          <Button kind="danger" busy={opening.isPending} onClick={() => opening.run(open)}>
            {text.confirm}
          </Button>
        )}
      </div>
    </Dialog>
  )
}
