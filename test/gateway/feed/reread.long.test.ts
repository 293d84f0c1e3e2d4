// `stele record reread` on charts that hold the versions of release 0.3.0.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { withdrawRecords } from '../../../client/actions/all.ts'
import { eraseRecords } from '../../../client/actions/erasure/erase.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { setDirective } from '../../../client/actions/directives.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { openKeyReader } from '../../../custodian/stores/read-keys.ts'
import { openChart } from '../../../institution/updates/apply-updates.ts'
import { planResources } from '../../../institution/updates/plan-resources.ts'
import { rereadPatient } from '../../../custodian/updates/reread/reread.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { keyTagsOf } from '../../../institution/charts/tagged-chart.ts'
import { resolvePatient } from '../../../institution/identity/resolve.ts'
import { storeUpdate } from '../../../institution/ingest/store-update.ts'
import { inCustodian } from '../../../institution/updates/in-custodian.ts'
import { ImportRun } from '../../../institution/writes/import-run.ts'
import { DOCUMENT_ONLY } from '../../../interop/fhir/originals.ts'
import { convertMessage } from '../../../interop/hl7v2/convert.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { flagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../../primitives/calls/charts/pack-labels.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { CROSSING_CASES, isMet } from '../../helpers/inputs/crossing-cases.ts'
import { newNumber, pid, resultOf } from '../../helpers/clients/feed.ts'
import { newsSinceNow } from '../../helpers/clients/news.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { msh, segment } from '../../helpers/inputs/hl7v2.ts'
import { releasedFeed } from '../../helpers/worlds/reread.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { NARROW, partsWith, WIDE } from '../../helpers/inputs/scoped-parts.ts'

t.setTimeout(0)
t.jobs = 8
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })
const net = await startSampleNetwork(t, { members: 1 })
const hospital = net.institution(1)
const configFile = join(net.folderOf(1), 'custodian.yaml')
const config = loadCustodianConfig(configFile)
const { packs } = await openKeyReader(config, readFileSync(config.passphraseFile, 'utf8').trim())
const line = new CommandLine(net.folderOf(1))
t.teardown(() => line.stop())

const labeller = createLabeller()
const convert = (text) => convertMessage(Buffer.from(text)).conversions[0]
const runOf = (parts = hospital) => new ImportRun(parts, { source: IMPORTER, indexSoon: false })
const newPatient = () => enrolPatient(net, 1, null)
const command = (...args) =>
  line.run('record', 'reread', '--config', configFile, '--rpc', net.network.nodes[0].rpc, ...args)
const entriesOf = async (subject) => (await getChartLog(hospital.client, subject)).chart.entries
const reasons = ({ left }) => [...new Set(left.map(({ reason }) => reason))].sort()

/** Without an `account`, each message goes to the patient whom it names. Returns the last one's. */
async function storeReleased(name, account, labels = labeller) {
  const patients = new Map()
  let subject
  for (const { input, resources } of releasedFeed(name)) {
    subject = account ?? (await resolvePatient(hospital, convert(input))).account
    if (resources[0].resourceType === 'Patient') patients.set(toHex(subject), resources.shift())
    const all = [patients.get(toHex(subject)), ...resources]
    const drafts = planResources(all, ({ id }) => `urn:uuid:${id}`, `urn:uuid:${all[0].id}`, labels)
    const run = runOf()
    await run.storePacks(
      (await openChart(run, subject)).route,
      drafts.map((each, at) => ({ ...each, moreTags: keyTagsOf(all[at]), isChange: true })),
    )
  }
  return subject
}

/** `beforePack` runs ahead of each pack that it stores. */
function reread(subject, beforePack = () => {}, client = hospital.client) {
  const keepPack = async (keys) => (await beforePack(), hospital.door.keepPack(keys))
  const get = (door, name) => (name === 'keepPack' ? keepPack : door[name].bind(door))
  const door = new Proxy(hospital.door, { get })
  const parts = {
    ...hospital,
    client,
    custodian: door,
    door,
    packs,
    clients: new Map(),
    signal: new AbortController().signal,
  }
  return rereadPatient({ parts, run: runOf(parts), subject, labeller, isPreview: false })
}

async function chartOf(subject, type = '') {
  const { json } = await net.fhir(1, 'GET', `Patient/${toHex(subject)}/$everything?_count=1000`)
  return json.entry.map(({ resource }) => resource).filter((it) => it.resourceType.startsWith(type))
}
const resultWith = async (subject, value) =>
  (await chartOf(subject)).find((each) => each.valueQuantity?.value === value)
