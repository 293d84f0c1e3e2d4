/**
 * Knows whether the institution may read its own charts although the network is down, and runs
 * read-only work either way.
 *
 * This only chooses the path of a request. The own node judges each read of an outage, and the
 * custodian journals it before it releases a key.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { findOutageReading, getOutageStatus } from '../../client/outage/find.ts'
import { isOutage } from '../../client/transports/outage.ts'
import { ping, pingAll } from '../../client/transports/silence.ts'
import { SteleError } from '../../primitives/error.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { Availability } from './availability.ts'
import type { GatewayContext, OpenOutage } from './context.ts'
import { OwnNode } from './own-node.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 2_000, retryMs: 2_000 }
/** How long a request waits for a new check. */
const CHECK_WAIT_MS = 1_500

/** Asks the own node alone, so that a request does not wait for the silent ones. */
async function isStillOpen({ institution, outage, signal }: GatewayContext): Promise<boolean> {
  try {
    const { reading, sinceMs } = await getOutageStatus(institution.client, { signal })
    return reading === 'open' && sinceMs === outage?.sinceMs
  } catch (error) {
    if (signal.aborted || !(error instanceof SteleError)) throw error
    return false
  }
}

export class OutageReading {
  readonly #context: GatewayContext
  /** The context for the requests of the present outage, while its reading is open. */
  #open: GatewayContext | undefined
  #checking: Promise<void> | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** The outage, if the latest check found that own charts can be read in it. */
  get current(): OpenOutage | undefined {
    return this.#open?.outage
  }

  /** Starts the periodic checks, on a standby too. */
  start(): void {
    const failure = 'the reading of own charts in an outage could not be checked'
    this.#context.repeat({ schedule: SCHEDULE, failure, pass: () => this.#check() })
  }

  /**
   * Runs read-only work as `Availability.during('reads')` does. While reading is open in an outage,
   * `work` gets that outage's context instead of a refusal. It may run twice.
   */
  async during<T>(work: (context: GatewayContext) => Promise<T>): Promise<T> {
    const open = this.#open
    if (open !== undefined && (await isStillOpen(open))) return work(open)
    if (open !== undefined) await this.#checkBriefly()
    const availability = this.#context.service(Availability)
    try {
      return await availability.during('reads', () => work(this.#context))
    } catch (error) {
      if (availability.isNetworkDown || isOutage(error)) await this.#checkBriefly()
      const mayPass = error instanceof SteleError && error.retryable
      if (this.#open === undefined || !mayPass) throw error
      return work(this.#open)
    }
  }

  async #checkBriefly(): Promise<void> {
    await Promise.race([this.#check(), sleep(CHECK_WAIT_MS, 0, { ref: false })])
  }

  /** Brings `current` up to date. Concurrent calls share one check. */
  #check(): Promise<void> {
    this.#checking ??= this.#find()
      .then((outage) => this.#note(outage))
      .finally(() => {
        this.#checking = undefined
      })
    return this.#checking
  }

  async #find(): Promise<OpenOutage | undefined> {
    const { institution, signal } = this.#context
    const own = this.#context.service(OwnNode).client
    if (own === undefined) return undefined
    try {
      const info = (await ping(own.transport)) as RpcResult<'node_info'> | undefined
      if (info?.outage === undefined) return undefined
      const open = await findOutageReading(own, { signal })
      if (open === undefined) return undefined
      // If only the own node is cut off, the gateway gets complete answers through the others.
      // Answers that are merely late say nothing, and so do not end the reading.
      const answers = await pingAll(institution.client.transport)
      return answers.every((each) => each?.outage) ? open : undefined
    } catch (error) {
      // Nothing opens without the own node, and `Availability` reports its faults.
      if (signal.aborted || !(error instanceof SteleError)) throw error
      return undefined
    }
  }

  #note(outage: OpenOutage | undefined): void {
    const { current } = this
    if (outage?.sinceMs === current?.sinceMs && outage?.untilMs === current?.untilMs) return
    const { logger } = this.#context
    this.#open = outage && this.#context.inOutage(outage)
    if (outage === undefined) logger.info({}, 'reading in the outage has ended')
    else
      logger.warn(
        { sinceMs: outage.sinceMs, untilMs: outage.untilMs },
        'only own charts can be read',
      )
  }
}
