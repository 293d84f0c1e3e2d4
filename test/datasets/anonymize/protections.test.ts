// What the steward asked for is enforced, and what the policy does not cover is reported.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parquetMetadata, parquetReadObjects } from 'hyparquet'
import t from 'tap'
import { runCli } from '../../../main/cli.ts'
import { formatSummary } from '../../../cli/support/summary-text.ts'
import {
  definitionForm,
  definitionOfForm,
} from '../../../contracts/anonymization/definition-forms.ts'
import {
  anonymize,
  releaseHash,
  tableFromColumns,
} from '../../../contracts/anonymization/kernel/index.ts'
import { definitionSchema } from '../../../contracts/anonymization/release-format.ts'
import { checkFile, manifestPath } from '../../../datasets/anonymize/check-file.ts'
import { identifierSigns, isNamedLikeIdentifier } from '../../../datasets/anonymize/identifiers.ts'
import { prepareRelease, writeRelease } from '../../../datasets/anonymize/make-release.ts'
import { manifestText } from '../../../datasets/anonymize/manifest.ts'
import { specFrom } from '../../../datasets/anonymize/options.ts'
import { withoutProtections } from '../../../datasets/anonymize/protections.ts'
import { publish } from '../../../datasets/anonymize/publish.ts'
import { readSpec } from '../../../datasets/anonymize/spec.ts'
import { definitionWarnings } from '../../../datasets/federated/early-warnings.ts'
import {
  refuseHiddenBreaches,
  refuseRepeatedPersons,
  withOneSpelling,
} from '../../../datasets/federated/row-spellings.ts'
import { neutraliseCell } from '../../../primitives/csv-formula.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import '../../helpers/home.ts'

const onProgress = () => undefined
const AGES = [41, 42, 43, 81, 82, 83]
const csv = (columns) => {
  const lists = Object.values(columns)
  const rows = lists[0].map((_, row) => lists.map((list) => list[row]).join(','))
  return [Object.keys(columns).join(','), ...rows, ''].join('\n')
}

async function prepare(columns, options, { definition, hierarchies = {} } = {}) {
  const folder = t.testdir({ 'in.csv': csv(columns), hierarchies })
  const file = definition && readSpec({ version: 1, ...definition })
  const spec = specFrom(file, { k: 3, qi: [Object.keys(columns)[0]], ...options })
  const input = join(folder, 'in.csv')
  const source = { input, spec, hierarchies: join(folder, 'hierarchies'), base: '-', onProgress }
  return { folder, input, spec, prepared: await prepareRelease(source) }
}

async function make(columns, options, more = {}) {
  const { folder, ...source } = await prepare(columns, options, more)
  const out = join(folder, more.out ?? 'out.csv')
  const report = join(folder, 'report.html')
  const files = { out, report, manifest: manifestPath(out) }
  const summary = await publish({ ...source, ...files, utility: true, at: '', onProgress })
  const rows = readFileSync(out, 'utf8').trim().split('\r\n').slice(1)
  const labels = [...new Set(rows.map((row) => row.split(',')[0]))]
  const codes = summary.warnings.map(({ code, column }) => `${code} ${column}`)
  return { ...files, summary, rows, labels, codes }
}

t.test('spellings of one identifier are one person', async (t) => {
  for (const [first, second] of [
    ['KX-17', 'kx-17'],
    ['KX 17', 'KX17'],
    ['KX-17', 'KX\u201317'],
    ['KX17', 'ＫＸ１７'],
    ['KX17', 'KX\u200b17'],
    ['Zoë', 'Zoe\u0308'],
    ['0042', '42'],
  ]) {
    const chart = [first, second, 'a', 'b', 'c', 'd']
    const { input, counts } = (await make({ age: AGES, chart }, { person: 'chart' })).summary
    t.strictSame([input.person.people, counts.classes], [5, 1], second)
  }
})

t.test('spellings of one value count as one for l-diversity', async (t) => {
  const finding = ['Sjögren', 'SJÖGREN', 'Sjo\u0308gren', 'Lupus', 'Sjögren', 'Eczema']
  const merged = await make({ age: AGES, finding }, { sensitive: ['finding'], l: '2' })
  t.equal(merged.summary.counts.classes, 1)
  t.equal(merged.rows.filter((row) => row.endsWith(',Sjögren')).length, 4)
  t.ok(merged.codes.includes('spellings-merged finding'))

  const gene = ['Aa', 'AA', 'aa', 'aa', 'Aa', 'AA']
  const attributes = [{ name: 'gene', role: 'sensitive', order: ['AA', 'Aa', 'aa'] }]
  const listed = await make({ age: AGES, gene }, { l: '3' }, { definition: { attributes } })
  t.match([listed.summary.counts.classes, listed.codes.length], [2, 0], 'listed values stay apart')
  const unprotected = await make({ age: AGES, gene }, { sensitive: ['gene'] })
  t.equal(new Set(unprotected.rows.map((row) => row.split(',')[1])).size, 3, 'nothing is rewritten')
})

