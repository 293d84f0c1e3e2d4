// The steps of the staff's patient page.

/** Finds a patient by `words`, and opens her page of cards. */
export async function openAtDesk(page, name: string, words = name): Promise<void> {
  await page.evaluate(() => (location.hash = '#/more'))
  await page.getByRole('heading', { level: 1, name: 'More' }).waitFor()
  await page.getByRole('link', { name: 'Patient desk' }).first().click()
  await page.getByLabel('Name or record number').fill(words)
  await page.getByRole('button', { name: 'Find', exact: true }).click()
  await page.getByRole('button', { name }).click()
  await page.getByRole('heading', { level: 1, name }).waitFor()
}

/** From a patient's page at the desk. */
export async function openTrail(page): Promise<void> {
  await page.getByRole('button', { name: 'Open the trail' }).click()
  await page.getByText(/^Entries: /).waitFor()
}

/** From a patient's page at the desk. The copy or the refusal follows. */
export async function askForCopy(page, how = 'Signed form, passport seen'): Promise<void> {
  await page.getByLabel('How did the patient ask?').fill(how)
  await page.getByRole('button', { name: 'Make the copy' }).click()
}
