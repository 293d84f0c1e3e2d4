/**
 * The exchange of exchange.ts over `node:http`, which takes a third of the time of `fetch`.
 * Whatever a program has set up for `fetch` still applies: such requests go through it.
 */
import http from 'node:http'
import https from 'node:https'
import type { SecureContext } from 'node:tls'
import { joinBytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { defaultFetchAgent } from '../../primitives/platform/fetch-agent.ts'
import { exchange as overFetch, tooLarge } from './exchange.ts'
import type { HttpAnswer, HttpRequest } from './exchange.ts'

/** All that a `fetch` from `connectionOptions` adds to a request. It lists it under `SETTINGS`. */
interface Settings {
  readonly headers?: Readonly<Record<string, string>>
  readonly secureContext?: SecureContext
}

const SETTINGS = Symbol.for('stele.connection')

/** Idle sockets close after `timeout`, before a node closes them, and keep no process alive. */
const POOL = { keepAlive: true, maxFreeSockets: 64, timeout: 30_000 } as const
const plainAgent = new http.Agent(POOL)
const tlsAgents = new WeakMap<SecureContext, https.Agent>()

export async function exchange(request: HttpRequest, send?: typeof fetch): Promise<HttpAnswer> {
  const settings: Settings | undefined = send === undefined ? {} : Reflect.get(send, SETTINGS)?.()
  const agent = settings && isFetchUntouched() && agentFor(request.url, settings)
  if (!agent) return overFetch(request, send)
  for (;;) {
    const outcome = await sendOnce(request, agent, settings)
    if (outcome === 'redirected') return overFetch(request, send)
    if (outcome !== 'stale') return outcome
  }
}

/** False if a proxy, a mock or a tracer has replaced Node's `fetch` or its agent. */
function isFetchUntouched(): boolean {
  const dispatcher = defaultFetchAgent()
  return (
    (dispatcher === undefined || dispatcher.constructor.name === 'Agent') &&
    String(globalThis.fetch).includes('internal/deps/undici')
  )
}

/** None for TLS without settings: the agent of `fetch` may hold certificates that cannot be seen. */
function agentFor(url: string, { secureContext }: Settings): http.Agent | undefined {
  if (url.startsWith('http://')) return plainAgent
  if (!url.startsWith('https://') || secureContext === undefined) return undefined
  if (!tlsAgents.has(secureContext))
    tlsAgents.set(secureContext, new https.Agent({ ...POOL, secureContext }))
  return tlsAgents.get(secureContext)
}

/** `stale`: the node had closed the kept socket, which has now left the pool. */
function sendOnce(
  { url, method, content, bytesMax, signal }: HttpRequest,
  agent: http.Agent,
  settings: Settings,
): Promise<HttpAnswer | 'stale' | 'redirected'> {
  signal.throwIfAborted()
  const { headers, body } = content()
  const options = { method, agent, headers: { ...headers, ...settings.headers } }
  return new Promise((resolve, reject) => {
    const fail = (cause: Error): void => reject(new Error('the request failed', { cause }))
    const sent = (agent === plainAgent ? http : https).request(url, options)
    // The option `signal` watches the whole stream, which costs more than this does.
    const abort = (): void => void sent.destroy(new Error('aborted', { cause: signal.reason }))
    signal.addEventListener('abort', abort)
    let isAnswered = false
    sent.on('error', (error) => {
      const isClosed = ['ECONNRESET', 'EPIPE'].includes(errorCode(error) ?? '')
      if (isClosed && sent.reusedSocket && !isAnswered) resolve('stale')
      else fail(error)
    })
    // An unrequested switch of protocols closes the request with neither an answer nor an error.
    sent.on('close', () => {
      signal.removeEventListener('abort', abort)
      if (!isAnswered) fail(new Error('the connection closed without an answer'))
    })
    sent.on('response', (response) => {
      isAnswered = true
      const status = response.statusCode!
      const pieces: Uint8Array[] = []
      let length = 0
      response.on('error', fail)
      response.on('data', (piece: Uint8Array) => {
        length += piece.length
        if (length <= bytesMax(status)) return void pieces.push(piece)
        reject(tooLarge(bytesMax(status)))
        response.destroy()
      })
      response.on('end', () =>
        resolve(status >= 300 && status < 400 ? 'redirected' : { status, body: joinBytes(pieces) }),
      )
    })
    sent.end(body)
  })
}
