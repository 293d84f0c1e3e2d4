/**
 * Detects that the gateway's data is lost. A gateway registers a mark with its custodian, so an
 * empty gateway whose custodian already has a mark must have lost its data, and refuses to serve.
 *
 * The mark also holds the registered clients, so that a restored backup revives no removed one.
 * Data that is there but too old is detected by `Position`, which this class drives.
 *
 * Client marks are something else: the copies of the clients' registrations on the network (see
 * client-marks.ts).
 */
import type { FhirClient } from '../../client/portal/clients.ts'
import type { HealthCheck } from '../../institution/core/health-checks.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { Refusal } from '../core/refusal.ts'
import { openRows, RESTORING } from '../database/rows.ts'
import type { Rows } from '../database/row-types.ts'
import { once } from '../rollback/once.ts'
import { Position, WENT_BACK } from '../rollback/position.ts'
import { exchangeClientMarks, lacksClientMarks, rankOf } from './client-marks.ts'
import { Clients } from './clients.ts'

/** This store exists once the data is known to be the institution's. A backup sees it without a key. */
export const IN_USE = 'mark-in-use'
/** Says which stores were checked since the last restore. Backups leave it out. */
export const COMPARED = 'mark-compared'
/** The stores that only requests fill. A row in one shows that a release without marks ran here. */
const REQUEST_STORES = ['callers', 'invitations', 'wallet-copies', 'aliases']

const CHECK_MS = 2_000
const SYNC_MS = 60_000
const DATA_LOST_TEXT =
  "the gateway's data is missing; mount it, or stop the gateway and run `stele backup restore-gateway`"
const UNCONFIRMED_TEXT = "the custodian has yet to confirm the gateway's data; try again"

export class GatewayMark {
  readonly #context: GatewayContext
  readonly #position: Position
  readonly #exchangeClientMarksOnce = once(() => exchangeClientMarks(this.#context))
  #hasAppliedClientMarks = true
  /**
   * What is known of the data.
   *
   * - `new`: it is empty, and the custodian was not asked yet.
   * - `own`: it is the institution's data.
   * - `lost`: it is empty although this gateway has run before.
   */
  #dataState: 'new' | 'own' | 'lost' = 'own'
  /** Whether the clients were compared with the custodian's copy since the last restore. */
  #areClientsCompared = true
  /**
   * When the comparison with the custodian last succeeded. `-Infinity` unless the latest one did.
   */
  #syncedAtMs = -Infinity

  constructor(context: GatewayContext) {
    this.#context = context
    this.#position = context.service(Position)
  }

