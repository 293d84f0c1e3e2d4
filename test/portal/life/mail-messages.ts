// A patient gives her address in Spanish at one hospital, and hears from another.
import { toHex } from '../../../client/index.ts'
import * as sdk from '../../../client/portal/index.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { codeIn } from '../../outside/smtp.ts'
import { store } from './lost-phone-scene.ts'
import { addressOf, askToRecover, joinedPatient, newKeys } from './recovery-scene.ts'

const HOLDER = { name: 'Nuria Campos', birthDate: '1988-04-09' }
const ADDRESS = 'nuria.campos@mail.example'
const ENGLISH = { language: 'en', portal: 1 }
const SPANISH = { language: 'es', portal: 1 }

export const useMailServer = (net, { settings: mail }) =>
  Promise.all([1, 2].map((member) => net.reopenGateway(member, { mail })))

/** `account` is `{ client, at }`. */
export async function confirmAddress(account, smtp, address, preferences = ENGLISH) {
  await sdk.requestMailCode(account, address, preferences)
  const subject = preferences.language === 'es' ? /^Confirme su dirección/ : /^Confirm/
  await sdk.confirmMailCode(account, codeIn(await smtp.next(address, subject)))
}

/** The gateways must have no mail server yet. */
export async function holdInOutbox(t, { net }) {
  const at = addressOf(net, 1)
  const patient = { ...(await enrolPatient(net, 1, null)), at }
  t.match(await sdk.requestMailCode(patient, ADDRESS, ENGLISH), { delivery: 'outbox' })
  const held = await eventually(
    () => sdk.listOutbox(at),
    ({ length }) => length > 0,
  )
  t.match(held, [{ to: ADDRESS, subject: /^Confirm/ }])
}

export async function playMessages(t, { net, smtp, rao, adler }) {
  const [city, lakeside] = [1, 2].map((member) => addressOf(net, member))
  const { clients, ids, identifier, code } = await joinedPatient(net, HOLDER, [1, 2])
  const accounts = [city, lakeside].map((at, index) => ({ client: clients[index], at }))
  await confirmAddress(accounts[0], smtp, ADDRESS, SPANISH)
  await sdk.setMailNews(accounts[0], true)
  t.match(await sdk.syncMailAddress(accounts, SPANISH), { news: { isOn: true } })

  const terms = { identifier, purpose: 'TREAT', days: 1, message: 'About your asthma' }
  await sdk.sendAccessRequest(rao.client, lakeside, terms)
  t.equal(
    (await smtp.next(ADDRESS, /pide acceso/)).text,
    `Alguien pide acceso a sus registros.\n\nPedirlo no le da acceso. Puede responder en el portal.\n\n${city.portal}\n`,
    'the other hospital names nobody, and leads to the portal that has her wallet',
  )
  const subject = { reference: `Patient/${toHex(ids[1])}` }
  const result = { resourceType: 'Observation', status: 'final', code: { text: 'Zinc' }, subject }
  await store(net, result, 2)
  t.equal(
    (await smtp.next(ADDRESS, /algo nuevo/)).text,
    `Hay algo nuevo en el portal.\n\nEs para usted o para alguien a quien representa. Entre para verlo. Puede desactivar estos avisos en Cuenta.\n\n${city.portal}\n`,
    'the other hospital has her choice too, and names no fact',
  )
  await sdk.recoverWallet(rao.client, lakeside, code)
  await smtp.next(ADDRESS, /se abrió en un dispositivo nuevo/)
  t.equal(await sdk.reportNewDevice(accounts[0]), true)
  t.ok(await smtp.next(ADDRESS, /se abrió en un dispositivo nuevo/), 'also after a wallet file')

  const patient = { ...HOLDER, account: toHex(ids[0]) }
  const { id } = await askToRecover(net, adler.client, patient, newKeys())
  t.ok(await smtp.next(ADDRESS, /pide recuperar/), 'she hears of a recovery before any approval')
  await sdk.declineApprovalRequest(adler.client, city, id)

  await sdk.removeMailAddress(accounts[0])
  await sdk.syncMailAddress(accounts, SPANISH)
  for (const which of ['one', 'the other'])
    t.ok(await smtp.next(ADDRESS, /^Se quitó su dirección/), `${which} hospital says so`)
}
