/** Applies the labeller to a table, whose cells do not name a code system. */
import { normaliseSystem } from '../labels/code-systems.ts'
import type { Labeller } from '../labels/labeller.ts'
import type { Verdict } from '../labels/verdict.ts'

const words = (list: string): RegExp => new RegExp(`\\b(?:${list})\\d*\\b`)
const DIAGNOSES = words(
  'icd|dx|[a-z]*diag[a-z]*|conditions?|problems?|diseases?|cause|comorbid[a-z]*',
)
const OTHER_CODES = words('proc|procedures?|drugs?|meds?|medications?|rx|ingredients?|^codes?$')
/** `num_diagnoses` and `drug_cost` hold amounts, and 311 is no diagnosis there. */
const AMOUNTS = words(
  'n|num|number|count|total|days|years?|age|duration|dose|dosage|mg|cost|price|amount|score',
)
/** B20 is also a district of Birmingham, and F20 a room. */
const PLACES = words('[a-z]*zip[a-z]*|post ?code|postal|outcode|plz|district|ward|room|bed|site')
const VACCINES = words('vaccin[a-z]*|immuni[sz]ations?')

const NUMBER = /^[-+]?[\d.,]+$/
const DATE = /^\d{4}-\d\d-\d\d/
const SHORT_CODE = /^[A-Z\d][A-Z\d. -]{1,8}$/i
/** With a local system, the labeller looks up only codes of an unmistakable shape. */
const UNKNOWN_SYSTEM = 'urn:stele:table'

/** `hivStatus` and `hiv_status` become `hiv Status` and `hiv status`. */
const spaced = (name: string): string => name.replace(/(?<=[a-z\d])(?=[A-Z][a-z]|[A-Z]{2})|_/g, ' ')

/** A column such as `hiv_status` is sensitive even if it holds only yes and no. */
export function judgeColumnName(labeller: Labeller, name: string): Verdict {
  const text = spaced(name)
  // Abbreviations match only in capitals. At the end of a name, `std` is a standard deviation.
  const readings = [
    name,
    text,
    text.replace(/^[a-z]+/i, (word) => word.toUpperCase()),
    text.replace(/\d+/g, ' '),
  ]
  return labeller.judge(typeOf(text), { note: readings.map((reading) => ({ text: reading })) })
}

const typeOf = (name: string): string =>
  VACCINES.test(name.toLowerCase()) ? 'Immunization' : 'Basic'

/**
 * Returns the judge of one column's cells, which gives undefined for what cannot be sensitive.
 * Short numbers count as codes only if the column's name says that it holds codes.
 */
export function createCellJudge(
  labeller: Labeller,
  column: string,
): (cell: string) => Verdict | undefined {
  const name = spaced(column).toLowerCase()
  const systems = systemsOf(name)
  const type = typeOf(name)
  const isPlace = systems.length === 0 && PLACES.test(name)
  return (written) => {
    const cell = written.trim()
    if (cell === '' || DATE.test(cell) || (isPlace && SHORT_CODE.test(cell) && /\d/.test(cell)))
      return undefined
    if (systems.length === 0 && NUMBER.test(cell) && !/\d{7}/.test(cell)) return undefined
    const coding = cell.split(/[|;,:()[\]"']/).flatMap((item) => {
      const tokens = item.trim().split(/\s+/)
      return tokens.flatMap((code, at) => {
        if (!/\d/.test(code) && tokens.length > 1) return []
        // A code stands alone or leads its description; the 1000 of "metformin 1000 mg" is none.
        const leads = tokens.slice(0, at).every((token) => /\d/.test(token))
        if (leads && systems.length > 0) return systems.map((system) => ({ system, code }))
        return [
          { system: tokens.length === 1 && !NUMBER.test(code) ? undefined : UNKNOWN_SYSTEM, code },
        ]
      })
    })
    return labeller.judge(type, { code: { text: cell, coding } })
  }
}

/** The code systems that a column's name suggests; undefined stands for any. */
function systemsOf(name: string): (string | undefined)[] {
  if (AMOUNTS.test(name)) return []
  if (!normaliseSystem(name).startsWith('local:')) return [name, UNKNOWN_SYSTEM]
  if (DIAGNOSES.test(name)) return ['ICD-9', undefined]
  return OTHER_CODES.test(name) ? [undefined] : []
}
