// A study and a weekly count through the portal: a researcher, a steward and a patient.
import { parse } from 'csv-parse/sync'
import { addVolunteers, volunteersOf } from '../../../add-ons/studies/cli/volunteers.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { approveElsewhere } from './approve-elsewhere.ts'
import { downloaded } from './downloaded.ts'
import { fitModel, requestModel } from './model-steps.ts'

const VOLUNTEERS = 4
const SITES = ['City Hospital', 'Lakeside Clinic', 'St Brigid Hospital']
const TITLE = 'Blood sugar <b>by age</b>'
const SERIES = 'Flu by week'

const SNOMED = 'http://snomed.info/sct'
/** The second code has a wrong check digit. */
const VALUE_SET = {
  resourceType: 'ValueSet',
  compose: { include: [{ system: SNOMED, concept: [{ code: '6142004' }, { code: '6142005' }] }] },
}

const button = (page, name) => page.getByRole('button', { name, exact: true })
const tick = (page, name) => page.getByRole('checkbox', { name }).click()

const group = (page, name) => page.getByRole('group', { name, exact: true })

/** Days from the last HbA1c to influenza, without the patients who have died. */
async function buildSurvival(t, page) {
  const upload = (name, content) =>
    page
      .getByLabel('Add a code set')
      .setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from(content) })
  await upload('flu.csv', 'code\n6142004')
  await see(page, 'The file has no column for the code system')
  await upload('flu.json', JSON.stringify(VALUE_SET))
  await see(page, '6142005 cannot exist')

  await tick(page, /Count days from an index event/)
  const index = group(page, 'Index event')
  await index.getByLabel('Kind of event').selectOption('Medicine taken')
  await index.getByLabel('Medicine by name').selectOption({ index: 1 })
  await see(page, 'finds the ingredient')
  await index.getByLabel('Kind of event').selectOption('Result')
  await index.getByLabel('Which one').selectOption('The last')
  await index.getByLabel('Test by name').selectOption('HbA1c (Long-term blood sugar)')

  await button(page, 'Add an exclusion').click()
  await group(page, 'Exclusion 1').getByLabel('Kind of event').selectOption('Any of (or)')
  await button(page, 'Add to the group: Exclusion 1').click()
  const death = group(page, 'Exclusion 1.1')
  await death.getByLabel('Kind of event').selectOption('Death')
  await death.getByLabel('To day').fill('soon')

  await checkScreen(t, page, 'study-patients')
  await button(page, 'Next').click()
  await page.locator('[role=alert]:focus', { hasText: 'Exclusion 1.1: window.to' }).waitFor()
  await death.getByLabel('To day').fill('0')
  await button(page, 'Next').click()
  await tick(page, 'HbA1c')
  await button(page, 'Add a column').click()
  const column = group(page, 'Column 1')
  await column.getByLabel('Name').fill('flu')
  await column.getByLabel('Holds').selectOption('Days to an event')
  await column.getByLabel('Code set').selectOption('flu')
  await column.getByLabel('To day').fill('84')
  await column.getByLabel('Step in days').fill('7')

  await button(page, 'Back to Patients').click()
  await death.getByLabel('To day').fill('soon')
  await button(page, 'Count the cohort').click()
  await see(page, 'Exclusion 1.1: window.to must be')
  await death.getByLabel('To day').fill('0')
  await button(page, 'Count the cohort').click()
  await see(page, 'Patients in the cohort:')
  t.match(await group(page, 'Patients removed').innerText(), /index event[^]+without \(death/)
}

