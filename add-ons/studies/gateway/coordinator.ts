/** Runs the studies of this institution's researchers in the background, and records how they end. */
import { setTimeout as sleep } from 'node:timers/promises'
import { causeOf } from '../../../client/failed-call.ts'
import type { StudyStatus } from '../client/study-types.ts'
import { linesOf, marginOf } from '../datasets/series.ts'
import { millionths } from '../datasets/definition.ts'
import { PPM } from '../../../primitives/calls/anonymization.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { refusalOf } from '../../../gateway/core/refusal.ts'
import { institutionNames } from './studies-contract.ts'
import { makeModel } from './run-model.ts'
import { countNextWeek } from './run-series.ts'
import { makeTable } from './run-table.ts'
import { Run } from './run.ts'
import { siteNamesOf } from './site-names.ts'
import { requestedStudies, studyFiles, studyOf, type Requested } from './stores.ts'

const RETRY_PAUSE_MS = 3_000
const WARNINGS_SHOWN = 5

export class Coordinator {
  readonly #context: GatewayContext
  readonly #runs = new Map<string, { readonly run: Run; readonly ended: Promise<void> }>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Goes on with the stored run, unless it is going on already. */
  start(requested: Requested): void {
    const { id } = requested
    if (this.#runs.has(id)) return
    const run = new Run(this.#context, studyOf(requested))
    const ended = this.#drive(run, id).finally(() => this.#runs.delete(id))
    this.#runs.set(id, { run, ended })
    this.#context.spawn('running a study', () => ended)
  }

  /** Resolves when the run no longer changes the store. */
  async stop(id: string): Promise<void> {
    const { run, ended } = this.#runs.get(id) ?? {}
    if ((await (await requestedStudies(this.#context)).get(id))?.end === undefined) run?.stop()
    await ended
  }

  statusOf(requested: Requested): StudyStatus {
    const { id, requestedMs, tables, weeks, end } = requested
    const study = studyOf(requested)
    const run = end === undefined ? this.#runs.get(id)?.run : undefined
    const series = study.series && {
      lines: linesOf(study),
      weeks,
      margin: marginOf(study.series.epsilon, study.sites.length),
      epsilonSpent: (weeks.length * millionths(study.series.epsilon)) / PPM,
    }
    return {
      id,
      study,
      siteNames: siteNamesOf(this.#context, study),
      requestedMs,
      ...(end ?? { state: 'running', message: run?.activity ?? 'Starting.' }),
      waitingFor: run?.waitingFor ?? [],
      tables,
      ...(series && { series }),
      ...(study.model && { models: requested.models ?? [] }),
    }
  }

  async #drive(run: Run, id: string): Promise<void> {
    const store = await requestedStudies(this.#context)
    for (let now = (await store.get(id))!; now.end === undefined && !run.signal.aborted;) {
      const change = await this.#advance(run, now)
      if (change === undefined) continue
      now = { ...now, ...change }
      await store.put(id, now)
    }
  }

  /** Undefined if it must be tried again. */
  async #advance(run: Run, requested: Requested): Promise<Partial<Requested> | undefined> {
    const { logger } = this.#context
    try {
      run.nameOf = await institutionNames(this.#context)
      if (run.study.series !== undefined)
        return { weeks: [...requested.weeks, await countNextWeek(run, requested)] }
      if (run.study.model !== undefined) {
        const model = await makeModel(run, requested)
        const refusals = (model.sensitivity ?? [])
          .filter((result) => 'refusal' in result)
          .map(({ name }) => ` The sensitivity analysis ${name} was refused.`)
        const notes = [...refusals, ...warningNotes(model.warnings, 'manifest')].join('')
        const message = `Model ${model.number} is ready, with ${model.patients} patients.${notes}`
        return { models: [...(requested.models ?? []), model], end: { state: 'done', message } }
      }
      const table = await makeTable(run, requested)
      const notes = table.emptyColumns.map(
        (name) => ` No row has a value for ${name}; check its code and unit.`,
      )
      const findings = await (await studyFiles(this.#context, 'findings')).get(table.release)
      notes.push(...warningNotes(findings?.warnings, 'report'))
      const message = `Table ${table.number} is ready, with ${table.rows} rows.${notes.join('')}`
      return { tables: [...requested.tables, table], end: { state: 'done', message } }
    } catch (error) {
      if (run.signal.aborted) return undefined
      const known = error instanceof SteleError ? error : refusalOf(error, logger)
      const code = causeOf(known)!
      logger.warn({ study: requested.id, code }, 'a study was interrupted')
      if (!known.retryable) return { end: endOf(run, code, known.message) }
      run.activity = `Trying again, because ${known.message}.`
      await Promise.allSettled([sleep(RETRY_PAUSE_MS, undefined, { signal: run.signal })])
      return undefined
    }
  }
}

function warningNotes(warnings: readonly string[] = [], file: string): string[] {
  const notes = warnings.slice(0, WARNINGS_SHOWN).map((warning) => ` ${warning}`)
  return warnings.length > WARNINGS_SHOWN ? [...notes, ` The ${file} has more warnings.`] : notes
}

function endOf({ study }: Run, code: string, reason: string): NonNullable<Requested['end']> {
  if (study.series === undefined)
    return { state: 'failed', code, message: `Nothing was released: ${reason}.` }
  const state = code === 'STUDY_BUDGET_SPENT' ? 'stopped' : 'failed'
  return { state, code, message: `The series has stopped: ${reason}.` }
}
