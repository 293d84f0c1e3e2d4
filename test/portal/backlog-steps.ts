// A patient and a clinician at another hospital's portal see that City Hospital has unapplied messages.
// The test adds the warning to the nodes' answers. gateway/feed/backlog-steps.ts has real nodes give it.
import { emergencyCardText } from '../../client/emergency/index.ts'
import { checkLayout, checkScreen, goTo, PHONE, see, signInAs } from '../helpers/clients/browser.ts'
import { press } from '../helpers/clients/portal-join.ts'
import { enrolPatient } from '../helpers/scenes/gateway-patient.ts'

const WARNING = /^City Hospital has had updates waiting since .*\d:\d\d.* may be missing\.$/
const UNAPPLIED = { member: 1, name: 'city-hospital', sinceMs: Date.now() - 3_600_000 }

function addWarning(socket) {
  const server = socket.connectToServer()
  const methods = new Map()
  socket.onMessage((frame) => {
    const { id, method } = JSON.parse(frame)
    methods.set(id, method)
    server.send(frame)
  })
  server.onMessage((frame) => {
    const answer = JSON.parse(frame)
    if (answer.result && methods.get(answer.id) === 'chart_records')
      answer.result.unapplied = UNAPPLIED
    socket.send(JSON.stringify(answer))
  })
}

export async function backlogSteps(t, net, openDevice) {
  const { subject } = await enrolPatient(net, 1, null)
  const page = await openDevice(net.gateway(2).portal, PHONE)
  await page.routeWebSocket(/\/ws$/, addWarning)
  await page.reload()

  await signInAs(page, 'Ana Silva')
  await see(page, WARNING)
  await checkScreen(t, page, 'home-unapplied')
  await goTo(page, '/records')
  await see(page, WARNING)
  await press(page, 'Lock')
  await see(page, 'Your health records, under your control')

  await signInAs(page, 'Dr Rao', '/break-glass')
  const card = emergencyCardText({ chain: net.chain.id, accounts: [subject] })
  await page.getByLabel('Text of the card').fill(card)
  await page.getByLabel('Why is this an emergency?').fill('found unconscious')
  for (const name of ['Continue', 'Open the summary']) await press(page, name)
  await see(page, WARNING)
  await checkLayout(t, page, 'emergency-unapplied')
  await page.context().close()
}
