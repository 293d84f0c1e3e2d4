/** Keeps patients' reports of wrong records. They are in no chart, so no reader of one sees them. */
import { REPORT_LIMITS as LIMITS } from '../../../client/portal/writing-terms.ts'
import type { NewReport, RecordReport, ReportAnswer } from '../../../client/portal/writing-terms.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { unlessEmpty, type Ended } from '../../core/lifetime.ts'
import { notFound, Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'

const FILE_BYTES_MAX = 4 * 1024 * 1024
/** A patient sees all her reports, also the private ones and those of sensitive records. */
const PATIENT_SEES_PRIVATE = true

/** What the ledger says now of a reported record. `hidden`: its erasure can still be undone. */
export type RecordState = 'normal' | 'sensitive' | 'hidden' | 'erased'
type ReadRecordState = (patient: string, report: NewReport) => Promise<RecordState>
type ReceivedReport = RecordReport & { readonly patient: string }

/** Returns when a report is deleted. An unanswered one never expires. */
const expiryOf = ({ answer }: RecordReport): number =>
  answer === undefined ? Infinity : answer.timeMs + LIMITS.keptDays * DAY_MS

export class ReportStore {
  readonly #context: GatewayContext
  readonly #readRecordState: ReadRecordState

  constructor(context: GatewayContext, readRecordState: ReadRecordState) {
    this.#context = context
    this.#readRecordState = readRecordState
  }

  /** Stores a report. It replaces an unanswered one with the same id. */
  async add(patient: string, given: NewReport): Promise<void> {
    const report = await this.#ifVisible(
      patient,
      { ...given, timeMs: this.#nowMs() },
      PATIENT_SEES_PRIVATE,
    )
    if (report === undefined) throw notFound('the patient has no such record here')
    await this.#change(patient, (all) => {
      if (all.some(({ id, answer }) => id === report.id && answer)) return all
      // She may have changed her words, or who may read them, before she tried again, so the new
      // report replaces the old.
      const others = all.filter(({ id }) => id !== report.id)
      const unanswered = others.filter(({ answer }) => !answer)
      if (unanswered.length >= LIMITS.openMax || others.length >= LIMITS.keptMax)
        throw new Refusal(409, 'REPORT_LIMIT_REACHED', 'the patient has too many reports here')
      return [report, ...others]
    })
  }

  /** Lists a patient's own reports, newest first. */
  async own(patient: string): Promise<RecordReport[]> {
    const visible = []
    for (const each of await this.#read(patient))
      visible.push(await this.#ifVisible(patient, each, PATIENT_SEES_PRIVATE))
    return visible.filter((each) => each !== undefined)
  }

  /**
   * Lists the reports for staff: open ones oldest first, and then answered ones. Not even `hasMore`
   * reveals a report that the caller may not see.
   */
  async received(seesPrivate: boolean): Promise<{ items: ReceivedReport[]; hasMore: boolean }> {
    const all = await this.#readAll()
    const unanswered = all.filter(({ answer }) => !answer).sort((a, b) => a.timeMs - b.timeMs)
    const answered = all
      .filter(({ answer }) => answer)
      .sort((a, b) => b.answer!.timeMs - a.answer!.timeMs)
    const items: ReceivedReport[] = []
    for (const each of [...unanswered, ...answered]) {
      const report = await this.#ifVisible(each.patient, each, seesPrivate)
      if (report === undefined) continue
      if (items.length === LIMITS.listedMax) return { items, hasMore: !report.answer }
      items.push(report)
    }
    return { items, hasMore: false }
  }

  /** Records the institution's answer. The same answer may be repeated, but not changed. */
  answer(
    { patient, id, ...given }: ReportAnswer & Readonly<Record<'patient' | 'id' | 'by', string>>,
    seesPrivate: boolean,
  ): Promise<void> {
    return this.#change(patient, async (all) => {
      const report = all.find((each) => each.id === id)
      if (!report || !(await this.#ifVisible(patient, report, seesPrivate))) throw notFound()
      const answer = report.answer ?? { ...given, timeMs: this.#nowMs() }
      if (answer.outcome !== given.outcome || answer.message !== given.message)
        throw new Refusal(409, 'REPORT_ANSWERED', 'the report has another answer already')
      return all.map((each) => (each === report ? { ...each, answer } : each))
    })
  }

  /** Drops the reports that have expired, or whose patient or record was erased. */
  async #withoutEnded(all: RecordReport[], ended: Ended, patient: string): Promise<RecordReport[]> {
    const remaining = []
    for (const report of all) {
      if ([patient, report.subject].some(ended.hasPatient) || ended.hasTime(expiryOf(report)))
        continue
      // The report may be about a version that came after the erasure, so the record's present
      // state decides.
      const wasErased = ended.erasedAtMs(report.subject, report.record) > 0
      const isStillErased = wasErased && (await this.#readRecordState(patient, report)) === 'erased'
      if (!isStillErased) remaining.push(report)
    }
    return remaining
  }

  /**
   * Returns the report if the caller may see it. That depends on the record's present state,
   * because it may have become sensitive or been erased since the report was sent.
   */
  async #ifVisible<T extends RecordReport>(
    patient: string,
    report: T,
    seesPrivate: boolean,
  ): Promise<T | undefined> {
    if (report.isPrivate && !seesPrivate) return undefined
    const state = await this.#readRecordState(patient, report)
    if (state === 'normal') return report
    return state === 'sensitive' && seesPrivate ? { ...report, isPrivate: true } : undefined
  }

  #nowMs(): number {
    return this.#context.institution.client.nowMs()
  }

  store(): Promise<Store<RecordReport[]>> {
    return this.#context.store('record-reports', {
      bytesMax: FILE_BYTES_MAX,
      patientsOf: (all, patient) => [patient, ...all.map(({ subject }) => subject)],
      expiresAt: (all) => Math.min(...all.map(expiryOf)),
      without: async (...args) => unlessEmpty(await this.#withoutEnded(...args)),
    })
  }

  async #readAll(): Promise<ReceivedReport[]> {
    const all: ReceivedReport[] = []
    const store = await this.store()
    for await (const [patient, reports] of store.entries())
      all.push(...reports.map((each) => ({ ...each, patient })))
    return all
  }

  async #read(patient: string): Promise<RecordReport[]> {
    const store = await this.store()
    return (await store.get(patient)) ?? []
  }

  async #change(
    patient: string,
    change: (all: RecordReport[]) => RecordReport[] | Promise<RecordReport[]>,
  ): Promise<void> {
    const store = await this.store()
    await store.exclusive(patient, async () => {
      const all = await change(await this.#read(patient))
      await (all.length === 0 ? store.delete(patient) : store.put(patient, all))
    })
  }
}
