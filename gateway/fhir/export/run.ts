/**
 * Runs one export: reads each permitted chart, and writes its resources to the spool.
 *
 * The spool is the export's stored output (spool.ts). An undo reverses a deletion or an erasure,
 * and its records are then called reopened.
 */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { retry } from '../../../primitives/async/retry.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { refusalOf } from '../../core/refusal.ts'
import { copiesAmong } from '../read/copy.ts'
import { matching } from '../search/criteria.ts'
import { outcomeOf, type OutcomeIssue } from '../http.ts'
import { locate } from '../locate.ts'
import { streamEverything } from '../interactions/everything.ts'
import { RequestReading } from '../read/reading.ts'
import { filledNamesOf } from '../read/record-names.ts'
import { mayHaveLinks } from '../read/scope-links.ts'
import { updatedMs, type Served } from '../read/served.ts'
import { allAccountsOf, readableCharts, versionKey } from '../readable.ts'
import { binaryAsDocument } from './binary.ts'
import { DELETED, deletionLine, noticesForExport } from './deleted.ts'
import type { ExportRequest } from './request.ts'
import type { Line, SpoolWriter } from './spool.ts'

export const OUTCOMES = 'OperationOutcome'
const CHARTS_AT_ONCE = 4
const RETRY_PAUSES_MS = [1_000, 4_000, 15_000, 60_000]

export interface Run {
  readonly caller: Caller
  readonly request: ExportRequest
  readonly spool: SpoolWriter
  readonly signal: AbortSignal
  /** Gets the accounts of the patients whom the request names. */
  readonly onNamed: (accounts: readonly string[]) => void
  readonly onProgress: (percent: number) => void
}

interface ChartToExport {
  readonly subject: string
  /** The ids of the records that an undo has restored since `_since`. */
  readonly reopened: ReadonlySet<string>
}

/** Runs a task, and repeats it after each of `RETRY_PAUSES_MS` while it fails with an outage. */
function retryOutages<T>(
  context: GatewayContext,
  signal: AbortSignal,
  task: () => Promise<T>,
): Promise<T> {
  signal.throwIfAborted()
  const throwAsRefusal = (error: unknown): never => {
    signal.throwIfAborted()
    throw refusalOf(error, context.logger)
  }
  return retry(() => task().catch(throwAsRefusal), {
    attempts: RETRY_PAUSES_MS.length + 1,
    pauseMs: (attempt) => RETRY_PAUSES_MS[attempt - 1]!,
    signal,
  })
}

/** Writes the warnings, the deletions and every chart to the spool, and reports the progress. */
export async function runExport(context: GatewayContext, run: Run): Promise<void> {
  const { request, spool, signal } = run
  const addIssue = (issue: OutcomeIssue, subject?: string): Promise<void> =>
    spool.add(OUTCOMES, { text: JSON.stringify(outcomeOf([issue])), ...(subject && { subject }) })

  for (const diagnostics of request.ignored)
    await addIssue({ severity: 'warning', code: 'not-supported', diagnostics })
  const subjects = await retryOutages(context, signal, () => listAccounts(context, run))
  if (request.patients !== undefined) run.onNamed(subjects)
  const notices = await retryOutages(context, signal, () =>
    noticesForExport(context, run.caller, request, subjects),
  )
  for (const notice of notices) if (notice.isGone) await spool.add(DELETED, deletionLine(notice))
  const undosBySubject = Map.groupBy(
    notices.filter(({ isGone }) => !isGone),
    ({ subject }) => subject,
  )
  let chartsDone = 0
  await forEachBounded(subjects, CHARTS_AT_ONCE, async (subject) => {
    const reopened = new Set(undosBySubject.get(subject)?.map(({ record }) => record))
    const gaps = await exportChart(context, run, { subject, reopened })
    for (const gap of gaps) {
      const diagnostics = `Patient/${subject}: ${gap}`
      await addIssue({ severity: 'error', code: 'incomplete', diagnostics }, subject)
    }
    chartsDone += 1
    run.onProgress(Math.floor((100 * chartsDone) / subjects.length))
  })
  await spool.finish()
}

