// The commands give the same bytes for a table or hierarchy however it was saved.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { runCli } from '../../../main/cli.ts'
import { formatReading } from '../../../cli/support/options/table-options.ts'
import { anonymize, releaseHash } from '../../../contracts/anonymization/kernel/index.ts'
import { manifestPath } from '../../../datasets/anonymize/check-file.ts'
import { checkAgainstOriginal } from '../../../datasets/anonymize/check-original.ts'
import { prepareLiterally } from '../../../datasets/anonymize/literal-table.ts'
import { prepareRelease, writeRelease } from '../../../datasets/anonymize/make-release.ts'
import { manifestText } from '../../../datasets/anonymize/manifest.ts'
import { specFrom } from '../../../datasets/anonymize/options.ts'
import { publish } from '../../../datasets/anonymize/publish.ts'
import { readSpec } from '../../../datasets/anonymize/spec.ts'
import { readPeople } from '../../../datasets/federated/people.ts'
import { STYLE, workbook } from '../../helpers/inputs/workbook.ts'
import '../../helpers/home.ts'

const HEADER = ['age', 'zip', 'seen', 'height', 'finding']
const FINDINGS = ['Eczema', 'Sjögren', 'Angina']
const ROWS = Array.from({ length: 30 }, (_, i) => [
  String(30 + ((i * 7) % 55)),
  ['07030', '07032', '60614'][i % 3],
  `2023-0${1 + (i % 9)}-${String(1 + ((i * 5) % 28)).padStart(2, '0')}`,
  (150 + i * 1.5).toFixed(1),
  FINDINGS[(i >> 1) % 3],
])
const csv = (rows = ROWS, separator = ',') =>
  [HEADER, ...rows].map((row) => row.join(separator)).join('\n')
const edited = (column, edit) => ROWS.map((row, at) => row.with(column, edit(row[column], at)))
const OPTIONS = { k: 3, qi: HEADER.slice(0, 4), sensitive: ['finding'] }

const GERMAN = Buffer.from(
  `Station 4\n\n${csv(
    ROWS.map(([age, zip, seen, height, finding]) => [
      `${age} `,
      Number(zip),
      `${seen.split('-').reverse().join('.')} 00:00`,
      height.replace('.', ','),
      finding,
    ]),
    ';',
  )}\nSumme;1650;;;\n`,
  'latin1',
)
const WORKBOOK = Buffer.from(
  workbook({
    Ward: [
      HEADER.map((name) => name.toUpperCase()),
      ...ROWS.map(([age, zip, seen, height, finding]) => [
        Number(age),
        Number(zip),
        { value: Date.parse(seen) / 86_400_000 + 25_569, style: STYLE.date },
        Number(height),
        finding,
      ]),
    ],
  }),
)

function sourceOf(content, options, { hierarchies, definition } = {}) {
  const folder = t.testdir({ table: content, hierarchies: hierarchies ?? {} })
  const spec = specFrom(definition && readSpec({ version: 1, ...definition }), options)
  const out = join(folder, 'out.csv')
  const source = {
    input: join(folder, 'table'),
    hierarchies: join(folder, 'hierarchies'),
    spec,
    base: '-',
    onProgress: () => undefined,
  }
  return { source, out, manifest: manifestPath(out) }
}

async function release(content, options = OPTIONS, more = {}) {
  const { source, out, manifest } = sourceOf(content, options, more)
  const prepared = await prepareRelease(source)
  const summary = await publish({ ...source, out, manifest, prepared, utility: false, at: '' })
  const text = readFileSync(out, 'utf8')
  const rows = text
    .split('\r\n')
    .slice(1, -1)
    .map((line) => line.split(','))
  return { summary, text, rows, labels: [...new Set(rows.map(([first]) => first))] }
}

t.test('anonymize releases the same bytes, and says how it read the table', async (t) => {
  const published = { k: 3, qi: ['age'], keep: HEADER.slice(1) }
  for (const options of [OPTIONS, { ...OPTIONS, algorithm: 'full-domain' }, published]) {
    const { text } = await release(csv(), options)
    t.equal((await release(GERMAN, options)).text, text)
    t.equal((await release(WORKBOOK, options)).text, text)
  }
  const text = formatReading((await release(GERMAN)).summary.input.reading)
  t.match(text, /30 rows from CSV in windows-1252, separator ";"; skipped 1 title row at line 1/)
  t.match(text, /zip +postcode +0 +leading zeros restored\nseen +date +0 +day first, times dropped/)
})

