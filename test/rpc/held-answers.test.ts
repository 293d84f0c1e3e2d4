import { once } from 'node:events'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import t from 'tap'
import type { Test } from 'tap'
import { JsonRpcDispatcher } from '../../rpc/json-rpc.ts'
import type { RpcOptions } from '../../rpc/options.ts'
import { SAMPLE } from '../../rpc/samples.ts'
import { RequestScope } from '../../rpc/scope.ts'
import { createServer, fakePorts } from './support.ts'

const MIB = 1024 * 1024
interface Answer { readonly result?: object; readonly error?: { data: { code: string; retryAfterMs: number } } }

const batchOf = (calls: number): string => JSON.stringify(Array.from({ length: calls }, (_, id) => ({ jsonrpc: '2.0', id, method: 'rpc.discover' })))

async function serve(t: Test, options: Partial<RpcOptions>) {
  const ports = fakePorts()
  const server = createServer(options, { ...ports, vault: { ...ports.vault, getChunk: async () => new Uint8Array(16 * MIB) } })
  t.teardown(() => server.stop())
  const url = await server.start()
  const post = async (body: string): Promise<unknown> => (await fetch(`${url}/rpc`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })).json()
  /** A caller that asks and never reads. */
  const deaf = async (body: string, head = `POST /rpc HTTP/1.1\r\ncontent-type: application/json\r\ncontent-length: ${body.length}`) => {
    const socket = connect(Number(new URL(url).port), '127.0.0.1')
    t.teardown(() => socket.destroy())
    socket.on('error', () => undefined)
    await once(socket, 'connect')
    socket.pause()
    socket.write(`${head}\r\nhost: 127.0.0.1\r\n\r\n${body}`)
    return socket
  }
  return { server, url, post, deaf }
}

const overloaded = (answers: readonly Answer[]): number => answers.filter(({ error }) => error?.data.code === 'RPC_OVERLOADED').length
const discover = '{"jsonrpc":"2.0","id":1,"method":"rpc.discover"}'

t.test('answers beyond what may be held are refused one by one, with a time to try again; what was sent counts no more', async (t) => {
  const { post } = await serve(t, { heldBytesMax: MIB })
  for (let round = 0; round < 3; round++) {
    const answers = await post(batchOf(50)) as Answer[]
    t.equal(answers.length, 50)
    t.ok(overloaded(answers) > 0 && overloaded(answers) < 50, `${overloaded(answers)} of 50 refused in round ${round}`)
    t.match(answers.find(({ error }) => error !== undefined), { error: { data: { code: 'RPC_OVERLOADED', retryAfterMs: 1000 } } })
  }
})

t.test('a caller that does not read holds so much and no more; small calls are answered meanwhile; who goes gives all back', async (t) => {
  const { post, deaf } = await serve(t, { heldBytesMax: 8 * MIB })
  const socket = await deaf(batchOf(100))
  const until = async (refused: boolean): Promise<void> => {
    for (;;) {
      if ((overloaded(await post(batchOf(2)) as Answer[]) > 0) === refused) return
    }
  }
  await until(true)
  t.match(await post('{"jsonrpc":"2.0","id":1,"method":"chain_head"}'), { result: { committed: { height: Number } } }, 'a small call')
  socket.destroy()
  await until(false)
})

t.test('an address that takes no answers leaves room for those of others', async (t) => {
  const invoker = { invoke: async () => 'x'.repeat(MIB) } as never
  const dispatcher = new JsonRpcDispatcher({ batchMax: 1, batchConcurrency: 1, responseBytesMax: 2 * MIB, heldBytesMax: 8 * MIB }, { methods: new Map(), invoker })
  const held = async (remote: string): Promise<number> => {
    for (let answers = 0; ; answers++) if ((await dispatcher.handle(discover, new RequestScope(remote)))?.includes('RPC_OVERLOADED') === true) return answers
  }
  t.same([await held('greedy'), await held('other')], [4, 2])
})