t.test('an unknown value is no second value for any kind of l-diversity', async (t) => {
  const swab = ['pos', 'Not recorded', 'pos', 'neg', 'pos', 'neg']
  for (const rule of [{ l: 2 }, { kind: 'entropy', l: 1.5 }, { kind: 'recursive', l: 2, c: 3 }]) {
    const definition = { policy: { diversity: [{ attribute: 'swab', ...rule }] } }
    const { summary } = await make({ age: AGES, swab }, { sensitive: ['swab'] }, { definition })
    t.equal(summary.counts.classes, 1, JSON.stringify(rule))
  }
})

t.test('kept gaps are no second value, and their column is still one of numbers', async (t) => {
  const options = { sensitive: ['x'], l: '2', missing: 'keep' }
  const attributes = [{ name: 'x', role: 'sensitive', order: ['neg', 'pos'] }]
  const swab = { age: AGES, x: ['pos', '', 'pos', 'neg', 'pos', 'neg'] }
  t.equal((await make(swab, options, { definition: { attributes } })).summary.counts.classes, 1)
  const dose = { age: AGES, x: ['7', '', '7.0', '1.5', '2.5', '3.5'] }
  t.equal((await make(dose, options)).summary.counts.classes, 1)

  const mass = { age: AGES, x: ['61.0', 'NA', '70.4', '88.1', '90.3', '55.5'] }
  const { out, codes } = await make(mass, { keep: ['x'], missing: 'keep' }, { out: 'out.parquet' })
  t.same(codes, [])
  const rows = await parquetReadObjects({ file: new Uint8Array(readFileSync(out)).buffer })
  t.strictSame(
    rows.map(({ x }) => x),
    [null, 61, 70.4, 55.5, 88.1, 90.3],
  )
})

const BANDS = AGES.map((age) => `${age};${age < 65 ? 'working age' : 'retired'};*`).join('\n')

t.test("the default algorithm publishes the steward's bands", async (t) => {
  const hierarchies = { 'age.csv': BANDS }
  const fromFile = await make({ age: AGES }, { statistics: ['age'] }, { hierarchies })
  t.same(fromFile.labels, ['working age', 'retired'])
  const declared = (name, hierarchy) => ({
    definition: { attributes: [{ name, role: 'quasi-identifier', hierarchy }] },
  })
  const intervals = await make({ age: AGES }, {}, declared('age', { intervals: [20] }))
  t.same(intervals.labels, ['40..59', '80..99'])
  const seen = ['03-02', '03-09', '03-30', '07-01', '07-04', '07-19'].map((day) => `2022-${day}`)
  t.same((await make({ seen }, {}, declared('seen', 'dates'))).labels, ['2022-03', '2022-07'])

  const strict = await make({ age: AGES }, { algorithm: 'strict' }, { hierarchies })
  t.same(strict.labels, ['41..43', '81..83'])
  t.same(strict.codes, ['exact-range-ends age', 'bands-not-used age'])
})

t.test('neither the release nor its manifest gives the highest age', async (t) => {
  const { labels, manifest, codes } = await make({ age: [41, 42, 43, 81, 82, 107] }, {})
  t.same(labels, ['40..49', '80..109'])
  t.equal(Number(JSON.parse(readFileSync(manifest, 'utf8')).claims.quasi[0].range), 109 - 40)
  t.same(codes, [])
})

