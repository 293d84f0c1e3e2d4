// The update rules on stored charts, by message, file and FHIR write.
import { randomBytes, randomUUID } from 'node:crypto'
import t from 'tap'
import { withdrawRecords } from '../../../client/actions/all.ts'
import { eraseRecords } from '../../../client/actions/erasure/erase.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { resolvePatient } from '../../../institution/identity/resolve.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { claimAccount } from '../../../institution/enrolment/unclaimed.ts'
import { readBodies } from '../../../institution/updates/bodies.ts'
import { storeUpdate, storeUpdates } from '../../../institution/ingest/store-update.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { createSigner, ed25519KeyId } from '../../../primitives/signature.ts'
import { sealPublicKey } from '../../../privacy/seal.ts'
import { obr, obx, segment } from '../../helpers/inputs/hl7v2.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { needsNetwork } from '../../hospital/in-process.ts'
import { EPISODE_NAMES, shortStories, simulate } from '../../hospital/model/hospital.ts'
import { openReadableChart } from './message-batches.ts'
import { custodianUpdateSteps } from './custodian-update-steps.ts'
import {
  convert,
  labeller,
  message,
  newNumber,
  result,
  SODIUM,
  startUpdatesScene,
} from './updates-scene.ts'

t.setTimeout(0)
t.jobs = 8
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 300_000 })
const scene = await startUpdatesScene(t)
const { fhir, hospital, send, put, search, values, chartOf, withDoor, withOldCustodian } = scene

custodianUpdateSteps(t, scene)

t.test('the part that is split off a long report stays in its account', long(), async (t) => {
  const old = newNumber()
  const number = newNumber()
  const many = Array.from({ length: 200 }, (_, at) => obx('NM', '1', { 3: `T${at}^Test^L` }))
  const { account: from } = await send(message('ORU^R01', old, obr('F'), ...many))
  await send(message('ADT^A04', number))
  await send(message('ADT^A40', number, `MRG|${old}`))
  const reports = []
  await put(result(number, 'F', '2', SODIUM), {
    onStored(subject, { resourceType }) {
      if (resourceType === 'DiagnosticReport') reports.push(toHex(subject))
    },
  })
  t.same(reports, [toHex(from), toHex(from)])
})

t.test('a resend stores nothing, and a withdrawn value is not merged back', long(), async (t) => {
  const number = newNumber()
  const first = result(number, 'P', '6.8')
  const { account } = await send(first)
  t.equal((await send(result(number, 'F', '', { 11: 'U' }))).stored, 3, 'no new Patient')
  t.equal((await send(first)).stored, 0)
  const [final] = await search(account, 'Observation')
  t.match(final, { status: 'final', valueQuantity: { value: 6.8 } })
  const records = [fromHex(final.id)]
  await withdrawRecords(hospital.client, { subject: account, records, reason: 'entered-in-error' })
  await send(first)
  await send(result(number, 'F', '', { 11: 'U' }))
  t.notOk((await values(account)).includes(6.8))
})

