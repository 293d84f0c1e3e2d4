// A patient whose phone was stolen gets back in at two hospitals after one visit, in Spanish.
import { nameGuardians } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import {
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  PHONE,
  see,
  signInAs,
} from '../../helpers/clients/browser.ts'
import { eventually } from '../../helpers/dev.ts'
import { addPasskeyDevice, press } from '../../helpers/clients/portal-join.ts'
import { openAtDesk } from './desk-steps.ts'
import { addressOf, clientOf, joinedPatient } from './recovery-scene.ts'
import { approveAsOfficer, cardTitled, makeInvitation, typeCode } from './recovery-steps.ts'

const HOLDER = { name: 'Rosa Ibarra', birthDate: '1968-02-14' }

export async function recoverAtTwoHospitals(t, { net, openDevice }): Promise<void> {
  const city = addressOf(net, 1)
  const [lost, son, rao] = await Promise.all([
    joinedPatient(net, HOLDER, [1, 2]),
    joinedPatient(net, { name: 'Teo Ibarra', birthDate: '1994-07-01' }, [2]),
    net.person('rao'),
  ])
  const sharing = { grantee: { account: rao.id }, types: ['Patient'], purposes: ['TREAT'], days: 2 }
  await stele.grantConsentEverywhere(clientOf(net), lost.wallet, sharing)
  await nameGuardians(lost.clients[1], { guardians: son.ids, threshold: 1, recoveryDelayMs: 1_000 })
  const details = { who: 'Dr Rao', device: 'test', reason: 'a visit' }
  const raoReads = (subject) => stele.readChart(rao.client, { subject, purpose: 'TREAT', details })
  await raoReads(lost.ids[0])

  const [office, officer, contact] = await Promise.all([
    openDevice(city.portal, DESKTOP),
    openDevice(city.portal, DESKTOP),
    openDevice(`${net.gateway(2).portal}/#/recover`),
  ])
  await signInAs(officer, 'Jo Weber', '/more')
  await openAtDesk(officer, HOLDER.name)
  await press(officer, 'Lock the account')
  await press(officer, 'Yes, lock it')
  await see(officer, 'The account is locked')
  await checkScreen(t, officer, 'recovery-desk')

  await signInAs(office, 'Kim Adler', '/invite')
  await office.getByLabel('Name or record number').fill(HOLDER.name)
  await press(office, 'Find')
  await press(office, `Invite ${HOLDER.name} again`)
  await checkScreen(t, office, 'recovery-invite')
  const phone = await openDevice(await makeInvitation(office), PHONE, { locale: 'es' })
  await addPasskeyDevice(phone)
  await phone.getByLabel('Su fecha de nacimiento').fill(HOLDER.birthDate)
  await press(phone, 'Continuar')
  await press(phone, 'Usar una llave de acceso')
  const codeAt = (hospital) => cardTitled(phone, hospital).locator('.short-code').innerText()
  const code = await codeAt('City Hospital')
  await checkScreen(t, phone, 'recovery-code')
  await phone.getByLabel('Lakeside Clinic').check()
  await press(phone, 'Enviar allí mi solicitud')
  await see(phone, 'Aún no se envió')

  await typeCode(office, '1234'.repeat(6))
  await see(office, 'That code does not match')
  await checkScreen(t, office, 'recovery-approve')
  await typeCode(office, code)
  await see(office, '1 of 2 officers have approved')
  await approveAsOfficer(officer, HOLDER.name, code)
  const otherCode = await codeAt('Lakeside Clinic')
  t.not(otherCode, code, 'each hospital gets other keys')
  await phone.goto('about:blank')

  await addPasskeyDevice(contact)
  await contact.getByLabel('Recovery code').fill(son.code)
  await press(contact, 'Continue')
  await press(contact, 'Use a passkey')
  await see(contact, `Has ${HOLDER.name} lost their phone?`)
  await checkScreen(t, contact, 'recovery-contact')
  await typeCode(contact, otherCode)
  for (const client of lost.clients) {
    const refusal = () => stele.getAccountRow(client).then(() => 'works', sdk.errorCode)
    await eventually(refusal, (found) => found === 'RPC_UNAUTHENTICATED')
  }
  await t.rejects(sdk.recoverWallet(clientOf(net), city, lost.code), {
    code: 'WALLET_COPY_UNKNOWN',
  })

  await phone.goto(city.portal)
  await press(phone, 'Desbloquear con llave de acceso')
  await phone.getByText('Ya tiene acceso otra vez').nth(1).waitFor()
  await checkScreen(t, phone, 'recovery-done')
  await phone.getByRole('link', { name: 'Obtener mi nuevo código' }).click()
  const newCode = await phone.locator('.recovery-code').innerText()
  await press(phone, 'Ya guardé mi código')
  await see(phone, 'Se quitó el acceso a un dispositivo robado')
  await checkScreen(t, phone, 'recovery-review')
  await t.rejects(raoReads(lost.ids[0]), 'the theft has paused her consents')
  const review = cardTitled(phone, 'Revise su cuenta en City Hospital')
  await press(review, 'Todo lo que queda es mío')
  await review.waitFor({ state: 'detached' })
  await goTo(phone, '/activity')
  await see(phone, /Dr Rao.* leyó/)
  for (const subject of lost.ids) await t.resolves(raoReads(subject))
  const { patients } = await stele.listPatients(rao.client, { match: HOLDER.name })
  t.match(patients, [{ accounts: { length: 2 } }], 'her doctor lists her as before')
  const copy = await sdk.recoverWallet(
    clientOf(net),
    addressOf(net, 2),
    sdk.parseRecoveryCode(newCode),
  )
  t.same(
    copy.wallet.relations.map(({ account }) => account),
    lost.ids.map(stele.toHex),
  )
  await handOn(office, officer, contact)
}
