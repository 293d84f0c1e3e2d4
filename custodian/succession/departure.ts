/** Keeps a leaving member from confirming its departure while something would be lost with it. */
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { RpcPlannedChange } from '../../primitives/rpc-types.ts'
import type { Backups } from '../backup/backups.ts'
import { listFormatOneRecords } from '../backup/restore-custodian.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import type { Tombstones } from '../tombstones/tombstones.ts'
import type { CustodyWatch } from './custody-watch.ts'
import { countHeldMessages } from './leftovers.ts'
import { hasQueuedMessages } from './queued-messages.ts'

const ACCOUNTS_AT_ONCE = 128

const OBSTACLES = {
  backups:
    "tag keys or patient files are not backed up yet; the custodian's log names any that fail",
  formatOne:
    'format 1 records would be lost; run `stele record repack --all`, and withdraw those that it leaves',
  queued: 'messages are still queued, or may be; start the gateway, and see `stele feed status`',
  held: 'held messages would not reach the successor; apply or discard them in the portal',
} as const

interface DepartureParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly backups: Pick<Backups, 'storeNow'>
  readonly tombstones: Pick<Tombstones, 'prepareHandover'>
  readonly custody: Pick<CustodyWatch, 'refresh'>
  readonly signal: AbortSignal
}

export class Departure {
  readonly #member: number
  readonly #parts: DepartureParts
  /** The proposal of the departure that is being checked. */
  #proposal: string | undefined
  #checksBeganMs = 0
  /** The accounts that may still have format 1 records. */
  #unchecked: Uint8Array[] = []

  constructor({ member }: { readonly member: number }, parts: DepartureParts) {
    this.#member = member
    this.#parts = parts
  }

  /**
   * Stores what a successor will need, and returns what the departure must still wait for, if
   * anything.
   */
  async findObstacle(plan: RpcPlannedChange): Promise<string | undefined> {
    const { client, backups, tombstones, signal } = this.#parts
    // A plan with an incoming member is a replacement, and no departure.
    const isLeaving = plan.member === this.#member && plan.incoming === null
    if (!isLeaving || plan.stage !== 'dealing') return undefined
    if (plan.proposal !== this.#proposal) await this.#begin(plan.proposal)
    await tombstones.prepareHandover()
    if (await this.#hasFormatOne()) return OBSTACLES.formatOne
    // The queue comes first, because a queued message may become a held one.
    if (await hasQueuedMessages(client, signal)) return OBSTACLES.queued
    const { chart } = await followChartLog(client, client.signer().id, { signal })
    if (countHeldMessages(chart) > 0) return OBSTACLES.held
    return (await backups.storeNow(this.#checksBeganMs)) ? undefined : OBSTACLES.backups
  }

  /** Starts the checks for a new proposal: every account must be looked at again. */
  async #begin(proposal: string): Promise<void> {
    const { custody, keys } = this.#parts
    // From here on the custodian takes no format 1 record, so one look at each account is enough.
    await custody.refresh()
    this.#unchecked = []
    for await (const subject of keys.subjects()) this.#unchecked.push(subject)
    this.#checksBeganMs = performance.now()
    this.#proposal = proposal
  }

  /**
   * Whether a format 1 record still has to be repacked. A record whose keys are already lost cannot
   * be repacked, and does not count.
   */
  async #hasFormatOne(): Promise<boolean> {
    const { client, keys, signal } = this.#parts
    while (this.#unchecked.length > 0) {
      const found = await remoteState(client, 'linearizable', { signal }).readEach(
        this.#unchecked.slice(-ACCOUNTS_AT_ONCE),
        (reader, subject) => listFormatOneRecords(reader, subject, this.#member),
      )
      for (const { record, version, commitment } of found.flat())
        if ((await keys.sections.find(record, version, [commitment])) !== undefined) return true
      this.#unchecked.splice(-ACCOUNTS_AT_ONCE)
    }
    return false
  }
}