const isRight = (name, chart) =>
  CROSSING_CASES.find((each) => each.name === name).expectations.every((it) => isMet(it, chart))

t.test('the command lists the changes, stores them, and then finds none', long(), async (t) => {
  const names = [
    'standing-order-cancelled',
    'cancel-refused',
    'stopped-drug-returns',
    'addendum-alone',
    'shorter-correction',
  ]
  const subjects = await Promise.all(names.map((name) => storeReleased(name)))
  for (const [at, subject] of subjects.entries()) {
    t.match(await command('--subject', toHex(subject)), {
      code: 0,
      stdout: /update/,
      stderr: /add --yes/,
    })
    const before = await chartOf(subject)
    t.notOk(isRight(names[at], before))
    const news = await newsSinceNow(hospital.client, subject)
    t.match(await command('--subject', toHex(subject), '--yes'), { code: 0, stderr: /Stored/ })
    const after = await chartOf(subject)
    t.ok(isRight(names[at], after), names[at])
    t.equal(await news(), 'none', 'a rereading is no news')
    t.ok(before.every(({ id }) => after.some((each) => each.id === id)))
    const { stderr } = await command('--subject', toHex(subject), '--yes', '--json')
    t.has(JSON.parse(stderr), { patients: 1, changes: 0, left: 0 })
  }
  t.match(await command('--all', '--sender', 'LAB'), { code: 2, stderr: /give one of/ })
})

t.test('a stored A45 moves its visit, once', long(), async (t) => {
  const subject = await storeReleased('visit-moved')
  const moves = async (...flags) =>
    JSON.parse((await command('--subject', toHex(subject), '--json', ...flags)).stderr).moves
  const news = await newsSinceNow(hospital.client, subject)
  t.same([await moves(), await moves('--yes'), await moves('--yes')], [1, 1, 0])
  t.equal(await news(), 'news', 'the readers of the right chart have never seen that result')
  t.equal((await resultWith(subject, 6.8)).valueQuantity.code, 'mmol/L')
})

t.test('what was edited, withdrawn, erased or refused is left alone', long(), async (t) => {
  const refuse = (client, tags, rule) =>
    setDirective(client, compileDirective({ effect: 'deny', ...rule }, tags, Date.now()))
  const ways = [
    [
      'edited',
      (_, half) =>
        net.fhir(1, 'PUT', `Observation/${half.id}`, {
          ...half,
          valueQuantity: { ...half.valueQuantity, value: 19 },
        }),
    ],
    [
      'closed',
      ({ subject }, { id }) =>
        withdrawRecords(hospital.client, {
          subject,
          records: [fromHex(id)],
          reason: 'entered-in-error',
        }),
    ],
    ['closed|incomplete', ({ client }, { id }) => eraseRecords(client, [fromHex(id)])],
    [
      'refused',
      ({ client, tags }) =>
        refuse(client, tags, { codes: [{ system: 'http://loinc.org', code: '8462-4' }] }),
    ],
    [
      'closed',
      ({ client, tags }) => refuse(client, tags, { actions: ['collect'], types: ['Observation'] }),
    ],
  ]
  await Promise.all(
    ways.map(async ([reason, close]) => {
      const patient = await newPatient()
      const subject = await storeReleased('vital-signs', patient.subject)
      await close(patient, await resultWith(subject, 91))
      const result = await reread(subject)
      t.same(result.changes, [], reason)
      t.match(reasons(result).join(), new RegExp(`^(${reason})$`))
    }),
  )
})

t.test('no level falls, and an original closes with its added record', long(), async (t) => {
  const { subject } = await newPatient()
  for (const name of ['document', 'problem-list'])
    await storeReleased(name, subject, createLabeller({ minimum: 'V' }))
  const { length } = await entriesOf(subject)
  await reread(subject)
  const isClinical = (entry) => !isInternal(flagsOf(entry))
  t.same((await entriesOf(subject)).slice(length).filter(isClinical).map(levelOf), ['V', 'V', 'V'])

  const [{ id }] = await chartOf(subject, 'Condition')
  t.equal((await chartOf(subject, 'DocumentReference')).length, 2)
  const original = (await chartOf(subject, 'DocumentReference')).find(
    ({ meta }) => meta.versionId === '2',
  )
  await withdrawRecords(hospital.client, {
    subject,
    records: [fromHex(id)],
    reason: 'entered-in-error',
  })
  t.same((await reread(subject)).changes, [])
  t.equal((await chartOf(subject, 'DocumentReference')).length, 1)
  t.not((await net.fhir(1, 'GET', `DocumentReference/${original.id}/_history/1`)).status, 200)
})

