/**
 * Tells which rows belong to one person, so that she counts once and gets one pseudonym. An "owner"
 * is a key for that person, such as `id 4711`.
 */
import { valuesAt, type JsonObject } from '../fhir/json.ts'
import type { Mapping } from './mapping.ts'
import { isPersonNumber, isPersonReference } from './member-names.ts'
import { hasPersonColumn, PERSON_COLUMN, personWord } from './person-column.ts'
import type { DeidentifyReport } from './report.ts'

const STUDY_NUMBER =
  /^(?:pid|(?:u?subj|subject|participant|person|chart)[ ._-]?(?:id|no|nr|number)?)$/i
const ROW_NUMBER = /^_?(?:id|identifier|record[ ._-]?id|uuid|guid)$/i
const REFERENCE = /^reference$/i
/** An empty cell or a flag, which names nobody. */
const NO_NUMBER = /^(?:yes|no|true|false)?$/i

/** A cell such as `Patient/7`, a URN or `P1234`, unlike a laboratory's reference range. */
const PATIENT_REFERENCE = /Patient\/|^urn:|^[a-z]*\d{4,}$/i
/** Stands in for a blank cell, so that it passes the test that asks for a digit. */
const STAND_IN_NUMBER = '0'
const UNNAMED_OWNER = 'absent '

type FlatRow = Readonly<Record<string, string>>
type ColumnTest = (heading: string, cell: string) => boolean

/** A person's number under a heading that can mean nothing else. */
const holdsPersonNumber: ColumnTest = (heading) =>
  isPersonNumber(heading) && !ROW_NUMBER.test(heading) && !REFERENCE.test(heading)
/** A person's number in a study. Without a digit, a `subject` is more likely a topic. */
const holdsStudyNumber: ColumnTest = (heading, cell) =>
  STUDY_NUMBER.test(heading) && /\d/.test(cell)
/** An `id`, which may number only the row. */
const holdsRowNumber: ColumnTest = (heading) => ROW_NUMBER.test(heading)
/** A `reference` whose cell points to a patient. */
const holdsPatientReference: ColumnTest = (heading, cell) =>
  REFERENCE.test(heading) && PATIENT_REFERENCE.test(cell)

/** The tests for a column that can name a row's person, the surest first. */
const OWNER_COLUMN_TESTS: readonly ColumnTest[] = [
  isPersonReference,
  holdsPersonNumber,
  holdsStudyNumber,
  holdsRowNumber,
  holdsPatientReference,
]

/** How surely a cell names its row's person, where 0 is the surest. Undefined if it names nobody. */
export function ownerRank(heading: string, cell: string): number | undefined {
  const rank = OWNER_COLUMN_TESTS.findIndex((namesOwner) => namesOwner(heading, cell))
  return rank === -1 || NO_NUMBER.test(cell) ? undefined : rank
}

/** Whether some cell under this heading could name a person. */
export const mayNameOwner = (heading: string): boolean =>
  REFERENCE.test(heading) || ownerRank(heading, STAND_IN_NUMBER) !== undefined

/** Whether the heading is one such as `id`, which may number only the row. */
export const isRowNumberHeading = (heading: string): boolean => ROW_NUMBER.test(heading)

/** Whether the heading names a person's number in a study, as `subject` and `USUBJID` do. */
export const isStudyNumberHeading = (heading: string): boolean => STUDY_NUMBER.test(heading)

/** Identifies the person of a flat row. A row without a number is a person of its own. */
export function findRowOwner(record: FlatRow, line: number, table: number): string {
  const cells = Object.entries(record).filter(([, cell]) => !NO_NUMBER.test(cell))
  for (const namesOwner of OWNER_COLUMN_TESTS) {
    for (const [heading, cell] of cells) if (namesOwner(heading, cell)) return `id ${cell}`
  }
  return `table ${table} line ${line}`
}

/**
 * Returns a function that tells whom each row counts for among those who share a value. A sheet may
 * give a number only in a person's first row, so a blank one counts for the person above, if any.
 */
export function createOwnerFillDown(): (record: FlatRow, owner: string) => string {
  let ownerAbove: string | undefined
  return (record, owner) => {
    if (!hasBlankOwner(record)) ownerAbove = owner
    return ownerAbove ?? owner
  }
}

/**
 * Whether a row has columns for its person's number, and all are blank. An `id` counts only if
 * there is no other.
 */
function hasBlankOwner(record: FlatRow): boolean {
  const ownerCells = Object.entries(record).filter(([heading, cell]) => {
    const filledCell = cell.trim() === '' ? STAND_IN_NUMBER : cell.trim()
    return OWNER_COLUMN_TESTS.some((namesOwner) => namesOwner(heading, filledCell))
  })
  if (ownerCells.length === 0) return false
  const cellsBesidesId = ownerCells.filter(([heading]) => !ROW_NUMBER.test(heading))
  const decidingCells = cellsBesidesId.length > 0 ? cellsBesidesId : ownerCells
  return decidingCells.every(([, cell]) => cell.trim() === '')
}

/**
 * Identifies the person of a resource whose Patient is absent. All who are unnamed count as one.
 */
export function findResourceOwner(resource: JsonObject): string {
  const references = ['subject', 'patient'].flatMap((element) => [
    ...valuesAt(resource, `${element}.reference`),
    ...valuesAt(resource, `${element}.identifier.value`),
  ])
  const [firstReference] = references
  return firstReference === undefined ? UNNAMED_OWNER : `absent ${String(firstReference)}`
}

/**
 * Names the output's column of pseudonyms. A flat table has one only if a person has several rows.
 */
export function pseudonymColumn(mapping: Mapping, report: DeidentifyReport): string | undefined {
  const hasRepeats = mapping.rows === 'Row' && report.rows > report.persons
  if (!hasRepeats && !hasPersonColumn(mapping)) return undefined
  const columnNames = new Set(mapping.columns.map(({ name }) => name))
  let name = PERSON_COLUMN
  for (let suffix = 2; columnNames.has(name); suffix++) name = `${PERSON_COLUMN}${suffix}`
  return name
}

/** Returns a function that gives each owner a random pseudonym, and the same one on every call. */
export function createPseudonyms(): (owner: string) => string {
  const pseudonyms = new Map<string, string>()
  return (owner) => {
    const pseudonym = pseudonyms.get(owner) ?? personWord()
    pseudonyms.set(owner, pseudonym)
    return pseudonym
  }
}
