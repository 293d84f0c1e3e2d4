// Who may add what to which chart, and who sees a report, through the SDK on the sample network.
import { randomBytes, randomUUID } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { summaryOf } from '../../cli/support/text/chart-text.ts'
import * as stele from '../../client/index.ts'
import * as api from '../../main/sdk/portal.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { bySize } from '../helpers/runner/size.ts'
import { whileSettled } from '../helpers/time/settled.ts'
import { newPerson } from './apps/scene.ts'

t.setTimeout(0)
const { toHex, fromHex } = stele
const FORBIDDEN = { code: 'GATEWAY_FORBIDDEN' }
const SCAN_BYTES = bySize({ usual: 5_000_000, full: api.DOCUMENT_LIMITS.bytesMax })

t.test('the rules on documents and reports', { timeout: 600_000 }, async (t) => {
  const network = await startSampleNetwork(t, { members: 2 })
  const { chain, transport } = network
  const { client: hospital, door } = network.institution(1)
  const at = { member: 1, portal: network.gateway(1).portal }
  async function enrol(kind) {
    const wallet = stele.createWallet({ chain: chain.id })
    const { tagKey } = wallet.addRelation(1)
    const { account: id } = await stele.enrolAccount(hospital, { kind, keys: wallet.keys(0) })
    wallet.setAccount(0, id)
    if (kind === 'patient') await door.keepRelation(id, tagKey)
    return {
      id,
      wallet,
      client: stele.createClient({ chain, transport, account: wallet.account(0) }),
    }
  }
  const [eva, nurse, elsewhere] = await Promise.all([
    enrol('patient'),
    enrol('clinician'),
    newPerson(network, 'patient', [2]),
  ])
  const [ana, rao, adler, weber] = await Promise.all(
    ['ana', 'rao', 'adler', 'weber'].map(network.person),
  )
  const patient = toHex(eva.id)
  const certify = (attribute, value) =>
    stele.certifyAttribute(hospital, {
      account: nurse.id,
      attribute,
      value,
      untilMs: Date.now() + 86_400_000,
    })
  const note = { id: '1', patient, kind: 'note', title: 'Quince ward', text: 'Walks well.' }
  const paper = { text: '', files: [Buffer.from('Knee pain.')] }
  const add = ({ client }, changes) => api.addDocument(client, at, { ...note, ...changes })
  async function read() {
    const details = { who: 'Eva', device: 'phone', reason: 'a look' }
    const { resources } = await stele.readChart(eva.client, {
      subject: eva.id,
      purpose: 'PATRQT',
      details,
    })
    return new Map(resources.map((each) => [toHex(each.record), each]))
  }

  await certify('role', 'nurse')
  await t.rejects(add(nurse), { details: { barred: 'licence' } }, 'no licence')
  await certify('licence', 'active')
  for (const who of [rao, adler, eva]) await t.rejects(add(who), FORBIDDEN)
  for (const who of [nurse, adler, ana])
    await t.rejects(add(who, { ...paper, kind: 'own' }), FORBIDDEN)
  for (const id of [elsewhere.client.signer().id, hospital.signer().id, nurse.id])
    await t.rejects(add(nurse, { patient: toHex(id) }), { code: 'DOCUMENT_NO_CHART' })
  const find = (text, birthDate = '1984-06-02') =>
    api.findDocumentPatients(nurse.client, at, { text, birthDate })
  t.match(await find(' mrn-1001 '), { length: 1, 0: { account: toHex(ana.id), name: 'Ana Silva' } })
  t.same(
    [await find('MRN-1001', '1984-02-06'), await find('Silva'), await find(toHex(ana.id))],
    [[], [], []],
  )
  for (const text of ['Silva', 'MRN-1001'])
    t.match(await api.findDocumentPatients(adler.client, at, { text, birthDate: '1984-06-02' }), [
      { account: toHex(ana.id) },
    ])

  const [first, again] = await Promise.all([add(nurse), add(nurse)])
  t.same(again, first, 'a retry is the same record')
  const closed = await add(nurse, { text: 'HIV positive, on treatment.' })
  t.same([first.isSensitive, closed.isSensitive], [false, true])
  const photo = Buffer.concat([fromHex('ffd8ff'), randomBytes(SCAN_BYTES - 3)])
  const scan = await add(adler, { kind: 'scan', text: '', files: [photo], date: '2009-03-04' })
  const own = await add(eva, { ...paper, kind: 'own' })
  const chart = await read()
  t.same(
    [...chart.values()].map(({ version }) => version),
    [1, 1, 1, 1],
    'nothing is overwritten',
  )
  const { descriptor, bytes } = chart.get(scan.record)
  t.match(descriptor, { writer: 'Kim Adler', date: '2009-03-04', confidentiality: 'R' })
  t.ok(JSON.parse(Buffer.from(bytes)).content[0].attachment.data === photo.toString('base64'))
  t.same(summaryOf(chart.get(own.record)), {
    title: 'Quince ward',
    value: 'From the patient, Knee pain.',
  })
  t.same(summaryOf(chart.get(first.record)), { title: 'Quince ward', value: 'Walks well.' })
  const served = await network.fhir(1, 'GET', `DocumentReference/${own.record}`)
  t.match(served.json, {
    author: [{ reference: `Patient/${patient}` }],
    meta: { tag: [{ code: 'PATRPT' }] },
  })

  const rule = {
    effect: 'deny',
    actions: ['collect'],
    codes: [{ system: 'http://loinc.org', code: '51852-2' }],
  }
  await stele.setDirective(eva.client, stele.compileDirective(rule, eva.wallet.tags(0), Date.now()))
  await t.rejects(add(nurse, { kind: 'letter' }), { code: 'COLLECTION_REFUSED' })

  const report = (id, { subject, record }, changes, { client } = eva) =>
    api.reportRecord(client, at, {
      ...{ id, subject, record, about: '', reason: 'incorrect', isPrivate: false },
      ...{ message: 'I was not on Quince ward.', ...changes },
    })
  const seenBy = async ({ client }) =>
    (await api.listReceivedReports(client, at)).items
      .filter((each) => each.patient.account === patient)
      .map(({ id }) => id)
      .sort()
  await t.rejects(report('x', first, {}, ana), { code: 'GATEWAY_NOT_FOUND' })
  await report('plain', first)
  await report('closed', closed)
  await report('words', first, { message: 'It leaves out my schizophrenia.' })
  await report('chosen', first, { isPrivate: true })
  t.same(await seenBy(adler), ['plain'])
  t.same(await seenBy(weber), ['chosen', 'closed', 'plain', 'words'])
  const auditor = await enrol('auditor')
  const role = { account: auditor.id, attribute: 'role', untilMs: Date.now() + 86_400_000 }
  t.equal((await seenBy(auditor)).length, 4)
  await stele.certifyAttribute(hospital, { ...role, value: 'clerk' })
  t.same(await seenBy(auditor), ['plain'], 'an officer who has become a clerk')
  await stele.decertifyAttribute(hospital, role)
  await t.rejects(seenBy(auditor), FORBIDDEN)

  const withdraw = ({ client }, address) =>
    api.withdrawDocument(client, at, address, 'entered-in-error')
  await t.rejects(withdraw(adler, first), FORBIDDEN)
  await t.rejects(withdraw(nurse, own), FORBIDDEN)
  await withdraw(nurse, first)
  await t.resolves(withdraw(nurse, first))
  await t.rejects(add(nurse), { code: 'DOCUMENT_REMOVED' }, 'a late retry does not bring it back')
  await stele.eraseRecords(eva.client, [fromHex(closed.record)])
  t.same(await seenBy(weber), ['chosen', 'plain', 'words'])

  const { json: duplicate } = await network.fhir(1, 'POST', 'Patient', {
    resourceType: 'Patient',
    meta: {
      security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'V' }],
    },
    identifier: [{ system: 'urn:test:duplicates', value: randomUUID() }],
  })
  const early = await add(nurse, { patient: duplicate.id })
  t.notOk(early.isSensitive, "the writer is not told the chart's own label")
  await stele.mergeAccounts(hospital, { from: fromHex(duplicate.id), into: eva.id })
  t.same(await add(nurse, { patient: duplicate.id }), early, 'a retry across a merge')
  t.match(await add(nurse, { patient: duplicate.id, id: '2' }), { subject: patient })
  await t.rejects(report('x', { ...early, subject: patient }), { code: 'GATEWAY_NOT_FOUND' })
  await report('inherited', early)
  t.ok((await seenBy(weber)).includes('inherited'))
  t.notOk((await seenBy(adler)).includes('inherited'), "the note took the chart's label")

  const folder = network.folderOf(1)
  await whileSettled(() => {
    const files = globSync(['*.log', '**/{record-reports,patient-uploads}/**'], {
      cwd: folder,
      withFileTypes: true,
    })
      .filter((each) => each.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
    t.ok(files.some((path) => path.includes('record-reports')))
    t.same(
      files.filter((path) => readFileSync(path).includes('Quince')),
      [],
    )
  })

  await stele.erasePatient(eva.client)
  t.same(await seenBy(weber), [])
  await t.rejects(add(nurse, { id: '3' }), { code: 'DOCUMENT_NO_CHART' })
  await certify('licence', 'lapsed')
  await t.rejects(find('MRN-1001'), { details: { barred: 'licence' } })
})
