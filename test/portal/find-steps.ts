// A doctor finds her patients through the one box, and learns nothing of anybody else.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { labellerOf } from '../../cli/support/options/import-options.ts'
import * as stele from '../../client/index.ts'
import { openSearch } from '../../client/search/open-search.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { callPortalSigned } from '../../main/sdk/portal.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { checkScreen, DESKTOP, goTo, PHONE, see } from '../helpers/clients/browser.ts'
import { addPasskeyDevice, identify, keepRecoveryCode } from '../helpers/clients/portal-join.ts'
import { press, unlockWithPasskey } from '../helpers/clients/portal-join.ts'
import { eventually } from '../helpers/dev.ts'
import { newsCard, whenSeen } from './news-steps.ts'

const LONG = { timeout: 600_000 }
const NATIONAL = 'urn:example:national'
const DETAILS = { who: 'a test', device: 'test', reason: '' }

export const resultsOf = (page) => page.locator('main [aria-live] .card')
const hitsOf = (page) => resultsOf(page).locator('button.row')
const recentChartsOf = (page) =>
  page.locator('.card', { hasText: 'Recent charts' }).locator('button.row')

/** Types into the box and submits, which is the first step. It does not wait for the result. */
export async function submitSearch(page, typed) {
  await goTo(page, '/find')
  const box = page.getByLabel('Name and date of birth, or any number')
  await box.fill(typed)
  await box.press('Enter')
}

/** Returns the text of the result. */
export async function search(page, typed) {
  await goTo(page, '/find')
  await page.getByRole('heading', { name: 'Find a patient' }).waitFor()
  const [earlier] = await resultsOf(page).elementHandles()
  await submitSearch(page, typed)
  await earlier?.waitForElementState('hidden')
  return resultsOf(page).innerText()
}

/** Takes both steps. `hit` is a text of the row, and must fit only one. */
export async function findAndOpen(page, typed, hit) {
  await search(page, typed)
  await hitsOf(page).filter({ hasText: hit }).click()
  await page.getByRole('button', { name: 'Close the chart' }).waitFor()
}

/** Takes the one step from Find a patient. */
export async function openRecent(page, name) {
  await goTo(page, '/find')
  await recentChartsOf(page).filter({ hasText: name }).click()
  await page.getByRole('button', { name: 'Close the chart' }).waitFor()
}

async function enrolPerson(net, member, kind) {
  const wallet = stele.createWallet({ chain: net.chain.id })
  const { tagKey } = wallet.addRelation(member)
  const { signer, sealKeys } = wallet.keys(0)
  const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: id } = await enrol(net.institution(member), kind, keys)
  wallet.setAccount(0, id)
  const { chain, transport } = net
  const client = stele.createClient({ chain, transport, account: wallet.account(0) })
  return { id, member, wallet, client }
}

/** Enrols a licensed physician, whose keys the test has too. */
async function newDoctor(net, member, name) {
  const doctor = await enrolPerson(net, member, 'clinician')
  const { client: operator } = net.institution(member)
  const terms = { account: doctor.id, untilMs: Date.now() + 90 * DAY_MS }
  for (const [attribute, value] of Object.entries({ role: 'physician', licence: 'active' }))
    await stele.certifyAttribute(operator, { ...terms, attribute, value })
  await stele.publishDirectory(operator, { add: [{ account: doctor.id, name }] })
  return doctor
}

