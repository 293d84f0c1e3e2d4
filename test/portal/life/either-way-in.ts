// Accounts move between wallet files and the portal, and a doctor who lost her device gets a new one.
import { chmodSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as stele from '../../../client/index.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { claimIdentity } from '../../../institution/enrolment/identity-check.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { openWallet, saveWallet } from '../../../keystore/wallet-store.ts'
import { parseRecoveryCode, recoverWallet } from '../../../main/sdk/portal.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import {
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  PHONE,
  see,
  signInAs,
} from '../../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  identify,
  joinWithPasskey,
  keepRecoveryCode,
  press,
  unlockWithPasskey,
} from '../../helpers/clients/portal-join.ts'
import { findAndOpen, submitSearch } from '../find-steps.ts'
import { giveAddress } from './mail-messages.ts'

const PASSPHRASE = 'año tras año, otra frase'
const DOCTOR = 'Dr Ines Falk'

/** Enrols a person as the commands do. */
async function enrolWithFile(net, kind, path) {
  const wallet = stele.createWallet({ chain: net.chain.id })
  const { tagKey } = wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account } = await enrol(net.institution(1), kind, card)
  wallet.setAccount(0, account)
  await saveWallet(path, wallet, PASSPHRASE, { cost: KEYSTORE_TEST_COST })
  return { account, wallet, path }
}

const clientFor = ({ chain, transport }, wallet) =>
  stele.createClient({ chain, transport, account: wallet.account(0) })

async function chooseFile(page, file) {
  await goTo(page, '/')
  await page.getByRole('link', { name: 'I have a wallet file' }).click()
  await page.getByLabel('Wallet file', { exact: true }).setInputFiles(file)
}

async function openFile(page, path, passphrase = PASSPHRASE) {
  await chooseFile(page, path)
  await page.getByLabel('The file’s passphrase').fill(passphrase)
  await press(page, 'Continue')
}

async function giveDetails(page) {
  await page.getByLabel('Your full name').fill('Vera Lund')
  await identify(page, '1980-05-06')
}

export async function walletFiles(t, { net, smtp, openDevice }) {
  const { portal } = net.gateway(1)
  const folder = t.testdir()
  const { path, wallet } = await enrolWithFile(net, 'patient', join(folder, 'vera.json'))
  const phone = await openDevice(portal, PHONE)
  await addPasskeyDevice(phone)
  await chooseFile(phone, join(net.folderOf(1), 'governance.json'))
  await see(phone, 'a hospital’s key file')
  const plain = (json) => ({
    name: 'w.json',
    mimeType: 'text/plain',
    buffer: Buffer.from(JSON.stringify(json)),
  })
  await chooseFile(phone, plain({ ...stele.exportWallet(wallet), chain: '00'.repeat(32) }))
  await see(phone, 'another network')
  await openFile(phone, path, 'wrong')
  await see(phone, 'does not open this file')
  await checkScreen(t, phone, 'wallet-file-open')
  await openFile(phone, path)
  await giveDetails(phone)
  await press(phone, 'Use a passkey')
  const code = parseRecoveryCode(await keepRecoveryCode(phone))
  await giveAddress(phone, smtp, 'vera@example.org')

  const laptop = await openDevice(portal, DESKTOP)
  await addPasskeyDevice(laptop)
  await chooseFile(laptop, plain(stele.exportBackup(wallet)))
  await press(laptop, 'Continue')
  await smtp.next('vera@example.org', /new device/)
  await giveDetails(laptop)
  await press(laptop, 'Use a passkey')
  await see(laptop, 'Health problems')
  const copy = await recoverWallet(clientFor(net, wallet), { member: 1, portal }, code)
  t.equal(copy.devices.length, 2, 'the code that she kept still works, and both devices are listed')
  await press(phone, 'Lock')
  await see(phone, 'Unlock with passkey')
  await openFile(phone, path)
  await giveDetails(phone)
  await see(phone, 'This browser already holds an account')

  await goTo(laptop, '/account/shut-out')
  await press(laptop, 'Unlock with passkey')
  await press(laptop, 'Continue')
  await press(laptop, 'I have kept it. Shut out my other devices')
  await see(laptop, 'Your other devices are shut out.')
  await openFile(phone, path)
  await see(phone, 'This file no longer works')

  await goTo(laptop, '/account/file')
  await press(laptop, 'Unlock with passkey')
  for (const at of [0, 1]) await laptop.locator('input[type=password]').nth(at).fill(PASSPHRASE)
  const [download] = await Promise.all([
    laptop.waitForEvent('download'),
    press(laptop, 'Save the file'),
  ])
  await checkScreen(t, laptop, 'wallet-file-save')
  const savedPath = join(folder, download.suggestedFilename())
  await download.saveAs(savedPath)
  chmodSync(savedPath, 0o600)
  const saved = await openWallet(savedPath, PASSPHRASE)
  t.equal((await stele.getAccountRow(clientFor(net, saved))).kind, 'patient', 'it has the new keys')
  t.same(
    saved.relations[0].tagKey,
    wallet.relations[0].tagKey,
    'and the tag key that the backup lacked',
  )
  await handOn(phone, laptop)
}

