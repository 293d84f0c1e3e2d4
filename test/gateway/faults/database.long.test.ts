// The PostgreSQL driver, the move into it, the lease and the relay, on a real server.
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { createClient } from '../../../client/create-client.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { createListener, createRelayedApp } from '../../../gateway/core/listener.ts'
import { interruptOn, openPool } from '../../../gateway/database/connection.ts'
import { editKeyFile, gatewayKeyOf } from '../../../gateway/database/key.ts'
import { Lease, Term } from '../../../gateway/database/lease.ts'
import { moveIntoDatabase } from '../../../gateway/database/move.ts'
import { databaseStorage } from '../../../gateway/database/storage.ts'
import { fencedInstitution } from '../../../gateway/core/fence.ts'
import { forwardHttp } from '../../../gateway/failover/forward.ts'
import { createRelayServer, Relay } from '../../../gateway/failover/relay.ts'
import { operatorFiles } from '../../../add-ons/studies/gateway/earlier-tables.ts'
import { takeLock } from '../../../host/lock.ts'
import { changePassphrase } from '../../../keystore/change-passphrase.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { createAuthority } from '../../helpers/networks/certificates.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { poll } from '../../../primitives/async/retry.ts'
import { startPostgres } from '../../helpers/networks/postgres.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { newsScene } from '../mail-news-scene.ts'

t.setTimeout(300_000)
const postgres = await startPostgres(t)
const PASSPHRASE = 'a passphrase for the test'
const HOST = '127.0.0.1'
const FENCED = { code: 'GATEWAY_INTERRUPTED' }
const misplaced = (message) => ({ code: 'GATEWAY_DATA_MISPLACED', message })
const contentOf = async (store) => Object.fromEntries(await Array.fromAsync(store.entries()))
const until = (ask) => poll(async () => ask(), { until: Boolean, pauseMs: 20 })
let databases = 0

async function newSite(t) {
  const directory = t.testdir()
  const database = await postgres.createDatabase(`d${databases++}`)
  const alone = { dataDir: 'gateway', file: (path) => resolve(directory, path) }
  const config = { ...alone, database }
  const pool = await openPool(database)
  t.teardown(() => pool.end())
  const contextOf = (masterKey, term) =>
    new GatewayContext(config, { masterKey, term, storage: databaseStorage(pool, term) })
  const sql = async (text) => (await pool.query(text)).rows
  return { alone, config, database, contextOf, sql, folder: alone.file('gateway') }
}

t.test('a store in the database behaves as a map, and shows nothing', async (t) => {
  const { contextOf, sql } = await newSite(t)
  const store = await contextOf(randomBytes(32)).store('things', { bytesMax: 2 ** 24 })
  const model = { large: 'x'.repeat(9_000_000) }
  await store.put('large', model.large)
  for (let step = 0, seed = 7; step < 700; step++) {
    seed = (seed * 48_271) % 0x7fff_ffff
    const key = `secret'); --\0 ${seed % 401}`
    if (seed % 5 > 0) await store.put(key, (model[key] = `secret ${step}`))
    else await store.delete(key).then(() => delete model[key])
  }
  t.ok(Object.keys(model).length > 200, 'more than one page')
  t.strictSame(await contentOf(store), model)
  t.same(await sql(`SELECT 1 FROM stele_rows WHERE path ~ 'secret' OR bytes LIKE '%secret%'`), [])
  await t.rejects(contextOf(randomBytes(32)).store('things'), { code: 'KEY_STORE_WRONG_KEY' })
  await sql(`UPDATE stele_rows SET bytes = (SELECT bytes FROM stele_rows
    WHERE length(bytes) BETWEEN 33 AND 999 LIMIT 1) WHERE length(bytes) > 999`)
  await t.rejects(store.get('large'), { code: 'KEY_STORE_DAMAGED' }, "another row's bytes")
})

