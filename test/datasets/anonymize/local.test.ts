// `--algorithm local` with weights and limits, and the report's comparison with the original.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { runCli } from '../../../main/cli.ts'
import { formatSummary } from '../../../cli/support/summary-text.ts'
import { anonymize, tableFromColumns } from '../../../contracts/anonymization/kernel/index.ts'
import { manifestPath } from '../../../datasets/anonymize/check-file.ts'
import { prepareRelease } from '../../../datasets/anonymize/make-release.ts'
import { specFrom } from '../../../datasets/anonymize/options.ts'
import { publish } from '../../../datasets/anonymize/publish.ts'
import { releaseReport } from '../../../datasets/anonymize/report/release-report.ts'
import { readSpec } from '../../../datasets/anonymize/spec.ts'
import '../../helpers/home.ts'

// On a busy machine, loading the modules alone can take most of the default time limit.
t.setTimeout(600_000)

const onProgress = () => undefined
const WARDS = ['<b>', '<b>', 'east', 'east', 'north']
const CSV = [
  'age,ward,zip,seen,illness',
  ...Array.from({ length: 120 }, (_, i) => {
    const ward = i === 7 ? 'rare' : WARDS[i % 5]
    const seen = `2024-0${1 + (i % 9)}-1${i % 10}`
    return [20 + ((i * 7) % 60), ward, `80${i % 3}0${i % 2}`, seen, ['flu', 'gout'][i % 2]].join()
  }),
].join('\n')

async function make(options, definition) {
  const folder = t.testdir({ 'in.csv': CSV })
  const file = definition && readSpec({ version: 1, ...definition })
  const qi = ['age', 'ward', 'zip', 'seen']
  const spec = specFrom(file, { k: 4, qi, sensitive: ['illness'], ...options })
  const [input, out, report] = ['in.csv', 'out.csv', 'r.html'].map((name) => join(folder, name))
  const prepared = await prepareRelease({ input, spec, base: '-', onProgress })
  const files = { input, out, report, manifest: manifestPath(out) }
  const summary = await publish({ ...files, prepared, spec, utility: true, at: '', onProgress })
  const rows = readFileSync(out, 'utf8').trim().split('\r\n').slice(1)
  return { summary, rows: rows.map((row) => row.split(',')), page: readFileSync(report, 'utf8') }
}

t.test('local publishes ranges, sets and prefixes, and loses less than the default', async (t) => {
  const local = await make({ algorithm: 'local' })
  const usual = await make({})
  t.same(
    local.summary.columns.slice(0, 3).map(({ hierarchy }) => hierarchy),
    ['automatic: rounded ranges', 'automatic: sets of values', 'automatic: shrinking prefixes'],
  )
  t.ok(Number(local.summary.metrics.loss) < Number(usual.summary.metrics.loss))
  t.match(formatSummary(usual.summary, undefined), '--algorithm local')
  t.notMatch(formatSummary(local.summary, undefined), '--algorithm local')
})

t.test('flags and definition files set the same weights and limits', async (t) => {
  const flags = await make({
    algorithm: 'local',
    suppression: '0.01',
    weight: [['seen', '9']],
    maxLevel: [['ward', '0']],
    maxWidth: [['age', '30']],
  })
  const attributes = [
    { name: 'age', role: 'quasi-identifier', maxWidth: 30 },
    { name: 'ward', role: 'quasi-identifier', maxLevel: 0 },
    { name: 'zip', role: 'quasi-identifier' },
    { name: 'seen', role: 'quasi-identifier', weight: 9 },
  ]
  const file = await make({ suppression: '0.01' }, { attributes, algorithm: { name: 'local' } })
  t.same(file.rows, flags.rows)
  t.equal(flags.summary.counts.suppressed, 1)
  t.ok(flags.rows.every(([, ward]) => WARDS.includes(ward)))
  t.ok(flags.rows.map(([age]) => age.split('..')).every((ends) => ends.at(-1) - ends[0] <= 30))
  t.match(flags.page, 'highest level of ward')
  t.notMatch(flags.page + JSON.stringify(flags.summary), /rare|<b><\/th>/, 'no suppressed value')
})

