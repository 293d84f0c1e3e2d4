// Staff run their institution, and patients prepare for emergencies, in Chromium on four nodes.
import { createHash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { keysFromSeeds } from '../../client/account.ts'
import { enrolAccount, getLinkedAccounts, publishDirectory } from '../../client/actions/all.ts'
import { breakGlass } from '../../client/actions/emergency/break-glass.ts'
import { getEmergencyChoices } from '../../client/actions/emergency/emergency-choices.ts'
import { listEmergencies } from '../../client/actions/emergency/emergency-reviews.ts'
import { getFamily } from '../../client/actions/family/get-family.ts'
import { nameGuardians } from '../../client/actions/family/guardians.ts'
import { postToPortal, signedMethod } from '../../client/gateway/call.ts'
import * as portal from '../../main/sdk/portal.ts'
import { NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import { enrolPatient } from '../../institution/enrolment/enrolment.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SPECIALTIES } from '../../primitives/calls/attributes.ts'
import { createSigner } from '../../primitives/signature.ts'
import {
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { nameContact } from './life/switch-steps.ts'
import { outageSteps } from './outage-steps.ts'
import { proposalSteps } from './proposal-steps.ts'
import { followToReads, reviewElsewhere, reviewWithNote } from './review-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const DAY_MS = 86_400_000
const MRN = 'https://hospital.example/mrn'

const button = (page, name) => page.getByRole('button', { name, exact: true })
const fileOf = (name, content) => ({
  name,
  mimeType: 'application/json',
  buffer: Buffer.from(content),
})

/** A patient with one ordinary record and one closed one. */
function bundleOf({ family, number, birthDate = '1990-04-05' }) {
  const id = randomUUID()
  const subject = { reference: `Patient/${id}` }
  const resources = [
    {
      resourceType: 'Patient',
      id,
      identifier: [{ system: MRN, value: number }],
      name: [{ given: ['Zoë'], family }],
      birthDate,
    },
    {
      resourceType: 'Observation',
      id: randomUUID(),
      status: 'final',
      code: { text: 'Body height' },
      subject,
    },
    { resourceType: 'Condition', id: randomUUID(), code: { text: 'HIV infection' }, subject },
  ]
  const entry = resources.map((resource) => ({ resource }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

await t.test('the portal for staff, and for emergencies', { timeout: 1_800_000 }, async (t) => {
  const net = await startSampleNetwork(t)
  const { network, gateway, institution, person, folderOf } = net
  const openDevice = await startBrowser(t)
  const at = { member: 1, portal: gateway(1).portal }
  const [adler, rao, ana, ben, weber] = await Promise.all(
    ['adler', 'rao', 'ana', 'ben', 'weber'].map(person),
  )
  const open = async (name, path, viewport) => {
    const page = await openDevice(at.portal, viewport)
    await signInAs(page, name, path)
    return page
  }
  const family = `Quill${Date.now()
    .toString(36)
    .replaceAll(/\d/g, (digit) => 'ghijklmnop'[digit])}`
  const fullName = `Zoë ${family}`
  const number = String(Date.now())
  const desk = await open('Kim Adler', '/import', DESKTOP)

  await t.test('an administrator imports a file after its preview', LONG, async (t) => {
    const choose = (file) => desk.getByLabel('File to import').setInputFiles(file)
    await choose(fileOf('broken.json', '{"resourceType": "Bundle", "entry": ['))
    await see(desk, /This file cannot be read: .+ Nothing was stored/)

    const file = fileOf('Zoë’s chart.json', bundleOf({ family, number }))
    await choose(file)
    await see(desk, 'No account')
    await see(desk, '1 closed record')
    await see(desk, 'Condition · HIV')
    await see(desk, /It has the medical code \w+|It mentions “/)
    t.strictSame(await institution().door.searchPatients(family), [], 'a preview stores nothing')
    await checkScreen(t, desk, 'import-preview')
    await button(desk, 'Import 3 records').click()
    await see(desk, '3 records stored.')
    await checkScreen(t, desk, 'import-done')

    const upload = { name: file.name, bytes: file.buffer }
    const again = await portal.runImport(adler.client, at, upload, { enrol: true })
    t.match(again, { stored: 0, alreadyStored: 3, enrolled: 0 }, 'a repeat stores nothing twice')
    const other = {
      name: 'x.json',
      bytes: Buffer.from(bundleOf({ family, number, birthDate: '1950-01-01' })),
    }
    t.match((await portal.previewImport(adler.client, at, other)).patients, [{ match: 'mismatch' }])
    await t.rejects(portal.runImport(adler.client, at, other), { code: 'PATIENT_MISMATCH' })
  })

  await t.test(
    'a file without an identifier goes to the patient who is chosen',
    LONG,
    async (t) => {
      const name = [{ given: ['Zoë'], family }]
      // A Patient that adds nothing to the stored one makes no version.
      const details = { name, birthDate: '1990-04-05', gender: 'female' }
      const patient = { resourceType: 'Patient', id: randomUUID(), ...details }
      await button(desk, 'Import another file').click()
      await desk
        .getByLabel('File to import')
        .setInputFiles(fileOf('p.json', JSON.stringify(patient)))
      await desk.getByLabel(`${fullName}, born 5 Apr 1990`).check()
      await button(desk, 'Import 1 record').click()
      await see(desk, '1 record stored.')
      t.equal((await institution().door.searchPatients(family)).length, 1, 'no second account')
    },
  )

  await t.test('an administrator invites the imported patient and a colleague', LONG, async (t) => {
    await goTo(desk, '/invite')
    await desk.getByLabel('Name or record number').fill(number)
    await button(desk, 'Find').click()
    await button(desk, `Invite ${fullName}`).click()
    await checkScreen(t, desk, 'invite-patient')
    await button(desk, 'Make the invitation').click()
    const link = await desk.getByLabel('Invitation link', { exact: true }).inputValue()
    await checkScreen(t, desk, 'invite-link')
    const [stored] = await institution().door.searchPatients(family)
    const [newest] = await portal.listInvitations(adler.client, at)
    t.match(newest, { name: fullName, account: toHex(stored.account) })
    t.ok(link.startsWith(at.portal))

    await button(desk, 'Done').click()
    await button(desk, 'Invite a colleague').click()
    await desk.getByLabel('Full name').fill(`Nurse ${family}`)
    await desk.getByLabel('Role').selectOption('Nurse')
    await checkScreen(t, desk, 'invite-staff')
    await button(desk, 'Make the invitation').click()
    await button(desk, 'Done').click()
    await button(desk, `Cancel the invitation of Nurse ${family}`).click()
    await see(desk, 'The invitation is cancelled.')
    await checkScreen(t, desk, 'invite')
    const names = (await portal.listInvitations(adler.client, at)).map(({ name }) => name)
    t.strictSame(
      names.filter((name) => name.endsWith(family)),
      [fullName],
    )
  })

  await t.test('an administrator certifies and withdraws a specialty', LONG, async (t) => {
    const specialty = async () => {
      const params = { account: toHex(weber.id), consistency: 'linearizable' }
      const { attributes } = await adler.client.callSigned('identity_account', params)
      return attributes.find(({ attribute }) => attribute === 'specialty')?.value
    }
    await goTo(desk, '/staff')
    await see(desk, 'Jo Weber')
    await checkScreen(t, desk, 'staff')
    await desk.getByRole('button', { name: 'Jo Weber' }).click()
    await button(desk, 'Change specialty').click()
    await desk.getByRole('combobox', { name: 'Specialty' }).selectOption('Public health')
    await checkScreen(t, desk, 'staff-certify')
    await button(desk, 'Certify').click()
    await see(desk, /Public health, until/)
    t.equal(await specialty(), SPECIALTIES['public-health'])
    const listed = (await portal.listStaff(adler.client, at)).find(
      ({ name }) => name === 'Jo Weber',
    )
    t.equal(listed.specialty.value, 'public-health')
    t.same(await portal.searchStaff(adler.client, at, 'jo WEB'), { staff: [listed], total: 1 })
    await button(desk, 'Change specialty').click()
    await button(desk, 'Withdraw').click()
    await see(desk, 'Saved.')
    t.equal(await specialty(), undefined)
  })

  await t.test('an administrator links two accounts, and the person leaves', LONG, async (t) => {
    const { client } = institution(1)
    const bytes = () => crypto.getRandomValues(new Uint8Array(32))
    const accounts = []
    for (const name of ['Dr Liv Strand', 'L. Strand']) {
      const keys = keysFromSeeds(bytes(), bytes())
      const { account } = await enrolAccount(client, { kind: 'clinician', keys })
      await publishDirectory(client, { add: [{ account, name }] })
      accounts.push(account)
    }
    await goTo(desk, '/invite')
    await goTo(desk, '/staff')
    await desk.getByRole('button', { name: 'Dr Liv Strand' }).click()
    await button(desk, 'Link another account').click()
    await desk.getByLabel('Find by name').fill('strand')
    await desk.getByRole('radio', { name: 'L. Strand' }).check()
    await checkScreen(t, desk, 'staff-link')
    await button(desk, 'Save').click()
    await see(desk, /Some consents hold for only one of these accounts/)
    await checkScreen(t, desk, 'staff-person')
    await button(desk, 'This person has left').click()
    await button(desk, 'End all access').click()
    await desk.getByText('Suspended', { exact: true }).nth(1).waitFor()
    t.same(
      (await getLinkedAccounts(client, accounts[1])).map(({ account, suspended }) => [
        account,
        suspended,
      ]),
      accounts.map((account) => [account, true]),
    )
  })

  await t.test(
    'the gateway refuses other people, other accounts and altered files',
    LONG,
    async (t) => {
      const forbidden = { code: 'GATEWAY_FORBIDDEN' }
      const upload = { name: 'a.json', bytes: Buffer.from('{}') }
      const raoAt = { member: 2, portal: gateway(2).portal }
      const governanceKey = createSigner(new Uint8Array(32))
      const ballot = {
        proposal: { kind: 'policy', id: '00'.repeat(32) },
        vote: 'no',
        reason: 'other',
        governanceKey,
      }
      const certified = { value: 'administrator', untilMs: Date.now() + DAY_MS }
      const certify = (client, place, account) =>
        portal.certifyStaff(client, place, {
          account: toHex(account),
          attribute: 'role',
          certified,
        })
      for (const [{ client }, place] of [
        [rao, raoAt],
        [adler, raoAt],
        [ana, at],
      ]) {
        await t.rejects(portal.previewImport(client, place, upload), forbidden)
        await t.rejects(portal.runImport(client, place, upload), forbidden)
        await t.rejects(portal.findOwnPatients(client, place, 'Silva'), forbidden)
        await t.rejects(portal.listStaff(client, place), forbidden)
        await t.rejects(certify(client, place, weber.id), forbidden)
        await t.rejects(portal.castBallot(client, place, ballot), forbidden)
      }
      for (const { id } of [rao, ana, adler])
        await t.rejects(certify(adler.client, at, id), forbidden)
      await t.rejects(portal.castBallot(adler.client, at, ballot), { message: /governance key/ })

      const send = (size, body) => {
        const params = {
          name: 'a.json',
          size,
          sha256: createHash('sha256').update('{}').digest('hex'),
        }
        const headers = {
          'content-type': 'application/octet-stream',
          'stele-params': encodeURIComponent(JSON.stringify(params)),
          ...adler.client.signedHeaders(signedMethod(1, 'previewImport'), params),
        }
        return postToPortal(at, 'previewImport', { headers, body })
      }
      await t.rejects(send(2, '[]'), { message: /differs from the one that was signed/ })
      await t.rejects(send(portal.UPLOAD_BYTES_MAX + 1, '{}'), { code: 'GATEWAY_TOO_LARGE' })
      const log = readFileSync(join(folderOf(1), 'gateway.log'), 'utf8')
      t.ok(
        log
          .split('\n')
          .some((line) => line.includes(toHex(adler.id)) && line.includes('startImport')),
      )
      t.notMatch(log, family, 'the log names who acted, and no patient')
    },
  )

  const skip = process.env['STELE_TEST_UP'] !== undefined && 'it would kill a node of that network'
  // It needs St Brigid's custodian, which the proposals' steps stop.
  await t.test('a hospital is cut off, and reads its own charts', { ...LONG, skip }, (t) =>
    outageSteps(t, { net, openDevice, frozen: [1, 2, 4] }),
  )

  await proposalSteps(t, { net, folderOf, at, adler, desk })

  const phone = await open('Ana Silva', '/emergency')

  await t.test('the patient sees break-glass live, and an officer reviews it', LONG, async (t) => {
    await see(phone, 'What has happened')
    const details = { who: 'Dr Rao', device: 'ward', reason: '<b>unconscious</b> after a fall' }
    await breakGlass(rao.client, { subjects: [ana.id], details })
    await see(phone, /Rao at .+ used emergency access/)

    const officer = await open('Jo Weber', '/reviews', DESKTOP)
    await see(officer, details.reason)
    await see(officer, /Silva.*1984/i)
    await see(officer, 'No alerts')
    await checkScreen(t, officer, 'reviews')
    await followToReads(t, officer)
    await reviewWithNote(t, officer)
    await see(officer, 'Nothing waits for review')
    await see(phone, 'It was needed.')
    t.match((await listEmergencies(ana.client)).emergencies.at(-1).reviews, [
      { outcome: /^justified$/ },
    ])
    await handOn(officer)
    await reviewElsewhere(t, { net, openDevice })
  })

  await t.test('the patient names a contact, and vetoes their request', LONG, async (t) => {
    const contact = await open('Ben Okafor', '/emergency/helping')
    const guardians = async () => (await getFamily(ana.client)).circle?.guardians.map(toHex)

    await nameContact(phone, contact, 'Ben Okafor')
    t.strictSame(await guardians(), [toHex(ben.id)])
    await checkScreen(t, phone, 'contacts')

    await see(contact, 'Ana Silva')
    await button(contact, 'Ask for emergency access').click()
    await button(contact, 'Yes, go on').click()
    await see(contact, 'Your request is recorded.')
    await checkScreen(t, contact, 'helping')

    await goTo(phone, '/emergency')
    await see(phone, 'Someone is asking to read your records')
    await checkScreen(t, phone, 'emergency')
    await button(phone, 'Stop this').click()
    await see(phone, 'Stopped. The request has ended.')
    t.notOk((await getFamily(ana.client)).petitions.some(({ open }) => open))
    await button(contact, 'Ask for emergency access').waitFor()

    await nameGuardians(ana.client, { guardians: [ben.id], accessDelayMs: 1_000 })
    await button(contact, 'Ask for emergency access').click()
    await button(contact, 'Yes, go on').click()
    await contact.getByLabel('Why do you need their records?').fill('She is in hospital')
    await button(contact, 'Read their records').click()
    await contact.getByRole('heading', { name: 'Records of Ana' }).waitFor()
    await checkScreen(t, contact, 'helping-records')
    await handOn(contact)

    await goTo(phone, '/emergency/contacts')
    await button(phone, 'Remove Ben Okafor').click()
    await button(phone, 'Remove').click()
    await see(phone, 'You have no contacts yet')
    t.equal(await guardians(), undefined)
  })

  await t.test('the patient disputes an enrolment under her identifier', LONG, async (t) => {
    const identifiers = [
      { system: 'http://hl7.org/fhir/sid/us-ssn', value: `999-${number.slice(-6)}` },
    ]
    const identity = { ...NO_IDENTITY, identifiers }
    await institution(1).door.claimIdentity(ana.id, identity, 'add')
    await institution(1).door.index('flush')
    const { sealKeys } = ben.wallet.account(0)
    const bytes = () => crypto.getRandomValues(new Uint8Array(32))
    await enrolPatient(
      institution(2),
      { id: bytes(), sealKey: sealKeys.publicKey, tagKey: bytes() },
      identity,
      false,
    )
    await goTo(phone, '/emergency')
    await button(phone, 'No, that is not me').click()
    await see(phone, /You said that the new patient at .+ is not you/)
    await button(phone, 'No, that is not me').waitFor({ state: 'detached' })
    t.strictSame(phone.faults, [])
  })

  await t.test('the card is drawn, and the network is shown without a session', LONG, async (t) => {
    await goTo(phone, '/emergency/card')
    await phone.waitForFunction(() => document.querySelector('.emergency-card')?.naturalWidth > 0)
    await checkScreen(t, phone, 'emergency-card')
    const visitor = await openDevice(`${at.portal}/#/network`)
    await see(visitor, 'All 4 nodes are working.')
    t.equal(await visitor.getByText('Keeps working if 1 more node fails.').count(), 2)
    t.equal(await visitor.getByText('Last good backup').count(), 0)
    await checkScreen(t, visitor, 'network')
    await visitor.context().close()
  })

  await t.test('the serving node dies, and both pages go on', { ...LONG, skip }, async (t) => {
    await goTo(phone, '/emergency')
    await goTo(desk, '/network')
    await see(desk, 'All 4 nodes are working.')
    const figure = (title) => desk.getByRole('listitem').filter({ hasText: title })
    await figure('Record packs at risk')
      .getByText(/^None of [1-9]/)
      .waitFor()
    t.match(await figure('Last good backup').innerText(), 'Unknown', 'this network makes none')
    network.nodes[0].child.process.kill('SIGKILL')
    await figure('Record packs at risk').getByText('Unknown').waitFor()
    await see(desk, '3 of 4 nodes are working.')
    await desk.getByRole('listitem').first().getByText('Down', { exact: true }).waitFor()
    await see(desk, 'Node 1 · It answers neither this device nor the node that made this list.')
    t.equal(await desk.getByText('Works, but no more nodes may fail.').count(), 2)

    await phone.getByLabel('Include sensitive records').check()
    await button(phone, 'Save my choices').click()
    await see(phone, 'Saved at all your hospitals.')
    for (const relation of [0, 1])
      t.equal(
        (await getEmergencyChoices(ana.client, { account: ana.wallet.account(relation) })).level,
        'R',
      )
    await checkScreen(t, desk, 'network-failed')
  })

  await t.test('a second node dies, and the pages say so', { ...LONG, skip }, async (t) => {
    const banner = (page) => page.getByRole('banner').getByText('network is down')
    t.equal(await banner(phone).count(), 0)
    network.nodes[1].child.process.kill('SIGKILL')
    for (const page of [phone, desk]) await banner(page).waitFor()
    await checkScreen(t, phone, 'network-down')
  })
})