/** Writes one chart to the spool, and returns a message for each part that could not be read. */
function exportChart(context: GatewayContext, run: Run, chart: ChartToExport): Promise<string[]> {
  // A chart is read again from its start after an outage, so remember what is in the spool already.
  const spooledVersions = new Set<string>()
  let attempts = 0
  return retryOutages(context, run.signal, async () => {
    attempts += 1
    const mayRetry = attempts <= RETRY_PAUSES_MS.length
    for await (const part of readPatient(context, run, chart, mayRetry)) {
      if ('gaps' in part) return part.gaps
      run.signal.throwIfAborted()
      for (const served of part.resources) {
        const key = versionKey(served.record, served.version)
        if (spooledVersions.has(key)) continue
        await run.spool.add(served.type, toLine(served, key, chart.subject))
        spooledVersions.add(key)
      }
    }
    return []
  })
}

/** Makes a resource's line. One from another chart is a provider that this chart cites. */
function toLine(served: Served, key: string, subject: string): Line {
  const { type, id, json, timeMs } = served
  const origin = toHex(served.subject) === subject ? { version: key } : { shared: id }
  const names = filledNamesOf(json)
  const [copy] = copiesAmong([served])
  const line = { text: JSON.stringify(json), subject, copy, names, ...origin }
  // Only a packed version has a time, and only such a version has links.
  return mayHaveLinks(type) && timeMs !== undefined ? { ...line, mayHaveLinks: true } : line
}

/**
 * Lists the accounts to export. A named patient who is withheld or does not exist is left out
 * without a remark.
 */
async function listAccounts(context: GatewayContext, { caller, request }: Run): Promise<string[]> {
  if (request.patients !== undefined) {
    const subjects = new Set<string>()
    for (const id of request.patients) {
      const named = await locate({ context, caller }, 'Patient', id)
      for (const account of await allAccountsOf(context, named.id)) subjects.add(account)
    }
    return [...subjects]
  }
  return (await readableCharts(context, caller, {})).map(({ subject }) => subject)
}

/** Yields a chart's resources in batches, and last the messages on what could not be read. */
async function* readPatient(
  context: GatewayContext,
  { caller, request: { types, sinceMs: since, filters } }: Run,
  { subject, reopened }: ChartToExport,
  mayRetry: boolean,
): AsyncGenerator<{ readonly resources: Served[] } | { readonly gaps: string[] }> {
  await caller.recheck()
  // Asked now, so that a consent that has ended meanwhile leaves no denial in the trail.
  const readable = await readableCharts(context, caller, { subject })
  if (readable.length === 0) return
  const reading = new RequestReading(context, caller)
  const wantsDocuments = types === undefined || types.includes('DocumentReference')
  const wrapsBinaries = caller.scopes.allows('DocumentReference', 'r') && wantsDocuments
  // An undo makes no new version, so `since` alone would leave out the reopened records. After one,
  // the whole chart is read, and filtered here instead.
  const hasUndo = reopened.size > 0
  const isChanged = (each: Served): boolean =>
    !hasUndo || updatedMs(each) >= since! || reopened.has(toHex(each.record))
  try {
    const options = {
      types: types && wrapsBinaries ? [...types, 'Binary'] : types,
      since: hasUndo ? undefined : since,
    }
    for await (const opened of streamEverything(reading, fromHex(subject), options)) {
      const changed = opened.filter(isChanged)
      const batch = wrapsBinaries
        ? await Promise.all(changed.map((each) => binaryAsDocument(reading, each)))
        : changed
      const matches = await Promise.all(filters.map((query) => matching(reading, query, batch)))
      const filterMatches = new Set(matches.flat())
      /**
       * A type without a `_typeFilter` passes whole. Any other resource must match one of its
       * filters.
       */
      const passesFilters = (each: Served): boolean =>
        filterMatches.has(each) || !filters.some(({ type }) => type === each.type)
      yield { resources: batch.filter(passesFilters) }
    }
    // Throw if an outage makes the whole chart look empty. The last attempt reports gaps instead.
    if (mayRetry) reading.requireInReach()
    yield { gaps: reading.issues.map(({ diagnostics }) => diagnostics) }
  } catch (error) {
    // One chart that cannot be read must not cost the others, so a lasting error becomes a gap.
    const refusal = refusalOf(error, context.logger)
    if (refusal.retryable) throw refusal
    yield { gaps: [refusal.message] }
  }
}
