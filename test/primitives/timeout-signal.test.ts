// A time limit ends a client's call, and leaves no signal behind.
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { bounded } from '../../client/transports/attempts.ts'
import { timeoutSignal } from '../../primitives/async/timeout-signal.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')
const stopping = new AbortController()
const call = (work, signal) => bounded(work, 60_000, signal, { node: 'a node', metaMessages: [] })

t.test('it ends a call with a TimeoutError', async (t) => {
  const limit = AbortSignal.any([stopping.signal, timeoutSignal(1)])
  const hanging = call((signal) => sleep(60_000, undefined, { signal }), limit)
  await t.rejects(hanging, { name: 'TimeoutError' })
})

t.test('the signals of finished calls are collected', async (t) => {
  async function finishCall() {
    const limit = AbortSignal.any([stopping.signal, timeoutSignal(1)])
    await call(async () => {}, limit)
    return new WeakRef(limit)
  }
  let kept = await Promise.all(Array.from({ length: 20 }, finishCall))
  for (let pass = 0; pass < 20 && kept.length > 0; pass++) {
    await sleep(5)
    collect()
    kept = kept.filter((each) => each.deref() !== undefined)
  }
  t.equal(kept.length, 0)
})
