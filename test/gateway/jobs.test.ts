// The job table against a model, through generated starts, ends, cancellations, expiries and crashes.
import assert from 'node:assert/strict'
import { setImmediate as settled } from 'node:timers/promises'
import * as fc from 'fast-check'
import Fastify from 'fastify'
import t from 'tap'
import { GatewayContext } from '../../gateway/core/context.ts'
import { JobTable } from '../../gateway/core/jobs.ts'
import { NO_PATIENTS } from '../../gateway/core/lifetime.ts'
import { Refusal } from '../../gateway/core/refusal.ts'
import { ExportJobs } from '../../gateway/fhir/export/jobs.ts'
import { serveImports } from '../../gateway/portal/imports/imports.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'

const SEED = Number(process.env.STELE_TEST_SEED ?? 1)
const OWNERS = ['ana', 'bo', 'cy']
const refusal = (code) => () => new Refusal(500, code, code)
const codeOf = (promise) => promise.then(() => 'OK').catch(({ code }) => code)

/** A gateway on tables in memory. Once `writesLeft` has run out, it is dead and its writes hang. */
function gatewayOn(disk, parts) {
  const life = { writesLeft: Infinity }
  const write = async (change) => (life.writesLeft-- > 0 ? change() : new Promise(() => {}))
  async function open(name) {
    const rows = (disk[name] ??= new Map())
    return {
      get: async (id) => rows.get(toHex(id)),
      put: (id, value) => write(() => rows.set(toHex(id), value)),
      delete: (id) => write(() => rows.delete(toHex(id))),
      entries: () => [...rows.values()].map((value) => ({ value })),
    }
  }
  const masterKey = new Uint8Array(32)
  return {
    life,
    context: new GatewayContext({}, { storage: { open }, masterKey, logger, ...parts }),
  }
}

async function boot(disk) {
  const { life, context } = gatewayOn(disk)
  const data = await context.store('data', NO_PATIENTS)
  /** The work in progress, by its job's id. */
  const working = new Map()
  const workOf = (job) => async (signal) => {
    const ending = Promise.withResolvers()
    working.set(job.id, ending)
    signal.addEventListener('abort', job.endsOnAbort ? ending.resolve : ending.reject)
    await ending.promise.finally(() => working.delete(job.id))
    await data.put(`${job.id} result`, true)
  }
  const table = new JobTable(context, {
    name: 'a job',
    limits: [
      { of: 'running', owner: 2, gateway: 3, refusal: refusal('RUNNING') },
      { of: 'kept', owner: 3, gateway: 5, refusal: refusal('KEPT') },
    ],
    keptMs: 3_600_000,
    unknown: 'no such job',
    interrupted: refusal('INTERRUPTED'),
    open: (expiry) => context.store('jobs', { ...NO_PATIENTS, ...expiry }),
    resume: (job) => (job.mayResume ? workOf(job) : undefined),
    async discard({ id }, isAll) {
      await data.delete(`${id} input`)
      if (isAll) await data.delete(`${id} result`)
    },
  })
  await table.load()
  const start = (job) =>
    table.start({ ...job }, async () => {
      await data.put(`${job.id} input`, true)
      if (job.isBad) throw refusal('BAD')()
      return workOf(job)
    })
  async function expire(nowMs) {
    const sweep = context.sweeps.get('jobs')
    await sweep.scan(assert.fail)
    const ended = { hasPatient: () => false, hasTime: (timeMs) => timeMs <= nowMs }
    await sweep.end(sweep.expiredAt(nowMs), ended)
  }
  function stateOf(owner, id) {
    try {
      const { failure, expiresMs } = table.get(owner, id)
      return failure?.code ?? (expiresMs === undefined ? 'running' : 'done')
    } catch (error) {
      assert.equal(error.status, 404)
      return 'gone'
    }
  }
  await expire(Date.now())
  return { life, context, data, table, working, start, expire, stateOf }
}

function limitFor(jobs, owner) {
  const isFull = (list, own, all) =>
    list.length >= all || list.filter((job) => job.owner === owner).length >= own
  const kept = jobs.filter(({ state }) => state !== 'gone')
  const running = kept.filter(({ state }) => state === 'running')
  if (isFull(running, 2, 3)) return 'RUNNING'
  return isFull(kept, 3, 5) ? 'KEPT' : undefined
}

async function compare({ data, working, stateOf }, disk, jobs) {
  for (const { id, owner, state } of jobs) {
    for (const asker of OWNERS) assert.equal(stateOf(asker, id), asker === owner ? state : 'gone')
    assert.equal(working.has(id), state === 'running')
    assert.equal((await data.get(`${id} input`)) ?? false, state === 'running')
    if (state !== 'running')
      assert.equal((await data.get(`${id} result`)) ?? false, state === 'done')
  }
  assert.equal(disk.jobs.size, jobs.filter(({ state }) => state !== 'gone').length)
}

const STEP = fc.record({
  act: fc.constantFrom(
    ...'start start start done done FAILED cancel remove expire stop'.split(' '),
  ),
  which: fc.nat(),
  /** The gateway dies after this many writes of the step. */
  writes: fc.option(fc.nat(3), { nil: Infinity, freq: 2 }),
  terms: fc.record({
    owner: fc.constantFrom(...OWNERS),
    mayResume: fc.constantFrom(true, true, false),
    endsOnAbort: fc.boolean(),
    isBad: fc.constantFrom(false, false, false, true),
  }),
})

