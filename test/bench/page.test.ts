// The performance page shows the recorded run, and nothing that was typed in or measured elsewhere.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { SECTIONS, withReports } from '../../bench/page.ts'

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const page = read('docs/reference/performance.md')
const reports = JSON.parse(read('bench/last-run.json'))

t.test('the recorded run gives every table of the page', async (t) => {
  const emptied = page.replaceAll(/^\|.*\n/gm, '')
  t.equal(withReports(emptied, reports), page)
})

t.test('every section was measured at one commit on one machine', async (t) => {
  const machines = SECTIONS.map(({ heading }) => reports[heading].machine)
  t.equal(new Set(machines.map(({ cpu, revision }) => `${cpu} ${revision.split(' ')[0]}`)).size, 1)
})

t.test('a missing figure or heading is refused', async (t) => {
  const empty = { ...reports, Capacity: { ...reports.Capacity, rows: [] } }
  t.throws(() => withReports(page, empty), /gave no figure/)
  t.throws(() => withReports(page.replace('## Capacity', '## Size'), reports), /lacks the heading/)
})
