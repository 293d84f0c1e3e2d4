// Imports as packs on a real network: whole charts, corrections, withdrawal, repacking and crashes.
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  truncateSync,
} from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import * as stele from '../../../client/index.ts'
import { fillNames } from '../../../client/charts/record-names.ts'
import { parseDescriptor } from '../../../client/packs/descriptor.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { importResources, storeRecord } from '../../../institution/writes/record-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { newsSinceNow } from '../../helpers/clients/news.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { SCRIPT_FLAGS } from '../../helpers/home.ts'
import { startImportScene } from '../../helpers/scenes/import-scene.ts'
import { bySize } from '../../helpers/runner/size.ts'
import {
  chartOf,
  contentsOf,
  createImporter,
  digests,
  digestsOf,
  lines,
  pulse,
  pulses,
} from './pack-importer.ts'

t.setTimeout(290_000)
delete process.env['NODE_OPTIONS']
const scene = await startImportScene(t)
const { hospital } = scene
const directory = hospital.client.signer().id

const { write, bundle, put, logOf, run, keysMissing } = createImporter({ scene, hospital })

const synthea = corpusPath('fhir/synthea')

/** A folder with every fourth patient, and the files of the hospitals and practitioners. */
function someCharts() {
  const folder = join(scene.directory, 'synthea')
  mkdirSync(folder)
  for (const [i, name] of readdirSync(synthea).sort().entries()) {
    const isPatient = /^[A-Z]/.test(name)
    if (!isPatient || i % 4 === 0) copyFileSync(join(synthea, name), join(folder, name))
  }
  return folder
}

t.test(
  'every Synthea chart equals its source',
  { skip: synthea === undefined && CORPUS_ABSENT },
  async (t) => {
    const folder = bySize({ usual: someCharts, full: () => synthea })()
    const bundles = readdirSync(folder).map((name) => readBundle(readFileSync(join(folder, name))))
    const isShared = ({ resourceType }) =>
      /^(Practitioner|Organization|Location)/.test(resourceType)
    const people = await Promise.all(
      bundles.flatMap((resources) => {
        const own = resources.find(({ resourceType }) => resourceType === 'Patient')
        if (own === undefined) return []
        const { system, value } = JSON.parse(new TextDecoder().decode(own.bytes)).identifier[0]
        return scene.newPatient().then(async (patient) => {
          await hospital.door.claimIdentity(
            patient.account,
            toIdentity({ identifiers: [{ system, value }] }),
            'add',
          )
          return { patient, resources: resources.filter((each) => !isShared(each)) }
        })
      }),
    )
    const first = await run([folder])
    t.same([first.unrouted, first.stillOpen], [[], []])
    t.notOk(first.calls.some((method) => ['record_history', 'chart_originals'].includes(method)))
    t.ok(people.some(({ resources }) => resources.length >= 200))
    for (const { patient, resources } of people) {
      const chart = await chartOf(patient)
      const titles = new Map(
        chart.map(({ record, descriptor }) => [toHex(record), parseDescriptor(descriptor).title]),
      )
      const named = chart.map(({ bytes }) => fillNames(bytes, (record) => titles.get(record)))
      t.same(digests(named), digests(resources.map(({ bytes }) => bytes)))
      t.same(
        chart.map(({ descriptor }) => parseDescriptor(descriptor).fullUrl).sort(),
        resources.map(({ reference }) => reference).sort(),
      )
      const { head } = await logOf(patient.account)
      t.ok(
        head.revision <= 3,
        `${resources.length} resources took ${head.revision} transactions and ${head.bytes} ledger bytes`,
      )
    }
    const shared = new Set(
      bundles
        .flat()
        .filter(isShared)
        .map(({ resourceType, id }) => `${resourceType}/${id}`),
    )
    const listed = first.stored.filter(({ subject }) => toHex(subject) === toHex(directory))
    t.same(new Set(listed.map(({ resource }) => `${resource.resourceType}/${resource.id}`)), shared)
    t.equal((await stele.listRecords(hospital.client)).length, shared.size)
    t.match(
      await run([folder]),
      { sent: 0, stored: { length: 0 } },
      'the same export changes nothing',
    )
  },
)

