/** Looks up common tests and vital signs. The table is parsed on first use. */
import { TEST_TABLE } from './test-table.ts'

type Names = Readonly<Record<'en' | 'es', string>>

export interface Test {
  /** The LOINC codes that share its row. */
  readonly codes: readonly string[]
  readonly name: Names
  readonly about: Names
  readonly panel: Names
  /** A code of FHIR's observation-category. */
  readonly category: 'laboratory' | 'vital-signs' | 'survey'
  /** Its place in the usual order of a report. */
  readonly position: number
  /** A usual unit in UCUM. It is never assumed for a result that has none. */
  readonly unit: string | undefined
  /** The molar mass. It is NaN if it is not known, as is `charge`. */
  readonly gramsPerMole: number
  readonly charge: number
  /** Settles an ambiguous unit. With `units`, U and IU are the same. */
  readonly scale: 'cells' | 'grams' | 'degrees' | 'units' | 'hba1c' | undefined
}

export const LOINC_PREFIX = 'http://loinc.org|'
const SNOMED_HBA1C = /^http:\/\/snomed\.info\/sct\|(?:43396009|1003671000000109|999791000000106)$/
const HBA1C = '4548-4'

/**
 * Parses `TEST_TABLE`. A line with `#` names a panel, and one with `>` says what the tests below it
 * measure. Any other line is a test. The third field is a panel's category, or a test's codes.
 */
export function parseTests(): Test[] {
  const tests: Test[] = []
  let heading = {} as Pick<Test, 'panel' | 'category' | 'about'>
  for (const line of TEST_TABLE.trim().split('\n')) {
    const [en = '', es = '', third = '', traits = ''] = line.replace(/^[#>] /, '').split(' | ')
    const name = { en, es }
    if (line[0] === '#') {
      heading = { ...heading, panel: name, category: (third || 'laboratory') as Test['category'] }
    } else if (line[0] === '>') {
      heading = { ...heading, about: name }
    } else {
      const pairs = traits.split(' ').map((each) => each.split('='))
      const { unit, mass, charge, scale } = Object.fromEntries(pairs)
      const analyte = { unit, gramsPerMole: Number(mass), charge: Number(charge), scale }
      tests.push({ ...heading, ...analyte, name, codes: third.split(' '), position: tests.length })
    }
  }
  return tests
}

let byTerm: ReadonlyMap<string, Test> | undefined

const spelled = (term: string): string => term.toLowerCase().replace('haem', 'hem')

/** Looks up a test by `system|code`, or by its whole name. */
export function testOfTerm(term: string): Test | undefined {
  byTerm ??= new Map(
    parseTests().flatMap((test) => {
      const terms = [...test.codes.map((code) => LOINC_PREFIX + code), ...Object.values(test.name)]
      return terms.map((each) => [spelled(each), test] as const)
    }),
  )
  return SNOMED_HBA1C.test(term) ? testOfLoinc(HBA1C) : byTerm.get(spelled(term))
}

export const testOfLoinc = (code: string): Test | undefined => testOfTerm(LOINC_PREFIX + code)
