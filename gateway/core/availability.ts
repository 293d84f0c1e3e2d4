/**
 * Watches what requests depend on, so that in an outage they get 503 with its cause at once.
 *
 * A fault is what the latest check found. It becomes an outage, for which requests are refused, at
 * once, or after `OUTAGE_MS` if it may be brief.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isCustodianLeaving } from '../../custodian-api/succession.ts'
import {
  failedChecks,
  isCutOff,
  OUTAGE_MS,
  watchNetwork,
} from '../../client/portal/network-watch.ts'
import {
  certificateProblem,
  checkStorage,
  judgeStorage,
  type HealthCheck,
} from '../../institution/core/health-checks.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from './context.ts'
import { OwnDeparture } from './own-departure.ts'
import { OwnNode } from './own-node.ts'
import { NETWORK_DOWN, Refusal } from './refusal.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 2_000, retryMs: 2_000 }
/** How long a request, and a health probe, wait for a new check. */
const RECHECK_MS = 500
const PROBE_WAIT_MS = 5_000
const RETRY_AFTER_MS = 5_000

interface Fault {
  readonly text: string
  /** It may be a restart or an election, which requests wait for. */
  readonly mayBeBrief?: boolean
  /** It never ends, and explains any other fault. */
  readonly isFinal?: boolean
}

/** One thing that requests depend on. */
class DependencyWatch {
  fault: Fault | undefined
  /** The fault's text, once requests are refused for it. */
  outage: string | undefined
  /** Refuses each request in progress, if an outage begins. */
  readonly refusers = new Set<(outage: string) => void>()
  readonly #findFault: () => Promise<Fault | undefined>
  #faultSinceMs: number | undefined
  #checking: Promise<void> | undefined

  constructor(find: () => Promise<Fault | undefined>) {
    this.#findFault = find
  }

  /** Checks for a fault. Concurrent calls share one check. */
  check(): Promise<void> {
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined
    })
    return this.#checking
  }

  async #check(): Promise<void> {
    const fault = await this.#findFault()
    this.fault = fault
    if (fault === undefined) this.#faultSinceMs = undefined
    else this.#faultSinceMs ??= performance.now()
    const mayStillPass = fault?.mayBeBrief && performance.now() - this.#faultSinceMs! < OUTAGE_MS
    this.outage = mayStillPass ? undefined : fault?.text
    if (this.outage !== undefined) for (const refuse of this.refusers) refuse(this.outage)
  }
}

const checkAgain = (watches: readonly DependencyWatch[], waitMs: number): Promise<unknown> =>
  Promise.race([Promise.all(watches.map((each) => each.check())), sleep(waitMs, 0, { ref: false })])

export const unavailable = (outage: string): Refusal =>
  new Refusal(503, 'GATEWAY_UNAVAILABLE', outage, { retryAfterMs: RETRY_AFTER_MS })

