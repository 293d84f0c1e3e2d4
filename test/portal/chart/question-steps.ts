// A patient whom the default for emergencies does not cover is asked on Home.
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { readAnswer } from '../../../contracts/emergency/answers.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { createInvitation } from '../../../main/sdk/portal.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { checkScreen, goTo, handOn, PHONE } from '../../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  identify,
  keepRecoveryCode,
  press,
} from '../../helpers/clients/portal-join.ts'

export async function questionSteps(t, net, openDevice) {
  const { portal } = net.gateway()
  const { client } = net.institution(1)
  const invitee = { kind: 'patient', name: 'Ida Marek', birthDate: '1988-03-09' }
  const { account, link } = await createInvitation(client, { member: 1, portal }, invitee)
  const patient = fromHex(account)
  await sendAndWait(client, { contract: 'emergency', call: 'askFirst', args: { patient } })
  const page = await openDevice(portal, PHONE)
  await addPasskeyDevice(page)
  await page.goto(link)
  await identify(page, invitee.birthDate)
  await press(page, 'Use a passkey')
  t.notOk(await page.getByLabel('Include all medicines I take now').isChecked())
  await press(page, 'Decide later')
  await page.locator('.recovery-code').waitFor()
  await keepRecoveryCode(page)
  await goTo(page, '/home')
  await page.getByText('This can save your life').waitFor()
  await checkScreen(t, page, 'emergency-question')
  await press(page, 'Yes, show them')
  await page.getByText('Your answer is saved').waitFor()
  const answer = await remoteState(client, 'linearizable').read((rows) => readAnswer(rows, patient))
  t.has(answer, { state: 'yes', isOwn: true })
  await handOn(page)
}
