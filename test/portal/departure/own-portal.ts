// The leaver's own gateway after the removal, and the offer to share the same with the successor.
import { listConsents } from '../../../client/actions/index.ts'
import { callPortal } from '../../../client/portal/index.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { checkLayout, checkScreen, goTo, PHONE, see } from '../../helpers/clients/browser.ts'
import { pid, resultOf, newNumber, sendAll } from '../../helpers/clients/feed.ts'
import { press } from '../../helpers/clients/portal-join.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { shareWith } from '../life/sharing-steps.ts'

export const settingsOf = async (net, member) =>
  (await fetch(`${net.gateway(member).portal}/settings.json`)).json()

/** Returns the tests to run after the departure. */
export async function joinBeforeLeaving(scene) {
  const { net, openDevice, LEAVER, SUCCESSOR, portalOf, joinAtLeaver } = scene
  const { page, code, account } = await joinAtLeaver('Ida Marsh', '1975-06-07')
  await shareWith(page, 'Lakeside Clinic', /^Lakeside Clinic/)
  // An open page would go on asking the nodes while the other cases run.
  await page.goto('about:blank')
  const grants = () =>
    listConsents(net.institution(SUCCESSOR).client, { patient: fromHex(account) })

  async function testLostCode(t) {
    await page.goto(portalOf(LEAVER).portal)
    await see(page, 'City Hospital keeps your records now')
    await see(page, 'Bring your recovery code')
    await checkScreen(t, page, 'left')
    await press(page, 'Unlock with passkey')
    t.equal(await page.locator('.recovery-code').innerText(), code)
    await checkScreen(t, page, 'left-code')

    await page.getByRole('link', { name: 'Go to City Hospital' }).click()
    await page.getByLabel('Recovery code').fill(code)
    t.equal(new URL(page.url()).origin, portalOf(SUCCESSOR).portal)
    await press(page, 'Continue')
    await press(page, 'Use a passkey')
    await see(page, 'this has ended, as that hospital has left')
    await checkScreen(t, page, 'ended-home')
  }

  async function testOffer(t) {
    await goTo(page, '/sharing')
    const offer = page.getByRole('button', { name: 'Share the same with City Hospital' })
    await offer.waitFor()
    await see(page, 'because Lakeside Clinic has left the network')
    const { institutions } = await settingsOf(net, SUCCESSOR)
    t.same(
      institutions.map(({ member }) => member),
      [SUCCESSOR, scene.OTHER],
      'the page asks no removed node',
    )
    await checkScreen(t, page, 'ended-sharing')
    const [before, ...others] = await grants()
    t.same([before.grantee.member, others], [LEAVER, []], 'nothing is granted without her act')
    await offer.click()
    await see(page, 'You now share with City Hospital')
    await page.getByRole('button', { name: 'Stop sharing with City Hospital' }).waitFor()
    await checkScreen(t, page, 'ended-shared')
    const [copy, ended] = await grants()
    const { until, purposes, actions, classes, requires, confidentialityMax } = before
    const limits = { until, purposes, actions, classes, requires, confidentialityMax }
    t.has(copy, { status: 'active', grantee: { member: SUCCESSOR }, ...limits })
    t.equal(ended.status, 'revoked')
    await page.context().close()
  }

  async function testAlone(t) {
    await net.network.custodians[LEAVER - 1].stop()
    await net.network.nodes[LEAVER - 1].child.stop()
    const [port] = await freePorts(1)
    await net.reopenGateway(LEAVER, { mllp: { port, client: 'development' } })
    const refused = { status: 503, text: /left the network.*member 1 \(City Hospital\)/ }
    t.match(await net.fhir(LEAVER, 'GET', 'Patient?name=Marsh'), refused)
    t.match(await net.fhir(LEAVER, 'POST', 'Patient', { resourceType: 'Patient' }), refused)
    const message = resultOf(pid(newNumber(), 'New^Nina', '19800101'), 1)
    t.same(await sendAll(port, message), ['AR GATEWAY_MEMBER_LEFT'])
    await t.rejects(callPortal(portalOf(LEAVER), 'getWalletCopy', { id: '00'.repeat(32) }), {
      code: 'GATEWAY_MEMBER_LEFT',
    })

    const spanish = await openDevice(portalOf(LEAVER).portal, PHONE, { locale: 'es' })
    await see(spanish, 'Lakeside Clinic dejó esta red')
    await spanish.getByRole('link', { name: 'Ir a City Hospital' }).waitFor()
    await checkLayout(t, spanish, 'left-spanish')
    await spanish.context().close()
  }

  return { testLostCode, testOffer, testAlone }
}
