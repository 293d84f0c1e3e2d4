/** Converts between a `dataPeriod` and the year, month and day tags that cover it. */
import { toHex } from '../../primitives/bytes.ts'
import type { Condition } from '../../primitives/calls/directives/directives.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import type { Element } from './element.ts'
import { dayOf, readSpan } from './periods.ts'
import type { Period, Span } from './periods.ts'
import { TAG_SYSTEMS } from './vocabulary.ts'

export const DATE_KINDS = ['day', 'month', 'year'] as const
type DateKind = (typeof DATE_KINDS)[number]

/** Tags can only be compared for equality, so an open end names each year up to these. */
const FIRST_YEAR = 1900
const LAST_YEAR = 2100
/** Systems write these years for "always" and "never". An open end includes them. */
const EARLIEST = '0001'
const LATEST = '9999'
const YEARS = Array.from({ length: LAST_YEAR - FIRST_YEAR + 1 }, (_, i) => FIRST_YEAR + i)

interface Unit extends Span {
  readonly kind: DateKind
  readonly value: string
}

const meaningOf = (kind: DateKind, value: string): TagMeaning => ({
  kind,
  system: TAG_SYSTEMS.date,
  value,
})

const YEAR_UNITS = YEARS.map((year): Unit => {
  return { kind: 'year', value: `${year}`, from: Date.UTC(year, 0), until: Date.UTC(year + 1, 0) }
})

function partsOf({ kind, value, from, until }: Unit): Unit[] {
  if (kind === 'year') {
    return Array.from({ length: 12 }, (_, month) => {
      const start = Date.UTC(Number(value), month)
      const end = Date.UTC(Number(value), month + 1)
      return { kind: 'month', value: dayOf(start).slice(0, 7), from: start, until: end }
    })
  }
  return Array.from({ length: (until - from) / DAY_MS }, (_, day) => {
    const start = from + day * DAY_MS
    return { kind: 'day', value: dayOf(start), from: start, until: start + DAY_MS }
  })
}

/** The tag of an entry whose date is no more precise than this year or month. */
const imprecise = ({ kind, value }: Unit): TagMeaning =>
  meaningOf(kind === 'year' ? 'month' : 'day', value)

function readBound(at: Element, ms: number, lastMs: number, open: string): number | undefined {
  if (!at.isPresent || at.text().startsWith(open)) return undefined
  if (ms % DAY_MS !== 0) throw at.refusal('must be a whole UTC day: data is tagged by its day')
  const year = new Date(lastMs).getUTCFullYear()
  if (year < FIRST_YEAR || year > LAST_YEAR)
    throw at.refusal(`must be in the years ${FIRST_YEAR} to ${LAST_YEAR}, or be left out`)
  return ms
}

export function readDataPeriod(period: Element): { tags: TagMeaning[]; doubtful: TagMeaning[] } {
  const span = readSpan(period)
  const from = readBound(period.child('start'), span.from, span.from, EARLIEST) ?? -Infinity
  const until = readBound(period.child('end'), span.until, span.until - 1, LATEST) ?? Infinity
  const tags: TagMeaning[] = []
  const doubtful: TagMeaning[] = []
  const cover = (unit: Unit): void => {
    if (unit.until <= from || unit.from >= until) return
    if (unit.from >= from && unit.until <= until) tags.push(meaningOf(unit.kind, unit.value))
    else {
      doubtful.push(imprecise(unit))
      partsOf(unit).forEach(cover)
    }
  }
  YEAR_UNITS.forEach(cover)
  if (from === -Infinity) tags.push(meaningOf('year', EARLIEST))
  if (until === Infinity) tags.push(meaningOf('year', LATEST))
  return { tags, doubtful }
}

/** From the first to the last date among the tags. They are found by trial, so the key is enough. */
export function guessDataPeriod(condition: Condition, tags: TagDictionary): Period | undefined {
  const known = new Set([...condition.tags, ...condition.doubtful].map((tag) => toHex(tag)))
  const has = (meaning: TagMeaning): boolean => known.has(toHex(tags.tagOf(meaning)))
  const covered = (unit: Unit): Unit[] => {
    if (has(meaningOf(unit.kind, unit.value))) return [unit]
    return unit.kind !== 'day' && has(imprecise(unit)) ? partsOf(unit).flatMap(covered) : []
  }
  const units = YEAR_UNITS.flatMap(covered)
  if (units.length === 0) return undefined
  const start = has(meaningOf('year', EARLIEST)) ? undefined : dayOf(units[0]!.from)
  const end = has(meaningOf('year', LATEST)) ? undefined : dayOf(units.at(-1)!.until - 1)
  if (start === undefined && end === undefined) return { start: `${EARLIEST}-01-01` }
  return { ...(start !== undefined && { start }), ...(end !== undefined && { end }) }
}
