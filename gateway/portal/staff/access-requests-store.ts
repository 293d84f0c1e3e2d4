/** Keeps clinicians' requests for access: first in the sender's queue, then with the patient. */
import { ACCESS_REQUEST_LIMITS as LIMITS } from '../../../client/portal/access-request-terms.ts'
import type {
  AccessRequestTerms,
  SignedAccessRequest,
} from '../../../client/portal/access-request-terms.ts'
import { withoutLabel } from '../../../client/portal/finding/query.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { OWN_NUMBER_SYSTEM } from '../../../privacy/search/terms.ts'
import type { GatewayContext } from '../../core/context.ts'
import { unlessEmpty } from '../../core/lifetime.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { Mail } from '../../mail/mail.ts'

const FILE_BYTES_MAX = 1024 * 1024

/**
 * One request in a stored list. It loses its `request` once that is delivered or declined, and then
 * only counts towards the sender's daily limit, or keeps a declined sender from asking again.
 */
interface RequestEntry {
  readonly asker: string
  readonly timeMs: number
  readonly untilMs: number
  readonly request?: SignedAccessRequest
}

const dayOf = (ms: number): number => Math.floor(ms / DAY_MS)

export class AccessRequestStore {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Counts and queues a request of the clinician `asker`, without looking at whom it is for. */
  accept(asker: string, request: SignedAccessRequest): Promise<void> {
    return this.#changeList('sent', asker, (items, nowMs) => {
      // The limit counts today's requests, and older ones that are still queued.
      const counted = items.filter((each) => each.request || dayOf(each.timeMs) === dayOf(nowMs))
      if (counted.length >= LIMITS.perClinicianMax) {
        const message = `a clinician may send a hospital ${LIMITS.perClinicianMax} requests a day`
        throw new Refusal(429, 'GATEWAY_RATE_LIMITED', message)
      }
      const untilMs = nowMs + LIMITS.keptDays * DAY_MS
      return [...counted, { asker, timeMs: nowMs, untilMs, request }]
    })
  }

  /** Empties a clinician's queue. While the custodian is down it throws, and the queue stays. */
  deliver(asker: string): Promise<void> {
    return this.#context.locks.run(`access requests of ${asker}`, async () => {
      for (const item of await this.#readUnexpired('sent', asker)) {
        const { request, timeMs } = item
        if (request === undefined) continue
        const patient = await this.#findPatient(request.terms.identifier)
        if (patient !== undefined) await this.#deliverTo(patient, item, request.id)
        // What stays in the queue only counts towards the limit, until the end of its day.
        const counted = { asker, timeMs, untilMs: (dayOf(timeMs) + 1) * DAY_MS }
        await this.#changeList('sent', asker, (items) =>
          items.map((each) => (each.request?.id === request.id ? counted : each)),
        )
      }
    })
  }

  async list(patient: string): Promise<SignedAccessRequest[]> {
    return (await this.#readUnexpired('open', patient)).flatMap(({ request }) => request ?? [])
  }

  /**
   * Removes a request that the patient has answered. If she declined, it mutes the sender for a
   * time.
   */
  close(patient: string, { id, declined }: { id: string; declined: boolean }): Promise<void> {
    return this.#changeList('open', patient, (items, nowMs) =>
      items.flatMap((item) => {
        if (item.request?.id !== id) return [item]
        const untilMs = nowMs + LIMITS.quietDays * DAY_MS
        return declined ? [{ asker: item.asker, timeMs: nowMs, untilMs }] : []
      }),
    )
  }

  /** Delivers what a crash or a stopped custodian left queued. */
  async deliverAll(): Promise<void> {
    const store = await this.store('sent')
    for await (const [asker, items] of store.entries())
      if (items.some(({ request }) => request)) await this.deliver(asker)
  }

  /** Gives the patient a request, and tells her of it unless it is dropped. */
  async #deliverTo(patient: string, item: RequestEntry, id: string): Promise<void> {
    await this.#changeList('open', patient, (own) => withRequest(own, item))
    const isOpen = (await this.list(patient)).some((request) => request.id === id)
    if (isOpen)
      await this.#context.service(Mail).queueEvent({ subject: patient, kind: 'accessAsked', id })
  }

  /** Finds the account with this identifier. Returns undefined unless there is exactly one. */
  async #findPatient({
    system,
    value,
  }: AccessRequestTerms['identifier']): Promise<string | undefined> {
    const { custodian } = this.#context.institution
    const wanted = toIdentity({ identifiers: [{ system: system ?? '', value }] })
    const accounts =
      system === undefined
        ? await this.#findInAnySystem(wanted.identifiers[0]!.value)
        : await custodian.findAccounts(wanted)
    return accounts.length === 1 ? toHex(accounts[0]!) : undefined
  }

  /** Finds the accounts that have an identifier with this value, in whatever case or spacing. */
  async #findInAnySystem(value: string): Promise<Uint8Array[]> {
    const { custodian } = this.#context.institution
    const text = value.toLowerCase()
    const accounts: Uint8Array[] = []
    // The search also matches names and account ids, which must not reach anybody, so each match
    // is checked against its identifiers.
    for (const { account } of await custodian.searchPatients(text)) {
      const { identifiers } = await custodian.identity(account)
      if (identifiers.some((each) => each.value.toLowerCase() === text)) accounts.push(account)
    }
    if (accounts.length > 0) return accounts
    // Find a patient ignores spaces, hyphens and a label, and hands its number on as it was typed.
    const asTyped = await custodian.findByNumber({ system: OWN_NUMBER_SYSTEM, value })
    const bare = withoutLabel(value)
    return asTyped.length > 0 || bare === undefined ? asTyped : this.#findInAnySystem(bare)
  }

  #nowMs(): number {
    return this.#context.institution.client.nowMs()
  }

  /** Opens the clinicians' queues (`sent`), or the patients' lists (`open`). */
  store(name: 'sent' | 'open'): Promise<Store<RequestEntry[]>> {
    return this.#context.store(`access-requests-${name}`, {
      bytesMax: FILE_BYTES_MAX,
      // A request holds the patient's identifier. The clinician can ask again after an undo.
      patientsOf: name === 'open' ? (_items, patient) => [patient] : 'kept',
      endsWhenClosed: true,
      expiresAt: (items) => Math.min(...items.map(({ untilMs }) => untilMs)),
      without: (items, ended, key) =>
        unlessEmpty(
          items.filter(({ untilMs }) => !ended.hasPatient(key) && !ended.hasTime(untilMs)),
        ),
    })
  }

  async #readUnexpired(name: 'sent' | 'open', key: string): Promise<RequestEntry[]> {
    const store = await this.store(name)
    const items = (await store.get(key)) ?? []
    return items.filter(({ untilMs }) => untilMs > this.#nowMs())
  }

  async #changeList(
    name: 'sent' | 'open',
    key: string,
    change: (items: RequestEntry[], nowMs: number) => RequestEntry[],
  ): Promise<void> {
    const store = await this.store(name)
    await store.exclusive(key, async () => {
      const items = change(await this.#readUnexpired(name, key), this.#nowMs())
      await (items.length === 0 ? store.delete(key) : store.put(key, items))
    })
  }
}

/**
 * Adds a request to a patient's list, in place of the same clinician's open one. It is dropped if
 * she has lately declined that clinician, or if her list is full.
 */
function withRequest(items: RequestEntry[], item: RequestEntry): RequestEntry[] {
  const others = items.filter(({ asker }) => asker !== item.asker)
  const wasDeclined = items.some(({ asker, request }) => asker === item.asker && !request)
  const isFull = others.filter(({ request }) => request).length >= LIMITS.openPerPatientMax
  return wasDeclined || isFull ? items : [...others, item]
}
