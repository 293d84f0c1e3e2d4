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
import { ccda, section } from '../../helpers/inputs/ccda.ts'
import { finding, markedNote } from '../../helpers/inputs/marked-documents.ts'
import { newPerson } from '../apps/scene.ts'
import { appoint, registerWard, shareFor, store } from './lost-phone-scene.ts'

const CHILD = { name: 'Nils Okerlund', birthDate: `${new Date().getFullYear() - 8}-01-01` }
const MOTHER = { name: 'Edit Okerlund', birthDate: '1990-05-06' }
const UNCLE = { name: 'Imre Okerlund', birthDate: '1985-07-08' }
const ZOE = { name: 'Zoë Aldous', birthDate: '1979-04-02' }

const storeFor = (net, account, resource) =>
  store(net, { ...resource, subject: { reference: `Patient/${account}` } })

const note = (description, text) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  description,
  content: [{ attachment: { contentType: 'text/plain', data: btoa(text) } }],
})

const DETAILS = { who: 'A test', device: '', reason: 'Follow-up' }
const USUAL = { topics: [], withUnsorted: false, purpose: 'TREAT', until: '2099-01-01' }

export async function seeChildsMedicines(t, { net, adler, weber, rao }): Promise<void> {
  const child = await registerWard(net, 1, CHILD)
  const subject = fromHex(child.account)
  await storeFor(net, child.account, {
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    medicationCodeableConcept: { text: 'Diazepam rectal gel' },
  })
  const mother = await appoint(net, [adler, weber], child, MOTHER, { level: 'V' })
  const uncle = await appoint(net, [adler, weber], child, UNCLE)
  const read = async ({ client }, how = { purpose: 'PWATRNY', capacity: 'guardian' }) =>
    (await readChart(client, { subject, details: DETAILS, ...how })).resources
  const has = (resources, words) =>
    resources.some(({ bytes }) => Buffer.from(bytes).includes(words))
  t.same([has(await read(mother), 'Diazepam'), has(await read(uncle), 'Diazepam')], [true, false])

  await shareFor(mother, child, rao)
  await storeFor(net, child.account, note('Neurology letter', 'Continue diazepam.'))
  const { client, wallet } = mother
  const sharer = { client, wallet, relations: [0], wards: [{ subject, member: 1, relation: 0 }] }
  const { documents } = await sdk.findNewLeftOut(sharer, await sdk.listSharing(sharer), {
    readChart: () => read(mother),
  })
  t.match(documents, { length: 1, 0: { name: 'Neurology letter', opensAlone: true } })
  const [{ error }] = await sdk.includeDocument(sharer, documents[0], {
    saveWallet: async () => {},
  })
  t.error(error)
  t.ok(has(await read(rao, { purpose: 'TREAT' }), 'Neurology letter'))
}

export async function includeNewDocument(t, { net }): Promise<void> {
  const { subject, rao, sharer, saving, read, find } = await enrolSharer(net, 'B-100', {
    identifier: [{ system: 'urn:oid:1.2.3.4.6', value: 'B-100' }],
    name: [{ given: ['Zoë'], family: 'Aldous' }],
    birthDate: ZOE.birthDate,
  })
  const account = toHex(subject)
  const raoReads = async () =>
    (await read(rao.client, 'TREAT'))
      .map(({ descriptor }) => `${descriptor.resourceType} ${descriptor.title}`)
      .sort()
  const include = async (document) =>
    t.error((await sdk.includeDocument(sharer, document, saving))[0].error)
  await storeFor(net, account, note('Old letter', 'Started sertraline.'))
  await sdk.saveSharing(sharer, { ...USUAL, grantee: { account: rao.id } }, saving)

  const consult = note('Surgical consult', 'Takes lorazepam. Hold apixaban for two days.')
  await storeFor(net, account, consult)
  await storeFor(net, account, note('Knee X-ray', 'No fracture.'))
  const pid = 'PID|1||B-100^^^&1.2.3.4.6&ISO^MR||Aldous^Zoë||19790402'
  const message = markedNote(pid, 'N-1', '', 'Continue lorazepam.')
  await net.fhir(1, 'POST', '$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
  const summary = ccda(section('11450-4', [finding('35489007', 'Depression')]))
  await net.fhir(1, 'POST', '$ingest', summary, { 'content-type': 'application/xml' })
  const before = await raoReads()

  const found = await find()
  t.equal(found.length, 3)
  t.notMatch(found.map(({ name }) => name).join(), /Old letter|Knee/)
  t.same(
    found.filter(({ opensAlone }) => !opensAlone).map(({ alsoOpens }) => alsoOpens),
    [['Depression']],
    'the summary opens only together with its problem',
  )
  await include(found.find(({ name }) => name === 'Surgical consult'))
  t.same(await raoReads(), [...before, 'DocumentReference Surgical consult'].sort())
  t.match(JSON.stringify(await listPatients(rao.client)), ZOE.name, 'she stays in his list')

  const left = await find()
  t.equal(left.length, 2)
  await include(left.find(({ opensAlone }) => opensAlone))
  t.equal((await find()).length, 1)
  t.equal((await raoReads()).length, before.length + 2, 'the note opens, without its message')
}

/** Enrols a patient who uses the SDK. `find` lists the new documents that her sharings leave out. */
async function enrolSharer(net, number: string, more = {}) {
  const wallet = createWallet({ chain: net.chain.id })
  const identifier = [{ system: 'urn:example:mrn', value: number }]
  const patient = { resourceType: 'Patient', identifier, name: [{ family: 'Ruiz' }], ...more }
  const { client, account: subject } = await enrolPatient(net.institution(1), wallet, patient)
  const rao = await net.person('rao')
  const sharer = { client, wallet, relations: [0] }
  const saving = { holder: ZOE, saveWallet: async () => {} }
  const read = async (reader, purpose) =>
    (await readChart(reader, { subject, purpose, details: DETAILS })).resources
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
    await storeFor(net, toHex(subject), note(name, 'Takes lorazepam.'))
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
  await storeFor(net, toHex(subject), note('First', 'Takes lorazepam.'))
  const [listed] = await find()
  t.match(listed, { name: 'First', opensAlone: true })
  await stop(toHex(rao.id))
  t.match(await sdk.includeDocument(sharer, listed, saving), [
    { error: { code: 'CLIENT_CONSENT_INVALID' } },
  ])
  await t.rejects(read(rao.client, 'TREAT'), { code: 'CLIENT_ACCESS_DENIED' })

  const common = { types: undefined, withUnsorted: false, purpose: 'TREAT', until: '2099-01-01' }
  await sdk.saveSharing(sharer, { ...common, grantee: toRao.grantee, topics: ['hiv'] }, saving)
  await storeFor(net, toHex(subject), note('Second', 'Takes lorazepam.'))
  await storeFor(net, toHex(subject), note('Third', 'Takes lorazepam.'))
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
