/** The last step of a choice on paper: prints the form, and records it once she has signed. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  draftPaperChoice,
  findPaperPeople,
  needsSecondOfficer,
  recordPaperChoice,
} from 'stele/portal'
import type { DeskPatient, PaperDraft, PaperWish } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { explainWith, useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/paper-staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Form } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { explainOvertaken, PaperForm } from './form.tsx'

export interface StepProps {
  readonly patient: DeskPatient
  /** Returns to the patient's page. */
  readonly close: () => void
}

export function Sign(
  props: StepProps & { readonly wish: PaperWish; readonly back: () => void },
): JSX.Element {
  const { patient, wish, back, close } = props
  const { client, at } = useStaff()
  const { name } = useSession()
  const [isSigned, setSigned] = useState(false)
  const change = useChange()
  const drafted = useLoad(async () => {
    const draft = await draftPaperChoice(client, at, patient.account, wish).catch(
      explainWith(text.reason),
    )
    return { draft, people: await findPaperPeople(client, [...draft.adds, ...draft.ends]) }
  }, [wish])
  async function record(draft: PaperDraft): Promise<void> {
    if (!isSigned) throw new UserError(text.notSigned)
    await recordPaperChoice(client, draft).catch(explainOvertaken)
  }
  const isDone = change.state === 'final'
  return (
    <Page title={text.sign} back={isDone ? close : back}>
      <Loaded load={drafted}>
        {({ draft, people }) => (
          <>
            <PaperForm effect={draft} people={people} patient={patient} witness={name} />
            <Button icon="print" onClick={() => print()}>
              {text.print}
            </Button>
            <div class="no-print">
              <Form onSubmit={() => (isDone ? close() : change.run(() => record(draft)))}>
                {!isDone && (
                  <Check
                    label={text.signed}
                    hint={text.keepForm}
                    checked={isSigned}
                    onChange={setSigned}
                  />
                )}
                <ChangeStatus change={change}>
                  {needsSecondOfficer(draft.kind) ? text.proposed : text.recorded}
                </ChangeStatus>
                <Button kind="primary" submit busy={change.isPending}>
                  {isDone ? text.done : text.record}
                </Button>
              </Form>
            </div>
          </>
        )}
      </Loaded>
    </Page>
  )
}
