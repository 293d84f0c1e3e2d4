// A patient and a clinician at other hospitals see that City Hospital has unapplied messages.
import { readChart } from '../../client/actions/all.ts'
import { withTransport } from '../../client/create-client.ts'
import { emergencyCardText } from '../../client/emergency/index.ts'
import { leaveUnapplied } from '../gateway/feed/backlog-steps.ts'
import { checkScreen, goTo, PHONE, see, signInAs } from '../helpers/clients/browser.ts'
import { newNumber, pid, resultOf } from '../helpers/clients/feed.ts'
import { eventually } from '../helpers/dev.ts'
import { DETAILS } from '../helpers/networks/chart-network.ts'
import { enrolPatient } from '../helpers/scenes/gateway-patient.ts'

const WARNING = /^City Hospital has had updates waiting since .*\d:\d\d.* may be missing\.$/

export async function backlogSteps(t, net, openDevice) {
  const { subject } = await enrolPatient(net, 1, null)
  const rao = await net.person('rao')
  /** Waits until every node warns, or none does. */
  async function untilWarned(isWarned) {
    const input = { subject, purpose: 'TREAT', details: DETAILS }
    for (const node of net.transport.nodes()) {
      const read = () => readChart(withTransport(rao.client, node), input)
      await eventually(read, ({ unapplied }) => (unapplied !== undefined) === isWarned)
    }
  }
  await leaveUnapplied(t, net, resultOf(pid(newNumber(), 'Ives^Ada', '19610203'), 11))
  await untilWarned(true)

  const patient = await openDevice(net.gateway(3).portal, PHONE, { locale: 'en' })
  await signInAs(patient, 'Ana Silva')
  await see(patient, WARNING)
  await checkScreen(t, patient, 'home-unapplied')
  await goTo(patient, '/records')
  await see(patient, WARNING)
  await patient.context().close()

  const spanish = await openDevice(net.gateway(3).portal, PHONE, { locale: 'es' })
  await signInAs(spanish, 'Ana Silva', '/records')
  await see(spanish, 'City Hospital tiene datos pendientes desde el')
  await checkScreen(t, spanish, 'records-unapplied-es')
  await spanish.context().close()

  const doctor = await openDevice(net.gateway(2).portal)
  await signInAs(doctor, 'Dr Rao', '/break-glass')
  const card = emergencyCardText({ chain: net.chain.id, accounts: [subject] })
  await doctor.getByLabel('Text of the card').fill(card)
  await doctor.getByLabel('Why is this an emergency?').fill('found unconscious')
  for (const name of ['Continue', 'Open the summary'])
    await doctor.getByRole('button', { name }).click()
  await see(doctor, WARNING)
  await checkScreen(t, doctor, 'emergency-unapplied')
  await doctor.context().close()

  await net.reopenGateway(1)
  await untilWarned(false)
}
