/**
 * The link to the active gateway: HTTP over TLS with a pre-shared key. The active gateway answers
 * `100 Continue` before it starts on a request, so until then the request can go to its successor.
 *
 * A term is one unbroken time in which a gateway is the active one. Each request names the term for
 * which it is meant.
 */
import type { IncomingMessage, OutgoingHttpHeaders, RequestListener } from 'node:http'
import { Agent, createServer, request, type Server } from 'node:https'
import type { Readable } from 'node:stream'
import { errorCode } from '../../primitives/error.ts'
import { sleep } from '../../primitives/async/retry.ts'
import { HANDSHAKE_MS_MAX } from '../core/listener.ts'
import { Refusal } from '../core/refusal.ts'
import type { Holder, Lease } from '../database/lease.ts'

/** The link stays on TLS 1.2, because 1.3 would also accept a certificate in place of the key. */
const TLS = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', maxVersion: 'TLSv1.2' } as const
const WAIT_MS_MAX = 10_000
/** Room for the link's own headers beside the largest that a listener takes. */
const maxHeaderSize = 32 * 1024

/**
 * `mllp-as` carries the frames of another client than `mllp.client`. Release 0.3.0 refuses that
 * service, whereas it would ignore a header and store them with the rights of `mllp.client`.
 */
export type Service = 'portal' | 'fhir' | 'mllp' | 'mllp-as' | 'health'

export interface Relayed {
  readonly method?: string
  readonly path?: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: Readable
  /** Aborts when the caller has gone. */
  readonly signal?: AbortSignal
  readonly waitMs?: number
}

/**
 * Creates the receiving end. `find` rejects unless this gateway offers the service in that term.
 */
export function createRelayServer(
  psk: Uint8Array,
  find: (term: string, service: Service) => Promise<RequestListener>,
): Server {
  // The listener that took the request limits its time, so this server does not.
  const limits = { handshakeTimeout: HANDSHAKE_MS_MAX, requestTimeout: 0, maxHeaderSize }
  const server = createServer({ ...TLS, ...limits, keepAlive: true, pskCallback: () => psk })
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  return server.on('checkContinue', (asked, response) => {
    const [term, service] = String(asked.headers['stele-relay']).split(' ')
    find(term!, service as Service).then(
      (handle) => {
        if (asked.socket.writable) response.writeContinue(() => handle(asked, response))
      },
      () => asked.socket.destroy(),
    )
  })
}

const inBrackets = (cause?: string): string => (cause === undefined ? '' : ` (${cause})`)

export const interrupted = (cause?: string): Refusal =>
  new Refusal(
    503,
    'GATEWAY_INTERRUPTED',
    `the active gateway failed during this request, which may or may not have taken effect${inBrackets(cause)}`,
  )

export class Relay {
  readonly #lease: Pick<Lease, 'view' | 'watchers'>
  readonly #agent: Agent

  constructor(psk: Uint8Array, lease: Pick<Lease, 'view' | 'watchers'>) {
    this.#lease = lease
    const pskCallback = () => ({ psk, identity: 'gateway' })
    const reuse = { keepAlive: true, timeout: 4_000, maxCachedSessions: 0 }
    this.#agent = new Agent({ ...TLS, ...reuse, pskCallback, checkServerIdentity: () => undefined })
  }

  /**
   * Sends a request to the active gateway, and waits through a takeover. Throws a 503 `Refusal`.
   */
  async send(service: Service, relayed: Relayed): Promise<IncomingMessage> {
    const { waitMs = WAIT_MS_MAX } = relayed
    const untilMs = performance.now() + waitMs
    let reason: string | undefined
    for (; performance.now() < untilMs && !relayed.signal?.aborted; await sleep(50)) {
      const { holder, failure, publicCause } = this.#lease.view
      if (failure !== undefined) {
        const message = `the database is not available${inBrackets(publicCause)}; try again`
        throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
      }
      try {
        if (holder) return await this.#attempt(holder, service, relayed, untilMs)
      } catch (error) {
        if (error instanceof Refusal) throw error
        reason = errorCode(error)
      }
    }
    const message = `no active gateway answers (${reason ?? 'timeout'}); try again`
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
  }

  close(): void {
    this.#agent.destroy()
  }

  /**
   * Sends the request once. A failure before `100 Continue` rejects with the plain error, and
   * `send` tries again. A later one rejects with a `Refusal`, since the request may have taken
   * effect.
   */
  #attempt({ term, host, port }: Holder, service: Service, relayed: Relayed, untilMs: number) {
    const { method, path, body, signal } = relayed
    const headers = {
      ...relayed.headers,
      'stele-relay': `${term} ${service}`,
      expect: '100-continue',
    }
    const target = { host, port, servername: '', agent: this.#agent, maxHeaderSize }
    const call = request({ ...target, method, path, headers, signal })
    const cancel = (): void => void call.destroy(new Error('no answer'))
    const timer = setTimeout(cancel, Math.max(1, untilMs - performance.now()))
    this.#lease.watchers.add(cancel)
    return new Promise<IncomingMessage>((resolve, reject) => {
      let mayHaveBegun = false
      call.on('continue', () => {
        mayHaveBegun = true
        clearTimeout(timer)
        if (body) body.pipe(call)
        else call.end()
      })
      call.on('response', (response) => {
        // A refusal can come before the end of the body, so we then stop sending it.
        response.once('end', () => {
          if (!call.writableEnded) call.destroy()
        })
        resolve(response)
      })
      call.on('error', (error) =>
        reject(mayHaveBegun ? interrupted(this.#lease.view.publicCause) : error),
      )
      call.on('close', () => {
        clearTimeout(timer)
        this.#lease.watchers.delete(cancel)
        if (mayHaveBegun) body?.unpipe(call).resume()
      })
    })
  }
}
