/** A patient consents to research, sees which studies used their data, and opts out of one. */
import type { JSX } from 'preact'
import {
  listPatientStudies,
  researchConsentAt,
  setEarlyStudyOptOut,
  setResearchConsent,
  setStudyOptOut,
} from 'stele/portal'
import type { PatientStudy, Study } from 'stele/portal'
import { useNetwork, useSession, type OwnAccount } from '../../../portal/app/session.ts'
import { EverywhereStatus, useEverywhere } from '../../../portal/sharing/everywhere.tsx'
import { usePlaces, useSharer } from '../../../portal/sharing/sharer.ts'
import { text } from '../../../portal/text/add-ons/research.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Check } from '../../../portal/ui/form.tsx'
import { formatDate, joinWords } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty } from '../../../portal/ui/states.tsx'
import { Disclosure, Selection } from './terms.tsx'

const DAYS_SHOWN = 3

type Copy = PatientStudy & { readonly at: OwnAccount }

export default function Research(): JSX.Element {
  return (
    <Page title={text.title} lead={text.lead}>
      <Card title={text.choices}>
        <Consent purpose="HRESCH" />
        <Consent purpose="PUBHLTH" />
        <p class="muted">{text.small}</p>
      </Card>
      <Studies />
    </Page>
  )
}

function Consent({ purpose }: Pick<Study, 'purpose'>): JSX.Element {
  const sharer = useSharer()
  const places = usePlaces()
  const everywhere = useEverywhere()
  const membersOf = (sensitive: boolean): Promise<number[]> =>
    researchConsentAt(sharer, purpose, { sensitive })
  const load = useLoad(() => Promise.all([membersOf(false), membersOf(true)]), [sharer])

  function choice(members: readonly number[], sensitive: boolean): JSX.Element {
    const [label, hint] = (sensitive ? text.sensitive : text.purposes)[purpose] as [string, string]
    const set = (isOn: boolean): Promise<void> =>
      everywhere
        .run(() => setResearchConsent(sharer, purpose, isOn, { sensitive }))
        .then(load.reload)
    return (
      <>
        <Check label={label} hint={hint} checked={members.length > 0} onChange={set} />
        {members.length > 0 && members.length < sharer.relations.length && (
          <p class="muted">{text.onlyAt(places(members))}</p>
        )}
      </>
    )
  }
  return (
    <Loaded load={load}>
      {([ordinary, extended]) => (
        <>
          {choice(ordinary, false)}
          {ordinary.length > 0 && choice(extended, true)}
          <EverywhereStatus of={everywhere}>{text.saved}</EverywhereStatus>
        </>
      )}
    </Loaded>
  )
}

function Studies(): JSX.Element {
  const { institution } = useNetwork()
  const places = usePlaces()
  const accounts = useSession().patientAccounts
  const load = useLoad(async () => {
    const asked = accounts.filter(({ member }) => institution(member).portal !== undefined)
    const results = await Promise.allSettled(
      asked.map(async (at) =>
        (await listPatientStudies(at.client, institution(at.member))).map((each): Copy => ({
          ...each,
          at,
        })),
      ),
    )
    const copies = results.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
    const ids = [...new Set(copies.map(({ id }) => id))]
    return {
      studies: ids.map((id) => copies.filter((each) => each.id === id)),
      unread: asked.filter((_, i) => results[i]!.status === 'rejected').map(({ member }) => member),
    }
  }, [accounts])
  return (
    <Card title={text.studies}>
      <Loaded load={load}>
        {({ studies, unread }) => (
          <>
            {unread.length > 0 && <Note tone="warning">{text.unread(places(unread))}</Note>}
            {studies.length + unread.length === 0 && <Empty icon="flask" title={text.none} />}
            <List>
              {studies.map((copies) => (
                <StudyRow key={copies[0]!.id} copies={copies} onChanged={load.reload} />
              ))}
            </List>
          </>
        )}
      </Loaded>
    </Card>
  )
}

function usesText(times: readonly number[]): string {
  const days = [...new Set(times.map(formatDate))]
  if (days.length === 0) return text.notUsed
  return days.length > DAYS_SHOWN
    ? text.usedOften(times.length, days.at(-1)!)
    : text.used(joinWords(days))
}

/** `copies` are one study at each of the patient's hospitals. */
function StudyRow({
  copies,
  onChanged,
}: {
  readonly copies: readonly Copy[]
  readonly onChanged: () => void
}): JSX.Element {
  const network = useNetwork()
  const accounts = useSession().patientAccounts
  const change = useChange()
  const { id, study, researcher, institution } = copies[0]!
  const times = [...new Set(copies.flatMap(({ usedMs }) => usedMs))].toSorted((a, b) => a - b)
  const isOut = copies.every(({ optedOut }) => optedOut)
  const action = isOut ? text.optIn : text.optOut
  const toggle = async (): Promise<void> => {
    for (const { at } of copies)
      await setStudyOptOut(at.client, network.institution(at.member), { study: id, optOut: !isOut })
    const unlisted = accounts
      .filter(({ member }) => copies.every(({ at }) => at.member !== member))
      .map(({ client, member }) => ({ client, at: network.institution(member) }))
    await setEarlyStudyOptOut(unlisted, { id, study }, !isOut)
  }
  const badge = isOut ? (
    <Badge tone="warning">{text.outBadge}</Badge>
  ) : (
    times.length > 0 && <Badge tone="good">{text.usedBadge}</Badge>
  )
  return (
    <Row icon="flask" title={study.title} detail={text.by(researcher, institution)} aside={badge}>
      <p>{study.description}</p>
      <Disclosure summary={text.terms}>{() => <Selection study={study} />}</Disclosure>
      {study.reward && <p>{text.reward}</p>}
      <p>{usesText(times)}</p>
      <ChangeStatus change={change}>{text.saved}</ChangeStatus>
      <div class="actions">
        <Button
          label={text.about(action, study.title)}
          busy={change.isPending}
          onClick={() => change.run(toggle).then(onChanged)}
        >
          {action}
        </Button>
      </div>
    </Row>
  )
}
