/** The card of the staff's patient page that lists and changes her choices on paper. */
import type { JSX } from 'preact'
import {
  findPaperPeople,
  introducePaperPatient,
  listPaperChoices,
  listRepresentatives,
} from 'stele/portal'
import type { PaperInForce, Sharing } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import type { CardProps } from '../desk/card.ts'
import { explainWith, useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/paper-staff.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { PrintedCard } from './emergency-card.tsx'
import { ConsentSteps, EmergencySteps, RefusalSteps } from './questions.tsx'
import { Sign } from './sign.tsx'
import { WaitingChoice } from './waiting.tsx'
import { termsWords } from './words.ts'

export const PaperCard = (props: CardProps): JSX.Element | null =>
  props.patient.hasJoined ? null : <Choices {...props} />

function Choices(props: CardProps): JSX.Element {
  const { patient, open, close } = props
  const { client, at } = useStaff()
  const listed = useLoad(async () => {
    const choices = await listPaperChoices(client, at, patient.account).catch(
      explainWith(text.reason),
    )
    const helpers = await Promise.all(
      patient.accounts.map(({ account }) => listRepresentatives(client, at, account)),
    )
    const isRepresented = helpers.flat().some(({ state }) => state === 'acting')
    return { ...choices, isRepresented, people: await findPaperPeople(client, choices.inForce) }
  }, [patient.account])
  // Her name is sent again, in case it has changed or the approver's browser closed too early.
  const isSharing = listed.value?.inForce.some(({ status }) => status === 'sharing')
  const naming = useLoad(async () => {
    if (isSharing) await introducePaperPatient(client, at, patient.account)
  }, [patient.account, isSharing])
  const allowCopy = (): void =>
    open(<Sign {...props} wish={{ to: 'allowCopy', member: at.member }} back={close} />)
  return (
    <>
      <Card title={text.title} lead={text.lead}>
        <Loaded load={listed}>
          {({ inForce, opensCurrent, isRepresented, people }) => (
            <>
              {inForce.length === 0 && <p>{text.none}</p>}
              {inForce.map((each) => (
                <InForce key={each.consents[0]} {...props} choice={each} people={people} />
              ))}
              {naming.error !== undefined && <Note tone="warning">{text.nameMissing}</Note>}
              <p class="muted">{text.current(opensCurrent)}</p>
              {isRepresented && <Note>{text.represented}</Note>}
              <div class="actions">
                {!isRepresented && (
                  <Button onClick={() => open(<ConsentSteps {...props} />)}>{text.share}</Button>
                )}
                <Button onClick={() => open(<RefusalSteps {...props} />)}>{text.refuse}</Button>
                <Button onClick={() => open(<EmergencySteps {...props} />)}>
                  {text.emergency}
                </Button>
                {!isRepresented && <Button onClick={allowCopy}>{text.allowCopy}</Button>}
                <Button icon="print" onClick={() => open(<PrintedCard {...props} />)}>
                  {text.card}
                </Button>
              </div>
            </>
          )}
        </Loaded>
      </Card>
      {listed.value?.waiting.map((each) => (
        <WaitingChoice key={each.id} proposal={each} onDone={listed.reload} />
      ))}
    </>
  )
}

function InForce(
  props: CardProps & { readonly choice: PaperInForce; readonly people: Sharing['people'] },
): JSX.Element {
  const { choice, people, open, close } = props
  const { institution } = useNetwork()
  const { status, consents } = choice
  const words = termsWords(choice, { people, institution })
  const end = (): void => open(<Sign {...props} wish={{ to: 'end', consents }} back={close} />)
  return (
    <div class="stack tight">
      <p class="row-title">{text.status[status]}</p>
      <p>{words}</p>
      <div class="actions">
        <Button kind="danger" label={`${text.end[status]}: ${words}`} onClick={end}>
          {text.end[status]}
        </Button>
      </div>
    </div>
  )
}
