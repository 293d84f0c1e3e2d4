/** Finds codes that cannot exist, from their form and check digit. No terminology is needed. */
import type { StudyEvent } from './study-types.ts'
import { INGREDIENT_SYSTEM } from '../../../clinical/terminology/ingredient-codes.ts'
import { ACT_CODE, STUDY_SPELLINGS, studySystemUri, unpaddedIcd } from './code-spelling.ts'
import { codeSystemUri } from '../../../primitives/terminology/code-systems.ts'
import { editDistance } from '../../../primitives/nearest-word.ts'

const WARNINGS_MAX = 20
const digitsOf = (code: string): number[] => [...code.replace('-', '')].map(Number).reverse()

function passesLuhn(code: string): boolean {
  const doubled = digitsOf(code).map((digit, at) => (at % 2 === 1 ? digit * 2 : digit))
  return doubled.reduce((sum, each) => sum + (each > 9 ? each - 9 : each), 0) % 10 === 0
}

const VERHOEFF_PERMUTATION = [1, 5, 7, 6, 2, 8, 3, 0, 9, 4]

/** Multiplies the permuted digits in the dihedral group of order 10. */
function passesVerhoeff(code: string): boolean {
  const product = digitsOf(code).reduce((left, digit, at) => {
    let right = digit
    for (let times = at % 8; times > 0; times--) right = VERHOEFF_PERMUTATION[right]!
    const turn = (left < 5 ? left + right : left - right + 10) % 5
    return turn + (left < 5 === right < 5 ? 0 : 5)
  }, 0)
  return product === 0
}

interface System {
  readonly name: string
  readonly form: RegExp
  readonly example: string
  readonly check?: (code: string) => boolean
  /** The kinds of event whose records can have such a code. Default: any. */
  readonly events?: readonly StudyEvent[]
}

const DRUG: StudyEvent[] = ['medicine', 'vaccination', 'allergy']
const DISEASE: StudyEvent[] = ['diagnosis', 'visit', 'result', 'allergy']
const SERVICE: StudyEvent[] = ['procedure', 'visit', 'result', 'vaccination']
const ICD_10 = { form: /^[A-Z]\d[\dA-Z](?:\.?[\dA-Z]{1,4})?$/i, example: 'E11.9', events: DISEASE }

const VISIT_CLASSES = 'AMB EMER FLD HH IMP ACUTE NONAC OBSENC PRENC SS VR'.split(' ')

const KNOWN: readonly System[] = [
  {
    name: 'LOINC',
    form: /^(?:L[APG])?\d{1,7}-\d$/,
    example: '4548-4',
    check: (code) => code.startsWith('L') || passesLuhn(code),
    events: ['result', 'procedure', 'visit'],
  },
  // The two digits before the check digit are 00 or 10 in the id of a concept.
  { name: 'SNOMED CT', form: /^[1-9]\d{2,14}[01]0\d$/, example: '44054006', check: passesVerhoeff },
  { name: 'RxNorm', form: /^[1-9]\d{0,6}$/, example: '860975', events: DRUG },
  { name: 'CVX', form: /^(?:0[1-9]|[1-9]\d\d?)$/, example: '08', events: DRUG },
  {
    name: 'ATC',
    form: /^[A-Z](?:\d\d(?:[A-Z](?:[A-Z](?:\d\d)?)?)?)?$/i,
    example: 'A10BA02',
    events: DRUG,
  },
  {
    name: 'NDC',
    form: /^(?:\d{10,11}|\d{4,5}-\d{3,4}(?:-\d\d?)?)$/,
    example: '0093-1048-01',
    events: DRUG,
  },
  { name: 'CPT', form: /^\d{4}[\dA-Z]$/, example: '99213', events: SERVICE },
  { name: 'ICD-10-PCS', form: /^[\dA-HJ-NP-Z]{3,7}$/i, example: '0DTJ4ZZ', events: SERVICE },
  { name: 'ICD-10', ...ICD_10, form: /^[A-Z]\d\d(?:\.?[\dX]\d?)?$/i },
  // Papers write E10.x for the codes below E10. Only the later chapters have an X in that place.
  {
    name: 'ICD-10-CM',
    ...ICD_10,
    form: /^(?![A-R]\d\d\.?X+$)[A-Z]\d[\dA-Z](?:\.?[\dA-Z]{1,4})?$/i,
  },
  { name: 'ICD-9-CM', form: /^(?:\d{2,3}|V\d\d|E\d{3})(?:\.?\d\d?)?$/i, example: '008.45' },
  { name: 'ICD-10-GM', ...ICD_10 },
  { name: 'HCPCS', form: /^(?:[A-Z]\d{4}|\d{4}[\dA-Z])$/i, example: 'G0121' },
  {
    name: 'ActCode',
    form: new RegExp(`^(?:${VISIT_CLASSES.join('|')})$`),
    example: `one of these: ${VISIT_CLASSES.join(', ')}`,
    events: ['visit'],
  },
]
const SYSTEMS = new Map(KNOWN.map((each) => [studySystemUri(each.name)!, each]))

