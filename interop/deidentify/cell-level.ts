/** Applies the labeller to a table, whose cells do not name a code system. */
import { normaliseSystem } from '../labels/code-systems.ts'
import type { Labeller } from '../labels/labeller.ts'
import type { Verdict } from '../labels/verdict.ts'

/** A pattern for any of these words in a heading, with or without a number behind it. */
const headingPattern = (list: string): RegExp => new RegExp(`\\b(?:${list})\\d*\\b`)
const DIAGNOSES = headingPattern(
  'icd|dx|[a-z]*diag[a-z]*|conditions?|problems?|diseases?|cause|comorbid[a-z]*',
)
const OTHER_CODES = headingPattern(
  'proc|procedures?|drugs?|meds?|medications?|rx|ingredients?|^codes?$',
)
/** `num_diagnoses` and `drug_cost` hold amounts, and 311 is no diagnosis there. */
const AMOUNTS = headingPattern(
  'n|num|number|count|total|days|years?|age|duration|dose|dosage|mg|cost|price|amount|score',
)
/** B20 is also a district of Birmingham, and F20 a room. */
const PLACES = headingPattern(
  '[a-z]*zip[a-z]*|post ?code|postal|outcode|plz|district|ward|room|bed|site',
)
const VACCINES = headingPattern('vaccin[a-z]*|immuni[sz]ations?')

const NUMBER = /^[-+]?[\d.,]+$/
const DATE = /^\d{4}-\d\d-\d\d/
const SHORT_CODE = /^[A-Z\d][A-Z\d. -]{1,8}$/i
/** With a local system, the labeller looks up only codes of an unmistakable shape. */
const UNKNOWN_SYSTEM = 'urn:stele:table'

/** Seven digits may be a SNOMED CT code, whatever the column is called. */
const LONG_DIGITS = /\d{7}/
const ITEM_SEPARATOR = /[|;,:()[\]"']/

const hasDigit = (text: string): boolean => /\d/.test(text)

/** `hivStatus` and `hiv_status` become `hiv Status` and `hiv status`. */
const withSpaces = (name: string): string =>
  name.replace(/(?<=[a-z\d])(?=[A-Z][a-z]|[A-Z]{2})|_/g, ' ')

/**
 * Judges a heading. A column such as `hiv_status` is sensitive even if it holds only yes and no.
 */
export function judgeColumnName(labeller: Labeller, name: string): Verdict {
  const text = withSpaces(name)
  // Abbreviations match only in capitals, so one reading raises the first word. The others stay as
  // they are, since at the end of a name `std` is a standard deviation.
  const readings = [
    name,
    text,
    text.replace(/^[a-z]+/i, (word) => word.toUpperCase()),
    text.replace(/\d+/g, ' '),
  ]
  return labeller.judge(resourceTypeFor(text), {
    note: readings.map((reading) => ({ text: reading })),
  })
}

/** The type as which a column is judged. In an Immunization, a vaccine's target is no diagnosis. */
const resourceTypeFor = (name: string): string =>
  VACCINES.test(name.toLowerCase()) ? 'Immunization' : 'Basic'

/**
 * Returns the judge of one column's cells, which gives undefined for what cannot be sensitive.
 * Short numbers count as codes only if the column's name says that it holds codes.
 */
export function createCellJudge(
  labeller: Labeller,
  column: string,
): (cell: string) => Verdict | undefined {
  const name = withSpaces(column).toLowerCase()
  const systems = systemsOf(name)
  const type = resourceTypeFor(name)
  const holdsCodes = systems.length > 0
  const holdsPlaces = !holdsCodes && PLACES.test(name)
  return (rawCell) => {
    const cell = rawCell.trim()
    if (cell === '' || DATE.test(cell)) return undefined
    const isPlaceCode = holdsPlaces && SHORT_CODE.test(cell) && hasDigit(cell)
    const isAmount = !holdsCodes && NUMBER.test(cell) && !LONG_DIGITS.test(cell)
    if (isPlaceCode || isAmount) return undefined
    const coding = cell.split(ITEM_SEPARATOR).flatMap((item) => possibleCodings(item, systems))
    return labeller.judge(type, { code: { text: cell, coding } })
  }
}

/**
 * Lists the codings that one item of a cell may hold. The column's systems apply to a code that
 * stands alone or before its description, so the 1000 of "metformin 1000 mg" does not get them.
 */
function possibleCodings(
  item: string,
  systems: readonly (string | undefined)[],
): { system: string | undefined; code: string }[] {
  const tokens = item.trim().split(/\s+/)
  const standsAlone = tokens.length === 1
  return tokens.flatMap((code, at) => {
    if (!standsAlone && !hasDigit(code)) return []
    const isBeforeWords = tokens.slice(0, at).every(hasDigit)
    if (isBeforeWords && systems.length > 0) return systems.map((system) => ({ system, code }))
    const mayBeOfAnySystem = standsAlone && !NUMBER.test(code)
    return [{ system: mayBeOfAnySystem ? undefined : UNKNOWN_SYSTEM, code }]
  })
}

/** The code systems that a column's name suggests; undefined stands for any. */
function systemsOf(name: string): (string | undefined)[] {
  if (AMOUNTS.test(name)) return []
  const namesSystem = !normaliseSystem(name).startsWith('local:')
  if (namesSystem) return [name, UNKNOWN_SYSTEM]
  if (DIAGNOSES.test(name)) return ['ICD-9', undefined]
  return OTHER_CODES.test(name) ? [undefined] : []
}
