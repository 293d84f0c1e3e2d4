/** Asks the institution's own node, for answers that have no proof and so must come from no other. */
import { withTransport, type Client, type SignedOptions } from '../../client/create-client.ts'
import { unlessSilent } from '../../client/transports/silence.ts'
import { shareRows, type RowRounds } from '../../institution/charts/row-rounds.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from './context.ts'

const TIMEOUT_MS = 10_000
/** How long the node is skipped after a failure, so that not every request waits for it. */
const PAUSE_MS = 5_000

export class OwnNode {
  /** In an outage the shared instance is often paused, by the questions that need a quorum. */
  static readonly isPerOutage = true
  readonly #context: GatewayContext
  readonly client: Client | undefined
  /** Reads charts' logs and other ledger rows, with one call for all concurrent requests. */
  readonly rows: RowRounds
  /**
   * Until when the node is skipped: 0 while it answers, and infinite while one call tries it again.
   */
  #pausedUntilMs = 0

  constructor(context: GatewayContext) {
    const { client } = context.institution
    const url = context.rpc.replace(/\/+$/, '')
    const own = client.transport.nodes().find(({ name }) => name === url)
    this.#context = context
    this.client = context.outage ? client : own && withTransport(client, own)
    // Once the gateway is stopping, the shared call gives no answer instead of an error. A write
    // that is under way then reads its chart by itself.
    this.rows = shareRows(client, (call) =>
      this.ask(call).catch((error: unknown) => {
        if (!context.signal.aborted) throw error
        return undefined
      }),
    )
  }

  /**
   * Makes a call to the node. Returns undefined if it is down or too old, and the caller must then
   * fall back on proofs or ledger decisions.
   */
  async ask<T>(call: (node: Client, options: SignedOptions) => Promise<T>): Promise<T | undefined> {
    if (this.client === undefined || performance.now() < this.#pausedUntilMs) return undefined
    const { institution, signal, logger } = this.#context
    // After a pause, one call tries the node, and the others do not wait for its timeout.
    if (this.#pausedUntilMs > 0) this.#pausedUntilMs = Infinity
    let pausedUntilMs = 0
    try {
      const asked = call(this.client, { signal, timeoutMs: TIMEOUT_MS, retries: 1 })
      return await unlessSilent(institution.client.transport, this.client.transport, asked)
    } catch (error) {
      if (signal.aborted || !(error instanceof SteleError)) throw error
      const { code, retryable } = error
      // A final refusal is an answer and no failure, so the caller gets it.
      if (code === 'RELEASE_REFUSED' && !retryable) throw error
      pausedUntilMs = performance.now() + PAUSE_MS
      const level = code === 'RPC_METHOD_UNKNOWN' ? 'debug' : 'warn'
      logger[level]({ code }, "the institution's node did not answer, so reads use no cache")
      return undefined
    } finally {
      this.#pausedUntilMs = pausedUntilMs
    }
  }
}
