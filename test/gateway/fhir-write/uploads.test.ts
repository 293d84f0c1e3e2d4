// Bodies count against the gateway's memory while they arrive, and no longer once they have ended.
import { EventEmitter, once } from 'node:events'
import { request } from 'node:http'
import Fastify from 'fastify'
import t from 'tap'
import { refusalOf } from '../../../gateway/core/refusal.ts'
import { sendRefusal } from '../../../gateway/fhir/http.ts'
import { HEAP_BYTES, heapBytesOf, VALUES_MAX } from '../../../gateway/fhir/json.ts'
import {
  keepConnectionAfter429,
  LOAD_LIMITS,
  WriteLoad,
} from '../../../gateway/fhir/write/http/load.ts'
import { eventually } from '../../helpers/dev.ts'

const MIB = 2 ** 20
const load = new WriteLoad()
const seen = new EventEmitter()
const app = Fastify({ bodyLimit: MIB, forceCloseConnections: true })
const hooks = {
  async preParsing(asked, reply) {
    if (asked.headers['x-gone']) await once(asked.socket.destroy(), 'close')
    const body = load.receive(asked, reply)
    seen.emit('admitted')
    return body
  },
  onError: keepConnectionAfter429,
}
app.setErrorHandler((error, _request, reply) => sendRefusal(reply, refusalOf(error, console)))
app.post('/', hooks, ({ body }) => load.run(body.length, () => 'done'))
const url = await app.listen({ host: '127.0.0.1', port: 0 })
t.teardown(() => app.close())

function begin(headers) {
  const call = request(url, {
    method: 'POST',
    headers: { 'content-type': 'text/plain', ...headers },
  })
  const answer = new Promise((resolve) =>
    call.on('response', (response) => resolve(response.resume())).on('error', resolve),
  )
  call.flushHeaders()
  return { call, answer }
}

function send(bytes, headers) {
  const { call, answer } = begin(headers)
  call.end(Buffer.alloc(bytes))
  return answer
}

const isIdle = () =>
  load.run(LOAD_LIMITS.bodyBytes, () => true).catch(({ status }) => status !== 503)
const idle = () => eventually(isIdle, Boolean)

for (const [kind, sized] of Object.entries({
  declared: (bytes) => ({ 'content-length': bytes }),
  chunked: () => ({}),
})) {
  await t.test(`a ${kind} upload gives its room back however it ends`, async (t) => {
    t.match(await send(MIB, sized(MIB)), { statusCode: 200 })
    t.ok(await idle(), 'complete')
    await send(MIB + 1, sized(MIB + 1))
    t.ok(await idle(), 'too large')
    await send(MIB, { ...sized(MIB), 'content-type': 'a/b' })
    t.ok(await idle(), 'never read')
    await Promise.all([once(seen, 'admitted'), send(MIB, { ...sized(MIB), 'x-gone': 1 })])
    t.ok(await idle(), 'gone before its admission')
    const { call } = begin(sized(MIB))
    call.write(Buffer.alloc(MIB / 2))
    await eventually(isIdle, (is) => !is)
    call.destroy()
    t.ok(await idle(), 'broken off')
  })

  await t.test(`a ${kind} upload without room gets 429, and a small write passes`, (t) =>
    load.run(240 * MIB, async () => {
      const { statusCode, headers } = await send(MIB, sized(MIB))
      t.strictSame([statusCode, headers.connection === 'close'], [429, false])
      t.match(await send(1000, sized(1000)), { statusCode: 200 })
    }),
  )
}

t.test('bodies that would not fit into the heap together get 429', async (t) => {
  const dense = Buffer.alloc(2 * VALUES_MAX, '0,')
  const done = () => 'done'
  const { promise, reject } = Promise.withResolvers()
  const running = Promise.allSettled([1, 2, 3].map(() => load.runWith(dense, () => promise)))
  await t.rejects(load.runWith(dense, t.fail), { status: 429 })
  t.equal(await load.runWith(Buffer.alloc(MIB, 'a'), done), 'done', 'a letter still passes')
  reject(new Error('failed'))
  await running
  t.equal(await load.runWith(dense, done), 'done', 'a failed write gives its room back')
})

t.test('many small bodies count against the heap too', async (t) => {
  const small = Buffer.alloc(64_000, '0,')
  const fitting = Math.floor(HEAP_BYTES / heapBytesOf(small))
  const { promise, resolve } = Promise.withResolvers()
  const running = Array.from({ length: fitting }, () => load.runWith(small, () => promise))
  await t.rejects(load.runWith(small, t.fail), { status: 429 })
  resolve()
  await Promise.all(running)
})
