// A doctor opens charts by her hospital's links, and goes on after a lock or a reload.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import { listEmergencies, listEmergencyReviews } from '../../client/emergency/index.ts'
import { emergencyCardText, reviewEmergency } from '../../client/emergency/index.ts'
import { createClient, createWallet, erasePatient, fromHex, listAudit } from '../../client/index.ts'
import { grantConsentEverywhere, revokeConsentEverywhere, sendAndWait } from '../../client/index.ts'
import { awaitIndex } from '../../institution/ingest/flush-index.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { createInvitation, listInvitations } from '../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, goTo, see, signInAs } from '../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey } from '../helpers/clients/portal-join.ts'
import { press, unlockWithPasskey } from '../helpers/clients/portal-join.ts'
import { eventually } from '../helpers/dev.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'

const LONG = { timeout: 600_000 }
const SYSTEM = 'urn:example:mrn'
const NOTE = 'The wound is dry.\nStitches out on Friday.'

const heading = (page, name) => page.getByRole('heading', { name }).first().waitFor()
const field = (page, name) => page.getByLabel(name, { exact: true })
const choose = (page, name) => page.getByRole('button', { name }).first().click()
const shown = (page) => page.locator('main').innerText()
const linkTo = (number) => `/chart?${new URLSearchParams({ system: SYSTEM, number })}`
const entriesOf = (page) =>
  page.evaluate(() => Object.entries(sessionStorage).filter(([name]) => name.startsWith('work ')))

/** Each runs in the page, and makes one kind of storage refuse writes as a full disk does. */
const REFUSALS = {
  IndexedDB: () => {
    IDBObjectStore.prototype.put = () => {
      throw new DOMException('full', 'QuotaExceededError')
    }
  },
  sessionStorage: () => {
    Storage.prototype.setItem = () => {
      throw new DOMException('full', 'QuotaExceededError')
    }
  },
}

async function lock(page) {
  await press(page, 'Lock')
  await see(page, 'Your health records, under your control')
}

async function lockAndUnlock(page, meanwhile) {
  await lock(page)
  await meanwhile?.()
  await unlockWithPasskey(page)
}

async function enrolWallet(net, member) {
  const wallet = createWallet({ chain: net.chain.id })
  const { tagKey } = wallet.addRelation(member)
  const { signer, sealKeys } = wallet.keys(0)
  const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  wallet.setAccount(0, (await enrol(net.institution(member), 'patient', keys)).account)
  return wallet
}

