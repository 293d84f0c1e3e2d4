// Joins the portal by invitation, as a person with a phone does.

export const press = (page, name) => page.getByRole('button', { name, exact: true }).click()

/** Gives the page a fingerprint reader that always succeeds. */
export async function addPasskeyDevice(page, { hasPrf = true } = {}) {
  const browser = await page.context().newCDPSession(page)
  page.passkeyDevice = browser
  await browser.send('WebAuthn.enable')
  await browser.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      ctap2Version: 'ctap2_1',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      hasPrf,
    },
  })
}

/** Staff have no birth date to enter. */
export async function identify(page, birthDate) {
  if (birthDate !== undefined) await page.getByLabel('Your date of birth').fill(birthDate)
  await press(page, 'Continue')
}

/** Returns the recovery code, and leaves its screen. A patient first keeps the emergency defaults. */
export async function keepRecoveryCode(page) {
  const question = page.getByRole('button', { name: 'Save and continue' })
  await question.or(page.locator('.recovery-code')).waitFor()
  if (await question.isVisible()) await question.click()
  const code = await page.locator('.recovery-code').innerText()
  await press(page, 'I have kept my code')
  await page.locator('.recovery-code').waitFor({ state: 'detached' })
  return code
}

/** Call `addPasskeyDevice` first. It ends signed in, and returns the recovery code. */
export async function joinWithPasskey(page, link, birthDate) {
  await page.goto(link)
  await identify(page, birthDate)
  await press(page, 'Use a passkey')
  return keepRecoveryCode(page)
}

export async function unlockWithPasskey(page) {
  await press(page, 'Unlock with passkey')
  await page.getByRole('navigation').waitFor()
}
