/**
 * Keeps who staff have nominated for whom, and on what proof, until the patient is erased.
 *
 * Entries are numbered and never change. Each is first left as a mark on the network, so a gateway
 * with older data finds the missing ones by counting. Marks are never removed, so the entry in one
 * is sealed with the patient's tag key, which her erasure destroys.
 *
 * A mark is a permanent note on the network that is found by its name (see
 * rollback/network-marks.ts).
 */
import type { HexKeys } from '../../../client/portal/approvals.ts'
import type { AppointmentTerms } from '../../../client/portal/representatives.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { hmacSha256 } from '../../../primitives/hmac.ts'
import type { GatewayContext } from '../../core/context.ts'
import { notFound } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { NetworkMarks } from '../../rollback/network-marks.ts'
import { once } from '../../rollback/once.ts'
import { seal, unseal } from '../../rollback/sealed.ts'
import { HelperNames } from '../family/names.ts'
import type { AgeSchedule } from './age-limits.ts'

/** The request for approval, as it stood when its code was confirmed. */
export interface LoggedAppointment {
  readonly patient: string
  readonly name: string
  readonly keys: HexKeys
  readonly terms: Required<AppointmentTerms>
  /** Missing in an entry from before a legal representative's appointment for a minor had an end. */
  readonly format?: 2
  /** Present in an entry that came from a departed member, whose age limits it keeps. */
  readonly schedule?: AgeSchedule
}

interface SealedEntry {
  readonly patient: string
  readonly sealed: string
}

const markName = (number: number): string => `appointment ${number}`

export class AppointmentLog {
  readonly #context: GatewayContext
  /** All of the store, by the entries' numbers. */
  readonly #entries = new Map<string, LoggedAppointment>()

  readonly store = once(async (): Promise<Store<LoggedAppointment>> => {
    const store: Store<LoggedAppointment> = await this.#context.store('appointments', {
      patientsOf: ({ patient }) => [patient],
      remove: async (key) => {
        await store.delete(key)
        this.#entries.delete(key)
      },
    })
    for await (const [key, entry] of store.entries()) this.#entries.set(key, entry)
    return store
  })

  /** Fetches the entries that the store lacks. */
  readonly #restoreMissing = once(async (): Promise<void> => {
    const marks = this.#context.service(NetworkMarks)
    await this.store()
    for (let number = 0; await this.#isNumberTaken(number); number++) {
      this.#context.signal.throwIfAborted()
      if (this.#entries.has(String(number))) continue
      const sealedEntry = await marks.read<SealedEntry>(markName(number))
      if (sealedEntry === undefined) continue
      const key = await this.#sealingKey(sealedEntry.patient)
      if (key === undefined) continue
      const entry = unseal<LoggedAppointment>(key, fromHex(sealedEntry.patient), sealedEntry.sealed)
      if (entry !== undefined) await this.#storeEntry(number, entry)
    }
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async all(): Promise<LoggedAppointment[]> {
    await this.#restoreMissing()
    return [...this.#entries.values()]
  }

  /** Lists a patient's appointments, oldest first. */
  async ofPatient(patient: string): Promise<LoggedAppointment[]> {
    const herEntries = (await this.all()).filter((entry) => entry.patient === patient)
    return herEntries.sort((a, b) => a.terms.grounds.invitedMs - b.terms.grounds.invitedMs)
  }

  /** Appends an entry for an appointment that staff make here. */
  add(appointment: Omit<LoggedAppointment, 'format'>): Promise<void> {
    return this.append({ ...appointment, format: 2 })
  }

  /** Appends an entry, and resolves once the network has it. It is safe to repeat. */
  async append(entry: LoggedAppointment): Promise<void> {
    const marks = this.#context.service(NetworkMarks)
    const { patient, terms } = entry
    const store = await this.store()
    await store.exclusive('next number', async () => {
      const earlierEntries = await this.ofPatient(patient)
      if (earlierEntries.some((each) => each.terms.account === terms.account)) return
      const key = await this.#sealingKey(patient)
      if (key === undefined) throw notFound('this institution has no such patient')
      let number = this.#entries.size
      while (await this.#isNumberTaken(number)) number++
      const sealedEntry: SealedEntry = { patient, sealed: seal(key, fromHex(patient), entry) }
      await marks.add(markName(number), sealedEntry)
      await this.#storeEntry(number, entry)
    })
    await marks.confirm()
  }

  async #isNumberTaken(number: number): Promise<boolean> {
    return (
      this.#entries.has(String(number)) || this.#context.service(NetworkMarks).has(markName(number))
    )
  }

  /** Stores an entry, and also the representative's name among those of the patient's helpers. */
  async #storeEntry(number: number, entry: LoggedAppointment): Promise<void> {
    await this.#context.service(HelperNames).set(entry.patient, entry.terms.account, entry.name)
    const store = await this.store()
    await store.put(String(number), entry)
    this.#entries.set(String(number), entry)
  }

  /** Derives the key for a patient's entries in marks. Returns undefined once she is erased. */
  async #sealingKey(patient: string): Promise<Uint8Array | undefined> {
    const { custodian } = this.#context.institution
    const tagKey = await custodian.tagKey(fromHex(patient))
    if (tagKey === undefined) return undefined
    return hmacSha256(this.#context.secret('appointments in marks'), tagKey)
  }
}
