/** Chooses one page of an account's records by their traces, with all that is read together with them. */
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

function topicsOf<T extends Traced>({ trace }: T, graph: TraceGraph<T>, depth: number): number[] {
  const { topics = [], result, cites } = trace
  if (depth === 0 || result !== undefined) return [...topics]
  const cited = cites
    .flatMap((key) => graph.targetsOf(key))
    .filter((each) => each.trace.role !== 'unread')
  return [...topics, ...cited.flatMap((each) => topicsOf(each, graph, depth - 1))]
}

/** Returns a test of whether a record is of the same test, drug or visit as one of the examples. */
function likenessTo<T extends Traced>(
  like: readonly T[],
  graph: TraceGraph<T>,
): (one: T) => boolean {
  const examples = new Set(like)
  const topics = new Set(like.flatMap((each) => topicsOf(each, graph, CITATIONS_DEEP)))
  const visits = new Set(
    like.flatMap(({ trace }) => (trace.visitEnd === undefined ? [] : trace.names)),
  )
  return (one) =>
    examples.has(one) ||
    [...one.trace.cites, ...(one.trace.attaches ?? [])].some((key) => visits.has(key)) ||
    topicsOf(one, graph, CITATIONS_DEEP).some((key) => topics.has(key))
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
  return graph.complete([...records, ...attached.flatMap((key) => graph.targetsOf(key))])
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
