/** Runs a bulk import: stores an NDJSON body patient by patient, and reports the lines refused. */
import { flushIndex } from '../../../institution/ingest/flush-index.ts'
import { throughOutage } from '../../../institution/load/pace.ts'
import type { IndexedPart } from '../../../institution/load/sort-thread.ts'
import { SortedExport, type ExportSize } from '../../../institution/load/sorted-export.ts'
import {
  progressText,
  storeParts,
  type Checkpoint,
  type Counts,
} from '../../../institution/load/store-parts.ts'
import { faultWarning } from '../../../interop/fhir/imperfect.ts'
import { WarningList } from '../../../interop/fhir/warnings.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, Refusal, tooLarge } from '../../core/refusal.ts'
import { outcomeOf, type OutcomeIssue } from '../http.ts'
import { parseFhirJson } from '../json.ts'
import { labellerOf } from '../../core/labeller.ts'
import { chartsOf } from './charts.ts'
import { judgeLines, type JudgedLine } from './judge-lines.ts'
import { linesOf, readLines, type LineNote } from './lines.ts'
import { divideLines } from './parts.ts'
import { refusedRepeats } from './repeats.ts'
import { refusedLine, storeLines, type Around, type LineResult } from './store-lines.ts'
import { noPatient } from '../write/refusals.ts'
import { groupedWarnings, warningOf, writeWarning } from '../write/responses.ts'
import { BODY_BYTES_MAX } from '../write/routes.ts'
import { ENTRIES_MAX } from '../write/write.ts'

const PART_LIMITS = { linesMax: ENTRIES_MAX, bytesMax: BODY_BYTES_MAX }
const PATIENTS_AT_ONCE = 16
const ISSUES_MAX = 1000
const OUTCOMES = ['created', 'updated', 'unchanged', 'refused'] as const
const PAGE_LINES = 65_536
const UNCLEAR =
  'it names no patient, and its links with other lines do not tell clearly whose it is'

/** What became of lines that were stored together. It is JSON, because a job keeps it. */
export interface StoredBatch {
  readonly results: readonly LineResult[]
  readonly enrolled: number
}

/** What the job around an import decides. */
export interface ImportControl {
  /** Aborts when the import is cancelled. */
  readonly signal: AbortSignal
  /** Nobody waits for the answer, so the import waits for a node or custodian that is away. */
  readonly isAsync: boolean
  readonly saved: Checkpoint | undefined
  readonly save: (checkpoint: Checkpoint) => Promise<void>
  readonly onProgress: (text: string) => void
  /**
   * Every write passes here, and the report is made of what it returns. The same body must give the
   * same batches under the same names: a resumed job answers for those that it has stored before.
   */
  readonly once: (
    batch: string,
    store: (around?: Around) => Promise<StoredBatch>,
  ) => Promise<StoredBatch>
}

/** Call `read`, `sort` and `store` in this order, and `close` in any case. */
export class BulkImport {
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #sorted = new SortedExport<LineNote>()
  /** A byte for each line, as its place in `OUTCOMES` plus one. */
  readonly #outcomes: Uint8Array[] = []
  readonly #errorsByLine = new Map<number, OutcomeIssue>()
  readonly #warnings = new WarningList()
  #unreadable = 0

  constructor(context: GatewayContext, caller: Caller) {
    this.#context = context
    this.#caller = caller
  }

