// The screens that open an invitation or a wallet file on a device.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportWallet, toHex } from '../../../client/index.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { checkLayout, checkScreen, see } from '../../helpers/clients/browser.ts'
import { identify, keepRecoveryCode, press } from '../../helpers/clients/portal-join.ts'
import { refusal } from './given-portal.ts'
import { GOVERNANCE_FILE } from './governance-file.ts'
import { aged, buttonsNamed, linkTo, locked, newId, patient, staff } from './people.ts'

const PASSPHRASE = 'año tras año, otra frase'
const JOIN = linkTo('join')
const onDevice = (person) => ({ ...person, keyring: {} })
const fileOf = (json) => ({
  name: 'wallet.json',
  mimeType: 'text/plain',
  buffer: Buffer.from(JSON.stringify(json)),
})
const choose = (page, file) => page.getByLabel('Wallet file', { exact: true }).setInputFiles(file)

export const JOINING = {
  async 'a mother opens her child’s own invitation'(t, { show, asked }) {
    const mother = patient('Rosa Keller')
    const page = await show(onDevice(mother), JOIN, {
      previewInvitation: { kind: 'patient', name: 'Uma Keller' },
      redeemInvitation: newId(),
      getOwnAppointment: { state: 'code', patientName: 'Uma Keller' },
    })
    await identify(page, aged(5))
    await see(page, 'This invitation is for Uma Keller')
    await checkScreen(t, page, 'who-joins')
    await press(page, 'I act for Uma Keller')
    await checkScreen(t, page, 'act-for-child')
    await press(page, 'Continue')
    await page.locator('.short-code').waitFor()
    t.has((await asked('redeemInvitation'))[1], {
      birthDate: aged(5),
      representative: mother.wallet.holder,
    })
  },

  async 'a patient adds a representative’s invitation from another hospital'(t, { show, asked }) {
    const page = await show(onDevice(patient('Rosa Keller')), linkTo('join', 2), {
      previewInvitation: { kind: 'representative', name: 'Rosa Keller', patientName: 'Uma Keller' },
      redeemInvitation: newId(),
      getOwnAppointment: { state: 'code', patientName: 'Uma Keller' },
    })
    await identify(page, '1970-01-02')
    await press(page, 'Yes, add it')
    await page.locator('.short-code').waitFor()
    t.equal((await asked('redeemInvitation'))[0].member, 2)
  },

  async 'a hospital that she adds gets her e-mail address at once'(t, { show, asked }) {
    const account = newId()
    const page = await show(
      onDevice(patient('Nuria Campos')),
      linkTo('join', 2),
      {
        previewInvitation: { kind: 'patient', name: 'Nuria Campos' },
        redeemInvitation: account,
        finishRecovery: (_, wallet) => wallet.setAccount(1, account),
      },
      { language: 'es' },
    )
    await page.getByLabel('fecha de nacimiento').fill('1970-01-02')
    await press(page, 'Continuar')
    await press(page, /^Sí/)
    await page.locator('.note.good').first().waitFor()
    const [accounts, preferences] = await asked('syncMailAddress')
    t.same(
      [accounts.map(({ at }) => at.member), preferences],
      [[1, 2], { language: 'es', portal: 1 }],
    )
  },

  async 'nobody joins as a young child'(t, { show }) {
    const previewInvitation = { kind: 'patient', name: 'Pim Ferro', isOnlyForRepresentative: true }
    const page = await show(undefined, JOIN, { previewInvitation })
    await identify(page, aged(2))
    await see(page, 'Pim Ferro is too young')
    t.equal(await buttonsNamed(page, 'I am Pim Ferro'), 0)
    await checkScreen(t, page, 'young-child')
    const spanish = await show(undefined, JOIN, { previewInvitation }, { language: 'es' })
    await spanish.getByLabel('Su fecha de nacimiento').fill(aged(2))
    await press(spanish, 'Continuar')
    await see(spanish, 'Pim Ferro aún no tiene edad')
    await checkLayout(t, spanish, 'young-child-es')
  },

  async 'a patient who needs an officer sees her code, and that her choices stay'(t, { show }) {
    const page = await show(undefined, JOIN, {
      previewInvitation: { kind: 'patient', name: 'Rosa Quiroga' },
      redeemInvitation: refusal('INVITATION_WAITING'),
    })
    await identify(page, '1938-03-09')
    await press(page, 'Use a passkey')
    await see(page, 'Any choices you signed on paper stay')
    await page.locator('.short-code').waitFor()
    await checkScreen(t, page, 'take-over-code')
  },

  async 'an invitation after a loss does not go into the old wallet'(t, { show }) {
    const hana = patient('Hana Brandt', [1, 2])
    const isCity = (id) => toHex(id) === hana.account
    const previewInvitation = { kind: 'recovery', name: hana.name }
    const page = await show(onDevice(hana), JOIN, {
      ...locked(hana).answers,
      provenStanding: (_, id) => (isCity(id) ? undefined : hana.answers.provenStanding),
      previewInvitation,
    })
    await see(page, 'Your patient account at Lakeside Clinic')
    await checkScreen(t, page, 'recovery-would-lose')
    await press(page, 'Save a wallet file first')
    await see(page, 'First, show that it is you')

    const answers = {
      previewInvitation,
      redeemInvitation: new Uint8Array(),
      getRecoveryStatus: { state: 'code' },
    }
    await show(undefined, JOIN, answers, { keepsStorage: true })
    await see(page, 'Cannot use the account on this device?')
    await checkScreen(t, page, 'recovery-afresh')
    await press(page, 'Start again on this device')
    await identify(page, '1970-01-02')
    await press(page, 'Use a passkey')
    await see(page, 'Show this code')

    // A thief may know the recovery code of a doctor's old wallet too.
    await show(onDevice(staff('Dr Ines Falk', 'physician')), JOIN, {
      provenStanding: undefined,
      getAccountRow: refusal('RPC_UNAUTHENTICATED'),
      previewInvitation: { kind: 'staff', name: 'Dr Ines Falk', isReplacement: true },
    })
    await see(page, 'Start again on this device')
  },

  async 'a wallet file opens, and a wrong one is refused with its cause'(t, { show, asked }) {
    const { wallet, account } = staff('', 'physician')
    const path = join(t.testdir(), 'vera.json')
    await saveWallet(path, wallet, PASSPHRASE, { cost: KEYSTORE_TEST_COST })
    const file = fileOf(JSON.parse(readFileSync(path, 'utf8')))
    const asPatient = {
      getAccountRow: { kind: 'patient' },
      provenStanding: { kind: 'patient' },
      reportNewDevice: true,
    }
    const page = await show(undefined, '/', asPatient)
    await see(page, 'ask your administrator for a new account')
    await page.getByRole('link', { name: 'I have a wallet file' }).click()
    await choose(page, GOVERNANCE_FILE)
    await see(page, 'a hospital’s key file')
    await choose(page, fileOf({ ...exportWallet(wallet), chain: '00'.repeat(32) }))
    await see(page, 'another network')
    async function open(passphrase) {
      await page.getByLabel('The file’s passphrase').fill(passphrase)
      await press(page, 'Continue')
    }
    async function giveDetails() {
      await page.getByLabel('Your full name').fill('Vera Lund')
      await identify(page, '1980-05-06')
    }
    await choose(page, file)
    await open('wrong')
    await see(page, 'does not open this file')
    await checkScreen(t, page, 'wallet-file-open')
    await open(PASSPHRASE)
    await giveDetails()
    await press(page, 'Use a passkey')
    await keepRecoveryCode(page)
    t.has((await asked('putWalletCopy'))[1], { name: 'Vera Lund' })
    t.equal((await asked('reportNewDevice'))[0].client.account, account, 'her hospital is told')

    const plain = fileOf(exportWallet(wallet))
    await show(undefined, '/wallet-file', asPatient, { keepsStorage: true })
    await choose(page, plain)
    await press(page, 'Continue')
    await giveDetails()
    await see(page, 'This browser already holds an account')
  },

  async 'a doctor’s wallet file opens until her account is shut'(t, { show, answer }) {
    const doctor = staff('Dr Ines Falk', 'physician')
    const page = await show(undefined, '/wallet-file', {
      getAccountRow: { kind: 'clinician', member: 1, suspended: true },
      getDirectories: [{ staff: [{ name: doctor.name }] }],
    })
    await choose(page, fileOf(exportWallet(doctor.wallet)))
    await press(page, 'Continue')
    await see(page, 'This file no longer works')
    await answer({
      ...doctor.answers,
      getAccountRow: { kind: 'clinician', member: 1 },
      getLinkedAccounts: [{ suspended: true }, { suspended: false }],
      listPatients: { patients: [], unreadable: 0 },
      listRecentCharts: [],
    })
    await press(page, 'Continue')
    await see(page, `We found the account of ${doctor.name}`)
    await press(page, 'Use a passkey')
    await keepRecoveryCode(page)
    await see(page, 'shared with your earlier account')
  },
}
