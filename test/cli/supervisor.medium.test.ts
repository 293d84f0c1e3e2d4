// The supervisor of `stele run` restarts the frozen services of a real institution, and no others.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { examine } from '../../cli/commands/doctor/examine.ts'
import { untilReady } from '../../cli/setup/first-start.ts'
import { FREEZE_LIMITS, FreezeWatch } from '../../cli/setup/freeze-watch.ts'
import { argumentsOf, loadConfigs, SERVICES } from '../../cli/setup/services.ts'
import { Supervisor } from '../../cli/setup/supervisor.ts'
import { openDesk } from '../../cli/support/command-options.ts'
import { poll } from '../../primitives/async/retry.ts'
import { preload } from '../helpers/preloads/preload.ts'
import { override } from '../helpers/time/short-waits.ts'
import { freePortBase, loneSite, siteParent } from '../helpers/networks/site.ts'

t.setTimeout(290_000)

t.test('a busy service is charged only the processor time that it got', async (t) => {
  const busy = spawn('sh', ['-c', 'echo; while :; do :; done'])
  t.teardown(() => busy.kill('SIGKILL'))
  await once(busy.stdout, 'data')
  let pings = 0
  const watch = new FreezeWatch(busy.pid, () => pings++)
  watch.heard()
  // An hour's ticks pass at once, so the process gets next to no time in each.
  const verdicts = Array.from({ length: 720 }, () => watch.tick())
  t.same(verdicts.filter(Boolean), [])
  t.equal(pings, 1, 'pings do not pile up')
})

t.test('a service is restarted if it stops, blocks, loops or loses a thread', async (t) => {
  const dir = join(siteParent(t), 'city')
  await loneSite(dir, { portBase: String(await freePortBase(10)) })
  override(t, FREEZE_LIMITS, { tickMs: 100, stoppedMs: 500, hungMs: 3_000 })
  t.teardown(preload(import.meta.resolve('./service-faults.js')))
  const ends = []
  const services = {}
  for (const name of SERVICES) {
    const options = { args: argumentsOf(dir, name), log: join(dir, `${name}.log`) }
    const ended = (cause) => ends.push(`${name} ${cause}`)
    services[name] = new Supervisor(options, { started() {}, ended })
    t.teardown(() => services[name].stop())
  }
  const { node, custodian, gateway, backup } = services
  process.env.SLOW_START_MS = '3500'
  const slowStart = backup.start()
  delete process.env.SLOW_START_MS
  for (const each of [node, custodian, gateway]) await each.start()
  await Promise.all([slowStart, untilReady(loadConfigs(dir))])
  t.same(ends, [], 'a start may take longer than the limit')
  const findings = await examine([join(dir, 'custodian.yaml')])
  t.same(
    findings.filter(({ check }) => check === 'identity'),
    [],
    'the doctor sends the token',
  )

  process.kill(gateway.pid, 'SIGSTOP')
  process.kill(custodian.pid, 'SIGUSR2')
  process.kill(backup.pid, 'SIGALRM')
  const areBack = async () => ends.length >= 3 && SERVICES.every((name) => services[name].pid)
  await poll(areBack, { until: Boolean, pauseMs: 100 })
  await untilReady(loadConfigs(dir))
  t.same(ends.sort(), [
    'backup frozen (no answer for 3 s)',
    'custodian frozen (no answer for 3 s)',
    'gateway frozen (stopped for 0.5 s)',
  ])

  const { client, close } = await openDesk({ config: join(dir, 'custodian.yaml'), rpc: [] })
  t.teardown(close)
  const query = { afterHeight: 0, afterPosition: 0, limit: 1, waitMs: 0 }
  const ask = () => client.callSigned('access_permits', query, { retries: 0 })
  async function killSignatureThread() {
    // The thread starts when several signatures arrive together. Calls fail once the node ends.
    await Promise.allSettled(Array.from({ length: 16 }, ask))
    // service-faults.js answers this signal by ending every thread.
    node.reload()
    return ends[3]
  }
  t.equal(await poll(killSignatureThread, { until: Boolean, pauseMs: 100 }), 'node exit code 1')
  t.match(readFileSync(join(dir, 'node.log'), 'utf8'), 'VERIFIER_FAILED')
})