t.test('missing cells are refused, dropped or kept', async (t) => {
  const gaps = csv(edited(3, (cell, at) => ({ 4: 'NULL', 9: '', 11: '999' })[at] ?? cell))
  await t.rejects(release(gaps), {
    code: 'ANONYMIZATION_CELL_MISSING',
    details: { row: 5, column: 'height' },
  })
  const dropped = await release(gaps, { ...OPTIONS, missing: 'drop-row', missingMarkers: ['999'] })
  t.equal(dropped.summary.counts.dropped, 3)

  const heights = { k: 3, qi: ['height'], missing: 'keep' }
  const byFinding = async (count) =>
    (
      await release(csv(edited(4, (cell, at) => (at < count ? '' : cell))), {
        ...heights,
        qi: ['finding'],
      })
    ).labels
  t.strictSame(
    (await byFinding(3)).sort(),
    ['""', 'Angina', 'Eczema', 'Sjögren'],
    'k gaps are a class',
  )
  t.strictSame((await byFinding(1)).sort(), ['Angina or missing', 'Eczema', 'Sjögren'])
  const one = await release(csv(edited(3, (cell, at) => (at === 4 ? 'NA' : cell))), heights)
  t.equal(one.rows.length, 30)
  t.match(
    one.labels.filter((label) => !/^[\d.]+$/.test(label)),
    { length: 1, 0: /^[\d.]+ or missing$/ },
  )

  const findings = csv(edited(4, (cell, at) => (at < 2 ? 'n/a' : cell)))
  const definition = { missing: { treatment: 'keep' } }
  const kept = await release(findings, OPTIONS, { definition })
  t.strictSame([kept.rows.length, kept.rows.filter((row) => row[4] === '').length], [30, 2])
  const masked = csv(edited(4, (_, at) => (at % 2 === 0 ? '' : 'Angina')))
  await t.rejects(
    release(masked, { ...OPTIONS, missing: 'keep', l: '2' }),
    { code: 'ANONYMIZATION_UNSATISFIABLE' },
    'a gap is no second value',
  )
})

t.test('top-coded ages and British postcodes are generalised step by step', async (t) => {
  const ages = async (count) =>
    (
      await release(csv(edited(0, (cell, at) => (at < count ? '>89' : cell))), {
        k: 3,
        qi: ['age'],
      })
    ).labels
  for (const count of [1, 3, 9]) {
    const others = (await ages(count)).filter((label) => !/^\d+\.\.\d+$/.test(label))
    t.match(others, { length: 1, 0: /^[789]\d\+$/ }, `${count} top-coded`)
  }

  const codes = ['ls6 2ab', 'LS62QT', 'LS6 2DD', 'N7 8EG', 'N19 5NF', 'n1 9gu']
  const british = await release(['postcode', ...codes].join('\n'), { k: 3, qi: ['postcode'] })
  t.strictSame(british.labels, ['LS6 2**', 'N*'])
})

t.test(
  'with gaps and open ends, every label is true of its values and names one set of them',
  async () => {
    const cell = fc.oneof(
      { arbitrary: fc.integer({ min: 0, max: 99 }).map(String), weight: 12 },
      fc.constantFrom('', '90+', '85+', '<=4'),
    )
    const spanOf = (text) => {
      if (text.endsWith('+')) return [parseInt(text), Infinity]
      if (text.startsWith('<=')) return [-Infinity, Number(text.slice(2))]
      return /^[*a]/.test(text)
        ? [-Infinity, Infinity]
        : [parseInt(text), Number(text.split('..').at(-1))]
    }
    const covers = (label, value) => {
      if (value === '') return /^$|^\*$|missing$/.test(label)
      const [low, high] = spanOf(value)
      return label
        .split(' or ')
        .map(spanOf)
        .some(([from, to]) => from <= low && high <= to)
    }
    const { source } = sourceOf('', { k: 2, qi: ['age'], missing: 'keep' })
    await fc.assert(
      fc.property(fc.array(cell, { minLength: 4, maxLength: 30 }), async (cells) => {
        const bytes = [
          Buffer.from(['id,age', ...[...cells, '', '50'].map((each) => `x,${each}`)].join('\n')),
        ]
        const { leaves, levels } = (await prepareRelease({ ...source, bytes })).plan.definition
          .attributes[0].hierarchy
        const sets = new Map()
        return levels.every(({ labels, low, high }) =>
          labels.every((label, at) => {
            const under = leaves.slice(low[at], high[at] + 1)
            if (!sets.has(label)) sets.set(label, under.join())
            return sets.get(label) === under.join() && under.every((value) => covers(label, value))
          }),
        )
      }),
      { seed: 20_260_115, numRuns: 400 },
    )
  },
)

