/** `POST $import`: stores an NDJSON body patient by patient, and reports the lines refused. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { flushIndex } from '../../../institution/ingest/flush-index.ts'
import { throughOutage } from '../../../institution/load/pace.ts'
import { SortedExport } from '../../../institution/load/sorted-export.ts'
import { progressText, storeParts, type Counts } from '../../../institution/load/store-parts.ts'
import { faultWarning } from '../../../interop/fhir/imperfect.ts'
import { WarningList } from '../../../interop/fhir/warnings.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { longBody } from '../../core/long-body.ts'
import { badRequest, forbidden, Refusal, refusalOf, tooLarge } from '../../core/refusal.ts'
import { authenticate, baseUrlOf, outcomeOf, sendFhir, type OutcomeIssue } from '../http.ts'
import { parseFhirJson } from '../json.ts'
import { labellerOf } from '../../core/labeller.ts'
import { ImportJobs, type ImportJob } from './jobs.ts'
import { linesOf, readLines, type Line, type LineNote } from './lines.ts'
import { divideLines } from './parts.ts'
import { refusedRepeats } from './repeats.ts'
import { refusedLine, type LineResult } from './store-lines.ts'
import { ImportThreads } from './threads.ts'
import { asRefusal } from '../write/refusals.ts'
import { groupedWarnings, warningOf, writeWarning } from '../write/responses.ts'
import { BODY_BYTES_MAX } from '../write/routes.ts'
import { ENTRIES_MAX, mayWriteSomething } from '../write/write.ts'

const PART_LIMITS = { linesMax: ENTRIES_MAX, bytesMax: BODY_BYTES_MAX }
const PATIENTS_PER_THREAD = 16
const ISSUES_MAX = 1000
/** A smaller import that a caller waits for starts again, so that its report lists every issue. */
const RESUMED_LINES_MIN = 100_000
const OUTCOMES = ['created', 'updated', 'unchanged', 'refused'] as const
const PAGE_LINES = 65_536

export async function bulkImport(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  // Otherwise a client that only reads could fill the disk with lines that are all refused.
  if (!mayWriteSomething(caller)) throw forbidden('the token has no scope to write a record')
  const isAsync = /\brespond-async\b/i.test(String(request.headers['prefer']))
  const jobs = context.service(ImportJobs)
  const job = jobs.start(caller)
  const run = new BulkImport(context, caller, job, isAsync)
  try {
    await run.read(longBody(request.raw))
  } catch (error) {
    jobs.remove(job)
    await run.close()
    reply.header('connection', 'close')
    throw asRefusal(error) ?? error
  }
  const report = run.store().finally(() => run.close())
  if (!isAsync) return sendFhir(reply, 200, await report.finally(() => jobs.remove(job)))
  context.spawn('import', async () => {
    const result = await report.catch((error: unknown) => refusalOf(error, context.logger))
    job.end = { result, timeMs: Date.now() }
  })
  return reply
    .code(202)
    .header('content-location', `${baseUrlOf(context)}/_import/${job.id}`)
    .send()
}

class BulkImport {
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #job: ImportJob
  readonly #isAsync: boolean
  readonly #threads: ImportThreads
  readonly #sorted = new SortedExport<LineNote>()
  /** A byte for each line, as its place in `OUTCOMES` plus one. */
  readonly #outcomes: Uint8Array[] = []
  readonly #errors: OutcomeIssue[] = []
  readonly #warnings = new WarningList()
  #unreadable = 0

  constructor(context: GatewayContext, caller: Caller, job: ImportJob, isAsync: boolean) {
    this.#context = context
    this.#caller = caller
    this.#job = job
    this.#isAsync = isAsync
    this.#threads = new ImportThreads(context, caller)
  }