export class Availability {
  readonly #context: GatewayContext
  readonly #dependenciesOf: Record<'reads' | 'writes', DependencyWatch[]> = {
    reads: [],
    writes: [],
  }

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Whether reads are refused, as the latest check found. */
  get isNetworkDown(): boolean {
    return this.#dependenciesOf.reads.some(({ outage }) => outage !== undefined)
  }

  /** Starts the periodic checks, on a standby too. `folder` is the data folder, if there is one. */
  start(folder: string | undefined): void {
    const context = this.#context
    const { institution, signal, logger } = context
    const readNetworkState = watchNetwork(institution.client.transport, signal)
    const node = new DependencyWatch(() => nodeFault(context))
    const network = new DependencyWatch(async () => {
      const found = await readNetworkState()
      if (found === 'up') return undefined
      if (found === 'down') return { text: NETWORK_DOWN }
      // The network's state is unknown, which is a fault only if the own node has one too.
      if (node.fault === undefined) return undefined
      return { text: `${node.fault.text}, and no other node can be reached` }
    })
    const disk = new DependencyWatch(async () =>
      folder === undefined ? undefined : diskFault('gateway', await checkStorage(folder)),
    )
    this.#dependenciesOf.reads = [network]
    this.#dependenciesOf.writes = [
      network,
      node,
      disk,
      new DependencyWatch(() => custodianFault(context)),
    ]
    const failure = 'availability could not be checked'
    for (const watch of this.#dependenciesOf.writes) {
      let loggedReason: string | undefined
      const checkAndLog = async (): Promise<void> => {
        await watch.check()
        const reason = watch.fault?.text
        if (reason !== undefined && reason !== loggedReason && !signal.aborted)
          logger.warn({ reason }, 'writes are not possible')
        loggedReason = reason
      }
      context.repeat({ schedule: SCHEDULE, failure, pass: checkAndLog })
    }
  }

  /** Throws in an outage. It looks again first, so that work resumes as soon as it can. */
  async require(kind: 'reads' | 'writes'): Promise<void> {
    this.#context.service(OwnDeparture).requireMember()
    const failing = this.#dependenciesOf[kind].filter(({ outage }) => outage !== undefined)
    if (failing.length > 0) await checkAgain(failing, RECHECK_MS)
    // A final fault explains the others, so it is the one that the caller is told of.
    const final = failing.filter(({ fault }) => fault?.isFinal)
    for (const { outage } of [...final, ...failing])
      if (outage !== undefined) throw unavailable(outage)
  }

  /**
   * Runs `work`, and throws as soon as there is an outage. The work is not stopped then, so it must
   * be safe to repeat.
   */
  async during<T>(kind: 'reads' | 'writes', work: () => Promise<T>): Promise<T> {
    await this.require(kind)
    const { promise, reject } = Promise.withResolvers<never>()
    const refuse = (outage: string): void => reject(unavailable(outage))
    for (const { refusers } of this.#dependenciesOf[kind]) refusers.add(refuse)
    try {
      return await Promise.race([work(), promise])
    } finally {
      for (const { refusers } of this.#dependenciesOf[kind]) refusers.delete(refuse)
    }
  }

  /** Checks the network until it is known to be down, but at most twice: an open check may be old. */
  async catchUpWithOutage(): Promise<void> {
    for (let round = 0; round < 2 && !this.isNetworkDown; round++)
      await checkAgain(this.#dependenciesOf.reads, PROBE_WAIT_MS / 2)
  }

  /** Checks everything afresh for a health probe, and reports whether writes are possible. */
  async check(): Promise<HealthCheck> {
    // Only health probes test the custodian's link: that costs a signed read, and only updates need
    // it.
    const link = new DependencyWatch(async () => {
      const { custodian } = this.#context.institution
      const isLinked = await custodian.reachesNode().catch(unlessCustodianDown)
      return isLinked === false ? { text: 'the custodian cannot read from its node' } : undefined
    })
    const watches = [...this.#dependenciesOf.writes, link]
    await checkAgain(watches, PROBE_WAIT_MS)
    const faults = watches.flatMap(({ fault }) => fault?.text ?? [])
    return { name: 'writes', ok: faults.length === 0, text: faults.join('; ') || 'possible' }
  }
}

const diskFault = (whose: string, { ok, text }: HealthCheck): Fault | undefined =>
  ok ? undefined : { text: `the ${whose}'s disk is full (${text})` }

/** Checks the institution's own node, which is the only one that takes its records. */
async function nodeFault(context: GatewayContext): Promise<Fault | undefined> {
  try {
    const failed = await failedChecks(context.service(OwnNode).client!.transport, context.signal)
    if (failed.includes('storage')) return { text: "the node's disk is full" }
    if (failed.includes('progress'))
      return { text: 'the node cannot store or execute blocks', mayBeBrief: true }
    const text = "the institution's node has no leader or no quorum"
    return isCutOff(failed) ? { text, mayBeBrief: true } : undefined
  } catch (error) {
    const text = `the institution's node does not respond (${errorCode(error)})`
    return { text: certificateProblem(error) ?? text, mayBeBrief: true }
  }
}

/** Ignores a custodian that is down. Another check reports it, and writes wait for a standby. */
function unlessCustodianDown(error: unknown): undefined {
  if (!errorCode(error)?.startsWith('CUSTODIAN_')) throw error
}

async function custodianFault({ institution }: GatewayContext): Promise<Fault | undefined> {
  try {
    const freeBytes = await institution.custodian.freeBytes()
    return freeBytes === undefined ? undefined : diskFault('custodian', judgeStorage(freeBytes))
  } catch (error) {
    return isCustodianLeaving(error)
      ? { text: (error as Error).message, isFinal: true }
      : unlessCustodianDown(error)
  }
}
