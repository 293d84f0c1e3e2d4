/** Reads from the shape of a chart's reports what a local name does not say. */
import type { RecordFacts } from '../facts.ts'
import { subIdsOf } from '../observation.ts'
import { outerGroupOf } from '../sub-id.ts'
import type { ResultTree } from './family.ts'
import { nameKey } from './lines.ts'

export interface ReportShapes {
  /** The lines of groups that repeat a name, such as the site and the diagnosis of each specimen. */
  readonly groupedLines: ReadonlySet<RecordFacts>
  /** The lines whose name their source also uses in a report of another name. */
  readonly sharedLines: ReadonlySet<RecordFacts>
}

const shapesByTree = new WeakMap<ResultTree, ReportShapes>()

/** Finds the lines of one report that mean something only beside the others of their group. */
function findGroupedLines(lines: readonly RecordFacts[], family: ResultTree): RecordFacts[] {
  const repeatsName = new Set(lines.map(({ title }) => title)).size < lines.length
  if (!repeatsName) return []
  const subIds = subIdsOf(lines.map(({ json }) => json!))
  const subIdByLine = new Map(lines.map((each, at) => [each, outerGroupOf(subIds[at] ?? '')]))
  const groupOf = (line: RecordFacts): unknown =>
    subIdByLine.get(line) || family.parents(line).find(({ json }) => json!['hasMember'])
  const groups = [...Map.groupBy(lines, groupOf)]
    .filter(([key, group]) => key !== undefined && group.length > 1)
    .map(([, group]) => group)
  const groupsByName = Map.groupBy(
    groups.flatMap((group) => [...new Set(group.map(({ title }) => title))]),
    (title) => title,
  )
  const isRepeated = ({ title }: RecordFacts): boolean => groupsByName.get(title)!.length > 1
  return groups.filter((group) => group.some(isRepeated)).flat()
}

function readShapes(family: ResultTree): ReportShapes {
  const lines = family.results.filter((each) => each.value !== '' && family.head(each))
  const byHead = Map.groupBy(lines, (each) => family.head(each))
  const byName = Map.groupBy(lines, ({ source, title }) => `${source}\n${title}`)
  const isShared = (same: readonly RecordFacts[]): boolean =>
    new Set(same.map((each) => nameKey(family.head(each)!.title))).size > 1
  return {
    groupedLines: new Set([...byHead.values()].flatMap((each) => findGroupedLines(each, family))),
    sharedLines: new Set([...byName.values()].filter(isShared).flat()),
  }
}

/** Reads the shapes once for each chart. */
export function shapesOf(family: ResultTree): ReportShapes {
  if (!shapesByTree.has(family)) shapesByTree.set(family, readShapes(family))
  return shapesByTree.get(family)!
}