t.test('records are joined only once the parts can close with the whole', long(), async (t) => {
  const { subject } = await newPatient()
  await storeReleased('shorter-correction', subject)
  const call = async (method, ...rest) => {
    const result = await hospital.client.call(method, ...rest)
    return method === 'node_info' ? { ...result, protocol: 3 } : result
  }
  const early = await reread(subject, undefined, { ...hospital.client, call })
  t.same([early.changes, reasons(early)], [[], ['protocol']])

  await reread(subject)
  const { id } = (await chartOf(subject, 'Observation')).find((it) => it.status === 'corrected')
  await withdrawRecords(hospital.client, {
    subject,
    records: [fromHex(id)],
    reason: 'entered-in-error',
  })
  t.same(await chartOf(subject, 'Observation'), [])
})

t.test('an appointment is not charted if a message about it is gone', long(), async (t) => {
  const subject = await storeReleased('appointment', (await newPatient()).subject)
  const { id } = (await chartOf(subject, 'Document')).find(
    ({ type }) => type.coding[0].code === 'SIU^S13',
  )
  await withdrawRecords(hospital.client, {
    subject,
    records: [fromHex(id)],
    reason: 'entered-in-error',
  })
  const result = await reread(subject)
  t.same([result.changes, reasons(result)], [[], ['incomplete']])
})

t.test('nor is it if its cancellation must stay a document', long(), async (t) => {
  const subject = await storeReleased('appointment', (await newPatient()).subject)
  const { input } = releasedFeed('appointment').at(-1)
  const [part] = await partsWith(NARROW, input.replace('SIU^S13', 'SIU^S15'))
  await storeUpdate(hospital, subject, part, { labeller, by: {} })
  const result = await reread(subject)
  t.same([result.changes, reasons(result)], [[], ['incomplete']])
})

t.test('a problem is charted only when it is sent with its scope', long(), async (t) => {
  const problem = [msh('PPR^PC1'), pid(newNumber(), 'Quill^Nora', '19700412'), 'PRB|AD|2024|B20|P1']
  async function send(subject, scope) {
    const [part] = await partsWith(scope, problem.join('\r'))
    return (await storeUpdate(hospital, subject, part, { labeller, by: {} })).stored
  }

  const { subject } = await newPatient()
  await send(subject, NARROW)
  const { chart } = await openChart(runOf(), subject)
  t.same(chart.ofType('DocumentReference').map(levelOf), ['V'], 'the level of its bare code')
  t.same((await reread(subject)).changes, [])
  t.equal(await send(subject, NARROW), 0)
  t.equal(await send(subject, WIDE), 2, 'the problem, and the original that lists it')
  t.same([await send(subject, WIDE), await send(subject, NARROW)], [0, 0])
  const { changes, left } = await reread(subject)
  t.same([changes, left], [[], []])

  const [{ id }] = await chartOf(subject, 'Condition')
  const [original] = await chartOf(subject, 'DocumentReference')
  const readFirst = () => net.fhir(1, 'GET', `DocumentReference/${original.id}/_history/1`)
  t.equal((await readFirst()).status, 200)
  const records = [fromHex(id)]
  await withdrawRecords(hospital.client, { subject, records, reason: 'entered-in-error' })
  t.same(await chartOf(subject, 'DocumentReference'), [])
  t.not((await readFirst()).status, 200, 'the first copy closes with the problem too')

  for (const [scope, operation] of [
    [NARROW, { op: 'remove', path: '/meta/tag' }],
    [WIDE, { op: 'add', path: '/meta/tag', value: [DOCUMENT_ONLY] }],
  ]) {
    const { subject: other } = await newPatient()
    await send(other, scope)
    const [document] = await chartOf(other, 'DocumentReference')
    const patched = await net.fhir(1, 'PATCH', `DocumentReference/${document.id}`, [operation], {
      'content-type': 'application/json-patch+json',
    })
    t.equal(patched.status, 200, patched.text)
    const result = await reread(other)
    t.same(
      [result.changes, reasons(result)],
      [[], ['edited']],
      `a patch cannot ${operation.op} the tag`,
    )
  }
})

