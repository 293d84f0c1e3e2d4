// Invitations, locking, more hospitals and devices, and recovery, on a real network.
import { execFile } from 'node:child_process'
import { argon2Sync, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import {
  createClient,
  createWallet,
  erasePatient,
  getErasureStatus,
  getAccount,
} from '../../client/index.ts'
import { getDirectories, grantConsent, importWallet, listConsents } from '../../client/index.ts'
import { exportWallet, listDirectives, revokeConsent } from '../../client/index.ts'
import { sendAndWait, setDirective } from '../../client/index.ts'
import { sendUntilAccepted } from '../../client/consent-sequence.ts'
import { getKeyChange } from '../../client/family/index.ts'
import * as sdk from '../../main/sdk/portal.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import {
  checkScreen,
  goTo,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { ruleOf, termsOf } from '../helpers/worlds/consent-world.ts'
import { bytes32, signerOf } from '../helpers/contract-world.ts'
import {
  addPasskeyDevice,
  identify,
  joinWithPasskey,
  keepRecoveryCode,
} from '../helpers/clients/portal-join.ts'
import { press, unlockWithPasskey } from '../helpers/clients/portal-join.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { shutOutSteps } from './chart/shut-out-steps.ts'
import { findSteps } from './find-steps.ts'
import { resumeSteps } from './resume-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const NAME = 'Eva Lind'
const BORN = '1990-04-12'
const PASSPHRASE = 'plum ladder quiet ocean'

let net, openDevice
t.test('the network starts', LONG, async () => {
  net = await startSampleNetwork(t, { members: 2 })
  openDevice = await startBrowser(t)
})

const at = (member) => ({ member, portal: net.gateway(member).portal })
const invite = (member, invitee) =>
  sdk.createInvitation(net.institution(member).client, at(member), invitee)
const newPatient = () => {
  const identifier = { system: 'urn:example:mrn', value: randomUUID() }
  return { kind: 'patient', name: NAME, birthDate: BORN, identifier }
}
const tokenOf = ({ link }) => sdk.parsePortalLink(link).token
const clientOf = (account) => createClient({ chain: net.chain, transport: net.transport, account })

function newKeys() {
  const wallet = createWallet({ chain: net.chain.id })
  return wallet.keys(wallet.addRelation(1).index)
}

async function stele(...args) {
  const config = join(net.folderOf(1), 'custodian.yaml')
  const command = [...args, '--config', config, '--json']
  return JSON.parse(
    (await promisify(execFile)(join(import.meta.dirname, '../../node/stele'), command)).stdout,
  )
}

async function choosePassphrase(page) {
  await page.getByLabel('New passphrase').fill(PASSPHRASE)
  await page.getByLabel('Type it again').fill(PASSPHRASE)
  await press(page, 'Save passphrase')
}

async function enterPassphrase(page, passphrase) {
  await page.getByLabel('Passphrase').fill(passphrase)
  await press(page, 'Unlock with passphrase')
}

const storedIn = async (page) =>
  JSON.stringify(await page.context().storageState({ indexedDB: true }))

/** Opens a browser's wallet as the page does, but with Node's quicker Argon2id. */
async function keyringOf(page) {
  const { origins } = JSON.parse(await storedIn(page))
  const { passphrase: lock, box } = origins.flatMap((each) => each.indexedDB)[0].stores[0]
    .records[0].value
  const secret = argon2Sync('argon2id', {
    message: PASSPHRASE,
    nonce: fromHex(lock.salt),
    memory: lock.memoryKiB,
    passes: lock.passes,
    parallelism: 1,
    tagLength: 32,
  })
  const key = await sdk.openBox(secret, lock.box)
  return JSON.parse(Buffer.from(await sdk.openBox(key, box)).toString())
}

t.test('the rules of invitations', LONG, async (t) => {
  const { client: admin } = await net.person('adler')
  const { client: ana, id: anaId } = await net.person('ana')
  const refused = (promise, code, why) => t.rejects(promise, { code }, why)
  await refused(sdk.createInvitation(ana, at(1), newPatient()), 'GATEWAY_FORBIDDEN', 'a patient')
  await refused(sdk.createInvitation(admin, at(2), newPatient()), 'GATEWAY_FORBIDDEN', 'elsewhere')
  await refused(invite(1, { ...newPatient(), birthDate: '1990-02-30' }), 'GATEWAY_BAD_REQUEST')
  const claimed = {
    kind: 'patient',
    name: 'Ana Silva',
    birthDate: '1984-06-02',
    account: toHex(anaId),
  }
  await refused(invite(1, claimed), 'INVITATION_ACCOUNT_CLAIMED')
  await refused(invite(2, claimed), 'INVITATION_NOT_PATIENT')

  const staff = await stele('invite', '--name', 'Cleo Park', '--role', 'clerk')
  const keys = newKeys()
  const id = await sdk.redeemInvitation(at(1), { token: tokenOf(staff) }, keys)
  const clerk = clientOf({ id, ...keys })
  const nurse = { kind: 'staff', name: 'Nia Bell', role: 'nurse' }
  await refused(sdk.createInvitation(clerk, at(1), nurse), 'GATEWAY_FORBIDDEN', 'a clerk, staff')
  const forNurse = await sdk.createInvitation(admin, at(1), nurse)
  await refused(sdk.cancelInvitation(clerk, at(1), forNurse.id), 'GATEWAY_FORBIDDEN')
  const borrowed = {
    ...keys,
    signer: { publicKey: keys.signer.publicKey, sign: (bytes) => newKeys().signer.sign(bytes) },
  }
  const withBorrowed = sdk.redeemInvitation(at(1), { token: tokenOf(forNurse) }, borrowed)
  await refused(withBorrowed, 'GATEWAY_UNAUTHENTICATED', "another person's public keys")
  await sdk.cancelInvitation(admin, at(1), forNurse.id)
  await refused(sdk.previewInvitation(at(1), { token: tokenOf(forNurse) }), 'INVITATION_UNKNOWN')

  const patient = newPatient()
  const first = await sdk.createInvitation(clerk, at(1), patient)
  const preview = (birthDate) => sdk.previewInvitation(at(1), { token: tokenOf(first), birthDate })
  t.strictSame(await preview(), { kind: 'patient', expiresMs: first.expiresMs }, 'no name yet')
  const guesses = await Promise.all(
    [1, 2, 3, 4, 5, 6].map((day) => preview(`1990-01-0${day}`).catch(sdk.errorCode)),
  )
  t.equal(guesses.filter((code) => code === 'INVITATION_BIRTH_DATE').length, 4)
  await refused(preview(BORN), 'INVITATION_LOCKED')
  const listed = await sdk.listInvitations(clerk, at(1))
  t.match(listed[0], { id: first.id, state: /^locked$/ })
  t.ok(listed.every(({ kind }) => kind === 'patient'))
  await refused(invite(1, { ...patient, birthDate: '1971-01-01' }), 'PATIENT_MISMATCH')

  const second = await stele('invite', '--subject', patient.identifier.value)
  t.equal(second.account, first.account)
  await refused(preview(BORN), 'INVITATION_UNKNOWN', 'a new invitation ends the earlier one')
  const secret = { token: tokenOf(second), birthDate: BORN }
  const rivals = [newKeys(), newKeys()]
  const outcomes = await Promise.all(
    rivals.map((each) => sdk.redeemInvitation(at(1), secret, each).then(toHex, sdk.errorCode)),
  )
  t.strictSame(outcomes.toSorted(), [first.account, 'INVITATION_USED'].toSorted())
  await net.restartGateway(1)
  const again = await sdk.redeemInvitation(at(1), secret, rivals[outcomes.indexOf(first.account)])
  t.equal(toHex(again), first.account, 'the same keys can repeat it after a crash')
})

t.test('a patient joins, adds a hospital and a device, and recovers', LONG, async (t) => {
  const [first, second] = await Promise.all([invite(1, newPatient()), invite(2, newPatient())])
  const phone = await openDevice(at(1).portal)
  await addPasskeyDevice(phone)
  // Like a password manager that says nothing about its secret until the passkey is used.
  await phone.addInitScript(() => {
    const create = navigator.credentials.create.bind(navigator.credentials)
    navigator.credentials.create = async (options) =>
      Object.assign(await create(options), { getClientExtensionResults: () => ({ prf: {} }) })
  })
  await phone.reload()
  await see(phone, 'You join by invitation')
  await phone.goto(first.link)
  await identify(phone, '1990-04-13')
  await see(phone, 'You have 4 more tries')
  t.equal(phone.url(), `${at(1).portal}/#/join`, 'the token has left the address bar')
  await checkScreen(t, phone, 'join')
  await identify(phone, BORN)
  await see(phone, `Hello, ${NAME}`)
  await checkScreen(t, phone, 'protect')

  // The institution gives the keys to the account, but its answer is lost.
  await phone.route('**/api/redeemInvitation', (route) => route.fetch().then(() => route.abort()), {
    times: 1,
  })
  await press(phone, 'Use a passkey')
  await see(phone, 'cannot reach the service')
  await phone.goto(at(1).portal)
  await unlockWithPasskey(phone)
  await phone.locator('.recovery-code').waitFor()
  await checkScreen(t, phone, 'recovery-code')
  const [file] = await Promise.all([phone.waitForEvent('download'), press(phone, 'Save')])
  const oldCode = await keepRecoveryCode(phone)
  t.match(readFileSync(await file.path(), 'utf8'), oldCode)

  const laptop = await openDevice(first.link)
  await see(laptop, 'This invitation has been used')

  await goTo(phone, '/account/device')
  await press(phone, 'Unlock with passkey')
  const deviceLink = await phone.locator('.device-link').innerText()
  await checkScreen(t, phone, 'add-device')
  await addPasskeyDevice(laptop, { hasPrf: false })
  await laptop.goto(deviceLink)
  await press(laptop, 'Continue')
  await press(laptop, 'Use a passkey')
  await see(laptop, 'cannot lock your account with a passkey')
  await laptop.getByLabel('New passphrase').fill('short')
  await laptop.getByLabel('Type it again').fill('short')
  await press(laptop, 'Save passphrase')
  await see(laptop, 'too easy to guess')
  await checkScreen(t, laptop, 'passphrase')
  await choosePassphrase(laptop)
  await laptop.getByRole('navigation').waitFor()
  await press(laptop, 'Lock')
  const { token: deviceToken } = sdk.parsePortalLink(deviceLink)
  await t.rejects(sdk.takeWallet(clientOf(), at(1), deviceToken), { code: 'WALLET_COPY_UNKNOWN' })

  // The second hospital's link opens its own portal, which has no wallet.
  await phone.goto(second.link)
  await press(phone, 'I already use Stele at City Hospital')
  await unlockWithPasskey(phone)
  await identify(phone, BORN)
  await press(phone, 'Yes, add it')
  await see(phone, 'Lakeside Clinic is now part of your account')
  const child = await invite(2, { ...newPatient(), birthDate: '2020-01-01' })
  await goTo(phone, '/account')
  await phone.getByRole('link', { name: 'Add a hospital' }).click()
  await phone.getByLabel('Invitation link').fill(child.link)
  await press(phone, 'Continue')
  await identify(phone, '2020-01-01')
  await see(phone, `I act for ${NAME}`)
  t.equal(await phone.getByRole('button', { name: `I am ${NAME}` }).count(), 0)

  await goTo(phone, '/account/code')
  await press(phone, 'Unlock with passkey')
  await press(phone, 'Make a new code')
  const code = await keepRecoveryCode(phone)

  await enterPassphrase(laptop, 'not the passphrase')
  await see(laptop, 'That passphrase is not right')
  await checkScreen(t, laptop, 'unlock')
  await enterPassphrase(laptop, PASSPHRASE)
  await laptop.getByRole('navigation').waitFor()
  await goTo(laptop, '/account')
  await laptop
    .getByRole('listitem')
    .filter({ hasText: 'Lakeside' })
    .getByText('code works here')
    .waitFor()
  await checkScreen(t, laptop, 'account')
  for (const member of [1, 2]) {
    const withOld = sdk.recoverWallet(clientOf(), at(member), oldCode)
    await t.rejects(withOld, { code: 'WALLET_COPY_UNKNOWN' }, 'the other device keeps the new code')
  }

  const fresh = await openDevice(at(2).portal)
  await fresh.getByRole('link', { name: 'I have a recovery code' }).click()
  await fresh.getByLabel('Recovery code').fill(code.slice(1))
  await press(fresh, 'Continue')
  await see(fresh, 'There is a mistake in the code')
  await checkScreen(t, fresh, 'recover')
  await fresh.getByLabel('Recovery code').fill(code.toLowerCase().replaceAll('-', ' '))
  await press(fresh, 'Continue')
  await press(fresh, 'Use a passphrase instead')
  await choosePassphrase(fresh)
  await fresh.getByRole('navigation').waitFor()

  const wallet = importWallet((await keyringOf(fresh)).wallet)
  t.strictSame(wallet.holder, { name: NAME, birthDate: BORN })
  t.strictSame(
    wallet.relations.map(({ account }) => toHex(account)),
    [first.account, second.account],
  )
  for (const { member, account, tagKey } of wallet.relations)
    t.equal(toHex(tagKey), toHex(await net.institution(member).door.tagKey(account)))
  const recovered = clientOf(wallet.account(0))
  const choices = { grantee: { member: 2 }, types: ['Observation'], purposes: ['TREAT'], days: 2 }
  await grantConsent(recovered, choices, wallet.tags(0))
  t.equal((await listConsents(recovered)).length, 1, 'the recovered wallet grants a consent')
  const copy = await sdk.recoverWallet(clientOf(), at(1), code)
  t.notMatch(JSON.stringify(copy), 'tagKey')

  const bytes = wallet.relations.flatMap(({ index, seed, tagKey }) => [
    seed,
    tagKey,
    wallet.keys(index).sealKeys.secretKey,
  ])
  const words = [code, oldCode, code.replaceAll('-', ''), PASSPHRASE]
  const encoded = (value) =>
    ['hex', 'base64', 'base64url'].map((as) => Buffer.from(value).toString(as).replaceAll('=', ''))
  const secrets = [...words, ...[...bytes, ...words].flatMap(encoded)]
  for (const page of [phone, laptop, fresh]) {
    const sent = page.sent.join('\n')
    const stored = await storedIn(page)
    t.match(sent, 'WalletCopy')
    t.match(stored, 'passkeys')
    t.strictSame(
      [...secrets, deviceToken].filter((each) => sent.includes(each)),
      [],
      'no secret is sent',
    )
    const personal = [NAME, ...encoded(NAME), BORN, first.account]
    t.strictSame(
      [...secrets, ...personal].filter((each) => stored.includes(each)),
      [],
      'nothing is stored in clear',
    )
    t.strictSame(page.faults, [])
  }

  // Soon after a claim, the erasure waits.
  const { erasures } = await erasePatient(recovered)
  await getErasureStatus(recovered, erasures[0].id, { waitMs: 120_000 })
  await t.rejects(
    sdk.recoverWallet(clientOf(), at(1), code),
    { code: 'WALLET_COPY_UNKNOWN' },
    'erasure drops the copy',
  )
  await goTo(fresh, '/account')
  await see(fresh, 'Your records here were erased')
  t.equal((await keyringOf(fresh)).wallet.relations[0].tagKey, undefined, 'and the tag key')
  await fresh.getByRole('button', { name: 'Remove from this device' }).click()
  await press(fresh, 'Remove')
  await see(fresh, 'You join by invitation')
  await Promise.all([phone.context().close(), handOn(laptop, fresh)])
})

t.test('a patient shuts out a lost device', LONG, (t) => shutOutSteps(t, net, openDevice))

t.test('staff join, and are locked out when idle', LONG, async (t) => {
  const invitee = {
    kind: 'staff',
    name: 'Dr Ode',
    role: 'physician',
    specialty: 'surgery',
    licensed: true,
  }
  const invitation = await invite(2, invitee)
  const page = await openDevice('about:blank')
  await page.clock.install()
  await addPasskeyDevice(page)
  await joinWithPasskey(page, invitation.link)
  const { client } = net.institution(2)
  const { account, state } = (await sdk.listInvitations(client, at(2))).find(
    ({ id }) => id === invitation.id,
  )
  t.equal(state, 'joined')
  const { kind, attributes } = await getAccount(client, fromHex(account))
  t.strictSame(
    [kind, ...attributes.map((each) => each.attribute).sort()],
    ['clinician', 'licence', 'role', 'specialty'],
  )
  const [{ staff }] = await getDirectories(client, { members: [2] })
  t.equal(staff.find((each) => toHex(each.account) === account).name, 'Dr Ode')

  const officer = await invite(2, { kind: 'staff', name: 'Pia Roth', role: 'privacy-officer' })
  const auditor = await sdk.redeemInvitation(at(2), { token: tokenOf(officer) }, newKeys())
  t.equal((await getAccount(client, auditor)).kind, 'auditor')

  await goTo(page, '/account')
  await see(page, 'code works here')
  await page.clock.fastForward('09:00')
  await press(page, 'Stay signed in')
  await page.clock.fastForward('05:00')
  t.ok(await page.getByRole('navigation').isVisible(), 'the answer starts the time again')
  // While a device sleeps no timer runs, and only the date moves on.
  await page.clock.setSystemTime((await page.evaluate(() => Date.now())) + 600_000)
  await see(page, 'Welcome back')
  t.equal(await page.getByText('Dr Ode').count(), 0)
  await page.context().close()
})

t.test('a doctor finds her patients through one box', LONG, (t) => findSteps(t, net, openDevice))

t.test('a doctor follows links, and goes on after a lock', LONG, (t) =>
  resumeSteps(t, net, openDevice),
)

t.test("a thief's wallet copy ends with his key, and the patient reviews", LONG, async (t) => {
  const [ana, rao] = await Promise.all(['ana', 'rao'].map(net.person))
  const send = (client, call, args) =>
    sendAndWait(client, { contract: 'identity', call, args }, { until: 'final' })
  const signer = signerOf('a stolen device')
  const key = { kind: 'sign', value: ed25519KeyId(signer.publicKey) }
  await sendUntilAccepted(ana.client, {}, (seq) => send(ana.client, 'addKey', { seq, key }))
  const thief = clientOf({ id: ana.id, signer })
  const refusal = termsOf([ruleOf('deny', { actors: [{ kind: 'account', value: rao.id }] })])
  await revokeConsent(thief, (await setDirective(ana.client, refusal)).consent)

  const owner = { client: thief, at: at(1), seed: bytes32('seed') }
  const recovery = { code: sdk.newRecoveryCode(), generation: 9 }
  const content = { wallet: exportWallet(ana.wallet), name: NAME, recovery }
  await sdk.putWalletCopy(owner, content, (await sdk.ownWalletCopy(owner)).version)
  const { token } = await sdk.offerWallet(thief, at(1), content)
  const fetchCopy = () => sdk.recoverWallet(clientOf(), at(1), recovery.code)
  t.equal((await fetchCopy()).name, NAME)
  await send(net.institution(1).client, 'suspend', { account: ana.id })
  await send(net.institution(1).client, 'resume', { account: ana.id, without: [key] })
  await t.rejects(fetchCopy(), { code: 'WALLET_COPY_UNKNOWN' })
  await t.rejects(sdk.takeWallet(clientOf(), at(1), token), { code: 'WALLET_COPY_UNKNOWN' })

  const page = await openDevice(net.gateway(1).portal)
  await signInAs(page, 'Ana Silva')
  await page.getByRole('link', { name: /An old device was shut out/ }).click()
  await see(page, 'Your earlier sharing is paused')
  await checkScreen(t, page, 'key-review')
  await press(page, 'Refuse this again')
  await page.getByText('This refusal was lifted').waitFor({ state: 'detached' })
  await press(page, 'Everything left is mine')
  await page.getByText('Your earlier sharing is paused').waitFor({ state: 'detached' })
  t.match(await getKeyChange(ana.client), { cause: 'theft', confirmed: true })
  const [restored] = await listDirectives(ana.client, { consistency: 'linearizable' })
  t.same([restored.status, restored.terms], ['active', refusal])
  // Later files share this network, and Dr Rao reads her chart in them.
  await revokeConsent(ana.client, restored.id)
  t.strictSame(page.faults, [])
})
