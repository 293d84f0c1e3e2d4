// The steps of a recovery. They use only the browser.
import { goTo, see } from '../../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  identify,
  keepRecoveryCode,
  press,
} from '../../helpers/clients/portal-join.ts'
import { openAtDesk } from './desk-steps.ts'

export const cardTitled = (page, name) =>
  page.locator('section.card').filter({ has: page.getByRole('heading', { name }) })

/** By a clerk or an administrator. Returns the link. */
export async function inviteAgain(office, name: string): Promise<string> {
  await openAtDesk(office, name)
  await press(office, 'Invite again')
  return makeInvitation(office)
}

export async function makeInvitation(office): Promise<string> {
  await office.getByLabel('I have checked who this person is').check()
  await press(office, 'Make the invitation')
  return office.getByLabel('Invitation link', { exact: true }).inputValue()
}

/** Call `addPasskeyDevice` first. Returns the short code. */
export async function joinAgain(phone, link: string, birthDate: string): Promise<string> {
  await phone.goto(link)
  await identify(phone, birthDate)
  await press(phone, 'Use a passkey')
  return phone.locator('.short-code').innerText()
}

export async function typeCode(card, code: string): Promise<void> {
  await card.getByLabel('Code from their phone').fill(code)
  await press(card, 'Approve')
}

export async function approveAsOfficer(page, name: string, code: string): Promise<void> {
  await goTo(page, '/approvals')
  const card = cardTitled(page, `${name} asks to get back in`)
  await typeCode(card, code)
  await see(card, /You have approved|Approved\./)
}

/** The contact's page must show Home, or the people whom he helps. */
export async function approveAsContact(page, name: string, code: string): Promise<void> {
  const card = cardTitled(page, `Has ${name} lost their phone?`)
  await typeCode(card, code)
  await see(card, 'You have approved')
}

/** Waits for the delay, keeps the new recovery code, and ends the review on Home. */
export async function getBackIn(phone): Promise<string> {
  await phone.getByRole('link', { name: 'Get my new recovery code' }).click()
  const code = await keepRecoveryCode(phone)
  await press(phone, 'Everything left is mine')
  await cardTitled(phone, 'Check your account').waitFor({ state: 'detached' })
  return code
}

export async function openWithCode(openDevice, { portal }, code) {
  const phone = await openDevice(`${portal}/#/recover`)
  await addPasskeyDevice(phone)
  await phone.getByLabel('Recovery code').fill(code)
  await press(phone, 'Continue')
  await press(phone, 'Use a passkey')
  await phone.waitForURL(({ hash }) => hash !== '#/recover')
  return phone
}
