// An imported definition and a model through the portal.
import { readFileSync } from 'node:fs'
import { addVolunteers, volunteersOf } from '../../../add-ons/studies/cli/volunteers.ts'
import { STUDY_FILE_CHARACTERS_MAX } from '../../../add-ons/studies/client/studies.ts'
import { importDefinition } from '../../../add-ons/studies/datasets/atlas/import.ts'
import { expandConceptSets } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { checkScreen, see } from '../../helpers/clients/browser.ts'
import { approveElsewhere } from './approve-elsewhere.ts'
import { downloaded } from './downloaded.ts'

/** Nine of a site's ten have diabetes, which is k more than the earlier tables had. */
const VOLUNTEERS = 10
const ATLAS = new URL('../../../examples/study/atlas/confirmed-diabetes.json', import.meta.url)
const MODEL = 'Blood sugar by sex'

const button = (page, name) => page.getByRole('button', { name, exact: true })
const group = (page, name) => page.getByRole('group', { name, exact: true })
const toggleCovariate = (analysis, name) =>
  group(analysis, 'Covariates').getByRole('checkbox', { name, exact: true }).click()

/** The first sensitivity analysis can be fitted. No patient is old enough for the second. */
async function defineAnalyses(page) {
  await toggleCovariate(page, 'age')
  await page.getByLabel('Reference category of sex').selectOption('male')
  await button(page, 'Add a sensitivity analysis').click()
  const byAge = group(page, 'Sensitivity analysis 1')
  await byAge.getByLabel('Name').fill('by-age')
  await toggleCovariate(byAge, 'age')
  await toggleCovariate(byAge, 'sex')
  await button(page, 'Add a sensitivity analysis').click()
  const oldest = group(page, 'Sensitivity analysis 2')
  await oldest.getByLabel('Name').fill('oldest')
  await oldest.getByLabel('its own intercept').click()
  await oldest.getByRole('button', { name: 'Add a subgroup rule' }).click()
  await oldest.getByLabel('Select patients by').selectOption('age')
  await oldest.getByLabel('Lowest value').fill('100')
}

export async function requestModel(t, page) {
  const upload = (content) =>
    page
      .getByLabel('Start from a study file')
      .setInputFiles({ name: 'a.json', mimeType: 'text/plain', buffer: Buffer.from(content) })
  const definition = readFileSync(ATLAS, 'utf8')
  await button(page, 'New study').click()
  await upload('x'.repeat(STUDY_FILE_CHARACTERS_MAX + 1))
  await see(page, 'too large')
  await upload(definition)
  await see(page, 'This is an ATLAS definition')

  const { study } = await importDefinition(definition, {
    name: 'diabetes',
    sites: [1, 2, 3],
    expand: (sets) => expandConceptSets(sets, {}),
  })
  // Only the volunteers have this day of diagnosis, and their results come years after it.
  const [result] = study.cohort.index.where
  study.cohort.index.where = [
    { ...result, window: { from: 0 } },
    { day: { since: '2020-03-02', until: '2020-03-02' } },
  ]
  study.codeSets
    .find(({ name }) => name === study.cohort.index.codeSet)
    .codes.push('http://snomed.info/sct|44054006')
  await upload(JSON.stringify(study))
  await see(page, 'The study diabetes is loaded')
  await page.getByRole('radio', { name: 'A regression model' }).click()
  await page.getByLabel('Title').fill(MODEL)
  await page.keyboard.press('Enter')
  await page.locator('h1:focus', { hasText: 'Patients' }).waitFor()
  await see(page, 'at least 6.5 as written in %')
  await button(page, '5. Review').click()
  await see(page, 'Choose the outcome')
  await page.getByRole('checkbox', { name: 'HbA1c' }).click()
  await page.getByLabel('Outcome').selectOption('hba1c (Linear regression)')
  await defineAnalyses(page)
  await checkScreen(t, page, 'study-analyses')
  await button(page, '5. Review').click()
  await see(page, 'how hba1c depends on sex')
  t.match(
    await page.locator('main').innerText(),
    /by-age.+on age\n.+oldest.+at least 100.+intercept.+compared with male/s,
  )
  await checkScreen(t, page, 'study-last-step')
  await button(page, 'Send to the institutions').click()
  await see(page, 'Has not decided')
  await button(page, 'Back').click()
}

export async function fitModel(t, net, researcher, steward) {
  await addVolunteers(net.network.directory, VOLUNTEERS)
  await steward.getByRole('button', { name: MODEL }).click()
  await see(steward, 'Parameters of the model')
  t.match(await steward.locator('main').innerText(), /at least 6.5[^]+with every value\s+9\b/)
  await see(steward, 'would use 9 of its patients for the main model')
  await see(steward, 'would refuse the sensitivity analysis oldest')
  await see(steward, 'Earlier results that share patients')
  await checkScreen(t, steward, 'study-verdicts')
  await button(steward, 'Approve').click()
  await see(steward, 'Your decision is saved')
  await approveElsewhere(net, MODEL)
  await button(researcher, 'Back').click()
  await researcher.getByRole('button', { name: MODEL }).click()
  await see(researcher, 'Forest plot')
  const cohort = volunteersOf(VOLUNTEERS).filter(({ hasDiabetes }) => hasDiabetes)
  const { male, female } = Object.groupBy(cohort, ({ sex }) => sex)
  const mean = (people) => people.reduce((sum, { hba1c }) => sum + hba1c, 0) / people.length
  // The standard error is above 0.3, which leaves one decimal.
  const difference = (mean(female) - mean(male)).toFixed(1)
  t.match(await researcher.getByRole('figure').allInnerTexts(), [
    `against male ${difference} (`,
    'age, per year',
  ])
  t.match(
    await group(researcher, 'Coefficients').first().innerText(),
    `\t${female.length}\t${difference} (`,
  )
  t.match(
    await researcher.locator('main').innerText(),
    /In the cohort\t25–29.+hba1c in %, mean \(SD\).+oldest.+Refused: /s,
  )
  t.match(await downloaded(researcher, 'Report: Model 1'), /Flow of patients.+Refused.+Method/s)
  t.match(await downloaded(researcher, 'Flow CSV: Model 1'), 'by-age,analysed,,27,27')
  await checkScreen(t, researcher, 'study-model')
}
