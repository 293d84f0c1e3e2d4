// A parent sees her child's rescue medicine, and a patient includes a new document that was left out.
import {
  createWallet,
  grantConsent,
  listPatientConsents,
  listPatients,
  readChart,
} from '../../../client/index.ts'
import { appointRepresentative, fetchTagKey } from '../../../client/family/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { enrolPatient } from '../../../institution/ingest/from-program.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { checkScreen, DESKTOP, goTo, see, signInAs } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../../helpers/clients/portal-join.ts'
import { ccda, section } from '../../helpers/inputs/ccda.ts'
import { finding, markedNote } from '../../helpers/inputs/marked-documents.ts'
import { newPerson } from '../apps/scene.ts'
import * as appointing from './appoint-steps.ts'
import { openAtDesk } from './desk-steps.ts'
import { addressOf } from './recovery-scene.ts'
import { shareWith } from './sharing-steps.ts'

const CHILD = { name: 'Nils Okerlund', birthDate: `${new Date().getFullYear() - 8}-01-01` }
const MOTHER = { name: 'Edit Okerlund', birthDate: '1990-05-06' }
const UNCLE = { name: 'Imre Okerlund', birthDate: '1985-07-08' }
const ZOE = { name: 'Zoë Aldous', birthDate: '1979-04-02' }

async function store(net, account, resource): Promise<void> {
  const body = { ...resource, subject: { reference: `Patient/${account}` } }
  const { status, text } = await net.fhir(1, 'POST', resource.resourceType, body)
  if (status !== 201) throw new Error(text)
}

const note = (description, text) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  description,
  content: [{ attachment: { contentType: 'text/plain', data: btoa(text) } }],
})

async function setLanguage(page, language: string, path: string): Promise<void> {
  await page.evaluate((tag) => void (document.cookie = `stele-language=${tag}`), language)
  await page.reload()
  await page.getByRole('button', { name: /^(?:Unlock|Desbloquear)/ }).click()
  await page.getByRole('navigation').waitFor()
  await goTo(page, path)
}

export async function seeChildsMedicines(t, { net, openDevice }): Promise<void> {
  const { portal } = addressOf(net, 1)
  const office = await openDevice(portal, DESKTOP)
  const officer = await openDevice(portal, DESKTOP)
  const mother = await openDevice(portal)
  const uncle = await openDevice(portal)
  await signInAs(office, 'Kim Adler', '/invite')
  await signInAs(officer, 'Jo Weber', '/approvals')
  const patient = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:example:mrn', value: 'V-8' }],
  }
  const { json } = await net.fhir(1, 'POST', 'Patient', {
    ...patient,
    name: [{ given: ['Nils'], family: 'Okerlund' }],
    birthDate: CHILD.birthDate,
  })
  const order = { resourceType: 'MedicationRequest', status: 'active', intent: 'order' }
  await store(net, json.id, {
    ...order,
    medicationCodeableConcept: { text: 'Diazepam rectal gel' },
  })

  async function appoint(phone, person, choose): Promise<void> {
    await openAtDesk(office, CHILD.name)
    await press(office, 'Invite a parent or representative')
    await appointing.fillRepresentative(office, person)
    await choose()
    await addPasskeyDevice(phone)
    const link = await appointing.takeLink(office)
    const code = await appointing.acceptAppointment(phone, link, person.birthDate)
    await appointing.approveRequest(officer, person.name, code)
    await see(phone, `You are acting for ${CHILD.name}`)
  }
  await appoint(mother, MOTHER, async () => {
    await see(office, 'They will see every medicine')
    t.notMatch(await office.locator('main').innerText(), /soon falls/)
    await checkScreen(t, office, 'child-level-preselected')
  })
  await press(mother, 'Show sensitive items')
  await see(mother, 'Diazepam rectal gel')
  await appoint(uncle, UNCLE, async () => {
    await office.getByLabel('Ordinary records only').check()
    await see(office, 'such as rescue diazepam')
    await checkScreen(t, office, 'child-level-lower')
  })
  const almostTwelve = new Date(Date.now() - 11.9 * 365.25 * 86_400_000).toISOString().slice(0, 10)
  await net.fhir(1, 'POST', 'Patient', {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:example:mrn', value: 'V-11' }],
    name: [{ given: ['Orsolya'], family: 'Okerlund' }],
    birthDate: almostTwelve,
  })
  await openAtDesk(office, 'Orsolya Okerlund')
  await press(office, 'Invite a parent or representative')
  await see(office, 'the level soon falls to ordinary records, and may do so at once')
  await checkScreen(t, office, 'child-level-falling')

  await shareWith(mother, 'Dr Rao')
  await store(net, json.id, note('Neurology letter', 'Continue diazepam.'))
  await goTo(mother, '/home')
  await see(mother, 'Sharing with Dr Rao leaves out 1 new document')
  await goTo(uncle, '/sharing')
  await checkScreen(t, uncle, 'limited-sharing')
  t.notMatch(await uncle.locator('body').innerText(), /new document|Neurology/)
  await goTo(uncle, '/home')
  await see(uncle, 'Your access may hide medicines')
  await checkScreen(t, uncle, 'limited-home')
  t.notMatch(await uncle.locator('body').innerText(), /no current|Diazepam|new document|Neurology/)
  await press(mother, 'Show the documents')
  await press(mother, /^Include this document/)
  await see(mother, 'Dr Rao can now read Neurology letter')
  await setLanguage(uncle, 'es', '/home')
  await see(uncle, 'Su acceso puede ocultar medicamentos')
  await checkScreen(t, uncle, 'limited-home-es')
}

