/** `POST $import`: stores an NDJSON body patient by patient, and reports the lines refused. */
import type { Readable } from 'node:stream'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { ScratchStore } from '../../../host/scratch-store.ts'
import { flushIndex } from '../../../institution/flush-index.ts'
import { faultWarning } from '../../../interop/fhir/imperfect.ts'
import { asText } from '../../../interop/fhir/json.ts'
import { WarningList } from '../../../interop/fhir/warnings.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, forbidden, tooLarge, type Refusal } from '../../core/refusal.ts'
import { authenticate, outcomeOf, outcomeOfRefusal, sendFhir, type OutcomeIssue } from '../http.ts'
import { isFhirId } from '../ids.ts'
import { labellerOf } from '../../core/labeller.ts'
import { groupLines, readLines, type Line } from './import-lines.ts'
import { divideLines } from './import-parts.ts'
import { importedWrite, uuidFrom, type Imported } from './imported.ts'
import { asRefusal } from './refusals.ts'
import { groupedWarnings, warningOf, writeWarning } from './responses.ts'
import { BODY_BYTES_MAX, IMPORT_BYTES_MAX } from './routes.ts'
import { transact } from './transact.ts'
import { ENTRIES_MAX, mayWriteSomething, writeOf } from './write.ts'

const LIMITS = { bytesMax: IMPORT_BYTES_MAX, lineBytesMax: BODY_BYTES_MAX, linesMax: 1_000_000 }
const PART_LIMITS = { linesMax: ENTRIES_MAX, bytesMax: BODY_BYTES_MAX }
const PATIENTS_AT_ONCE = 4
const ISSUES_MAX = 1000

export async function bulkImport(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  // Otherwise a client that only reads could fill the disk with lines that are all refused.
  if (!mayWriteSomething(caller)) throw forbidden('the token has no scope to write a record')
  const scratch = new ScratchStore()
  const run = new BulkImport(context, caller, scratch)
  try {
    // A refusal must leave the connection open for its response.
    const body = (request.raw as Readable).iterator({ destroyOnReturn: false })
    const options = { ...LIMITS, labeller: labellerOf(context) }
    const lines = await readLines(body, scratch, options, run.refuse).catch((error: unknown) => {
      reply.header('connection', 'close')
      throw asRefusal(error) ?? error
    })
    if (lines.length === 0) throw badRequest('the body has no line with a JSON resource')
    const { directory, patients, rest } = groupLines(lines)
    const hasPatient = (group: readonly Line[]): boolean =>
      group.some(({ name, patient }) => name === patient)
    await run.store(directory)
    // The others may name these patients by an identifier.
    for (const groups of [
      patients.filter(hasPatient),
      patients.filter((each) => !hasPatient(each)),
    ])
      await forEachBounded(groups, PATIENTS_AT_ONCE, (group) => run.store(group))
    // Stored together, they could be taken for the resources of one patient.
    await forEachBounded(rest, PATIENTS_AT_ONCE, (line) => run.store([line]))
  } finally {
    scratch.close()
  }
  return sendFhir(reply, 200, run.report(await flushIndex(context.institution.door)))
}

class BulkImport {
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #scratch: ScratchStore
  /** By line number. A line that goes to several patients counts once, and a refusal wins. */
  readonly #outcomes = new Map<number, 'created' | 'updated' | 'unchanged' | 'refused'>()
  readonly #errors: OutcomeIssue[] = []
  readonly #warnings = new WarningList()
  #enrolled = 0

  constructor(context: GatewayContext, caller: Caller, scratch: ScratchStore) {
    this.#context = context
    this.#caller = caller
    this.#scratch = scratch
  }

  readonly refuse = (line: number, refusal: Refusal): void => {
    this.#outcomes.set(line, 'refused')
    if (this.#errors.length >= ISSUES_MAX) return
    const [first] = (outcomeOfRefusal(refusal) as { issue: OutcomeIssue[] }).issue
    this.#errors.push({ ...first!, diagnostics: `line ${line}: ${first!.diagnostics}` })
  }

  async store(lines: readonly Line[]): Promise<void> {
    const divided = divideLines(lines, PART_LIMITS)
    for (const { number } of divided.tooLarge) {
      const limit = `${ENTRIES_MAX} resources and ${BODY_BYTES_MAX / 2 ** 20} MiB`
      this.refuse(number, tooLarge(`resources that refer to each other may be at most ${limit}`))
    }
    for (const part of divided.parts) await this.#storePart(part)
  }

  async #storePart(lines: readonly Line[]): Promise<void> {
    this.#context.signal.throwIfAborted()
    await this.#caller.recheck()
    const imported: Imported[] = []
    for (const line of lines) imported.push(await this.#writeOf(line))
    const writes = imported.map(({ write }) => write)
    const options = { isAtomic: false, isImport: true }
    const written = await transact(this.#context, this.#caller, writes, options)
    imported.forEach(({ write, fault }, at) => {
      const { number } = lines[at]!
      if (write.enrolled?.isNew === true) this.#enrolled++
      if (write.refusal !== undefined) return this.refuse(number, write.refusal)
      const { status, isChanged, warnings } = written.get(write)!
      if (this.#outcomes.has(number)) return
      this.#outcomes.set(number, status === 201 ? 'created' : isChanged ? 'updated' : 'unchanged')
      if (fault !== undefined) this.#warnings.add(faultWarning(`line ${number}: it`, fault))
      for (const each of warnings) this.#warnings.add(writeWarning(`line ${number}`, each))
    })
  }

  report(warnings: readonly string[]): object {
    const counts = { created: 0, updated: 0, unchanged: 0, refused: 0, enrolled: this.#enrolled }
    for (const outcome of this.#outcomes.values()) counts[outcome]++
    const issues = [...this.#errors, ...warnings.map(warningOf), ...groupedWarnings(this.#warnings)]
    const parameter = [
      ...Object.entries(counts).map(([name, valueInteger]) => ({ name, valueInteger })),
      ...(issues.length === 0 ? [] : [{ name: 'outcome', resource: outcomeOf(issues) }]),
    ]
    return { resourceType: 'Parameters', parameter }
  }

  async #writeOf({ position, length }: Line): Promise<Imported> {
    const bytes = this.#scratch.read(position, length)
    return importedWrite(bytes, await loadValidator(), (type, resource) => {
      const id = asText(resource['id']) ?? ''
      const request = isFhirId(id)
        ? { method: 'PUT', url: `${type}/${id}` }
        : { method: 'POST', url: type, fullUrl: `urn:uuid:${uuidFrom(bytes)}` }
      return writeOf(this.#caller, request, resource, [])
    })
  }
}
