// The steps by which staff appoint a representative, and a child takes over. They use only the
// browser. A person is `{ name, birthDate }`.
import { goTo, see } from '../../helpers/clients/browser.ts'
import { identify, keepRecoveryCode, press } from '../../helpers/clients/portal-join.ts'
import { openAtDesk } from './desk-steps.ts'
import { cardTitled, typeCode } from './recovery-steps.ts'

export const PROOF = 'Passport and <b>certificate</b>'

export async function takeLink(office): Promise<string> {
  await press(office, 'Make the invitation')
  const link = await office.getByLabel('Invitation link', { exact: true }).inputValue()
  await press(office, 'Done')
  return link
}

export async function fillRepresentative(office, { name, birthDate }): Promise<void> {
  await office.getByLabel('Representative’s full name').fill(name)
  await office.getByLabel('Representative’s date of birth').fill(birthDate)
  await office.getByLabel('Proof seen').fill(PROOF)
}

/** For a patient who is on file. Returns the link. */
export async function inviteCarer(office, patientName: string, carer): Promise<string> {
  await openAtDesk(office, patientName)
  await press(office, 'Invite a parent or representative')
  await fillRepresentative(office, carer)
  await office
    .getByLabel('Legal representative or carer')
    .evaluateAll(([onlyForChild]) => onlyForChild?.click())
  return takeLink(office)
}

/** The phone is signed in, or is blank and has a passkey device. Returns the short code. */
export async function acceptAppointment(
  phone,
  link: string,
  ownBirthDate: string,
): Promise<string> {
  await phone.goto(link)
  await identify(phone, ownBirthDate)
  const adding = phone.getByRole('button', { name: 'Yes, add it' })
  await adding.or(phone.getByRole('button', { name: 'Use a passkey' })).waitFor()
  if (await adding.isVisible()) await adding.click()
  else {
    await press(phone, 'Use a passkey')
    await press(phone, 'I have kept my code')
  }
  return phone.locator('.short-code').innerText()
}

/** `name` is the representative's, or that of a patient who takes over. */
export async function approveRequest(officer, name: string, code: string): Promise<void> {
  await goTo(officer, '/approvals')
  const card = cardTitled(officer, `${name} asks to`)
  await typeCode(card, code)
  await card.getByLabel('Code from their phone').waitFor({ state: 'detached' })
}

/** Returns the link. */
export async function inviteToTakeOver(office, childName: string): Promise<string> {
  await openAtDesk(office, childName)
  await press(office, 'Invite the patient to take over')
  return takeLink(office)
}

/** For a minor. Call `addPasskeyDevice` first. Returns the short code. */
export async function askToTakeOver(phone, link: string, child): Promise<string> {
  await phone.goto(link)
  await identify(phone, child.birthDate)
  await press(phone, `I am ${child.name}`)
  await press(phone, 'Use a passkey')
  return phone.locator('.short-code').innerText()
}

/** After the approval. It ends on the review, whose button is "Everything left is mine". */
export async function finishTakingOver(phone): Promise<string> {
  await phone.locator('.short-code').waitFor({ state: 'detached' })
  const code = await keepRecoveryCode(phone)
  await phone.getByRole('link', { name: 'This account is now yours' }).click()
  await see(phone, 'Whoever acted for you')
  return code
}
