// How often the queue tries an SMTP server that refuses. The clock is set by hand.
import { utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { ServerPause } from '../../gateway/mail/server-pause.ts'
import { testDirectory } from '../helpers/directory.ts'
import { override } from '../helpers/time/short-waits.ts'
import { mailGateway } from './mail-scene.ts'

t.setTimeout(0)
const SLOW = { timeout: 300_000 }
const SEED = Number(process.env.STELE_TEST_SEED ?? 1)
const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000
const REFUSED = { of: 'destination', cause: 'signIn', reason: 'EAUTH 535' }
const DOWN = { of: 'destination', cause: 'connection', reason: 'ECONNREFUSED' }

function scene(t) {
  const folder = testDirectory(t)
  const passwordFile = join(folder, 'password')
  writeFileSync(passwordFile, 'wrong')
  const mail = { host: '127.0.0.1', user: 'gateway', passwordFile, from: 'a@hospital.example' }
  const start = (changes = {}) =>
    mailGateway(t, join(folder, 'data'), { mail: { ...mail, ...changes } })
  return { passwordFile, start }
}

function stopClock(t) {
  const clock = { nowMs: Date.now() }
  override(t, Date, { now: () => clock.nowMs })
  return clock
}

const pauseOf = ({ context }) => context.service(ServerPause)

/** Lets the queue do all that is due, with `answer` as the outcome of each session. */
async function drain(gateway, answer) {
  const running = []
  const { context, queue } = gateway
  context.spawn = (_name, task) => void running.push(task())
  await queue.work(({ work }) => pauseOf(gateway).track(async () => answer(work.letter)))
  await Promise.all(running)
}

async function queueFor(gateway, accounts) {
  for (const account of accounts) {
    await gateway.setAddress(account, `${account}@mail.example`)
    await gateway.tell(account, 'one')
  }
}

t.test('no restarts and outages bring ten refused sign-ins into a day', SLOW, async (t) => {
  const clock = stopClock(t)
  const step = fc.record({ restarts: fc.boolean(), isDown: fc.boolean() })
  const runs = await fc.sample(fc.array(step, { minLength: 1 }), { seed: SEED, numRuns: 5 })
  for (const steps of runs) {
    const { start, passwordFile } = scene(t)
    const endMs = clock.nowMs + 24 * HOUR_MS
    let gateway = start()
    let signIns = 0
    for (let n = 0; clock.nowMs < endMs && signIns < 10; n++) {
      const { restarts, isDown } = steps[n] ?? { restarts: true, isDown: false }
      if (restarts) {
        // As systemd does with a credential.
        utimesSync(passwordFile, n, n)
        gateway = start()
      }
      const remainingMs = await pauseOf(gateway).remainingMs()
      clock.nowMs += remainingMs
      if (remainingMs > 0) continue
      await pauseOf(gateway).track(async () => (isDown ? DOWN : REFUSED))
      if (!isDown) signIns++
    }
    t.equal(signIns, 9, `with the seed ${SEED}`)
  }
})

t.test('a corrected secret gets one attempt, and a success resets the count', SLOW, async (t) => {
  const clock = stopClock(t)
  const { start, passwordFile } = scene(t)
  const pause = pauseOf(start())
  const minutesAfter = async (outcome) => {
    await pause.track(async () => outcome)
    return (await pause.remainingMs()) / MINUTE_MS
  }
  t.equal(await minutesAfter(REFUSED), 1)
  utimesSync(passwordFile, 1, 1)
  t.equal(await pause.remainingMs(), 0, 'the file was touched')
  t.equal(await minutesAfter(REFUSED), 4)
  t.strictSame(await pauseOf(start()).lastFailure(), { cause: 'signIn', reason: 'EAUTH 535' })
  t.equal(await pauseOf(start({ user: 'another' })).remainingMs(), 0, 'the settings changed')
  clock.nowMs -= 365 * 24 * HOUR_MS
  t.equal(await pause.remainingMs(), 0, 'the clock was a year ahead')
  clock.nowMs += 365 * 24 * HOUR_MS
  writeFileSync(passwordFile, 'right')
  t.equal(await pauseOf(start()).remainingMs(), 0, 'the secret changed before a restart')
  t.equal(await minutesAfter(undefined), 0)
  t.equal(await pauseOf(start()).lastFailure(), undefined)
  t.equal(await minutesAfter(REFUSED), 1)
})

for (const [title, failure, expected] of [
  ['a refused sign-in', REFUSED, [0, 1, 5, 21, 85]],
  ['a refused token', { ...REFUSED, cause: 'tokenRefused' }, [0, 1, 5, 21, 85]],
  ['a refused sender', { ...DOWN, cause: 'refused', isPermanent: true }, [0, 1, 5, 21, 81, 141]],
]) {
  t.test(`${title} holds back all messages, and loses none`, SLOW, async (t) => {
    const clock = stopClock(t)
    const gateway = scene(t).start()
    await queueFor(gateway, [...'abcdefghijklmnopqrst'])
    const minutes = []
    for (let minute = 0; minute < 180; minute++, clock.nowMs += MINUTE_MS)
      await drain(gateway, () => {
        minutes.push(minute)
        return failure
      })
    t.strictSame(minutes, expected)
    clock.nowMs += 6 * HOUR_MS
    const sent = new Set()
    await drain(gateway, ({ account }) => void sent.add(account))
    t.equal(sent.size, 20)
  })
}

t.test('a message waits for long after a 5xx reply, and holds up no other', SLOW, async (t) => {
  const clock = stopClock(t)
  const gateway = scene(t).start()
  const refusal = { cause: 'refused', reason: 'EENVELOPE' }
  const outcomes = {
    unknown: { ...refusal, of: 'address', isPermanent: true },
    policy: { ...refusal, of: 'item', isPermanent: true },
    busy: { ...refusal, of: 'item', isPermanent: false },
    fine: undefined,
  }
  await queueFor(gateway, Object.keys(outcomes))
  const tried = { unknown: [], policy: [], busy: [], fine: [] }
  for (let minute = 0; minute < 240; minute += 10, clock.nowMs += 10 * MINUTE_MS)
    await drain(gateway, ({ account }) => {
      tried[account].push(minute)
      return outcomes[account]
    })
  t.strictSame(
    { ...tried, busy: tried.busy.length },
    { unknown: [0, 30, 90, 210], policy: [0, 30, 90, 210], busy: 24, fine: [0] },
  )
})
