// Two officers record the choices of a patient who has no device. Later she joins, and finds them.
import { exportAudit, fromHex, listPatients, readChart } from '../../../client/index.ts'
import { createInvitation } from '../../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  identify,
  keepRecoveryCode,
  press,
} from '../../helpers/clients/portal-join.ts'
import { openAtDesk, openTrail } from './desk-steps.ts'
import { approveOnPaper, chooseWhom, recordSigned } from './paper-steps.ts'
import { cardTitled, typeCode } from './recovery-steps.ts'

const NAME = 'Rosa Quiroga'
const birthDate = '1938-03-09'
const identifier = { system: 'urn:example:mrn', value: 'PAPER-1' }

export async function chooseOnPaper(t, { net, openDevice }) {
  const at = { member: 1, portal: net.gateway(1).portal }
  const name = [{ given: ['Rosa'], family: 'Quiroga' }]
  const { json } = await net.fhir(1, 'POST', 'Patient', {
    resourceType: 'Patient',
    identifier: [identifier],
    name,
    birthDate,
  })
  const subject = fromHex(json.id)
  const [rao, weber, adler] = await Promise.all(['rao', 'weber', 'adler'].map(net.person))
  const details = { who: 'Dr Rao', device: 'test', reason: 'a visit' }
  const raoReads = () => readChart(rao.client, { subject, purpose: 'TREAT', details })
  const first = await openDevice(at.portal, DESKTOP)
  await signInAs(first, 'Kim Adler')
  await openAtDesk(first, NAME)

  await press(first, 'Record a request for a copy')
  await see(first, 'A privacy officer of City Hospital can copy all your records for you')
  await press(first, 'Back')

  await press(first, 'Record a consent')
  await chooseWhom(first, 'Dr Rao')
  await first.getByLabel('Mental health').check()
  await checkScreen(t, first, 'paper-questions')
  await press(first, 'Next')
  await see(
    first,
    'Dr Rao (Lakeside Clinic) can read all kinds of record. This includes mental health.',
  )
  await first.getByLabel('Español').check()
  await see(first, /puede leer.*salud mental/)
  await press(first, 'Record the choice')
  await see(first, 'Tick the box once the patient has signed.')
  await checkScreen(t, first, 'paper-form')
  await first.emulateMedia({ media: 'print' })
  t.match(await first.locator('main').innerText(), /^Usted decide.*Rosa Quiroga.*por el hospital$/s)
  await first.emulateMedia({ media: null })
  await recordSigned(first)
  await see(first, 'The officer who recorded a choice cannot approve it')
  await t.rejects(raoReads(), { code: 'CLIENT_ACCESS_DENIED' })

  const second = await openDevice(at.portal)
  await signInAs(second, 'Jo Weber', '/approvals')
  await see(second, 'This includes mental health.')
  await checkScreen(t, second, 'paper-approval')
  await approveOnPaper(second, NAME)
  t.equal((await raoReads()).resources.length, 1)
  t.match((await listPatients(rao.client, { match: 'Quiroga' })).patients, [
    { name: NAME, birthDate },
  ])

  await press(first, 'Record a refusal')
  await press(first, 'Next')
  await chooseWhom(first, 'Dr Rao')
  await first.getByLabel('Only some topics').check()
  await first.getByLabel('HIV').check()
  await checkScreen(t, first, 'paper-refusal')
  await press(first, 'Next')
  await see(first, 'This also holds for staff who treat you.')
  await recordSigned(first)
  t.equal((await raoReads()).resources.length, 1, 'her other records stay open')
  await press(first, 'Record an emergency choice')
  await first.getByLabel('Nothing: no emergency access').check()
  await checkScreen(t, first, 'paper-emergency')
  await press(first, 'Next')
  await recordSigned(first)
  await see(first, 'cannot use your records about HIV')
  await checkScreen(t, first, 'paper-desk')
  await press(first, 'Print the emergency card')
  await first.getByRole('img', { name: 'emergency card' }).waitFor()
  await checkScreen(t, first, 'paper-card')

  await openAtDesk(second, NAME)
  await openTrail(second)
  await see(second, 'Jo Weber approved your signed choice to share records (Dr Rao).')
  await checkScreen(t, second, 'paper-trail')

  const events = []
  const handlers = { onMerge: (event) => events.push(event), onWarning() {}, onGap: t.fail }
  await Array.fromAsync(exportAudit(weber.client, { subject, ...handlers }))
  t.equal(
    events[1].outcomeDesc,
    "Jo Weber approved the patient's signed choice to share records (Dr Rao).",
  )

  const { link } = await createInvitation(adler.client, at, {
    kind: 'patient',
    name: NAME,
    birthDate,
    identifier,
  })
  const phone = await openDevice(at.portal)
  await addPasskeyDevice(phone)
  await phone.goto(link)
  await identify(phone, birthDate)
  await press(phone, 'Use a passkey')
  await see(phone, 'Any choices you signed on paper stay')
  await goTo(second, '/approvals')
  const request = cardTitled(second, `${NAME} asks to take over`)
  await typeCode(request, await phone.locator('.short-code').innerText())
  await see(phone, 'What may doctors see in an emergency?')
  await keepRecoveryCode(phone)
  await goTo(phone, '/sharing')
  await see(phone, 'cannot use your records about HIV')
  await press(phone, 'Stop sharing with Dr Rao')
  await press(phone, 'Yes, stop sharing')
  await see(phone, 'You have stopped sharing')
  await t.rejects(raoReads(), { code: 'CLIENT_ACCESS_DENIED' })
  await goTo(phone, '/activity')
  await see(phone, 'Kim Adler recorded your signed choice to refuse access (Dr Rao).')
  await see(phone, 'to refuse access in an emergency.')
  await see(phone, /Kim Adler.*printed your emergency card/)
  await checkScreen(t, phone, 'paper-activity')
  await handOn(first, second, phone)
}
