// Numbers and dates with gaps keep their ranges under `--missing keep`.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import {
  anonymize,
  cellText,
  checkRelease,
  flatHierarchy,
  releaseRows,
  tableFromColumns,
} from '../../../contracts/anonymization/kernel/index.ts'
import { classesOfRows } from '../../../contracts/anonymization/kernel/locate.ts'
import { manifestPath } from '../../../datasets/anonymize/check-file.ts'
import { checkAgainstOriginal } from '../../../datasets/anonymize/check-original.ts'
import { prepareRelease } from '../../../datasets/anonymize/make-release.ts'
import { specFrom } from '../../../datasets/anonymize/options.ts'
import { publish } from '../../../datasets/anonymize/publish.ts'
import { bySize } from '../../helpers/runner/size.ts'

t.setTimeout(600_000)
const LONG = { timeout: 300_000 }

const folder = t.testdir()
const onProgress = () => undefined

const csvOf = (gapEvery) =>
  [
    'age,bmi,seen',
    ...Array.from({ length: 200 }, (_, i) => {
      const bmi = (18 + ((i * 7919) % 2003) / 97).toFixed(10)
      const seen = `202${i % 5}-0${1 + (i % 9)}-1${i % 7}`
      return [20 + ((i * 37) % 61), ...(i % gapEvery === 1 ? ['', 'NA'] : [bmi, seen])].join()
    }),
  ].join('\n')

async function make(csv, options, more = {}) {
  const own = mkdtempSync(join(folder, 'run'))
  const input = join(own, 'in.csv')
  const out = join(own, 'out.csv')
  writeFileSync(input, csv)
  const spec = specFrom(undefined, {
    k: 5,
    qi: ['age', 'bmi', 'seen'],
    missing: 'keep',
    ...options,
  })
  const source = { input, spec, base: '-', onProgress }
  const prepared = await prepareRelease({ ...source, ...more })
  const files = { out, manifest: manifestPath(out) }
  const summary = await publish({ ...source, ...files, prepared, utility: false, at: '' })
  const lines = readFileSync(out, 'utf8').trim().split('\r\n').slice(1)
  return {
    summary,
    loss: Number(summary.metrics.loss),
    rows: lines.map((line) => line.split(',')),
    check: () => checkAgainstOriginal(out, files.manifest, source),
  }
}

t.test('a few gaps cost little, and a release with labels still verifies', LONG, async (t) => {
  for (const algorithm of ['local', 'hierarchy', 'strict']) {
    const whole = await make(csvOf(1), { algorithm })
    const ranged = await make(csvOf(20), { algorithm })
    const labelled = await make(csvOf(20), { algorithm }, { labelGaps: true })
    t.ok(ranged.loss < whole.loss + 0.02, `${algorithm}: ${ranged.loss} beside ${whole.loss}`)
    t.ok(ranged.rows.every(([, bmi]) => /^(?:[\d.]+(?: or missing)?)?$/.test(bmi)))
    t.notSame(labelled.rows, ranged.rows)
    for (const each of [ranged, labelled]) t.ok((await each.check()).found.ok)
  }
})

t.test('the report counts gaps apart, and only if there are k', async (t) => {
  const binsOf = async (gapEvery) =>
    (await make(csvOf(gapEvery), { algorithm: 'local' })).summary.distributions[1].bins
  t.match((await binsOf(4)).at(-1), { label: '(empty)', before: /^0\.2[45]/, after: '0.2500' })
  t.notMatch((await binsOf(200)).map(({ label }) => label).join(), 'empty')
})

t.test('ranges of long decimals end at round numbers', async (t) => {
  const { rows } = await make(csvOf(1), { algorithm: 'local' })
  const ends = rows.flatMap(([, bmi]) => bmi.split('..'))
  t.strictSame(
    ends.filter((end) => !/^\d+(?:\.\d{1,3})?$/.test(end)),
    [],
  )
})

const covers = (cell, value) => {
  if (value === '' || cell === '') return cell === value || cell.endsWith(' or missing')
  const ends = cell.replace(' or missing', '').split('..').map(Number)
  return ends[0] <= Number(value) && Number(value) <= ends.at(-1)
}

t.test('every cell is true of its row, and the kernel finds that row its class', LONG, async () => {
  const number = (scale) => fc.integer({ min: -50, max: 3000 }).map((n) => String(n / 10 ** scale))
  const cell = (scale, weight) => fc.oneof({ arbitrary: number(scale), weight }, fc.constant(''))
  const tables = fc
    .tuple(fc.constantFrom(0, 1, 4), fc.constantFrom(1, 12))
    .chain(([scale, weight]) =>
      fc.array(fc.tuple(cell(scale, weight), cell(0, 3), fc.constantFrom('a', 'b', 'c')), {
        minLength: 6,
        maxLength: 80,
        size: 'max',
      }),
    )
  const algorithms = fc.constantFrom(
    [{ name: 'local' }, {}],
    [{ name: 'local' }, { maxWidth: '2000' }],
    [{ name: 'mondrian', mode: 'strict' }, { ranges: undefined }],
    [{ name: 'mondrian', mode: 'hierarchy' }, {}],
  )
  const hierarchy = flatHierarchy('ward', ['a', 'b', 'c'])
  const property = fc.property(tables, algorithms, (drawn, [algorithm, settings]) => {
    const rows = [['1', '1', 'a'], ...drawn].map((row, id) => [...row, String(id)])
    const names = ['x', 'y', 'ward', 'id']
    const gapped = { role: 'quasi-identifier', type: 'decimal', gaps: true, ranges: 'rounded' }
    const definition = {
      attributes: [
        { name: 'x', ...gapped, ...settings },
        { name: 'y', ...gapped, ...settings },
        { name: 'ward', role: 'quasi-identifier', type: 'categorical', hierarchy },
        { name: 'id', role: 'insensitive', type: 'integer' },
      ],
      policy: { k: 3, suppressionLimit: '1' },
      algorithm,
      missing: { markers: [], treatment: 'refuse' },
    }
    const columns = names.map((name, at) => ({ name, cells: rows.map((row) => row[at]) }))
    let release
    try {
      release = anonymize(tableFromColumns(columns), definition)
    } catch (error) {
      fc.pre(error.code !== 'ANONYMIZATION_LIMIT_UNMET')
      throw error
    }
    assert.deepEqual(checkRelease(release, definition).findings, [])
    const classes = classesOfRows(release, definition, names, rows)
    for (const [x, y, , id] of releaseRows(release)) {
      assert.ok(covers(x, rows[id][0]) && covers(y, rows[id][1]))
      const located = release.quasi.map(({ values, codes }) => cellText(values[codes[classes[id]]]))
      assert.deepEqual(located.slice(0, 2), [x, y])
    }
  })
  await fc.assert(property, { seed: 44, numRuns: bySize({ usual: 200, full: 5_000 }) })
})
