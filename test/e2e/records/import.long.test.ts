// On a real network: an ordinary consent opens no sensitive resource, and one person's data never
// reaches another person's account.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { startImportScene } from '../../helpers/scenes/import-scene.ts'
import { lines as pdfLines, pdfOf } from '../../helpers/inputs/pdf.ts'
import { spawnStele } from '../../helpers/stele.ts'

t.setTimeout(290_000)
delete process.env['NODE_OPTIONS']
const scene = await startImportScene(t)

const MRN = 'https://seaview.example/mrn'
const coded = (system, code) => ({ coding: [{ system, code }] })
const about = (id) => ({ subject: { reference: `Patient/${id}` } })
const base64 = (text) => Buffer.from(text).toString('base64')
const patient = (id, name = 'Ines Calloway', birthDate = '1977-10-02') => ({
  resourceType: 'Patient',
  id,
  identifier: [{ system: MRN, value: `S-${id}` }],
  name: [{ given: [name.split(' ')[0]], family: name.split(' ')[1] }],
  birthDate,
})
const pulse = (id, owner) => ({
  resourceType: 'Observation',
  id,
  ...about(owner),
  status: 'final',
  code: coded('http://loinc.org', '8867-4'),
  valueQuantity: { value: 64 },
})
const diagnosis = (id, owner) => ({
  resourceType: 'Condition',
  id,
  ...about(owner),
  code: coded('http://hl7.org/fhir/sid/icd-10', 'B20'),
})
const prescription = (id, owner, reason) => ({
  resourceType: 'MedicationRequest',
  id,
  ...about(owner),
  medicationCodeableConcept: { text: 'one at night' },
  reasonReference: [{ reference: `Condition/${reason}` }],
})
const note = (id, owner, attachment, more = {}) => ({
  resourceType: 'DocumentReference',
  id,
  ...about(owner),
  content: [{ attachment: { contentType: 'text/plain', ...attachment } }],
  ...more,
})
const binary = (id) => ({
  resourceType: 'Binary',
  id,
  contentType: 'text/plain',
  data: base64('Seen today. Return in a month.'),
})
const veryRestricted = {
  meta: {
    security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'V' }],
  },
}

