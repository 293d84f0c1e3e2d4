import { SteleError } from '../../primitives/error.ts'
import { nearestWord } from '../../primitives/nearest-word.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import { asObject } from '../fhir/json.ts'
import type { JsonObject } from '../fhir/json.ts'
import { parsePath } from './path.ts'
import type { PathStep } from './path.ts'
import { dayOf, RESTRICTED_ZIP3 } from './safe-harbor.ts'
import type { Day } from './safe-harbor.ts'
import { checkColumns } from './column-safety.ts'
import { DECLARATION_KEYS, readDeclaration } from './declaration.ts'
import type { Declaration } from './declaration.ts'
import { hasPersonColumn, PERSON_COLUMN } from './person-column.ts'

/** How dates leave: the year alone (Safe Harbor), or dates, and years with them, moved by a secret number of days per person and project (an expert's method). */
export const DATE_MODES = ['year', 'shift'] as const
export type DateMode = (typeof DATE_MODES)[number]

/** What becomes of the values at a path. `text`: as they stand (codes, numbers); `age`, `year`, `date`, `zip3`: by the Safe Harbor rules; `count`: how many; `present`: yes or no. */
export const TAKES = ['text', 'number', 'age', 'year', 'date', 'zip3', 'count', 'present'] as const
export type Take = (typeof TAKES)[number]

/** Which value when there are several: the first or last by the resource's date, or all, ascending, joined by `|`. */
export const PICKS = ['first', 'last', 'all'] as const
export type Pick = (typeof PICKS)[number]

export const ROLES = ['quasi-identifier', 'sensitive', 'insensitive'] as const
export type ColumnRole = (typeof ROLES)[number]

/** One column of the table. */
export interface ColumnMapping extends Declaration {
  readonly name: string
  /** Resource type that it is read from; resources of other types than `rows` belong to a row through their patient. */
  readonly from: string
  readonly path: readonly PathStep[]
  /** Only resources that have this text at this path. */
  readonly where?: { readonly path: readonly PathStep[]; readonly value: string }
  readonly take: Take
  readonly pick: Pick
  readonly role: ColumnRole
  readonly freeText: 'remove' | 'keep'
  /** False while the column says `confirmed: false`, as a proposed one does. A column without the key was written by a person. */
  readonly isConfirmed: boolean
  /** Digits after the point that a `number` keeps: a measurement of 14 digits marks its person like a number plate. */
  readonly decimals: number | undefined
}

/** How resources become a table. */
export interface Mapping {
  /** One row for each resource of this type: `Patient`, or for instance `Condition`; `Row` for a flat table. */
  readonly rows: string
  readonly dates: DateMode
  /** The day ages are reckoned to; undefined until the caller sets it. */
  readonly asOf?: Day
  readonly restrictedZip3: ReadonlySet<string>
  readonly columns: readonly ColumnMapping[]
  readonly source: JsonObject
}

const COLUMNS_MAX = 256
const DECIMALS_MAX = 6
const NAME = /^[\p{L}_][\p{L}\p{M}\p{N}_-]{0,63}$/u
const TYPES = [...RESOURCE_TYPES, 'Row']

const refuse = (message: string, details: Record<string, unknown>): SteleError => new SteleError({ code: 'DEIDENTIFY_MAPPING', message, details })

function suggestion(value: unknown, known: readonly string[]): { readonly didYouMean?: string } {
  const didYouMean = typeof value === 'string' ? nearestWord(value.slice(0, 64), known) : undefined
  return didYouMean === undefined ? {} : { didYouMean }
}

/**
 * Reads a mapping from what its YAML or JSON holds. Unknown members are refused, and so is a column that would carry one of the eighteen identifiers
 * out: the mapping is judged before any record is read. Throws `DEIDENTIFY_MAPPING` and `DEIDENTIFY_UNSAFE`, naming column and rule.
 */
