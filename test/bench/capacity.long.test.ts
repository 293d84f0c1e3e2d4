// The checks of the capacity benchmark at a small size, after a first load that was killed.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, globSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { chartOf, writeExport } from '../../bench/capacity/export.ts'
import { Population } from '../../bench/capacity/population.ts'
import { openSite } from '../../bench/capacity/site.ts'
import { Cleanup } from '../../bench/cleanup.ts'
import { LAUNCHER } from '../../cli/devnet/children.ts'
import { getChartLog } from '../../client/actions/get-chart-log.ts'
import { isStoredAsInternal } from '../../primitives/calls/charts/chart-log.ts'
import { poll } from '../../primitives/async/retry.ts'
import { preload } from '../helpers/preloads/preload.ts'
import { bySize } from '../helpers/runner/size.ts'

t.setTimeout(0)
preload(import.meta.resolve('../helpers/time/short-erasure.js'))
const PATIENTS = bySize({ usual: 24, full: 1000 })
const RARE = '2951-2'

t.test(
  'a first load survives its own kill and that of its servers',
  { timeout: 1_200_000 },
  async (t) => {
    const cleanup = new Cleanup()
    t.teardown(() => cleanup.run())
    const site = await openSite(cleanup)
    const { network, custodian } = site
    const people = new Population(3, site, cleanup)
    people.planted.set(0, RARE).set(PATIENTS - 1, RARE)
    const folder = join(network.directory, 'export')
    writeExport(folder, PATIENTS, (n) => chartOf(n, 3, people.planted.get(n)))
    const doctor = { resourceType: 'Practitioner', id: '1' }
    for (const each of [chartOf(-1, 3)[2], doctor])
      appendFileSync(join(folder, 'more.ndjson'), `${JSON.stringify(each)}\n`)
    function start() {
      const args = ['record', 'put', '--first-load', '--json', '--config', custodian.config]
      const env = { ...process.env, XDG_STATE_HOME: network.directory }
      const child = spawn(LAUNCHER, [...args, '--fhir', folder], { env })
      cleanup.add(() => child.kill())
      const run = { child, stdout: '', stderr: '', ended: once(child, 'close') }
      for (const name of ['stdout', 'stderr']) child[name].on('data', (text) => (run[name] += text))
      const until = (isDone) =>
        poll(async () => (await isDone()) || child.exitCode !== null, {
          until: Boolean,
          pauseMs: 10,
        })
      return Object.assign(run, { until })
    }
    const checkpoints = () => globSync(join(network.directory, 'stele/loads/*.json'))

    const first = start()
    await first.until(() => checkpoints().length > 0)
    first.child.kill('SIGKILL')
    t.same(await first.ended, [null, 'SIGKILL'], first.stderr)

    const second = start()
    const height = await network.height(0)
    const isStoring = async () =>
      second.stderr.includes('resuming') && (await network.height(0)) > height
    await second.until(isStoring)
    process.kill(custodian.pid, 'SIGKILL')
    await network.end(0, 'SIGKILL')
    await network.restart(0)
    await custodian.start()
    t.same(await second.ended, [5, null], second.stderr)
    t.match(second.stderr, /resuming: [1-9]/)
    t.match(JSON.parse(second.stdout), {
      code: 'PATIENT_NO_ACCOUNT',
      file: /more.ndjson$/,
      line: 1,
    })
    const { patients, stored, alreadyStored } = JSON.parse(second.stderr.trim().split('\n').at(-1))
    t.same([patients, stored + alreadyStored], [PATIENTS, 3 * PATIENTS + 1])
    t.same(checkpoints(), [])

    await site.flush()
    await t.resolves(people.search(RARE), 'the search finds the first and the last')
    // The first ones were in flight at the kills.
    const checks = [...Array(12).keys(), PATIENTS - 1].map(async (patient) => {
      await people.readChart(patient)
      const { id } = (await people.clientOf(patient)).signer()
      const { chart } = await getChartLog(site.hospital.client, id)
      t.equal(
        chart.entries.filter((entry) => !isStoredAsInternal(entry)).length,
        3,
        'nothing twice',
      )
    })
    await Promise.all(checks)
    people.planted.set(1, RARE)
    await t.rejects(
      people.search(RARE),
      { code: 'ERR_ASSERTION' },
      'a missed record fails the check',
    )
    await t.rejects(people.readChart(1), /differs from its source/)

    await people.erase(12)
    const third = start()
    t.same(await third.ended, [5, null], 'the same export does not bring an erased patient back')
    t.match(third.stdout, 'records were erased')
    t.match(JSON.parse(third.stderr.trim().split('\n').at(-1)), { enrolled: 0, stored: 0 })
  },
)
