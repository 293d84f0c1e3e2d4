/** Reads the charts of one export into its spool. */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { retry } from '../../../primitives/retry.ts'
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
import type { SpoolWriter } from './spool.ts'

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

export async function runExport(context: GatewayContext, run: Run): Promise<void> {
  const { request, spool, signal } = run
  const note = (issue: OutcomeIssue, subject?: string): Promise<void> =>
    spool.add(OUTCOMES, { text: JSON.stringify(outcomeOf([issue])), ...(subject && { subject }) })
  const patiently = <T>(task: () => Promise<T>): Promise<T> => {
    signal.throwIfAborted()
    const refused = (error: unknown): never => {
      signal.throwIfAborted()
      throw refusalOf(error, context.logger)
    }
    return retry(() => task().catch(refused), {
      attempts: RETRY_PAUSES_MS.length + 1,
      pauseMs: (attempt) => RETRY_PAUSES_MS[attempt - 1]!,
      signal,
    })
  }

  for (const diagnostics of request.ignored)
    await note({ severity: 'warning', code: 'not-supported', diagnostics })
  const subjects = await patiently(() => subjectsOf(context, run))
  if (request.patients !== undefined) run.onNamed(subjects)
  const notices = await patiently(() => noticesForExport(context, run.caller, request, subjects))
  for (const notice of notices) if (notice.isGone) await spool.add(DELETED, deletionLine(notice))
  const undone = Map.groupBy(
    notices.filter(({ isGone }) => !isGone),
    ({ subject }) => subject,
  )
  let done = 0
  await forEachBounded(subjects, CHARTS_AT_ONCE, async (subject) => {
    // A chart is read again from its start after an outage.
    const written = new Set<string>()
    const reopened = new Set(undone.get(subject)?.map(({ record }) => record))
    let attempts = 0
    const gaps = await patiently(async () => {
      const found: string[] = []
      const mayRetry = attempts++ < RETRY_PAUSES_MS.length
      for await (const batch of readPatient(context, run, { subject, reopened }, found, mayRetry)) {
        signal.throwIfAborted()
        for (const served of batch) {
          const { type, id, json, record, version, timeMs, subject: home } = served
          const key = versionKey(record, version)
          if (written.has(key)) continue
          const tie = toHex(home) === subject ? { version: key } : { shared: id }
          // Only a packed version has a time, and only such a version has links.
          const links = mayHaveLinks(type) && timeMs !== undefined && { mayHaveLinks: true }
          const names = filledNamesOf(json)
          const [copy] = copiesAmong([served])
          await spool.add(type, {
            text: JSON.stringify(json),
            subject,
            copy,
            names,
            ...tie,
            ...links,
          })
          written.add(key)
        }
      }
      return found
    })
    for (const gap of gaps) {
      const diagnostics = `Patient/${subject}: ${gap}`
      await note({ severity: 'error', code: 'incomplete', diagnostics }, subject)
    }
    run.onProgress(Math.floor((100 * ++done) / subjects.length))
  })
  await spool.finish()
}

/** A named patient who is withheld or does not exist is left out without a remark. */
async function subjectsOf(context: GatewayContext, { caller, request }: Run): Promise<string[]> {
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

/** Yields a chart in batches, and adds to `gaps` what could not be read. */
async function* readPatient(
  context: GatewayContext,
  { caller, request: { types, sinceMs: since, filters } }: Run,
  { subject, reopened }: { readonly subject: string; readonly reopened: ReadonlySet<string> },
  gaps: string[],
  mayRetry: boolean,
): AsyncGenerator<Served[]> {
  await caller.recheck()
  // Asked now, so that a consent that has ended meanwhile leaves no denial in the trail.
  const readable = await readableCharts(context, caller, { subject })
  if (readable.length === 0) return
  const reading = new RequestReading(context, caller)
  const wraps =
    caller.scopes.allows('DocumentReference', 'r') && (types?.includes('DocumentReference') ?? true)
  // An undo makes no new version, so `since` alone would leave out the records that it has opened.
  const hasUndo = reopened.size > 0
  const isDue = (each: Served): boolean =>
    !hasUndo || updatedMs(each) >= since! || reopened.has(toHex(each.record))
  try {
    const options = {
      types: types && wraps ? [...types, 'Binary'] : types,
      since: hasUndo ? undefined : since,
    }
    for await (const opened of streamEverything(reading, fromHex(subject), options)) {
      const read = opened.filter(isDue)
      const batch = wraps
        ? await Promise.all(read.map((each) => binaryAsDocument(reading, each)))
        : read
      const matches = await Promise.all(filters.map((query) => matching(reading, query, batch)))
      const kept = new Set(matches.flat())
      yield batch.filter(
        (each) => kept.has(each) || !filters.some(({ type }) => type === each.type),
      )
    }
    if (mayRetry) reading.requireInReach()
    gaps.push(...reading.issues.map(({ diagnostics }) => diagnostics))
  } catch (error) {
    // One chart that cannot be read must not cost the others.
    const refusal = refusalOf(error, context.logger)
    if (refusal.retryable) throw refusal
    gaps.push(refusal.message)
  }
}
