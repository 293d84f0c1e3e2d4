// What an uploaded document may hold, a patient's limits, and the life of a report, without a network.
import { EventEmitter } from 'node:events'
import t from 'tap'
import { isPatientReported, PATIENT_TAGS } from '../../clinical/origin.ts'
import { DOCUMENT_LIMITS, REPORT_LIMITS } from '../../client/portal/writing-terms.ts'
import { summarize } from '../../clinical/summary/summarize.ts'
import { findFact } from '../../add-ons/record-proofs/custodian/find-fact.ts'
import { attributeToWriter } from '../../gateway/fhir/write/rules/orders.ts'
import { VisitRecords } from '../../institution/updates/visit-records.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { forbidden } from '../../gateway/core/refusal.ts'
import { servedOf } from '../../gateway/fhir/read/served.ts'
import {
  ApplicationLimits,
  checkPatientsResource,
} from '../../gateway/fhir/write/rules/app-limits.ts'
import { withMarks } from '../../gateway/fhir/write/shared/app-marks.ts'
import { planDocument } from '../../gateway/portal/documents/document-chart.ts'
import {
  detectContentType,
  documentReference,
  readDocument,
} from '../../gateway/portal/documents/document-content.ts'
import { DocumentLimits } from '../../gateway/core/document-limits.ts'
import { withUploadPlan } from '../../gateway/portal/imports/import-plan.ts'
import { ReportStore } from '../../gateway/portal/documents/reports-store.ts'
import { judgeInThread } from '../../interop/labels/document-thread.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { lines, pdfOf } from '../helpers/inputs/pdf.ts'

// Each change syncs the disk, which is slow on a busy machine.
t.setTimeout(0)
const SLOW = { timeout: 600_000 }
const NOW_MS = Date.UTC(2030, 0, 1)
const SCAN = { id: '1', patient: 'a'.repeat(64), kind: 'scan', title: 'Knee', sizes: [2, 3] }
const read = (changes, rest = 'a\nbcd') =>
  readDocument(Buffer.from(`${JSON.stringify({ ...SCAN, ...changes })}\n${rest}`), NOW_MS)

function setUp(t) {
  const clock = { ms: NOW_MS }
  const config = { dataDir: t.testdir(), file: (path) => path, labelLists: [] }
  const parts = {
    institution: { client: { nowMs: () => clock.ms } },
    masterKey: new Uint8Array(32),
  }
  return { clock, start: () => new GatewayContext(config, parts) }
}

t.test('the bytes tell the type of a file', async (t) => {
  const typeOf = (text) => detectContentType(Buffer.from(text, 'latin1'))
  for (const [start, type] of [
    ['\r\n%PDF-1.4\n\0', 'application/pdf'],
    ['\0\0\0\x18ftypheic', 'image/heic'],
    ['II*\0', 'image/tiff'],
    ['{\\rtf1 a}', 'application/rtf'],
    ['BMI is 24\r\n\f', 'text/plain; charset=utf-8'],
    ['25 \xb5g \x96 daily\x1a', 'text/plain; charset=windows-1252'],
    ['\xff\xfea\0b\0', 'text/plain; charset=utf-16le'],
    ['<5 mmol', 'text/plain; charset=utf-8'],
    ['\xef\xbb\xbf<!DOCTYPE html>', 'text/html; charset=utf-8'],
    ['<ClinicalDocument>', 'application/xml; charset=utf-8'],
  ])
    t.equal(typeOf(start), type)
  for (const start of ['', ' \n', 'MZ\x90\0', 'PK\x03\x04', '\0\0\0\x18ftypmp42'])
    t.throws(() => typeOf(start), { code: 'DOCUMENT_TYPE_REFUSED' })
})

t.test('a sender gives only a title, a date, text and files', async (t) => {
  t.same(read().files.map(String), ['a\n', 'bcd'])
  t.equal(read({ title: ' Left\n\u202eknee\x1b ' }).title, 'Left knee')
  for (const changes of [
    { author: 'Dr Rao' },
    { title: '\0 ' },
    { sizes: [2] },
    { sizes: [2, 4] },
    { text: 'A scan has none.' },
    { date: '2030-01-03' },
    { date: '2029-02-30' },
    { kind: 'note', date: '2029-01-01' },
  ])
    t.throws(() => read(changes), { code: 'GATEWAY_BAD_REQUEST' }, JSON.stringify(changes))
  t.throws(() => read({ kind: 'note', text: ' ', sizes: [] }, ''), /needs text or a file/)
  t.throws(() => readDocument(Buffer.from('%PDF-'), NOW_MS), /one line of JSON/)
})

