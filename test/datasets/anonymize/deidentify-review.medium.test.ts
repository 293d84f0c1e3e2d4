// Safe Harbor covers only what a person has declared or confirmed, and a proposal withholds the rest.
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { Command } from 'commander'
import * as fc from 'fast-check'
import t from 'tap'
import { parse } from 'yaml'
import { register } from '../../../cli/commands/deidentify/deidentify.ts'
import { saveProposal } from '../../../datasets/anonymize/proposal-file.ts'
import { readMapping } from '../../../interop/deidentify/mapping.ts'
import { quote } from '../../../interop/deidentify/proposed-mapping.ts'
import { findRowOwner } from '../../../interop/deidentify/row-owner.ts'
import { formatCsvRecord } from '../../../primitives/csv-writer.ts'

const CASES = join(import.meta.dirname, '../../cases/deidentify')
const root = t.testdir()
const newPath = (name) => join(mkdtempSync(join(root, 'run-')), name)
const read = (path) => readFileSync(path, 'utf8')
const times = (length, make) => Array.from({ length }, (_, at) => make(at))
const rowsIn = (csv) =>
  csv
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(','))

function save(name, content) {
  const path = newPath(name)
  writeFileSync(path, content)
  return path
}

async function run(source, mapping, ...options) {
  const out = newPath('table.csv')
  const files = ['--out', out, '--report', `${out}.json`, '--definition', `${out}.yaml`]
  const program = new Command()
  register(program)
  const stdout = t.capture(process.stdout, 'write', () => true)
  try {
    const args = ['deidentify', source, '--mapping', mapping, '--as-of', '2026-06-01']
    await program.parseAsync([...args, ...files, ...options], { from: 'user' })
  } finally {
    stdout.restore()
  }
  const [header, ...rows] = rowsIn(read(out))
  const proposal = out.replace(/csv$/, 'proposed.yaml')
  return {
    ...JSON.parse(read(`${out}.json`)),
    header,
    rows,
    kept: rows.map((row) => row[header.indexOf('x')]).filter(Boolean),
    printed: stdout()
      .map(({ args }) => args[0])
      .join(''),
    definition: read(`${out}.yaml`),
    proposal: existsSync(proposal) ? proposal : undefined,
  }
}

const confirmAll = (proposal) =>
  save('confirmed.yaml', read(proposal).replaceAll('confirmed: false', 'confirmed: true'))

/** Runs a mapping, and then the proposed one with every column confirmed and nothing else changed. */
async function runTwice(source, mapping) {
  const first = await run(source, mapping)
  return { first, second: await run(source, first.proposal ? confirmAll(first.proposal) : mapping) }
}

/** Runs the command as in a terminal, where the steward types these lines. */
async function runAnswering(t, lines, source, mapping) {
  const stdin = Object.assign(Readable.from(lines.map((line) => `${line}\n`)), { isTTY: true })
  const restores = [
    t.intercept(process, 'stdin', { value: stdin }),
    t.intercept(process.stderr, 'isTTY', { value: true }),
  ]
  const stderr = t.capture(process.stderr, 'write', () => true)
  try {
    const result = await run(source, mapping)
    const asked = stderr()
      .map(({ args }) => args[0])
      .join('')
    return { ...result, asked, answered: /--mapping (\S+)/.exec(asked)?.[1] }
  } finally {
    for (const each of [stderr, ...restores]) each.restore()
  }
}

const caseFiles = (name) => [join(CASES, `${name}.csv`), join(CASES, `${name}.yaml`)]

function saveMapping(rows, ...columns) {
  const full = columns.map((column) => ({ name: 'x', role: 'sensitive', ...column }))
  return save('mapping.json', JSON.stringify({ version: 1, rows, columns: full }))
}

function runColumn(cells, column = {}, { idHeading = 'batch', idAt = () => 'b' } = {}) {
  const { path = 'v' } = column
  const rows = [[path, 'sex', idHeading], ...cells.map((cell, at) => [`${cell}`, 'F', idAt(at)])]
  const csv = `\ufeff${rows.map((row) => formatCsvRecord(row)).join('')}`
  const sex = { name: 'sex', path: 'sex', values: ['F'] }
  return runTwice(save('a.csv', csv), saveMapping('Row', sex, { path, ...column }))
}

