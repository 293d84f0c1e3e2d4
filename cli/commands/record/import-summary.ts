/** The summary of a FHIR import that `record check` prints and `record put` ends with. */
import type {
  ImportPlan,
  PlannedPatient,
  ResourceSummary,
} from '../../../interop/fhir/import/plan.ts'
import { nameOf } from '../../../interop/fhir/import/planner.ts'
import { ImportTally, isClosed, reasonText, UNJUDGED } from '../../../interop/fhir/import/tally.ts'
import { CONFIDENTIALITY_LEVELS } from '../../../interop/labels/verdict.ts'
import { table } from '../../support/output.ts'

/** Rows of each list, unless all are asked for. */
const LISTED = 20
const REASONS_SHOWN = 3

/**
 * Counts resources one at a time and keeps the first few of each list. `record put` adds those
 * that it stores, whose level an earlier import may have raised.
 */
export class ImportSummary extends ImportTally {
  readonly #plan: ImportPlan
  readonly #closed = new Sample(['RESOURCE', 'LEVEL', 'TOPICS', 'WHY'])
  readonly #unjudged = new Sample(['RESOURCE', 'LEVEL', 'WHAT'])

  constructor(plan: ImportPlan) {
    super(plan)
    this.#plan = plan
  }

  override add(resource: ResourceSummary): void {
    super.add(resource)
    if (isClosed(resource)) this.#closed.add(() => closedRow(resource))
    if (resource.unjudged.length > 0) this.#unjudged.add(() => unjudgedRow(resource))
  }

  /** Without lists it holds only the counts and the warnings. */
  text({ withLists = true }: { readonly withLists?: boolean } = {}): string {
    const patients = new Sample(['PATIENT', 'NAME', 'BORN', 'IDENTIFIER', 'RESOURCES'])
    for (const patient of this.#plan.patients) patients.add(() => this.#patientRow(patient))
    const kinds = this.#plan.warningGroups.map(({ kind, count }) => `${kind} ${count}`)
    const warnings = this.warnings({ isGrouped: true }).map((warning) => [`warning: ${warning}`])
    if (kinds.length > 0) warnings.unshift([`Warnings by kind: ${kinds.join(', ')}`])
    const list = (sample: Sample, title: string): string => (withLists ? sample.text(title) : '')
    return [
      list(patients, 'Patients'),
      this.#countTable(),
      list(this.#closed, 'Closed to an ordinary consent'),
      list(this.#unjudged, 'Could not be judged'),
      table(warnings),
    ]
      .filter((part) => part !== '')
      .join('\n\n')
  }

  #patientRow(patient: PlannedPatient): string[] {
    const { reference, names, birthDates, identifiers } = patient
    const [first] = identifiers
    const more = identifiers.length > 1 ? ` (+${identifiers.length - 1})` : ''
    const identifier = first === undefined ? '' : `${first.system}|${first.value}${more}`
    const count = String(this.#plan.countOf(patient))
    return [reference, names[0] ?? '', birthDates[0] ?? '', identifier, count]
  }

  #countTable(): string {
    const counts = [...this.counts].sort(([a], [b]) => (a < b ? -1 : 1))
    if (counts.length === 0) return 'No resources.'
    const levels = CONFIDENTIALITY_LEVELS.filter(
      (level) => 'NRV'.includes(level) || counts.some(([, each]) => each.has(level)),
    )
    const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)
    const row = (name: string, of: typeof counts): string[] => {
      const cells = levels.map((level) => sum(of.map(([, each]) => each.get(level) ?? 0)))
      return [name, ...[...cells, sum(cells)].map(String)]
    }
    const rows = counts.map((each) => row(each[0], [each]))
    return table([['TYPE', ...levels, 'TOTAL'], ...rows, row('total', counts)])
  }
}

class Sample {
  readonly #rows: string[][]
  #count = 0

  constructor(heading: string[]) {
    this.#rows = [heading]
  }

  add(row: () => string[]): void {
    if (this.#count++ < LISTED) this.#rows.push(row().map((cell) => cell.slice(0, 300)))
  }

  text(title: string): string {
    if (this.#count === 0) return ''
    const rest = this.#count - LISTED
    const more = rest > 0 ? `\n… and ${rest} more; \`stele record check --all\` lists them` : ''
    return `${title}: ${this.#count}\n${table(this.#rows)}${more}`
  }
}

export function closedRow(resource: ResourceSummary): string[] {
  const { confidentiality, topics, reasons, follows } = resource
  const why = reasons.slice(0, REASONS_SHOWN).map(reasonText)
  if (reasons.length > REASONS_SHOWN) why.push(`${reasons.length - REASONS_SHOWN} more`)
  if (follows !== undefined) why.push(`follows ${follows}`)
  return [labelOf(resource), confidentiality, topics.join(',') || '-', why.join('; ')]
}

export function unjudgedRow(resource: ResourceSummary): string[] {
  const parts = resource.unjudged.map(({ kind, path, value }) =>
    [UNJUDGED[kind], value && `(${value})`, path && `in ${path}`].filter(Boolean).join(' '),
  )
  return [labelOf(resource), resource.confidentiality, parts.join('; ')]
}

function labelOf({ resourceType, id, entry }: ResourceSummary): string {
  return nameOf({ type: resourceType, entry, ...(id !== undefined && { id }) })
}