t.test('an address whose calls wait holds so much of their messages, and gives it back when they end', async (t) => {
  const ends: (() => void)[] = []
  const invoker = { invoke: () => new Promise<void>((resolve) => { ends.push(resolve) }) } as never
  const dispatcher = new JsonRpcDispatcher({ batchMax: 2, batchConcurrency: 2, responseBytesMax: MIB, heldBytesMax: 8 * MIB }, { methods: new Map(), invoker })
  // 64 KiB of text that take 1.3 MiB once parsed.
  const send = (remote: string) => dispatcher.handle(`[${discover},[${Array(20_000).fill('{}').join()}]]`, new RequestScope(remote))
  const held = async (remote: string): Promise<number> => {
    for (let messages = 0; ; messages++) if ((await Promise.race([send(remote), new Promise<undefined>((resolve) => { setImmediate(() => resolve(undefined)) })]))?.includes('RPC_OVERLOADED') === true) return messages
  }
  t.same([await held('greedy'), await held('other')], [3, 2])
  t.equal((await Promise.race([dispatcher.handle(discover, new RequestScope('greedy')), 'taken'])), 'taken', 'a small call')
  for (const end of ends.splice(0)) end()
  await new Promise((resolve) => { setImmediate(resolve) })
  t.equal(await held('greedy'), 3)
})

t.test('a refused message that is one call names it: on a WebSocket its caller would wait for ever', async (t) => {
  const dispatcher = new JsonRpcDispatcher({ batchMax: 1, batchConcurrency: 1, responseBytesMax: MIB, heldBytesMax: MIB }, { methods: new Map(), invoker: {} as never })
  const refused = async (params: string): Promise<unknown> => {
    const { id, error } = JSON.parse((await dispatcher.handle(`{"jsonrpc":"2.0","id":7,"method":"any","params":${params}}`, new RequestScope('one')))!) as Answer & { id: unknown }
    return [id, error?.data.code]
  }
  t.same(await refused(`[${Array(20_000).fill(0).join()}]`), [7, 'RPC_OVERLOADED'])
  t.same(await refused(`[${Array(70_000).fill(0).join()}]`), [7, 'RPC_BODY_TOO_LARGE'])
  t.same(await refused('['.repeat(40) + ']'.repeat(40)), [7, 'RPC_PARSE_ERROR'])
})

t.test('a caller that takes nothing of a large answer or of a chunk for requestTimeoutMs is cut off', async (t) => {
  const { server, deaf } = await serve(t, { requestTimeoutMs: 300 })
  for (const ask of [() => deaf(batchOf(80)), () => deaf('', `GET /vault/${SAMPLE.blob}/0 HTTP/1.1\r\nstele-auth: ${SAMPLE.auth}`)]) {
    const accepted = once(server.app.server, 'connection') as Promise<[Socket]>
    await ask()
    const [socket] = await accepted
    await once(socket, 'close')
    t.ok(socket.destroyed)
  }
})

t.test('a WebSocket that sends many calls at once gets refusals instead of filling memory', async (t) => {
  const { url } = await serve(t, { heldBytesMax: MIB })
  const socket = new WebSocket(`${url.replace('http', 'ws')}/ws`)
  t.teardown(() => socket.close())
  await once(socket, 'open')
  const answers: Answer[] = []
  const all = new Promise<void>((resolve) => { socket.onmessage = ({ data }) => { if (answers.push(JSON.parse(String(data)) as Answer) === 100) resolve() } })
  for (let i = 0; i < 100; i++) socket.send(discover)
  await all
  t.ok(overloaded(answers) > 0 && overloaded(answers) < 100, `${overloaded(answers)} of 100 refused`)
  const next = new Promise<Answer>((resolve) => { socket.onmessage = ({ data }) => resolve(JSON.parse(String(data)) as Answer) })
  socket.send(discover)
  t.match(await next, { result: { openrpc: String } }, 'the next one is answered')
})
