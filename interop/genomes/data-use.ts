/** Use limits in the terms of GA4GH's Data Use Ontology (DUO), and whether they allow a use. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { genomicsError, quote } from './errors.ts'

/** Shorthand → DUO number. */
const NUMBERS = {
  NRES: 4,
  GRU: 42,
  HMB: 6,
  DS: 7,
  POA: 11,
  NCU: 46,
  NPU: 45,
  NPUNCU: 18,
  IRB: 21,
  GSO: 16,
  NPOA: 44,
  NMDS: 15,
  PUB: 19,
  COL: 20,
  RTN: 29,
  CC: 43,
  RS: 12,
  TS: 25,
  MOR: 24,
  GS: 22,
  US: 26,
  IS: 28,
  PS: 27,
} as const
export type DuoTerm = keyof typeof NUMBERS

export const RESEARCH_USES = ['GRU', 'HMB', 'DS', 'POA'] as const
export type ResearchUse = (typeof RESEARCH_USES)[number]

/** The conditions that an institution can confirm for a client. */
export const CONFIRMABLE = ['NPU', 'IRB', 'GSO', 'NMDS', 'PUB', 'COL', 'RTN'] as const

/** Permission → the uses that it allows. */
const COVERS: Readonly<Record<string, readonly ResearchUse[]>> = {
  NRES: RESEARCH_USES,
  GRU: RESEARCH_USES,
  HMB: ['HMB', 'DS'],
  DS: ['DS'],
  POA: ['POA'],
}

export const DISEASE = /^[A-Z][A-Z0-9]{1,15}:[\w.-]{1,32}$/
const DATE = { pattern: /^\d{4}-\d\d-\d\d$/, example: '2030-12-31' }
const CLIENT = { pattern: /^[\w.:-]{1,100}$/, example: 'CLIENT-ID' }
const VALUES: Partial<Record<DuoTerm, { readonly pattern: RegExp; readonly example: string }>> = {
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
  readonly meets: readonly string[]
  readonly regions: readonly string[]
}

export const duoId = (term: DuoTerm): string => `DUO:${String(NUMBERS[term]).padStart(7, '0')}`

/** Finds a term by its shorthand, such as HMB, or its id, such as DUO:0000006. */
export function duoTermOf(text: string): DuoTerm | undefined {
  const name = text.toUpperCase().replace('_', ':')
  return (Object.keys(NUMBERS) as DuoTerm[]).find((term) => term === name || duoId(term) === name)
}

/**
 * The sorted terms, such as `DS=MONDO:0005148` and `NCU`. The word `none` gives no term, which
 * allows nothing. Throws `GENOME_LIMITS_INVALID`.
 */
export function parseLimits(text: string): string[] {
  const invalid = (message: string): Error => genomicsError('GENOME_LIMITS_INVALID', message)
  if (/^\s*none\s*$/i.test(text)) return []
  const words = text.split(/[\s,;+]+/).filter(Boolean)
  if (words.length > TERMS_MAX) throw invalid(`use limits may have at most ${TERMS_MAX} terms`)
  const terms = words.map((word) => {
    const [name = '', ...values] = word.split('=')
    const term = duoTermOf(name)
    if (term === undefined) throw invalid(`${quote(name)} is not a DUO term, such as HMB or NCU`)
    const rule = VALUES[term]
    const written = values.join('=')
    if (rule === undefined && values.length > 0) throw invalid(`${term} takes no value`)
    if (rule === undefined) return term
    const value = rule === CLIENT ? written : written.toUpperCase()
    if (!rule.pattern.test(value) || (rule === DATE && !isDate(value)))
      throw invalid(`${term} needs a value, as in ${term}=${rule.example}`)
    return `${term}=${value}`
  })
  if (!terms.some((term) => Object.hasOwn(COVERS, nameOf(term))))
    throw invalid('use limits need a permission (NRES, GRU, HMB, DS or POA), or the word none')
  return [...new Set(terms)].sort()
}

const isDate = (text: string): boolean => new Date(text).toJSON()?.startsWith(text) === true
const nameOf = (term: string): string => term.split('=', 1)[0]!

/**
 * Whether the limits allow a use. Any one permission must cover the use, and the use must meet
 * every modifier.
 */
export function allowsUse(limits: readonly string[], use: DataUse, nowMs: number): boolean {
  const today = new Date(nowMs).toISOString().slice(0, 10)
  let isPermitted = false
  for (const [name, terms] of groupBy(limits, nameOf)) {
    const values = terms.map((term) => term.slice(name.length + 1))
    if (!Object.hasOwn(COVERS, name)) {
      if (!meets(name, values, use, today)) return false
    } else if (COVERS[name]!.includes(use.purpose)) {
      isPermitted ||= name !== 'DS' || values.includes(use.disease)
    }
  }
  return isPermitted
}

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
      return values.every((last) => today <= last)
    case 'MOR':
      return values.every((last) => today > last)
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