t.test("a pharmacy's stop reaches its order, and brings back no erased one", long(), async (t) => {
  const number = newNumber()
  const order = (sender, control, placer, drug) =>
    message('OMP^O09', number, `ORC|${control}|${placer}`, `RXO|${drug}^L|5||mg`).replace(
      'OMP|Birchfield',
      sender,
    )
  const statuses = async () =>
    (await search(account, 'MedicationRequest')).map(({ status }) => status).sort()
  const { account } = await send(order('EHR|Main', 'NW', '1', 'W^Warfarin'))
  const [erased] = await search(account, 'MedicationRequest')
  await eraseRecords(hospital.client, [fromHex(erased.id)], { subject: account })
  await send(order('RX|Pharmacy', 'DC', '1', '77^Warfarin'))
  t.same(await statuses(), [])

  await send(order('EHR|Main', 'NW', '2', 'D^Digoxin'))
  await send(order('RX|Pharmacy', 'DC', '2', '78^Digoxin'))
  t.same(await statuses(), ['stopped'])

  await send(order('EHR|Main', 'NW', '3', 'M^Metformin'))
  await send(message('ORM^O01', number, 'ORC|DC|3'))
  const read = async (operation) =>
    JSON.stringify((await fhir(1, 'GET', `Patient/${toHex(account)}/${operation}`)).json)
  for (const operation of ['$summary', '$conflicts'])
    t.match(await read(operation), /Records disagree: Metformin[^"]*, but Cancelled/, operation)
})

t.test("a dispense takes its order's level, whichever comes first", long(), async (t) => {
  for (const isLate of [false, true]) {
    const number = newNumber()
    const orc = segment('ORC', { 1: 'NW', 2: '5001^EHR', 28: 'R' })
    const messages = [
      message('OMP^O09', number, orc, 'RXO|V^Valproate^L|5||mg'),
      message('RDS^O13', number, 'ORC|RE|005001', 'RXD|1|77^Valproate^L|20240301|30|TAB'),
    ]
    const { account } = await send(messages[Number(isLate)])
    await send(messages[Number(!isLate)])
    const levels = (await chartOf(account)).entries.map(levelOf)
    const count = (level) => levels.filter((each) => each === level).length
    t.equal(count('N'), 1, 'the Patient')
    t.equal(count('R'), 4, 'the order, the dispense and their messages')
  }
})

t.test('a writer that is overtaken computes its update again', long(), async (t) => {
  const number = newNumber()
  const here = withOldCustodian()
  const { account } = await send(result(number, 'P', '1'), here)
  let other
  const slow = withOldCustodian(() => (other ??= put(result(number, 'F', '2', SODIUM), {}, here)))
  await send(result(number, 'F', '3', { 3: '2823-3^Potassium^LN' }), slow)
  t.same(
    (await search(account, 'DiagnosticReport')).map((each) => each.result.length),
    [3],
  )
})

t.test(
  'a record without key tags is found under a new number, and stays closed',
  long(),
  async (t) => {
    const old = newNumber()
    const number = newNumber()
    const conversion = convert(result(old, 'F', '6.9'))
    const { account } = await resolvePatient(hospital, conversion)
    const strict = { subject: account, labeller: createLabeller({ minimum: 'R' }) }
    const { record } = (await put(conversion.bundle, strict)).find(
      (each) => each.resourceType === 'Observation',
    )
    await send(message('ADT^A47', number, `MRG|${old}`))
    await send(result(number, 'C', '4.0'))
    t.same(historyOf(await chartOf(account), record).map(levelOf), ['R', 'R'])
  },
)

t.test('a correction reaches a merged account, also if it is cut short', long(), async (t) => {
  const old = newNumber()
  const number = newNumber()
  const { account: from } = await send(result(old, 'F', '6.9'), withOldCustodian())
  const { account } = await send(message('ADT^A04', number))
  const [{ id }] = await search(from, 'Observation')
  await send(message('ADT^A40', number, `MRG|${old}`), withOldCustodian())
  const correction = `${result(number, 'C', '4')}\r${obx('NM', '5', SODIUM)}`
  const dying = withOldCustodian(({ subject }) => {
    if (toHex(subject) === toHex(account)) throw new Error('killed')
  })
  await t.rejects(send(correction, dying), /killed/)
  t.equal((await send(correction)).stored, 2, 'the new result and the original')
  t.equal(historyOf(await chartOf(from), fromHex(id)).length, 2)
  t.same(await values(account), [4, 5])
})

t.test(
  'appointments, problems and the file of a report are found and labelled',
  long(),
  async (t) => {
    const number = newNumber()
    const { account } = await send(message('ADT^A04', number))
    const levelsOf = async ({ id }) => historyOf(await chartOf(account), fromHex(id)).map(levelOf)
    await send(message('SIU^S12', number, 'SCH|A1||||||||||^^30^202403200900'))
    await send(message('SIU^S13', number, 'SCH|A1||||||^HIV review||||^^30^202403210900'))
    const { json } = await fhir(1, 'GET', `Appointment?patient=${toHex(account)}&date=2024-03-21`)
    const { resource: appointment } = json.entry[0]
    t.equal(appointment.participant[0].actor.reference, `Patient/${toHex(account)}`)
    t.match(await levelsOf(appointment), { length: 2, 1: 'V' })
    await send(message('PPR^PC1', number, 'PRB|AD|2024|M10^Gout^I10|P1'))
    t.match(await search(account, 'Condition'), [{ code: { text: 'Gout' } }])

    const data = btoa('Sinus rhythm')
    await send(message('ORU^R01', number, obr('P'), obx('ED', `^TEXT^PLAIN^Base64^${data}`)))
    await send(result(number, 'F', '5'))
    const [report] = await search(account, 'DiagnosticReport')
    t.same(await levelsOf(report), ['N', 'N'])
    t.equal(
      (await fhir(1, 'GET', report.presentedForm[0].url)).json.content[0].attachment.data,
      data,
    )
    const tests = await fhir(1, 'GET', `Observation?patient=${toHex(account)}&category=laboratory`)
    t.equal(tests.json.entry[0].resource.valueQuantity.value, 5)
  },
)

t.test('a claimed account gets the labels of a merged one, and no content', long(), async (t) => {
  const own = newNumber()
  const number = newNumber()
  const here = withOldCustodian()
  const culture = [obr('F'), obx('ST', 'Quince', { 3: 'ORG', 4: '1' }), 'NTE|1||HIV positive']
  const { account } = await send(message('ORU^R01', number, ...culture), here)
  const glucose = () => result(number, 'F', '6.9').replace('|F1|', '|G1|')
  await send(glucose(), here)
  const { id } = (await search(account, 'Observation')).find((each) => each.valueQuantity)
  await eraseRecords(hospital.client, [fromHex(id)], { subject: account })
  const { account: home } = await send(message('ADT^A04', own), here)
  const secret = new Uint8Array(randomBytes(32))
  const signKey = ed25519KeyId(createSigner(secret).publicKey)
  await claimAccount(hospital.client, { account: home, signKey, sealKey: sealPublicKey(secret) })
  await send(message('ADT^A40', number, `MRG|${own}`), here)

  await send(glucose(), here)
  const panel = segment('OBR', { 3: 'F2', 4: 'MIC', 25: 'F', 26: 'ORG^1', 29: '^F1' })
  await send(message('ORU^R01', number, panel, obx('NM', '4', { 3: 'CIP' })), here)
  t.notOk((await values(account)).includes(6.9), 'what was erased stays out')
  const child = (await search(account, 'Observation')).find((each) => each.derivedFrom)
  t.notMatch(JSON.stringify(child), /Quince/)
  t.same(historyOf(await chartOf(home), fromHex(child.id)).map(levelOf), ['V'])
})

t.test('labels follow references between merged accounts, also later', long(), async (t) => {
  const old = newNumber()
  const number = newNumber()
  const { account: from } = await send(message('ADT^A04', old))
  const { account: into } = await send(message('ADT^A04', number))
  const write = async (account, resourceType, more) => {
    const body = { resourceType, subject: { reference: `Patient/${toHex(account)}` }, ...more }
    const path = [resourceType, more.id ?? []].flat().join('/')
    const { json, text } = await fhir(1, more.id ? 'PUT' : 'POST', path, body)
    if (json.resourceType !== resourceType) throw new Error(text)
    return json.id
  }
  const id = await write(from, 'Condition', { code: { text: 'Fever' } })
  await send(message('ADT^A40', number, `MRG|${old}`))
  const done = { status: 'completed', code: { text: 'Infusion' } }
  const treatment = { ...done, reasonReference: [{ reference: `Condition/${id}` }] }
  const records = [await write(into, 'Procedure', done), await write(into, 'Procedure', treatment)]
  const levels = async () => {
    const chart = await chartOf(into)
    return records.map((each) => levelOf(historyOf(chart, fromHex(each)).at(-1)))
  }
  t.same(await levels(), ['N', 'N'])
  await write(from, 'Condition', { id, code: { text: 'HIV positive' } })
  t.same(await levels(), ['N', 'V'], 'raised later')

  const another = randomUUID()
  const labelled = { code: { text: 'HIV positive' } }
  const [{ record }] = await put(
    JSON.stringify({ resourceType: 'Condition', id: another, ...labelled }),
    { subject: from },
  )
  const reasonReference = [{ reference: `Condition/${toHex(record)}` }]
  const [stored] = await put(
    JSON.stringify({ resourceType: 'Procedure', id: 'p', ...done, reasonReference }),
    { subject: into },
  )
  t.equal(stored.confidentiality, 'V', 'closed from the start')
})

t.test('a version opens only in its own chart', long(), async (t) => {
  const number = newNumber()
  const kept = new Map()
  const here = withOldCustodian((keys) => kept.set(toHex(keys.pack), keys))
  const { account } = await send(result(number, 'P', '1'), here)
  const [{ id }] = await search(account, 'Observation')
  const log = await getChartLog(hospital.client, account)
  const versions = historyOf(log.chart, fromHex(id))
  const parts = { ...hospital, packs: { getIntact: async (pack) => kept.get(toHex(pack)) } }
  const forged = { ...log, chart: { ...log.chart, subject: new Uint8Array(32) } }
  await t.rejects(readBodies(parts, forged, versions), { code: 'IMPORT_UPDATE_PENDING' })
})

t.test('the messages of a file apply in order, in few packs', long(), async (t) => {
  const number = newNumber()
  const { account } = await send(message('ADT^A01', `${number}||Trauma^Delta||19000101|U`))
  const others = [...'234567'].map((each) =>
    result(number, 'F', each).replace('|F1|', `|G${each}|`),
  )
  const file = [
    message('ADT^A08', number),
    result(number, 'P', '8'),
    ...others,
    result(number, 'F', '', { 11: 'U' }),
  ].join('\n')
  const stored = await put(file, { subject: account })
  t.equal(new Set(stored.map(({ transaction }) => toHex(transaction))).size, 2)
  t.same(await values(account), [2, 3, 4, 5, 6, 7, 8])
  t.same(await put(file), [])
  await put(file, { labeller: createLabeller({ minimum: 'R' }) })
  const chart = await chartOf(account)
  t.same(
    new Set(stored.map(({ record }) => levelOf(historyOf(chart, record).at(-1)))),
    new Set(['R']),
  )
})

t.test(
  'FHIR adds to the one Patient, shows a writer nothing, and keeps a final',
  long(),
  async (t) => {
    const number = newNumber()
    const { account } = await send(
      message('ADT^A04', `${number}||Okafor^Ife||19790402|F|||1 Elm Row`),
    )
    const id = toHex(account)
    const patient = { resourceType: 'Patient', id, name: [{ family: 'Okafor', given: ['Ife'] }] }
    const answer = await fhir(1, 'PUT', `Patient/${id}`, { ...patient, active: true })
    t.match(answer, { status: 200, json: { active: true } })
    t.notMatch(answer.text, /Elm Row|1979-04|2\.999/)
    const file = JSON.stringify({
      ...patient,
      id: 'p',
      telecom: [{ system: 'phone', value: '55' }],
    })
    t.match(await put(file, { subject: account }), [{ version: 3 }])
    t.same(await put(file, { subject: account }), [])
    t.match((await fhir(1, 'GET', `Patient/${id}`)).json, {
      active: true,
      identifier: [{ value: number.split('^')[0] }],
      address: [{ line: ['1 Elm Row'] }],
      telecom: [{ value: '55' }],
    })

    const name = randomUUID()
    const observation = (status, value) => ({
      resourceType: 'Observation',
      id: name,
      status,
      code: { text: 'Troponin' },
      subject: { reference: `Patient/${id}` },
      valueQuantity: { value },
    })
    const write = (body, headers) => fhir(1, 'PUT', `Observation/${name}`, body, headers)
    await write(observation('final', 2.4))
    const late = await write(observation('preliminary', 1), { prefer: 'return=OperationOutcome' })
    t.match(late.text, /does not replace/)
    t.equal(late.status, 200)
    t.notMatch(late.text, /valueQuantity|final/)
    await put(JSON.stringify({ ...observation('final', 3), id: 'o' }), { subject: account })
    await put(JSON.stringify({ ...observation('preliminary', 1), id: 'o' }), { subject: account })
    t.same(await values(account), [2.4, 3])
    await write(observation('preliminary', 1), { 'if-match': 'W/"1"' })
    t.same(await values(account), [1, 3])
  },
)

t.test("a document's entry that names another person stays out", long(), async (t) => {
  const [patient, own, other] = [0, 1, 2].map(() => ({ reference: `urn:uuid:${randomUUID()}` }))
  const entry = ({ reference }, resourceType, rest) => ({
    fullUrl: reference,
    resource: { resourceType, ...rest },
  })
  const { json } = await fhir(1, 'POST', '$ingest', {
    resourceType: 'Bundle',
    type: 'document',
    entry: [
      entry({}, 'Composition', { subject: patient, section: [{ entry: [own, other] }] }),
      entry(patient, 'Patient', { name: [{ family: 'Varga', given: ['Pia'] }] }),
      entry(own, 'Condition', { subject: { display: 'Pia Varga' } }),
      entry(other, 'Condition', { subject: { display: 'Emil Torvik' } }),
    ],
  })
  const refused = json.issue.filter(({ diagnostics }) => /names another person/.test(diagnostics))
  t.same(
    refused.flatMap(({ expression }) => expression),
    ['Bundle.entry[3]'],
  )
})

const authored = (texts) =>
  texts.map((text, at) => {
    const conversion = convert(text)
    const patient = { ...conversion.patient, leads: conversion.type === 'ADT' }
    return { conversion: { ...conversion, patient }, by: { writer: `sender ${at}` } }
  })
const panels = (number, count) =>
  Array.from({ length: count }, (_, at) =>
    message('ORU^R01', number, `OBR|1||B${at}^LAB|24326-1^Panel^LN`, obx('NM', `${at}`)),
  )

t.test('a batch gives the same answers, chart and history as its messages', long(), async (t) => {
  const seed = Number(process.env['STELE_TEST_SEED'] ?? 1)
  const every = bySize({ usual: 13, full: 1 })
  const episodes = EPISODE_NAMES.filter((_, at) => (at + seed) % every === 0)
  const packs = { single: 0, batch: 0 }
  const stories = [
    ...simulate(seed, 500)
      .filter((story) => !needsNetwork(story))
      .slice(0, bySize({ usual: 1, full: 4 })),
    ...episodes.map((episode) => shortStories(seed, episode).next().value),
  ]
  await forEachBounded(stories, 8, async (story) => {
    const texts = story.messages.filter(({ isTraining }) => !isTraining).map(({ text }) => text)
    const updates = authored(texts.filter((text) => text.startsWith('MSH')))
    const single = await openReadableChart(hospital, withDoor)
    const answers = []
    for (const { conversion, by } of updates)
      answers.push(await storeUpdate(single.parts, single.subject, conversion, { labeller, by }))
    const batch = await openReadableChart(hospital, withDoor)
    const outcomes = await storeUpdates(batch.parts, batch.subject, updates, { labeller })
    const expected = await single.readHistory()
    const found = await batch.readHistory()
    t.strictSame(found.versions, expected.versions, `seed ${seed}: ${story.events}`)
    // The count of versions includes doctors, whom only the first run adds to the institution chart.
    const told = ({ stored, ...rest }) => ({ ...rest, isResend: stored === 0 })
    t.strictSame(
      outcomes.map(({ value }) => told(value)),
      answers.map(told),
    )
    packs.single += expected.packs
    packs.batch += found.packs
  })
  t.ok(packs.batch < packs.single, `${packs.batch} packs instead of ${packs.single}`)
})

t.test('a batch shares one pack, and ends at the message that fails', long(), async (t) => {
  const { parts, subject, readHistory } = await openReadableChart(hospital, withDoor)
  const [a, b, c, d, e] = authored(panels(newNumber(), 5))
  const store = async (...updates) =>
    (await storeUpdates(parts, subject, updates, { labeller })).map(
      ({ value, reason }) => value?.stored ?? reason.code,
    )
  t.same(await store(a, b, a, c), [4, 3, 0, 3])
  t.equal((await readHistory()).packs, 1)
  const tooLarge = { ...e, by: { writer: 'x'.repeat(300_000) } }
  t.same(await store(d, tooLarge, e), [3, 'IMPORT_RESOURCE_TOO_LARGE'])
  t.same(await store(d, e), [0, 3])
})

t.test('a custodian that knows no batches takes the messages one by one', long(), async (t) => {
  const [first, ...rest] = panels(newNumber(), 4)
  const { account } = await send(first)
  function update(subject, request) {
    const asked = JSON.parse(Buffer.from(request))
    delete asked.input.following
    return hospital.door.update(subject, Buffer.from(JSON.stringify(asked)))
  }
  await storeUpdates(withDoor({ update }), account, authored(rest), { labeller })
  t.same(await values(account), [0, 1, 2, 3])
})

t.test('each message of a batch is told what was closed of it', long(), async (t) => {
  const [first, ...rest] = panels(newNumber(), 3)
  const { account } = await send(first)
  const [{ id }] = await search(account, 'Observation')
  await withdrawRecords(hospital.client, {
    subject: account,
    records: [fromHex(id)],
    reason: 'entered-in-error',
  })
  const updates = authored([rest[0], first, rest[1]])
  const outcomes = await storeUpdates(hospital, account, updates, { labeller })
  t.same(
    outcomes.map(({ value }) => value.closed > 0),
    [false, true, false],
  )
  t.same(await values(account), [1, 2])
})