function runObservations(parts, column) {
  const lines = parts.flatMap(({ who, ...part }, at) => {
    const subject = { reference: `Patient/${who ?? at}` }
    const observation = { resourceType: 'Observation', id: `o${at}`, subject, ...part }
    return [{ resourceType: 'Patient', id: `${at}` }, observation].map((each) =>
      JSON.stringify(each),
    )
  })
  return runTwice(save('a.ndjson', lines.join('\n')), saveMapping('Observation', column))
}

t.test('identifiers are not Safe Harbor, and the proposed mapping releases none', async (t) => {
  for (const name of [
    'initials',
    'chart-number',
    'day-without-year',
    'place',
    'village',
    'employer',
  ]) {
    const { first, second } = await runTwice(...caseFiles(`leak-${name}`))
    t.ok(first.kept.length === 0 || first.unreviewed.includes('x'), name)
    t.strictSame([first.method, second.method, second.kept], ['needs-review', 'safe-harbor', []])
  }
})

t.test(
  'categories and measurements stay whole, and are Safe Harbor on the second run',
  async (t) => {
    for (const name of [
      'keep-organisms',
      'keep-outcomes',
      'keep-smoking',
      'rows-dotted-heading',
      'rows-heading-with-unit',
    ]) {
      const files = caseFiles(name)
      const cells = rowsIn(read(files[0]))
        .slice(1)
        .map((row) => row[1])
      const { first, second } = await runTwice(...files)
      t.strictSame([first.kept, second.kept], [cells, cells], name)
      t.strictSame([second.method, second.proposal], ['safe-harbor', undefined])
      if (name.startsWith('keep')) t.ok(cells.every((cell) => first.printed.includes(cell)))
    }
  },
)

t.test('a person keeps all her rows, under one pseudonym', async (t) => {
  const files = caseFiles('rows-several-per-person')
  const { second } = await runTwice(...files)
  t.match(second, { persons: 10, method: 'safe-harbor', definition: /name: person,.*person: true/ })
  const pseudonyms = second.rows.map((row) => row[second.header.indexOf('person')])
  t.ok(pseudonyms.every((each) => /^[\da-f]{16}$/.test(each)))
  t.strictSame(
    pseudonyms.map((each) => pseudonyms.indexOf(each)),
    times(30, (at) => at - (at % 3)),
  )
  const refusal = await run(...files, '--duplicates', 'refuse').catch((error) => error)
  t.equal(refusal.code, 'DEIDENTIFY_DUPLICATE')
})

t.test('a value is shared by people, not by rows', async (t) => {
  for (const idHeading of ['patient_id', 'Subject', 'USUBJID']) {
    const among = (people) =>
      runColumn(
        times(90, () => 'Orla'),
        {},
        { idHeading, idAt: (at) => `${at % people}` },
      )
    t.equal((await among(9)).first.kept.length, 0, idHeading)
    t.equal((await among(10)).second.kept.length, 90)
  }
  const orphans = times(20, () => ({ who: 'absent', valueString: 'Orla' }))
  t.strictSame((await runObservations(orphans, { path: 'valueString' })).first.kept, [])
})

t.test("a person's number counts before a row's, and a flag or a range names nobody", async (t) => {
  const countPeople = (recordAt) =>
    new Set(times(4, (at) => findRowOwner(recordAt(at), at, 1))).size
  t.equal(
    countPeople((at) => ({ id: `${at}`, mrn: '7' })),
    1,
  )
  t.equal(
    countPeople((at) => ({ record_id: `${at}`, subject: 'S1' })),
    1,
  )
  t.equal(
    countPeople(() => ({ patient: 'yes', reference: '3.5-5', subject: 'maths' })),
    4,
  )
})

