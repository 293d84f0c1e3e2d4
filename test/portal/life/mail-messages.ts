// A patient gives her address in Spanish, and hears from a hospital that she joins later.
import { randomBytes, randomUUID } from 'node:crypto'
import { keysFromSeeds } from '../../../client/index.ts'
import * as sdk from '../../../client/portal/index.ts'
import { checkScreen, goTo, handOn, see } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../../helpers/clients/portal-join.ts'
import { codeIn } from '../../outside/smtp.ts'

const BORN = '1988-04-09'
const ADDRESS = 'nuria.campos@mail.example'

export const useMailServer = (net, { settings: mail }) =>
  Promise.all([1, 2].map((member) => net.reopenGateway(member, { mail })))

async function askForCode(page, address) {
  await page.getByLabel(/Your e-mail address|Su dirección de correo/).fill(address)
  await press(page, /Send me a code|Enviarme un código/)
}

async function enterCode(page, code) {
  await page.getByLabel(/Code from the e-mail|Código del correo/).fill(code)
  await press(page, /Confirm my address|Confirmar mi dirección/)
}

/** Starts on any screen of a person who has no address yet, in either language. */
export async function giveAddress(page, smtp, address) {
  await goTo(page, '/account/mail')
  await askForCode(page, address)
  await enterCode(page, codeIn(await smtp.next(address, /^Confirm/)))
  await see(page, /Messages go to|Los avisos van a/)
}

/** Turns the e-mail about news on and off in English, and then on in Spanish. */
async function chooseNews(t, page) {
  await goTo(page, '/account')
  await page.getByRole('link', { name: 'Avisos de registros nuevos' }).waitFor()
  await checkScreen(t, page, 'mail-card')
  await switchLanguage(page, 'English')
  await page.getByRole('link', { name: 'E-mail about new records' }).click()
  await see(page, 'These messages are off.')
  await press(page, 'Tell me when something is new')
  await see(page, 'These messages are on.')
  await checkScreen(t, page, 'mail-news-en')
  await press(page, 'Stop telling me what is new')
  await see(page, 'These messages are off.')
  await switchLanguage(page, 'Español')
  await page.getByRole('link', { name: 'Avisos de registros nuevos' }).click()
  await see(page, 'Estos avisos están desactivados.')
  await press(page, 'Avisarme cuando haya algo nuevo')
  await see(page, 'Estos avisos están activados.')
  await checkScreen(t, page, 'mail-news-es')
}

async function switchLanguage(page, language) {
  await goTo(page, '/account')
  await press(page, language)
  await press(page, /^(?:Desbloquear con|Unlock with)/)
  await page.getByRole('navigation').waitFor()
  await goTo(page, '/account')
}

export async function playMessages(t, { net, smtp, openDevice }) {
  const at = (member) => ({ member, portal: net.gateway(member).portal })
  const identifier = { system: 'urn:example:mrn', value: randomUUID() }
  const invitee = { kind: 'patient', name: 'Nuria Campos', birthDate: BORN, identifier }
  const invite = (member) =>
    sdk.createInvitation(net.institution(member).client, at(member), invitee)
  const page = await openDevice(at(1).portal)
  await addPasskeyDevice(page)
  const { account, link } = await invite(1)
  const recoveryCode = await joinWithPasskey(page, link, BORN)
  await switchLanguage(page, 'Español')
  await goTo(page, '/')
  await page.getByRole('link', { name: 'Dar una dirección de correo' }).click()
  await askForCode(page, `${ADDRESS}, other@mail.example`)
  await see(page, 'Escriba una sola dirección')
  await checkScreen(t, page, 'mail-address')
  await askForCode(page, ADDRESS)
  const code = codeIn(await smtp.next(ADDRESS, /^Confirme su dirección/))
  await enterCode(page, '1234')
  await see(page, 'Ese no es el código')
  await checkScreen(t, page, 'mail-code')
  await enterCode(page, ` ${code} `)
  await see(page, `Los avisos van a ${ADDRESS}`)
  await checkScreen(t, page, 'mail-confirmed')
  await chooseNews(t, page)

  const later = await invite(2)
  await page.goto(`${at(1).portal}/${new URL(later.link).hash}`)
  await page.getByLabel('fecha de nacimiento').fill(BORN)
  await press(page, 'Continuar')
  await press(page, /^Sí/)
  await page.locator('.note.good').first().waitFor()
  const { client } = await net.person('rao')
  const terms = { identifier, purpose: 'TREAT', days: 1, message: 'About your asthma' }
  await sdk.sendAccessRequest(client, at(2), terms)
  t.equal(
    (await smtp.next(ADDRESS, /pide acceso/)).text,
    `Alguien pide acceso a sus registros.\n\nPedirlo no le da acceso. Puede responder en el portal.\n\n${at(1).portal}\n`,
    'the later hospital names nobody, and leads to the portal that has her wallet',
  )
  await goTo(page, '/account/mail')
  await see(page, 'Estos avisos están activados.')
  const subject = { reference: `Patient/${later.account}` }
  const result = { resourceType: 'Observation', status: 'final', code: { text: 'Zinc' }, subject }
  t.equal((await net.fhir(2, 'POST', 'Observation', result)).status, 201)
  t.equal(
    (await smtp.next(ADDRESS, /algo nuevo/)).text,
    `Hay algo nuevo en el portal.\n\nEs para usted o para alguien a quien representa. Entre para verlo. Puede desactivar estos avisos en Cuenta.\n\n${at(1).portal}\n`,
    'the later hospital has her choice too, and names no fact',
  )
  await sdk.recoverWallet(client, at(2), sdk.parseRecoveryCode(recoveryCode))
  await smtp.next(ADDRESS, /se abrió en un dispositivo nuevo/)

  const office = net.institution(1).client
  const lost = { kind: 'recovery', name: invitee.name, birthDate: BORN, account }
  const { token } = sdk.parsePortalLink((await sdk.createInvitation(office, at(1), lost)).link)
  await sdk.redeemInvitation(
    at(1),
    { token, birthDate: BORN },
    keysFromSeeds(randomBytes(32), randomBytes(32)),
  )
  t.ok(await smtp.next(ADDRESS, /pide recuperar/), 'she hears of a recovery before any approval')
  const [{ id }] = await sdk.listApprovalRequests(office, at(1), { patient: account })
  await sdk.callPortalSigned(office, at(1), 'approval_decline', { id })

  await goTo(page, '/account')
  await page.getByRole('link', { name: 'Cambiarla o quitarla' }).click()
  await press(page, 'Dejar de recibir avisos y alertas')
  await see(page, 'Se quitó su dirección')
  for (const which of ['one', 'the other'])
    t.ok(await smtp.next(ADDRESS, /^Se quitó su dirección/), `${which} hospital says so`)

  await net.restoreGateways()
  t.teardown(() => useMailServer(net, smtp))
  await askForCode(page, ADDRESS)
  await see(page, 'Abrir la bandeja de salida')
  const visitor = await openDevice(at(2).portal)
  await visitor.getByRole('link', { name: 'E-mail outbox' }).click()
  await see(visitor, `From City Hospital to ${ADDRESS}`)
  await checkScreen(t, visitor, 'mail-outbox')
  await handOn(visitor)
}
