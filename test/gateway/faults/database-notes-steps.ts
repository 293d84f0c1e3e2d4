// What one gateway stores in PostgreSQL about a review, the next one serves.
import { reviewEmergency } from '../../../client/emergency/index.ts'
import { sendAndWait } from '../../../client/index.ts'
import { addReviewNote, getReviewNote } from '../../../main/sdk/portal.ts'
import { enrolPhysician } from '../../helpers/scenes/physician.ts'

/** PostgreSQL's text type would refuse the first of these characters. */
const NOTE = "\0'); -- Confirmed with the ward sister, in Zürich."

/** Adds a note at one gateway. Returns the check for the gateway that takes over. */
export async function addNoteAt(t, { net, postgres, subject }, at) {
  const [doctor, officer] = await Promise.all([
    enrolPhysician(net, 1),
    enrolPhysician(net, 1, 'privacy-officer'),
  ])
  const declaration = { contract: 'emergency', call: 'declare', args: { subject } }
  const { id: emergency } = await sendAndWait(doctor.client, declaration)
  await reviewEmergency(officer.client, { emergency, outcome: 'justified' })
  const add = (portal, text) => addReviewNote(officer.client, portal, { emergency, text })
  const note = await add(at, NOTE)
  const rows = await postgres.sql(
    "SELECT bytes FROM stele_rows WHERE path LIKE 'review-notes/files/%'",
  )
  t.equal(rows.length, 1, 'the note is in the database')
  t.notOk(rows[0].bytes.includes('ward sister'), 'and is encrypted there')

  return async (next) => {
    t.strictSame(await getReviewNote(officer.client, next, emergency), { ...note, text: NOTE })
    await t.rejects(add(next, 'Another text'), { code: 'GATEWAY_REVIEW_NOTE_EXISTS' })
  }
}
