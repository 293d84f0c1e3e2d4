/**
 * Sorts results into series without reading them, so that the summary's rules need only see the newest
 * of each. The results of a series, and their reports, differ in nothing but ids, times and numbers.
 */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { bloodGroup } from '../blood-group.ts'
import { emergencyKindOf } from '../emergency-kind.ts'
import { ownTitle, writtenDate, type RecordFacts } from '../facts.ts'
import { imagingDocumentOf } from '../imaging-document.ts'
import { compare, listOf, objectOf, textsAt, valuesAt, type Json } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { isOfFormerOrganism, observationWords, subIdsOf } from '../observation.ts'
import { instantOf } from '../values.ts'
import { isResult, type Citations } from './citations.ts'
import { ResultTree } from '../summary/family.ts'
import { codeKeys, firstOfEach } from '../summary/lines.ts'
import { hasValidValue } from '../summary/results.ts'
import { groupByTest } from '../summary/rows.ts'

/** A test's line shows its latest result, and three before it. */
export const MOMENTS_SHOWN = 4

/** What is known of a result before it is read. */
export interface Outline {
  /** The resource without its ids, times and numbers. */
  readonly shape: string
  readonly title: string
  readonly codes: readonly string[]
  readonly ms: number
  /** As `ms`, but never before the start of its day, since a result that has only this day covers it. */
  readonly moment: number
  /** No later result takes its place, as with a blood group, a pregnancy test or an undated result. */
  readonly isLasting: boolean
}

/** The elements that say nothing about which test a result is, or whether it holds. */
const IGNORED = new Set(
  `id identifier reference div encounter performer resultsInterpreter
  basedOn`.split(/\s+/),
)
const DAY_LENGTH = 10
const DATE = /^\d{4}-\d\d-\d\d(?:T[\d:.+Z-]+)?$/

function masked(key: string, value: unknown): unknown {
  if (typeof value === 'number') return 0
  if (typeof value === 'string' && key !== 'code' && DATE.test(value))
    return value.length > DAY_LENGTH ? 'time' : 'day'
  // Whom a result is about is part of its test.
  if (key === 'focus' || key === 'subject') return JSON.stringify(value)
  return IGNORED.has(key) ? undefined : value
}

const outlines = new WeakMap<Json, Outline>()

/** Outlines a resource. This is done once for each object, so a caller that keeps them pays only once. */
export function outlineOf(json: Json): Outline {
  if (!outlines.has(json)) outlines.set(json, buildOutline(json))
  return outlines.get(json)!
}

function buildOutline(json: Json): Outline {
  const date = writtenDate(json)
  const ms = instantOf(date)
  const containsResults = textsAt(json, 'contained.resourceType').includes('Observation')
  return {
    // Of `meta`, which holds each update's own history, only the tags and the group of OBX-4 count.
    shape: JSON.stringify(
      [{ ...json, meta: valuesAt(json, 'meta.tag') }, subIdsOf([json])],
      masked,
    ),
    title: ownTitle(json),
    codes: textsAt(json, 'code.coding.code'),
    ms,
    moment: Math.max(ms, instantOf(date.slice(0, DAY_LENGTH))),
    isLasting:
      date.length < DAY_LENGTH ||
      ms === -Infinity ||
      containsResults ||
      isOfFormerOrganism(json) ||
      imagingDocumentOf(json) !== undefined ||
      emergencyKindOf(json) !== undefined ||
      Object.keys(bloodGroup(json)).length > 0,
  }
}

const momentOf = ({ json }: Entry): number => outlineOf(json!).moment

/** Groups results by their moment, newest first. */
export const byMoment = <T extends Entry>(results: readonly T[]): T[][] =>
  [...groupBy(results, momentOf)].sort(([a], [b]) => compare(b, a)).map(([, same]) => same)

/** Groups an account's results into series. */
export function groupSeries<T extends Entry>(
  entries: readonly T[],
  citations: Citations<T>,
): T[][] {
  const numbers = new Map<string, number>()
  function numberOf(key: string): number {
    if (!numbers.has(key)) numbers.set(key, numbers.size)
    return numbers.get(key)!
  }
  function shapeOf(entry: T): number {
    const specimens = listOf(entry.json!['specimen']).map((each) => {
      const { type, collection } = objectOf(citations.find(entry, each)?.json)
      return JSON.stringify([type, valuesAt(collection, 'bodySite')])
    })
    return numberOf(`${numberOf(outlineOf(entry.json!).shape)} ${specimens}`)
  }
  const series = new Map<string, T[]>()
  for (const family of new Set(entries.filter(isResult).map((each) => citations.familyOf(each)))) {
    const familyShape = numberOf(family.map(shapeOf).join())
    for (const [at, entry] of family.entries()) {
      const key = `${familyShape} ${at}`
      if (!series.has(key)) series.set(key, [])
      series.get(key)!.push(entry)
    }
  }
  return [...series.values()]
}

/**
 * Finds the newest results that show a code to stand for several tests: they have one code and time,
 * and differ in name and value. Such a code joins no results, however old these are.
 */
export function findSharedCodes<T extends Entry>(series: readonly (readonly T[])[]): T[] {
  const titleOf = ({ json }: T): string => outlineOf(json!).title
  const uses = series.flatMap((all) =>
    outlineOf(all[0]!.json!).codes.map((code) => ({ code, all })),
  )
  return [...groupBy(uses, ({ code }) => code).values()].flatMap((sharing) => {
    if (new Set(sharing.map(({ all }) => titleOf(all[0]!))).size < 2) return []
    const clashes = byMoment(sharing.flatMap(({ all }) => all)).filter(
      (same) =>
        new Set(same.map(titleOf)).size > 1 &&
        new Set(same.map(({ json }) => observationWords(json!))).size > 1,
    )
    const byNames = groupBy(clashes, (same) => [...new Set(same.map(titleOf))].sort().join('\n'))
    return [...byNames.values()].flatMap(([newest]) => newest!)
  })
}

/** Chooses each test's latest results under each of its names, and its latest in each kind of report. */
export function latestResults(
  readings: readonly RecordFacts[],
  links: Links<Entry>,
): RecordFacts[] {
  const results = readings
    .filter(({ kind }) => kind === 'results' || kind === 'vitals')
    .sort((a, b) => compare(b.ms, a.ms))
  const family = new ResultTree(results, (from, reference) => links.target(from, reference))
  const variantKey = (each: RecordFacts): string =>
    [each.title, codeKeys(each), hasValidValue(each), each.date.includes('T')].join('\n')
  return groupByTest(results, family)
    .flatMap(({ all }) => [...groupBy(all, variantKey).values()])
    .flatMap((same) => [
      ...byMoment(same).slice(0, MOMENTS_SHOWN).flat(),
      ...firstOfEach(same, (each) => family.head(each)?.title ?? ''),
    ])
}
