import type { Random } from '../../primitives/ports.ts'
import { BaseError, clientError } from '../errors.ts'
import { webRandom } from '../platform.ts'
import { bounded, DEFAULT_RETRY, withRetries, type RetryPolicy } from './attempts.ts'
import { http } from './http.ts'
import { renewed } from './renewal.ts'
import { SocketConnection } from './socket-connection.ts'
import type { BytesRequest, ParamsSource, RequestOptions, Subscription, SubscriptionHandlers, Transport } from './transport.ts'

export interface WebSocketOptions {
  /** Time for one call, in ms, the opening of the connection included. */
  readonly timeoutMs?: number
  readonly retry?: RetryPolicy
  /** Longest pause between attempts to connect again, in ms. */
  readonly reconnectDelayMsMax?: number
  /** Another WebSocket class, for tests and for client certificates. */
  readonly WebSocket?: typeof WebSocket
  /** Another `fetch`, for vault chunks. */
  readonly fetch?: typeof fetch
  readonly random?: Pick<Random, 'jitter'>
}

const DEFAULTS = { timeoutMs: 15_000, reconnectDelayMsMax: 10_000 } as const
const SUBSCRIBE = 'node_subscribe'

/**
 * JSON-RPC over one WebSocket at `url` (for example `ws://127.0.0.1:8545/ws`), opened with the first call. Subscriptions survive a lost connection: they are
 * renewed after the last cursor seen, with pauses that grow and jitter. Vault chunks go over HTTP to the same host.
 */
export function webSocket(url: string, options: WebSocketOptions = {}): Transport {
  return new WebSocketTransport(url, options)
}

class WebSocketTransport implements Transport {
  readonly name: string
  readonly #options: Required<Omit<WebSocketOptions, 'fetch'>>
  readonly #http: Transport
  /** Whether HTTP trusts what the socket trusts, and tells why it failed, which a browser does not. */
  readonly #mayDiagnose: boolean
  #connection: SocketConnection | undefined
  #closed = new AbortController()

  constructor(url: string, options: WebSocketOptions) {
    this.name = url
    this.#options = { ...DEFAULTS, retry: DEFAULT_RETRY, WebSocket: globalThis.WebSocket, random: webRandom, ...options }
    this.#mayDiagnose = 'process' in globalThis && url.startsWith('wss') && !options.WebSocket === !options.fetch
    this.#http = http(url.replace(/^ws/, 'http').replace(/\/ws\/?$/, ''), { random: this.#options.random, ...(options.fetch && { fetch: options.fetch }) })
  }

  nodes(): readonly Transport[] { return [this] }

  request(method: string, params: ParamsSource, { signal, timeoutMs, retries }: RequestOptions = {}): Promise<unknown> {
    const { retry, random } = this.#options
    const policy = retries === undefined ? retry : { ...retry, retries }
    return withRetries(policy, random, signal, () => this.#bounded(method, timeoutMs, signal, async (inner) => {
      const connection = this.#open()
      return connection.call(method, typeof params === 'function' ? params() : params, inner)
    }), this)
  }

  bytes(request: BytesRequest, options?: RequestOptions): Promise<Uint8Array> { return this.#http.bytes(request, options) }

  subscribe(params: (after: string | undefined) => object, handlers: SubscriptionHandlers, { signal, timeoutMs, retries = Infinity }: RequestOptions = {}): Promise<Subscription> {
    const { random, reconnectDelayMsMax: delayMsMax } = this.#options
    const begin = (after: string | undefined, inner: SubscriptionHandlers): Promise<Subscription> => this.#subscribe(() => params(after), inner, timeoutMs)
    return renewed(begin, handlers, { retry: { retries, firstDelayMs: 200, delayMsMax }, random, signals: [this.#closed.signal, signal] })
  }

  async close(): Promise<void> {
    this.#closed.abort()
    this.#closed = new AbortController()
    this.#connection?.close()
    this.#connection = undefined
    await this.#http.close()
  }

  /** On the present connection, and for as long as it lives. Not cut short by the caller's signal: the node would keep a subscription whose id nobody here ever learnt. */
  async #subscribe(params: () => object, { onEvent, onError, onStale }: SubscriptionHandlers, timeoutMs: number | undefined): Promise<Subscription> {
    const { connection, id } = await this.#bounded(SUBSCRIBE, timeoutMs, undefined, async (inner) => {
      const connection = this.#open()
      return { connection, id: String(await connection.call(SUBSCRIBE, params(), inner)) }
    })
    connection.listen(id, { onEvent, onEnd: onError, onStale })
    return { close: async () => { if (connection.unlisten(id)) await connection.unsubscribe(id) } }
  }

  #open(): SocketConnection {
    if (this.#connection?.alive !== true) this.#connection = new SocketConnection(this.name, this.#options.WebSocket)
    return this.#connection
  }

  #bounded<T>(method: string, timeoutMs: number | undefined, signal: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (this.#options.WebSocket === undefined) throw clientError('CLIENT_NO_SUBSCRIPTIONS')
    // A WebSocket never says why it failed, so one HTTP request looks for a bad certificate.
    const diagnosed = (inner: AbortSignal): Promise<T> => work(inner).catch(async (error: unknown) => {
      const isLost = this.#mayDiagnose && error instanceof BaseError && error.details['closeCode'] === 1006
      const found = isLost && await this.#http.request('node_info', {}, { retries: 0, signal: inner }).catch((cause: unknown) => cause)
      throw found instanceof BaseError && found.details['certificate'] ? found : error
    })
    return bounded(diagnosed, timeoutMs ?? this.#options.timeoutMs, signal, { node: this.name, metaMessages: [`Method: ${method}`, `Node: ${this.name}`] })
  }
}