t.test('the proposal declares no numbers of persons and no dates', async (t) => {
  const number = { take: 'number' }
  const columns = {
    'unnamed row numbers': [times(50, (at) => at + 1), { ...number, path: '' }],
    'chart numbers as text': [times(50, (at) => 311 + at * 97)],
    'repeated chart numbers': [times(60, (at) => 4_471_902 + (at % 20) * 37), number],
    'numbers of people in two waves': [times(240, (at) => 501 + (at % 120)), number],
    'a heading with brackets': [times(50, (at) => at * 3), { path: 'File (new)' }],
    'numbered groups of rows': [times(240, (at) => `P${Math.floor(at / 12)}`)],
    'days without a year': [times(60, (at) => `12/${17 + (at % 3)}`)],
    'names of months': [times(60, (at) => ['March', 'Apr'][at % 2])],
    'numbers of months': [times(240, (at) => 1 + (at % 12)), { ...number, path: 'adm_month' }],
    'compact dates': [times(60, (at) => 20_190_401 + (at % 3)), number],
    'days of a spreadsheet': [times(60, (at) => 44_901 + (at % 25)), number],
    'days since 1970': [times(60, (at) => 7685 + (at % 25)), number],
    'seconds since 1970': [times(60, (at) => 1_554_076_800 + (at % 25) * 3600), number],
    'ages in months': [times(60, (at) => 800 + (at % 25) * 13), { path: 'ageentry' }],
    'numbers of families': [times(60, (at) => 207 + 7 * Math.floor(at / 2)), number],
    'a few lettered people': [times(36, (at) => 'ABC'[at % 3]), { path: 'person' }],
  }
  for (const [name, [cells, column]] of Object.entries(columns)) {
    const { first, second } = await runColumn(cells, column)
    t.match(first, { method: 'needs-review', printed: /x: DECIDE/ }, name)
    t.strictSame([second.method, second.header], ['safe-harbor', ['sex']], name)
  }
  const long = await runColumn(times(300, (at) => 999_990_000 + at * 101))
  t.strictSame(long.second.kept, [], 'a few long numbers look like SNOMED CT codes')
  const surnames = await runColumn(times(100, (at) => (at < 20 ? 'Smith' : `Name ${at}`)))
  t.equal(surnames.second.method, 'needs-review')
})

t.test('places that group the rows stay, but the proposal does not declare them', async (t) => {
  const { second } = await runColumn(times(200, (at) => `St ${'ABCDEFGHIJ'[Math.floor(at / 20)]}`))
  t.strictSame([second.method, second.kept.length], ['needs-review', 200])
  const personAt = (at) => Math.floor(at / 3)
  const survivalDays = times(60, (at) => 5 + ((personAt(at) * 7) % 20) ** 2 * 9)
  const visits = await runColumn(survivalDays, {}, { idHeading: 'patient_id', idAt: personAt })
  t.equal(visits.second.kept.length, 60, "a person's own value may fill all her rows")
})

t.test('the proposal pools high ages, and the years that show them', async (t) => {
  const ages = await runColumn([40, 40, 97], { path: 'Âge', take: 'number' })
  t.strictSame(ages.second.kept, ['40', '40', '90+'])
  t.strictSame((await runColumn([1980, 1921], { take: 'number' })).second.kept, ['1980', '<=1936'])
  t.match((await runColumn([40, 40, 97])).first.printed, /DECIDE: if these numbers are ages/)
})

t.test('a group of ages may name its unit, if that is years', async (t) => {
  const age = { path: 'age', take: 'age' }
  const { first } = await runColumn(['<60 years', '60-69 years', '>69 years', '85 to 94 Yrs'], age)
  t.strictSame(first.kept, ['0-59', '60-69', '70+', '85+'])
  await t.rejects(runColumn([40, 41, '6-11 months'], age), { code: 'TABLE_CELL_INVALID' })
})

t.test('ordinary columns lose nothing on the way to Safe Harbor', async (t) => {
  const repeated = (...values) => times(20, () => values).flat()
  const columns = [
    [repeated(0, 1, 'NA', '', '?'), { take: 'number', path: 'period' }, 40],
    [['<5', '7,5', '1e-3', '-2.5', '≥ 60', '12%'], { path: 'Größe [µg/l]: #1' }, 6],
    [
      repeated('no', '~', '010', '1.0', 'a: b', '#1', '*x', '[', 'true', '\u001b[2J\u009b'),
      {},
      200,
    ],
    [repeated('0-4', '5-9', '10-14', '15-19', '1/2'), {}, 100],
    [repeated(840539006, 38341003, 195967001), {}, 60],
    [[...repeated(0), ...times(30, (at) => 7 + at * 31)], { take: 'number' }, 50],
    [['E11.9', 'I10', 'J45.20|I10'], {}, 3],
    [times(60, (at) => 2001 + Math.floor(at / 5)), { take: 'number' }, 60],
    [times(60, (at) => 4100 + (at % 25) * 200), { take: 'number' }, 60],
  ]
  for (const [cells, column, count] of columns) {
    const { first, second } = await runColumn(cells, column)
    t.strictSame(
      [first.method, second.method, second.kept.length],
      ['needs-review', 'safe-harbor', count],
    )
    t.notMatch(first.printed + read(first.proposal), /[^\P{C}\n]/u)
  }
})

