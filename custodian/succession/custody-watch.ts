/**
 * Follows the changes of custody that concern this member, and refuses the requests that they
 * forbid.
 *
 * Custody is the keeping of a member's charts. When a member leaves, custody passes to its
 * successor, and a succession is the time in which that restores the inherited charts
 * (`inheritance.ts`).
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../client/create-client.ts'
import { catchUp } from '../../client/proven-rows.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { successors } from '../../contracts/charts/tables.ts'
import { custodyPassed } from '../../custodian-api/succession.ts'
import { ROWS, type DoorRequest } from '../../custodian-api/wire.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import type { Logger } from '../../primitives/ports.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { NO_CHANGE, readCustody, type Custody, type Succession } from '../backup/custody.ts'
import type { Inheritance } from './inheritance.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 2_000, retryMs: 500 } as const
const CALL_MS = 10_000

interface WatchServices {
  readonly client: Client
  readonly inheritance: Inheritance
  readonly manual: { follow(successions: readonly Succession[]): Promise<void> }
  readonly changes: Changes
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * Whether the request is part of an enrolment. An importer asks for a person's tombstones when it
 * has found no account, just before it enrols her.
 */
function isAboutNewPatient({ kind, value }: DoorRequest): boolean {
  if (kind === 'keepEnrolment') return value.tagKey !== null
  return kind === 'tombstones' && value.kind === 'person'
}

export class CustodyWatch {
  readonly background: readonly Task[]
  readonly #member: number
  readonly #services: WatchServices
  readonly #lock = new KeyedLock()
  readonly #firstRead = Promise.withResolvers<void>()
  #custody: Custody | undefined
  /** The read that has not begun yet. All who ask meanwhile share it. */
  #nextRead: Promise<void> | undefined

  constructor({ member }: { readonly member: number }, services: WatchServices) {
    this.#member = member
    this.#services = services
    const failure = "the ledger's successions could not be read"
    const pass = (): Promise<void> => this.refresh()
    this.background = [{ schedule: SCHEDULE, failure, pass, changes: services.changes }]
  }

  get current(): Custody {
    return this.#custody ?? NO_CHANGE
  }

  /** Resolves once the ledger has been read. */
  get firstRead(): Promise<void> {
    return this.#firstRead.promise
  }

  /** As `firstRead`, but throws `CUSTODIAN_CATCHING_UP` after `waitMs`. */
  async known(waitMs: number): Promise<void> {
    if (this.#custody !== undefined) return
    await Promise.race([this.#firstRead.promise, sleep(waitMs, undefined, { ref: false })])
    if (this.#custody !== undefined) return
    const message = 'the custodian has not read the ledger yet; is its node running?'
    throw new SteleError({ code: 'CUSTODIAN_CATCHING_UP', message, retryable: true })
  }

  /** Whether this is the own account of an institution whose charts this member has inherited. */
  isPredecessor(account: Uint8Array): boolean {
    const { chain } = this.#services.client
    return this.current.successions
      .flatMap(({ enrollers }) => enrollers)
      .some((member) => equalBytes(account, genesisAccountId(chain.id, member)))
  }

  /** Makes a task rest once this member keeps no charts, because the ledger would refuse its work. */
  whileKeeping(task: Task): Task {
    const isKeeping = (): boolean => this.current.passedTo === undefined
    return { ...task, pass: async () => (isKeeping() ? task.pass() : undefined) }
  }

  /**
   * Checks that custody allows a request. Throws `CUSTODIAN_LEAVING`, or `CUSTODIAN_CATCHING_UP` if
   * the request must wait for a succession.
   */
  async admit(request: DoorRequest, account: Uint8Array | undefined): Promise<void> {
    const { inheritance } = this.#services
    const isNewPatient = isAboutNewPatient(request)
    // During a planned departure, custody may pass in any block. The ledger then refuses a write,
    // but not an enrolment, so custody is read again first.
    const isDeparturePlanned = this.current.role !== undefined
    if (isNewPatient && isDeparturePlanned) await this.refresh()
    if (isNewPatient || account !== undefined) this.requireKeeping()
    if (request.kind === 'keepKeys' && this.current.role === 'leaving') {
      const message =
        'this member is leaving, and a format 1 record would not reach its successor; store it without --format 1'
      throw new SteleError({ code: 'CUSTODIAN_LEAVING', message })
    }
    if (isNewPatient) inheritance.requireIdentities()
    if (request.kind === 'shareLabels')
      for (const each of request.value.accounts) inheritance.requireRestored(each)
    if (account === undefined) return
    // The commands that list and accept a loss must be able to ask about the chart that has it.
    const isOnlyAsking = ROWS[request.kind].servesErased === true && request.kind !== 'update'
    if (isOnlyAsking && inheritance.isDamaged(account)) return
    inheritance.requireRestored(account)
  }

  /** Throws `CUSTODIAN_LEAVING` if this member's charts have passed to a successor. */
  requireKeeping(): void {
    const { passedTo } = this.current
    if (passedTo !== undefined) throw custodyPassed(passedTo)
  }

  /**
   * Reads custody from the ledger. Afterwards, `current` is at least as new as the node's state at
   * this call.
   */
  refresh(): Promise<void> {
    const read = async (): Promise<void> => {
      this.#nextRead = undefined
      await this.#applyCustody(await this.#read())
    }
    this.#nextRead ??= Promise.resolve().then(() => this.#lock.run('', read))
    return this.#nextRead
  }

  async #applyCustody(custody: Custody): Promise<void> {
    const { inheritance, manual: manualSuccession, logger } = this.#services
    await inheritance.follow(custody.successions.filter(({ state }) => state === 'open'))
    await manualSuccession.follow(custody.successions.filter(({ state }) => state === 'manual'))
    if (custody.passedTo !== undefined && this.current.passedTo === undefined)
      logger.warn({ successor: custody.passedTo }, 'the charts have passed to the successor')
    this.#custody = custody
    this.#firstRead.resolve()
  }

  async #hasNoBlock(call: RequestOptions): Promise<boolean> {
    const { client } = this.#services
    await catchUp(client, call)
    return (await client.call('chain_head', {}, call)).committed.height === 0
  }

  /** Reads custody with proofs. If the node cannot answer for it yet, the last result stands. */
  async #read(): Promise<Custody> {
    const { client, signal } = this.#services
    // After a start the node may be far behind, and during a departure custody may pass at any
    // time. In both cases the read is linearizable.
    const isQuiet = this.#custody !== undefined && this.#custody.role === undefined
    const call = { timeoutMs: CALL_MS, retries: 0, signal }
    const state = remoteState(client, isQuiet ? 'rising' : 'linearizable', call)
    const keysToPrefetch = client.chain.members.voters.map(({ member }) => successors.keyOf(member))
    try {
      return await state.read((reader) => readCustody(reader, this.#member), keysToPrefetch)
    } catch (error) {
      // A network without a block, or without charts, has nothing to prove.
      if (errorCode(error) === 'RPC_UNAVAILABLE' && (await this.#hasNoBlock(call))) return NO_CHANGE
      if (errorCode(error) !== 'RPC_NOT_FOUND') rethrowUnlessBeforeUpgrade(error)
      return this.current
    }
  }
}