export function readMapping(source: unknown): Mapping {
  const root = objectOf(source, 'the mapping')
  onlyMembers(root, ['version', 'rows', 'dates', 'asOf', 'restrictedZip3', 'columns'], '')
  if (root['version'] !== 1) throw refuse('the mapping\'s version is missing or unknown', { member: 'version', rule: 'version must be 1' })
  const rows = typeOf(root['rows'] ?? 'Patient', 'rows')
  const columns = root['columns']
  if (!Array.isArray(columns) || columns.length === 0 || columns.length > COLUMNS_MAX) throw refuse('the mapping has no list of columns', { member: 'columns', rule: `a list of 1 to ${COLUMNS_MAX} columns` })
  const read = columns.map((column, at) => readColumn(column, at, rows))
  const twice = read.find(({ name }, at) => read.findIndex((other) => other.name.normalize() === name.normalize()) !== at)
  if (twice !== undefined) throw refuse('two columns have one name', { column: twice.name, rule: 'names of columns are unique' })
  if (hasPersonColumn({ rows }) && read.some(({ name }) => name === PERSON_COLUMN)) throw refuse('a column has a name that is taken', { column: PERSON_COLUMN, rule: `of rows for each ${rows}, the column ${PERSON_COLUMN} tells which are one person's` })
  const dates = choiceOf(root['dates'] ?? 'year', DATE_MODES, 'dates')
  checkColumns(read, dates)
  const asOf = root['asOf'] === undefined ? undefined : dayOf(typeof root['asOf'] === 'object' ? '' : String(root['asOf']))
  if (root['asOf'] !== undefined && asOf === undefined) throw refuse('asOf is not a date', { member: 'asOf', rule: 'a day such as 2026-01-31' })
  return { source: root, rows, dates, restrictedZip3: new Set(zipsOf(root['restrictedZip3'])), columns: read, ...(asOf !== undefined && { asOf }) }
}

function readColumn(source: unknown, at: number, rows: string): ColumnMapping {
  const object = objectOf(source, `columns[${at}]`)
  const name = object['name']
  if (typeof name !== 'string' || !NAME.test(name)) throw refuse('a column has no usable name', { member: `columns[${at}].name`, rule: 'a letter of any script, then letters, digits, _ or -; at most 64' })
  onlyMembers(object, ['name', 'from', 'path', 'where', 'take', 'pick', 'role', 'decimals', 'freeText', 'confirmed', ...DECLARATION_KEYS], `columns[${at}]`, name)
  const take = choiceOf(object['take'] ?? 'text', TAKES, `columns[${at}].take`, name)
  const path = object['path'] ?? ''
  const needsPath = take !== 'count' && take !== 'present'
  const isEmptyHeading = rows === 'Row' && needsPath && object['path'] === ''
  if (typeof path !== 'string' || (path === '' && needsPath && !isEmptyHeading)) throw refuse('a column has no path', { member: `columns[${at}].path`, column: name, rule: 'a path to the value, or take: count or present' })
  const decimals = object['decimals']
  if (decimals !== undefined && (typeof decimals !== 'number' || !Number.isInteger(decimals) || decimals < 0 || decimals > DECIMALS_MAX)) throw refuse('the decimals of a column cannot be read', { member: `columns[${at}].decimals`, column: name, rule: `an integer from 0 to ${DECIMALS_MAX}` })
  const isConfirmed = Object.hasOwn(object, 'confirmed') ? object['confirmed'] : true
  if (typeof isConfirmed !== 'boolean') throw refuse('a column is neither confirmed nor unconfirmed', { member: `columns[${at}].confirmed`, column: name, rule: 'true or false, without quotes' })
  const from = typeOf(object['from'] ?? rows, `columns[${at}].from`, name)
  if ((from === 'Row') !== (rows === 'Row')) throw refuse('a column is read from another kind of source than the rows', { member: `columns[${at}].from`, column: name, rule: 'a flat table has only Row, and FHIR input only resource types' })
  return {
    ...readDeclaration(object, `columns[${at}]`),
    name, decimals, isConfirmed, from, path: isEmptyHeading ? [{ name: '' }] : readPath(path, from, `columns[${at}].path`, name), take,
    pick: choiceOf(object['pick'] ?? 'first', PICKS, `columns[${at}].pick`, name), role: choiceOf(object['role'], ROLES, `columns[${at}].role`, name),
    freeText: choiceOf(object['freeText'] ?? 'remove', ['remove', 'keep'], `columns[${at}].freeText`, name),
    ...(object['where'] !== undefined && { where: readWhere(object['where'], from, `columns[${at}].where`, name) }),
  }
}