export async function lostStaffDevice(t, { net, openDevice }) {
  const { portal } = net.gateway(1)
  const { client: operator } = net.institution(1)
  const folder = t.testdir()
  const { account, path } = await enrolWithFile(net, 'clinician', join(folder, 'falk.json'))
  const { wallet, account: subject } = await enrolWithFile(net, 'patient', join(folder, 'own.json'))
  const untilMs = Date.now() + 90 * DAY_MS
  for (const [attribute, value] of Object.entries({ role: 'physician', licence: 'active' }))
    await stele.certifyAttribute(operator, { account, attribute, value, untilMs })
  await stele.publishDirectory(operator, { add: [{ account, name: DOCTOR }] })
  const identity = toIdentity({
    names: ['Per Dahl'],
    birthDates: ['1950-01-02'],
    identifiers: [{ system: 'urn:example:mrn', value: 'MRN-7301' }],
  })
  await claimIdentity(net.institution(1).door, subject, identity, 'correct')
  const condition = {
    resourceType: 'Condition',
    code: { text: 'Tennis elbow' },
    subject: { reference: `Patient/${stele.toHex(subject)}` },
  }
  await net.fhir(1, 'POST', 'Condition', condition)
  const choices = { grantee: { account }, purposes: ['TREAT'], days: 7 }
  await stele.grantConsentEverywhere(clientFor(net, wallet), wallet, choices, {
    holder: { name: 'Per Dahl' },
  })

  const old = await openDevice(portal, DESKTOP)
  await addPasskeyDevice(old)
  await openFile(old, path)
  await see(old, `We found the account of ${DOCTOR}`)
  await press(old, 'Use a passkey')
  await keepRecoveryCode(old)
  await see(old, 'Per Dahl')

  const office = await openDevice(portal, DESKTOP)
  await see(office, 'ask your administrator for a new account')
  await signInAs(office, 'Kim Adler', '/staff')
  const row = office.getByRole('button', { name: DOCTOR })
  await row.click()
  await press(office, 'Lost their device')
  await checkScreen(t, office, 'staff-lost')
  await press(office, 'Shut the old account and invite')
  const link = await office.getByLabel('Invitation link', { exact: true }).inputValue()
  // A thief may know the recovery code of the old wallet, so the new keys must not go into it.
  await press(old, 'Lock')
  await unlockWithPasskey(old)
  await old.goto(link)
  await see(old, 'Start again on this device')
  const fresh = await openDevice(portal, DESKTOP)
  await openFile(fresh, path)
  await see(fresh, 'This file no longer works')
  await addPasskeyDevice(fresh)
  await joinWithPasskey(fresh, link)
  await see(fresh, 'shared with your earlier account')
  await submitSearch(fresh, 'MRN-7301')
  await see(fresh, 'No patient found')

  await press(office, 'Done')
  await press(office, 'Back')
  await row.getByText('Consents not passed on').click()
  await see(office, 'do not hold for this one yet')
  await checkScreen(t, office, 'staff-pass-on')
  await press(office, 'Pass on the consents')
  const keyFile = (name) => join(net.folderOf(1), name)
  await office.getByLabel('Governance key file').setInputFiles(keyFile('governance.json'))
  await office
    .locator('input[type=password]')
    .fill(readFileSync(keyFile('passphrase'), 'utf8').trim())
  await press(office, 'Save')
  await see(office, 'Saved.')
  await findAndOpen(fresh, 'MRN-7301', 'City Hospital')
  await see(fresh, 'Tennis elbow')
  await handOn(old, office, fresh)
}
