/**
 * Keeps the notes with which this institution's privacy officers explain their reviews of
 * break-glass. A note is free text about a patient, so it stays off the ledger (ADR 0221).
 */
import { Type } from 'typebox'
import { REVIEW_NOTE_LENGTH_MAX, type ReviewNote } from '../../../client/portal/emergency-notes.ts'
import { mayReview } from '../../../contracts/emergency/reviewers.ts'
import { emergencies } from '../../../contracts/emergency/tables.ts'
import { refusalsOf } from '../../../contracts/guardians/oversight.ts'
import { accountsOfPerson } from '../../../contracts/identity/persons.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { Emergency } from '../../../primitives/calls/emergency.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { forbidden, Refusal } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import type { Store } from '../../core/store.ts'
import { readLedger } from '../representatives/ledger.ts'

/** Ten years, with their leap days. */
const KEPT_MS = 3653 * DAY_MS

interface StoredNote {
  readonly patient: string
  readonly note: ReviewNote
}

const expiresAt = ({ note }: StoredNote): number => note.timeMs + KEPT_MS

/** An institution reviews an emergency once, so the key is the emergency's id. */
const noteStore = (context: GatewayContext): Promise<Store<StoredNote>> =>
  context.store('review-notes', { patientsOf: ({ patient }) => [patient], expiresAt })

const toRead = Type.Object({ emergency: hex32 }, CLOSED)
const toAdd = Type.Object(
  { emergency: hex32, text: Type.String({ pattern: '\\S', maxLength: REVIEW_NOTE_LENGTH_MAX }) },
  CLOSED,
)

export function serveReviewNotes(api: PortalApi, context: GatewayContext): void {
  context.keepSwept(noteStore(context))

  api.signed('review_note', toRead, async ({ emergency }, signer) => {
    await requireReviewer(context, signer, emergency)
    return { note: (await findNote(context, emergency)) ?? null }
  })

  api.signed('review_addNote', toAdd, async ({ emergency, text }, signer) => {
    const { subject, reviews } = await requireReviewer(context, signer, emergency)
    if (!reviews.some(({ reviewer }) => equalBytes(reviewer, signer.account)))
      throw forbidden('only the officer who has recorded the review may add its note')
    const store = await noteStore(context)
    return store.exclusive(emergency, async () => {
      const earlier = await findNote(context, emergency)
      // The same text again is a retry after a lost answer.
      if (earlier?.text === text) return earlier
      if (earlier !== undefined) {
        const message = 'this review has a note already, which cannot be changed'
        throw new Refusal(409, 'GATEWAY_REVIEW_NOTE_EXISTS', message)
      }
      const note = { text, author: toHex(signer.account), timeMs: Date.now() }
      await store.put(emergency, { patient: toHex(subject), note })
      return note
    })
  })
}

async function findNote(
  context: GatewayContext,
  emergency: string,
): Promise<ReviewNote | undefined> {
  const stored = await (await noteStore(context)).get(emergency)
  return stored !== undefined && Date.now() < expiresAt(stored) ? stored.note : undefined
}

/**
 * Returns the emergency if the signer is an officer here who may review it now, and whom the patient
 * has not refused. Every other case gets the same error, so that it tells nothing about the patient.
 */
async function requireReviewer(
  context: GatewayContext,
  signer: Signer,
  emergency: string,
): Promise<Emergency> {
  const denied = forbidden(
    "only this institution's officers who may review that emergency may do that",
  )
  if (signer.member !== context.institution.member) throw denied
  const found = await readLedger(context, (sources) => {
    const { reader, timeMs } = sources
    const row = reader.get(emergencies, fromHex(emergency))
    if (row === undefined || !mayReview(reader, row, signer, timeMs)) return undefined
    const ownAccounts = accountsOfPerson(sources, signer.account)
    const isClinician = ownAccounts.some((each) => equalBytes(each, row.clinician))
    const isRefused = refusalsOf(sources, row.subject).names(signer.account)
    return isClinician || isRefused ? undefined : row
  })
  if (found === undefined) throw denied
  const isBeingErased = (await closedAmong(context, [toHex(found.subject)])).size > 0
  if (isBeingErased) throw denied
  return found
}