  /**
   * Checks the data and loads the clients, before any store is opened. Throws `GATEWAY_DATA_LOST`.
   */
  async start(): Promise<void> {
    const context = this.#context
    if (await this.#withRows((rows) => rows.get(RESTORING)))
      throw new Refusal(503, 'GATEWAY_DATA_LOST', 'a restore was interrupted; repeat it')
    await this.#position.load()
    await this.#noticeRestore()
    this.#hasAppliedClientMarks = false
    let state = await this.#readState()
    state ??= (await this.#withRows(hasWorked)) ? 'own' : 'new'
    await this.#setState(state)
    await context.service(Clients).load()
    const compared = await context.store(COMPARED, NO_PATIENTS)
    this.#areClientsCompared = (await compared.get('clients')) !== undefined
    if (!this.#areClientsCompared || this.#dataState === 'new') await this.#tryToSyncWithCustodian()
    this.requireData()
    context.every('mark', CHECK_MS, () => this.#checkPeriodically())
  }

  /** Throws a 503 if the data is known to be lost, or to have gone back. It reads nothing. */
  requireData(): void {
    if (this.#dataState === 'lost') throw new Refusal(503, 'GATEWAY_DATA_LOST', DATA_LOST_TEXT)
    if (this.#position.refusal) throw this.#position.refusal
  }

  /** Throws a 503 unless the data can be trusted to enrol or admit a caller. */
  async require(isRegisteredClient = false): Promise<void> {
    if (this.#dataState === 'new') await this.#tryToSyncWithCustodian()
    this.requireData()
    if (this.#dataState === 'new') throw new Refusal(503, 'GATEWAY_UNAVAILABLE', UNCONFIRMED_TEXT)
    if (!isRegisteredClient) return
    // A restored backup may still list a client that has been removed since.
    if (!this.#areClientsCompared) throw new Refusal(503, 'GATEWAY_UNAVAILABLE', UNCONFIRMED_TEXT)
    // The caller was authenticated before, perhaps with keys that a client mark has just replaced,
    // so after a change it must try again.
    const hasChanged = await this.followClientMarks()
    if (hasChanged) throw new Refusal(503, 'GATEWAY_DATA_OLD', `${WENT_BACK}; try again`)
  }

  /**
   * As `require`, for the context of an outage. What a rollback has lost cannot be rebuilt then, so
   * any sign of one refuses the caller.
   */
  async requireInOutage(outage: GatewayContext, isRegisteredClient = false): Promise<void> {
    await this.require()
    await this.#position.require()
    if (isRegisteredClient && !this.#areClientsCompared)
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', UNCONFIRMED_TEXT)
    const mayLackMarks = isRegisteredClient && !this.#hasAppliedClientMarks
    if (this.#position.isRebuilding || (mayLackMarks && (await lacksClientMarks(outage))))
      throw new Refusal(
        503,
        'GATEWAY_DATA_OLD',
        `${WENT_BACK}, and needs the network to rebuild it`,
      )
  }

  /**
   * Applies the network's changes of clients, once after each start. Returns whether any was new.
   */
  async followClientMarks(): Promise<boolean> {
    if (this.#hasAppliedClientMarks) return false
    const hasChanged = await this.#exchangeClientMarksOnce()
    this.#hasAppliedClientMarks = true
    return hasChanged
  }

  /** Copies a change of clients to the network and the custodian, which may learn of it later. */
  async clientsChanged(): Promise<void> {
    const hasLastSyncSucceeded = this.#syncedAtMs !== -Infinity
    if (hasLastSyncSucceeded) await this.#tryToSyncWithCustodian()
    await exchangeClientMarks(this.#context)
  }

  /**
   * Reports the state of the data. A rollback that has been repaired stays visible, as a check that
   * passes.
   */
  faults(): HealthCheck[] {
    const check = (ok: boolean, text: string): HealthCheck[] => [{ name: 'data', ok, text }]
    const { refusal, wentBackMs, isRebuilding } = this.#position
    if (this.#dataState === 'lost') return check(false, `GATEWAY_DATA_LOST: ${DATA_LOST_TEXT}`)
    if (this.#dataState === 'new') return check(false, UNCONFIRMED_TEXT)
    if (refusal) return check(false, `${refusal.code}: ${refusal.message}`)
    if (isRebuilding) return check(false, `GATEWAY_DATA_OLD: ${WENT_BACK}, and is being rebuilt`)
    if (wentBackMs === undefined) return []
    return check(
      true,
      `rebuilt after it went back in time on ${new Date(wentBackMs).toISOString()}`,
    )
  }

  /**
   * Detects a restore by the empty store `COMPARED`. That works even if the custodian was lost too.
   */
  async #noticeRestore(): Promise<void> {
    const compared = await this.#context.store(COMPARED, NO_PATIENTS)
    // Backups leave this store out, so either entry shows that there was no restore since.
    const wasChecked = (await compared.get('position')) ?? (await compared.get('clients'))
    if (wasChecked) return
    if (await this.#context.storage.has(IN_USE))
      await this.#position.notice('it was restored from a backup')
    await compared.put('position', true)
  }

  /** Checks that the data is still there and has not gone back, and syncs with the custodian. */
  async #checkPeriodically(): Promise<void> {
    const position = this.#position
    const stored = await this.#readState()
    if (stored === undefined) this.#dataState = 'lost'
    // A table is empty for a moment while a dump is loaded, so we hand over only once it is back.
    const hasHadFault = position.refusal !== undefined || this.#dataState === 'lost'
    if (hasHadFault && stored === 'own') await position.handOver()
    this.requireData()
    await position.require()
    await position.advance()
    if (performance.now() - this.#syncedAtMs > SYNC_MS)
      await this.#context.locks.run('registering clients', () => this.#syncWithCustodian())
    this.requireData()
  }

  #tryToSyncWithCustodian(): Promise<void> {
    const { logger } = this.#context
    return this.#syncWithCustodian().catch((error: unknown) =>
      logger.warn({ code: errorCode(error) }, UNCONFIRMED_TEXT),
    )
  }

  /**
   * Asks the custodian whether an empty gateway is really new, and syncs the clients with its copy.
   */
  #syncWithCustodian(): Promise<void> {
    const context = this.#context
    const clients = context.service(Clients)
    const { custodian } = context.institution
    const gateway = context.secret('mark')
    return context.locks.run('mark', async () => {
      this.#syncedAtMs = -Infinity
      if (this.#dataState === 'new') {
        const { hasAny: hasRunBefore } = await custodian.gatewayMark({ gateway, keep: null })
        if (hasRunBefore) this.#dataState = 'lost'
        // Store the state first, or a crash would leave the custodian with a mark for empty data.
        else await this.#setState('own')
      }
      if (this.#dataState === 'lost') return
      // The custodian keeps our registrations, and answers with those of which it has a newer one.
      const keep = [...clients.registrations].map(([id, entry]) => ({
        name: sha256(utf8Bytes(id)),
        revision: rankOf(entry),
        value: utf8Bytes(JSON.stringify(entry)),
      }))
      const { newer } = await custodian.gatewayMark({ gateway, keep })
      for (const { value } of newer)
        await clients.put(JSON.parse(new TextDecoder().decode(value)) as FhirClient)
      if (!this.#areClientsCompared) {
        const compared = await context.store(COMPARED, NO_PATIENTS)
        await compared.put('clients', true)
      }
      this.#areClientsCompared = true
      this.#syncedAtMs = performance.now()
    })
  }

  async #readState(): Promise<'new' | 'own' | undefined> {
    return (await this.#context.store<'new' | 'own'>('mark', NO_PATIENTS)).get('state')
  }

  /**
   * Stores the state. The institution's own data is also flagged as in use, and may be compared.
   */
  async #setState(state: 'new' | 'own'): Promise<void> {
    if (state !== (await this.#readState())) {
      const store = await this.#context.store('mark', NO_PATIENTS)
      await store.put('state', state)
    }
    if (state === 'own') {
      // Opening the store creates it.
      await this.#context.store(IN_USE, NO_PATIENTS)
      this.#position.allowComparison()
    }
    this.#dataState = state
  }

  async #withRows<T>(read: (rows: Rows) => Promise<T>): Promise<T> {
    const rows = await openRows(this.#context.config)
    return read(rows).finally(() => rows.close())
  }
}

/** The key in the store `mark` of the time at which an operator accepted the loss of the data. */
export const AFRESH_KEY = 'afresh'

/** When this gateway's data began in place of lost data. Undefined if it never did. */
export const readAfreshMs = async (context: GatewayContext): Promise<number | undefined> =>
  (await context.store<number>('mark', NO_PATIENTS)).get(AFRESH_KEY)

/** Whether a gateway has served requests with this data, as a row in `REQUEST_STORES` shows. */
export async function hasWorked(rows: Rows): Promise<boolean> {
  // A request may have written a row just after the database was emptied, so rows count only beside
  // the key file.
  if ((await rows.get('key.json')) === undefined) return false
  const skippedStores = { has: (store: string) => !REQUEST_STORES.includes(store) }
  for await (const { path } of rows.list(skippedStores)) if (path.includes('/files/')) return true
  return false
}
