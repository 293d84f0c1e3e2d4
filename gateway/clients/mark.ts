/**
 * Notices that the gateway's data is lost: the custodian has a gateway's mark, and this one is empty.
 * The mark also holds the registered clients, so that a restored backup revives no removed one.
 * Data that is there but too old is noticed by its `Position`, which this class drives.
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
import { exchangeClientMarks, rankOf } from './client-marks.ts'
import { Clients } from './clients.ts'

/** This store exists once the data is known to be the institution's. A backup sees it without a key. */
export const IN_USE = 'mark-in-use'
/** Says which stores were checked since the last restore. Backups leave it out. */
export const COMPARED = 'mark-compared'
/** Only requests fill these, so a row shows that a release without marks has worked here. */
const WORKED_IN = ['callers', 'invitations', 'wallet-copies', 'aliases']

const LOOK_MS = 2_000
const COMPARE_MS = 60_000
const LOST =
  "the gateway's data is missing; mount it, or stop the gateway and run `stele backup restore-gateway`"
const WAITING = "the custodian has yet to confirm the gateway's data; try again"

export class GatewayMark {
  readonly #context: GatewayContext
  readonly #position: Position
  readonly #exchangeOnce = once(() => exchangeClientMarks(this.#context))
  #hasClientMarks = true
  #state: 'new' | 'own' | 'lost' = 'own'
  #isCompared = true
  #comparedAtMs = -Infinity

  constructor(context: GatewayContext) {
    this.#context = context
    this.#position = context.service(Position)
  }