t.test("the next gateway erases the last one's values, beside damaged rows", async (t) => {
  const { contextOf, sql } = await newSite(t)
  const key = randomBytes(32)
  const earlier = await contextOf(key).store('things')
  await earlier.put('damaged', 'ana')
  await sql("UPDATE stele_rows SET bytes = bytes || 'x'::bytea WHERE path LIKE 'things/files/%'")
  for (const patient of ['ana', 'bo']) await earlier.put(patient, patient)
  const context = contextOf(key)
  const store = await context.store('things', { patientsOf: (patient) => [patient] })
  const sweep = context.sweeps.get('things')
  let damaged = 0
  await sweep.scan(() => damaged++)
  await sweep.erase({ charts: ['ana'], hasPatient: (each) => each === 'ana', erasedAtMs: () => 1 })
  t.strictSame([damaged, await store.get('ana'), await store.get('bo')], [1, undefined, 'bo'])
})

t.test("the next gateway keeps the last one's quiet day, and sends its news", async (t) => {
  const { contextOf, sql } = await newSite(t)
  const { storage } = contextOf()
  const { subscribe, arrive, after, restart } = await newsScene(t, {}, { storage })
  await subscribe('ana')
  await arrive('ana')
  t.equal(await after(0), 1)
  await arrive('ana')
  t.equal((await sql("SELECT FROM stele_rows WHERE path ~ '^mail-news(-days)?/files/'")).length, 2)
  restart()
  t.equal(await after(DAY_MS - 1), 1)
  t.equal(await after(1), 2)
})

t.test('a wrong setting is named, and only an absent server is waited for', async (t) => {
  const folder = t.testdir({ wrong: 'wrong' })
  for (const [change, message, retryable] of [
    [{ passwordFile: join(folder, 'wrong') }, /password authentication failed/, false],
    [{ passwordFile: join(folder, 'none') }, /no such file/, false],
    [{ ca: createAuthority(folder).ca }, /certificate/, false],
    [{ name: 'other' }, /does not exist/, false],
    [{ port: (await freePorts(1))[0] }, /ECONNREFUSED/, true],
  ])
    await t.rejects(openPool({ ...postgres.database, ...change }), { message, retryable })
})

t.test('gateways that start together make one key, whose passphrase can change', async (t) => {
  const { config } = await newSite(t)
  const [first, second] = await Promise.all([1, 2].map(() => gatewayKeyOf(config, PASSPHRASE)))
  t.same(first, second)
  const change = { old: PASSPHRASE, next: 'another passphrase for it' }
  await editKeyFile(config, (path) => changePassphrase([{ path, kind: 'stele-custodian' }], change))
  t.same(await gatewayKeyOf(config, change.next), first)
})