t.test('each kind is valid FHIR, and the labeller reads its title and files', SLOW, async (t) => {
  const context = setUp(t).start()
  const by = { writer: 'Dr Rao', writerAccount: 'b'.repeat(64) }
  function judge(document) {
    const bytes = Buffer.from(JSON.stringify(documentReference(document, by, NOW_MS)))
    return withUploadPlan(context, { name: 'a.json', bytes }, async (plan) => [
      ...plan.warnings,
      ...plan.allResources().map(({ confidentiality }) => confidentiality),
    ])
  }
  for (const changes of [
    { kind: 'note' },
    { kind: 'letter' },
    { date: '2001-02-03' },
    { kind: 'own' },
  ])
    t.same(await judge(read(changes)), ['N'])
  t.same(await judge(read({ title: 'HIV clinic' })), ['V'])
  t.same(await judge({ ...read(), files: [Buffer.from('\ufeffHIV positive', 'utf16le')] }), ['V'])
})

t.test("a patient's uploads are bounded for a year, across restarts", SLOW, async (t) => {
  const { clock, start } = setUp(t)
  let limits = new DocumentLimits(start())
  const add = (id, task = async () => {}, patient = 'ana') =>
    limits.counted(patient, id, DOCUMENT_LIMITS.patientBytesMax / 2, task)
  await t.rejects(add('refused', () => Promise.reject(forbidden('no'))))
  await t.rejects(add('unknown', () => Promise.reject(new Error('timed out'))))
  const both = await Promise.allSettled([add('1'), add('2')])
  t.same(
    both.map(({ reason }) => reason?.code),
    [undefined, 'DOCUMENT_LIMIT_REACHED'],
  )
  limits = new DocumentLimits(start())
  await t.rejects(add('2'), { code: 'DOCUMENT_LIMIT_REACHED' })
  await t.resolves(add('unknown'), 'a retry counts once')
  await t.resolves(add('2', undefined, 'ben'))
  for (let tries = 1; tries < 30; tries++) await add('2', undefined, 'ben')
  await t.rejects(add('2', undefined, 'ben'), { code: 'GATEWAY_RATE_LIMITED' })
  clock.ms += 365 * DAY_MS
  await t.resolves(add('2'))
})

t.test("slow uploads keep out no clinician's note", async (t) => {
  const limits = new DocumentLimits(undefined)
  const stalled = Promise.withResolvers()
  const send = (kind, id, size = DOCUMENT_LIMITS.bytesMax) =>
    limits.inMemory({ kind, account: Uint8Array.of(id) }, size, () => stalled.promise)
  const running = [1, 1, 2, 3].flatMap((id) => [send('patient', id), send('clinician', 10 + id)])
  running.push(send('clinician', 20, 500))
  await t.rejects(send('patient', 4), { code: 'GATEWAY_RATE_LIMITED' })
  await t.rejects(send('clinician', 11, 500), { code: 'GATEWAY_RATE_LIMITED' })
  stalled.resolve()
  await t.resolves(Promise.all(running))
  await t.resolves(send('patient', 4))
})

t.test('a report follows its record, and has one answer', SLOW, async (t) => {
  const { clock, start } = setUp(t)
  const states = {}
  const context = start()
  const reports = new ReportStore(context, async (_patient, { id }) => states[id] ?? 'normal')
  const send = (id) => reports.add('ana', { id, subject: 'ana', isPrivate: false })
  const seen = async (isOfficer) =>
    (await reports.received(isOfficer)).items.map(({ id }) => id).join('')
  const answer = (id, message) =>
    reports.answer({ patient: 'ana', id, outcome: 'accepted', message }, false)
  for (const id of 'aabcd') await send(id).then(() => clock.ms++)
  await answer('a', 'Yes')
  await t.resolves(answer('a', 'Yes'))
  await send('a')
  await t.rejects(answer('a', 'No'), { code: 'REPORT_ANSWERED' })
  t.equal(await seen(false), 'bcda')

  Object.assign(states, { b: 'sensitive', c: 'hidden', d: 'erased' })
  t.same([await seen(false), await seen(true)], ['a', 'ba'])
  await t.rejects(answer('b', 'Yes'), { code: 'GATEWAY_NOT_FOUND' })
  clock.ms += (REPORT_LIMITS.keptDays + 1) * DAY_MS
  const ended = { hasPatient: () => false, erasedAtMs: () => 1, hasTime: (ms) => ms <= clock.ms }
  await context.sweeps.get('record-reports').end(['ana'], ended)
  Object.assign(states, { c: 'normal', d: 'normal' })
  t.equal(await seen(true), 'bc', 'an erasure that was undone loses no report')

  for (let count = 2; count < REPORT_LIMITS.openMax; count++) await send(`${count}`)
  await t.rejects(send('more'), { code: 'REPORT_LIMIT_REACHED' })
  await t.resolves(send('b'))
})

