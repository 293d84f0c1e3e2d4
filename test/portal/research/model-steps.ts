// An imported definition and a model through the portal.
import { readFileSync } from 'node:fs'
import { addVolunteers, volunteersOf } from '../../../add-ons/studies/cli/volunteers.ts'
import { STUDY_FILE_CHARACTERS_MAX } from '../../../add-ons/studies/client/studies.ts'
import { importDefinition } from '../../../add-ons/studies/datasets/atlas/import.ts'
import { expandConceptSets } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { checkScreen, see } from '../../helpers/browser.ts'

/** A model with two parameters needs twenty patients. */
const VOLUNTEERS = 7
const ATLAS = new URL('../../../examples/study/atlas/confirmed-diabetes.json', import.meta.url)
const MODEL = 'Blood sugar by sex'

const button = (page, name) => page.getByRole('button', { name, exact: true })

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
  await page.getByRole('checkbox', { name: 'age', exact: true }).click()
  await page.getByRole('checkbox', { name: 'HbA1c' }).click()
  await page.getByLabel('Outcome').selectOption('hba1c (Linear regression)')
  await button(page, '5. Review').click()
  await see(page, 'how hba1c depends on sex')
  await checkScreen(t, page, 'study-last-step')
  await button(page, 'Send to the institutions').click()
  await see(page, 'Has not decided')
  await button(page, 'Back').click()
}

export async function fitModel(t, net, researcher, stewards) {
  await addVolunteers(net.network.directory, VOLUNTEERS)
  for (const steward of stewards) {
    await steward.getByRole('button', { name: MODEL }).click()
    await see(steward, 'Parameters of the model')
    t.match(await steward.locator('main').innerText(), /at least 6.5[^]+with every value\s+7\b/)
    await button(steward, 'Approve').click()
    await see(steward, 'Your decision is saved')
  }
  await button(researcher, 'Back').click()
  await researcher.getByRole('button', { name: MODEL }).click()
  await see(researcher, 'Forest plot')
  const { male, female } = Object.groupBy(volunteersOf(VOLUNTEERS), ({ sex }) => sex)
  const mean = (group) => group.reduce((sum, { hba1c }) => sum + hba1c, 0) / group.length
  const difference = Number((mean(male) - mean(female)).toPrecision(4))
  t.match(await researcher.getByRole('figure').innerText(), `against female ${difference} (`)
  t.match(await researcher.getByRole('table').innerText(), `\t${male.length}\t${difference} (`)
  await checkScreen(t, researcher, 'study-model')
}
