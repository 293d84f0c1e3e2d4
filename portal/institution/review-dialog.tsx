/**
 * Records an officer's outcome on the ledger, and then her note at the gateway. The outcome goes
 * first, because it may end an access. After a failure the dialog stays open with her text.
 */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex, type Client } from 'stele'
import { listEmergencies, reviewEmergency } from 'stele/emergency'
import { addReviewNote, causeOf, REVIEW_NOTE_LENGTH_MAX } from 'stele/portal'
import { text as common } from '../text/common.ts'
import { text } from '../text/staff/reviews.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import type { ReviewedEmergency } from './review-reads.tsx'
import { useStaff } from './use-staff.ts'

export type Outcome = keyof typeof text.outcomes

/** Records the outcome. It also succeeds if an earlier try went through and its answer was lost. */
async function recordOutcome(client: Client, id: Uint8Array, outcome: Outcome): Promise<void> {
  try {
    await reviewEmergency(client, { emergency: id, outcome })
  } catch (error) {
    if (causeOf(error) !== 'ALREADY_REVIEWED') throw error
    const { emergencies } = await listEmergencies(client)
    const reviews = emergencies.find((each) => toHex(each.id) === toHex(id))?.reviews ?? []
    const own = reviews.find(({ reviewer }) => toHex(reviewer) === toHex(client.signer().id))
    if (own?.outcome !== outcome) throw new UserError(text.alreadyReviewed)
  }
}

function explainNoteRefusal(error: unknown): never {
  if (causeOf(error) === 'GATEWAY_FORBIDDEN') throw new UserError(text.noteClosed)
  if (causeOf(error) === 'GATEWAY_REVIEW_NOTE_EXISTS') throw new UserError(text.noteExists)
  throw error
}

export function ReviewDialog(props: {
  readonly emergency: ReviewedEmergency
  /** Undefined if the outcome was recorded earlier, and only the note is missing. */
  readonly outcome?: Outcome
  /** Gets undefined if this dialog is not known to have recorded anything. */
  readonly onClose: (result: keyof typeof text.results | undefined) => void
}): JSX.Element {
  const { emergency, outcome, onClose } = props
  const { client, at } = useStaff()
  const [typed, setTyped] = useState('')
  const [hasRecorded, setRecorded] = useState(false)
  const change = useChange()
  const needsOutcome = outcome !== undefined && !hasRecorded
  const save = (): Promise<boolean> =>
    change.run(async () => {
      if (needsOutcome) {
        await recordOutcome(client, emergency.id, outcome)
        setRecorded(true)
      }
      const note = { emergency: emergency.id, text: typed.trim() }
      if (note.text === '') return onClose(outcome && 'recorded')
      await addReviewNote(client, at, note).catch(explainNoteRefusal)
      onClose('recordedWithNote')
    })
  function cancel(event?: Event): void {
    // While it saves, it stays open so that a failure can show. Browsers obey a second Escape anyway.
    if (change.isPending && event?.cancelable) event.preventDefault()
    else onClose(hasRecorded ? 'noteMissing' : undefined)
  }
  return (
    <Dialog title={needsOutcome ? text.ask[outcome] : text.addNote} onClose={cancel}>
      <p class="row-title">{emergency.clinicianName}</p>
      {needsOutcome && <p>{text.effect[outcome]}</p>}
      {hasRecorded && !change.isPending && <Note tone="warning">{text.noteNotSaved}</Note>}
      <Form onSubmit={save}>
        <Field
          type="multiline"
          label={needsOutcome ? text.noteOptional : text.note}
          hint={text.noteHint}
          value={typed}
          onInput={setTyped}
          maxLength={REVIEW_NOTE_LENGTH_MAX}
          required={!needsOutcome}
        />
        <ChangeStatus change={change} />
        <div class="actions">
          <Button kind="primary" busy={change.isPending} submit>
            {needsOutcome ? text.record : text.saveNote}
          </Button>
          <Button busy={change.isPending} onClick={cancel}>
            {hasRecorded ? text.withoutNote : common.cancel}
          </Button>
        </div>
      </Form>
    </Dialog>
  )
}
