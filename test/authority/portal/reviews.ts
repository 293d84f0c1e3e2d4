// The cases of the note on an emergency's review. Ben is the patient, so Ana's notices stay as they are.
import { compileDirective } from '../../../client/directives/choices.ts'
import * as stele from '../../../client/index.ts'
import * as api from '../../../main/sdk/portal.ts'
import { random, gatewayOf } from './common.ts'

const FORBIDDEN = { code: 'GATEWAY_FORBIDDEN' }

export async function* reviewNotes(scene) {
  const { t, callers, send, staff, office } = scene
  const { 'another patient': patient, auditor: reviewer, 'privacy officer': colleague } = callers
  const at = scene.at(1)
  const call = gatewayOf(scene, 1)
  const [clinician, linked, refused] = await Promise.all(
    ['physician', 'privacy-officer', 'privacy-officer'].map((role) => staff(1, role)),
  )
  const { id } = await send(clinician.client, 'emergency.declare', { subject: patient.id })
  const emergency = stele.toHex(id)
  const text = `Needed, ${random(8)}`
  const add = ({ client }, words = text) =>
    api.addReviewNote(client, at, { emergency: id, text: words })
  const read = ({ client }) => api.getReviewNote(client, at, id)

  await t.rejects(add(reviewer), FORBIDDEN, 'a note needs a review')
  await send(reviewer.client, 'emergency.review', { emergency: id, outcome: 'justified' })
  t.equal(await read(reviewer), null)
  await t.rejects(add(colleague), FORBIDDEN, "a colleague adds no note to another's review")
  for (const bad of [' \n', 'x'.repeat(api.REVIEW_NOTE_LENGTH_MAX + 1)])
    await t.rejects(add(reviewer, bad), { code: 'GATEWAY_BAD_REQUEST' })

  const note = yield call('review_addNote', { emergency, text }, { by: 'auditor' })
  yield call('review_note', { emergency }, { secret: [text, 'auditor privacy-officer'] })
  t.match(note, { text, author: stele.toHex(reviewer.id) })
  t.strictSame(await add(reviewer), note, 'a retry changes nothing')
  await t.rejects(add(reviewer, 'Another text'), { code: 'GATEWAY_REVIEW_NOTE_EXISTS' })
  for (const officer of [linked, refused]) t.strictSame(await read(officer), note)

  const refusal = { effect: 'deny', actors: [{ account: refused.id }] }
  await stele.setDirective(patient.client, compileDirective(refusal, undefined, Date.now()))
  await t.rejects(read(refused), FORBIDDEN, 'the patient has refused this officer')
  await send(office(1), 'identity.link', {
    account: clinician.id,
    other: linked.id,
    approval: null,
  })
  await t.rejects(read(linked), FORBIDDEN, "this officer's other account broke the glass")
  await scene.certify({ ...clinician, role: 'privacy-officer' })
  await t.rejects(read(clinician), FORBIDDEN, 'the clinician has become an officer')
  t.strictSame(await read(colleague), note)
}
