/** Chooses one page of an account's records by their traces, with all that is read together with them. */
import { memoize } from '../../primitives/collections/memoize.ts'
import { TraceGraph } from './trace-graph.ts'
import type { Traced } from './trace.ts'

export interface Listed extends Traced {
  /** The start of its date. Undefined if it has none. */
  readonly timeMs: number | undefined
}

export interface PageQuestion<T> {
  readonly isListed: (record: T) => boolean
  /** If given, only the records of the same test, drug or visit as one of these are listed. */
  readonly like: readonly T[] | undefined
  /** The `sinceMs` of the previous page. The first page also has all undated records. */
  readonly beforeMs: number | undefined
  readonly count: number
}

export interface Page<T> {
  readonly records: ReadonlySet<T>
  /** The pages so far have every listed record from this time on. Undefined if none is left. */
  readonly sinceMs: number | undefined
  /** The newest of the listed records that are left. */
  readonly next: T | undefined
}

/** A dose may name its drug through its order, that through a Medication, and that through an ingredient. */
const CITATIONS_DEEP = 3

/** Lists the records through which one may name its drug. */
const namingTargets = <T extends Traced>(key: number, graph: TraceGraph<T>): T[] =>
  graph.targetsOf(key).filter(({ trace }) => trace.role !== 'unread')

const namingKeys = ({ trace }: Traced): readonly number[] => (trace.result ? [] : trace.cites)

/** Gathers the topics of some records, and of the drugs that they cite. */
function topicsOf<T extends Traced>(records: readonly T[], graph: TraceGraph<T>): Set<number> {
  const topics = new Set<number>()
  let layer = records
  for (let depth = 0; depth <= CITATIONS_DEEP; depth++) {
    for (const { trace } of layer) for (const topic of trace.topics ?? []) topics.add(topic)
    layer = [...new Set(layer.flatMap(namingKeys))].flatMap((key) => namingTargets(key, graph))
  }
  return topics
}

/** Returns a test of whether a record is of the same test, drug or visit as one of the examples. */
function likenessTo<T extends Traced>(
  like: readonly T[],
  graph: TraceGraph<T>,
): (one: T) => boolean {
  const examples = new Set(like)
  const topics = topicsOf(like, graph)
  const visits = new Set(
    like.flatMap(({ trace }) => (trace.visitEnd === undefined ? [] : trace.names)),
  )
  // Each key is followed once, because thousands of records may share one.
  const leadsToTopic = Array.from({ length: CITATIONS_DEEP }, (_, depth) =>
    memoize((key: number) => namingTargets(key, graph).some((each) => hasTopic(each, depth + 1))),
  )
  function hasTopic(one: T, depth: number): boolean {
    if (one.trace.topics?.some((topic) => topics.has(topic))) return true
    return depth < CITATIONS_DEEP && namingKeys(one).some((key) => leadsToTopic[depth]!(key))
  }
  return (one) =>
    examples.has(one) ||
    [...one.trace.cites, ...(one.trace.attaches ?? [])].some((key) => visits.has(key)) ||
    hasTopic(one, 0)
}

/** Adds what the records cite and attach. A file also gets the records that show it, which give it its name. */
function completed<T extends Traced>(
  page: readonly T[],
  all: readonly T[],
  graph: TraceGraph<T>,
): Set<T> {
  const files = new Set(page.flatMap(({ trace }) => (trace.role === 'unread' ? trace.names : [])))
  const showing = all.filter(({ trace }) => trace.attaches?.some((key) => files.has(key)))
  const records = [...graph.complete([...page, ...showing])]
  const attached = records.flatMap(({ trace }) => trace.attaches ?? [])
  return graph.complete([
    ...records,
    ...[...new Set(attached)].flatMap((key) => graph.targetsOf(key)),
  ])
}

/** Chooses the newest `count` listed records before a time, and all others of the last one's instant. */
export function choosePage<T extends Listed>(
  all: readonly T[],
  question: PageQuestion<T>,
): Page<T> {
  const { isListed, like, beforeMs, count } = question
  const graph = new TraceGraph(all)
  const isLike = like ? likenessTo(like, graph) : () => true
  const isLeft = ({ timeMs = Infinity }: T): boolean => beforeMs === undefined || timeMs < beforeMs
  const left = all.filter((one) => isLeft(one) && isListed(one) && isLike(one))
  const times = Float64Array.from(left.flatMap(({ timeMs }) => timeMs ?? [])).sort()
  const sinceMs = times.at(-Math.max(1, count)) ?? -Infinity
  const page = left.filter(({ timeMs = Infinity }) => timeMs >= sinceMs)
  const nextMs = times.findLast((ms) => ms < sinceMs)
  const next = nextMs === undefined ? undefined : left.find(({ timeMs }) => timeMs === nextMs)
  return { records: completed(page, all, graph), sinceMs: next && sinceMs, next }
}