t.test('a hierarchy file is read like a table', async (t) => {
  const paths = [
    ['Eczema', 'Skin, glands', '*'],
    ['Sjögren', 'Skin, glands', '*'],
    ['Angina', 'Heart', '*'],
  ]
  const saved = (separator, rows = paths) => rows.map((path) => path.join(separator)).join('\r\n')
  const table = csv(edited(4, (cell, at) => (at === 0 ? 'Sjögren' : cell)))
  const made = (hierarchies) => release(table, { k: 10, qi: ['finding'] }, { hierarchies })
  const { text } = await made({ 'finding.csv': saved(';') })
  t.strictSame([...new Set(text.trim().split('\r\n'))], ['finding', '"Skin, glands"', 'Angina'])
  for (const [name, content] of [
    ['Finding.CSV', saved(' ; ')],
    ['finding.csv', Buffer.from(saved(';'), 'latin1')],
    ['finding.csv', saved(',').replaceAll('Skin, glands', '"Skin, glands"')],
    ['finding.tsv', Buffer.from(`\ufeffFindings\nvalue\tgroup\ttop\n${saved('\t')}`, 'utf16le')],
    [
      'finding.csv',
      saved(
        ';',
        paths.map((path) => path.toReversed()),
      ),
    ],
    [
      'finding.csv',
      saved(
        ';',
        paths.map((path) => [...path, 'checked']),
      ),
    ],
    ['finding.csv', saved(';').replace('Skin, glands', 'SKIN, GLANDS')],
    ['finding.xlsx', Buffer.from(workbook({ a: paths }))],
  ]) {
    t.equal((await made({ [name]: content })).text, text, name)
  }
  await t.rejects(made({ 'finding.csv': `value;group;top\n\n${saved(';')}\nAngina;Heart;*` }), {
    details: { line: 6 },
  })
  const { warnings } = (await made({ 'findings.csv': saved(';') })).summary
  t.match(warnings.at(-1), { code: 'hierarchy-not-found', message: /findings\.csv/ })
})

t.test('a release of cells as written, as version 0.1.0 made it, still verifies', async (t) => {
  const content = csv(
    edited(3, (cell, at) => (at === 4 ? 'NA' : cell.replace('.', ','))),
    ';',
  )
  const { source, out, manifest } = sourceOf(content, OPTIONS)
  const { table, plan } = await prepareLiterally(source)
  const old = anonymize(table, plan.definition)
  const fileHash = await writeRelease(old, out, source.onProgress)
  writeFileSync(manifest, manifestText(old, releaseHash(old), fileHash))
  const { found, reading } = await checkAgainstOriginal(out, manifest, source)
  t.strictSame([found.ok, reading], [true, undefined])
  writeFileSync(out, readFileSync(out, 'utf8').replace('Angina', 'Eczema'))
  t.notOk((await checkAgainstOriginal(out, manifest, source)).found.ok)
})

t.test('deidentify writes the same bytes, and stops at a cell that it cannot read', async (t) => {
  const columns = [
    { name: 'age', path: 'age', take: 'age' },
    { name: 'zip3', path: 'zip', take: 'zip3' },
    { name: 'year', path: 'seen', take: 'year' },
    { name: 'height', path: 'height', take: 'number' },
  ].map((column) => ({ ...column, role: 'quasi-identifier' }))
  const folder = t.testdir({ mapping: JSON.stringify({ version: 1, rows: 'Row', columns }) })
  let runs = 0
  const run = async (content, ...options) => {
    const input = join(folder, `in${++runs}`)
    const out = join(folder, `out${runs}`)
    writeFileSync(input, content)
    const args = [
      input,
      '--mapping',
      join(folder, 'mapping'),
      '--out',
      out,
      '--report',
      `${out}.json`,
    ]
    const status = await runCli([
      'node',
      'stele',
      'deidentify',
      ...args,
      '--as-of',
      '2024-01-01',
      ...options,
    ])
    process.exitCode = 0
    return status === 0 ? readFileSync(out, 'utf8') : status
  }
  const text = await run(csv())
  t.match(text, /^age,zip3,year,height\r\n30,070,2023,150\r\n37,070,2023,151.5\r\n/)
  t.equal(await run(GERMAN), text)
  t.equal(await run(WORKBOOK), text)
  t.match(JSON.parse(readFileSync(join(folder, 'out3.json'), 'utf8')).tables, [
    { sheet: 'Ward', rows: 30 },
  ])
  t.match(await run(csv(edited(0, (cell, at) => (at === 0 ? '> 89' : cell)))), /\r\n90\+,070/)
  const dirty = csv(edited(3, (cell, at) => (at === 0 ? 'tall' : cell)))
  t.equal(await run(dirty), 1)
  t.match(await run(dirty, '--invalid', 'missing'), /\r\n30,070,2023,\r\n/)
  t.equal(await run(csv(), '--type', 'age=years'), 2)
})

t.test("a contributor's cells are spelled as the data set spells them", async (t) => {
  const { source } = sourceOf(csv(), { ...OPTIONS, missing: 'drop-row' })
  const { definition } = (await prepareRelease(source)).plan
  const account = 'AB'.repeat(32)
  writeFileSync(
    source.input,
    `Account;${HEADER.join(';')}\n${account};41,0;7030;14.03.2023;151,5;NA\n`,
  )
  const { people } = await readPeople(source.input, HEADER, 'account', definition)
  t.strictSame(people[0].row, ['41', '07030', '2023-03-14', '151.5', ''])
})
