/** What waits for the patient: requests that they can veto, and identity claims. */
import type { JSX } from 'preact'
import { answerClaim, toHex } from 'stele'
import { vetoPetitionsEverywhere } from 'stele/family'
import type { FamilyOutcome, FamilyView, PetitionView } from 'stele/family'
import { errorCode, type OwnNotice } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { text as overruleText } from '../text/overrule.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment, joinWords } from '../ui/format.ts'
import { Card, Note } from '../ui/page.tsx'
import { clientOf, hospitalsOf, requireAll } from './accounts.ts'
import { takeoverSentences } from './takeover.ts'
import { Nominees } from '../representatives/staff-appointments.tsx'
import { IncompleteNote } from '../family/incomplete-note.tsx'
import { useHelperNames, type NameFinder } from '../family/use-names.ts'

function stateOf({ aim, state, approvals, needed, readyMs, untilMs }: PetitionView): string {
  if (readyMs === null) return text.agreed(approvals.length, needed)
  if (state === 'waiting') return text.startsAt(formatMoment(readyMs))
  return aim === 'access' ? text.readsUntil(formatMoment(untilMs)) : text.anyMoment
}

function describe(petition: PetitionView, hospital: string, findName: NameFinder): string {
  const nominee = petition.appointment && findName(petition.appointment.representative)
  const aim = nominee ? text.saidOf.nominated(nominee) : text.aims[petition.aim]
  const names = petition.approvals.flatMap((account) => findName(account) ?? [])
  const sentence = `${text.at(aim, hospital)} ${stateOf(petition)}`
  return names.length === 0 ? sentence : `${sentence} ${text.askedBy(joinWords(names))}`
}

/** Everything that a veto would end, in sentences. */
const vetoable = (family: FamilyView, hospital: string, findName: NameFinder): string[] => [
  ...family.petitions
    .filter(({ open, overrulesVeto }) => open && !overrulesVeto)
    .map((each) => describe(each, hospital, findName)),
  ...takeoverSentences(family, hospital),
]

/** Names the open request that would give away the most. */
function headingOf(families: readonly FamilyOutcome<FamilyView>[]): string {
  const aims = families
    .flatMap((each) => (each.error ? [] : each.value.petitions))
    .flatMap(({ open, aim }) => (open ? [aim] : []))
  if (aims.includes('recovery') || aims.includes('handover')) return text.requestToMove
  return aims.length > 0 && aims.every((aim) => aim === 'access')
    ? text.requestToRead
    : text.request
}

export function Requests(props: {
  readonly families: readonly FamilyOutcome<FamilyView>[]
  readonly onChange: () => void
}): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const change = useChange()
  const findName = useHelperNames(
    props.families.flatMap((each) => (each.error ? [] : each.value.petitions)).length,
  )
  const unread = props.families.filter(({ error }) => error !== undefined)
  const isIncomplete = props.families.some((each) => !each.error && each.value.incomplete)
  const sentences = props.families.flatMap((each) =>
    each.error ? [] : vetoable(each.value, network.institution(each.member).name, findName),
  )
  const overruled = props.families.flatMap((each) =>
    (each.error ? [] : each.value.petitions)
      .filter(({ overrulesVeto }) => overrulesVeto)
      .map((petition) => describe(petition, network.institution(each.member).name, findName)),
  )
  const veto = (): Promise<boolean> =>
    change.run(async () => {
      const outcomes = await vetoPetitionsEverywhere(clientOf(session), session.wallet)
      props.onChange()
      // A recovery that goes on despite the veto keeps its own card.
      requireAll(
        network,
        outcomes.filter(({ error }) => errorCode(error) !== 'CLIENT_VETO_OVERRULED'),
      )
    })
  const isNewRequest = change.state === 'final' && sentences.length > 0
  return (
    <>
      {unread.length > 0 && (
        <Note tone="warning">{text.unreadAt(hospitalsOf(network, unread))}</Note>
      )}
      {isIncomplete && <IncompleteNote />}
      {overruled.map((sentence) => (
        <Card key={sentence} title={text.requestToMove} tone="warning">
          <p>{sentence}</p>
          <p>{overruleText.cannotVeto}</p>
        </Card>
      ))}
      {sentences.length > 0 && (
        <Card title={headingOf(props.families)} tone="warning">
          {sentences.map((sentence, at) => (
            <p key={at}>{sentence}</p>
          ))}
          {props.families.map(
            (each, at) => !each.error && <Nominees key={at} family={each.value} />,
          )}
          <p class="muted">{text.vetoHint}</p>
          <Button kind="danger" busy={change.isPending} onClick={veto}>
            {text.veto}
          </Button>
        </Card>
      )}
      <ChangeStatus change={change}>{!isNewRequest && text.vetoed}</ChangeStatus>
    </>
  )
}

type Claim = Extract<OwnNotice, { kind: 'search.claimed' }>

export function Claims(props: {
  readonly notices: readonly OwnNotice[]
  readonly onChange: () => void
}): JSX.Element {
  const network = useNetwork()
  const { patientAccounts } = useSession()
  const change = useChange()
  const open = props.notices.filter(
    (each): each is Claim => each.kind === 'search.claimed' && each.next === 'answer',
  )
  const send = ({ event, account }: Claim, answer: 'confirmed' | 'disputed'): Promise<boolean> =>
    change.run(async () => {
      const { client } = patientAccounts.find((each) => toHex(each.account.id) === toHex(account))!
      await answerClaim(client, { claim: event.claim, answer })
      props.onChange()
    })
  return (
    <>
      {open.map((claim) => (
        <Card key={claim.id} title={text.claim} tone="warning">
          <p>{text.claimed(network.institution(claim.event.claimant).name)}</p>
          <p class="muted">{text.claimHint}</p>
          <div class="actions">
            <Button busy={change.isPending} onClick={() => send(claim, 'confirmed')}>
              {text.confirm}
            </Button>
            <Button kind="danger" busy={change.isPending} onClick={() => send(claim, 'disputed')}>
              {text.dispute}
            </Button>
          </div>
        </Card>
      ))}
      <ChangeStatus change={change}>{text.answered}</ChangeStatus>
    </>
  )
}
