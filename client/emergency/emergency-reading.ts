/** Reads a patient's accounts after a step of break-glass, and adds the cautions to what was read. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { openChart, type OpenedChart } from '../actions/open-chart.ts'
import { readMergedChart, type MergedChart, type MergedChartInput } from '../actions/read-chart.ts'
import type { ChartResource, WholeChartOptions } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { outageOf } from '../outage/marks.ts'
import { EMERGENCY_CAUTION, HISTORY_CAUTION, MEDICINES_CAUTION } from './caution.ts'
import { MISSING_CAUTION, OLDER_CAUTION, outageCaution, SUMMARY_CAUTION } from './caution.ts'
import type { firstStep } from './declaration.ts'
import { declareAll, type Declared } from './declare-all.ts'
import { identityConflictOf } from './identity-conflict.ts'
import type { BreakGlassInput, BreakGlassOptions, EmergencyChart } from './types.ts'

const USE = { action: 'read', purpose: 'BTG', capacity: 'emergency' } as const

export class EmergencyReading {
  readonly #client: Client
  readonly #declared: Declared
  readonly #input: MergedChartInput
  readonly #options: WholeChartOptions
  /** Format 1 records may wait for the second step. */
  #hasOlder = false
  /** It is loaded with the first care plan, because its terminology is large. */
  #trimCarePlan: ((plan: ChartResource) => ChartResource) | undefined

  /** Takes the step at each account. Throws the first failure if it succeeded at none. */
  static async after(
    step: typeof firstStep,
    client: Client,
    input: BreakGlassInput,
    options: BreakGlassOptions,
  ): Promise<EmergencyReading> {
    const declared = await declareAll(step, client, input, options)
    return new EmergencyReading(client, declared, input, options)
  }

  private constructor(
    client: Client,
    declared: Declared,
    { subjects: _subjects, ...asked }: BreakGlassInput,
    { onDeclared: _onDeclared, ...options }: BreakGlassOptions,
  ) {
    this.#client = client
    this.#declared = declared
    const accounts = declared.emergencies.map(({ subject }) => ({ subject }))
    this.#input = { ...asked, ...USE, accounts }
    const onOlderAtSecondStep = (): void => void (this.#hasOlder = true)
    this.#options = { partial: true, ...options, onOlderAtSecondStep }
  }

  /** Whether the second step has been taken at some account. */
  get isAnyFull(): boolean {
    return this.#declared.emergencies.some(({ full }) => full)
  }

  /** Reads all that the step allows. */
  async readAll(): Promise<EmergencyChart> {
    const chart = await readMergedChart(this.#client, this.#input, this.#options)
    await this.#prepareTrimming(chart)
    return this.#withCautions({ chart, isWhole: true })
  }

  /** Opens what the summary needs, as `openChart` does. */
  async open(): Promise<OpenedChart<EmergencyChart>> {
    const opened = await openChart(this.#client, this.#input, this.#hidingPlans(this.#options))
    await this.#prepareTrimming(opened.chart)
    const shown = {
      chart: this.#withCautions(opened),
      isWhole: opened.isWhole,
      loadedSinceMs: opened.loadedSinceMs.bind(opened),
    }
    const show = (): void =>
      void Object.assign(shown, { chart: this.#withCautions(opened), isWhole: opened.isWhole })
    /** A load that fails may still have dropped an account. */
    const showAfter = (load: Promise<void>): Promise<void> => {
      const before = opened.chart
      return load.finally(async () => {
        await this.#prepareTrimming(opened.chart)
        if (opened.chart !== before) show()
      })
    }
    const loads: Pick<OpenedChart, 'loadMore' | 'loadAll' | 'forget'> = {
      loadMore: (part, options = {}) =>
        showAfter(opened.loadMore(part, this.#hidingPlans(options))),
      loadAll: (options = {}) => showAfter(opened.loadAll(this.#hidingPlans(options))),
      forget(subject) {
        opened.forget(subject)
        show()
      },
    }
    return Object.assign(shown, loads)
  }

  /** A care plan is in the summary only for its code status, so the rest waits for the second step. */
  #mustTrim({ subject, descriptor }: ChartResource): boolean {
    return (
      descriptor.resourceType === 'CarePlan' &&
      !this.#declared.emergencies.some((each) => each.full && equalBytes(each.subject, subject))
    )
  }

  /** Keeps care plans from `keep` until they are trimmed. */
  #hidingPlans(options: WholeChartOptions): WholeChartOptions {
    const { keep } = options
    return keep
      ? { ...options, keep: (each) => (this.#mustTrim(each) ? each : keep(each)) }
      : options
  }

  async #prepareTrimming({ resources }: MergedChart): Promise<void> {
    if (resources.some((each) => this.#mustTrim(each)))
      this.#trimCarePlan ??= (await import('./care-plans.ts')).withOnlyCodeStatus
  }

  #withCautions({ chart, isWhole }: Pick<OpenedChart, 'chart' | 'isWhole'>): EmergencyChart {
    const { emergencies, tried } = this.#declared
    const isFull = emergencies.every(({ full }) => full)
    const later = isFull ? [] : [SUMMARY_CAUTION, this.#hasOlder && OLDER_CAUTION]
    const identityConflict = identityConflictOf(chart.resources)
    const outage = outageOf(this.#client)
    const caution = [
      outage && outageCaution(outage.sinceMs),
      identityConflict?.warning,
      chart.missing.length > 0 && MISSING_CAUTION,
      !isFull && MEDICINES_CAUTION,
      EMERGENCY_CAUTION,
      ...later,
      !isWhole && HISTORY_CAUTION,
    ]
      .filter(Boolean)
      .join(' ')
    const failed = [...this.#declared.failed]
    for (const each of chart.failed)
      if (!failed.some(({ subject }) => equalBytes(subject, each.subject))) failed.push(each)
    const added = [
      ...this.#declared.added,
      ...(chart.added ?? []).filter(({ subject }) => !tried.has(toHex(subject))),
    ]
    return {
      ...chart,
      // A plan that cannot be trimmed yet is left out.
      resources: chart.resources.flatMap((each) =>
        this.#mustTrim(each) ? (this.#trimCarePlan?.(each) ?? []) : each,
      ),
      failed,
      ...(added.length > 0 && { added }),
      ...(outage && { outage: { sinceMs: outage.sinceMs } }),
      emergencies,
      caution,
      identityConflict,
    }
  }
}
