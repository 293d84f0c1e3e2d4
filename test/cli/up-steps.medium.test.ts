// How `stele up` waits: it repeats, says what it is waiting for, and gives up only without progress.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { SetupSteps, STEP_TIMES } from '../../cli/demo/setup-steps.ts'
import { startChild } from '../../cli/devnet/children.ts'
import { STALL_LIMITS } from '../../cli/devnet/stall-watch.ts'
import { SteleError } from '../../primitives/error.ts'
import { testDirectory } from '../helpers/directory.ts'
import { override } from '../helpers/time/short-waits.ts'

const TICKS = 20
override(t, STALL_LIMITS, { tickMs: 5, idleMs: 5 * TICKS })
override(t, STEP_TIMES, { noticeMs: 10, pauseMs: 1 })

/** Timers of one length fire in turn, so this outlasts as many ticks of a watch on any machine. */
async function passTicks(count) {
  for (let tick = 0; tick < count; tick++) await sleep(STALL_LIMITS.tickMs)
}

const never = () => new Promise(() => {})
const away = new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: 'away', retryable: true })

/** Each service is a shell script. */
function open(t) {
  const said = []
  const stopping = new AbortController()
  const steps = new SetupSteps({
    signal: stopping.signal,
    onWaiting: (text) => said.push(text),
    async launch(_kind, [script]) {
      const child = spawn('sh', ['-c', script], { stdio: ['pipe', 'ignore', 'ignore'] })
      t.teardown(() => child.kill())
      return { process: child, pid: child.pid, exited: once(child, 'exit').then(([code]) => code) }
    },
  })
  const start = (script) => steps.launch('node', [script], '/network/city-hospital')
  return { steps, said, stopping, start }
}

t.test('a step is repeated after a passing failure, and says why', async (t) => {
  override(t, STALL_LIMITS, { idleMs: Infinity })
  const { steps, said } = open(t)
  const failures = [new SteleError({ code: 'CLIENT_TX_EXPIRED', message: 'too late' })]
  const result = await steps.run('the account of Ana', async () => {
    if (said.length === 0) throw away
    if (failures.length > 0) throw failures.pop()
    return 'enrolled'
  })
  t.equal(result, 'enrolled')
  t.equal(
    said[0],
    'still waiting for the account of Ana; trying again after CUSTODIAN_UNREACHABLE: away',
  )
})

t.test('a lasting failure is not repeated', async (t) => {
  let attempts = 0
  const step = open(t).steps.run('the account of Ana', async () => {
    attempts++
    throw new SteleError({ code: 'CARD_ENROLLED', message: 'another kind' })
  })
  await t.rejects(step, { code: 'CARD_ENROLLED' })
  t.equal(attempts, 1)
})

t.test('while the services are idle, a step that hangs or keeps failing is given up', async (t) => {
  const { steps, start } = open(t)
  await start('read line')
  await t.rejects(steps.run('a leader', never), {
    code: 'CHILD_FAILED',
    details: { waitingFor: 'a leader' },
  })
  await t.rejects(
    steps.run('the feed', () => Promise.reject(away)),
    { code: 'CHILD_FAILED', details: { said: 'CUSTODIAN_UNREACHABLE: away' } },
  )
})

t.test('the deadline does not run while a service works', async (t) => {
  const { steps, start } = open(t)
  await start('while :; do :; done')
  await t.resolves(steps.run('a leader', () => passTicks(2 * TICKS)))
})

t.test('the deadline starts again whenever another step finishes', async (t) => {
  const { steps } = open(t)
  async function runOthers() {
    for (let i = 0; i < TICKS; i++) await steps.run('another', () => passTicks(2))
  }
  await t.resolves(steps.run('the last one', runOthers))
})

t.test('a service that ends, or a request to stop, ends the wait', async (t) => {
  override(t, STALL_LIMITS, { idleMs: Infinity })
  const first = open(t)
  const service = await first.start('read line; exit 7')
  const step = first.steps.run('a leader', never)
  service.process.stdin.end()
  await t.rejects(step, {
    code: 'CHILD_FAILED',
    details: { name: 'the node of city-hospital', exit: 7 },
  })

  const second = open(t)
  const stopped = second.steps.run('a leader', () => Promise.reject(away))
  second.stopping.abort()
  await t.rejects(stopped, { name: 'AbortError' })
})

t.test('a starting process gets more than the deadline only if it makes progress', async (t) => {
  // This module replaces the program. It repeats `round` for four seconds, and is then ready.
  const start = (round) => {
    const source = `
      import { writeSync } from 'node:fs'
      const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
      for (const end = Date.now() + 4000; Date.now() < end; ) ${round}
      writeSync(1, '{}\\n')
      process.exit()`
    const env = { STELE_NODE_FLAGS: `--import=data:text/javascript;base64,${btoa(source)}` }
    return startChild('node', [], testDirectory(t), { env, timeoutMs: 3_000 })
  }
  await Promise.all([
    t.resolves(start(';'), 'it computes'),
    t.resolves(start("pause(writeSync(2, 'working'))"), 'it logs'),
    t.rejects(start('pause()'), { code: 'CHILD_FAILED', details: { seconds: 3 } }, 'it hangs'),
  ])
})
