/**
 * Passes the patients' data to the successor when this member leaves by a plan (ADR 0201).
 *
 * It follows the plan on the ledger, and reports its progress to the custodian. The custodian says
 * when the gateway's turn has come, and confirms the departure only after the report `done`. Until
 * custody passes, it sends everything again whenever the successor may have lost it.
 */
import { failureOf } from '../../../client/failed-call.ts'
import { successors } from '../../../contracts/charts/tables.ts'
import { planTable } from '../../../contracts/membership/plan-tables.ts'
import { proposals } from '../../../contracts/membership/tables.ts'
import type { HandoverProgress } from '../../../custodian-api/messages/handover-report.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { HandoverFreeze } from '../../core/handover-freeze.ts'
import { Arrivals } from '../parcels/arrivals.ts'
import { SuccessorFault, Transfer, type Departure } from './transfer.ts'

const PAUSE_MS = 2_000
/** While no departure is planned, the ledger is read only this often. */
const IDLE_MS = 5_000
/** A failed transfer, or the check of a finished one, is repeated only after this long. */
const RETRY_MS = 5_000

interface Standing {
  readonly departure: Departure | undefined
  /** The member that has custody of this member's charts, if another has. */
  readonly passedTo: number | undefined
  /** Whether the departure for which the gateway is frozen was cancelled. */
  readonly isCancelled: boolean
}

export class Leaving {
  readonly #context: GatewayContext
  readonly #freeze: HandoverFreeze
  #transfer: Transfer | undefined
  #state: HandoverProgress['state'] = 'waiting'
  #isRunning = false
  #nextReadMs = 0
  #nextRunMs = 0

  constructor(context: GatewayContext) {
    this.#context = context
    this.#freeze = context.service(HandoverFreeze)
  }

  /** Undefined unless this member's departure is planned, with a successor. */
  get progress(): HandoverProgress | undefined {
    return this.#transfer && { state: this.#state, percent: this.#transfer.percent }
  }

  async start(): Promise<void> {
    await this.#freeze.load()
    this.#context.every('following the own departure', PAUSE_MS, () => this.follow())
  }

  /** Brings the freeze in line with the ledger, reports, and starts the transfer if it is due. */
  async follow(): Promise<void> {
    if (this.#transfer === undefined && performance.now() < this.#nextReadMs) return
    this.#nextReadMs = performance.now() + IDLE_MS
    const standing = await this.#readStanding()
    if (standing === undefined) return
    const { departure, passedTo, isCancelled } = standing
    await this.#withFreeze(async () => {
      const { current } = this.#freeze
      if (passedTo !== undefined && !current?.hasPassed) {
        const begun = { proposal: '', isComplete: false, ...current }
        await this.#freeze.set({ ...begun, successor: passedTo, hasPassed: true })
      } else if (isCancelled && passedTo === undefined && !this.#isRunning)
        await this.#freeze.lift()
    })
    if (!this.#isRunning && departure?.proposal !== this.#transfer?.departure.proposal) {
      this.#transfer = departure && new Transfer(this.#context, departure)
      const { proposal, isComplete } = this.#freeze.current ?? {}
      this.#state = isComplete && proposal === departure?.proposal ? 'done' : 'waiting'
    }
    const transfer = this.#transfer
    if (transfer === undefined) return
    // If the members have accepted this one's risk, custody passes first, and the data may follow.
    const isDue = passedTo !== undefined || (await this.#report(transfer))
    const mayRun = !this.#isRunning && performance.now() >= this.#nextRunMs
    const hasWork = this.#state === 'done' ? passedTo === undefined : isDue
    if (!hasWork || !mayRun) return
    this.#isRunning = true
    this.#context.spawn('passing data to the successor', () =>
      this.#run(transfer).finally(() => {
        this.#isRunning = false
        this.#nextRunMs = performance.now() + RETRY_MS
      }),
    )
  }

  /** Tells the custodian the progress, and returns whether the gateway's turn has come. */
  #report({ departure, percent }: Transfer): Promise<boolean> {
    const report = { proposal: fromHex(departure.proposal), state: this.#state, percent }
    return this.#context.institution.custodian.reportHandover(report)
  }

  /** Makes one attempt. It logs a fault when the state changes, as attempts may fail for days. */
  async #run(transfer: Transfer): Promise<void> {
    const { logger, signal } = this.#context
    const stateBefore = this.#state
    const freeze = (isComplete: boolean): Promise<void> =>
      this.#withFreeze(() => {
        const hasPassed = this.#freeze.current?.hasPassed ?? false
        return this.#freeze.set({ ...transfer.departure, isComplete, hasPassed })
      })
    // What came from an earlier leaver must be in the stores, or it would not pass on.
    if (await this.#context.service(Arrivals).hasUnadopted()) return
    try {
      if (stateBefore === 'done') {
        if (await transfer.isStillHeld()) return
        this.#state = 'passing'
      }
      await transfer.run(async () => {
        await freeze(false)
        this.#state = 'passing'
      })
      await freeze(true)
    } catch (error) {
      signal.throwIfAborted()
      const isSuccessors = error instanceof SuccessorFault
      this.#state = isSuccessors ? error.state : 'failed'
      if (this.#state === stateBefore) return
      const fields = { state: this.#state, ...failureOf(isSuccessors ? error.cause : error) }
      return logger.warn(fields, "the patients' data has not passed to the successor")
    }
    this.#state = 'done'
    logger.info(transfer.departure, "the patients' data has passed to the successor")
    await this.#report(transfer)
  }

  #withFreeze(change: () => Promise<void>): Promise<void> {
    return this.#context.locks.run('handover freeze', change)
  }

  /**
   * Returns undefined while the network has no block. A lagging node can show no cancellation that
   * has not happened, so any final state will do.
   */
  async #readStanding(): Promise<Standing | undefined> {
    const { institution, signal } = this.#context
    const { client, member } = institution
    const frozenFor = this.#freeze.current?.proposal
    try {
      return await remoteState(client, 'final', { signal, retries: 0 }).read((reader) => {
        const plan = reader.get(planTable)
        const successor = plan?.member === member ? plan.successor : null
        return {
          departure:
            plan && successor !== null ? { proposal: toHex(plan.proposal), successor } : undefined,
          passedTo: reader.get(successors, member),
          isCancelled:
            !!frozenFor && reader.get(proposals, fromHex(frozenFor))?.state === 'withdrawn',
        }
      })
    } catch (error) {
      if (errorCode(error) === 'RPC_NOT_FOUND') return undefined
      const { committed } = await client.call('chain_head', {}, { signal, retries: 0 })
      if (committed.height === 0) return undefined
      throw error
    }
  }
}