/** `net` has at least two members. The doctor and her patients are new, so nobody else's state changes. */
export async function resumeSteps(t, net, openDevice) {
  const { portal } = net.gateway(1)
  const at = { member: 1, portal }
  const hospital = net.institution(1).client
  const invitee = { kind: 'staff', name: 'Dr Imre', role: 'physician', licensed: true }
  const invitation = await createInvitation(hospital, at, invitee)
  const page = await openDevice('about:blank', DESKTOP, {})
  await addPasskeyDevice(page)
  await joinWithPasskey(page, invitation.link)
  const joined = (await listInvitations(hospital, at)).find(({ id }) => id === invitation.id)
  const grantee = { account: fromHex(joined.account) }
  const rao = await net.person('rao')
  const folder = t.testdir()

  async function newPatient(member, name, condition, number) {
    const wallet = await enrolWallet(net, member)
    const subject = wallet.account(0).id
    const [given, family] = name.split(' ')
    const identifier = [{ system: SYSTEM, value: number }]
    const person = { name: [{ given: [given], family }], birthDate: '1970-03-04', identifier }
    const entry = [
      { resourceType: 'Patient', id: 'p', ...person },
      { resourceType: 'Condition', id: 'c', code: { text: condition } },
    ].map((resource) => ({ resource }))
    const file = join(folder, `${given}-${member}.json`)
    writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
    const source = { system: 'urn:stele:importer', value: 'test' }
    await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
      importFhir(net.institution(member), plan, { subject, source }),
    )
    const { chain, transport } = net
    const client = createClient({ chain, transport, account: wallet.account(0) })
    const share = (to) =>
      grantConsentEverywhere(client, wallet, { grantee: to, purposes: ['TREAT'], days: 2 })
    await share(grantee)
    const stop = () => revokeConsentEverywhere(client, wallet, { grantee })
    return { client, number, share, stop }
  }
  const [ida, otto] = await Promise.all([
    newPatient(1, 'Ida Berg', 'Tennis elbow', 'R-7001'),
    newPatient(1, 'Otto Falk', 'Frozen shoulder', 'R-7002'),
    newPatient(2, 'Ida Berg', 'Hay fever', 'R-7001'),
    newPatient(1, 'Lea Voss', 'Flat feet', 'R-7003'),
    newPatient(2, 'Max Roth', 'Tinnitus', 'R-7003'),
  ])

  await t.test('a link waits for the unlock, and opens the chart', LONG, async (t) => {
    await lock(page)
    await page.goto('about:blank')
    await page.goto(`${portal}/#${linkTo(ida.number)}`)
    await see(page, 'Welcome back')
    t.equal(new URL(page.url()).hash, '#/chart', 'the number has left the address')
    await unlockWithPasskey(page)
    await heading(page, 'Ida Berg')
    t.match(await shown(page), /link to the number R-7001[^]*Hay fever/)
    t.match(await shown(page), 'Tennis elbow', 'her two hospitals are in one chart')
    await checkScreen(t, page, 'link-chart')
    const { entries } = await page.passkeyDevice.send('Page.getNavigationHistory')
    const typed = entries.map(({ url, title }) => `${url} ${title}`).join()
    t.notMatch(typed, /7001|Berg/, 'the tab’s history has nothing of her')
    t.notMatch(page.sent.join('\n'), 'R-7001', 'no request has the number')
  })

  await t.test('a lock keeps the tab and the record, under a new decision', LONG, async (t) => {
    const decisions = async () => (await listAudit(ida.client, { limit: 100 })).entries.length
    await press(page, 'All records')
    await choose(page, 'Tennis elbow')
    await heading(page, 'Tennis elbow')
    const before = await decisions()
    await lockAndUnlock(page, async () => {
      const stored = await page.context().storageState({ indexedDB: true })
      const all = JSON.stringify([stored, await entriesOf(page), page.url(), await page.title()])
      t.notMatch(all, /Berg|R-7001|Tennis|Imre|chart/, 'a locked page tells nothing')
    })
    await heading(page, 'Tennis elbow')
    t.ok((await decisions()) > before)
    await page.reload()
    await unlockWithPasskey(page)
    await heading(page, 'Tennis elbow')
    await press(page, 'Back')
    t.equal(await page.locator('.chart-tabs [aria-current=true]').innerText(), 'All records')
  })

  await t.test('a draft outlives a lock and a link, with its own patient', LONG, async (t) => {
    await page.getByRole('link', { name: 'Add a note' }).click()
    await field(page, 'Title').fill('Wound check')
    await field(page, 'Text').fill(NOTE)
    const photo = { name: 'wound.png', mimeType: 'image/png', buffer: Buffer.from('x') }
    await field(page, 'Files or photos').setInputFiles(photo)
    await lockAndUnlock(page)
    await heading(page, 'Ida Berg')
    t.equal(await field(page, 'Text').inputValue(), NOTE)
    await press(page, 'Save in the chart of Ida Berg')
    await see(page, 'First attach the missing files again')
    await checkScreen(t, page, 'resumed-draft')
    await press(page, 'Remove wound.png')

    await goTo(page, linkTo(otto.number))
    await heading(page, 'Otto Falk')
    await see(page, 'You have an unsaved draft')
    await page.getByRole('link', { name: 'Add a note' }).click()
    t.equal(await field(page, 'Text').inputValue(), '', 'his form has none of her words')
    await field(page, 'Title').fill('By mistake')
    await press(page, 'Discard the draft')
    await checkScreen(t, page, 'discard-draft')
    await press(page, 'Yes, discard it')
    await lockAndUnlock(page)
    await heading(page, 'Otto Falk')
    t.equal(await field(page, 'Title').inputValue(), '')
    await press(page, 'Choose another patient')
    await choose(page, /^Ida Berg/)
    await press(page, 'Save in the chart of Ida Berg')
    await see(page, 'The document is saved.')
  })

  await t.test('a link that names nobody, or several people, shows no chart', LONG, async (t) => {
    await goTo(page, '/find/chart')
    await heading(page, 'Otto Falk')
    await goTo(page, linkTo('R-0000'))
    await see(page, 'No patient found')
    await checkScreen(t, page, 'link-nobody')
    await goTo(page, `/chart?sytem=other&number=${otto.number}`)
    await see(page, 'does not name a patient in the right form')
    await checkScreen(t, page, 'link-malformed')
    await page.reload()
    await unlockWithPasskey(page)
    await see(page, 'no longer has the link')
    await goTo(page, '/find/chart')
    await heading(page, 'Find a patient')

    await goTo(page, linkTo('R-7003'))
    await heading(page, 'Which patient do you mean?')
    t.notMatch(await shown(page), /Flat feet|Tinnitus/)
    await checkScreen(t, page, 'link-several')
    await choose(page, 'Max Roth')
    await see(page, 'Tinnitus')
    await lockAndUnlock(page)
    await see(page, 'Tinnitus')
    t.notMatch(await shown(page), /Voss|Flat feet/)
  })

  await t.test('a link never says that a silent hospital lacks the patient', LONG, async (t) => {
    await newPatient(2, 'Eli Moor', 'Stiff neck', 'R-7005')
    const lakeside = net.institution(2)
    await eventually(() => awaitIndex(lakeside.door), Boolean)
    const reportGap = (gap) =>
      sendAndWait(
        lakeside.client,
        { contract: 'search', call: 'report', args: { gap } },
        { until: 'final' },
      )
    const { custodians } = net.network
    await custodians[1].stop()
    try {
      // The nodes answer for it from its index.
      await goTo(page, linkTo('R-7005'))
      await heading(page, 'Eli Moor')
      // This stands for a hospital that fell silent before its index had all its patients.
      await reportGap('backlog')
      await goTo(page, linkTo('R-7099'))
      await see(page, /could not search.* Lakeside Clinic/)
      t.notMatch(await shown(page), /No patient|nobody has/i)
      await checkScreen(t, page, 'link-silent')
      // She chooses among the hits of the incomplete lookup, and the chart still names the link.
      await goTo(page, linkTo('R-7005'))
      await page.getByRole('button', { name: 'Lakeside Clinic' }).click()
      await heading(page, 'Eli Moor')
      await see(page, 'Opened by a link to the number R-7005')
    } finally {
      await reportGap(null)
      custodians[1] = await startCustodian(net.folderOf(2), undefined, net.launch)
    }
  })

  await t.test('a consent that ends during a lock leaves nothing to see', LONG, async (t) => {
    await goTo(page, linkTo(otto.number))
    await heading(page, 'Otto Falk')
    await lockAndUnlock(page, otto.stop)
    await heading(page, 'Your access has ended')
    t.notMatch(await shown(page), /Falk|shoulder/)
    await checkScreen(t, page, 'resumed-ended')
  })

  await t.test('an emergency comes back with its name, until it is ended', LONG, async (t) => {
    await page.locator('main').getByRole('link', { name: 'Emergency access' }).click()
    await field(page, 'Why is this an emergency?').fill('collapsed in the hall')
    await press(page, 'Continue')
    await press(page, 'Open the summary')
    await heading(page, 'Otto Falk')
    await lockAndUnlock(page)
    await heading(page, 'Otto Falk')
    await goTo(page, '/break-glass')
    await lockAndUnlock(page)
    await choose(page, /^Otto Falk · Born .*, at City Hospital/)
    await heading(page, 'Otto Falk')
    const weber = await net.person('weber')
    await lockAndUnlock(page, async () => {
      const { id } = (await listEmergencyReviews(weber.client)).emergencies.at(-1)
      await reviewEmergency(weber.client, { emergency: id, outcome: 'unjustified' })
    })
    await heading(page, 'Emergency access has ended')
    t.notMatch(await shown(page), /Falk|shoulder/)
    t.equal((await listEmergencies(otto.client)).emergencies.length, 1, 'no unlock declared one')
  })

  await t.test('an unlock names the account that has no open emergency', LONG, async (t) => {
    // The officer's finding bars the doctor from Otto's first account, but not from this one.
    const second = await newPatient(2, 'Otto Falk', 'Sore knee', otto.number)
    const accounts = [otto, second].map(({ client }) => client.signer().id)
    await goTo(page, '/break-glass')
    await field(page, 'Text of the card').fill(emergencyCardText({ chain: net.chain.id, accounts }))
    await field(page, 'Why is this an emergency?').fill('collapsed again')
    await press(page, 'Continue')
    await press(page, 'Open the summary')
    await heading(page, 'Otto Falk')
    await lockAndUnlock(page)
    await see(page, 'You have no open emergency for the records at City Hospital.')
    t.notMatch(await shown(page), /We could not open|shoulder/)
    await checkScreen(t, page, 'resumed-emergency-in-part')
  })

  await t.test('an erasure during a lock leaves nothing to see', LONG, async (t) => {
    const una = await newPatient(1, 'Una Holm', 'Ingrown nail', 'R-7004')
    await goTo(page, linkTo(una.number))
    await heading(page, 'Una Holm')
    await lockAndUnlock(page, () => erasePatient(una.client))
    await heading(page, 'Your access has ended')
    t.notMatch(await shown(page), /Holm|nail/)
  })

  await t.test('signing out destroys the work, also a copy of it', LONG, async (t) => {
    await goTo(page, '/account')
    const guide = await page.locator('footer.guide a').getAttribute('href')
    t.match(guide, /staff\/portal\.html#your-account$/, 'staff have their own guide')
    await goTo(page, linkTo(ida.number))
    await page.getByRole('link', { name: 'Add a note' }).click()
    await field(page, 'Title').fill('Second thoughts')
    await press(page, 'Sign out')
    await see(page, 'This tab has 1 unsaved draft.')
    await checkScreen(t, page, 'sign-out')
    const [copy] = await entriesOf(page)
    await press(page, 'Yes, sign out')
    await see(page, 'Welcome back')
    t.strictSame(await entriesOf(page), [])
    // A tab that was asleep still has its entry.
    await page.evaluate((entry) => sessionStorage.setItem(...entry), copy)
    await unlockWithPasskey(page)
    await heading(page, 'My patients')
    await goTo(page, '/write')
    await heading(page, 'Which patient?')
    t.notMatch(await shown(page), 'Berg')
    t.strictSame(page.faults, [])
    await page.context().close()
  })

  // Dr Rao writes only into charts of his own hospital.
  const noa = await newPatient(2, 'Noa Lind', 'Dry eyes', 'R-7006')
  await noa.share({ account: rao.id })
  for (const [storage, refuse] of Object.entries(REFUSALS))
    await t.test(`a draft's form warns if ${storage} is refused`, LONG, async (t) => {
      const tab = await openDevice('about:blank', DESKTOP, {})
      await tab.addInitScript(refuse)
      await tab.goto(portal)
      await signInAs(tab, 'Dr Rao', linkTo(noa.number))
      await tab.getByRole('link', { name: 'Add a note' }).click()
      await field(tab, 'Title').fill('Not kept')
      await see(tab, 'This browser cannot keep the draft.')
      if (storage === 'IndexedDB') await checkScreen(t, tab, 'draft-not-kept')
      t.strictSame(await entriesOf(tab), [])
      await press(tab, 'Sign out')
      await press(tab, 'Yes, sign out')
      await see(tab, 'Try it as a sample person')
      t.strictSame(tab.faults, [])
      await tab.context().close()
    })

  await t.test('sample people share a device, and see nothing of each other', LONG, async (t) => {
    await ida.share({ account: rao.id })
    const tab = await openDevice(`${portal}/#${linkTo(ida.number)}`, DESKTOP, {})
    await signInAs(tab, 'Ana Silva')
    await heading(tab, 'This link is for clinicians')
    await checkScreen(t, tab, 'link-for-others')
    await lock(tab)
    await signInAs(tab, 'Dr Rao')
    await heading(tab, 'My patients')
    await goTo(tab, linkTo(ida.number))
    await heading(tab, 'Ida Berg')
    await lock(tab)
    await signInAs(tab, 'Kim Adler', linkTo(ida.number))
    await heading(tab, 'This link is for clinicians')
    await lock(tab)
    await signInAs(tab, 'Dr Rao')
    await heading(tab, 'Ida Berg')
    await tab.reload()
    await heading(tab, 'Ida Berg')

    const second = await tab.context().newPage()
    await second.goto(portal)
    await signInAs(second, 'Dr Rao')
    await heading(second, 'My patients')
    await press(second, 'Sign out')
    await press(second, 'Yes, sign out')
    await see(tab, 'Try it as a sample person')
    t.strictSame(await entriesOf(tab), [], 'the other tab has signed out too')
    t.strictSame(tab.faults, [])
    await tab.context().close()
  })
}
