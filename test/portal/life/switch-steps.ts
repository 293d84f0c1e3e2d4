// The steps by which a patient chooses her helpers, and a helper switches between people.

/** Opens the chart of the person with this name, who may be the user herself. */
export async function switchTo(page, name) {
  await page.locator('.switch').getByRole('button').click()
  await page.getByRole('dialog').getByRole('button', { name }).click()
  await page.locator('.switch').getByText(name).waitFor()
  await page.locator('.switch-news .loading').waitFor({ state: 'detached' })
}
