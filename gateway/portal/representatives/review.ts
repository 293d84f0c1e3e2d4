/**
 * Lists the appointments that the desk must look at: those that end after a notice, and those whose
 * age limits are lost. The gateway has no names or proofs for the second kind.
 */
import type {
  AppointmentsToReview,
  AppointmentToReview,
} from '../../../client/portal/representatives.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { findNoticedEndMs } from './age-watch.ts'
import { AppointmentLog, type LoggedAppointment } from './appointment-log.ts'
import { EndNotices, needsNotice } from './end-notices.ts'
import { readAppointment } from './ledger.ts'
import { LostLimits } from './lost-limits.ts'

const PAGE_ITEMS_MAX = 20

interface Parties {
  readonly patient: string
  readonly account: string
}

type Candidate = Parties &
  (
    | { readonly kind: 'noticed'; readonly entry: LoggedAppointment }
    | { readonly kind: 'unlogged'; readonly from: string | undefined }
  )

/** Orders the list, with the notices first. It is also the cursor. */
const sortKey = ({ kind, patient, account }: Candidate): string =>
  `${kind === 'noticed' ? 0 : 1}${patient}${account}`

export class AppointmentReview {
  readonly #context: GatewayContext
  /** The sort keys of the appointments that were found ended, so that no list reads them again. */
  readonly #ended = new Set<string>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Returns the page that follows the cursor `after`. */
  async list(after = ''): Promise<AppointmentsToReview> {
    const all = [...(await this.#listNoticed()), ...(await this.#listUnlogged())]
    const candidates = all
      .map((candidate) => ({ candidate, key: sortKey(candidate) }))
      .filter(({ key }) => key > after && !this.#ended.has(key))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
    const items: AppointmentToReview[] = []
    let lastKey = after
    for (const { candidate, key } of candidates) {
      const item = await this.#describe(candidate)
      if (item === undefined) continue
      if (items.length === PAGE_ITEMS_MAX) return { items, next: lastKey }
      items.push(item)
      lastKey = key
    }
    return { items }
  }

  async #listNoticed(): Promise<Candidate[]> {
    const context = this.#context
    const noticed: Candidate[] = []
    for (const entry of (await context.service(AppointmentLog).all()).filter(needsNotice)) {
      if (!(await context.service(EndNotices).wasGiven(entry))) continue
      noticed.push({ kind: 'noticed', patient: entry.patient, account: entry.terms.account, entry })
    }
    return noticed
  }

  async #listUnlogged(): Promise<Candidate[]> {
    const unlogged = await this.#context.service(LostLimits).list()
    return unlogged.map((each) => ({ ...each, kind: 'unlogged' }))
  }

  /** Returns undefined if there is nothing to review any more. */
  async #describe(candidate: Candidate): Promise<AppointmentToReview | undefined> {
    const context = this.#context
    const { patient, account } = candidate
    const appointment = await readAppointment(context, patient, account)
    // If the patient has since appointed this account herself, her choice stands.
    if (!appointment?.isActing || !appointment.byStaff) {
      this.#ended.add(sortKey(candidate))
      return undefined
    }
    if ((await closedAmong(context, [patient])).size > 0) return undefined
    const { custodian } = context.institution
    const { names, birthDates } = await readShownIdentity(custodian, fromHex(patient))
    const { level } = appointment
    // Of several birth dates on file, the age limits go by the earliest.
    const [birthDate] = birthDates.toSorted()
    const about = { patient, patientName: names[0], birthDate, account, level }
    if (candidate.kind === 'unlogged') {
      const { from } = candidate
      return from === undefined ? { ...about, kind: 'lost' } : { ...about, kind: 'inherited', from }
    }
    const endsMs = await findNoticedEndMs(context, candidate.entry)
    if (endsMs === undefined) return undefined
    return { ...about, kind: 'noticed', name: candidate.entry.name, endsMs }
  }
}
