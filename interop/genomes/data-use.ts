/** Use limits in the terms of GA4GH's Data Use Ontology (DUO), and whether they allow a use. */
import { genomicsError, quote } from './errors.ts'

/** Shorthand → DUO number. */
const DUO_NUMBERS = {
  NRES: 4, // no restriction
  GRU: 42, // general research use
  HMB: 6, // health, medical or biomedical research
  DS: 7, // disease-specific research
  POA: 11, // population origins or ancestry research only
  NCU: 46, // non-commercial use only
  NPU: 45, // not-for-profit organisations only
  NPUNCU: 18, // both of these
  IRB: 21, // ethics approval required
  GSO: 16, // genetic studies only
  NPOA: 44, // no population origins or ancestry research
  NMDS: 15, // no general methods research
  PUB: 19, // publication required
  COL: 20, // collaboration required
  RTN: 29, // results return to the database
  CC: 43, // clinical care use
  RS: 12, // specific kinds of research
  TS: 25, // time limit on use
  MOR: 24, // publication moratorium
  GS: 22, // geographical restriction
  US: 26, // specific users
  IS: 28, // specific institutions
  PS: 27, // specific projects
} as const
export type DuoTerm = keyof typeof DUO_NUMBERS

export const RESEARCH_USES = ['GRU', 'HMB', 'DS', 'POA'] as const
export type ResearchUse = (typeof RESEARCH_USES)[number]

/** The conditions that an institution can confirm for a client. */
export const CONFIRMABLE = ['NPU', 'IRB', 'GSO', 'NMDS', 'PUB', 'COL', 'RTN'] as const

/** Permission → the uses that it allows. */
const USES_BY_PERMISSION: Readonly<Record<string, readonly ResearchUse[]>> = {
  NRES: RESEARCH_USES,
  GRU: RESEARCH_USES,
  HMB: ['HMB', 'DS'],
  DS: ['DS'],
  POA: ['POA'],
}

export const DISEASE = /^[A-Z][A-Z0-9]{1,15}:[\w.-]{1,32}$/
const DATE = { pattern: /^\d{4}-\d\d-\d\d$/, example: '2030-12-31' }
const CLIENT = { pattern: /^[\w.:-]{1,100}$/, example: 'CLIENT-ID' }
/** The format of the value, for each term that takes one. */
const VALUE_FORMATS: Partial<
  Record<DuoTerm, { readonly pattern: RegExp; readonly example: string }>
> = {
  DS: { pattern: DISEASE, example: 'MONDO:0005148' },
  GS: { pattern: /^[A-Z]{2}$/, example: 'DE' },
  TS: DATE,
  MOR: DATE,
  US: CLIENT,
  IS: CLIENT,
  PS: CLIENT,
}
export const TERMS_MAX = 64

/** What a caller states, and what the institution has confirmed about the caller. */
export interface DataUse {
  readonly purpose: ResearchUse
  /** Empty unless the purpose is DS. */
  readonly disease: string
  readonly client: string
  readonly commercial: boolean
  /** The conditions of `CONFIRMABLE` that the institution has confirmed. */
  readonly meets: readonly string[]
  readonly regions: readonly string[]
}

export const duoId = (term: DuoTerm): string => `DUO:${String(DUO_NUMBERS[term]).padStart(7, '0')}`

/** Finds a term by its shorthand, such as HMB, or its id, such as DUO:0000006. */
export function duoTermOf(text: string): DuoTerm | undefined {
  const name = text.toUpperCase().replace('_', ':')
  return (Object.keys(DUO_NUMBERS) as DuoTerm[]).find(
    (term) => term === name || duoId(term) === name,
  )
}

/**
 * The sorted terms, such as `DS=MONDO:0005148` and `NCU`. The word `none` gives no term, which
 * allows nothing. Throws `GENOME_LIMITS_INVALID`.
 */
export function parseLimits(text: string): string[] {
  if (/^\s*none\s*$/i.test(text)) return []
  const words = text.split(/[\s,;+]+/).filter(Boolean)
  if (words.length > TERMS_MAX) throw invalid(`use limits may have at most ${TERMS_MAX} terms`)
  const terms = words.map(parseTerm)
  if (!terms.some((term) => isPermission(nameOf(term))))
    throw invalid('use limits need a permission (NRES, GRU, HMB, DS or POA), or the word none')
  return [...new Set(terms)].sort()
}

/**
 * Normalizes one term, with its value if it takes one. Only a client's id keeps its letter case.
 */
function parseTerm(word: string): string {
  const [name = '', ...values] = word.split('=')
  const term = duoTermOf(name)
  if (term === undefined) throw invalid(`${quote(name)} is not a DUO term, such as HMB or NCU`)
  const format = VALUE_FORMATS[term]
  if (format === undefined) {
    if (values.length > 0) throw invalid(`${term} takes no value`)
    return term
  }
  const rawValue = values.join('=')
  const value = format === CLIENT ? rawValue : rawValue.toUpperCase()
  const isValid = format.pattern.test(value) && (format !== DATE || isDate(value))
  if (!isValid) throw invalid(`${term} needs a value, as in ${term}=${format.example}`)
  return `${term}=${value}`
}

const invalid = (message: string): Error => genomicsError('GENOME_LIMITS_INVALID', message)
const isPermission = (name: string): boolean => Object.hasOwn(USES_BY_PERMISSION, name)
const isDate = (text: string): boolean => new Date(text).toJSON()?.startsWith(text) === true
const nameOf = (term: string): string => term.split('=', 1)[0]!

/**
 * Whether the limits allow a use. Any one permission must cover the use, and the use must meet
 * every modifier.
 */
export function allowsUse(limits: readonly string[], use: DataUse, nowMs: number): boolean {
  const today = new Date(nowMs).toISOString().slice(0, 10)
  const terms = [...Map.groupBy(limits, nameOf)].map(([name, same]) => ({
    name,
    values: same.map((term) => term.slice(name.length + 1)),
  }))
  const permissions = terms.filter(({ name }) => isPermission(name))
  const modifiers = terms.filter(({ name }) => !isPermission(name))
  return (
    modifiers.every(({ name, values }) => meets(name, values, use, today)) &&
    permissions.some(({ name, values }) => covers(name, values, use))
  )
}

/** Whether a permission covers the purpose. DS covers only the diseases that it lists. */
function covers(name: string, diseases: readonly string[], use: DataUse): boolean {
  if (!USES_BY_PERMISSION[name]!.includes(use.purpose)) return false
  return name !== 'DS' || diseases.includes(use.disease)
}

/** Whether a use meets a modifier. One without a case here must be confirmed by the institution. */
function meets(name: string, values: readonly string[], use: DataUse, today: string): boolean {
  switch (name) {
    // It allows clinical use as well, and restricts nothing.
    case 'CC':
      return true
    case 'NCU':
      return !use.commercial
    case 'NPUNCU':
      return !use.commercial && use.meets.includes('NPU')
    case 'NPOA':
      return use.purpose === 'HMB' || use.purpose === 'DS'
    case 'TS':
      return values.every((lastDay) => today <= lastDay)
    case 'MOR':
      return values.every((lastDay) => today > lastDay)
    case 'GS':
      return values.some((region) => use.regions.includes(region))
    case 'US':
    case 'IS':
    case 'PS':
      return values.includes(use.client)
    default:
      return use.meets.includes(name)
  }
}
