/**
 * Watches the ledger for charts that pass from one member to another.
 *
 * When a member leaves the network, the custody of its charts passes to a successor. If this member
 * has left, its custodian refuses requests about patients. If it is the successor, it refuses
 * requests about an inherited chart until `inheritance.ts` has restored that chart's keys.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../client/create-client.ts'
import { catchUp } from '../../client/proven-rows.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { successors } from '../../contracts/charts/tables.ts'
import { custodyPassed } from '../../custodian-api/succession.ts'
import { ROWS as REQUEST_POLICIES, type DoorRequest } from '../../custodian-api/wire.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import type { Logger } from '../../primitives/ports.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { NO_CUSTODY_CHANGE, readCustody, type Custody, type Succession } from '../backup/custody.ts'
import type { Inheritance } from './inheritance.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 2_000, retryMs: 500 } as const
const CALL_MS = 10_000

interface WatchServices {
  readonly client: Client
  /** Restores the inherited charts whose keys the nodes release automatically. */
  readonly inheritance: Inheritance
  /** Tells the operator about the inherited charts whose keys need a manual recovery. */
  readonly manual: { follow(successions: readonly Succession[]): Promise<void> }
  readonly changes: Changes
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * Whether the request is a step in enrolling a patient. There are two such steps: storing an
 * enrolment together with a tag key, and asking for a person's tombstones, which show whether she
 * had an account before. An importer asks for those just before it enrols her.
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
  /** Undefined until the ledger has been read once. */
  #custody: Custody | undefined
  /** The read that has not begun yet. All callers of `refresh` share it until then. */
  #nextRead: Promise<void> | undefined

  constructor({ member }: { readonly member: number }, services: WatchServices) {
    this.#member = member
    this.#services = services
    const failure = "the ledger's successions could not be read"
    const pass = (): Promise<void> => this.refresh()
    this.background = [{ schedule: SCHEDULE, failure, pass, changes: services.changes }]
  }

  /** Custody as it was last read. Before the first read, it shows no change. */
  get current(): Custody {
    return this.#custody ?? NO_CUSTODY_CHANGE
  }

  /** Resolves once the ledger has been read. */
  get firstRead(): Promise<void> {
    return this.#firstRead.promise
  }

  /** Waits for the first read of the ledger. Throws `CUSTODIAN_CATCHING_UP` after `waitMs`. */
  async requireFirstRead(waitMs: number): Promise<void> {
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

  /**
   * Wraps a task so that it does nothing once this member's charts have passed to a successor. The
   * ledger would refuse its work.
   */
  skipAfterHandover(task: Task): Task {
    const isKeeping = (): boolean => this.current.passedTo === undefined
    return { ...task, pass: async () => (isKeeping() ? task.pass() : undefined) }
  }

  /**
   * Throws unless custody allows the request. `account` is the account that the request is about,
   * or undefined if it names none.
   *
   * The code is `CUSTODIAN_LEAVING` if this member is giving up its charts or has done so, and
   * `CUSTODIAN_CATCHING_UP` if the request must wait until inherited charts are restored.
   */
  async admit(request: DoorRequest, account: Uint8Array | undefined): Promise<void> {
    const { inheritance } = this.#services
    const isNewPatient = isAboutNewPatient(request)
    // A member has a `role`, as the one that leaves or as its successor, only while a departure is
    // planned. Custody may then pass in any block. The ledger would refuse a later write, but not
    // a later enrolment, so custody is read again before an enrolment.
    const isDeparturePlanned = this.current.role !== undefined
    // `keepKeys` stores the keys of a record in the old format 1, which no successor can restore.
    // A writer also turns to that format when the node says that this member keeps no such chart,
    // as it does from the block in which custody passes. So custody is read again for it too.
    const isFormatOne = request.kind === 'keepKeys'
    if ((isNewPatient || isFormatOne) && isDeparturePlanned) await this.refresh()
    if (isNewPatient || isFormatOne || account !== undefined) this.requireKeeping()
    if (isFormatOne && this.current.role === 'leaving') {
      const message =
        'this member is leaving, and a format 1 record would not reach its successor; store it without --format 1'
      throw new SteleError({ code: 'CUSTODIAN_LEAVING', message })
    }
    // Nobody is enrolled until all inherited patients can be found, or one could get two accounts.
    if (isNewPatient) inheritance.requireIdentities()
    if (request.kind === 'shareLabels')
      for (const each of request.value.accounts) inheritance.requireRestored(each)
    if (account === undefined) return
    // A request waits until its chart is restored, with one exception. If the restore found damage,
    // the commands that list and accept the loss must still be able to ask about the chart. So the
    // requests that are served even for an erased account pass, apart from `update`, which writes.
    const isServedDespiteDamage =
      REQUEST_POLICIES[request.kind].servesErased === true && request.kind !== 'update'
    if (isServedDespiteDamage && inheritance.isDamaged(account)) return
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
      await this.#applyCustody(await this.#readProvenCustody())
    }
    this.#nextRead ??= Promise.resolve().then(() => this.#lock.run('', read))
    return this.#nextRead
  }

  /** Hands each unfinished succession to the service that follows it, and then sets `current`. */
  async #applyCustody(custody: Custody): Promise<void> {
    const { inheritance, manual: manualRecoveries, logger } = this.#services
    await inheritance.follow(custody.successions.filter(({ state }) => state === 'open'))
    await manualRecoveries.follow(custody.successions.filter(({ state }) => state === 'manual'))
    if (custody.passedTo !== undefined && this.current.passedTo === undefined)
      logger.warn({ successor: custody.passedTo }, 'the charts have passed to the successor')
    this.#custody = custody
    this.#firstRead.resolve()
  }

  async #isChainEmpty(call: RequestOptions): Promise<boolean> {
    const { client } = this.#services
    await catchUp(client, call)
    return (await client.call('chain_head', {}, call)).committed.height === 0
  }

  /** Reads custody with proofs. If the node cannot answer for it yet, the last result stands. */
  async #readProvenCustody(): Promise<Custody> {
    const { client, signal } = this.#services
    // The node may lag if custody has been read before, and this member has no role in a planned
    // departure. A `rising` read then only ensures that no row is older than one fetched before it.
    // After a start, or during a departure, a `linearizable` read waits for every committed block.
    const mayNodeLag = this.#custody !== undefined && this.#custody.role === undefined
    const call = { timeoutMs: CALL_MS, retries: 0, signal }
    const state = remoteState(client, mayNodeLag ? 'rising' : 'linearizable', call)
    const keysToPrefetch = client.chain.members.voters.map(({ member }) => successors.keyOf(member))
    try {
      return await state.read((reader) => readCustody(reader, this.#member), keysToPrefetch)
    } catch (error) {
      // Nothing can be proven before the first block, and custody cannot have changed by then.
      if (errorCode(error) === 'RPC_UNAVAILABLE' && (await this.#isChainEmpty(call)))
        return NO_CUSTODY_CHANGE
      // The last result stands if the node declines to prove the rows (`RPC_NOT_FOUND`), or if the
      // network has not been upgraded to charts yet. Any other error is thrown.
      if (errorCode(error) !== 'RPC_NOT_FOUND') rethrowUnlessBeforeUpgrade(error)
      return this.current
    }
  }
}
