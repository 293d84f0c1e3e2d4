/**
 * Runs a bulk import: stores an NDJSON body patient by patient, and reports the lines refused.
 *
 * The lines are sorted into parts, each with the lines of one patient, or of several who may be
 * one. A part is divided into charts (charts.ts), and a chart's lines into batches that fit one
 * write. A line's role is `own` in the part that is responsible for it.
 */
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
import { sha256Hex } from '../../../primitives/hash.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { labellerOf } from '../../core/labeller.ts'
import { badRequest, Refusal, tooLarge } from '../../core/refusal.ts'
import { parseFhirJson } from '../json.ts'
import { noPatient } from '../write/shared/refusals.ts'
import { BODY_BYTES_MAX } from '../write/http/routes.ts'
import { ENTRIES_MAX } from '../write/shared/write.ts'
import { chartsOf } from './charts.ts'
import { judgeLines, type JudgedLine } from './judge-lines.ts'
import { linesOf, readLines, type LineNote } from './lines.ts'
import { divideLines } from './parts.ts'
import { refusedRepeats } from './repeats.ts'
import { addCounts, ImportReport } from './report.ts'
import { refusedLine, storeLines, type LineResult, type StoreWrapper } from './store-lines.ts'

const PART_LIMITS = { linesMax: ENTRIES_MAX, bytesMax: BODY_BYTES_MAX }
const PATIENTS_AT_ONCE = 16
const UNCLEAR_PATIENT =
  'it names no patient, and its links with other lines do not tell clearly whose it is'

/** What became of lines that were stored together. It is JSON, because a job keeps it. */
export interface StoredBatch {
  readonly results: readonly LineResult[]
  readonly enrolled: number
}

/** What the job that runs an import provides to it. */
export interface ImportControl {
  /** Aborts when the import is cancelled. */
  readonly signal: AbortSignal
  /** Nobody waits for the answer, so the import waits for a node or custodian that is away. */
  readonly isAsync: boolean
  /** The caller sent `Prefer: handling=strict`, so a chart that would be doubled is refused. */
  readonly isStrict: boolean
  readonly saved: Checkpoint | undefined
  readonly save: (checkpoint: Checkpoint) => Promise<void>
  readonly onProgress: (text: string) => void
  /**
   * Stores a batch by calling `store`, unless a resumed job has its results already. The same body
   * must therefore give the same batches under the same names.
   */
  readonly storeOnce: (
    batch: string,
    store: (wrapper?: StoreWrapper) => Promise<StoredBatch>,
  ) => Promise<StoredBatch>
}

/** Call `read`, `sort` and `store` in this order, and `close` in any case. */
export class BulkImport {
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #sorted = new SortedExport<LineNote>()
  readonly #report = new ImportReport()
  #unreadableLineCount = 0

  constructor(context: GatewayContext, caller: Caller) {
    this.#context = context
    this.#caller = caller
  }

  async read(body: AsyncIterable<Uint8Array>): Promise<void> {
    const options = { lineBytesMax: BODY_BYTES_MAX, labeller: labellerOf(this.#context) }
    const count = await readLines(body, this.#sorted, options, (line, refusal) => {
      this.#unreadableLineCount++
      this.#report.refuse([{ number: line }], refusal)
    })
    if (count === 0) throw badRequest('the body has no line with a JSON resource')
  }

  async sort(): Promise<ExportSize> {
    const size = await this.#sorted.finish()
    // Release 0.3.0 divided the same lines into other parts, so its checkpoints must not match.
    return { ...size, digest: `2-${size.digest}` }
  }

  /** Stores the sorted lines, and returns the report. */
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
    const warnings = await flushIndex(institution.custodian)
    if (saved)
      warnings.push(
        'this continued an earlier import, whose issues are not listed; send the body again to list all',
      )
    const refused = (counts['refused'] ?? 0) + this.#unreadableLineCount
    const unchanged = (counts['unchanged'] ?? 0) + (await sorted.countDropped())
    return this.#report.toParameters({ ...counts, refused, unchanged }, warnings)
  }

  async close(): Promise<void> {
    await this.#sorted.close()
  }

  /** Stores one part of the sorted lines, chart by chart, and returns its counts. */
  async #storePart(part: IndexedPart, control: ImportControl): Promise<Counts> {
    const lines = linesOf(this.#sorted, part)
    if (part.isCutShort) {
      const refusal = tooLarge("its patient's lines cite too many others; are the ids unique?")
      return this.#report.refuse(
        lines.filter(({ role }) => role === 'own'),
        refusal,
      )
    }
    const judging = { labeller: labellerOf(this.#context), signal: control.signal }
    const { charts, unclear } = chartsOf(part.stage, await judgeLines(this.#sorted, lines, judging))
    let counts = this.#report.refuse(unclear, noPatient(UNCLEAR_PATIENT))
    for (const chart of charts) counts = addCounts(counts, await this.#storeChart(chart, control))
    return counts
  }

  /** Stores one chart's lines in batches, adds their results to the report, and returns counts. */
  async #storeChart(lines: readonly JudgedLine[], control: ImportControl): Promise<Counts> {
    const repeats = refusedRepeats(lines, (line) => parseFhirJson(this.#sorted.read(line).bytes))
    let counts = this.#report.record(
      [...repeats].map(([{ number }, refusal]) => ({ line: number, result: refusedLine(refusal) })),
    )
    if (repeats.size === lines.length) return counts
    const divided = divideLines(
      lines.filter((line) => !repeats.has(line)),
      PART_LIMITS,
    )
    if (divided.tooLarge.length > 0) {
      const limit = `${ENTRIES_MAX} resources and ${BODY_BYTES_MAX / 2 ** 20} MiB`
      const refusal = tooLarge(`resources that refer to each other may be at most ${limit}`)
      counts = addCounts(counts, this.#report.refuse(divided.tooLarge, refusal))
    }
    for (const batch of divided.parts) {
      const lineNumbers = batch.map(({ number }) => number).join()
      const name = `${lines[0]!.number} ${sha256Hex(Buffer.from(lineNumbers))}`
      const { results, enrolled } = await control.storeOnce(name, (wrapper) =>
        this.#storeBatch(batch, control, wrapper),
      )
      const byLine = results.map((result, at) => ({ line: batch[at]!.number, result }))
      counts = addCounts(counts, { enrolled, ...this.#report.record(byLine) })
    }
    return counts
  }

  /** Stores lines in one write. An import in the background tries again through an outage. */
  async #storeBatch(
    lines: readonly JudgedLine[],
    control: ImportControl,
    wrapper?: StoreWrapper,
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
        {
          isStrict: control.isStrict,
          onEnrolled(count) {
            enrolled += count
          },
        },
        wrapper,
      )
    }
    const results = await (control.isAsync ? throughOutage(attempt, signal) : attempt())
    return { results, enrolled }
  }
}