t.test('a proposal shows no rare value and no exact extreme', async (t) => {
  const measurement = fc.integer({ min: -9e6, max: 9e6 }).map((whole) => `${whole}.25`)
  for (const cells of await fc.sample(fc.uniqueArray(measurement, { minLength: 3 }), {
    seed: 1,
    numRuns: 6,
  })) {
    const { first, second } = await runColumn([...cells, 'Quillfeather'])
    t.notMatch(first.printed + read(first.proposal), /\.25|Quillfeather/)
    t.strictSame([second.method, second.kept], ['safe-harbor', cells])
  }
  const stray = await runColumn([70.5, 81, 64, 4_471_902], { take: 'number' })
  t.strictSame(stray.second.kept, ['70.5', '81', '64'])
  t.match(stray.second.printed, /1 value was removed as out of range/)
})

t.test('YAML reads any quoted text back', async (t) => {
  const unit = fc.oneof(fc.nat(0xff), fc.nat(0x10ffff)).map((code) => String.fromCodePoint(code))
  const isReadBack = (text) => parse(`- ${quote(text)}`)[0] === text
  await t.resolves(fc.assert(fc.property(fc.string({ unit }), isReadBack), { seed: 1 }))
})

t.test('a steward can allow a rare value and omit a shared one', async (t) => {
  const cells = ['Gout', ...times(20, () => 'Dr Rao')]
  const { first } = await runColumn(cells, { values: ['gout'], omit: ['Dr Rao'] })
  t.strictSame([first.method, first.kept], ['safe-harbor', ['Gout']])
  const faults = [
    { range: [0, 1] },
    { unit: 'kg', range: [2, 1] },
    { values: 'a' },
    { system: 'mrn' },
    { take: 'age', omit: [] },
  ]
  for (const fault of faults) {
    const columns = [{ name: 'x', path: 'x', role: 'sensitive', ...fault }]
    t.throws(() => readMapping({ version: 1, columns }), { code: 'DEIDENTIFY_MAPPING' })
  }
})

t.test('in FHIR, only a well-formed code of a known system may be rare', async (t) => {
  const parts = [
    { system: 'http://loinc.org', code: '2345-7', display: 'Glucose, per Orla' },
    { system: 'http://loinc.org', code: 'H7247621' },
    { system: 'https://ward.example', code: '4471902' },
  ].map((coding) => ({ code: { coding: [coding] } }))
  const { first } = await runObservations(parts, { path: 'code.coding.code' })
  t.strictSame([first.method, first.kept], ['safe-harbor', ['2345-7']])
  t.strictSame((await runObservations(parts, { path: 'code.coding.display' })).first.kept, [])
})

t.test("a medicine's text is judged like any other", async (t) => {
  const lines = times(11, (at) =>
    JSON.stringify({
      resourceType: 'MedicationStatement',
      id: `m${at}`,
      subject: { reference: `Patient/${at}` },
      medicationCodeableConcept: { text: at < 10 ? 'Aspirin' : 'pills from Orla' },
    }),
  )
  const mapping = saveMapping('MedicationStatement', { path: 'medicationCodeableConcept.text' })
  const { second } = await runTwice(save('a.ndjson', lines.join('\n')), mapping)
  t.strictSame([second.method, second.kept], ['safe-harbor', times(10, () => 'Aspirin')])
})

t.test('a range holds only in its unit, and never for over 89 years', async (t) => {
  const column = { path: 'valueQuantity.value', take: 'number', unit: 'kg', range: [0, 200] }
  const inUnit = async (code) =>
    (await runObservations([{ valueQuantity: { value: 95, code } }], column)).first
  t.equal((await inUnit('kg')).method, 'safe-harbor')
  t.equal((await inUnit('[lb_av]')).method, 'needs-review')
  t.strictSame((await inUnit('a')).kept, [])
})

t.test('a proposal overwrites nothing, and a failure to save it is a warning', async (t) => {
  const hers = save('a.proposed.yaml', 'edited')
  const { path } = await saveProposal(hers.replace('proposed.yaml', 'csv'), 'new')
  t.strictSame([read(hers), read(path)], ['edited', 'new'])
  t.match(await saveProposal(join(root, 'absent/a.csv'), 'new'), { warning: /ENOENT/ })
})

t.test('chart numbers do not pass for clinical codes', async (t) => {
  for (const prefix of ['K32', 'K32.']) {
    const { second } = await runColumn([...times(40, (at) => `${prefix}${10 + at}`), 'unk.'])
    t.strictSame(second.kept, [], prefix)
  }
})

