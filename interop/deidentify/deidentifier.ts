import { SteleError } from '../../primitives/error.ts'
import { readBundle } from '../fhir/bundle.ts'
import type { FhirResource } from '../fhir/bundle.ts'
import { recordDate } from '../fhir/fields.ts'
import { asText, valuesAt } from '../fhir/json.ts'
import type { JsonObject } from '../fhir/json.ts'
import { createLabeller } from '../labels/labeller.ts'
import type { Labeller } from '../labels/labeller.ts'
import type { Confidentiality } from '../labels/verdict.ts'
import { EXAMPLES_MAX, listQuestions } from './answers.ts'
import type { ColumnQuestion } from './answers.ts'
import { cellOf, stopped } from './cell.ts'
import type { CellContext, Person } from './cell.ts'
import { isFhirCode } from './clinical-codes.ts'
import { ColumnFilter, isHighAge } from './column-filter.ts'
import type { ColumnReview } from './column-filter.ts'
import { createExportLevel } from './export-level.ts'
import type { ExportLevel } from './export-level.ts'
import { identifierKind } from './identifier-kinds.ts'
import { countIdentifiers } from './inventory.ts'
import type { ColumnMapping, Mapping } from './mapping.ts'
import { isBirthMember, isOwnBirthMember } from './member-names.ts'
import { termsOf, valuesAlong } from './path.ts'
import { hasPersonColumn, personWord } from './person-column.ts'
import { hasComparatorColumn, isBound, readingsAlong } from './quantity.ts'
import { emptyReport } from './report.ts'
import type { DeidentifyReport } from './report.ts'
import { findResourceOwner, findRowOwner, createOwnerFillDown } from './row-owner.ts'
import { personNumber, personOfRow } from './row-person.ts'
import { dayOf, highestAge } from './safe-harbor.ts'
import type { Day } from './safe-harbor.ts'
import { needlesOf } from './screen.ts'
import { asksFor, voidStatusOf } from './status.ts'
import type { VoidStatus } from './status.ts'

export interface SourceResource extends Pick<FhirResource, 'resourceType' | 'reference' | 'id' | 'entry' | 'confidentiality' | 'bytes'> {
  /** The `reference` of its patient's resource. */
  readonly subject?: string | undefined
  readonly file?: string
  readonly line?: number
  readonly outdated?: 'superseded' | 'deleted'
  /** Patient resources with the same number are one person. */
  readonly chart?: number
}

/** Turns bundles, or rows of a flat table, into rows of the mapping's columns. */
export interface Deidentifier {
  /** Rows of one bundle, each with one cell per column, and one for the person where `hasPersonColumn`; an absent value is an empty cell. Throws what `readBundle` throws, and `DEIDENTIFY_DUPLICATE`. */
  addBundle(bytes: Uint8Array): string[][]
  /** As `addBundle`, for all resources of one or more patients. `sourceOf` numbers their files, from 1. */
  addResources(resources: readonly SourceResource[], sourceOf: (resource: SourceResource) => number): string[][]
  /** The row of one record of a flat table, or none; line and table, from 1, name it in errors and mark who has no number. */
  addRow(record: Readonly<Record<string, string>>, line: number, table?: number): string[]
  /** A row as it may be written. Call it once for each row, after the last was added. */
  finishRow(row: readonly string[]): string[]
  reviews(): ColumnReview[]
  /** What a steward must answer about the finished rows. */
  questions(): ColumnQuestion[]
  report(): DeidentifyReport
}

export interface DeidentifierOptions {
  /** The day that ages are reckoned to, unless the mapping names one. */
  readonly asOf: Day
  /** 32 secret bytes of the project; needed for `dates: shift` alone. */
  readonly projectKey?: Uint8Array
  /** A person who appears again is refused, or passed over. By default, a flat table keeps all her rows. */
  readonly duplicates?: 'refuse' | 'first' | undefined
  /** Resources, persons and flat rows above this level are left out. */
  readonly ceiling?: Confidentiality | undefined
  /** Judges the mapping's columns and the cells of flat tables. */
  readonly labeller?: Labeller
}

interface Item {
  readonly resourceType: string; readonly resource: JsonObject; readonly date: string | undefined; readonly subject: string | undefined; readonly reference: string
  readonly confidentiality: Confidentiality; readonly voided?: VoidStatus | undefined; readonly outdated?: SourceResource['outdated']; readonly origin?: SourceResource
}

