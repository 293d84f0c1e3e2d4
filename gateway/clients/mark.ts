/**
 * Notices that the gateway's data is lost: the custodian has a gateway's mark, and this one is empty.
 * The mark also holds the registered clients, so that a restored backup revives no removed one.
 */
import type { FhirClient } from '../../client/portal/clients.ts'
import type { HealthCheck } from '../../custodian/health/checks.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'
import { openRows, RESTORING, type Rows } from '../database/rows.ts'
import { Clients } from './clients.ts'

/** This store exists once the data is known to be the institution's. A backup sees it without a key. */
export const IN_USE = 'mark-in-use'
/** Says which stores were checked since the last restore. Backups leave it out. */
export const COMPARED = 'mark-compared'
/** Only requests fill these, so a row shows that a release without marks has worked here. */
const WORKED_IN = ['callers', 'invitations', 'wallet-copies', 'aliases']

const [LOOK_MS, COMPARE_MS] = [2_000, 60_000]
const LOST =
  "the gateway's data is missing; mount it, or stop the gateway and run `stele backup restore-gateway`"
const WAITING = "the custodian has yet to confirm the gateway's data; try again"

export class GatewayMark {
  readonly #context: GatewayContext
  #state: 'new' | 'own' | 'lost' = 'own'
  #isCompared = true
  #comparedAtMs = -Infinity

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Also loads the clients. Call it before any store is opened. Throws `GATEWAY_DATA_LOST`. */
  async start(): Promise<void> {
    const context = this.#context
    if (await this.#inRows((rows) => rows.get(RESTORING)))
      throw new Refusal(503, 'GATEWAY_DATA_LOST', 'a restore was interrupted; repeat it')
    const stored = await this.#stored()
    await this.#enter(stored ?? ((await this.#inRows(hasWorked)) ? 'own' : 'new'))
    await context.service(Clients).load()
    this.#isCompared = (await (await context.store(COMPARED)).get('clients')) !== undefined
    if (!this.#isCompared || this.#state === 'new') await this.#tryToCompare()
    this.requireData()
    context.every('mark', LOOK_MS, () => this.#look())
  }

  requireData(): void {
    if (this.#state === 'lost') throw new Refusal(503, 'GATEWAY_DATA_LOST', LOST)
  }

  /** Before a caller is enrolled or admitted. Throws a 503. */
  async require(isRegisteredClient = false): Promise<void> {
    if (this.#state === 'new') await this.#tryToCompare()
    this.requireData()
    if (this.#state === 'new' || (isRegisteredClient && !this.#isCompared))
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', WAITING)
  }

  /** A client can be removed while the custodian is down, which then learns of it later. */
  async clientsChanged(): Promise<void> {
    if (this.#comparedAtMs !== -Infinity) await this.#tryToCompare()
  }

  faults(): HealthCheck[] {
    const text = this.#state === 'lost' ? `GATEWAY_DATA_LOST: ${LOST}` : WAITING
    return this.#state === 'own' ? [] : [{ name: 'data', ok: false, text }]
  }

  async #look(): Promise<void> {
    if ((await this.#stored()) === undefined) this.#state = 'lost'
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
    const [clients, { door }] = [context.service(Clients), context.institution]
    const gateway = context.secret('mark')
    return context.locks.run('mark', async () => {
      this.#comparedAtMs = -Infinity
      if (this.#state === 'new') {
        if ((await door.gatewayMark({ gateway, keep: null })).hasAny) this.#state = 'lost'
        // Here first, or a crash would leave a mark that no data answers to.
        else await this.#enter('own')
      }
      if (this.#state === 'lost') return
      const keep = [...clients.registrations].map(([id, entry]) => ({
        name: sha256(utf8Bytes(id)),
        // A removal is for ever, also one that was made on an older copy.
        revision: entry.state === 'removed' ? 0xffff_ffff : entry.revision,
        value: utf8Bytes(JSON.stringify(entry)),
      }))
      for (const { value } of (await door.gatewayMark({ gateway, keep })).newer)
        await clients.put(JSON.parse(new TextDecoder().decode(value)) as FhirClient)
      if (!this.#isCompared) await (await context.store(COMPARED)).put('clients', true)
      this.#isCompared = true
      this.#comparedAtMs = performance.now()
    })
  }

  async #stored(): Promise<'new' | 'own' | undefined> {
    return (await this.#context.store<'new' | 'own'>('mark')).get('state')
  }

  async #enter(state: 'new' | 'own'): Promise<void> {
    if (state !== (await this.#stored()))
      await (await this.#context.store('mark')).put('state', state)
    if (state === 'own') await this.#context.store(IN_USE)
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
