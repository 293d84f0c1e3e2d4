// One life, from a birth to a carer. People use only the portal and their mail.
// The ledger's clock cannot skip years, so the birth is dated sixteen years back.
import { readFileSync } from 'node:fs'
import { lookUpPatients } from '../../../main/sdk/portal.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import {
  checkLayout,
  checkScreen,
  DESKTOP,
  goTo,
  see,
  signInAs,
} from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../../helpers/clients/portal-join.ts'
import * as appointing from './appoint-steps.ts'
import { openAtDesk, openTrail } from './desk-steps.ts'
import { store } from './lost-phone-scene.ts'
import { giveAddress } from './mail-steps.ts'
import { addressOf } from './recovery-scene.ts'
import {
  approveAsContact,
  approveAsOfficer,
  cardTitled,
  getBackIn,
  inviteAgain,
  joinAgain,
} from './recovery-steps.ts'
import { openSharedChart, refuse, shareWith, stopSharingWith } from './sharing-steps.ts'
import { nameContact } from './switch-steps.ts'
import { moveByWalletFile } from './wallet-file-steps.ts'

const HER = { name: 'Liv Åkesson', birthDate: `${new Date().getFullYear() - 16}-01-01` }
const MOTHER = { name: 'Greta Åkesson', birthDate: '1981-05-06' }
const CARER = { name: 'Yusuf Demir', birthDate: '1975-07-08' }
const FRIEND = 'Sam Okoro'
const MIDWIFE = 'Mae Corrin'
const DIAGNOSIS = 'Neonatal jaundice'
const HER_ADDRESS = 'her@life.example'
const FRIENDS_ADDRESS = 'friend@life.example'

const shownOn = (page) => page.locator('body').innerText()

