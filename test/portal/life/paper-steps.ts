// The officers' steps for a choice on paper. All but the approval start on the patient's page.
import { goTo, see } from '../../helpers/clients/browser.ts'
import { press } from '../../helpers/clients/portal-join.ts'

export async function chooseWhom(page, name: string): Promise<void> {
  await page.getByLabel('Name of a person or hospital').fill(name)
  await page.getByRole('button', { name }).click()
}

/** From the form back to the patient's page. */
export async function recordSigned(page): Promise<void> {
  await page.getByLabel('the patient signed this form').check()
  await press(page, 'Record the choice')
  await press(page, 'Done')
}

export async function approveOnPaper(page, patient: string): Promise<void> {
  await goTo(page, '/approvals')
  const card = page.locator('section', { hasText: `Signed choice of ${patient}` })
  await card.getByLabel('I saw the signed form').check()
  await press(card, 'Approve this choice')
  await see(card, 'Approved. It holds from now on.')
}