/** Enrols a patient with one condition. She has given no consent until `share` is called. */
async function newPatient(net, folder, member, details) {
  const { name, birthDate, number, national, ssn, condition = 'Hay fever' } = details
  const patient = await enrolPerson(net, member, 'patient')
  const { id: subject, client, wallet } = patient
  const given = name.split(' ')
  const family = given.pop()
  const identifier = [{ system: `urn:example:hospital-${member}`, value: number }]
  if (national) identifier.push({ system: NATIONAL, value: national })
  if (ssn) identifier.push({ system: 'http://hl7.org/fhir/sid/us-ssn', value: ssn })
  const entry = [
    { resourceType: 'Patient', id: 'p', name: [{ given, family }], birthDate, identifier },
    { resourceType: 'Condition', id: 'c', code: { text: condition } },
  ].map((resource) => ({ resource }))
  const file = join(folder, `${stele.toHex(subject)}.json`)
  writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
  const source = { system: 'urn:stele:importer', value: 'test' }
  await withImportPlan([file], { labeller: await labellerOf({}) }, (plan) =>
    importFhir(net.institution(member), plan, { subject, source }),
  )
  const choices = { purposes: ['TREAT'], days: 2 }
  return {
    ...patient,
    ...details,
    share: (grantee, more) =>
      stele.grantConsentEverywhere(client, wallet, { ...choices, grantee, ...more }),
    stop: (grantee) => stele.revokeConsentEverywhere(client, wallet, { grantee }),
  }
}

/** Waits until the patient is in her hospital's search index, which lags its writes. */
async function untilIndexed(net, { member, number }) {
  const { client } = net.institution(member)
  const where = [{ identifier: `urn:example:hospital-${member}|${number}` }]
  const input = { kind: 'enrolment', purpose: 'TREAT', where, hospitals: [member] }
  await eventually(
    async () => (await openSearch(client, input)).page(),
    ({ handles, failed }) => handles.length > 0 && failed.length === 0,
  )
}

/** Signs a person of `newDoctor` or `newPatient` in. `prepare` gets the page before it loads. */
async function signInWithFile(net, openDevice, person, prepare) {
  const page = await openDevice('about:blank', person.birthDate ? PHONE : DESKTOP, {})
  await prepare?.(page)
  await addPasskeyDevice(page)
  await page.goto(net.gateway(person.member).portal)
  await page.getByRole('link', { name: 'I have a wallet file' }).click()
  const buffer = Buffer.from(JSON.stringify(stele.exportWallet(person.wallet)))
  const file = { name: 'wallet.json', mimeType: 'text/plain', buffer }
  await page.getByLabel('Wallet file', { exact: true }).setInputFiles(file)
  await press(page, 'Continue')
  if (person.birthDate) {
    await page.getByLabel('Your full name').fill(person.name)
    await identify(page, person.birthDate)
  }
  await press(page, 'Use a passkey')
  await keepRecoveryCode(page)
  return page
}

async function spendLookups(client) {
  for (let left = 1; left > 0;) {
    const length = Math.min(left, SEARCH_LIMITS.termsMax)
    const identifier = Array.from({ length }, (_, at) => `${NATIONAL}|0${at}`)
    const input = { kind: 'patient', purpose: 'TREAT', where: [{ identifier }], hospitals: [2] }
    left = (await openSearch(client, input)).remaining
  }
}