function birthRecords() {
  const patient = {
    resourceType: 'Patient',
    id: 'liv',
    identifier: [{ system: 'urn:example:mrn', value: 'MRN-8101' }],
    name: [{ given: ['Liv'], family: 'Åkesson' }],
    birthDate: HER.birthDate,
  }
  const subject = { reference: 'Patient/liv' }
  const condition = { resourceType: 'Condition', id: 'c', subject, code: { text: DIAGNOSIS } }
  const entry = [patient, condition].map((resource) => ({ resource }))
  const buffer = Buffer.from(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
  return { name: 'birth.json', mimeType: 'application/json', buffer }
}

async function childhood(t, { office, officer, mother, doctor }) {
  await goTo(office, '/import')
  await office.getByLabel('File to import').setInputFiles(birthRecords())
  await press(office, /^Import \d+ records/)
  await see(office, /\d+ records stored/)
  await openAtDesk(office, HER.name, 'akesson')
  await press(office, 'Invite a parent or representative')
  await appointing.fillRepresentative(office, MOTHER)
  const link = await appointing.takeLink(office)
  const code = await appointing.acceptAppointment(mother, link, MOTHER.birthDate)
  await appointing.approveRequest(officer, MOTHER.name, code)
  await see(mother, `You are acting for ${HER.name}`)
  await goTo(mother, '/records')
  await see(mother, DIAGNOSIS)

  await shareWith(mother, 'Dr Rao')
  await openSharedChart(doctor, HER.name)
  await see(doctor, DIAGNOSIS)
  await goTo(mother, '/home')
  await see(mother, /Dr Rao .*read .* for treatment/)
  await checkLayout(t, mother, 'life-mother')
}

async function takingOver(t, { office, officer, mother, doctor, phone, friend, smtp }) {
  const link = await appointing.inviteToTakeOver(office, HER.name)
  const code = await appointing.askToTakeOver(phone, link, HER)
  await appointing.approveRequest(officer, HER.name, code)
  await appointing.finishTakingOver(phone)
  await see(phone, 'Dr Rao')
  await press(phone, 'Everything left is mine')
  await see(mother, `${HER.name} now looks after their own account`)
  t.notMatch(await shownOn(mother), DIAGNOSIS, "the mother's access has ended")
  await mother.close()

  await giveAddress(phone, smtp, HER_ADDRESS)
  await nameContact(phone, friend, FRIEND)
  await giveAddress(friend, smtp, FRIENDS_ADDRESS)
  await refuse(phone, 'Dr Rao')
  await see(doctor, 'Your access has ended')
}

/** Returns the function with which the hospital sets the status of her scan. */
async function planScan(net) {
  const { client } = await net.person('adler')
  const [{ account }] = (await lookUpPatients(client, addressOf(net, 1), HER.name)).patients
  const start = new Date(Date.now() + DAY_MS).toISOString()
  const participant = [{ actor: { reference: `Patient/${account}` }, status: 'accepted' }]
  const scan = { id: 'scan', description: 'Ultrasound', start, end: start, participant }
  return (status) => store(net, { resourceType: 'Appointment', ...scan, status })
}

/** Locks the portal, and unlocks it in this language. Home then tells her hospital the language of her mail. */
async function reopenIn(page, tag) {
  await page.evaluate((chosen) => void (document.cookie = `stele-language=${chosen}`), tag)
  await page.reload()
  const isTold = page.waitForResponse(/mail_status$/)
  await press(page, /^(?:Unlock with|Desbloquear con)/)
  await isTold
}

async function pregnancy(t, { net, office, midwife, phone }) {
  const setScan = await planScan(net)
  await setScan('booked')
  await goTo(office, '/invite')
  await press(office, 'Invite a colleague')
  await office.getByLabel('Full name').fill(MIDWIFE)
  await office.getByLabel('Role').selectOption('Midwife')
  await office.getByLabel('Has an active licence').check()
  await joinWithPasskey(midwife, await appointing.takeLink(office))
  await shareWith(phone, MIDWIFE)
  await openSharedChart(midwife, HER.name)
  await see(midwife, DIAGNOSIS)
  await goTo(phone, '/home')
  await see(phone, /Mae Corrin .*read .* for treatment/)
  await see(cardTitled(phone, 'Your next appointment'), 'Ultrasound')
  await checkLayout(t, phone, 'life-own-home')

  await setScan('cancelled')
  await see(phone, 'so this page is out of date')
  await checkScreen(t, phone, 'home-changed')
  await press(phone, 'Show the latest')
  await see(cardTitled(phone, 'From the last two weeks'), 'Ultrasound')
  await cardTitled(phone, 'Your next appointment').waitFor({ state: 'detached' })
  // The news outlasts a lock and a change of language.
  await reopenIn(phone, 'es')
  await see(cardTitled(phone, 'De las últimas dos semanas'), 'Ultrasound')
  await reopenIn(phone, 'en')
}

async function lostPhone(t, { office, phone, newPhone, friend, doctor, smtp, kept }) {
  const portal = phone.url()
  await phone.goto('about:blank')
  const code = await joinAgain(newPhone, await inviteAgain(office, HER.name), HER.birthDate)
  await approveAsOfficer(office, HER.name, code)
  await smtp.next(HER_ADDRESS, /asks to recover/)
  await smtp.next(FRIENDS_ADDRESS, /recover/i)
  await goTo(friend, '/helping')
  await approveAsContact(friend, HER.name, code)
  kept.code = await getBackIn(newPhone)
  await smtp.next(HER_ADDRESS, /moved to a new device/)

  await goTo(newPhone, '/home')
  await see(newPhone, DIAGNOSIS)
  await see(newPhone, /Mae Corrin .*read .* for treatment/)
  await checkLayout(t, newPhone, 'life-recovered')
  await goTo(newPhone, '/sharing')
  await see(newPhone, /Dr Rao .* cannot /)
  await goTo(newPhone, '/emergency/contacts')
  await see(newPhone, FRIEND)
  await press(doctor, 'Try to open it again')
  await press(doctor, 'Open')
  await see(doctor, 'You cannot open this chart')

  await phone.goto(portal)
  await press(phone, 'Unlock with passkey')
  await see(phone, /no longer|shut out/)
  t.notMatch(await shownOn(phone), DIAGNOSIS, 'whoever finds the old phone gets nothing')
  // An open page keeps asking the network.
  await Promise.all([phone, friend, doctor].map((page) => page.close()))
}

async function oldAge(t, { office, officer, carer, newPhone, midwife, smtp }) {
  const link = await appointing.inviteCarer(office, HER.name, CARER)
  const code = await appointing.acceptAppointment(carer, link, CARER.birthDate)
  await appointing.approveRequest(officer, CARER.name, code)
  await smtp.next(HER_ADDRESS, /asks to act for you/)
  await goTo(newPhone, '/home')
  await newPhone.getByRole('link', { name: 'Someone has asked to act for you' }).click()
  await see(newPhone, `${CARER.name} asks to act for you`)
  await appointing.approveRequest(office, CARER.name, code)
  await smtp.next(HER_ADDRESS, /new representative/)
  await see(carer, `You are acting for ${HER.name}`)
  await goTo(carer, '/records')
  await see(carer, DIAGNOSIS)
  t.match(await shownOn(midwife), DIAGNOSIS, 'her consent has outlived the lost phone')
  await stopSharingWith(carer, MIDWIFE)
  await see(midwife, 'Your access has ended')
  await checkLayout(t, carer, 'life-carer')
  await Promise.all([carer, midwife, office].map((page) => page.close()))
}

const ACCOUNT_CHANGES = [
  `appointed ${MOTHER.name} to act for you. By Kim Adler, Jo Weber.`,
  `${MOTHER.name} can no longer act for you. By Kim Adler, Jo Weber.`,
  `Your account moved to a new device. By ${FRIEND}.`,
  `appointed ${CARER.name} to act for you. By Kim Adler, Jo Weber.`,
]

async function lookingBack(t, { officer, newPhone, smtp }) {
  await openAtDesk(officer, HER.name, 'MRN-8101')
  await openTrail(officer)
  await goTo(newPhone, '/activity')
  for (const page of [officer, newPhone]) {
    for (const reader of [MOTHER.name, 'Dr Rao', MIDWIFE, CARER.name])
      await see(page, new RegExp(`${reader} .*read \\d`))
    for (const sentence of [
      'You took over your account',
      'from Kim Adler. Jo Weber approved it.',
      ...ACCOUNT_CHANGES,
    ])
      await see(page, sentence)
  }
  await officer.getByLabel('Kind').selectOption('Account changes and choices on paper')
  await officer.getByLabel('Who', { exact: true }).fill('weber')
  await see(officer, /^Entries: 4 of/)
  const saving = officer.waitForEvent('download')
  await press(officer, 'Export as a spreadsheet')
  t.match(
    readFileSync(await (await saving).path(), 'utf8'),
    /You took over.*,"Kim Adler, Jo Weber",,City Hospital,/,
  )
  await checkLayout(t, newPhone, 'life-activity')
  const received = smtp.messages.filter(({ to }) => String(to).endsWith('@life.example'))
  t.ok(received.length > 0)
  t.notMatch(JSON.stringify(received), /jaundice|Rao|Corrin|kesson|Demir/, 'mail names nobody')
  await officer.close()
}

const newLaptop = (t, { net, newPhone, laptop, kept }) =>
  moveByWalletFile(t, { net, phone: newPhone, laptop, code: kept.code })

const CHAPTERS = [childhood, takingOver, pregnancy, lostPhone, oldAge, lookingBack, newLaptop]

export async function playOneLife(t, { net, smtp, openDevice }) {
  const { portal } = net.gateway(1)
  const pages = {
    office: await openDevice(portal, DESKTOP),
    officer: await openDevice(portal, DESKTOP),
    doctor: await openDevice(net.gateway(2).portal, DESKTOP),
  }
  await Promise.all([
    signInAs(pages.office, 'Kim Adler', '/import'),
    signInAs(pages.officer, 'Jo Weber', '/approvals'),
    signInAs(pages.doctor, 'Dr Rao'),
  ])
  for (const name of ['mother', 'phone', 'friend', 'midwife', 'newPhone', 'carer', 'laptop']) {
    pages[name] = await openDevice(portal)
    await addPasskeyDevice(pages[name])
  }
  const scene = { ...pages, net, smtp, kept: {} }
  for (const chapter of CHAPTERS) {
    t.comment(chapter.name)
    await chapter(t, scene)
  }
  const all = Object.values(pages)
  t.strictSame(
    all.flatMap(({ faults }) => faults),
    [],
  )
}
