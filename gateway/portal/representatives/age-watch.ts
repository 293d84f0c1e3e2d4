/**
 * Lowers and ends appointments as children grow up. Each check compares the ledger with the present
 * birth date, so a missed day, a restart and a corrected date need no handling of their own.
 *
 * To lower an appointment is to limit it to records of normal confidentiality (`N`).
 */
import { mergedAccounts } from '../../../client/actions/merges.ts'
import {
  endAppointment,
  lowerAppointment,
} from '../../../client/actions/family/staff-appointments.ts'
import type { CheckedGrounds, NamedPerson } from '../../../client/portal/representatives.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import {
  ageLimits,
  ageSchedule,
  inheritedSchedule,
  type AgeLimits,
  type AgeSchedule,
} from './age-limits.ts'
import { AppointmentLog, type LoggedAppointment } from './appointment-log.ts'
import { EndNotices, needsNotice, NOTICE_MS } from './end-notices.ts'
import { readAppointment } from './ledger.ts'
import { endReplaced } from './replaced.ts'

const CHECKS_PER_PASS = 50

/** Returns this gateway's schedule for a patient, or the one that a departed member has `passed`. */
export function findAgeSchedule(
  context: GatewayContext,
  patient: string,
  passed: AgeSchedule | undefined,
): AgeSchedule {
  const { childPrivacyAge } = context.config
  if (passed !== undefined) return inheritedSchedule(passed, childPrivacyAge)
  return ageSchedule(context.secret('age limits'), childPrivacyAge, patient)
}

/**
 * Computes the age limits of an appointment. `terms.patient` is what staff typed. It counts only if
 * the custodian knows no birth date.
 */
export async function findAgeLimits(
  context: GatewayContext,
  patient: string,
  terms: { readonly patient: NamedPerson; readonly grounds: CheckedGrounds },
  passed?: AgeSchedule,
): Promise<AgeLimits> {
  const { client, custodian } = context.institution
  const { survivor } = await mergedAccounts(client, fromHex(patient), { signal: context.signal })
  const birthDatesOnFile = (await custodian.identity(survivor)).birthDates
  const birthDates = birthDatesOnFile.length > 0 ? birthDatesOnFile : [terms.patient.birthDate]
  return ageLimits(findAgeSchedule(context, patient, passed), { ...terms.grounds, birthDates })
}

/** Returns when an appointment ends, if its holder has been given notice and that still applies. */
export async function findNoticedEndMs(
  context: GatewayContext,
  entry: LoggedAppointment,
): Promise<number | undefined> {
  const notices = context.service(EndNotices)
  if (!needsNotice(entry) || !(await notices.wasGiven(entry))) return undefined
  const { endMs } = await findAgeLimits(context, entry.patient, entry.terms, entry.schedule)
  // A corrected birth date may have moved the end away since.
  if (context.institution.client.nowMs() < endMs - NOTICE_MS) return undefined
  const endsMs = await notices.findEndMs(entry, endMs)
  return endsMs === Infinity ? undefined : endsMs
}

/**
 * Lowers or ends one appointment if that is due. An ended appointment is lowered too, because its
 * level caps the consents that it left behind.
 */
async function applyAgeLimits(context: GatewayContext, entry: LoggedAppointment): Promise<void> {
  const { patient, terms } = entry
  const {
    institution: { client },
    signal,
  } = context
  const { lowerAtMs, endMs } = await findAgeLimits(context, patient, terms, entry.schedule)
  const nowMs = client.nowMs()
  if (nowMs < Math.min(lowerAtMs, endMs - NOTICE_MS)) return
  const appointment = await readAppointment(context, patient, terms.account)
  // If the patient has since appointed this account herself, her choice stands.
  if (!appointment?.byStaff) return
  const parties = { subject: fromHex(patient), representative: fromHex(terms.account) }
  if (appointment.level !== 'N' && nowMs >= Math.min(lowerAtMs, endMs))
    await lowerAppointment(client, { ...parties, level: 'N' }, { signal })
  if (!appointment.isActing) return
  const notices = context.service(EndNotices)
  await notices.giveIfDue(entry, endMs)
  if (nowMs >= (await notices.findEndMs(entry, endMs)))
    await endAppointment(client, { ...parties, endedBy: client.signer().id }, { signal })
}

export class AgeWatch {
  readonly #context: GatewayContext
  /** The appointments that the present round has yet to check. */
  #unchecked: LoggedAppointment[] = []

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Checks the next few appointments. One that fails holds up no other, and comes round again. */
  async checkNext(): Promise<void> {
    const context = this.#context
    if (this.#unchecked.length === 0) this.#unchecked = await context.service(AppointmentLog).all()
    const failures: unknown[] = []
    for (const entry of this.#unchecked.splice(0, CHECKS_PER_PASS)) {
      context.signal.throwIfAborted()
      await applyAgeLimits(context, entry).catch((error: unknown) => failures.push(error))
      // Completing a request also ends the appointment that it replaces, but a gateway with
      // restored data may have lost that request, so we repeat it here.
      const person = { name: entry.name, birthDate: entry.terms.birthDate }
      await endReplaced(context, entry.patient, person).catch((error: unknown) =>
        failures.push(error),
      )
    }
    if (failures.length > 0) throw failures[0]
  }
}