t.test('narrow scopes do not bring a closed problem back as a document', long(), async (t) => {
  const head = [msh('PPR^PC1'), pid(newNumber(), 'Quill^Nora', '19700412')]
  const gout = 'PRB|AD|2024|M10^Gout^I10|P1'
  const uncollected = { effect: 'deny', actions: ['collect'], types: ['Condition'] }
  const ways = {
    erased: ({ client }, records) => eraseRecords(client, records),
    withdrawn: ({ subject }, records) =>
      withdrawRecords(hospital.client, { subject, records, reason: 'wrong-patient' }),
    refused: ({ client, tags }) =>
      setDirective(client, compileDirective(uncollected, tags, Date.now())),
  }
  for (const [way, close] of Object.entries(ways)) {
    const patient = await newPatient()
    async function send(scope, ...body) {
      const [part] = await partsWith(scope, [...head, ...body].join('\r'))
      return storeUpdate(hospital, patient.subject, part, { labeller, by: {} })
    }
    await send(WIDE, gout)
    const [{ id }] = await chartOf(patient.subject, 'Condition')
    await close(patient, [fromHex(id)])
    const count = way === 'refused' ? 'refused' : 'closed'
    // The last segment makes it another message.
    t.has(await send(NARROW, gout, 'ZZZ|1'), { stored: 0, [count]: 1 }, way)
    const other = await send(NARROW, 'PRB|AD|2024|J45^Asthma^I10|P2')
    t.equal(other.stored, way === 'refused' ? 0 : 1, 'another problem')
    t.match(other.warnings.join(), /needs the scope Condition\.c/)
  }
})

t.test('it survives a failure, and a message that comes between', long(), async (t) => {
  const subject = await storeReleased('shorter-correction', (await newPatient()).subject)
  await t.rejects(
    reread(subject, () => assert.fail('crash')),
    /crash/,
  )
  const { input } = releasedFeed('shorter-correction').at(-1)
  const later = convert(input.replaceAll('2025030311', '2025030312').replace('6 mm', '9 mm'))
  let sent
  await reread(
    subject,
    () => (sent ??= storeUpdate(hospital, subject, later, { labeller, by: {} })),
  )
  const valid = (await chartOf(subject, 'Observation')).filter(
    (it) => it.status !== 'entered-in-error',
  )
  t.same(
    valid.map(({ valueString }) => /\d mm/.exec(valueString)[0]),
    ['9 mm'],
  )
  t.same((await reread(subject)).changes, [])
})

t.test('merged accounts are corrected, and each keeps its own records', long(), async (t) => {
  await storeReleased('allergy-echo')
  const former = releasedFeed('allergy-echo')[0]
    .input.split('\r')
    .find((it) => it.startsWith('PID'))
  const survivor = pid(newNumber(), 'Quill^Nora', '19700412')
  const adt = (event, ...rest) => [msh(`ADT^${event}`), survivor, ...rest].join('\r')
  const messages = [
    resultOf(former, 11),
    adt('A28', 'AL1|1|DA|^Penicillin||Rash'),
    adt('A40', `MRG|${former.split('|')[3]}`),
    resultOf(survivor, 12, { order: 'order-11', status: 'C' }),
  ]
  const sent = await net.fhir(1, 'POST', '$ingest', messages.join('\r'), {
    'content-type': 'x-application/hl7-v2+er7',
  })
  t.equal(sent.status, 200)
  const { account } = await resolvePatient(hospital, convert(messages[3]))
  const { changes, left } = await reread(account)
  t.same(
    [changes.map(({ action, type }) => `${action} ${type}`), left],
    [['update AllergyIntolerance'], []],
  )
  t.match(JSON.stringify(await chartOf(account, 'Allergy')), /anaphylaxis/i)
})

t.test('it does not guess the order of two messages of one file and time', long(), async (t) => {
  const head = [msh('ADT^A08'), pid(newNumber(), 'Quill^Nora', '19700412')].join('\r')
  const file = ['East', 'West'].map((ward) =>
    convert(`${head}\r${segment('PV1', { 2: 'I', 3: ward, 19: 'V1' })}`),
  )
  for (const messages of [file, file.toReversed()]) {
    const { subject } = await newPatient()
    await inCustodian({ run: runOf(), subject }, 'applyConversions', messages)
    t.same((await reread(subject)).changes, [])
  }
})
