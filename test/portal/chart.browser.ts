// The chart's heading, summary and tabs in Chromium, with no network.
import t from 'tap'
import { checkScreen, PHONE, see } from '../helpers/browser.ts'
import { entriesOf, order, SAMPLE } from './chart/sample.ts'
import { openViewer } from './chart/viewer-page.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const { page, show } = await openViewer(t)
const press = (name) => page.getByRole('button', { name }).first().click()
const textOf = async (selector) =>
  (await page.locator(selector).innerText()).replaceAll(/\s+/g, ' ')
const panel = (title) => textOf(`section:has(h2:text-is("${title}"))`)

t.test('two hospitals give one summary, whose lines lead to their sources', LONG, async (t) => {
  await show(SAMPLE)
  t.match(
    await textOf('.patient'),
    /Edith May Marsh \d+ years · female.*C-20417, L-883 Allergies: Penicillin, Latex$/,
  )
  t.match(await panel('Conflicts'), /No known allergy.*Lakeside.*Penicillin/)
  t.match(await textOf('.summary'), /Glucose < 30 mg\/dL.*Below the range range 70 to 140/)
  await checkScreen(t, page, 'chart-summary')
  await press('Ramipril')
  t.match(await panel('Medicines'), /12 Aug 2026 · Lakeside Clinic.*3 Feb 2026 · City Hospital/)
  await checkScreen(t, page, 'chart-sources')
  await page.goBack()
  await page.locator('button:focus', { hasText: 'Ramipril' }).waitFor()
})

t.test(
  'results are converted, bounds are marked, and visits hold their records',
  LONG,
  async (t) => {
    await press(/^Results$/)
    await see(page, '13.1 g/dL')
    await page.getByLabel('Which result').selectOption({ label: 'Glucose (mg/dL)' })
    t.equal(await textOf('.chart-bound'), '▼')
    await checkScreen(t, page, 'chart-results')
    await press(/^Visits$/)
    t.match(await textOf('.timeline'), /Emergency admission.*Cardiology review/)
    await checkScreen(t, page, 'chart-visits')
    await press('Emergency admission')
    t.match(await panel('Test results'), '< 30 mg/dL')
  },
)

t.test('a part of a chart never passes for the whole', LONG, async (t) => {
  const few = [SAMPLE[0].slice(0, 1)]
  await show(few)
  t.match(await textOf('.patient'), 'not ruled out')
  t.match(await panel('Allergies'), 'does not rule one out')
  await show(few, { isLoading: true })
  t.match(await textOf('.patient'), 'Still loading')
  t.match(await panel('Current medicines'), 'Still loading')
  await press(/^All records$/)
  t.equal(await textOf('.chart-tab'), 'This part is shown when all records have loaded.')
  await show(SAMPLE, { isSelection: true })
  t.match(await panel('Test results'), 'Not checked against its report')
  t.notMatch(await textOf('main'), 'Latest')
})

t.test('a phone shows all medicines, under a heading that stays', LONG, async (t) => {
  const many = [...'ABCDEF'].flatMap((a) =>
    [...'uvwxyz'].map((b) => order(`Drug ${a}${b}`, '1 mg')),
  )
  const died = { ...SAMPLE[0][0].resource, deceasedDateTime: '2026-10-01' }
  const banned = { ...order('Ibuprofen', ''), doNotPerform: true }
  await page.setViewportSize(PHONE)
  await show([entriesOf([died, banned, ...many])])
  const medicines = await panel('Current medicines')
  t.equal(medicines.match(/Drug /g).length, 36)
  t.match(medicines, '36 Do not do or give this: Ibuprofen')
  await page.locator('h1:focus').waitFor()
  await page.getByText('Drug Fz').scrollIntoViewIfNeeded()
  const { y, height } = await page.locator('.patient').boundingBox()
  t.equal(y, 0)
  t.ok(height < PHONE.height / 5)
  t.match(await textOf('.patient'), 'DIED 1 Oct 2026 75 years')
})