interface ColumnContext extends CellContext { readonly level: ExportLevel; readonly units: readonly Set<string>[] }

/** Throws `DEIDENTIFY_MAPPING` when dates shall be shifted and there is no key, and `DEIDENTIFY_ABOVE_CEILING`. */
export function createDeidentifier(mapping: Mapping, { asOf, projectKey, duplicates, ceiling, labeller = createLabeller() }: DeidentifierOptions): Deidentifier {
  if (mapping.dates === 'shift' && projectKey?.length !== 32) throw new SteleError({ code: 'DEIDENTIFY_MAPPING', message: 'shifted dates need a project key', details: { member: 'dates', rule: '32 bytes that stay secret' } })
  const report = emptyReport(mapping.columns.map(({ name }) => name), ceiling)
  const level = createExportLevel(mapping, labeller, report)
  const pastAges = mapping.columns.flatMap(({ take, path }, at) => (take === 'age' && !termsOf(path).some(isBirthMember) ? [at] : []))
  const filters = mapping.columns.map((each, at) => (['text', 'number'].includes(each.take) ? new ColumnFilter(each, at, report) : undefined))
  const context: ColumnContext = { level, filters, units: mapping.columns.map(() => new Set()), mapping, tellsPastAges: pastAges.length > 0, asOf: mapping.asOf ?? asOf, report, ...(mapping.dates === 'shift' && projectKey !== undefined && { projectKey }) }
  const fillDownOwner = createOwnerFillDown()
  const seen = new Set<string>()

  /** True when the person is new. */
  const admit = ({ known, left }: Marks, details: Record<string, unknown>): boolean => {
    const again = known.some((mark) => seen.has(mark))
    if (again && duplicates !== 'first') throw new SteleError({ code: 'DEIDENTIFY_DUPLICATE', message: 'a person appears twice', details: { ...details, rule: 'one person, one appearance; --duplicates first keeps the first' } })
    // Of who is passed over too: a third appearance may share another number with the second than the first did.
    for (const mark of left) seen.add(mark)
    if (again) report.passedOver++
    else report.persons++
    return !again
  }
  const rowOf = (own: Item, patient: Item | undefined, others: readonly Item[], person: Person): string[] => {
    report.rows++
    level.note(own.confidentiality)
    const cellAt = (at: number, whose: Person): string => {
      const column = mapping.columns[at]!
      const sources = column.from === own.resourceType ? [own] : column.from === 'Patient' ? (patient === undefined ? [] : [patient]) : others.filter(({ resourceType, voided }) => resourceType === column.from && (voided === undefined || asksFor(column, voided)))
      const cell = columnCell(column, at, sources, whose, context)
      if (cell === undefined) report.columns[at]!.missing++
      return cell ?? ''
    }
    // Ages first: they decide which years may stand beside them.
    const ages = new Map(pastAges.map((at) => [at, cellAt(at, person)]))
    const aged = { ...person, age: highestAge([...ages.values()].flatMap((cell) => cell.split('|'))) }
    return mapping.columns.map((_, at) => ages.get(at) ?? cellAt(at, aged))
  }
  /** False for a resource that no column may read. */
  const isUsable = ({ resourceType, outdated, voided, confidentiality }: Item): boolean => {
    const columns = mapping.columns.filter(({ from }) => from === resourceType)
    if (columns.length === 0 && resourceType !== mapping.rows && resourceType !== 'Patient') return false
    const reason = outdated ?? (voided === undefined || columns.some((column) => asksFor(column, voided)) ? undefined : voided.reason)
    if (reason !== undefined) report.skipped[reason]++
    if (reason !== undefined || resourceType === 'Patient' || level.allows(confidentiality)) return reason === undefined
    report.confidentiality.withheldResources++
    return false
  }
  const addResources: Deidentifier['addResources'] = (resources, sourceOf) => {
    const all = resources.map(toItem)
    report.resources += all.length
    for (const { resource } of all) countIdentifiers(resource, report.found)
    const items = all.filter(isUsable)
    // By the name that `readBundle` gives as subject, and by the resource itself: a second patient may claim the same name.
    const people = new Map<string | Item, { readonly patient: Item; readonly person: Person; readonly word: string; readonly others: Item[] }>()
    const passedOver = new Set<string>()
    for (const patient of items) {
      if (patient.resourceType !== 'Patient') continue
      const { file, line = 1, entry } = patient.origin!
      const source = sourceOf(patient.origin!)
      const marks = marksOf(patient, line === 1 ? `${source}` : `${source}:${line}`)
      const isAllowed = level.allows(patient.confidentiality)
      if (!isAllowed) report.confidentiality.withheldPersons++
      if (!isAllowed || !admit(marks, { ...(file !== undefined && { file }), source, entry })) {
        passedOver.add(patient.reference)
        continue
      }
      const group = { patient, person: personOf(patient, marks.known[0]!), word: personWord(), others: [] }
      people.set(patient, group).set(patient.reference, group)
    }
    for (const item of items) {
      const group = people.get(item.subject ?? '')
      group?.others.push(item)
      if (group === undefined && ![mapping.rows, 'Patient'].includes(item.resourceType) && !passedOver.has(item.subject ?? '')) report.withoutPatient++
    }
    for (const { others } of new Set(people.values())) others.sort(byDate)
    return items.filter(({ resourceType }) => resourceType === mapping.rows).flatMap((own) => {
      const group = people.get(own.resourceType === 'Patient' ? own : own.subject ?? '')
      if (group === undefined) {
        if (own.resourceType === 'Patient' || passedOver.has(own.subject ?? '')) return []
        report.orphans++
      }
      const row = rowOf(own, group?.patient, group?.others ?? [], group?.person ?? { key: own.reference, owner: findResourceOwner(own.resource), needles: new Set() })
      return [hasPersonColumn(mapping) ? [...row, group?.word ?? ''] : row]
    })
  }
  const addBundle = (bytes: Uint8Array): string[][] => {
    const source = ++report.sources
    return addResources(readBundle(bytes), () => source)
  }
  const addRow = (record: Readonly<Record<string, string>>, line: number, table = 1): string[] => {
    report.sources = table
    report.resources++
    countIdentifiers(record, report.found)
    const confidentiality = level.ofRow(record)
    if (!level.allows(confidentiality)) {
      report.confidentiality.withheldResources++
      return []
    }
    const key = personNumber(record)
    const place = `table ${table} line ${line}`
    const marks = [key === undefined ? place : `id ${key}`]
    const owner = findRowOwner(record, line, table)
    if (duplicates === undefined) report.persons = seen.add(owner).size
    else if (!admit({ known: marks, left: marks }, { line })) return []
    return rowOf({ resourceType: 'Row', resource: record, date: undefined, subject: undefined, reference: '', confidentiality }, undefined, [], { ...personOfRow(record, key ?? place), owner: fillDownOwner(record, owner) })
  }
  const reviews = (): ColumnReview[] => filters.flatMap((filter) => filter?.review(context.asOf.year) ?? [])
  const examples = mapping.columns.map(() => new Set<string>())
  const finishRow = (row: readonly string[]): string[] => row.map((cell, at) => {
    const finished = filters[at]?.finish(cell) ?? cell
    if (finished !== '' && at < examples.length && examples[at]!.size < EXAMPLES_MAX) examples[at]!.add(finished)
    return finished
  })
  const questions = (): ColumnQuestion[] => listQuestions(mapping, reviews(), examples.map((cells, at) => ({ examples: [...cells], proposal: filters[at]?.missingDeclaration() ?? {} })))
  return { addBundle, addResources, addRow, reviews, questions, finishRow, report: () => report }
}

