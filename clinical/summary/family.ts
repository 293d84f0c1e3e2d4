/** The hierarchy of results: which reports, panels and organisms are above each, and its specimen. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { listOf, textAt, type Json } from '../json.ts'
import { containedIn, Links } from '../links.ts'
import { conceptOrCode } from '../values.ts'

export interface Specimen {
  readonly json: Json | undefined
  readonly type: string
  /** Its type, or else what the reference calls it, which may be a number. */
  readonly words: string
}

/** More than any real report has above one result. */
const ANCESTORS_MAX = 16

export const isVoid = (each: RecordFacts): boolean =>
  hasFlag(each, 'entered-in-error', 'cancelled', 'withdrawn')

export class ResultTree {
  readonly results: readonly RecordFacts[]
  readonly #parents = new Map<RecordFacts, RecordFacts[]>()
  readonly #members = new Map<RecordFacts, RecordFacts[]>()
  readonly #target: (from: RecordFacts, reference: unknown) => Json | undefined

  /**
   * Indexes the references among `results`. `target` resolves those to other records, such as
   * Specimens.
   */
  constructor(
    results: readonly RecordFacts[],
    target: (from: RecordFacts, reference: unknown) => Json | undefined,
  ) {
    this.results = results
    this.#target = target
    // Many charts have no references among their results, so the index is built on first use.
    let links: Links<RecordFacts> | undefined
    const cited = (from: RecordFacts, references: unknown): RecordFacts[] =>
      listOf(references).flatMap((each) => {
        const url = textAt(each, 'reference')
        links ??= new Links(results)
        // A contained result is known as `record#id`.
        const reference = url[0] === '#' ? { reference: from.record + url } : each
        return links.find(from, reference) ?? []
      })
    for (const each of results) {
      const { derivedFrom, focus, hasMember, result } = each.json!
      for (const parent of cited(each, derivedFrom ?? focus)) this.addChild(parent, each)
      const members = cited(each, hasMember ?? result)
      if (members.length > 0) this.#members.set(each, members)
      for (const member of members) this.addChild(each, member)
    }
  }

  addChild(parent: RecordFacts, child: RecordFacts): void {
    const parents = this.#parents.get(child) ?? []
    parents.push(parent)
    this.#parents.set(child, parents)
  }

  parents(child: RecordFacts): readonly RecordFacts[] {
    return this.#parents.get(child) ?? []
  }

  /** The results that a report or panel lists, in its order. */
  members(parent: RecordFacts): readonly RecordFacts[] {
    return this.#members.get(parent) ?? []
  }

  /** Finds a result's nearest report, or else its outermost panel. A valid one comes before a void one. */
  head(result: RecordFacts): RecordFacts | undefined {
    if (!this.#parents.has(result)) return undefined
    const above = this.lineage(result).slice(1)
    const reports = above.filter(({ json }) => json!['resourceType'] === 'DiagnosticReport')
    const heads = [...reports, ...above.filter((each) => this.#members.has(each)).toReversed()]
    return heads.find((each) => !isVoid(each)) ?? heads[0]
  }

  /** The record, and then all that are above it, nearest first. */
  lineage(child: RecordFacts): RecordFacts[] {
    const found = new Set([child])
    // A Set's loop also visits what is added during it, which makes this a breadth-first search.
    for (const each of found)
      for (const parent of this.parents(each)) if (found.size <= ANCESTORS_MAX) found.add(parent)
    return [...found]
  }

  /** Finds a result's specimen: its own, or that of the nearest record above it that has exactly one. */
  specimen(result: RecordFacts): Specimen | undefined {
    const owner = this.lineage(result).find(({ json }) => listOf(json!['specimen']).length === 1)
    if (owner === undefined) return undefined
    const [reference] = listOf(owner.json!['specimen'])
    const json = containedIn(owner.json, reference) ?? this.#target(owner, reference)
    const type = conceptOrCode(json?.['type'])
    return { json, type, words: type || textAt(reference, 'display') }
  }
}
