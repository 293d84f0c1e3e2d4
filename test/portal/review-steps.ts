// The officers of both hospitals review Dr Rao's break-glass: what was read, the outcome and the note.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { listEmergencies, reviewEmergency } from '../../client/emergency/index.ts'
import { getReviewNote } from '../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, see, signInAs } from '../helpers/clients/browser.ts'
import { press } from '../helpers/clients/portal-join.ts'

const NOTE = '<b>Confirmed</b> with the ward sister.\nNobody could ask the patient.'
const ADD_NOTE = '**/api/review_addNote'
const cardOf = (page, name) =>
  page.locator('section').filter({ has: page.getByRole('heading', { name }) })
const entryCounts = async (page) =>
  (await page.getByText(/^Entries: /).innerText()).match(/\d+/g).map(Number)

/** The trail opens with this emergency's requests alone, and Back leads to the review. */
export async function followToReads(t, officer) {
  await press(cardOf(officer, 'Emergency access to review'), 'See what was read')
  await see(officer, /only the requests of one emergency: Dr Rao/)
  const [shown, all] = await entryCounts(officer)
  t.ok(shown > 0 && shown < all, `${shown} of ${all} entries`)
  const rows = officer.getByRole('main').getByRole('listitem')
  t.match(await rows.allInnerTexts(), { length: 1, 0: /Rao/ })
  await checkScreen(t, officer, 'review-reads')

  await rows.getByRole('button').click()
  await see(officer, 'Records that were opened')
  t.equal(await officer.getByRole('button', { name: 'Show each record' }).count(), 0)
  t.notMatch(await officer.getByRole('main').innerText(), /penicillin/i, 'no title of a record')
  await press(officer, 'Back')
  await press(officer, 'Show the whole trail')
  await see(officer, `Entries: ${all} of ${all}`)
  await see(officer, /Weber.+looked at this list/)
  await press(officer, 'Back')
}

/** The note first fails to arrive, and then its answer is lost. Her text stays, and is stored once. */
export async function reviewWithNote(t, officer) {
  const dialog = officer.getByRole('dialog')
  await press(officer, 'Justified')
  await dialog.getByLabel('Note (optional)').fill(NOTE)
  await checkScreen(t, officer, 'review-dialog')
  await officer.route(ADD_NOTE, (route) => route.abort(), { times: 1 })
  await press(officer, 'Record the review')
  await see(dialog, 'Your outcome is recorded, but your note is not saved yet.')
  t.equal(await dialog.getByLabel('Note').inputValue(), NOTE)
  await checkScreen(t, officer, 'review-note-failed')

  const loseAnswer = (route) => route.fetch().then(() => route.abort())
  await officer.route(ADD_NOTE, loseAnswer, { times: 1 })
  await Promise.all([officer.waitForEvent('requestfailed'), press(officer, 'Save the note')])
  await see(dialog, 'We cannot reach the service.')
  await press(officer, 'Save the note')
  await see(officer, 'Your review is recorded, with your note.')

  const past = cardOf(officer, 'Past reviews')
  t.equal(await past.getByText('<b>Confirmed</b>').innerText(), NOTE, 'the note stays text')
  t.equal(
    await past.getByText(/^Jo Weber.* · .*\d/).count(),
    2,
    'the review and its note are signed',
  )
  await checkScreen(t, officer, 'reviews-past')
  const withNote = officer.sent.filter((line) => line.includes('ward sister'))
  t.ok(withNote.length > 0 && withNote.every((line) => line.includes('/api/review_addNote')))
}

/** Dr Rao's own hospital does not keep the chart. Its officer adds a note after the outcome. */
export async function reviewElsewhere(t, { net, openDevice }) {
  const [city, lakeside] = [1, 2].map((member) => ({ member, portal: net.gateway(member).portal }))
  const [moreau, rao] = await Promise.all(['moreau', 'rao'].map(net.person))
  const { id } = (await listEmergencies(rao.client)).emergencies.at(-1)
  const officer = await openDevice(lakeside.portal, DESKTOP)
  await signInAs(officer, 'Ren Moreau', '/reviews')
  await press(officer, 'See what was read')
  await see(officer, /City Hospital keeps this chart.+Ask a privacy officer of City Hospital/)
  await checkScreen(t, officer, 'review-reads-elsewhere')
  await press(officer, 'Back')

  await press(officer, 'Justified')
  // This stands for an earlier try that went through, although its answer was lost.
  await reviewEmergency(moreau.client, { emergency: id, outcome: 'justified' })
  await press(officer, 'Record the review')
  await see(officer, 'Your review is recorded. It is final.')
  await press(officer, 'Add a note')
  await officer.getByRole('dialog').getByLabel('Note').fill('Dr Rao was on call.')
  await press(officer, 'Save the note')
  await see(cardOf(officer, 'Past reviews'), 'Dr Rao was on call.')
  t.notMatch(await officer.getByRole('main').innerText(), 'ward sister')
  await officer.context().close()

  await t.rejects(getReviewNote(moreau.client, city, id), { code: 'GATEWAY_FORBIDDEN' })
  await t.rejects(getReviewNote(rao.client, lakeside, id), { code: 'GATEWAY_FORBIDDEN' })
  const log = readFileSync(join(net.folderOf(1), 'gateway.log'), 'utf8')
  t.match(log, 'review_addNote')
  t.notMatch(log, 'ward sister')
}