function toItem(origin: SourceResource): Item {
  const { resourceType, reference, subject, bytes, confidentiality, outdated } = origin
  const resource = JSON.parse(new TextDecoder().decode(bytes)) as JsonObject
  return { resourceType, resource, reference, subject, date: recordDate(resourceType, resource), confidentiality, outdated, voided: voidStatusOf(resource), origin }
}

/** Oldest first; what has no date comes first of all, so that `last` prefers what has one. The order is stable. */
function byDate(a: Item, b: Item): number {
  return (a.date === undefined ? -Infinity : Date.parse(a.date)) - (b.date === undefined ? -Infinity : Date.parse(b.date)) || 0
}

/** By what a person is known to have appeared before, the surest first, and what an appearance leaves for later ones. */
interface Marks { readonly known: readonly string[]; readonly left: readonly string[] }

/**
 * What marks a person across bundles: the address on a server, else the id, and numbers that are one's own. Two servers may both have a Patient/1; where no server is named, as beside
 * a `urn:uuid:`, it may be either's. Who has neither id nor address is known by the place in this source alone.
 */
function marksOf({ resource, reference, origin }: Item, source: string): Marks {
  const numbers = valuesAt(resource, 'identifier').flatMap((identifier) => {
    const system = asText(valuesAt(identifier, 'system')[0])
    const value = asText(valuesAt(identifier, 'value')[0])
    const kind = identifierKind(asText(valuesAt(identifier, 'type.coding.code')[0]), system)
    return value !== undefined && (kind === 'ssn' || kind === 'record') ? [`${kind} ${system ?? ''} ${value}`] : []
  })
  if (origin?.chart !== undefined) numbers.push(`chart ${origin.chart}`)
  const id = `id ${asText(resource['id']) ?? (reference.startsWith('#') ? `${source}${reference}` : reference)}`
  const anywhere = `anywhere ${id}`
  return /^https?:/i.test(reference) ? { known: [reference, anywhere, ...numbers], left: [reference, id, ...numbers] } : { known: [id, ...numbers], left: [id, anywhere, ...numbers] }
}