function split(written: string): { system: string; uri: string | undefined; code: string } {
  const bar = written.indexOf('|')
  const system = written.slice(0, bar)
  const uri = system === INGREDIENT_SYSTEM ? system : studySystemUri(system)
  return { system, uri, code: written.slice(bar + 1) }
}

/** False if no record of this kind has a code of that system. */
export function canStandIn(event: StudyEvent, written: string): boolean {
  const { system, uri = '' } = split(written)
  if (uri === INGREDIENT_SYSTEM) return event === 'medicine'
  return SYSTEMS.get(codeSystemUri(system) ?? '')?.events?.includes(event) ?? true
}

/**
 * The faults for which a criterion is refused. Stored studies are checked again when they run, so
 * this must not grow: visit classes, and spellings that only studies know, get a warning instead.
 */
export function faultOf(written: string): string[] {
  const uri = codeSystemUri(split(written).system)
  return uri === undefined || uri === ACT_CODE ? [] : formFault(written)
}

/** A sentence if the code cannot exist, and otherwise none. */
function formFault(written: string): string[] {
  const { uri = '', code } = split(written)
  const known = SYSTEMS.get(uri)
  if (known === undefined) return []
  const isPadded = uri.includes('/icd-10') && !/\.x/i.test(code)
  if (!known.form.test(isPadded ? unpaddedIcd(code) : code))
    return [`${written} cannot exist: a code of ${known.name} looks like ${known.example}.`]
  return known.check?.(code) === false ? [`${written} cannot exist: its check digit is wrong.`] : []
}

function unknownSystem(system: string): string {
  const [nearest] = [...STUDY_SPELLINGS]
    .map(([spelling, uri]) => ({
      uri,
      edits: editDistance(system.toLowerCase(), spelling.toLowerCase()),
    }))
    .filter(({ edits }) => edits <= Math.min(4, system.length / 4))
    .sort((a, b) => a.edits - b.edits)
  const hint = nearest ? `Did you mean ${nearest.uri}?` : 'Records must spell it exactly so.'
  return `${system} is not a code system that Stele knows. ${hint}`
}

/** One sentence for each code that no record can have, and for each unknown system. */
export function codeFaults(codes: readonly string[]): string[] {
  const unknown = codes.map(split).flatMap(({ system, uri }) => (uri ? [] : [system]))
  const systems = [...new Set(unknown)].slice(0, WARNINGS_MAX).map(unknownSystem)
  const faults = codes.flatMap(formFault)
  const more = faults.length - WARNINGS_MAX
  const rest = more > 0 ? [`${more} more codes cannot exist.`] : []
  return [...systems, ...faults.slice(0, WARNINGS_MAX), ...rest]
}