  /** Also loads the clients. Call it before any store is opened. Throws `GATEWAY_DATA_LOST`. */
  async start(): Promise<void> {
    const context = this.#context
    if (await this.#inRows((rows) => rows.get(RESTORING)))
      throw new Refusal(503, 'GATEWAY_DATA_LOST', 'a restore was interrupted; repeat it')
    await this.#position.load()
    await this.#noticeRestore()
    this.#hasClientMarks = false
    const stored = await this.#stored()
    await this.#enter(stored ?? ((await this.#inRows(hasWorked)) ? 'own' : 'new'))
    await context.service(Clients).load()
    this.#isCompared =
      (await (await context.store(COMPARED, NO_PATIENTS)).get('clients')) !== undefined
    if (!this.#isCompared || this.#state === 'new') await this.#tryToCompare()
    this.requireData()
    context.every('mark', LOOK_MS, () => this.#look())
  }

  requireData(): void {
    if (this.#state === 'lost') throw new Refusal(503, 'GATEWAY_DATA_LOST', LOST)
    if (this.#position.refusal) throw this.#position.refusal
  }

  /** Before a caller is enrolled or admitted. Throws a 503. */
  async require(isRegisteredClient = false): Promise<void> {
    if (this.#state === 'new') await this.#tryToCompare()
    this.requireData()
    if (this.#state === 'new' || (isRegisteredClient && !this.#isCompared))
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', WAITING)
    // The caller was authenticated before, perhaps with keys that a mark has just replaced.
    if (isRegisteredClient && (await this.followClientMarks()))
      throw new Refusal(503, 'GATEWAY_DATA_OLD', `${WENT_BACK}; try again`)
  }

  /** Does its work once after each start. Returns whether a client has changed during the call. */
  async followClientMarks(): Promise<boolean> {
    if (this.#hasClientMarks) return false
    const hasChanged = await this.#exchangeOnce()
    this.#hasClientMarks = true
    return hasChanged
  }

  /** A client can be removed while the custodian is down, which then learns of it later. */
  async clientsChanged(): Promise<void> {
    if (this.#comparedAtMs !== -Infinity) await this.#tryToCompare()
    await exchangeClientMarks(this.#context)
  }

  /** A rollback that has been repaired stays visible, as a check that passes. */
  faults(): HealthCheck[] {
    const check = (ok: boolean, text: string): HealthCheck[] => [{ name: 'data', ok, text }]
    const { refusal, wentBackMs, isRebuilding } = this.#position
    if (this.#state === 'lost') return check(false, `GATEWAY_DATA_LOST: ${LOST}`)
    if (this.#state === 'new') return check(false, WAITING)
    if (refusal) return check(false, `${refusal.code}: ${refusal.message}`)
    if (isRebuilding) return check(false, `GATEWAY_DATA_OLD: ${WENT_BACK}, and is being rebuilt`)
    if (wentBackMs === undefined) return []
    return check(
      true,
      `rebuilt after it went back in time on ${new Date(wentBackMs).toISOString()}`,
    )
  }

  /** A custodian that was lost too has no position, but restored data lacks the store `COMPARED`. */
  async #noticeRestore(): Promise<void> {
    const compared = await this.#context.store(COMPARED, NO_PATIENTS)
    if ((await compared.get('position')) ?? (await compared.get('clients'))) return
    if (await this.#context.storage.has(IN_USE))
      await this.#position.notice('it was restored from a backup')
    await compared.put('position', true)
  }

  async #look(): Promise<void> {
    const position = this.#position
    const stored = await this.#stored()
    if (stored === undefined) this.#state = 'lost'
    // A table is empty for a moment while a dump is loaded.
    else if (stored === 'own' && (position.refusal || this.#state === 'lost'))
      await position.handOver()
    this.requireData()
    await position.require()
    await position.advance()
    if (performance.now() - this.#comparedAtMs > COMPARE_MS)
      await this.#context.locks.run('registering clients', () => this.#compare())
    this.requireData()
  }

  #tryToCompare(): Promise<void> {
    const { logger } = this.#context
    return this.#compare().catch((error: unknown) =>
      logger.warn({ code: errorCode(error) }, WAITING),
    )
  }

  #compare(): Promise<void> {
    const context = this.#context
    const clients = context.service(Clients)
    const { door: custodian } = context.institution
    const gateway = context.secret('mark')
    return context.locks.run('mark', async () => {
      this.#comparedAtMs = -Infinity
      if (this.#state === 'new') {
        if ((await custodian.gatewayMark({ gateway, keep: null })).hasAny) this.#state = 'lost'
        // Here first, or a crash would leave a mark that no data answers to.
        else await this.#enter('own')
      }
      if (this.#state === 'lost') return
      const keep = [...clients.registrations].map(([id, entry]) => ({
        name: sha256(utf8Bytes(id)),
        revision: rankOf(entry),
        value: utf8Bytes(JSON.stringify(entry)),
      }))
      for (const { value } of (await custodian.gatewayMark({ gateway, keep })).newer)
        await clients.put(JSON.parse(new TextDecoder().decode(value)) as FhirClient)
      if (!this.#isCompared) await (await context.store(COMPARED, NO_PATIENTS)).put('clients', true)
      this.#isCompared = true
      this.#comparedAtMs = performance.now()
    })
  }

  async #stored(): Promise<'new' | 'own' | undefined> {
    return (await this.#context.store<'new' | 'own'>('mark', NO_PATIENTS)).get('state')
  }

  async #enter(state: 'new' | 'own'): Promise<void> {
    if (state !== (await this.#stored()))
      await (await this.#context.store('mark', NO_PATIENTS)).put('state', state)
    if (state === 'own') await this.#context.store(IN_USE, NO_PATIENTS)
    if (state === 'own') this.#position.allowComparison()
    this.#state = state
  }

  async #inRows<T>(read: (rows: Rows) => Promise<T>): Promise<T> {
    const rows = await openRows(this.#context.config)
    return read(rows).finally(() => rows.close())
  }
}

export async function hasWorked(rows: Rows): Promise<boolean> {
  // A request may have written a row just after the database was emptied.
  if ((await rows.get('key.json')) === undefined) return false
  const others = { has: (store: string) => !WORKED_IN.includes(store) }
  for await (const { path } of rows.list(others)) if (path.includes('/files/')) return true
  return false
}
