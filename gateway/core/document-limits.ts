/** Bounds the uploads in memory, and what one patient adds in a year. */
import { LRUCache } from 'lru-cache'
import { DOCUMENT_LIMITS as LIMITS } from '../../client/portal/writing-terms.ts'
import { toHex } from '../../primitives/bytes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from './context.ts'
import { BY_ACCOUNT } from './lifetime.ts'
import { Refusal } from './refusal.ts'
import type { Signer } from './signatures.ts'
import type { Store } from './store.ts'

/**
 * The memory for one pool. Patients, staff's files and notes each have one, so none starves
 * another.
 */
const POOL_BYTES_MAX = 4 * LIMITS.bytesMax
export const SMALL_BYTES = 1_000_000
/**
 * One account's concurrent uploads. A retry can arrive before the gateway knows that the first
 * connection is dead.
 */
const PER_ACCOUNT_MAX = 2
/**
 * One patient's attempts. Retries and refusals use none of a patient's yearly limit, but the
 * labeller reads each.
 */
const TRIES_PER_HOUR = 30

interface ChargedDocument {
  readonly id: string
  readonly size: number
  readonly untilMs: number
}

const totalBytes = (list: readonly { readonly size: number }[]): number =>
  list.reduce((sum, { size }) => sum + size, 0)

function choosePool({ kind }: Signer, size: number): string {
  if (kind === 'patient') return 'patients'
  return size > SMALL_BYTES ? 'files' : 'notes'
}

export class DocumentLimits {
  readonly #context: GatewayContext
  readonly #runningUploads = new Set<{ account: string; pool: string; size: number }>()
  readonly #triesThisHour = new LRUCache<string, number>({
    max: 10_000,
    ttl: 3_600_000,
    noUpdateTTL: true,
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Reserves memory for an upload while `task` runs, or throws a 429. */
  async inMemory<T>(signer: Signer, size: number, task: () => Promise<T>): Promise<T> {
    const pool = choosePool(signer, size)
    // Even a tiny upload reserves `SMALL_BYTES`, which bounds how many run at once.
    const upload = { account: toHex(signer.account), pool, size: Math.max(size, SMALL_BYTES) }
    const all = [...this.#runningUploads, upload]
    const ofAccount = all.filter(({ account }) => account === upload.account)
    const inPool = all.filter((each) => each.pool === pool)
    if (ofAccount.length > PER_ACCOUNT_MAX || totalBytes(inPool) > POOL_BYTES_MAX)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'other uploads are running; try again later')
    this.#runningUploads.add(upload)
    return task().finally(() => this.#runningUploads.delete(upload))
  }

  /** Counts one attempt of a patient, or throws a 429 if she has used up the hour's. */
  countTry(patient: string): void {
    const tries = (this.#triesThisHour.get(patient) ?? 0) + 1
    if (tries > TRIES_PER_HOUR)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many uploads; try again in an hour')
    this.#triesThisHour.set(patient, tries)
  }

  /**
   * Charges a document to the patient's yearly limit, and then runs `task`. In that order, a crash
   * cannot store for free. A retry counts once, and a refusal not at all.
   */
  async counted<T>(patient: string, id: string, size: number, task: () => Promise<T>): Promise<T> {
    this.countTry(patient)
    const store = await this.store()
    return store.exclusive(patient, async () => {
      const nowMs = this.#context.institution.client.nowMs()
      const chargedBefore = ((await store.get(patient)) ?? []).filter(
        ({ untilMs }) => untilMs > nowMs,
      )
      if (chargedBefore.some((each) => each.id === id)) return task()
      const chargedAfter = [...chargedBefore, { id, size, untilMs: nowMs + 365 * DAY_MS }]
      if (
        chargedAfter.length > LIMITS.patientDocumentsMax ||
        totalBytes(chargedAfter) > LIMITS.patientBytesMax
      ) {
        const message = `a patient may add ${LIMITS.patientDocumentsMax} documents and ${LIMITS.patientBytesMax} bytes in 365 days`
        throw new Refusal(409, 'DOCUMENT_LIMIT_REACHED', message)
      }
      await store.put(patient, chargedAfter)
      return task().catch(async (error: unknown) => {
        if (error instanceof Refusal) await store.put(patient, chargedBefore)
        throw error
      })
    })
  }

  store(): Promise<Store<ChargedDocument[]>> {
    return this.#context.store('patient-uploads', { bytesMax: 64 * 1024, patientsOf: BY_ACCOUNT })
  }
}
