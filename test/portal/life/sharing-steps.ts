// The steps of sharing, for a patient or her representative, and for the clinician who reads.
import { goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'

async function choose(page, name, row = name) {
  await page.getByRole('searchbox').fill(name)
  await page.getByRole('button', { name: row }).click()
}

/** Keeps every default of the form. `row` tells a hospital from its staff, whose rows name it too. */
export async function shareWith(page, name, row = name) {
  await goTo(page, '/sharing/new')
  await choose(page, name, row)
  for (const step of ['What can they see?', 'Why are you sharing?', 'For how long?']) {
    await page.getByRole('heading', { name: step }).waitFor()
    await press(page, 'Next')
  }
  await press(page, 'Confirm and share')
  await see(page, 'records are shared')
}

export async function stopSharingWith(page, name) {
  await goTo(page, '/sharing')
  await page.getByRole('button', { name: `Stop sharing with ${name}` }).click()
  await press(page, 'Yes, stop sharing')
  await see(page, /You have stopped (?:this )?sharing/)
  await press(page, 'Close')
}

export async function refuse(page, name) {
  await goTo(page, '/sharing/refuse')
  await choose(page, name)
  await press(page, 'Yes, refuse')
  await page.getByRole('link', { name: 'Close' }).click()
}

/** From the clinician's list of patients. */
export async function openSharedChart(page, name) {
  await page.getByRole('button', { name }).click()
  await press(page, 'Open')
}