t.test('a release made without these protections still verifies, with warnings', async (t) => {
  const columns = { age: AGES, finding: ['Flu', 'flu', 'FLU', 'Acne', 'Flu', 'Eczema'] }
  const options = { sensitive: ['finding'], l: '3' }
  const { folder, prepared } = await prepare(columns, options, {
    hierarchies: { 'age.csv': BANDS },
  })
  const raw = Object.entries(columns).map(([name, cells]) => ({ name, cells: cells.map(String) }))
  const old = anonymize(tableFromColumns(raw), withoutProtections(prepared.plan.definition))
  const out = join(folder, 'old.csv')
  const fileHash = await writeRelease(old, out, onProgress)
  writeFileSync(manifestPath(out), manifestText(old, releaseHash(old), fileHash))
  const found = await checkFile(out, manifestPath(out), prepared.plan, prepared.loaded.table)
  t.ok(found.ok)
  t.same(
    found.warnings.map(({ code }) => code),
    ['values-counted-apart', 'exact-range-ends', 'bands-not-used'],
  )
  t.throws(() => refuseHiddenBreaches(old, prepared.plan.definition), {
    code: 'ANONYMIZATION_UNSATISFIABLE',
    details: { column: 'finding' },
  })
})

t.test('identifiers are recognised by name and by content', async (t) => {
  const named = 'MRN|PatientID|pat_no|Last Name|surname|e-mail|NHS number|DOB|id|Prénom|Record #'
  for (const name of named.split('|')) t.ok(isNamedLikeIdentifier(name), name)
  for (const name of 'drug_name|test_id|lipid|birth_weight|hotel|patient_age|acid'.split('|')) {
    t.notOk(isNamedLikeIdentifier(name), name)
  }
  const signs = (type, cells) => {
    const [column] = tableFromColumns([{ name: 'x', cells: cells.split('|') }]).columns
    return identifierSigns({ ...column, role: 'insensitive', type }).join()
  }
  t.match(signs('categorical', 'ok|ok|write to a.b@example.org'), /email/)
  t.match(signs('categorical', 'ok|ok|000-12-3456'), /social security/)
  t.match(signs('categorical', 'ok|ok|+44 20 7946 0000'), /telephone/)
  t.match(signs('categorical', 'q1|q2|q3|q4|q5'), /every row/)
  t.match(signs('integer', '700113|700250|700391|700402|700577'), /every row/)
  t.equal(signs('integer', '120|1350|98|4410|777'), '')
  t.equal(signs('decimal', '61.2|70.4|88.1|90.3|55.5'), '')
  t.equal(signs('categorical', '2024-01-02 10:15|120/80|E11.9|E11.9|E11.9'), '')
})

t.test('warnings give the share of rows, reach every output and quote no cell', async (t) => {
  const columns = {
    ward: ['A', 'A', 'A', 'B', 'B', 'B', 'B', 'B', 'Z'],
    town: ['p', 'q', 'r', 'p', 'q', 'r', 's', 't', 'Smallville'],
    finding: ['Flu', 'flu', 'Flu', 'Acne', 'Flu', 'Flu', 'Flu', 'Flu', 'Kuru'],
    surname: ['n', 'n', 'n', 'n', 'n', 'n', 'n', 'n', 'x@example.org'],
  }
  const { summary, codes, report } = await make(columns, {
    qi: ['ward', 'town'],
    sensitive: ['finding'],
    keep: ['surname'],
    algorithm: 'full-domain',
    suppression: '0.12',
  })
  t.same(codes, [
    'looks-like-identifier surname',
    'homogeneous-classes finding',
    'information-lost town',
  ])
  t.match(summary.warnings[1], { share: '0.3750', rows: 3 })
  for (const text of [
    JSON.stringify(summary),
    formatSummary(summary, undefined),
    readFileSync(report, 'utf8'),
  ]) {
    t.match(text, '37.5 % of the rows')
    t.notMatch(text, /Kuru|Smallville|Flu|email/)
  }
})

t.test('repeated list options add up', async (t) => {
  const same = AGES.map(() => 'v')
  const folder = t.testdir({ 'in.csv': csv({ a: AGES, b: same, c: same, d: same, e: same }) })
  const out = join(folder, 'out.csv')
  const options = '--k 3 --qi a --qi b,a --keep c --keep d --sensitive e --json'.split(' ')
  const args = ['anonymize', join(folder, 'in.csv'), ...options, '--out', out]
  t.equal(await runCli(['node', 'stele', ...args]), 0)
  t.match(readFileSync(out, 'utf8'), /^a,b,e,c,d\r\n/)
})

t.test('negative ranges are spelled like the others, and formulas stay escaped', async (t) => {
  const { labels } = await make({ score: [-9, -8, -6, 2, 3, 8] }, {})
  t.same(labels, ['-10..-6', '0..9'])
  for (const cell of ['-1..2+cmd|x', '-1..A2', '-1..2\n=x', '=1..2', '-1-2']) {
    t.equal(neutraliseCell(cell), `'${cell}`)
  }
})