/** A FHIRPath habit such as `Patient.gender` would never match. */
function readPath(text: string, from: string, member: string, column: string): PathStep[] {
  if (from === 'Row') return text === '' ? [] : [{ name: text }]
  const steps = parsePath(text, column)
  if (!RESOURCE_TYPES.includes(steps[0]?.name ?? '')) return steps
  throw refuse('a path starts with a resource type', { member, column, path: text, rule: 'give the type in from, and only element names in the path, such as valueQuantity.value' })
}

function readWhere(source: unknown, from: string, member: string, column: string): NonNullable<ColumnMapping['where']> {
  const object = objectOf(source, member, column)
  onlyMembers(object, ['path', 'is'], member, column)
  const { path, is } = object
  if (typeof path !== 'string' || path === '' || (typeof is !== 'string' && typeof is !== 'number' && typeof is !== 'boolean')) throw refuse('a condition cannot be read', { member, column, rule: 'where: {path: code.coding.code, is: "8302-2"}' })
  if (from !== 'Row' && /(?:^|\.)code$/.test(path) && String(is).includes('|')) throw refuse('a condition names a code together with its system', { member, column, rule: 'put the system in the path: {path: "code.coding[system=http://loinc.org].code", is: "8302-2"}' })
  return { path: readPath(path, from, `${member}.path`, column), value: String(is) }
}

function objectOf(value: unknown, what: string, column?: string): JsonObject {
  const object = asObject(value)
  if (object === undefined) throw refuse('a part of the mapping is not a map of keys and values', { member: what, column, rule: 'members with values' })
  return object
}

function onlyMembers(object: JsonObject, known: readonly string[], what: string, column?: string): void {
  const unknown = Object.keys(object).find((name) => !known.includes(name))
  const memberOf = (name: string): string => (what === '' ? name : `${what}.${name}`)
  if (unknown !== undefined) throw refuse('the mapping has an unknown key', { member: memberOf(unknown), column, rule: `one of ${known.join(', ')}`, ...suggestion(unknown, known) })
  const empty = known.find((name) => object[name] === null)
  if (empty !== undefined) throw refuse('a key of the mapping has no value', { member: memberOf(empty), column, rule: 'give a value, or remove the key' })
}

function choiceOf<T extends string>(value: unknown, choices: readonly T[], member: string, column?: string): T {
  const found = choices.find((choice) => choice === value)
  if (found === undefined) throw refuse('a value of the mapping is missing or unknown', { member, column, rule: `one of ${choices.join(', ')}`, ...suggestion(value, choices) })
  return found
}

function typeOf(value: unknown, member: string, column?: string): string {
  if (typeof value !== 'string' || !TYPES.includes(value)) throw refuse('the mapping names an unknown resource type', { member, column, rule: 'the name of a FHIR R4 type, or Row for a flat table', ...suggestion(value, TYPES) })
  return value
}

function zipsOf(value: unknown): readonly string[] {
  if (value === undefined) return RESTRICTED_ZIP3
  if (!Array.isArray(value) || !value.every((zip) => typeof zip === 'string' && /^\d{3}$/.test(zip))) throw refuse('the list of restricted ZIP areas cannot be read', { member: 'restrictedZip3', rule: 'a list of three digits each, in quotes' })
  return value as string[]
}
