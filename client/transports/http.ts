import { exchange } from '#http'
import type { Random } from '../../primitives/ports.ts'
import { clientError } from '../errors.ts'
import { webRandom } from '../platform.ts'
import { bounded, DEFAULT_RETRY, withRetries, type RetryPolicy } from './attempts.ts'
import type { HttpAnswer, HttpRequest } from './exchange.ts'
import { decodeFrame, encodeRequest, readResult, refusal, type Frame } from './json-rpc.ts'
import type { BytesRequest, ParamsSource, RequestOptions, Transport } from './transport.ts'

export interface HttpOptions {
  /** Time for one attempt, in ms; too small gives up on slow answers, too large hides a dead node. */
  readonly timeoutMs?: number
  readonly retry?: RetryPolicy
  /** Largest answer taken, in bytes. */
  readonly responseBytesMax?: number
  /** Another `fetch`, for tests and for proxies. */
  readonly fetch?: typeof fetch
  readonly random?: Pick<Random, 'jitter'>
}

export const HTTP_DEFAULTS = { timeoutMs: 15_000, responseBytesMax: 16 * 1024 * 1024 } as const

/**
 * JSON-RPC over HTTP to one node at `url` (its base, for example `http://127.0.0.1:8545`), and its vault chunks beside it.
 * Every method of a node is idempotent (a transaction by its id, a chunk by its hash), so a request that may have been lost is sent again.
 */
export function http(url: string, options: HttpOptions = {}): Transport {
  return new HttpTransport(url.replace(/\/+$/, ''), options)
}

class HttpTransport implements Transport {
  readonly name: string
  readonly #options: HttpOptions & Required<Omit<HttpOptions, 'fetch'>>
  #nextId = 1

  constructor(url: string, options: HttpOptions) {
    this.name = url
    this.#options = { ...HTTP_DEFAULTS, retry: DEFAULT_RETRY, random: webRandom, ...options }
  }

  nodes(): readonly Transport[] { return [this] }

  async request(method: string, params: ParamsSource, options: RequestOptions = {}): Promise<unknown> {
    return this.#attempts(`Method: ${method}`, options, async (signal) => {
      const id = this.#nextId++
      const content: HttpRequest['content'] = () => ({ headers: { 'content-type': 'application/json' }, body: encodeRequest(id, method, typeof params === 'function' ? params() : params) })
      const response = await exchange({ url: `${this.name}/rpc`, method: 'POST', content, bytesMax: () => this.#options.responseBytesMax, signal }, this.#options.fetch)
      const text = new TextDecoder().decode(response.body)
      return readResult(this.#frameOf(text, response, method), id, { method, node: this.name })
    })
  }

  async bytes({ path, verb, headers, body, bytesMax }: BytesRequest, options: RequestOptions = {}): Promise<Uint8Array> {
    return this.#attempts(`Request: ${verb} ${path}`, options, async (signal) => {
      const content: HttpRequest['content'] = () => ({ headers: { ...headers(), ...(body && { 'content-type': 'application/octet-stream' }) }, ...(body && { body: new Uint8Array(body) }) })
      const response = await exchange({ url: `${this.name}${path}`, method: verb, content, bytesMax: (status) => (isOk(status) ? bytesMax : 64 * 1024), signal }, this.#options.fetch)
      if (isOk(response.status)) return response.body
      throw this.#refused(response, `${verb} ${path}`)
    })
  }

  async close(): Promise<void> { return Promise.resolve() }

  /** Where the status tells of trouble that passes, what is no JSON-RPC comes from a proxy before the node, which the request may have reached or not. */
  #frameOf(text: string, { status }: HttpAnswer, method: string): Frame {
    try {
      return decodeFrame(text)
    } catch (error) {
      if (!passes(status)) throw error
      throw clientError('CLIENT_UNREACHABLE', { retryable: true, details: { node: this.name, status }, metaMessages: [`Method: ${method}`, `Node: ${this.name}`] })
    }
  }

  /** Refusals on the byte routes carry the same error object as JSON-RPC, bare or inside its frame. */
  #refused(response: HttpAnswer, method: string): Error {
    const text = new TextDecoder().decode(response.body)
    let value: unknown
    try {
      value = JSON.parse(text)
    } catch {
      value = undefined // Not one of our nodes' answers; the status alone says what there is to say.
    }
    const inner = typeof value === 'object' && value !== null && 'error' in value ? value.error : value
    const error = refusal(inner, { method, node: this.name })
    return error.code === 'CLIENT_REFUSED' ? clientError('CLIENT_REFUSED', { retryable: passes(response.status), details: { status: response.status }, metaMessages: error.metaMessages }) : error
  }

  async #attempts<T>(what: string, { signal, timeoutMs, retries }: RequestOptions, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { retry, random, timeoutMs: ownTimeoutMs } = this.#options
    const policy = retries === undefined ? retry : { ...retry, retries }
    return withRetries(policy, random, signal, () => bounded(work, timeoutMs ?? ownTimeoutMs, signal, { node: this.name, metaMessages: [what, `Node: ${this.name}`] }), this)
  }
}

/** Whether an HTTP status tells of a state that may pass by itself. */
const passes = (status: number): boolean => status === 429 || status >= 500

const isOk = (status: number): boolean => status >= 200 && status < 300