t.test('what a caller has seen of a job holds after any crash, and no data is left', async (t) => {
  const seen = new Set()
  async function play(steps) {
    const disk = {}
    const jobs = []
    let gateway = await boot(disk)
    for (const { act, which, writes, terms } of steps) {
      const kept = jobs.filter(({ state }) => state !== 'gone')
      const job = kept[which % kept.length]
      if (act === 'start') {
        const added = { id: `${jobs.length}`, ...terms }
        const expected = limitFor(jobs, terms.owner) ?? (terms.isBad ? 'BAD' : 'OK')
        assert.equal(await codeOf(gateway.start(added)), expected)
        jobs.push({ ...added, state: expected === 'OK' ? 'running' : 'gone', restarts: 0 })
        seen.add(expected)
      } else if (act === 'expire') {
        await gateway.expire(Date.now() + 7_200_000)
        for (const each of kept) if (each.state !== 'running') each.state = 'gone'
      } else if (act === 'stop') {
        await gateway.context.stop()
        for (const each of kept)
          if (each.state === 'running' && each.endsOnAbort) each.state = 'done'
      } else if (job !== undefined) {
        gateway.life.writesLeft = writes
        const isEnd = act === 'done' || act === 'FAILED'
        const ended = job.state === 'running' ? act : job.state
        if (act === 'done') gateway.working.get(job.id)?.resolve()
        if (act === 'FAILED') gateway.working.get(job.id)?.reject(refusal(act)())
        if (!isEnd) void gateway.table[act](job.id)
        await settled()
        // Only a crash can keep the step from taking effect.
        if (writes === Infinity || gateway.stateOf(job.owner, job.id) !== job.state)
          job.state = isEnd ? ended : 'gone'
      }
      if (act === 'stop' || gateway.life.writesLeft < Infinity) {
        gateway = await boot(disk)
        for (const each of jobs.filter(({ state }) => state === 'running')) {
          if (!each.mayResume || ++each.restarts > 3) each.state = 'INTERRUPTED'
          if (each.restarts > 3) seen.add('too many restarts')
        }
      }
      await settled()
      await compare(gateway, disk, jobs)
    }
  }
  const steps = fc.array(STEP, { minLength: 20, maxLength: 40 })
  await fc.assert(fc.property(steps, play), { seed: SEED, numRuns: 80 })
  t.same([...seen].sort(), ['BAD', 'KEPT', 'OK', 'RUNNING', 'too many restarts'])
})

t.test('requests and jobs that arrive together share the limits', async (t) => {
  const { table, start } = await boot({})
  const request = Promise.withResolvers()
  const waiting = codeOf(table.during('ana', () => request.promise))
  const started = ['a', 'b'].map((id) => codeOf(start({ id, owner: 'ana' })))
  t.same(await Promise.all(started), ['OK', 'RUNNING'])
  request.reject(refusal('FAILED')())
  t.equal(await waiting, 'FAILED')
  t.equal(await codeOf(start({ id: 'c', owner: 'ana' })), 'OK')
})

t.test("the portal's imports are read and written as release 0.3.0 stores them", async (t) => {
  const disk = {}
  const store = await gatewayOn(disk).context.store('imports', NO_PATIENTS)
  const row = { params: { name: 'a.hl7' }, actor: { account: '07', key: '08' } }
  const status = { records: 2, stored: 2, result: { enrolled: 1 } }
  await store.put('01', { ...row, starts: 1, end: { status, atMs: Date.now() } })
  await store.put('02', { ...row, starts: 4 })
  await store.put('03', { ...row, starts: 1, end: { status, atMs: Date.now() - 600_000 } })

  const methods = {}
  const api = { app: Fastify(), signed: (name, _schema, answer) => (methods[name] = answer) }
  await serveImports(api, gatewayOn(disk, { term: new AbortController() }).context)
  const signer = { account: Uint8Array.of(7), isOwn: true, kind: 'institution' }
  const ask = (job) => methods.importStatus({ job }, signer)
  t.same(await ask('01'), status)
  t.match(await ask('02'), { error: { message: /interrupted/, retryable: false } })
  t.match(await store.get('02'), { ...row, starts: 4, end: { status: await ask('02') } })
  await t.rejects(ask('03'), { status: 404 })
})

t.test('use keeps an ended job, also across a restart, and brings none back', async (t) => {
  let nowMs = Date.now()
  t.capture(Date, 'now', () => nowMs)
  const disk = {}
  let gateway = await boot(disk)
  const extend = (id) => gateway.table.extend(gateway.table.all.get(id))
  for (const id of ['used', 'unused']) {
    await gateway.start({ id, owner: 'ana' })
    await extend(id)
    t.equal(gateway.stateOf('ana', id), 'running')
    gateway.working.get(id).resolve()
    await gateway.table.stopped(id)
  }
  nowMs += 3_000_000
  await extend('used')
  nowMs += 3_000_000
  await extend('unused')
  await gateway.expire(nowMs)
  gateway = await boot(disk)
  t.equal(gateway.stateOf('ana', 'unused'), 'gone')
  t.equal(gateway.stateOf('ana', 'used'), 'done')
  t.equal(await gateway.data.get('used result'), true)
  await gateway.expire(nowMs + 3_000_000)
  t.equal(disk.jobs.size, 0)
})

t.test('downloads keep an export for two days, and no longer', async (t) => {
  const exports = new ExportJobs(gatewayOn({}).context)
  const extended = t.capture(exports.table, 'extend')
  for (const hours of [47, 49]) {
    const transactionTime = new Date(Date.now() - hours * 3_600_000).toISOString()
    await exports.keep({ id: hours, transactionTime })
  }
  t.strictSame(
    extended.args().map(([{ id }]) => id),
    [47],
  )
})