t.test('Parquet has typed numbers and dates, however the numbers were spelled', async (t) => {
  const dose = ['2.0', '2', '2.50', '-0.0', '0.0000001', '7.25']
  const seen = ['1931-02-03', ...Array(5).fill('2024-02-29')]
  const options = { keep: ['dose', 'seen', 'visits'] }
  const columns = { age: AGES, dose, seen, visits: [1, 2, 1, 2, 1, 2] }
  const { out } = await make(columns, options, { out: 'out.parquet' })
  const file = new Uint8Array(readFileSync(out)).buffer
  const types = parquetMetadata(file).schema.map((each) => each.converted_type ?? each.type)
  t.same(types.slice(1), ['UTF8', 'DOUBLE', 'DATE', 'INT64'])
  const [first] = await parquetReadObjects({ file })
  t.same(first, { age: '40..49', dose: 2, seen: new Date('1931-02-03'), visits: 1n })
})

t.test(
  'a data set stores bands, and contributors merge spellings before they commit',
  async (t) => {
    const columns = { age: AGES, finding: 'abcdef'.split(''), chart: 'uvwxyz'.split('') }
    const options = { sensitive: ['finding'], l: '2', person: 'chart' }
    const stored = async (more) => {
      const { plan, loaded } = (await prepare(columns, options, more)).prepared
      const bytes = encode(definitionSchema, definitionForm(plan.definition))
      return { definition: definitionOfForm(decode(definitionSchema, bytes)), table: loaded.table }
    }
    const { definition, table } = await stored({ hierarchies: { 'age.csv': BANDS } })
    t.match(anonymize(table, definition).quasi[0].values, [
      { text: 'working age' },
      { text: 'retired' },
    ])
    t.same(definitionWarnings(definition), [])
    t.match(definitionWarnings((await stored({})).definition), [{ code: 'exact-range-ends' }])

    const people = [
      ['41', 'Flu', 'k1'],
      ['42', 'FLU ', 'k2'],
      ['43', 'Flu', 'k3'],
      ['81', 'unknown', 'K 1'],
    ].map((row) => ({ account: new Uint8Array(32), row }))
    const findings = withOneSpelling(definition, people).map(({ row }) => row[1])
    t.same(findings, ['Flu', 'Flu', 'Flu', ''])
    t.throws(() => refuseRepeatedPersons(definition, Object.keys(columns), people), {
      code: 'DATASET_PERSON_TWICE',
      details: { row: 4, column: 'chart' },
    })
  },
)

t.test('a published note is warned of in every role, also if it is repeated', async (t) => {
  const x = AGES.map((age) => (age < 50 ? 'Asthma' : 'Brought in by Orla Quillfeather'))
  for (const role of ['sensitive', 'keep', 'qi']) {
    const { codes, summary } = await make({ age: AGES, x }, { [role]: ['x'] })
    t.ok(codes.includes('free-text x'), role)
    t.notMatch(JSON.stringify(summary.warnings), /Orla/)
  }
  const attributes = [{ name: 'x', role: 'sensitive', type: 'categorical', order: x }]
  t.match(definitionWarnings({ attributes, algorithm: { name: 'joint' } }), [{ code: 'free-text' }])
  const labels = AGES.map(() => 'Acute kidney failure')
  t.notOk(
    (await make({ age: AGES, labels }, { keep: ['labels'] })).codes.includes('free-text labels'),
  )
})

t.test(
  't-closeness of numbers points to the ordered distance, which keeps the classes',
  async (t) => {
    const age = Array.from({ length: 120 }, (_, row) => 20 + (row >> 1))
    const x = age.map((_, row) => 130 + 2 * ((row * 47) % 120))
    const options = { k: 10, sensitive: ['x'], algorithm: 'local' }
    for (const cells of [x, x.map((each) => each / 10), x.with(3, '')]) {
      const { codes, summary } = await make(
        { age, x: cells },
        { ...options, t: '0.2', missing: 'keep' },
      )
      t.strictSame(codes, ['numbers-as-categories x', 'information-lost age'])
      for (const { message } of summary.warnings) t.match(message, /distance: ordered/)
    }
    const definition = { policy: { closeness: [{ attribute: 'x', distance: 'ordered', t: 0.2 }] } }
    const { codes, labels } = await make({ age, x }, options, { definition })
    t.strictSame(codes, [])
    t.ok(labels.length >= 6)
  },
)