export async function studySteps(t, net, openDevice) {
  const open = async (member, name, path) => {
    const page = await openDevice(net.gateway(member).portal, DESKTOP)
    await signInAs(page, name, path)
    return page
  }
  const [ben] = await Promise.all([
    open(1, 'Ben Okafor', '/research'),
    addVolunteers(net.network.directory, VOLUNTEERS),
  ])
  await tick(ben, /Use my data in studies/)
  await ben.getByRole('checkbox', { name: /Use my data in studies/, checked: true }).waitFor()
  for (const checked of [true, false]) {
    const name = /Let studies use my sensitive records too/
    await tick(ben, name)
    await ben.getByRole('checkbox', { name, checked }).waitFor()
  }

  const researcher = await open(4, 'Prof Lindqvist', '/catalogue')
  await see(researcher, 'Systolic blood pressure')
  await checkScreen(t, researcher, 'catalogue')
  await goTo(researcher, '/studies')
  await requestModel(t, researcher)
  const begin = async (title) => {
    await researcher.getByLabel('Title').fill(title)
    await researcher.getByLabel('Description for patients').fill('We want to learn who needs help.')
    for (const site of SITES) await tick(researcher, site)
    await button(researcher, 'Next').click()
  }
  await button(researcher, 'New study').click()
  await begin(TITLE)
  await buildSurvival(t, researcher)
  await button(researcher, '4. Privacy').click()
  await researcher.getByLabel('Smallest group').fill('1')
  await button(researcher, 'Next').click()
  await see(researcher, /Privacy.k must be >= 2/)
  await checkScreen(t, researcher, 'study-request')
  await researcher.getByLabel('Smallest group').fill('5')
  await button(researcher, 'Next').click()
  await button(researcher, 'Send to the institutions').click()
  await see(researcher, 'Has not decided')
  await button(researcher, 'Back').click()

  await button(researcher, 'New study').click()
  await researcher.getByRole('radio', { name: 'A weekly count' }).click()
  await begin(SERIES)
  for (const name of ['Influenza', 'COVID-19']) await tick(researcher, name)
  await button(researcher, '4. Privacy').click()
  await researcher.getByLabel('Smallest group').fill('2')
  await researcher.getByLabel('First day').fill('2026-01-05')
  await researcher.getByLabel('Number of weeks').fill('2')
  await researcher.getByLabel('Privacy cost').fill('50')
  await button(researcher, 'Next').click()
  await button(researcher, 'Send to the institutions').click()
  await see(researcher, 'Has not decided')

  const steward = await open(1, 'Jo Weber', '/study-approvals')
  for (const title of [TITLE, SERIES]) {
    await steward.getByRole('button', { name: title }).click()
    await see(steward, 'Risk before')
    if (title === TITLE) {
      t.match(await steward.locator('main').innerText(), /Patients who consent\s+5\b/)
      await see(steward, 'a record of death, until the day of the index event')
      await steward.getByText('Codes of flu (2)').click()
      await see(steward, `${SNOMED} 6142004: Influenza`)
      await checkScreen(t, steward, 'study-review')
    }
    await button(steward, 'Approve').click()
    await see(steward, 'Your decision is saved')
    await button(steward, 'Back').click()
    await approveElsewhere(net, title)
  }

  await see(researcher, 'is spent after 2 weekly counts')
  t.equal(await researcher.locator('.chart-margin').count(), 2, 'each line has its error band')
  t.match(
    await researcher.getByRole('table').innerText(),
    /5 Jan 2026\s+3\s+Below 2\s+12 Jan 2026\s+6\s+3/,
  )
  await checkScreen(t, researcher, 'study-series')
  await button(researcher, 'Back').click()
  await researcher.getByRole('button', { name: TITLE }).click()
  const rowsOf = async (table) =>
    parse(await downloaded(researcher, `CSV: Table ${table}`), { columns: true })
  t.equal((await rowsOf(1)).length, 3 * VOLUNTEERS + 1)
  t.match(await downloaded(researcher, 'Report: Table 1'), 'Blood sugar &#60;b&#62;by age')
  await see(researcher, 'The sites do not link patients')
  await researcher.getByText('Show as a table').click()
  // From 3 November, three volunteers have influenza on day 64, and three each on days 71 and 75.
  t.match(
    await group(researcher, 'Survival curve').innerText(),
    /All patients\s+70\s+12\s+3\s+3\s+75.0 %\s+All patients\s+77\s+6\s+6\s+0\s+0.0 %/,
  )
  await researcher.getByLabel('Split by').selectOption({ index: 1 })
  await researcher.locator('.survival .chart-key').nth(1).waitFor()
  await checkScreen(t, researcher, 'study-results')

  await goTo(ben, '/more')
  await see(ben, 'Erase')
  await goTo(ben, '/research')
  await see(ben, 'Your data was used on')
  await button(ben, `Leave me out: ${TITLE}`).click()
  await see(ben, 'You opted out')
  await ben.getByText('Which records it uses').first().click()
  await see(ben, 'Everyone who consents')
  await checkScreen(t, ben, 'research')

  await button(researcher, 'Request a new table').click()
  const rows = await rowsOf(2)
  const values = (list) => list.map(({ hba1c }) => Number(hba1c)).sort((a, b) => a - b)
  t.strictSame(
    values(rows),
    values(volunteersOf(VOLUNTEERS)),
    'the next table has only the volunteers',
  )
  const classes = Map.groupBy(rows, ({ age, sex }) => `${age} ${sex}`)
  t.ok(
    [...classes.values()].every(({ length }) => length >= 5),
    'and is 5-anonymous',
  )
  await fitModel(t, net, researcher, steward)
  await handOn(ben, researcher, steward)
}
