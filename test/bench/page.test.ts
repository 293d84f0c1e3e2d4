// The performance page shows the recorded run, and nothing that was typed in or measured elsewhere.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { machineLine } from '../../bench/machine.ts'
import { SECTIONS, withReports } from '../../bench/page.ts'

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const page = read('docs/reference/performance.md')
const reports = JSON.parse(read('bench/last-run.json'))

t.test('the recorded run gives every table of the page', async (t) => {
  const emptied = page.replaceAll(/^\|.*\n/gm, '')
  t.equal(withReports(emptied, reports), page)
})

t.test('the sections of the full run were measured at one commit on one machine', async (t) => {
  const machines = SECTIONS.filter(({ flags }) => flags !== '--only opening').map(
    ({ heading }) => reports[heading].machine,
  )
  t.equal(new Set(machines.map(({ cpu, revision }) => `${cpu} ${revision.split(' ')[0]}`)).size, 1)
})

t.test('a section that was measured at another commit says so', async (t) => {
  const machine = { ...reports.Capacity.machine, revision: '0123456789ab' }
  const written = withReports(page, { ...reports, Capacity: { ...reports.Capacity, machine } })
  t.ok(written.split('\n## Capacity\n')[1].includes(`${machineLine(machine)}\n\n| Figure |`))
})

t.test('a missing figure or heading is refused', async (t) => {
  const empty = { ...reports, Capacity: { ...reports.Capacity, rows: [] } }
  t.throws(() => withReports(page, empty), /gave no figure/)
  t.throws(() => withReports(page.replace('## Capacity', '## Size'), reports), /lacks the heading/)
})
