// Calls to a real worker thread.
import { Worker } from 'node:worker_threads'
import t from 'tap'
import { Thread, threadAnswer } from '../../host/thread.ts'
import { SteleError } from '../../primitives/error.ts'

t.setTimeout(0)

const SOURCE = `
  import { serveThread } from '${import.meta.resolve('../../host/thread.ts')}'
  import { SteleError } from '${import.meta.resolve('../../primitives/error.ts')}'
  serveThread({
    refuse: (init) => Promise.reject(new SteleError(init)),
    fail: (code) => Promise.reject(Object.assign(new Error('full'), { code })),
    failOddly: () => Promise.reject(new SteleError({ code: 'ODD', message: '', details: { f() {} } })),
    hang: () => new Promise(() => {}),
  })`

t.test('an error keeps its code, and the end of the thread fails every call', async (t) => {
  const thread = new Thread(new URL(`data:text/javascript,${encodeURIComponent(SOURCE)}`))
  t.teardown(() => thread.close())
  const init = { code: 'CLIENT_UNREACHABLE', message: 'away', retryable: true, details: { at: 1 } }
  const factsOf = (error) => [error.constructor, error.message, { ...error }]
  t.strictSame(await thread.call('refuse', init).catch(factsOf), factsOf(new SteleError(init)))
  await t.rejects(thread.call('fail', 'ENOSPC'), { message: 'full', code: 'ENOSPC' })
  await t.rejects(thread.call('failOddly'), /could not be passed/)
  await Promise.all([t.rejects(thread.call('hang'), /has ended/), thread.close()])
  await t.rejects(thread.call('hang'), /has ended/)
})

t.test('a thread with one job answers or fails, however it ends', async (t) => {
  const run = (source) => threadAnswer(new Worker(source, { eval: true, execArgv: [], env: {} }))
  t.equal(await run("require('node:worker_threads').parentPort.postMessage(7)"), 7)
  await t.rejects(run("throw new Error('broken')"), /broken/)
  await t.rejects(run('process.exit(0)'), /has ended/)
})