t.test('a move can be interrupted, and never leaves two usable copies', async (t) => {
  const { alone, config, contextOf, folder, sql } = await newSite(t)
  const move = (onProgress) => moveIntoDatabase(config, PASSPHRASE, onProgress)
  await t.rejects(move(), misplaced(/holds no gateway's data/))
  const masterKey = await gatewayKeyOf(alone, PASSPHRASE, KEYSTORE_TEST_COST)
  const store = await new GatewayContext(alone, { masterKey }).store('things')
  await Promise.all(Array.from({ length: 210 }, (_, at) => store.put(`${at}`, at)))
  const earlier = join(folder, 'earlier-releases')
  mkdirSync(earlier)
  writeFileSync(join(earlier, 'é.json'), 'a/b')

  await t.rejects(gatewayKeyOf(config, PASSPHRASE), misplaced(/stele gateway move/))
  const unlock = await takeLock(join(folder, 'lock'))
  await t.rejects(move(), misplaced(/stop the gateway/))
  await unlock()
  writeFileSync(join(folder, 'restoring'), '')
  await t.rejects(move(), misplaced(/a restore was interrupted/))
  rmSync(join(folder, 'restoring'))
  await sql(`INSERT INTO stele_rows VALUES ('key.json', '')`)
  await t.rejects(move(), misplaced(/already holds/))
  await sql('DELETE FROM stele_rows')
  const interrupt = (rows) => {
    if (rows === 205) throw new Error('interrupted')
  }
  await t.rejects(move(interrupt), /interrupted/)
  const second = { ...config, dataDir: 'elsewhere' }
  await t.rejects(gatewayKeyOf(second, PASSPHRASE), misplaced(/stele gateway move/))
  t.same(await gatewayKeyOf(alone, PASSPHRASE), masterKey, 'the folder still runs')
  for (let at = 0; at < 15; at++)
    await Promise.all([store.delete(`${at}`), store.put(`${at + 15}`, 0)])
  t.ok((await move()).rows <= 26, 'only the rest and the changes are copied')
  await sql(`UPDATE stele_rows SET path = 'moving-key.json' WHERE path = 'key.json'`)
  t.same(await move(), { rows: 0, earlierReleases: 1 }, 'interrupted before its last step')

  const context = contextOf(await gatewayKeyOf(second, PASSPHRASE))
  t.strictSame(await contentOf(await context.store('things')), await contentOf(store))
  rmSync(earlier, { recursive: true })
  const [[name, bytes]] = await Array.fromAsync(operatorFiles(context))
  t.same([name, Buffer.from(bytes).toString()], ['é.json', 'a/b'])
  await t.rejects(gatewayKeyOf(alone, PASSPHRASE), misplaced(/was moved/))
  const empty = { ...config, database: postgres.database }
  await t.rejects(gatewayKeyOf(empty, PASSPHRASE), misplaced(/lacks this gateway's key/))
})

t.test('the lease outlasts a busy thread, leaves an unhealthy gateway, and fences', async (t) => {
  const { database, contextOf } = await newSite(t)
  const terms = []
  const [port] = await freePorts(1)
  const key = randomBytes(32)
  const join = async () => {
    const options = { database, host: HOST, port, leaseMs: 3_000 }
    const lease = new Lease(options, (term) => terms.push(term))
    t.teardown(() => lease.stop())
    await until(() => lease.view.holder)
    return lease
  }
  const first = await join()
  const second = await join()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4_000)
  await (await contextOf(key, terms[0]).store('things')).put('a', 'first')
  t.equal(terms.length, 1)

  first.isHealthy = false
  await until(() => second.view.deadline)
  t.throws(() => terms[0].require(), FENCED)
  const unaware = () =>
    contextOf(key, new Term(terms[0].id, BigInt64Array.of(2n ** 62n))).store('things')
  await t.rejects((await unaware()).put('a', 'late'), FENCED, 'even if its clock stood still')
  await t.rejects((await unaware()).delete('a'), FENCED)
  t.equal(await (await contextOf(key, terms.at(-1)).store('things')).get('a'), 'first')
  await second.stop()
  await until(() => first.view.deadline)
})

t.test("the death of the lease's thread ends the process", async (t) => {
  const options = { database: postgres.database, host: HOST, port: 0, leaseMs: 3_000 }
  const script = `import { Lease } from '${import.meta.resolve('../../../gateway/database/lease.ts')}'
    process.on('worker', (worker) => worker.terminate())
    new Lease(${JSON.stringify(options)}, () => {})`
  const ended = spawnSync(process.execPath, ['-e', script], { encoding: 'utf8', timeout: 120_000 })
  t.match(ended, { status: 1, stderr: /the thread that holds the lease has ended/ })
})

t.test('a write whose wait for the standby is cancelled is not acknowledged', async (t) => {
  // With this default, the server would keep its warning from the gateway.
  await postgres.sql('ALTER ROLE stele SET client_min_messages = error')
  const store = await (await newSite(t)).contextOf(randomBytes(32)).store('things')
  await postgres.requireStandby('absent')
  const refused = t.rejects(store.put('a', 1), { message: /synchronous standby/, retryable: true })
  const cancel = `SELECT pg_cancel_backend(pid) FROM pg_stat_activity
    WHERE wait_event = 'SyncRep' AND usename = 'stele'`
  await until(async () => (await postgres.sql(cancel)).length)
  await refused
  await postgres.requireStandby('')
  await store.put('a', 2)
  t.equal(await store.get('a'), 2)
})

t.test('the end of a term interrupts its running and queued queries', async (t) => {
  const pool = await openPool(postgres.database)
  const term = new Term('', BigInt64Array.of(2n ** 62n))
  interruptOn(term.signal, pool)
  const hang = () => t.rejects(pool.query('SELECT pg_sleep(100)'), /terminated/)
  const queries = Array.from({ length: pool.options.max + 1 }, hang)
  const sleeping = `SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep'`
  await until(async () => (await postgres.sql(sleeping)).length)
  term.end()
  await Promise.all(queries)
  await pool.end()
})

t.test('after its deadline, a term reaches neither a node nor the custodian', async (t) => {
  const deadline = BigInt64Array.of(2n ** 62n)
  const transport = { request: async (_method, params) => params, nodes: () => [transport] }
  const institution = {
    client: createClient({ transport }),
    custodian: { tagKey: async () => 'key' },
  }
  const { client, custodian, door } = fencedInstitution(institution, new Term('', deadline))
  const nextAttempt = await client.call('tx_send', {})
  t.same([nextAttempt(), await custodian.tagKey()], [{}, 'key'])
  deadline[0] = process.hrtime.bigint()
  t.throws(nextAttempt, FENCED)
  await t.rejects(client.transport.nodes()[0].request('tx_send', {}), FENCED)
  await t.rejects(custodian.tagKey(), FENCED)
  await t.rejects(door.tagKey(), FENCED)
})

t.test('the relay keeps the request, waits for a successor, and repeats no work', async (t) => {
  const psk = randomBytes(32)
  const listener = { host: HOST, url: `http://${HOST}` }
  const seen = { begun: 0, refused: 0 }
  const inner = createRelayedApp(listener, {})
  inner.all('/echo', async ({ ip, body }) => ({ ip, body }))
  inner.post('/hang', () => void seen.begun++)
  await inner.ready()
  const server = createRelayServer(psk, async (term) =>
    term === 'now' ? inner.routing : Promise.reject(seen.refused++),
  )
  await once(server.listen(0, HOST), 'listening')
  const holder = { term: 'now', host: HOST, port: server.address().port }
  const lease = { view: { holder: { ...holder, term: 'past' } }, watchers: new Set() }
  t.teardown(() => server.close().closeAllConnections())
  async function open(trustedProxies) {
    const app = createListener({}, { ...listener, trustedProxies })
    forwardHttp(app, 'portal', new Relay(psk, lease), { logger: silentLogger })
    t.teardown(() => app.close())
    const url = await app.listen({ host: HOST, port: 0 })
    const headers = { 'x-forwarded-for': '192.0.2.7' }
    return (path, body) =>
      fetch(url + path, { method: 'POST', body, headers }).then((r) => r.json())
  }
  const post = await open()
  const postByProxy = await open([HOST])
  const waiting = post('/echo', 'text')
  await until(() => seen.refused > 1)
  lease.view = { holder }
  t.same(await waiting, { ip: HOST, body: 'text' })
  t.same(await postByProxy('/echo'), { ip: '192.0.2.7' })
  t.match(await post('/echo', 'x'.repeat(8e6)), { statusCode: 413 })

  const hanging = post('/hang', 'text')
  await until(() => seen.begun)
  for (const watcher of lease.watchers) watcher()
  t.match([await hanging, seen.begun], [{ error: FENCED }, 1])
  const otherKey = new Relay(randomBytes(32), lease).send('portal', { path: '/echo', waitMs: 500 })
  await t.rejects(otherKey, { code: 'GATEWAY_UNAVAILABLE' })
})