t.test('practitioners go to the directory, unless they are labelled', async (t) => {
  const ana = await scene.newPatient()
  const security = [
    { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' },
  ]
  const doctor = { resourceType: 'Practitioner', id: 'open' }
  const labelled = { resourceType: 'Practitioner', id: 'closed', meta: { security } }
  const seen = pulse('d', 'o', 60, { performer: [{ reference: 'Practitioner/closed' }] })
  const drug = { resourceType: 'Medication', id: 'm' }
  const stored = lines((await put(ana, bundle(doctor, labelled, seen, drug), '--json')).stdout)
  t.same(
    stored
      .filter(({ subject }) => subject !== undefined)
      .map(({ type, subject }) => [type, subject]),
    [['Practitioner', toHex(directory)]],
  )
  t.same(await contentsOf(ana), digestsOf([labelled, seen, drug]))
  const alone = await scene.run('record', 'put', '--fhir', bundle({ ...doctor, active: false }))
  t.match(alone, {
    code: 0,
    stdout: /^1 record stored, 1 as new versions.*1 in the institution's directory/,
  })
  t.match(await put({ id: toHex(directory) }, bundle(seen)), { code: 2, stderr: /USAGE_SUBJECT/ })

  const ben = await scene.newPatient()
  const cem = await scene.newPatient()
  await put(ben, bundle({ resourceType: 'Patient', id: 'd2' }))
  await put(cem, bundle({ resourceType: 'Patient', id: 'd3' }))
  const his = { ...seen, subject: { reference: 'Patient/d2' } }
  const rows = [labelled, { ...doctor, id: 'third' }, his, pulse('d3', 'o3')]
  const bulk = await run([write(rows.map((each) => JSON.stringify(each)).join('\n'))])
  const idsIn = (subject) =>
    bulk.stored
      .filter((each) => toHex(each.subject) === toHex(subject))
      .map(({ resource }) => resource.id)
      .sort()
  t.same([ben.account, cem.account, directory].map(idsIn), [['closed', 'o'], ['o3'], ['third']])
})

t.test('a patient who cannot be stored does not hold up the others', async (t) => {
  const ids = ['f0', 'f1', 'f2', 'f3', 'f4']
  const people = await Promise.all(ids.map(() => scene.newPatient()))
  for (const [i, id] of ids.entries()) {
    const sourceIds = [{ source: IMPORTER.value, id }]
    await hospital.door.claimIdentity(people[i].account, toIdentity({ sourceIds }), 'add')
  }
  const coding = Array.from({ length: 2001 }, (_, i) => ({ system: 'urn:test', code: `${i}` }))
  const rows = ids.map((id, i) => pulse(id, id, 60, i === 0 && { code: { coding } }))
  const file = write(rows.map((each) => JSON.stringify(each)).join('\n'))
  await t.rejects(run([file]), { code: 'IMPORT_RESOURCE_TOO_LARGE' })
  t.same(
    await Promise.all(people.map(async (each) => (await scene.records(each)).length)),
    [0, 1, 1, 1, 1],
  )
})

t.test('a correction continues a format 1 record, and the lists cover both formats', async (t) => {
  const ana = await scene.newPatient()
  const doctor = { resourceType: 'Practitioner', id: 'old' }
  const first = bundle(pulse('c', 'a'), pulse('c', 'b'), doctor)
  const old = await run([first], { subject: ana.account, format: 1 })
  const idOf = (id) => toHex(old.stored.find(({ resource }) => resource.id === id).record)
  const again = await run([first], { subject: ana.account })
  t.same([again.sent, again.calls.filter((method) => method === 'record_history')], [0, []])

  const second = bundle(pulse('c', 'a', 61), pulse('c', 'new'))
  const [corrected, added] = lines((await put(ana, second, '--json')).stdout)
  t.match([corrected, added], [{ record: idOf('a'), version: 2 }, { version: 1 }])
  const listed = await scene.records(ana)
  t.equal(listed[0].record, added.record, 'newest first')
  t.same(listed.map(({ version, format = 1 }) => `${version} ${format}`).sort(), [
    '1 1',
    '1 1',
    '1 2',
    '2 2',
  ])
  const history = await stele.listRecordHistory(hospital.client, fromHex(idOf('a')))
  t.same(
    history.map(({ version, format }) => [version, format]),
    [
      [2, 2],
      [1, undefined],
    ],
  )
  for (const [version, value] of [
    [0, 61],
    [1, 60],
  ]) {
    t.equal((await scene.read(ana, idOf('a'), version)).valueQuantity.value, value)
  }
  const paged = []
  for (let cursor; cursor !== null;) {
    const page = await ana.client.callSigned('record_list', {
      subject: ana.id,
      limit: 1,
      ...(cursor && { cursor }),
    })
    paged.push(...page.items.map(({ record }) => record))
    cursor = page.nextCursor
  }
  t.same(
    paged,
    listed.map(({ record }) => record),
  )

  const asReader = () => stele.listRecordHistory(scene.doctor.client, fromHex(added.record))
  await t.rejects(asReader(), { code: 'RPC_NOT_FOUND' })
  await scene.read(ana, added.record)
  const [shown] = await asReader()
  t.same(
    [shown.sections[1].tags, shown.registeredBy, shown.bundle],
    [[], null, null],
    'a reader learns nothing of the pack',
  )
  t.match(await put(ana, second, '--format', '1'), { code: 1, stderr: /IMPORT_ALREADY_PACKED/ })
})

t.test('a withdrawn or erased record stays out until it is corrected', async (t) => {
  const ana = await scene.newPatient()
  const [old] = lines((await put(ana, bundle(pulse('w', 'old')), '--json', '--format', '1')).stdout)
  const all = bundle(
    pulse('w', 'old'),
    pulse('w', 'packed'),
    pulse('w', 'gone'),
    pulse('w', 'kept'),
  )
  const [packed, gone] = lines((await put(ana, all, '--json')).stdout)
  const withdraw = (...records) =>
    scene.run(
      'record',
      'withdraw',
      '--subject',
      ana.id,
      '--reason',
      'wrong-patient',
      '--record',
      ...records,
    )
  t.match(await withdraw(old.record, 'ab'.repeat(32)), { code: 1, stderr: /RECORD_UNKNOWN/ })
  t.match(await withdraw(old.record, packed.record.slice(0, 12)), {
    code: 0,
    stdout: /^Withdrew 2 records/,
  })
  t.match(await withdraw(old.record), { code: 0, stdout: /^Already withdrawn/ })
  const listed = await scene.run('record', 'list', '--subject', ana.id)
  t.match(listed.stdout, new RegExp(`${packed.record} +1 +Observation .*withdrawn: wrong-patient`))
  await stele.eraseRecords(ana.client, [fromHex(gone.record)])
  t.same(await scene.opened(ana), ['kept'])
  t.same((await scene.records(ana)).map(({ state, reason }) => `${state} ${reason}`).sort(), [
    'erased undefined',
    'undefined undefined',
    'withdrawn wrong-patient',
    'withdrawn wrong-patient',
  ])
  t.match(
    (await put(ana, all)).stdout,
    /^0 records stored; 1 already stored; 2 withdrawn earlier.*; 1 erased earlier/,
  )
  t.match(
    (await put(ana, bundle(pulse('w', 'old', 70), pulse('w', 'packed', 70)))).stdout,
    /^2 records stored, 2 as new/,
  )
  t.same(await scene.opened(ana), ['kept', 'old', 'packed'])
  t.equal(await scene.read(ana, packed.record, 1), undefined)
})

t.test('a file becomes one entry, up to a limit', async (t) => {
  const ana = await scene.newPatient()
  const contents = [randomBytes(100), randomBytes(2_500_000)]
  for (const content of contents) {
    const { stdout } = await scene.run(
      'record',
      'put',
      '--subject',
      ana.id,
      '--file',
      write(content),
      '--json',
    )
    t.same(Object.keys(JSON.parse(stdout)), ['record', 'version', 'height'])
  }
  t.same(await contentsOf(ana), digests(contents))
  const huge = write('x')
  truncateSync(huge, 2 ** 34 + 1)
  t.match(await scene.run('record', 'put', '--subject', ana.id, '--file', huge), {
    code: 1,
    stderr: /CLIENT_RECORD_INVALID.*bytesMax/,
  })
})

t.test(
  "importResources stores packs, and leaves no ids or dates in the caller's dictionary",
  async (t) => {
    const ana = await scene.newPatient()
    const dated = pulses('i', 20).map((each) => ({ ...each, effectiveDateTime: '2024-03-01' }))
    const given = {
      subject: ana.account,
      tags: ana.tags,
      custodian: hospital.member,
      source: IMPORTER,
      resources: readBundle(readFileSync(bundle(...dated))),
    }
    const transactions = new Set()
    await importResources(
      { client: hospital.client, keyStore: hospital.door },
      given,
      (_, { transaction }) => transactions.add(toHex(transaction)),
    )
    t.equal(transactions.size, 1)
    t.same(await contentsOf(ana), digestsOf(dated))
    t.same(
      ana.tags.meanings().map(({ value }) => value),
      ['Observation', '8867-4'],
    )
  },
)

t.test('repack moves format 1 records into packs under their ids', async (t) => {
  const ana = await scene.newPatient()
  const resources = [pulse('r', 'a'), pulse('r', 'b')]
  const file = bundle(...resources)
  await put(ana, file, '--format', '1', '--confidentiality', 'R')
  const scan = randomBytes(1_500_000)
  await scene.run('record', 'put', '--subject', ana.id, '--file', write(scan), '--format', '1')
  const store = (...contents) =>
    storeRecord(
      { client: hospital.client, keyStore: hospital.door },
      {
        subject: ana.account,
        tags: ana.tags,
        descriptor: utf8Bytes('{"resourceType":"Condition"}'),
        sections: contents.map((plaintext) => ({
          plaintext,
          class: 'clinical',
          confidentiality: 'N',
          meanings: [],
        })),
        custodians: [hospital.member],
        provenance: { activity: 'create', author: IMPORTER, source: IMPORTER, recordedAtMs: 1 },
      },
    )
  const diagnosis = utf8Bytes('{"resourceType":"Condition","code":{"text":"HIV infection"}}')
  await store(diagnosis)
  const double = toHex((await store(utf8Bytes('one'), utf8Bytes('two'))).record)
  const before = await scene.records(ana)
  const news = await newsSinceNow(hospital.client, fromHex(ana.id))

  const { keystore } = loadCustodianConfig(scene.config)
  renameSync(keystore, `${keystore}.away`)
  const repack = (...more) => scene.run('record', 'repack', ...more)
  t.match(
    await repack('--subject', ana.id),
    { code: 1, stderr: /CUSTODIAN_KEYS_UNREADABLE/ },
    'the socket is not enough',
  )
  renameSync(`${keystore}.away`, keystore)

  t.match(await repack('--subject', ana.id), {
    code: 0,
    stdout: new RegExp(`^4 records repacked, 1 at a higher[^]*${double}.*several content sections`),
  })
  const after = await scene.records(ana)
  t.same(
    after.map(({ record }) => record),
    before.map(({ record }) => record),
  )
  t.same(
    after.map(({ version, sections }) => `${version}${sections[1].confidentiality}`),
    ['1N', '2V', '2N', '2R', '2R'],
  )
  const instance = ana.tags.tagOf({
    kind: 'instance',
    system: 'urn:stele:fhir-reference',
    value: 'Observation/a',
  })
  t.ok(after.some(({ sections }) => sections[1].tags.includes(toHex(instance))))
  t.equal(await news(), 'none', 'a repack is no news')
  t.same(await contentsOf(ana), [...digestsOf(resources), ...digests([scan, diagnosis])].sort())
  t.match((await put(ana, file)).stdout, /^0 records stored; 2 already stored/)

  const all = await repack('--all', '--json')
  t.same(JSON.parse(all.stderr).left, [
    { subject: ana.id, record: double, reason: 'several-sections' },
  ])
  t.notOk(lines(all.stdout).some(({ subject }) => subject === ana.id))
  t.match(await repack('--all'), { code: 0, stdout: /^0 records repacked/ })
})

t.test('an import goes on from its pending pack after kill -9 of the importer', async (t) => {
  const ana = await scene.newPatient()
  const earlier = pulse('k', 'earlier')
  const resources = pulses('k', 1600)
  await put(ana, bundle(earlier))
  const file = bundle(...resources)
  const script = join(import.meta.dirname, '../../helpers/faults/dying-importer.ts')
  const [, signal] = await once(
    spawn(process.execPath, [...SCRIPT_FLAGS, script, scene.config, ana.id, file], {
      stdio: ['ignore', 'ignore', 'inherit'],
    }),
    'exit',
  )
  const { pending } = (await logOf(ana.account)).head
  t.same([signal, pending.packs.length, await keysMissing(ana.account)], ['SIGKILL', 2, 0])
  t.same(await contentsOf(ana), digestsOf([earlier]), 'nothing of an incomplete import shows')

  const rest = await run([file], { subject: ana.account })
  t.same([rest.sent, rest.stored.length], [2, 1600])
  const packs = (await logOf(ana.account)).chart.entries.map(({ pack }) => toHex(pack.pack))
  t.ok(pending.packs.every((pack) => packs.includes(toHex(pack))))
  t.same(await contentsOf(ana), digestsOf([earlier, ...resources]))
})

t.test('an import outlasts kill -9 of the custodian', async (t) => {
  const ana = await scene.newPatient()
  const resources = pulses('l', 1600)
  let restarted
  const onProgress = () => (restarted ??= scene.crashCustodian())
  const { stored } = await run([bundle(...resources)], { subject: ana.account, onProgress })
  await restarted
  t.same([stored.length, await keysMissing(ana.account)], [1600, 0])
  t.same(await contentsOf(ana), digestsOf(resources))
})

t.test('imports into one chart at the same time store each resource once', async (t) => {
  const ana = await scene.newPatient()
  const one = pulses('m', 3)
  const two = pulses('m', 5)
  const both = await Promise.all(
    [one, two].map((each) => run([bundle(...each)], { subject: ana.account })),
  )
  t.equal(both[0].stored.length + both[1].stored.length, 5)
  t.same(
    (await scene.records(ana)).map(({ version }) => version),
    [1, 1, 1, 1, 1],
  )
})