let files = 0
function write(name, content) {
  const path = join(scene.directory, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}
const ndjson = (...resources) => resources.map((one) => JSON.stringify(one)).join('\n')
const bundle = (...resources) => {
  const entry = resources.map((resource) => ({ resource }))
  return write(`${++files}.json`, JSON.stringify({ resourceType: 'Bundle', entry }))
}
const putArguments = ({ id }, file) => ['record', 'put', '--subject', id, '--fhir', file]
const put = (account, file, ...more) => scene.run(...putArguments(account, file), ...more)
const lines = (text) => text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
const OK = { code: 0 }

t.test('an ordinary consent opens only the ordinary resources', async (t) => {
  const ines = await scene.newPatient()
  const first = bundle(
    patient('a'),
    pulse('pulse', 'a'),
    diagnosis('dx', 'a'),
    { resourceType: 'Condition', id: 'text', ...about('a'), code: { text: 'Schizophrenia' } },
    { resourceType: 'Encounter', id: 'visit', ...about('a'), ...veryRestricted },
    note('words', 'a', { data: base64('Known HIV infection, stable.') }),
    note('scan', 'a', { contentType: 'application/pdf', data: base64('%PDF-1.7') }),
    note('letter', 'a', { url: 'Binary/body' }, veryRestricted),
  )
  const stored = await put(ines, first)
  t.match(stored, { code: 0, stdout: /^8 records stored\n[^]*hiv/ })
  const inVisit = { context: { encounter: [{ reference: 'Encounter/visit' }] } }
  const later = await put(
    ines,
    bundle(
      prescription('rx', 'a', 'dx'),
      note('in-visit', 'a', { data: base64('Well.') }, inVisit),
    ),
    '--fhir',
    bundle(pulse('pulse-2', 'a')),
    '--json',
  )
  t.same(
    lines(later.stdout).map(Object.keys),
    Array.from({ length: 3 }, () => ['record', 'version', 'height', 'type', 'confidentiality']),
    'standard output has one line for each record, and nothing else',
  )
  t.match(await put(ines, bundle(binary('body'))), OK)
  t.match(await put(ines, bundle(pulse('raised', 'a')), '--confidentiality', 'R'), OK)
  t.equal((await scene.records(ines)).length, 13)
  t.same(await scene.opened(ines), ['a', 'pulse', 'pulse-2'])
  t.match(await put(ines, first), { stdout: /^0 records stored; 8 already stored/ })
})

t.test('format 1 records that turn out to be sensitive are named until closed', async (t) => {
  const ines = await scene.newPatient()
  const first = bundle(patient('b'), prescription('rx', 'b', 'dx'), binary('body'))
  const earlier = lines((await put(ines, first, '--json', '--format', '1')).stdout)
  const open = earlier.filter(({ type }) => type !== 'Patient').map(({ record }) => record)
  const letter = note('letter', 'b', { url: 'Binary/body' }, veryRestricted)
  for (const file of [bundle(diagnosis('dx', 'b'), letter), bundle(pulse('pulse', 'b'))]) {
    const { code, stderr } = await put(ines, file)
    t.equal(code, 0)
    for (const record of open) t.match(stderr, record)
  }
  const again = await put(ines, first)
  t.match(again.stdout, /^2 records stored, 2 as new versions/)
  for (const record of open) {
    t.notMatch(again.stderr, record)
    t.equal(await scene.read(ines, record, 1), undefined, 'the first version is closed too')
  }
  t.same(await scene.opened(ines), ['b', 'pulse'])
})

t.test('packed records that turn out to be sensitive are closed at once', async (t) => {
  const ines = await scene.newPatient()
  const first = bundle(patient('k'), prescription('rx', 'k', 'dx'), binary('body'))
  t.match(await put(ines, first), OK)
  t.same(await scene.opened(ines), ['k', 'rx'], 'no record cites the Binary yet')
  const letter = note('letter', 'k', { url: 'Binary/body' }, veryRestricted)
  const later = await put(ines, bundle(diagnosis('dx', 'k'), letter))
  t.match(later, { code: 0, stdout: /^2 records stored; 2 of earlier imports closed/ })
  t.notMatch(later.stderr, /warning/)
  t.same(await scene.opened(ines), ['k'])
  t.match((await put(ines, first)).stdout, /^0 records stored; 3 already stored\n/)
})

t.test("another person's data is refused, unless the operator confirms it", async (t) => {
  const ines = await scene.newPatient()
  const fresh = await scene.newPatient()
  const own = bundle(patient('c'), pulse('1', 'c'))
  t.match(await put(ines, own), OK)
  const other = patient('d', 'Tomas Wrenfield', '1951-06-20')
  for (const [file, fields] of [
    [bundle(other, pulse('2', 'd')), ['identifier', 'birthDate', 'name', 'id']],
    [bundle({ ...other, id: 'c' }, pulse('1', 'c')), ['identifier', 'birthDate', 'name']],
    [bundle(pulse('2', 'd')), ['id']],
    [bundle({ ...pulse('2'), subject: { display: 'Tomas Wrenfield' } }), ['name']],
  ]) {
    const { code, stdout } = await put(ines, file, '--json')
    const { error } = JSON.parse(stdout)
    t.same([code, error.code, error.details.fields], [1, 'PATIENT_MISMATCH', fields])
  }
  t.match(await put(fresh, own), { code: 1, stderr: new RegExp(`PATIENT_MISMATCH.*${ines.id}`) })
  t.same([(await scene.records(ines)).length, await scene.records(fresh)], [2, []])
  t.match(scene.custodianLog(), /birthDate/)
  t.notMatch(scene.custodianLog(), /Calloway|Wrenfield|1951-06-20|S-d/)

  const link = [{ type: 'replaces', other: { reference: 'Patient/c' } }]
  t.match(await put(ines, bundle({ ...patient('c2', 'INÈS Okoro', '1977'), link })), OK)
  const corrected = bundle(patient('c', 'Ines Calloway', '1977-02-10'))
  t.match(await put(ines, corrected), { code: 1 })
  t.match(await put(ines, corrected, '--same-person'), OK)
  t.match(await put(ines, corrected), OK, 'the confirmation is remembered')
})

t.test('of two people imported into one account at once, one is refused', async (t) => {
  const account = await scene.newPatient()
  const both = [patient('e'), patient('f', 'Tomas Wrenfield')].map((one) =>
    spawnStele([...putArguments(account, bundle(one)), '--config', scene.config]),
  )
  t.same((await Promise.all(both)).map(({ code }) => code).sort(), [0, 1])
  t.equal((await scene.records(account)).length, 1)
})

t.test('a PDF that is stored as a file is labelled by its text', async (t) => {
  const account = await scene.newPatient()
  const file = write('letter.pdf', pdfOf([pdfLines('She is HIV positive and feels well.')]))
  const stored = await scene.run('record', 'put', '--subject', account.id, '--file', file)
  t.match(stored, { code: 0, stderr: /the PDF is labelled [RV]/ })
  t.equal(await scene.read(account, stored.stdout.trim()), undefined)
})

t.test('no option is dropped without a word', async (t) => {
  const account = await scene.newPatient()
  const file = bundle(patient('j'))
  const twice = ['record', 'put', '--subject', account.id, '--file', file, '--file', file]
  t.match(await scene.run(...twice), { code: 2, stderr: /Give one file/ })
  const confirmAll = await scene.run('record', 'put', '--fhir', file, '--same-person')
  t.match(confirmAll, { code: 2, stderr: /--same-person needs --subject/ })
  t.match(await put(account, file, '--class', 'imaging'), { code: 0, stderr: /--class is ignored/ })
})

t.test('a bulk export goes to accounts by identifier', async (t) => {
  const people = [patient('g'), patient('h', 'Tomas Wrenfield'), patient('i', 'Yara Dunmore')]
  write('export/Patient.ndjson', ndjson(...people))
  write('export/Condition.ndjson.gz', gzipSync(ndjson(diagnosis('dx', 'g'))))
  write('export/Observation.ndjson', ndjson(...people.map(({ id }) => pulse(`pulse-${id}`, id))))
  const route = (path, ...more) => scene.run('record', 'put', '--fhir', path, ...more)
  t.match(await route('export'), { code: 1, stderr: /PATIENT_NO_ACCOUNT/ })

  const ines = await scene.newPatient()
  const state = (account, ...more) =>
    scene.run('identity', 'patient', '--account', account, ...more)
  t.match(await state(ines.id, '--identifier', `${MRN}|S-g`), { code: 0, stdout: /S-g/ })
  writeFileSync(join(scene.directory, 'pass'), 'correct horse battery staple', { mode: 0o600 })
  await scene.shell.run(
    ...['wallet', 'new', '--wallet', 'tomas.json', '--card', 'tomas.card', '--member', '1'],
    ...['--passphrase-file', 'pass', '--genesis', scene.network.genesis],
    ...['--rpc', scene.network.nodes[0].rpc],
  )
  const enrolled = await scene.run(
    ...['identity', 'enrol', '--kind', 'patient', '--card', 'tomas.card'],
    ...['--identifier', `${MRN}|S-h`, '--birth-date', '1950-01-01'],
  )
  const tomas = { id: enrolled.stdout.trim() }
  t.match(await route('export'), { code: 1, stderr: /PATIENT_MISMATCH.*birthDate/ })
  t.same(await scene.records(ines), [], 'one contradiction stops the whole export')
  t.match(await put(ines, 'export'), { code: 1, stderr: /FHIR_SEVERAL_PATIENTS/ })

  t.match(await state(tomas.id, '--replace', '--identifier', `${MRN}|S-h`), OK)
  const routed = await route('export')
  t.match(routed, { code: 0, stdout: /^5 records stored/, stderr: /no account[^]*S-i/ })
  t.same(await scene.opened(ines), ['g', 'pulse-g'])
  t.equal((await scene.records(tomas)).length, 2)

  const update = write('update.ndjson', ndjson(prescription('rx', 'g', 'dx'), pulse('late', 'h')))
  const updated = lines((await route(update, '--json')).stdout)
  t.same(
    updated.map(({ subject, confidentiality }) => [confidentiality, subject]).sort(),
    [
      ['N', tomas.id],
      ['V', ines.id],
    ],
    'an export without Patient resources is routed by the ids of the earlier one',
  )
})
