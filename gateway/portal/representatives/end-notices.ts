/**
 * Gives notice before an appointment ends that an earlier release made without an end (ADR 0189).
 *
 * The time of each notice is a mark on the network, so neither a restart nor a restore of older
 * data starts the period again or cuts it short.
 */
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Mail } from '../../mail/mail.ts'
import { NetworkMarks } from '../../rollback/network-marks.ts'
import type { LoggedAppointment } from './appointment-log.ts'

export const NOTICE_MS = 60 * DAY_MS

/** Whether the appointment was made when only a parent's had an end. */
export const needsNotice = ({ format, terms }: LoggedAppointment): boolean =>
  format === undefined && terms.grounds.relationship !== 'parent'

/** A mark never changes, so a notice whose mark has lost its value is given again under the next number. */
const markName = ({ patient, terms }: LoggedAppointment, number: number): string =>
  `end notice ${patient} ${terms.account} ${number}`

export class EndNotices {
  readonly #context: GatewayContext
  /** The marks' values that were read, by their names. */
  readonly #givenMs = new Map<string, number>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Whether a notice was ever given. It needs no custodian, so it suits a pass over all entries. */
  wasGiven(entry: LoggedAppointment): Promise<boolean> {
    return this.#context.service(NetworkMarks).has(markName(entry, 0))
  }

  /**
   * Returns when the appointment ends, given the time `endMs` that the patient's age sets. That is
   * `Infinity` while a notice that it needs has not been given.
   */
  async findEndMs(entry: LoggedAppointment, endMs: number): Promise<number> {
    if (!needsNotice(entry)) return endMs
    const { givenMs = Infinity } = await this.#findNotice(entry)
    return Math.max(endMs, givenMs + NOTICE_MS)
  }

  /** Tells the holder of an appointment in force, if its notice is due and has not been given. */
  async giveIfDue(entry: LoggedAppointment, endMs: number): Promise<void> {
    const nowMs = this.#context.institution.client.nowMs()
    if (!needsNotice(entry) || nowMs < endMs - NOTICE_MS) return
    const { name, givenMs } = await this.#findNotice(entry)
    if (givenMs !== undefined) return
    // The e-mail is queued first, so that a crash can repeat it, but never skip it.
    await this.#context.service(Mail).queueEvent({
      subject: entry.patient,
      kind: 'representativeEnding',
      id: name,
      representative: entry.terms.account,
    })
    await this.#context.service(NetworkMarks).add(name, nowMs)
  }

  async findGivenMs(entry: LoggedAppointment): Promise<number | undefined> {
    return (await this.#findNotice(entry)).givenMs
  }

  /** Records a notice that a departed member has given, so that its period does not start again. */
  async adopt(entry: LoggedAppointment, givenMs: number): Promise<void> {
    const notice = await this.#findNotice(entry)
    if (notice.givenMs === undefined)
      await this.#context.service(NetworkMarks).add(notice.name, givenMs)
  }

  /** Returns the notice in force, or only the name that its mark will get. */
  async #findNotice(entry: LoggedAppointment): Promise<{ name: string; givenMs?: number }> {
    const marks = this.#context.service(NetworkMarks)
    for (let number = 0; ; number++) {
      const name = markName(entry, number)
      if (!(await marks.has(name))) return { name }
      const givenMs = this.#givenMs.get(name) ?? (await marks.read<number>(name))
      if (givenMs === undefined) continue
      this.#givenMs.set(name, givenMs)
      return { name, givenMs }
    }
  }
}
