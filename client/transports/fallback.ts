import { errorCode, type SteleError } from '../../primitives/error.ts'
import type { Random } from '../../primitives/ports.ts'
import { clientError, isRetryable } from '../errors.ts'
import { webRandom } from '../platform.ts'
import { DEFAULT_RETRY, withRetries, type RetryPolicy } from './attempts.ts'
import { requireNetwork } from './outage.ts'
import { isReady, watchStaleness } from './readiness.ts'
import { renewed } from './renewal.ts'
import { ping, SILENCE_MS, unlessSilent } from './silence.ts'
import type { BytesRequest, ParamsSource, RequestOptions, Subscription, SubscriptionHandlers, Transport } from './transport.ts'

/**
 * Several nodes as one: a request goes to the node that answered last, and to the next ones in turn when it fails in a way another node may not (no answer, no
 * leader, too busy). When all fail so, another round follows after a pause: an election takes a second or two, and the default policy outlasts it. A refusal for a
 * reason of the request itself is final: asking around would only hide it. A silent node is passed over without waiting for its timeout, and requests return to the first node once it is ready again.
 */
export function fallback(transports: readonly Transport[], options: { readonly retry?: RetryPolicy; readonly random?: Pick<Random, 'jitter'> } = {}): Transport {
  if (transports.length === 0) throw new TypeError('fallback needs at least one transport')
  return new FallbackTransport(transports, options.retry ?? DEFAULT_RETRY, options.random ?? webRandom)
}

/** How often the first node is checked while another one serves. */
const RETURN_MS = 5_000

const canPush = ({ subscribe }: Transport): boolean => subscribe !== undefined

class FallbackTransport implements Transport {
  readonly name: string
  readonly subscribe?: NonNullable<Transport['subscribe']>
  readonly #transports: readonly Transport[]
  readonly #retry: RetryPolicy
  readonly #random: Pick<Random, 'jitter'>
  #preferred = 0
  #checkedMs = 0
  #closed = new AbortController()

  constructor(transports: readonly Transport[], retry: RetryPolicy, random: Pick<Random, 'jitter'>) {
    this.#transports = transports
    this.#retry = retry
    this.#random = random
    this.name = transports.map(({ name }) => name).join(', ')
    if (transports.some(canPush)) this.subscribe = (params, handlers, options) => this.#subscribe(params, handlers, options)
  }

  nodes(): readonly Transport[] { return this.#inOrder().flatMap((transport) => transport.nodes()) }

  request(method: string, params: ParamsSource, options: RequestOptions = {}): Promise<unknown> {
    return this.#rounds(options, (transport) => transport.request(method, params, { ...options, retries: 0 }))
  }

  bytes(request: BytesRequest, options: RequestOptions = {}): Promise<Uint8Array> {
    return this.#rounds(options, (transport) => transport.bytes(request, { ...options, retries: 0 }))
  }

  async close(): Promise<void> {
    this.#closed.abort()
    this.#closed = new AbortController()
    await Promise.all(this.#transports.map((transport) => transport.close()))
  }

  #rounds<T>({ signal, retries, timeoutMs = Infinity }: RequestOptions, ask: (transport: Transport) => Promise<T>): Promise<T> {
    const policy = retries === undefined ? this.#retry : { ...this.#retry, retries }
    this.#checkFirst()
    return withRetries(policy, this.#random, signal, () => this.#round(ask, signal, timeoutMs > SILENCE_MS), this)
  }

  /** In the background, so that no request waits for a node that is still down. */
  #checkFirst(): void {
    if (this.#preferred === 0 || Math.abs(Date.now() - this.#checkedMs) < RETURN_MS) return
    this.#checkedMs = Date.now()
    ping(this.#transports[0]!).then((info) => {
      if (isReady(info)) this.#preferred = 0
    }).catch(() => undefined) // It is not back yet.
  }

  /** Each node gets one attempt. The last failure is thrown, unless a certificate was at fault, or a node had no leader. */
  async #round<T>(ask: (transport: Transport) => Promise<T>, signal: AbortSignal | undefined, isWatched: boolean, transports = this.#inOrder()): Promise<T> {
    let failure: SteleError | undefined
    // A node that only seemed silent, as behind a slow link, may still answer first.
    let onAnswer: (answer: T) => void
    for (const transport of transports) {
      try {
        return await new Promise<T>((resolve, reject) => {
          onAnswer = resolve
          const asked = ask(transport).then((answer) => {
            if (failure) [this.#preferred, this.#checkedMs] = [this.#transports.indexOf(transport), Date.now()]
            onAnswer(answer)
          })
          void (isWatched ? unlessSilent(this, transport, asked) : asked).catch(reject)
        })
      } catch (error) {
        if (signal?.aborted === true || !isRetryable(error)) throw error
        // This node has found an outage, so the others are asked about that before each is waited for in turn.
        if (errorCode(error) === 'NO_QUORUM') await requireNetwork(this, 'finality')
        if (!failure?.details['certificate'] && failure?.code !== 'NO_LEADER') failure = error as SteleError
      }
    }
    throw failure
  }

  /** The nodes do not renew it themselves. A loss is followed by a round that begins with the next one, since the node may be gone for good; a cursor means the same on all of them. */
  #subscribe(params: (after: string | undefined) => object, handlers: SubscriptionHandlers, options: RequestOptions = {}): Promise<Subscription> {
    const { signal, retries = Infinity } = options
    const signals = [this.#closed.signal, ...(signal ? [signal] : [])]
    const begin = (after: string | undefined, { onEvent, onError, onStale }: SubscriptionHandlers): Promise<Subscription> => this.#round(async (transport) => {
      const stop = new AbortController()
      const ended = AbortSignal.any([stop.signal, ...signals])
      const onLoss = (loss: unknown): void => {
        if (stop.signal.aborted) return
        if (this.#transports[this.#preferred] === transport) this.#preferred = (this.#preferred + 1) % this.#transports.length
        void close()
        onError(loss)
      }
      // Moving counts as a loss, which would end a subscription that may not be renewed.
      const others = retries === 0 ? [] : this.#transports.filter((other) => other !== transport && canPush(other))
      const onStaleness = watchStaleness(others, ended, onStale, (ready) => {
        this.#preferred = this.#transports.indexOf(ready)
        onLoss(clientError('CLIENT_UNREACHABLE', { retryable: true, details: { node: transport.name } }))
      })
      const opening = transport.subscribe!((own) => params(own ?? after), { onEvent: (event) => stop.signal.aborted || onEvent(event), onError: onLoss, onStale: onStaleness }, { ...options, retries: 0 })
      const close = (): Promise<void> => {
        stop.abort()
        return opening.then((opened) => opened.close(), () => undefined) // A failed opening is thrown below.
      }
      await unlessSilent(this, transport, opening).catch((error: unknown) => {
        void close()
        throw error
      })
      // A frozen node keeps the connection open, and sends nothing.
      if (!ended.aborted) unlessSilent(this, transport, new Promise((resolve) => ended.addEventListener('abort', resolve))).catch(onLoss)
      return { close }
    }, signal, false, this.#inOrder().filter(canPush))
    return renewed(begin, handlers, { retry: { ...this.#retry, retries }, random: this.#random, signals })
  }

  #inOrder(): readonly Transport[] {
    return [...this.#transports.slice(this.#preferred), ...this.#transports.slice(0, this.#preferred)]
  }
}
