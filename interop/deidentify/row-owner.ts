/** Tells which rows belong to one person, so that she counts once and gets one pseudonym. */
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

/** The columns that can name a row's person, the surest first. An `id` may number only the row. */
const OWNER_COLUMNS: readonly ((heading: string, cell: string) => boolean)[] = [
  isPersonReference,
  (heading) => isPersonNumber(heading) && !ROW_NUMBER.test(heading) && !REFERENCE.test(heading),
  // Without a digit, a `subject` is more likely a topic than a person.
  (heading, cell) => STUDY_NUMBER.test(heading) && /\d/.test(cell),
  (heading) => ROW_NUMBER.test(heading),
  // A laboratory's `reference` is a normal range.
  (heading, cell) => REFERENCE.test(heading) && /Patient\/|^urn:|^[a-z]*\d{4,}$/i.test(cell),
]

/** Whether the heading names a person's number in a study, as `subject` and `USUBJID` do. */
export const isStudyNumberHeading = (heading: string): boolean => STUDY_NUMBER.test(heading)

/** Identifies the person of a flat row. A row without a number is a person of its own. */
export function findRowOwner(
  record: Readonly<Record<string, string>>,
  line: number,
  table: number,
): string {
  const cells = Object.entries(record).filter(([, cell]) => !NO_NUMBER.test(cell))
  const found = OWNER_COLUMNS.map((fits) => cells.find(([heading, cell]) => fits(heading, cell)))
  const number = found.find((entry) => entry !== undefined)?.[1]
  return number === undefined ? `table ${table} line ${line}` : `id ${number}`
}

/**
 * Returns a function that tells whom each row counts for among those who share a value. A sheet may
 * give a number only in a person's first row, so a blank one counts for the person above, if any.
 */
export function createOwnerFillDown(): (
  record: Readonly<Record<string, string>>,
  owner: string,
) => string {
  let above: string | undefined
  return (record, owner) => {
    if (!hasBlankOwner(record)) above = owner
    return above ?? owner
  }
}

/**
 * Whether a row has columns for its person's number, and all are blank. An `id` counts only if
 * there is no other.
 */
function hasBlankOwner(record: Readonly<Record<string, string>>): boolean {
  // A stand-in digit lets a blank cell pass the tests that ask for one.
  const ownerCells = Object.entries(record).filter(([heading, cell]) =>
    OWNER_COLUMNS.some((fits) => fits(heading, cell.trim() || '0')),
  )
  const personal = ownerCells.filter(([heading]) => !ROW_NUMBER.test(heading))
  const surest = personal.length > 0 ? personal : ownerCells
  return surest.length > 0 && surest.every(([, cell]) => cell.trim() === '')
}

/** Identifies the person of a resource whose Patient is absent. All who are unnamed count as one. */
export function findResourceOwner(resource: JsonObject): string {
  const [name = ''] = ['subject', 'patient'].flatMap((element) => [
    ...valuesAt(resource, `${element}.reference`),
    ...valuesAt(resource, `${element}.identifier.value`),
  ])
  return `absent ${String(name)}`
}

/** Names the output's column of pseudonyms. A flat table has one only if a person has several rows. */
export function pseudonymColumn(mapping: Mapping, report: DeidentifyReport): string | undefined {
  const hasRepeats = mapping.rows === 'Row' && report.rows > report.persons
  if (!hasRepeats && !hasPersonColumn(mapping)) return undefined
  const taken = new Set(mapping.columns.map(({ name }) => name))
  let name = PERSON_COLUMN
  for (let suffix = 2; taken.has(name); suffix++) name = `${PERSON_COLUMN}${suffix}`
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
