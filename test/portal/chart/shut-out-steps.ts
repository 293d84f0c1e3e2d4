// A patient of two hospitals shuts out a lost phone, through an outage and two interruptions.
import { randomUUID } from 'node:crypto'
import { getAccountRow } from '../../../client/actions/check-account.ts'
import { fetchTagKey, finishRecovery } from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { keepsKey } from '../../../gateway/portal/invitations/wallet-copies.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { checkScreen, goTo, handOn, see } from '../../helpers/clients/browser.ts'
import { eventually } from '../../helpers/dev.ts'
import { addPasskeyDevice, press, unlockWithPasskey } from '../../helpers/clients/portal-join.ts'

const HOLDER = { name: 'Ines Quiroga', birthDate: '1975-09-30' }
const MEMBERS = [1, 2]
const UNKNOWN = { code: 'WALLET_COPY_UNKNOWN' }

export async function shutOutSteps(t, net, openDevice) {
  const at = (member) => ({ member, portal: net.gateway(member).portal })
  const clientOf = (account, transport = net.transport) =>
    stele.createClient({ chain: net.chain, transport, account })
  const recover = (member, code) => sdk.recoverWallet(clientOf(), at(member), code)
  const chartOf = (client, subject, reason = '') =>
    stele.readChart(client, {
      subject,
      purpose: client === rao.client ? 'TREAT' : 'PATRQT',
      details: { who: 'A reader', device: 'test', reason },
    })
  const rao = await net.person('rao')

  // The wallet and its copies are as release 0.2.0 made them: one seed each, and no list of devices.
  const lost = stele.createWallet({ chain: net.chain.id })
  lost.setHolder(HOLDER)
  for (const member of MEMBERS) {
    const identifier = { system: 'urn:example:mrn', value: randomUUID() }
    const name = [{ family: 'Quiroga', given: ['Ines'] }]
    const patient = { resourceType: 'Patient', identifier: [identifier], name }
    await net.fhir(member, 'POST', 'Patient', { ...patient, birthDate: HOLDER.birthDate })
    const invitee = { kind: 'patient', ...HOLDER, identifier }
    const { link } = await sdk.createInvitation(net.institution(member).client, at(member), invitee)
    const secret = { token: sdk.parsePortalLink(link).token, birthDate: HOLDER.birthDate }
    const { index } = lost.addRecovery(member)
    const account = await sdk.redeemInvitation(at(member), secret, lost.keys(index))
    await finishRecovery(clientOf(), lost, { account, member })
    lost.setTagKey(index, await fetchTagKey(clientOf(lost.account(index))))
    // The second hospital is never shared with the doctor.
    if (index === 0)
      await stele.grantConsentEverywhere(clientOf(), lost, {
        grantee: { account: rao.id },
        types: ['Patient'],
        purposes: ['TREAT'],
        days: 2,
      })
  }
  const oldCode = sdk.newRecoveryCode()
  const oldCopy = {
    wallet: stele.exportWallet(lost),
    name: HOLDER.name,
    recovery: { code: oldCode, generation: 1 },
  }
  const owners = lost.relations.map(({ index, member, seed }) => ({
    client: clientOf(lost.account(index)),
    at: at(member),
    seed,
  }))
  for (const owner of owners) await sdk.putWalletCopy(owner, oldCopy, 0)
  const [first] = owners
  const subject = lost.account(0).id
  await chartOf(rao.client, subject, 'before')
  t.ok(keepsKey(await getAccountRow(first.client), undefined), 'a copy that names no key counts')
  const { token } = await sdk.offerWallet(first.client, at(1), oldCopy)

  const socket = stele.webSocket(`${net.network.nodes[0].rpc.replace(/^http/, 'ws')}/ws`)
  t.teardown(() => socket.close())
  const ends = []
  const handlers = { onEvent() {}, onError: (error) => ends.push(sdk.errorCode(error)) }
  await stele.watchAudit(clientOf(lost.account(0), socket), handlers)
  await stele.watchChart(clientOf(lost.account(0), socket), { subject, purpose: 'TREAT' }, handlers)

  async function restore(code, { isCutOff }) {
    const page = await openDevice(`${at(1).portal}/#/recover`)
    if (isCutOff) await page.route(`${at(2).portal}/api/**`, (route) => route.abort())
    await addPasskeyDevice(page)
    await page.getByLabel('Recovery code').fill(code)
    await press(page, 'Continue')
    await press(page, 'Use a passkey')
    await page.waitForURL(({ hash }) => hash !== '#/recover')
    return page
  }
  const devicesOn = (page) => page.getByRole('listitem').filter({ hasText: 'Chrome on Linux' })
  async function shutOut(page, look = async () => {}) {
    await page.getByRole('link', { name: 'Shut out a lost device' }).click()
    await press(page, 'Unlock with passkey')
    await see(page, 'All your other devices are shut out')
    await look('shut-out')
    await press(page, 'Continue')
    return page.locator('.recovery-code').innerText()
  }
  const CONFIRM = 'I have kept it. Shut out my other devices'

  const phone = await restore(oldCode, { isCutOff: false })
  await press(phone, 'Lock')
  const laptop = await restore(oldCode, { isCutOff: true })
  await devicesOn(laptop).nth(1).waitFor()
  await checkScreen(t, laptop, 'signed-in')
  const code = await shutOut(laptop, (name) => checkScreen(t, laptop, name))
  await checkScreen(t, laptop, 'shut-out-code')

  await laptop.route('**/api/putWalletCopy', (route) => route.abort())
  await press(laptop, CONFIRM)
  await see(laptop, 'are not shut out at City Hospital and Lakeside Clinic yet')
  await t.resolves(recover(1, oldCode), 'while no hospital has the new copy, the old code works')
  await t.resolves(getAccountRow(first.client), 'and so do its keys')

  // The copy is stored, but the answer is lost, and then the laptop too.
  await laptop.route('**/api/putWalletCopy', (route) => route.fetch().then(() => route.abort()))
  await Promise.all([
    laptop.waitForEvent('requestfailed', (request) => request.url().endsWith('putWalletCopy')),
    press(laptop, 'Try again now'),
  ])
  await laptop.context().close()
  const { version, content } = await sdk.ownWalletCopy(first)
  t.equal(content, undefined, 'the old seed does not open the new copy')
  await t.rejects(sdk.putWalletCopy(first, oldCopy, version), { code: 'WALLET_COPY_CHANGED' })

  const tablet = await restore(code, { isCutOff: true })
  const between = stele.importWallet((await recover(1, code)).wallet)
  for (const owner of owners) {
    const { client } = owner
    await t.rejects(sdk.ownWalletCopy(owner), { code: 'GATEWAY_UNAUTHENTICATED' })
    await t.rejects(recover(owner.at.member, oldCode), UNKNOWN, 'the old code')
    await t.rejects(stele.listAudit(client), { code: 'RPC_UNAUTHENTICATED' }, 'the trail')
    await t.rejects(chartOf(client, client.signer().id), { code: 'SIGNER_NOT_ACTIVE' }, 'the chart')
  }
  await t.rejects(sdk.takeWallet(clientOf(), at(1), token), UNKNOWN, 'its link for a device')
  await eventually(async () => ends.length === 2, Boolean)
  t.strictSame(ends, ['RPC_UNAUTHENTICATED', 'RPC_UNAUTHENTICATED'], 'its open feeds end')
  await unlockWithPasskey(phone)
  await goTo(phone, '/account')
  await see(phone, 'This device was shut out')
  await checkScreen(t, phone, 'was-shut-out')

  // With both hospitals in reach, she shuts out the laptop.
  await tablet.unrouteAll()
  const lastCode = await shutOut(tablet)
  await press(tablet, CONFIRM)
  await see(tablet, 'You can throw away your old recovery code')
  await checkScreen(t, tablet, 'shut-out-done')
  await tablet.getByRole('link', { name: 'Check my account' }).click()
  await see(tablet, 'Your sharing and your refusals still hold')
  await t.rejects(getAccountRow(clientOf(between.account(1))), { code: 'RPC_UNAUTHENTICATED' })

  const copy = await recover(2, lastCode)
  t.strictSame([copy.devices.length, copy.rotating], [1, {}])
  const wallet = stele.importWallet(copy.wallet)
  for (const { index } of wallet.relations) {
    const account = wallet.account(index)
    const row = await getAccountRow(clientOf(account))
    t.strictSame(
      [row.signKeys.length, ...row.sealKeys.map(({ key }) => toHex(key))],
      [1, toHex(account.sealKeys.publicKey)],
    )
    t.notOk(keepsKey(row, undefined), 'a copy that names no key has ended')
    t.equal((await chartOf(clientOf(account), account.id)).resources.length, 1, 'her records stay')
  }
  await chartOf(rao.client, subject, 'after')
  const own = clientOf(wallet.account(0))
  const reasons = async () =>
    (await stele.listAudit(own)).entries
      .filter(({ decision }) => toHex(decision.requester) === toHex(rao.id))
      .map(({ details }) => details?.reason)
  const opened = await eventually(reasons, (all) => all.includes('after'))
  t.strictSame([...new Set(opened)], ['after', 'before'], 'her consent and her trail stay')
  const { patients } = await stele.listPatients(rao.client, { match: HOLDER.name })
  t.match(patients, [{ accounts: { length: 1 }, unconfirmed: 0 }], 'her doctor lists her as before')
  const sent = tablet.sent.join('\n')
  const secrets = [
    lastCode,
    copy.devices[0].id,
    ...copy.wallet.relations.flatMap(({ laterSeeds }) => laterSeeds),
  ]
  t.strictSame(
    secrets.filter((each) => sent.includes(each)),
    [],
  )

  await goTo(tablet, '/account')
  await tablet.getByRole('button', { name: 'Remove from this device' }).click()
  await press(tablet, 'Remove')
  await see(tablet, 'You join by invitation')
  await eventually(
    () => recover(1, lastCode),
    ({ devices }) => devices[0].isRemoved,
  )
  t.strictSame([...phone.faults, ...tablet.faults], [])
  // Later files share this network, and count the doctor's patients.
  for (const { id } of await stele.listConsents(own))
    await stele.revokeConsent(own, stele.fromHex(id))
  await handOn(phone, tablet)
}