function personOf({ resource }: Item, key: string): Person {
  const textsAt = (...paths: string[]): string[] => paths.flatMap((path) => valuesAt(resource, path).flatMap((value) => asText(value) ?? []))
  const needles = needlesOf(textsAt('name.family', 'name.given', 'name.text', 'contact.name.family', 'contact.name.given'), textsAt('address.line'))
  const birth = dayOf(asText(resource['birthDate']) ?? '')
  const death = dayOf(asText(resource['deceasedDateTime']) ?? '')
  return { key, needles, ...(birth && { birth }), ...(death && { death }) }
}

/** The cell of one column, from the resources it is read from. */
function columnCell(column: ColumnMapping, at: number, items: readonly Item[], person: Person, context: ColumnContext): string | undefined {
  const { where, path, take, pick } = column
  const matching = where === undefined ? items : items.filter(({ resource }) => valuesAlong(resource, where.path).some((value) => (typeof value === 'number' ? value === Number(where.value) : String(value) === where.value)))
  const counts = context.report.columns[at]!
  counts.matched += matching.length
  if (take === 'count' || take === 'present') {
    const counted = matching.flatMap((item) => (path.length === 0 ? item : valuesAlong(item.resource, path).map(() => item)))
    for (const { confidentiality } of counted) context.level.note(confidentiality)
    return take === 'count' ? String(counted.length) : counted.length > 0 ? 'yes' : 'no'
  }
  const isBirth = termsOf(path).some(isBirthMember)
  const isOwn = column.from === 'Patient' || (column.from === 'Row' && isOwnBirthMember(path[0]!.name))
  // A relative's age does not end with the patient's death.
  const born = isBirth && !isOwn ? { key: person.key, needles: person.needles } : person
  // A bound gives an empty cell, and not none: an older result must not take its place.
  const cells = (item: Item): string[] => readingsAlong(item.resource, path).flatMap(({ value, comparator, unit }) => {
    const isBounded = comparator !== undefined && !hasComparatorColumn(column, context.mapping)
    if (take !== 'text' && (isBounded || (take === 'number' && isBound(value)))) {
      counts.comparators++
      return ''
    }
    if (take !== 'age' && isHighAge(value, unit)) return stopped('date', at, context.report) ?? ''
    const cell = cellOf(isBounded ? `${comparator}${String(value)}` : value, column, at, born, isBirth, context)
    if (cell === undefined || cell === '') return cell ?? []
    const isKnownCode = column.from !== 'Row' && isFhirCode(item.resource, path, value)
    context.filters[at]?.observe(cell, { person: person.owner ?? person.key, isKnownCode, unit })
    context.level.note(item.confidentiality)
    if (unit !== undefined) counts.units = context.units[at]!.add(unit).size
    return cell
  })
  if (pick === 'all') {
    const all = [...new Set(matching.flatMap(cells))].filter((cell) => cell !== '').sort()
    return all.length === 0 ? undefined : all.join('|')
  }
  for (const item of pick === 'first' ? matching : matching.toReversed()) {
    const [cell] = cells(item)
    if (cell !== undefined) return cell === '' ? undefined : cell
  }
  return undefined
}
