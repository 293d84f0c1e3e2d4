// An application on SMART's own `fhirclient` is approved by a patient and by a clinician.
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { appointRepresentative } from '../../client/actions/family/guardians.ts'
import { fromHex, grantConsentEverywhere, listAudit, sendAndWait } from '../../client/index.ts'
import { createInvitation, listSharing, saveSharing } from '../../main/sdk/portal.ts'
import {
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { addPasskeyDevice, identify, joinWithPasskey } from '../helpers/clients/portal-join.ts'
import { press, unlockWithPasskey } from '../helpers/clients/portal-join.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { approvalRules } from './apps/rules.ts'
import { addResults, BORN, HOME, newPerson, startApp, write } from './apps/scene.ts'
import { plotted, saveWeight, sendVitals, startVitalsApp } from './apps/vitals.ts'
import { switchTo } from './life/switch-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const ASKED = 'openid fhirUser offline_access launch/patient patient/Observation.rs'
const outcomeOn = (page) => page.getByText(/^Done (?:for|with) /).innerText()

t.test('applications', { timeout: 3 * LONG.timeout }, async (t) => {
  const net = await startSampleNetwork(t, { members: 2 })
  const { portal } = net.gateway(HOME)
  const [openDevice, startOf] = await Promise.all([startBrowser(t), startApp(t, net)])
  const vitalsApp = await startVitalsApp(t, net)

  async function invite(member, identifier = { system: 'urn:example:mrn', value: randomUUID() }) {
    const { link, account } = await createInvitation(
      net.institution(member).client,
      { member, portal: net.gateway(member).portal },
      { kind: 'patient', name: 'Mira Voss', birthDate: BORN, identifier },
    )
    const name = [{ given: ['Mira'], family: 'Voss' }]
    const details = { id: account, identifier: [identifier], name, birthDate: BORN }
    await write(net, member, 'PUT', `Patient/${account}`, { resourceType: 'Patient', ...details })
    await addResults(net, member, account)
    return { link: `${portal}/${new URL(link).hash}`, account: fromHex(account) }
  }

  await t.test('a patient connects two hospitals, and stops it', LONG, async (t) => {
    const [page, first, second] = await Promise.all([openDevice(portal), invite(HOME), invite(1)])
    await addPasskeyDevice(page)
    await joinWithPasskey(page, first.link, BORN)
    await page.goto(second.link)
    await identify(page, BORN)
    await press(page, 'Yes, add it')
    await see(page, 'is now part of your account')

    await page.goto(startOf(`${ASKED} patient/Condition.rs`))
    await unlockWithPasskey(page)
    await see(page, /computer at Lakeside Clinic unlocks these records for Lab Diary/)
    await page.getByRole('checkbox', { name: 'Conditions' }).uncheck()
    await page.getByRole('checkbox', { name: 'City Hospital' }).check()
    await checkScreen(t, page, 'app-approval')
    await press(page, 'Allow')
    t.match(await outcomeOn(page), /^Done for .*Voss: Sodium 1,Sodium 2$/)
    const { scope } = await page.evaluate(async () => (await window.smart.refresh()).tokenResponse)
    t.same(scope.split(' ').sort(), ASKED.split(' ').sort(), 'without what she unticked')
    const app = page.url()
    const state = await page.evaluate(() => window.smart.state)

    await page.goto(`${portal}/#/activity`)
    await unlockWithPasskey(page)
    await see(page, /Lab Diary .*read .*for a patient.s request/)
    await goTo(page, '/sharing')
    await see(page, 'An app, connected through Lakeside Clinic')
    await see(page, /Lab Diary can read your .*test results/)
    await press(page, 'Stop sharing with Lab Diary')
    await press(page, 'Yes, stop sharing')
    await see(page, 'You have stopped sharing with Lab Diary')

    await page.goto(app)
    t.match(await outcomeOn(page), /^Done with 401/, 'its next request fails')
    const refresh = page.evaluate((kept) => window.FHIR.client(kept).refresh(), state)
    await t.rejects(refresh, /invalid_grant/, 'and so does its refresh')

    await page.goto(startOf('launch/patient patient/*.read'))
    await press(page, 'Español')
    await page.getByRole('button', { name: /^Desbloquear/ }).click()
    await see(page, 'abre estos registros para Lab Diary')
    await press(page, 'No permitir')
    t.match(await outcomeOn(page), 'access_denied')
    await handOn(page)
  })

  await t.test('she stops a sharing as a representative, and while suspended', LONG, async (t) => {
    const [page, { link, account }, ward] = await Promise.all([
      openDevice(portal),
      invite(HOME),
      newPerson(net, 'patient', [HOME]),
    ])
    const identity = (call, args) =>
      sendAndWait(net.institution(HOME).client, { contract: 'identity', call, args })
    async function stop(name) {
      await press(page, name)
      await press(page, 'Yes, stop sharing')
      await see(page, 'You have stopped sharing with')
      await page.keyboard.press('Escape')
    }
    await addPasskeyDevice(page)
    await joinWithPasskey(page, link, BORN)
    const choices = {
      grantee: { member: 1 },
      topics: ['hiv'],
      purpose: 'TREAT',
      until: '2090-01-01',
    }
    const share = () => saveSharing(ward, choices, { saveWallet: async () => {} })
    const counts = async () => {
      const { groups, stopped } = await listSharing(ward)
      return [groups.length, stopped.length]
    }
    await share()
    await appointRepresentative(ward.client, { representative: account })
    await page.reload()
    await unlockWithPasskey(page)
    await switchTo(page, 'A patient of Lakeside Clinic')
    await stop('Stop sharing with City Hospital')
    t.same(await counts(), [0, 1])
    await share()
    t.same(await counts(), [1, 0], 'sharing again replaces the kept limits')

    await page.goto(startOf(ASKED))
    await unlockWithPasskey(page)
    await press(page, 'Allow')
    t.match(await outcomeOn(page), 'Sodium 2')
    await identity('suspend', { account })
    await page.goto(`${portal}/#/sharing`)
    await unlockWithPasskey(page)
    await see(page, 'Your account at Lakeside Clinic is blocked')
    await stop(/^Stop sharing with/)
    await identity('resume', { account, without: [] })
    await page.getByText('Limits that still hold').click()
    await see(page, 'This sharing has stopped')
    await checkScreen(t, page, 'kept-limits')
    await press(page, /^Remove the limits/)
    await see(page, 'The limits are removed')
    await handOn(page)
  })

  await t.test('a clinician picks a patient, or launches from a chart', LONG, async (t) => {
    const { client, wallet } = await newPerson(net, 'patient', [HOME])
    const grantee = { account: (await net.person('rao')).id }
    const holder = { name: 'Olga Lind', birthDate: BORN }
    const choices = { grantee, purposes: ['TREAT'], days: 2 }
    await grantConsentEverywhere(client, wallet, choices, { holder })
    const page = await openDevice(startOf(ASKED), DESKTOP)
    await signInAs(page, 'Dr Rao')
    await press(page, /Olga Lind/)
    await checkScreen(t, page, 'app-clinician')
    await press(page, 'Allow')
    t.equal(await outcomeOn(page), 'Done for Dr Rao: Sodium 2')
    t.match((await listAudit(client)).entries[0].details, { who: 'Dr Rao', device: 'Lab Diary' })

    const desk = await openDevice(`${portal}/#/patients`, DESKTOP)
    await signInAs(desk, 'Dr Rao')
    await press(desk, /Olga Lind/)
    await press(desk, 'Open')
    await press(desk, 'Apps')
    const [tab] = await Promise.all([desk.context().waitForEvent('page'), press(desk, 'Lab Diary')])
    await signInAs(tab, 'Dr Rao')
    await press(tab, 'Allow')
    t.equal(await outcomeOn(tab), 'Done for Dr Rao: Sodium 2')

    await page.goto(vitalsApp)
    // The tab is still signed in as Dr Rao.
    await press(page, /Olga Lind/)
    await see(page, 'It writes under your name, only at Lakeside Clinic')
    await press(page, 'Allow')
    await plotted(page)
    t.same(await saveWeight(page, 64), [64])
    await Promise.all([page, desk].map((each) => each.context().close()))
  })

  await t.test('an application plots what came by HL7, and writes back', LONG, async (t) => {
    const identifier = { system: `urn:uuid:${randomUUID()}`, value: 'V-1' }
    const [page, { link }] = await Promise.all([openDevice(portal), invite(HOME, identifier)])
    await sendVitals(net, identifier)
    await addPasskeyDevice(page)
    await joinWithPasskey(page, link, BORN)
    await page.goto(vitalsApp)
    await unlockWithPasskey(page)
    await see(page, 'Add measurements')
    await see(page, /goes into your records at Lakeside Clinic, marked “From the patient”/)
    await page.getByRole('checkbox', { name: /^Add, change,? and withdraw documents/ }).uncheck()
    await checkScreen(t, page, 'app-writes')
    await press(page, 'Allow')
    t.same(await plotted(page), [
      [74, 72],
      [142, 131],
      [91, 84],
    ])
    t.equal(
      await page.evaluate(() => window.smart.state.tokenResponse.scope),
      'launch/patient patient/Observation.rs patient/Observation.c',
    )
    t.same(await saveWeight(page, 70.5), [74, 72, 70.5])

    await page.goto(`${portal}/#/records`)
    await unlockWithPasskey(page)
    await press(page, /^Results$/)
    const row = await page.getByRole('row', { name: /From the patient/ }).innerText()
    t.match(row, '70.5')
    t.notMatch(row, '72', "apart from the hospital's weights")
    await handOn(page)
  })

  await approvalRules(t, net)
})
