/**
 * Finds the appointments by staff whose age limits are lost, and lowers them to normal
 * confidentiality (ADR 0206). The limits follow from an entry of the log, which is missing if the
 * gateway has started afresh since, or if a departed member's gateway did not pass it on.
 */
import { lowerAppointment } from '../../../client/actions/family/staff-appointments.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { readAfreshMs } from '../../clients/mark.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Successors } from '../../core/successors.ts'
import { Arrivals } from '../parcels/arrivals.ts'
import { AppointmentLog } from './appointment-log.ts'
import { readAppointment } from './ledger.ts'

export interface UnloggedAppointment {
  readonly patient: string
  readonly account: string
  /** The name of the departed member that made it. Undefined if this institution did. */
  readonly from: string | undefined
}

/** The appointments of one member that were asked for before a time. */
interface Source {
  readonly member: number
  readonly from: string | undefined
  readonly beforeMs: number
}

const keyOf = (patient: string, account: string): string => `${patient}${account}`

export class LostLimits {
  readonly #context: GatewayContext
  /** Every appointment that a source has listed so far, with or without an entry of the log. */
  readonly #found = new Map<string, UnloggedAppointment>()
  /** By member, the cursor of its last page. That page may grow, so it is read again. */
  readonly #lastPages = new Map<number, string>()
  /** The appointments that are known to need no lowering. A level never rises. */
  readonly #settled = new Set<string>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Lists them, including those that have ended. */
  async list(): Promise<UnloggedAppointment[]> {
    for (const source of await this.#listSources()) await this.#fetchFrom(source)
    if (this.#found.size === 0) return []
    // An entry that came from the departed gateway leaves the arrivals only once it is in the log.
    const arrivals = this.#context.service(Arrivals)
    const candidates: UnloggedAppointment[] = []
    for (const each of this.#found.values())
      if (!(await arrivals.awaitsAppointments(each.patient))) candidates.push(each)
    const entries = await this.#context.service(AppointmentLog).all()
    const logged = new Set(entries.map(({ patient, terms }) => keyOf(patient, terms.account)))
    return candidates.filter(({ patient, account }) => !logged.has(keyOf(patient, account)))
  }

  /**
   * An ended appointment is lowered too, because its level caps the consents that it left behind.
   * One that fails holds up no other.
   */
  async lowerAll(): Promise<void> {
    const failures: unknown[] = []
    for (const { patient, account } of await this.list()) {
      this.#context.signal.throwIfAborted()
      if (this.#settled.has(keyOf(patient, account))) continue
      await this.#lower(patient, account).catch((error: unknown) => failures.push(error))
    }
    if (failures.length > 0) throw failures[0]
  }

  async #lower(patient: string, account: string): Promise<void> {
    const { institution, signal } = this.#context
    const appointment = await readAppointment(this.#context, patient, account)
    const parties = { subject: fromHex(patient), representative: fromHex(account) }
    // If the patient has since appointed this account herself, her choice stands.
    if (appointment?.byStaff && appointment.level !== 'N')
      await lowerAppointment(institution.client, { ...parties, level: 'N' }, { signal })
    this.#settled.add(keyOf(patient, account))
  }

  async #listSources(): Promise<Source[]> {
    const context = this.#context
    const own = context.institution.member
    const sources: Source[] = context
      .service(Successors)
      .departed.filter(({ successor }) => successor === own)
      .map(({ member, name }) => ({ member, from: name, beforeMs: Infinity }))
    const afreshMs = await readAfreshMs(context)
    if (afreshMs !== undefined) sources.push({ member: own, from: undefined, beforeMs: afreshMs })
    return sources
  }

  async #fetchFrom({ member, from, beforeMs }: Source): Promise<void> {
    const { institution, signal } = this.#context
    for (;;) {
      const after = this.#lastPages.get(member)
      const query = { departed: member, withEnded: true, ...(after !== undefined && { after }) }
      const params = { ...query, consistency: 'linearizable' } as const
      const page = await institution.client.callSigned('family_inherited', params, { signal })
      for (const { subject: patient, representative: account, askedMs, level } of page.items) {
        if (askedMs >= beforeMs) continue
        this.#found.set(keyOf(patient, account), { patient, account, from })
        if (level === 'N') this.#settled.add(keyOf(patient, account))
      }
      if (page.next === null) return
      this.#lastPages.set(member, page.next)
    }
  }
}