  async read(body: AsyncIterable<Uint8Array>): Promise<void> {
    const options = { lineBytesMax: BODY_BYTES_MAX, labeller: labellerOf(this.#context) }
    const count = await readLines(body, this.#sorted, options, (line, refusal) => {
      this.#unreadable++
      this.#refuse({}, line, refusal)
    })
    if (count === 0) throw badRequest('the body has no line with a JSON resource')
  }

  async sort(): Promise<ExportSize> {
    const size = await this.#sorted.finish()
    // Release 0.3.0 divided the same lines into other parts, so its checkpoints must not match.
    return { ...size, digest: `2-${size.digest}` }
  }

  /** Returns the report. */
  async store(size: ExportSize, control: ImportControl): Promise<object> {
    const { institution } = this.#context
    const sorted = this.#sorted
    const { saved, save } = control
    const counts = await storeParts(institution, {
      sorted,
      size,
      saved,
      lanesMax: PATIENTS_AT_ONCE,
      save,
      store: (part) => this.#storePart(part, control),
      onProgress: (progress) => control.onProgress(progressText(progress)),
    })
    this.#context.logger.info({ lines: size.lines }, 'a bulk import is stored')
    const warnings = await flushIndex(institution.door)
    if (saved)
      warnings.push(
        'this continued an earlier import, whose issues are not listed; send the body again to list all',
      )
    const refused = (counts['refused'] ?? 0) + this.#unreadable
    const unchanged = (counts['unchanged'] ?? 0) + (await sorted.countDropped())
    return this.#report({ ...counts, refused, unchanged }, warnings)
  }

  async close(): Promise<void> {
    await this.#sorted.close()
  }

  /**
   * A line that goes to several patients counts once, by the first of its outcomes in `OUTCOMES`.
   * So it counts as refused only if no chart takes it. Returns false if an earlier outcome stands.
   */
  #count(counts: Counts, line: number, outcome: (typeof OUTCOMES)[number]): boolean {
    const page = (this.#outcomes[Math.floor(line / PAGE_LINES)] ??= new Uint8Array(PAGE_LINES))
    const earlier = OUTCOMES[page[line % PAGE_LINES]! - 1]
    if (earlier !== undefined && OUTCOMES.indexOf(earlier) <= OUTCOMES.indexOf(outcome))
      return false
    if (earlier !== undefined) counts[earlier] = (counts[earlier] ?? 0) - 1
    counts[outcome] = (counts[outcome] ?? 0) + 1
    page[line % PAGE_LINES] = OUTCOMES.indexOf(outcome) + 1
    return true
  }

  #note(counts: Counts, line: number, result: LineResult): void {
    if (!this.#count(counts, line, result.outcome)) return
    if (result.outcome === 'refused') {
      const { issue } = result
      if (this.#errorsByLine.size < ISSUES_MAX)
        this.#errorsByLine.set(line, {
          ...issue,
          diagnostics: `line ${line}: ${issue.diagnostics}`,
        })
      return
    }
    this.#errorsByLine.delete(line)
    if (result.fault) this.#warnings.add(faultWarning(`line ${line}: it`, result.fault))
    for (const each of result.warnings) this.#warnings.add(writeWarning(`line ${line}`, each))
  }

  #refuse(counts: Counts, line: number, refusal: Refusal): void {
    this.#note(counts, line, refusedLine(refusal))
  }

  async #storePart(part: IndexedPart, control: ImportControl): Promise<Counts> {
    const counts: Counts = {}
    const lines = linesOf(this.#sorted, part)
    if (part.isCutShort) {
      const refusal = tooLarge("its patient's lines cite too many others; are the ids unique?")
      for (const { number, role } of lines)
        if (role === 'own') this.#refuse(counts, number, refusal)
      return counts
    }
    const judging = { labeller: labellerOf(this.#context), signal: control.signal }
    const { charts, unclear } = chartsOf(part.stage, await judgeLines(this.#sorted, lines, judging))
    for (const { number } of unclear) this.#refuse(counts, number, noPatient(UNCLEAR))
    for (const chart of charts) await this.#storeChart(counts, chart, control)
    return counts
  }

  async #storeChart(
    counts: Counts,
    lines: readonly JudgedLine[],
    control: ImportControl,
  ): Promise<void> {
    const repeats = refusedRepeats(lines, (line) => parseFhirJson(this.#sorted.read(line).bytes))
    for (const [{ number }, refusal] of repeats) this.#refuse(counts, number, refusal)
    if (repeats.size === lines.length) return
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
    for (const batch of divided.parts) {
      const numbers = batch.map(({ number }) => number).join()
      const name = `${lines[0]!.number} ${sha256Hex(Buffer.from(numbers))}`
      const { results, enrolled } = await control.once(name, (around) =>
        this.#storeBatch(batch, control, around),
      )
      counts['enrolled'] = (counts['enrolled'] ?? 0) + enrolled
      results.forEach((result, at) => this.#note(counts, batch[at]!.number, result))
    }
  }

  async #storeBatch(
    lines: readonly JudgedLine[],
    control: ImportControl,
    around?: Around,
  ): Promise<StoredBatch> {
    const { signal } = this.#context
    let enrolled = 0
    const attempt = async (): Promise<LineResult[]> => {
      if (signal.aborted)
        throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'the gateway is stopping; try again')
      control.signal.throwIfAborted()
      await this.#caller.recheck()
      return storeLines(
        this.#context,
        this.#caller,
        lines.map((line) => ({ ...line, bytes: this.#sorted.read(line).bytes })),
        (count) => (enrolled += count),
        around,
      )
    }
    const results = await (control.isAsync ? throughOutage(attempt, signal) : attempt())
    return { results, enrolled }
  }

  #report(counts: Counts, warnings: readonly string[]): object {
    const issues = [
      ...this.#errorsByLine.values(),
      ...warnings.map(warningOf),
      ...groupedWarnings(this.#warnings),
    ]
    const parameter = [
      ...[...OUTCOMES, 'enrolled'].map((name) => ({ name, valueInteger: counts[name] ?? 0 })),
      ...(issues.length === 0 ? [] : [{ name: 'outcome', resource: outcomeOf(issues) }]),
    ]
    return { resourceType: 'Parameters', parameter }
  }
}