t.test("the gateway does not wait while a patient's files are read", SLOW, async (t) => {
  const context = setUp(t).start()
  const by = { writer: 'The patient', writerAccount: SCAN.patient }
  const own = (words, title = 'Letter') =>
    documentReference({ ...SCAN, kind: 'own', title, files: [pdfOf([lines(words)])] }, by, NOW_MS)
  const waits = t.capture(Atomics, 'wait', Atomics.wait)
  t.match(await planDocument(context, own('The knee has healed.'), true), { confidentiality: 'N' })
  t.match(await planDocument(context, own('She is HIV positive.'), true), {
    confidentiality: 'V',
    sensitivities: ['HIV'],
  })
  for (const [title, confidentiality] of Object.entries({ Letter: 'R', 'HIV clinic': 'V' })) {
    const late = own('The knee has healed.', title)
    const labeller = await judgeInThread(createLabeller(), late, 0)
    t.match(labeller.judge('DocumentReference', late), { confidentiality }, 'out of time')
  }
  t.equal(waits().length, 0)
})

t.test("a patient's applications are bounded for a year, across restarts", SLOW, async (t) => {
  const { clock, start } = setUp(t)
  const count = (...sizes) => new ApplicationLimits(start()).count('ana', sizes)
  await count(9_998 * 20_000, 1)
  clock.ms += 364 * DAY_MS
  await t.rejects(count(20_001), { code: 'DOCUMENT_LIMIT_REACHED' })
  await count(1)
  await t.rejects(count(1), { status: 409 })
  clock.ms += DAY_MS
  await count(1)
  t.throws(
    () => checkPatientsResource({ content: [{ attachment: { title: 'a'.repeat(300_000) } }] }),
    { status: 413 },
  )
  for (const valueAttachment of [{ data: 'AAAA' }, { url: 'data:application/pdf;base64,AAAA' }])
    t.throws(() => checkPatientsResource({ extension: [{ valueAttachment }] }), { status: 403 })
})

t.test("an application's body holds its room until its work ends", async (t) => {
  const limits = new ApplicationLimits(undefined)
  function send(account, kind = 'service') {
    const request = { headers: { 'content-length': 16 * 2 ** 20 } }
    const raw = new EventEmitter()
    limits.reserve({ connection: `${account}.1`, profile: { kind }, author: {} }, request, { raw })
    return { request, close: () => raw.emit('close') }
  }
  const { request, close } = send('a')
  await limits.during(request, async () => {
    close()
    t.throws(() => send('a'), { status: 429 })
  })
  send('a').close()
  for (const account of 'ab') send(account)
  t.throws(() => send('e'), { status: 429 })
  t.ok(send('nurse', 'clinician'))
})

t.test("a patient's reading is in no summary and no record proof", async (t) => {
  const reading = (value, day) => ({
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code: '4548-4' }] },
    effectiveDateTime: `2029-12-${day}`,
    valueQuantity: { value, code: '%' },
  })
  const laboratory = reading(9, 10)
  const hers = withMarks(reading(5, 20), { client: 'diary', isPatient: true }, SCAN.patient)
  const topic = { kind: 'result', value: { code: '4548-4', unit: '%', days: 90 } }
  const told = (...all) => [
    findFact(all, topic, NOW_MS / DAY_MS),
    summarize(
      all.map((json, at) => ({ json, source: 'City', record: `${at}` })),
      { nowMs: NOW_MS },
    ).results,
  ]
  t.same(told(laboratory, hers), told(laboratory))
})

t.test("no reference by identifier leads to an application's record", async (t) => {
  const json = { resourceType: 'Observation', identifier: [{ system: 'urn:lab', value: '7' }] }
  const id = new Uint8Array(32)
  const targetOf = () =>
    servedOf({ subject: id, record: id, descriptor: {}, bytes: Buffer.from(JSON.stringify(json)) })
      .target
  t.same(targetOf().identifier, json.identifier)
  Object.assign(json, withMarks(json, { client: 'diary', isPatient: true }, SCAN.patient))
  t.equal(targetOf().identifier, undefined)
})

t.test("a moved visit takes no patient's record, and none through an application's", async (t) => {
  const number = { system: 'urn:visits', value: '1' }
  const ofVisit = (id, isPatient, tag = []) => {
    const resource = {
      meta: { tag },
      resourceType: 'Observation',
      id,
      encounter: { reference: 'Encounter/visit' },
      derivedFrom: [{ reference: 'Observation/lab' }],
    }
    return withMarks(resource, { client: 'diary', isPatient }, SCAN.patient)
  }
  const all = [
    { resourceType: 'Encounter', id: 'visit', identifier: [number] },
    { resourceType: 'Observation', id: 'lab' },
    ofVisit('hers', true),
    ofVisit('nurses', false),
    await attributeToWriter(ofVisit('forwarded', false, PATIENT_TAGS), { name: 'Tove Aalto' }),
  ].map((resource, at) => ({ resource, record: Uint8Array.of(at) }))
  const { members } = new VisitRecords(all, number)
  t.same(
    [...members].map(({ resource }) => resource.id),
    ['visit', 'nurses', 'forwarded'],
  )
})

t.test("a patient's tag counts only in its own system", async (t) => {
  for (const tag of PATIENT_TAGS) {
    t.ok(isPatientReported({ meta: { tag: [tag] } }))
    t.notOk(isPatientReported({ meta: { tag: [{ ...tag, system: 'urn:lab:specimens' }] } }))
  }
})