t.test('rows with a blank id do not make a value shared', async (t) => {
  const cells = times(30, () => 'Orla')
  const keptWith = async (idAt) =>
    (await runColumn(cells, {}, { idHeading: 'patient_id', idAt })).first.kept
  t.strictSame(await keptWith((at) => (at % 10 === 0 ? `p${at}` : '')), [])
  t.strictSame(await keptWith(() => ''), cells, 'a column that was emptied names nobody')
})

t.test('durations, small numbers, listed doses and harmless headings stay', async (t) => {
  for (const { cells, ...column } of [
    { cells: times(40, (at) => 3 + ((at * 17) % 40) ** 2) },
    { cells: [0.001, 0.25], take: 'number' },
    { cells: ['5/10/20'], values: ['5/10/20'] },
    { cells: times(10, () => 'never'), path: 'text_while_driving_30d' },
    { cells: times(10, () => 'White'), path: 'WhiteString' },
    { cells: ['>40'], path: 'age', values: ['>40'] },
  ])
    t.strictSame((await runColumn(cells, column)).second.kept, cells.map(String))
})

t.test(
  'ages that are not in years cause a warning, and can be declared up to 89 years',
  async (t) => {
    for (const age of [1042, 150, -2, 0.19])
      t.match(
        (await runColumn([age], { path: 'age', take: 'age' })).first.printed,
        /reads years.*1079/,
      )
    const months = { path: 'age', unit: 'months', range: [0, 1079] }
    t.strictSame((await runColumn([900, ...times(20, () => 1080)], months)).first.kept, ['900'])
    await t.rejects(runColumn([900], { ...months, range: [0, 1080] }), {
      code: 'DEIDENTIFY_UNSAFE',
    })
  },
)

t.test('a refusal names every column', async (t) => {
  const columns = ['visit_date', 'phone'].map((name) => ({ name, path: name, role: 'sensitive' }))
  t.throws(() => readMapping({ version: 1, rows: 'Row', columns }), {
    details: { rule: /^a date needs take: year/, 'column phone': /removed/ },
  })
})

t.test('disguised dates, ages, initials and clusters are marked', async (t) => {
  for (const [reason, cellAt] of Object.entries({
    'days of the month': (at) => 1 + (at % 31),
    'days since': (at) => 7685 + (at % 50),
    'ages in months': (at) => 800 + (at % 50) * 7,
    initials: (at) => String.fromCodePoint(65 + (at % 20)),
    families: (at) => 3 * Math.floor(at / 2),
  }))
    t.match(
      (await runColumn(times(200, cellAt))).first.printed,
      new RegExp(`Do not release[^]*DECIDE.*${reason}`),
    )
})

/** Columns that no rule tells from measurements and categories. */
const UNSUSPECTED = {
  GPS_N: (at) => (41 + ((at * 37) % 100) / 997).toFixed(5),
  Residence: (at) => ['Ashby', 'Millbrook', 'Stow'][at % 3],
  Mth: (at) => 1 + ((at * 5) % 12),
  hba1c: (at) => (5 + (at % 40) / 10).toFixed(1),
  Alter: (at) => 40 + (at % 58),
}

function saveColumns(columns) {
  const names = Object.keys(columns)
  const rows = [names, ...times(120, (at) => names.map((name) => `${columns[name](at)}`))]
  const mapping = saveMapping('Row', ...names.map((name) => ({ name, path: name })))
  return [save('a.csv', rows.map((row) => formatCsvRecord(row)).join('')), mapping]
}

t.test('a proposal earns Safe Harbor only when each of its columns is confirmed', async (t) => {
  const [source, mapping] = saveColumns(UNSUSPECTED)
  const proposal = parse(read((await run(source, mapping)).proposal))
  const names = Object.keys(UNSUSPECTED)
  const subsets = await fc.sample(fc.subarray(names), { seed: 1, numRuns: 8 })
  for (const confirmed of [[], names, ...subsets]) {
    const columns = proposal.columns.map((column) =>
      confirmed.includes(column.name) ? { ...column, confirmed: true } : column,
    )
    const result = await run(source, save('b.json', JSON.stringify({ ...proposal, columns })))
    const open = names.filter((name) => !confirmed.includes(name))
    const method = open.length === 0 ? 'safe-harbor' : 'needs-review'
    t.strictSame([result.method, result.unreviewed], [method, open])
    t.equal(result.printed.includes(`not confirmed: ${open.join(', ')}`), open.length > 0)
  }
  const columns = proposal.columns.map(({ confirmed: _, ...column }) => column)
  const earlier = await run(source, save('c.json', JSON.stringify({ ...proposal, columns })))
  t.equal(earlier.method, 'safe-harbor', 'a mapping of an earlier release has no such key')
  // YAML reads a key whose `false` was only deleted as null.
  for (const confirmed of ['no', null])
    t.throws(() => readMapping({ ...proposal, columns: [{ ...columns[0], confirmed }] }), {
      code: 'DEIDENTIFY_MAPPING',
    })
})

