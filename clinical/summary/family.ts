/** How reports, panels, results and specimens hang together. */
import type { RecordFacts } from '../facts.ts'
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

export class Family {
  readonly #parents = new Map<RecordFacts, RecordFacts[]>()
  readonly #target: (from: RecordFacts, reference: unknown) => Json | undefined

  /** `target` finds a record that is no result. */
  constructor(
    results: readonly RecordFacts[],
    target: (from: RecordFacts, reference: unknown) => Json | undefined,
  ) {
    this.#target = target
    let links: Links<RecordFacts> | undefined
    const cited = (from: RecordFacts, references: unknown): RecordFacts[] =>
      listOf(references).flatMap((each) => {
        const url = textAt(each, 'reference')
        links ??= new Links(results)
        return links.find(from, url[0] === '#' ? { reference: from.record + url } : each) ?? []
      })
    for (const each of results) {
      const { derivedFrom, focus, hasMember, result } = each.json!
      for (const parent of cited(each, derivedFrom ?? focus)) this.adopt(parent, each)
      for (const member of cited(each, hasMember ?? result)) this.adopt(each, member)
    }
  }

  adopt(parent: RecordFacts, child: RecordFacts): void {
    if (!this.#parents.get(child)?.push(parent)) this.#parents.set(child, [parent])
  }

  parents(child: RecordFacts): readonly RecordFacts[] {
    return this.#parents.get(child) ?? []
  }

  /** The record, and then all that are above it, nearest first. */
  lineage(child: RecordFacts): RecordFacts[] {
    const found = new Set([child])
    for (const each of found)
      for (const parent of this.parents(each)) if (found.size <= ANCESTORS_MAX) found.add(parent)
    return [...found]
  }

  /** Its own, or the only one of the nearest record above it. */
  specimen(result: RecordFacts): Specimen | undefined {
    const owner = this.lineage(result).find(({ json }) => listOf(json!['specimen']).length === 1)
    if (owner === undefined) return undefined
    const [reference] = listOf(owner.json!['specimen'])
    const json = containedIn(owner.json, reference) ?? this.#target(owner, reference)
    const type = conceptOrCode(json?.['type'])
    return { json, type, words: type || textAt(reference, 'display') }
  }
}