export async function includeNewDocument(t, { net, openDevice }): Promise<void> {
  const city = addressOf(net, 1)
  const invitee = { kind: 'patient', ...ZOE }
  const { link, account } = await sdk.createInvitation(net.institution(1).client, city, invitee)
  const identifier = [{ system: 'urn:oid:1.2.3.4.6', value: 'B-100' }]
  const details = {
    identifier,
    name: [{ given: ['Zoë'], family: 'Aldous' }],
    birthDate: ZOE.birthDate,
  }
  await net.fhir(1, 'PUT', `Patient/${account}`, {
    resourceType: 'Patient',
    id: account,
    ...details,
  })
  const rao = await net.person('rao')
  async function raoReads(): Promise<string[]> {
    const asked = { purpose: 'TREAT', details: { who: 'Dr Rao', device: '', reason: 'Surgery' } }
    const { resources } = await readChart(rao.client, { subject: fromHex(account), ...asked })
    return resources
      .map(({ descriptor }) => `${descriptor.resourceType} ${descriptor.title}`)
      .sort()
  }
  const phone = await openDevice(city.portal)
  await addPasskeyDevice(phone)
  await joinWithPasskey(phone, link, ZOE.birthDate)
  await store(net, account, note('Old letter', 'Started sertraline.'))
  await shareWith(phone, 'Dr Rao')

  await store(
    net,
    account,
    note('Surgical consult', 'Takes lorazepam. Hold apixaban for two days.'),
  )
  await store(net, account, note('Knee X-ray', 'No fracture.'))
  const pid = 'PID|1||B-100^^^&1.2.3.4.6&ISO^MR||Aldous^Zoë||19790402'
  const message = markedNote(pid, 'N-1', '', 'Continue lorazepam.')
  await net.fhir(1, 'POST', '$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
  const summary = ccda(section('11450-4', [finding('35489007', 'Depression')]))
  await net.fhir(1, 'POST', '$ingest', summary, { 'content-type': 'application/xml' })
  const before = await raoReads()

  await goTo(phone, '/home')
  await see(phone, 'Sharing with Dr Rao leaves out 3 new documents')
  await checkScreen(t, phone, 'new-documents-unnamed')
  t.notMatch(await phone.locator('main').innerHTML(), /Surgical consult|Depression/)
  await press(phone, 'Show the documents')
  await see(phone, 'It can only be opened together with: Depression')
  await checkScreen(t, phone, 'new-documents-home')
  t.notMatch(String(await phone.locator('.card.warning').allInnerTexts()), /Old letter|Knee/)
  await press(phone, /^Include this document: Surgical consult/)
  await see(phone, 'Dr Rao can now read Surgical consult')
  await see(phone, 'leaves out 2 new documents')
  t.same(await raoReads(), [...before, 'DocumentReference Surgical consult'].sort())
  const patients = await listPatients(rao.client)
  t.match(JSON.stringify(patients), ZOE.name, 'she stays in his list')

  await setLanguage(phone, 'es', '/home')
  await see(phone, 'deja fuera 2 documentos nuevos')
  await checkScreen(t, phone, 'new-documents-home-es')
  await goTo(phone, '/sharing')
  await see(phone, 'deja fuera 2 documentos nuevos')
  await checkScreen(t, phone, 'new-documents-sharing-es')
  await setLanguage(phone, 'en', '/sharing')
  await press(phone, /^Include this document/)
  await see(phone, 'leaves out 1 new document')
  await checkScreen(t, phone, 'new-documents-sharing')
  t.equal((await raoReads()).length, before.length + 2, 'the note opens, without its message')
}

/** Enrols a patient who uses the SDK. `find` lists the new documents that her sharings leave out. */
async function enrolSharer(net, number: string) {
  const wallet = createWallet({ chain: net.chain.id })
  const identifier = [{ system: 'urn:example:mrn', value: number }]
  const patient = { resourceType: 'Patient', identifier, name: [{ family: 'Ruiz' }] }
  const { client, account: subject } = await enrolPatient(net.institution(1), wallet, patient)
  const rao = await net.person('rao')
  const sharer = { client, wallet, relations: [0] }
  const saving = { holder: { name: 'Ana Ruiz' }, saveWallet: async () => {} }
  const details = { who: 'A test', device: '', reason: 'Follow-up' }
  const read = async (reader, purpose) =>
    (await readChart(reader, { subject, purpose, details })).resources
  async function find() {
    const options = { readChart: () => read(client, 'PATRQT') }
    return (await sdk.findNewLeftOut(sharer, await sdk.listSharing(sharer), options)).documents
  }
  return { wallet, client, subject, rao, sharer, saving, read, find }
}

/** Her carer at level N goes on seeing the same sharing, and his stop closes what she included. */
export async function includeUnseen(t, { net }): Promise<void> {
  const { client, subject, rao, sharer, saving, read, find } = await enrolSharer(net, 'V-10')
  const him = await newPerson(net, 'patient', [1])
  await appointRepresentative(client, { representative: him.client.signer().id, level: 'N' })
  const tagKey = await fetchTagKey(him.client, { subject })
  him.wallet.wards.set({ label: 'Ana', account: subject, member: 1, relation: 0, tagKey })
  const forHer = { ...him, wards: [{ subject, member: 1, relation: 0 }] }
  const ward = { patient: subject, member: 1, account: him.client.signer(), tags: undefined }
  const hisList = () => listPatientConsents(him.client, ward)
  const raoReads = async () =>
    (await read(rao.client, 'TREAT')).map(({ descriptor }) => descriptor.title).sort()
  const succeeds = async (change) => t.error((await change)[0].error)
  async function herChoices() {
    const { groups } = await sdk.listSharing(sharer)
    return groups.flatMap(({ terms }) => terms.map(({ choices }) => choices))
  }

  const plain = { types: ['DocumentReference'], topics: [], withUnsorted: false, purpose: 'TREAT' }
  const choices = { ...plain, grantee: { account: rao.id }, until: '2099-01-01' }
  await succeeds(sdk.saveSharing(sharer, choices, saving))
  const before = await hisList()
  t.equal(before.length, 1)
  for (const name of ['First', 'Second', 'Third'])
    await store(net, toHex(subject), note(name, 'Takes lorazepam.'))
  const [third] = await find()
  await succeeds(sdk.includeDocument(sharer, third, saving))
  const [second, first] = await find()
  await succeeds(sdk.includeDocument(sharer, second, saving))
  await succeeds(sdk.includeDocument(sharer, second, saving))
  t.same(await raoReads(), ['Second', 'Third'])
  t.same(
    (await herChoices()).map(({ included }) => included.length),
    [2],
    'she sees one sharing',
  )
  t.strictSame(await hisList(), before, 'one step changes nothing that he sees')

  await succeeds(sdk.saveSharing(sharer, { ...choices, included: first.include }, saving))
  t.same(await raoReads(), ['First'])
  t.match(await sdk.includeDocument(sharer, second, saving), [
    { error: { code: 'CLIENT_CONSENT_INVALID' } },
  ])
  await succeeds(sdk.saveSharing(sharer, choices, saving))
  t.same(await raoReads(), [])
  await succeeds(sdk.saveSharing(sharer, { ...choices, included: third.include }, saving))
  t.same(await raoReads(), ['Third'])
  t.strictSame(await hisList(), before, 'nor do the sharing steps')

  await succeeds(sdk.stopSharing(forHer, (await sdk.listSharing(forHer)).groups[0]))
  await t.rejects(raoReads(), { code: 'CLIENT_ACCESS_DENIED' })
  t.same(await herChoices(), [])
}

/** One step must not undo what she has stopped meanwhile, on this sharing or on another. */
export async function includeNothingElse(t, { net }): Promise<void> {
  const { wallet, client, subject, rao, sharer, saving, read, find } = await enrolSharer(net, 'V-9')
  const stop = async (key) => {
    const { groups } = await sdk.listSharing(sharer)
    await sdk.stopSharing(
      sharer,
      groups.find((each) => each.key === key),
    )
  }
  const toRao = { grantee: { account: rao.id }, purposes: ['TREAT'], days: 2 }
  await grantConsent(client, toRao, wallet.tags(0))
  await store(net, toHex(subject), note('First', 'Takes lorazepam.'))
  const [listed] = await find()
  t.match(listed, { name: 'First', opensAlone: true })
  await stop(toHex(rao.id))
  t.match(await sdk.includeDocument(sharer, listed, saving), [
    { error: { code: 'CLIENT_CONSENT_INVALID' } },
  ])
  await t.rejects(read(rao.client, 'TREAT'), { code: 'CLIENT_ACCESS_DENIED' })

  const common = { types: undefined, withUnsorted: false, purpose: 'TREAT', until: '2099-01-01' }
  await sdk.saveSharing(sharer, { ...common, grantee: toRao.grantee, topics: ['hiv'] }, saving)
  await store(net, toHex(subject), note('Second', 'Takes lorazepam.'))
  await store(net, toHex(subject), note('Third', 'Takes lorazepam.'))
  const [third] = await find()
  for (const round of ['first', 'repeated'])
    t.same(
      (await sdk.includeDocument(sharer, third, saving)).map(({ error }) => error),
      [undefined],
      round,
    )
  const titles = (await read(rao.client, 'TREAT')).map(({ descriptor }) => descriptor.title)
  t.same(titles, ['Third'])
  await sdk.saveSharing(sharer, { ...common, grantee: { member: 2 }, topics: ['sti'] }, saving)
  await stop('member 2')
  const offered = (await find()).map(({ name, opensAlone }) => [name, opensAlone])
  t.same(offered, [['Second', false]], 'a kept limit now binds his consent')
}
