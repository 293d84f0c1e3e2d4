import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { http } from '../../client/transports/http.ts'
import { connectionOptions } from '../../host/node-access.ts'

const ONCE = { retries: 0 }

/** Tells each caller how its request came, unless `intercept` returns something. */
async function serve(t, intercept = () => {}) {
  const server = createServer(async (request, response) => {
    const { id, params } = await json(request)
    if (intercept(request, response, params)) return
    const result = {
      params,
      port: request.socket.remotePort,
      byFetch: 'sec-fetch-mode' in request.headers,
    }
    response.end(JSON.stringify({ jsonrpc: '2.0', id, result }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

t.test(
  'calls share a socket, and a dead one is replaced with freshly made parameters',
  async (t) => {
    const url = await serve(t, ({ socket }, _, { nonce }) => nonce === 3 && socket.destroy())
    let nonce = 0
    const call = () => http(url).request('m', () => ({ nonce: ++nonce }), ONCE)
    const { port } = await call()
    t.match(await call(), { port, byFetch: false })
    t.match(await call(), { params: { nonce: 4 } })
  },
)

t.test("a program's own fetch is used, whether passed or global", async (t) => {
  const url = await serve(t)
  const byFetch = async (options) => (await http(url, options).request('m', {}, ONCE)).byFetch
  const original = fetch
  const own = (...args) => original(...args)
  t.equal(await byFetch(connectionOptions({})), false)
  t.equal(await byFetch({ ...connectionOptions({}), fetch: own }), true)
  t.teardown(() => void (globalThis.fetch = original))
  globalThis.fetch = own
  t.equal(await byFetch({}), true)
})

for (const [name, options] of Object.entries({ 'node:http': {}, fetch: { fetch } })) {
  t.test(`${name} follows redirects, and fails on a cut, stalled or large answer`, async (t) => {
    const url = await serve(t, ({ url, socket }, response) => {
      if (url === '/moved/rpc') response.writeHead(308, { location: '/rpc' }).end()
      if (url === '/cut/rpc') response.write('{', () => socket.destroy())
      if (url === '/stalled/rpc') response.write('{')
      return url !== '/rpc'
    })
    const call = (path, more) =>
      http(url + path, { ...options, ...more }).request('m', { a: 1 }, ONCE)
    t.match(await call('/moved'), { params: { a: 1 } })
    await t.rejects(call('/cut'), { code: 'CLIENT_UNREACHABLE' })
    await t.rejects(call('/stalled', { timeoutMs: 50 }), { code: 'CLIENT_TIMED_OUT' })
    await t.rejects(call('', { responseBytesMax: 10 }), { code: 'CLIENT_RESPONSE_INVALID' })
  })
}