t.test('the command refuses limits that it cannot keep or use, and checks them', async (t) => {
  const folder = t.testdir({ 'in.csv': CSV })
  const out = join(folder, 'out.csv')
  const start = ['node', 'stele', 'anonymize', join(folder, 'in.csv'), '--k', '4', '--json']
  const run = (...args) => runCli([...start, '--qi', 'age,ward', ...args])
  const local = ['--algorithm', 'local']
  for (const args of [
    [...local, '--max-level', 'ward=0'],
    [...local, '--max-width', 'ward=3'],
    [...local, '--weight', 'illness=2'],
    [...local, '--weight', 'age=0.5'],
    ['--weight', 'age=2'],
  ]) {
    t.not(await run(...args, '--out', out), 0, args.join(' '))
    t.notOk(existsSync(out))
  }
  t.equal(await run(...local, '--weight', 'ward=50', '--out', out), 0)
  t.equal(await run(...local, '--check', out), 0)
  t.equal(await run(...local, '--max-width', 'age=1', '--check', out), 4)
  process.exitCode = 0
})

function report(columns, k, hasOriginal = true) {
  const table = tableFromColumns(columns.map(([name, , cells]) => ({ name, cells })))
  const attributes = columns.map(([name, type]) => ({ name, type, role: 'quasi-identifier' }))
  const definition = { attributes, policy: { k }, algorithm: { name: 'local' } }
  const options = { title: 'Study <1>', at: 'now', original: hasOriginal ? table : undefined }
  return releaseReport(anonymize(table, definition), definition, options)
}

const SMALL = [
  ['sex', 'categorical', [...'ffffmmmm']],
  ['age', 'integer', ['30', '30', '41', '42', '30', '30', '30', '57']],
]

t.test('risk and distributions of a small table are those worked out by hand', async (t) => {
  const { summary, html } = report(SMALL, 2)
  // Five classes, three unique rows and four ages. Each count is rounded up to a multiple of two.
  t.same(summary.riskBefore, {
    highest: '1.0000',
    average: '0.7500',
    unique: '0.5000',
    belowK: '0.5000',
    drivers: [
      { column: 'age', averageWithout: '0.2500' },
      { column: 'sex', averageWithout: '0.5000' },
    ],
  })
  t.has(summary.riskAfter, { highest: '0.5000', average: '0.3750', belowK: '0.0000' })
  t.same(summary.distributions[0].bins, [
    { label: 'f', before: '0.5000', after: '0.5000' },
    { label: 'm', before: '0.5000', after: '0.5000' },
  ])
  t.same(
    summary.distributions[1].bins.map(({ label }) => label),
    ['under 40', 'from 40'],
  )
  t.match(html, /Risk before and after[^]*drive the risk[^]*Distributions before and after/)
})

t.test('a report from the release alone has no figure of the original', async (t) => {
  const { summary, html } = report(SMALL, 2, false)
  t.notMatch(JSON.stringify(summary), /before/i)
  t.same(summary.distributions[1].bins[0], { label: '30..57', after: '0.5000' })
  t.match(html, 'Release of Study &#60;1&#62;')
  t.match(html, /every rule of the policy is met[^]*drive the risk/)
  t.notMatch(html, /before and after|undefined|NaN/)
})

t.test('distributions add up, and name no value that fewer than k rows have', async (t) => {
  const day = fc.nat(9000).map((days) => new Date(days * 86_400_000).toISOString().slice(0, 10))
  const decimal = fc.integer({ min: -500, max: 500 }).map((units) => (units / 100).toFixed(2))
  const row = fc.tuple(fc.nat(15).map(String), decimal, day)
  const rows = fc.array(row, { minLength: 5, maxLength: 120, size: 'max' })
  await fc.assert(
    fc.property(rows, fc.integer({ min: 1, max: 5 }), (all, k) => {
      const columns = ['categorical', 'decimal', 'date'].map((type, at) => [
        type,
        type,
        all.map((each) => each[at]),
      ])
      const { summary, html } = report(columns, k)
      const addsUp = (bins, side) =>
        Math.abs(bins.reduce((sum, bin) => sum + Number(bin[side]), 0) - 1) <=
        0.001 + bins.length / 2 / all.length
      const isCommon = ({ label }) =>
        label.startsWith('all') || all.filter(([value]) => value === label).length >= k
      return (
        summary.distributions.every(
          ({ bins }) => addsUp(bins, 'before') && addsUp(bins, 'after'),
        ) &&
        summary.distributions[0].bins.every(isCommon) &&
        !/undefined|NaN/.test(html)
      )
    }),
    { numRuns: 80, seed: 27 },
  )
  t.pass()
})