t.test('a value that is new in a confirmed column needs a new answer', async (t) => {
  const { first } = await runColumn(
    times(20, () => 'Ashby'),
    { values: ['mild'], confirmed: true },
  )
  t.equal(parse(read(first.proposal)).columns[1].confirmed, false)
})

t.test('in a terminal, the command asks column by column and uses the answers', async (t) => {
  const [source, mapping] = saveColumns(UNSUSPECTED)
  const done = await runAnswering(t, ['d', '', 'yes', 'drop', 'D', 'keep', 'a'], source, mapping)
  t.strictSame([done.method, done.header], ['safe-harbor', ['hba1c', 'Alter']])
  t.strictSame(done.rows[57], ['6.7', '90+'])
  t.match(done.asked, /Column 1 of 5: GPS_N\n +examples: "41.00000", "41.03711"/)
  t.notMatch(read(done.answered), /41\.0|Ashby/)
  t.strictSame((await run(source, done.answered)).rows, done.rows, 'the answers serve again')

  const stopped = await runAnswering(t, ['drop', 'later', 'drop', 'keep'], source, mapping)
  t.strictSame([stopped.method, stopped.unreviewed], ['needs-review', ['Residence', 'Alter']])
  const resumed = await runAnswering(t, ['drop', 'keep'], source, stopped.answered)
  t.strictSame([resumed.method, resumed.header], ['safe-harbor', ['hba1c', 'Alter']])
  t.equal((await runAnswering(t, [], source, mapping)).method, 'needs-review')
})

t.test('a steward at the terminal can keep a column that the proposal withholds', async (t) => {
  const files = saveColumns({ days: (at) => 1 + at * 3 })
  const { method, rows, asked } = await runAnswering(t, ['keep'], ...files)
  t.strictSame([method, rows[119]], ['safe-harbor', ['358']])
  t.match(asked, /take care: nearly every person/)
})

t.test('a column of yes and no keeps both values, however rare one is', async (t) => {
  const pairs = ['Y N', 'yes No', 'TRUE FALSE', '1 0', 'ja nein', 'Sí No', '是 否', 'pos neg']
  const counts = fc.tuple(
    fc.integer({ min: 1, max: 9 }),
    fc.integer({ min: 1, max: 40 }),
    fc.boolean(),
  )
  const samples = await fc.sample(counts, { seed: 1, numRuns: pairs.length })
  for (const [at, [few, many, isSwapped]] of samples.entries()) {
    const [rare, usual] = isSwapped ? pairs[at].split(' ').reverse() : pairs[at].split(' ')
    const cells = [...times(many, () => usual), ...times(few, () => rare)]
    const { first, second } = await runColumn(cells)
    t.strictSame([first.kept, second.kept, second.method], [cells, cells, 'safe-harbor'], rare)
  }
  const died = [...times(30, () => 'N'), 'Y']
  t.strictSame((await runColumn([...died, 'ask Orla'])).second.kept, died)
  const { first: earlier } = await runColumn(died, { values: ['N'] })
  t.strictSame([earlier.method, earlier.kept], ['safe-harbor', died], 'as it was once proposed')
  t.equal((await runColumn(died, { omit: ['Y'] })).second.kept.length, 30)
  t.strictSame((await runColumn(['Y', 'N', 'A', 'B', 'C'])).first.kept, [], 'initials')
})

t.test('column names may be in any script', async (t) => {
  const names = ['Größe', 'año_dx', '性别', 'लिंग', 'Пол']
  const columns = Object.fromEntries(names.map((name) => [name, (at) => ['a', 'b'][at % 2]]))
  const { second } = await runTwice(...saveColumns(columns))
  t.strictSame([second.method, second.header], ['safe-harbor', names])
  t.strictSame(
    parse(second.definition).attributes.map(({ name }) => name),
    names,
  )
})
