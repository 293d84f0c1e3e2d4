// A doctor's morning with three patients from two hospitals. The page records each of her actions.
import { grantConsentEverywhere } from '../../client/index.ts'
import { checkScreen, see } from '../helpers/clients/browser.ts'
import { press, unlockWithPasskey } from '../helpers/clients/portal-join.ts'
import { hitsOf, newDoctor, newPatient, recentChartsOf } from './find-steps.ts'
import { signInWithFile, untilIndexed } from './find-steps.ts'
import { labResult, letter, NEWS_MARK, newsCard, newsRows } from './news-steps.ts'
import { storeFor, whenSeen } from './news-steps.ts'
import { button, heading, shown, tab } from './records-page.ts'

const LONG = { timeout: 600_000 }
const IDLE_LOCK_MS = 600_000
const NOTE = 'Potassium is 6.8. ECG now, and stop the spironolactone.'

/** Runs in the page. It records each tap and key, and each text that is typed into a field. */
function recordActions() {
  window.actions = []
  const record = (event, action) =>
    addEventListener(event, (fired) => window.actions.push(action(fired)), { capture: true })
  record('pointerdown', () => 'tap')
  record('keydown', ({ key }) => key)
  record('input', () => 'type')
}

/** Runs `act`, and returns what the doctor did meanwhile. */
async function actionsOf(page, act) {
  await page.evaluate(() => window.actions.splice(0))
  await act()
  return page.evaluate(() => window.actions)
}

/** Waits for the new screen, because the old one outlasts the tap and may have the same box. */
async function tapMenu(page, name) {
  await page.getByRole('navigation').getByRole('link', { name }).click()
  await page.getByRole('heading', { name, level: 1 }).waitFor()
}

const field = (page, name) => page.getByLabel(name, { exact: true })

/** Whether each of the rows has the mark for news, by the first of `names` in it. */
async function marksOf(rows, names) {
  const texts = await rows.allInnerTexts()
  const nameIn = (text) => names.find((name) => text.includes(name)) ?? text
  return Object.fromEntries(texts.map((text) => [nameIn(text), text.includes(NEWS_MARK)]))
}

/** Lets the portal lock itself. Only the page's clock can jump, so it is then set right again. */
async function idleUntilLocked(page) {
  await page.clock.setSystemTime((await page.evaluate(() => Date.now())) + IDLE_LOCK_MS)
  await see(page, 'Welcome back')
  await page.clock.setSystemTime(Date.now())
}