/** `net` has at least two members. The doctor and her patients are new, so nobody else's state changes. */
export async function findSteps(t, net, openDevice) {
  const folder = t.testdir()
  const at = (member) => ({ member, portal: net.gateway(member).portal })
  const add = (member, name, birthDate, number, more) =>
    newPatient(net, folder, member, { name, birthDate, number, ...more })
  const doctor = await newDoctor(net, 1, 'Dr Quist')
  const patients = await Promise.all([
    add(1, 'José Núñez', '1961-11-23', 'F-100', { national: 'N-1', condition: 'Gout' }),
    add(2, 'José Luis Núñez', '1961-11-23', 'B-900', { national: 'N-1', condition: 'Bunion' }),
    add(1, 'Una Holm', '1970-03-04', 'F-101', { national: 'AB1234', condition: 'Flat feet' }),
    add(2, 'Una Holm', '1970-03-04', 'B-901', { condition: 'Tinnitus' }),
    add(2, 'Una Holm', '1970-04-03', 'B-902', { national: 'AB1234', ssn: '219-44-7301' }),
    add(1, 'Wim Holm', '1955-05-25', 'F-102'),
    add(2, 'Wim Holm', '1955-05-25', 'B-903'),
    add(1, 'Yara Holm', '1980-01-30', 'F-103'),
  ])
  const [jose, joseThere, una, unaThere, unaOfApril, wim, wimThere, yara] = patients
  const hospital = { member: 1 }
  const actors = [{ role: 'physician' }]
  const forPhysicians = { effect: 'permit', actors, purposes: ['TREAT'], days: 2 }
  await Promise.all([
    ...[jose, joseThere, unaThere, unaOfApril].map((patient) => patient.share(hospital)),
    stele.setDirective(una.client, stele.compileDirective(forPhysicians, undefined, Date.now())),
    yara.share(hospital, { types: ['Condition'] }),
  ])
  for (const patient of patients) await untilIndexed(net, patient)
  const trailOf = async ({ client }) => (await stele.listAudit(client, { limit: 100 })).entries

  // Until the members vote, their nodes report the earlier protocol.
  let isBeforeVote = false
  const page = await signInWithFile(net, openDevice, doctor, (blank) =>
    blank.routeWebSocket(/./, (socket) =>
      socket.connectToServer().onMessage((message) => {
        const isChanged = isBeforeVote && typeof message === 'string'
        socket.send(isChanged ? message.replace(/"protocol":\d+/, '"protocol":5') : message)
      }),
    ),
  )
  const shown = () => page.locator('main').innerText()
  const rows = async () =>
    (await hitsOf(page).locator('.row-text').allInnerTexts()).map((row) => row.replace('\n', ': '))

  await t.test('a name and birth date open a chart in two steps', LONG, async (t) => {
    await submitSearch(page, 'Jose Nunez 31/11/1961')
    await see(page, 'We cannot read this.')
    await checkScreen(t, page, 'find-bad-date')
    await search(page, 'nunez, jose 23.11.61')
    t.same(await rows(), [
      'José Núñez: Born 23 Nov 1961 · City Hospital (F-100) · Lakeside Clinic (B-900)',
    ])
    await checkScreen(t, page, 'find-hit')
    for (const patient of [jose, joseThere]) {
      const opened = (await trailOf(patient)).map(({ decision }) => decision.action)
      t.same(opened, ['query'], 'the trail has the lookup, and no record was read')
    }
    await hitsOf(page).click()
    await see(page, 'Purpose: treatment')
    t.match(await shown(), /Gout/)
    t.match(await shown(), /Bunion/)
  })

  await t.test('any number finds a patient, without its kind', LONG, async (t) => {
    await search(page, 'b 901')
    t.same(await rows(), ['Una Holm: Born 4 Mar 1970 · Lakeside Clinic (B-901)'])
    for (const typed of ['MRN B-901', '#B-901'])
      t.match(await search(page, typed), 'Una Holm', typed)
    await search(page, 'n-1')
    t.match(await rows(), [/City Hospital \(F-100\) · Lakeside Clinic \(B-900\)$/])
    t.match(await search(page, 'ab1234'), 'One number can belong to different people')
  })

  await t.test('namesakes and both readings of a date stay apart', LONG, async (t) => {
    const result = await search(page, '03/04/1970 Una Holm')
    t.match(result, /born 4 Mar 1970 or 3 Apr 1970[^]*more than one way[^]*different people/)
    t.same(await rows(), [
      'Una Holm: Born 4 Mar 1970 · City Hospital (F-101)',
      'Una Holm: Born 4 Mar 1970 · Lakeside Clinic (B-901)',
      'Una Holm: Born 3 Apr 1970 · Lakeside Clinic (B-902)',
    ])
    await checkScreen(t, page, 'find-namesakes')
    await hitsOf(page).filter({ hasText: 'B-901' }).click()
    await see(page, 'Tinnitus')
    t.notMatch(await shown(), /Flat feet/)
  })

  await t.test(
    'a part of a name is sought only here, and only where it is open',
    LONG,
    async (t) => {
      t.match(await search(page, 'hol'), 'We searched only City Hospital')
      t.same(await rows(), ['Una Holm: Born 4 Mar 1970 · City Hospital (F-101)'])
      await checkScreen(t, page, 'find-partial')
      t.match(await search(page, 'Holm 1970'), /We searched only City Hospital[^]*F-101/)
      t.match(await search(page, 'U. Holm 4/3/1970'), /We searched only City Hospital[^]*F-101/)
      t.notMatch(await search(page, 'F-103'), /Yara|1980/, 'her consent leaves out her Patient')
      t.match(await rows(), [/^Records at City Hospital/])
    },
  )

  await t.test('a patient without a consent looks like nobody', LONG, async (t) => {
    const answers = []
    const keep = (response) => /patientCard/.test(response.url()) && answers.push(response.text())
    page.on('response', keep)
    const look = async (typed, sought) => ({
      result: (await search(page, typed)).replace(sought, ''),
      answers: await Promise.all(answers.splice(0)),
    })
    t.strictSame(await look('Wim Holm 25 May 1955', 'Wim'), await look('Bo Holm 25 May 1955', 'Bo'))
    t.strictSame(await look('F-999', 'F-999'), await look('f 102', 'f 102'))
    page.off('response', keep)
    t.match(
      await shown(),
      /No patient found[^]*Check the number[^]*consent[^]*City Hospital, your own hospital/,
    )
    t.same([await trailOf(wim), await trailOf(wimThere)], [[], []])
    await checkScreen(t, page, 'find-nobody')

    await page.locator('main').getByRole('link', { name: 'Ask for access' }).click()
    t.equal(await page.getByLabel('Patient’s number').inputValue(), 'f 102')
    await press(page, 'Send request')
    const requests = () => callPortalSigned(wim.client, at(1), 'accessRequest_list', {})
    t.ok(await eventually(requests, ({ items }) => items.length === 1), 'her request reaches him')
  })

  await t.test('a gateway names only the own, open hits of a clinician', LONG, async (t) => {
    const identifier = 'urn:example:hospital-2|B-902'
    const { accounts } = await stele.findPatient(doctor.client, { identifier, details: DETAILS })
    const requests = [stele.toHex(accounts[0].request)]
    const cardOf = async ({ client }, member) =>
      (await callPortalSigned(client, at(member), 'patientCard_ofHits', { requests })).cards[0]
    t.has(await cardOf(doctor, 2), { name: 'Una Holm', number: 'B-902' })
    t.equal((await cardOf(doctor, 2)).identifierHashes.length, 2, 'the SSN has no hash')
    const terms = { name: 'Nunez', birthDates: [] }
    const { cards } = await callPortalSigned(doctor.client, at(1), 'patientCard_search', terms)
    t.same(cards[0].identifierHashes, [], 'a search that leaves no entry gets no hashes')
    t.equal(await cardOf(await newDoctor(net, 1, 'Dr Roos'), 2), null, 'not to a colleague')
    t.equal(await cardOf(doctor, 1), null, 'not at another hospital')
    await unaOfApril.stop(hospital)
    t.equal(await cardOf(doctor, 2), null, 'not after the consent has ended')
  })

  await t.test('the patient reads of the lookup', LONG, async (t) => {
    await search(page, 'Jose Nunez 1961-11-23')
    const phone = await signInWithFile(net, openDevice, joseThere)
    await goTo(phone, '/activity')
    await see(phone, /Dr Quist.* looked you up.*No record was opened/)
    await checkScreen(t, phone, 'find-trail')
    await phone.context().close()
  })

  await t.test(
    'a recent chart is one tap away, for as long as she may read it',
    LONG,
    async (t) => {
      await findAndOpen(page, 'F-101', 'Una Holm')
      await see(page, 'Flat feet')
      const subject = { reference: `Patient/${stele.toHex(jose.id)}` }
      const condition = { resourceType: 'Condition', code: { text: 'Shingles' }, subject }
      await goTo(page, '/find')
      const recent = recentChartsOf(page)
      await recent.nth(2).waitFor()
      // She stays on the list, which must learn of the record by itself.
      await net.fhir(1, 'POST', 'Condition', condition)
      await recent.filter({ hasText: /José.*New/ }).waitFor()
      t.match(await recent.allInnerTexts(), [
        /Una Holm\s+Born 4 Mar 1970 · City Hospital\s*$/,
        /Una Holm\s+Born 4 Mar 1970 · Lakeside Clinic\s*$/,
        /Núñez\s+New records\s+Born 23 Nov 1961 · City Hospital and Lakeside Clinic/,
      ])
      await checkScreen(t, page, 'find-recent')
      await goTo(page, '/patients')
      await see(page, 'Nobody is on this list yet')
      await recent.filter({ hasText: /José.*New/ }).waitFor()
      t.equal(await recent.count(), 3, 'her first screen has them too')
      t.equal(await page.getByRole('searchbox').count(), 1, 'and the one box')
      await checkScreen(t, page, 'patients-recent')
      await whenSeen(page, () => openRecent(page, 'Núñez'))
      await see(newsCard(page), 'Shingles')
      const [news, summary] = await Promise.all(
        [newsCard(page), page.locator('.summary')].map((part) => part.boundingBox()),
      )
      t.ok(news.y < summary.y, 'the chart leads with the news')
      await press(page, 'Lock')
      await see(page, 'Your health records, under your control')
      await unlockWithPasskey(page)
      await t.resolves(see(newsCard(page), 'Shingles'), 'a lock does not use up the news')

      await goTo(page, '/find')
      await recent.nth(2).waitFor()
      await unaThere.stop(hospital)
      await stele.erasePatient(una.client)
      await recent.nth(1).waitFor({ state: 'detached' })
      t.notMatch(await shown(), /Holm/, 'neither a closed nor an erased chart keeps its name')
      t.match(await search(page, 'Una Holm 4 March 1970'), 'No patient found')
    },
  )

  await t.test('a search that left a hospital out says so', LONG, async (t) => {
    const whole = 'Jose Nunez 1961-11-23'
    isBeforeVote = true
    t.match(await search(page, whole), /We searched only City Hospital.*vote/)
    t.same(await rows(), ['José Núñez: Born 23 Nov 1961 · City Hospital (F-100)'])
    await checkScreen(t, page, 'find-before-vote')
    isBeforeVote = false

    await page.route('**/api/patientCard_*', (route) => route.abort())
    t.match(await search(page, 'F-999'), /could not search everything at City[^]*is incomplete/)
    t.notMatch(await shown(), 'No patient found')
    await search(page, 'B-900')
    t.match(await rows(), [/^Records at Lakeside Clinic/], 'a hit stays without its name')
    await page.unroute('**/api/patientCard_*')

    await spendLookups(doctor.client)
    t.match(await search(page, 'B-900'), /used today’s searches[^]*The search is incomplete/)
    t.notMatch(await shown(), 'No patient found')
    await checkScreen(t, page, 'find-budget-spent')
    t.match(await search(page, whole), /only at City Hospital[^]*F-100/, 'her own hospital goes on')

    await goTo(page, '/chart?system=urn:example:hospital-2&number=F-100')
    await see(page, 'The search is incomplete')
    await goTo(page, '/find')
    await goTo(page, '/chart?system=urn:example:hospital-1&number=F-100')
    await page.locator('button.row', { hasText: 'José Núñez' }).waitFor()
    t.match(await shown(), /only at City Hospital[^]*F-100/, 'also for a link, in its system alone')
  })
  await page.context().close()
}
