/** Keeps the lines of a report that OBX-4 groups together, in lists of single records. */
import { textAt, valuesAt } from './json.ts'
import { Links, type Entry } from './links.ts'
import { outerGroupOf, subIdOf } from './sub-id.ts'

/** Where a grouped line stands. */
export interface GroupPlace<T> {
  readonly report: T
  readonly subId: string
  /** Its position among the report's grouped lines, with those of each group side by side. */
  readonly position: number
}

/** Whether a line holds, and is not for another organism than the one that now has its number. */
function keepsItsGroup({ json }: Entry): boolean {
  const parent = textAt(json, 'derivedFrom.reference', 'derivedFrom.display')
  const isApart = !textAt(json, 'derivedFrom.reference') && !/^(?:Result group |$)/.test(parent)
  return subIdOf(json) !== '' && !isApart && textAt(json, 'status') !== 'entered-in-error'
}

/** Finds the lines of each report in which OBX-4 sets some lines apart from others. */
export function findGroupPlaces<T extends Entry>(
  entries: readonly T[],
  links = new Links(entries),
): Map<T, GroupPlace<T>> {
  const places = new Map<T, GroupPlace<T>>()
  for (const report of entries) {
    const lines = valuesAt(report.json, 'result')
      .flatMap<T>((reference) => links.find(report, reference) ?? [])
      .filter(keepsItsGroup)
      .map((line) => ({ line, subId: subIdOf(line.json) }))
    const groups = Map.groupBy(lines, ({ subId }) => outerGroupOf(subId))
    const isDivided = new Set(lines.map(({ subId }) => subId)).size > 1
    if (!isDivided || groups.size === lines.length) continue
    const together = [...groups.values()].flatMap((group) =>
      [...Map.groupBy(group, ({ subId }) => subId).values()].flat(),
    )
    for (const [position, { line, subId }] of together.entries())
      places.set(line, { report, subId, position })
  }
  return places
}

/** Moves each report's grouped lines to where the first of them stands, in the order of their groups. */
export function withGroupsTogether<T>(
  all: readonly T[],
  placeOf: (each: T) => GroupPlace<unknown> | undefined,
): T[] {
  const positionOf = (each: T): number => placeOf(each)!.position
  const runs = Map.groupBy(all, (each) => placeOf(each)?.report ?? Symbol())
  return [...runs.values()].flatMap((run) => run.sort((a, b) => positionOf(a) - positionOf(b)))
}