/** `net` has at least two members. The doctor and her patients are new, so nobody else's state changes. */
export async function morningSteps(t, net, openDevice) {
  const folder = t.testdir()
  const add = (member, name, birthDate, number, condition) =>
    newPatient(net, folder, member, { name, birthDate, number, condition })
  const doctor = await newDoctor(net, 1, 'Dr Sandoval')
  const patients = await Promise.all([
    add(1, 'Greta Lund', '1948-06-19', 'M-201', 'Heart failure'),
    add(2, 'Omar Haddad', '1975-09-27', 'L-202', 'Asthma'),
    add(1, 'Pavel Sykora', '1989-12-15', 'M-203', 'Sprained ankle'),
  ])
  const [greta, omar, pavel] = patients
  const names = patients.map(({ name }) => name)
  const withHerAlone = { grantee: { account: doctor.id }, purposes: ['TREAT'], days: 2 }
  const holder = { name: omar.name, birthDate: omar.birthDate }
  await Promise.all([
    greta.share({ member: 1 }),
    grantConsentEverywhere(omar.client, omar.wallet, withHerAlone, { holder }),
    pavel.share({ member: 1 }),
  ])
  for (const patient of patients) await untilIndexed(net, patient)

  const page = await signInWithFile(net, openDevice, doctor, async (blank) => {
    await blank.clock.install()
    await blank.addInitScript(recordActions)
  })
  async function seeChartOf({ name, condition }) {
    await heading(page, name).waitFor()
    await see(page, condition)
  }
  async function recentMarks() {
    await tapMenu(page, 'Find a patient')
    await recentChartsOf(page).first().waitFor()
    return marksOf(recentChartsOf(page), names)
  }

  await t.test('she reaches each patient in two steps after typing', LONG, async (t) => {
    for (const [patient, typed, hospital] of [
      [greta, 'Greta Lund 19.6.1948', 'City Hospital'],
      [omar, 'Omar Haddad 27.9.1975', 'Lakeside Clinic'],
      [pavel, pavel.number, 'City Hospital'],
    ]) {
      await tapMenu(page, 'Find a patient')
      const actions = await actionsOf(page, async () => {
        await page.getByLabel('Name and date of birth, or any number').fill(typed)
        await page.keyboard.press('Enter')
        await whenSeen(page, () => hitsOf(page).filter({ hasText: hospital }).click())
        await seeChartOf(patient)
      })
      t.strictSame(actions, ['type', 'Enter', 'tap'], typed)
      t.equal(await newsCard(page).count(), 0, 'a first opening has no news')
    }
    t.strictSame(Object.values(await recentMarks()), [false, false, false])
  })

  await t.test('a critical result is marked, and the chart leads with it', LONG, async (t) => {
    const potassium = labResult({ name: 'Potassium', value: 6.8, flag: 'HH', hoursAgo: 2 })
    await storeFor(net, 2, omar.id, letter('Letter from the chest clinic'))
    await storeFor(net, 1, greta.id, potassium, labResult({ name: 'Urea', value: 5 }))
    // She has not left the list, which must learn of the results by itself.
    const row = recentChartsOf(page).filter({ hasText: greta.name })
    await row.getByText(NEWS_MARK).waitFor()
    t.strictSame(await marksOf(recentChartsOf(page), names), {
      [greta.name]: true,
      [omar.name]: true,
      [pavel.name]: false,
    })
    await checkScreen(t, page, 'morning-recent-marked')

    const actions = await actionsOf(page, async () => {
      await whenSeen(page, () => row.click())
      await seeChartOf(greta)
    })
    t.strictSame(actions, ['tap'])
    t.match(await newsRows(page), [/^Potassium 6\.8 mmol\/L.*Critical/, /^Urea 5/])
    const text = await shown(page)
    t.ok(text.indexOf('Potassium') < text.indexOf(greta.condition), 'the summary comes after it')
  })

  await t.test('she is locked out while writing, and goes on', LONG, async (t) => {
    const news = await newsRows(page)
    const addNote = () => page.getByRole('link', { name: 'Add a note' }).click()
    await addNote()
    await field(page, 'Title').fill('Ward round')
    await field(page, 'Text').fill(NOTE)
    await idleUntilLocked(page)
    t.notMatch(await page.locator('body').innerText(), /Lund|Potassium|Ward round/)

    const actions = await actionsOf(page, async () => {
      await unlockWithPasskey(page)
      await button(page, 'Save in the chart of Greta Lund').waitFor()
    })
    t.strictSame(actions, ['tap'], 'unlocking is all that it takes')
    t.equal(await field(page, 'Title').inputValue(), 'Ward round')
    t.equal(await field(page, 'Text').inputValue(), NOTE)

    // She looks at the result again before she saves.
    await whenSeen(page, () => page.getByRole('link', { name: 'Back' }).click())
    await seeChartOf(greta)
    t.strictSame(await newsRows(page), news, 'the lock has not used up the news')
    await addNote()
    await press(page, 'Save in the chart of Greta Lund')
    await see(page, 'The document is saved.')

    await page.getByRole('link', { name: 'Back' }).click()
    await whenSeen(page, () => press(page, 'Refresh'))
    await tab(page, 'Documents')
    await button(page, 'Ward round').last().click()
    await see(page, NOTE)
  })

  await t.test('her list leads to the news of the other hospital', LONG, async (t) => {
    await tapMenu(page, 'My patients')
    const row = button(page, omar.name)
    await row.getByText(NEWS_MARK).waitFor()
    const actions = await actionsOf(page, async () => {
      await row.click()
      await whenSeen(page, () => press(page, 'Open'))
      await seeChartOf(omar)
    })
    t.strictSame(actions, ['tap', 'tap'])
    t.match(await newsRows(page), [/^Letter from the chest clinic.*Lakeside Clinic/])
    t.strictSame(Object.values(await recentMarks()), [false, false, false], 'she has seen it all')
    t.strictSame(page.faults, [])
  })
  await page.context().close()
}