  async read(body: AsyncIterable<Uint8Array>): Promise<void> {
    const options = { lineBytesMax: BODY_BYTES_MAX, labeller: labellerOf(this.#context) }
    const count = await readLines(body, this.#sorted, options, (line, refusal) => {
      this.#unreadable++
      this.#refuse({}, line, refusal)
    })
    if (count === 0) throw badRequest('the body has no line with a JSON resource')
  }

  /** Returns the report. */
  async store(): Promise<object> {
    const { institution } = this.#context
    const sorted = this.#sorted
    const job = this.#job
    const size = await sorted.finish()
    const checkpoints = await this.#context.service(ImportJobs).checkpoints()
    const key = JSON.stringify([job.owner, this.#caller.grant.scope, size])
    const isResumable = this.#isAsync || size.lines >= RESUMED_LINES_MIN
    const saved = isResumable ? await checkpoints.get(key) : undefined
    await this.#threads.start(size.lines)
    const threads = this.#threads.count
    const counts = await storeParts(institution, {
      sorted,
      size,
      saved,
      lanesMax: PATIENTS_PER_THREAD * Math.max(1, threads),
      async save(checkpoint) {
        if (isResumable) await checkpoints.put(key, { ...checkpoint, timeMs: Date.now() })
      },
      store: (part) => this.#storeLines(linesOf(sorted, part)),
      onProgress: (progress) => (job.progress = progressText(progress)),
    })
    const fields = { lines: size.lines, threads, ...this.#threads.stored }
    this.#context.logger.info(fields, 'a bulk import is stored')
    const warnings = await flushIndex(institution.door)
    if (saved)
      warnings.push(
        'this continued an earlier import, whose issues are not listed; send the body again to list all',
      )
    if (isResumable) await checkpoints.delete(key)
    return this.#report(
      { ...counts, refused: (counts['refused'] ?? 0) + this.#unreadable },
      warnings,
    )
  }

  async close(): Promise<void> {
    await Promise.all([this.#sorted.close(), this.#threads.close()])
  }

  /** A line that goes to several patients counts once, and a refusal wins. False for a repeat. */
  #count(counts: Counts, line: number, outcome: (typeof OUTCOMES)[number]): boolean {
    const page = (this.#outcomes[Math.floor(line / PAGE_LINES)] ??= new Uint8Array(PAGE_LINES))
    const earlier = OUTCOMES[page[line % PAGE_LINES]! - 1]
    if (earlier !== undefined && outcome !== 'refused') return false
    if (earlier !== undefined) counts[earlier] = (counts[earlier] ?? 0) - 1
    counts[outcome] = (counts[outcome] ?? 0) + 1
    page[line % PAGE_LINES] = OUTCOMES.indexOf(outcome) + 1
    return true
  }

  #note(counts: Counts, line: number, result: LineResult): void {
    if (!this.#count(counts, line, result.outcome)) return
    if (result.outcome === 'refused') {
      const { issue } = result
      if (this.#errors.length < ISSUES_MAX)
        this.#errors.push({ ...issue, diagnostics: `line ${line}: ${issue.diagnostics}` })
      return
    }
    if (result.fault) this.#warnings.add(faultWarning(`line ${line}: it`, result.fault))
    for (const each of result.warnings) this.#warnings.add(writeWarning(`line ${line}`, each))
  }

  #refuse(counts: Counts, line: number, refusal: Refusal): void {
    this.#note(counts, line, refusedLine(refusal))
  }

  async #storeLines(lines: readonly Line[]): Promise<Counts> {
    const counts: Counts = {}
    const repeats = refusedRepeats(lines, (line) => parseFhirJson(this.#sorted.read(line).bytes))
    for (const [{ number }, refusal] of repeats) this.#refuse(counts, number, refusal)
    if (repeats.size === lines.length) return counts
    const divided = divideLines(
      lines.filter((line) => !repeats.has(line)),
      PART_LIMITS,
    )
    for (const { number } of divided.tooLarge) {
      const limit = `${ENTRIES_MAX} resources and ${BODY_BYTES_MAX / 2 ** 20} MiB`
      this.#refuse(
        counts,
        number,
        tooLarge(`resources that refer to each other may be at most ${limit}`),
      )
    }
    for (const part of divided.parts) {
      const attempt = (): Promise<void> => this.#storePart(counts, part)
      await (this.#isAsync ? throughOutage(attempt, this.#context.signal) : attempt())
    }
    return counts
  }

  async #storePart(counts: Counts, lines: readonly Line[]): Promise<void> {
    if (this.#context.signal.aborted)
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'the gateway is stopping; try again')
    this.#job.cancel.signal.throwIfAborted()
    await this.#caller.recheck()
    const results = await this.#threads.store(
      lines.map((line) => this.#sorted.read(line).bytes),
      lines.some(({ patient }) => patient !== undefined),
      (count) => (counts['enrolled'] = (counts['enrolled'] ?? 0) + count),
    )
    results.forEach((result, at) => this.#note(counts, lines[at]!.number, result))
  }

  #report(counts: Counts, warnings: readonly string[]): object {
    const issues = [...this.#errors, ...warnings.map(warningOf), ...groupedWarnings(this.#warnings)]
    const parameter = [
      ...[...OUTCOMES, 'enrolled'].map((name) => ({ name, valueInteger: counts[name] ?? 0 })),
      ...(issues.length === 0 ? [] : [{ name: 'outcome', resource: outcomeOf(issues) }]),
    ]
    return { resourceType: 'Parameters', parameter }
  }
}
