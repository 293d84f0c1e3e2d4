/**
 * The verdicts and references of one account, and the level that each resource inherits from what
 * it cites. Levels only rise, so an addition costs only what it raises.
 */
import { PATIENT_LABEL } from '../../interop/fhir/citations.ts'
import { HashIndex, hashText } from '../../interop/fhir/import/hash-index.ts'
import { isClosed, packLevel, type Level } from '../../interop/fhir/import/spread.ts'
import { toHex } from '../../primitives/bytes.ts'
import type {
  RememberedLabels,
  RememberedResource,
  RememberedVerdict,
} from '../patients/patient-file.ts'
import { fromJson, idOf, isResource, itemsOf, mergeItems, textOf, verdictUnder } from './items.ts'
import type { Item, ItemJson } from './items.ts'
import type { Inherited, LabelsAdded } from '../messages/labels.ts'
import {
  entryKeyIn,
  ownNames,
  QUALIFIER,
  qualifierOf,
  recordIdIn,
  termOf,
  termOfKey,
} from './names.ts'
import { isRemnant, remnantId } from './remnants.ts'

/**
 * A level flows from a resource to its names, and from a name to those who cite it. A record id
 * stands for the record's own names: `from` passes a level on to them, and `to` gathers theirs.
 * A name's vertex holds its `termOf`, so that a remnant's hashed names meet the plain ones.
 */
type Vertex =
  | readonly [kind: 'row', row: number]
  | readonly [kind: 'name', name: string]
  | readonly [kind: 'from' | 'to', key: string, qualifier: string]

type Flow = readonly [Vertex, level: number]

const nameVertex = (name: string): Vertex => ['name', termOf(name)]
const nameOf = (vertex: Vertex): string => vertex.join(' ')

function verticesOf(name: string, kind: 'from' | 'to'): Vertex[] {
  const key = entryKeyIn(name)
  return key === undefined ? [nameVertex(name)] : [nameVertex(name), [kind, key, qualifierOf(name)]]
}

const citedBy = ({ cites }: RememberedResource): Vertex[] =>
  cites.flatMap((name) => verticesOf(name, 'to'))

function indexTerms(item: Item): Set<string> {
  if (!isResource(item)) return new Set([idOf(item)])
  return new Set([
    idOf(item),
    ...item.keys.map((key) => `key ${toHex(key)}`),
    ...ownNames(item).map((name) => `own ${termOf(name)}`),
    ...citedBy(item).map(nameOf),
  ])
}

export class LabelGraph {
  readonly #base: LabelGraph | undefined
  /** As text, which takes a third of the memory of objects. */
  readonly #rows = new Map<number, string>()
  readonly #index = new HashIndex()
  readonly #levels = new Map<string, number>()
  /** Of the names that have a level. */
  readonly #qualifiers: Set<string>
  readonly #unsettled = new Set<number>()
  #size: number

  /** It starts with what `base` knows, and leaves that unchanged. */
  constructor(base?: LabelGraph) {
    this.#base = base
    this.#size = base?.size ?? 0
    this.#qualifiers = new Set(base && base.#qualifiers)
  }

  static of(labels: RememberedLabels, base?: LabelGraph): LabelGraph {
    const graph = new LabelGraph(base)
    for (const item of itemsOf(labels)) graph.add(item)
    return graph
  }

  get size(): number {
    return this.#size
  }

  *items(): Generator<Item> {
    for (let row = 0; row < this.#size; row++) yield this.#item(row)
  }

  get(id: string): Item | undefined {
    const row = this.#rowOf(id)
    return row === undefined ? undefined : this.#item(row)
  }

  /** `key` is an entry key in hex. */
  withKey(key: string): RememberedResource[] {
    return this.#resources(`key ${key}`).filter(({ keys }) => keys.map(toHex).includes(key))
  }

  withName(name: string): RememberedResource[] {
    return this.#resources(`own ${termOf(name)}`)
  }

  /** Returns whether it said anything new. */
  add(added: Item): boolean {
    const found = this.#rowOf(idOf(added))
    const known = found === undefined ? undefined : this.#item(found)
    const item = mergeItems(known, added)
    const text = textOf(item)
    if (known !== undefined && textOf(known) === text) return false
    const row = found ?? this.#size++
    this.#rows.set(row, text)
    const indexed = known && indexTerms(known)
    for (const term of indexTerms(item))
      if (!indexed?.has(term)) this.#index.add(hashText(term), row)
    this.#spread(
      isResource(item)
        ? this.#flowsThrough(row, item)
        : verticesOf(item.name, 'from').map((vertex) => [vertex, packLevel(item as Level)]),
    )
    return true
  }

  /** What an importer must know to store these resources, once they are added. */
  about(resources: readonly RememberedResource[]): LabelsAdded {
    const namedBy = (names: string[]): RememberedResource[] =>
      [...new Set(names.flatMap((name) => entryKeyIn(name) ?? []))].flatMap((key) =>
        this.withKey(key),
      )
    const names = resources.map(({ name }) => name)
    const named = namedBy([...names, ...resources.flatMap(({ cites }) => cites)])
    return {
      inherited: this.#hasLevels
        ? [
            ...this.#inherited(this.#rowsOf([...resources, ...namedBy(names)])),
            ...this.#inheritedBefore(resources),
          ]
        : [],
      named: named.filter((each) => !isRemnant(each) && recordIdIn(each.name) === undefined),
    }
  }

  /** The levels of these resources and of the unsettled ones. With null, of all. */
  needs(resources: readonly Pick<RememberedResource, 'source' | 'name'>[] | null): Inherited[] {
    if (!this.#hasLevels) return []
    return this.#inherited(
      resources === null ? this.#rows.keys() : [...this.#unsettled, ...this.#rowsOf(resources)],
    ).filter(({ resource }) => !isRemnant(resource))
  }

  /** The packed level that a resource inherits if it cites these names. */
  levelUnder(names: readonly string[]): number {
    return names
      .flatMap((name) => verticesOf(name, 'to'))
      .reduce((level, vertex) => level | this.#level(vertex), 0)
  }

  /** The level of each closed name and record id, for `lacks` of a merged account. */
  closedNames(): [term: string, level: number][] {
    return [...this.#levels].filter(
      ([term, level]) => /^(?:name|to) /.test(term) && isClosed(level),
    )
  }

  /** The level that each closed name or record id passes on, by its `termOf`. */
  closedTerms(): Map<string, number> {
    const levels = new Map<string, number>()
    for (const [vertex, level] of this.closedNames()) {
      const [, key, qualifier] = /^to (\w+) (.*)$/.exec(vertex) ?? []
      const term = key === undefined ? vertex.slice('name '.length) : qualifier + termOfKey(key)
      levels.set(term, level | (levels.get(term) ?? 0))
    }
    return levels
  }

  /** The verdicts that this account lacks on what it cites in another. They bring no new name. */
  lacks(closed: ReturnType<LabelGraph['closedNames']>): RememberedVerdict[] {
    return closed.flatMap(([term, level]) => {
      // After a wrong merge it would close a stranger's whole chart for good, also in emergencies.
      if (term === nameOf(nameVertex(PATIENT_LABEL))) return []
      const isLacking = (name: string): boolean =>
        verticesOf(name, 'to').some((vertex) => nameOf(vertex) === term) &&
        (level & ~this.#level(nameVertex(name))) !== 0 &&
        // Two senders may both have a Condition/1.
        this.withName(name.replace(QUALIFIER, '')).length === 0
      if ((level & ~(this.#levels.get(term) ?? 0)) === 0) return []
      return [...new Set(this.#resources(term).flatMap(({ cites }) => cites))]
        .filter(isLacking)
        .map((name) => verdictUnder(name, level))
    })
  }

  /** A resource that has risen further in the meantime stays unsettled. */
  settle({ resource, level }: Inherited): void {
    const row = this.#rowOf(idOf(resource))
    if (row !== undefined && this.#level(['row', row]) === level) this.#unsettled.delete(row)
  }

  get #hasLevels(): boolean {
    return this.#qualifiers.size > 0
  }

  #inherited(rows: Iterable<number>): Inherited[] {
    return [...new Set(rows)].flatMap((row) => {
      const level = this.#level(['row', row])
      return level === 0 ? [] : [{ resource: this.#item(row) as RememberedResource, level }]
    })
  }

  /** What these resources inherit through their versions that were erased or left out. */
  #inheritedBefore(resources: readonly RememberedResource[]): Inherited[] {
    return resources.flatMap((resource) =>
      this.#inherited(this.#rowsOf([remnantId(resource)])).map(({ level }) => ({
        resource,
        level,
      })),
    )
  }

  /** The present levels, along every edge that this resource brings. */
  #flowsThrough(row: number, resource: RememberedResource): Flow[] {
    if (!this.#hasLevels) return []
    const self: Vertex = ['row', row]
    const flows = this.#flowsFrom(self, this.#level(self))
    for (const cited of citedBy(resource)) flows.push([self, this.#level(cited)])
    const names = ownNames(resource)
    for (const key of resource.keys.map(toHex)) {
      for (const qualifier of this.#qualifiers) {
        const given = this.#level(['from', key, qualifier])
        for (const name of names) {
          const own: Vertex = nameVertex(qualifier + name)
          flows.push([own, given], [['to', key, qualifier], this.#level(own)])
        }
      }
    }
    return flows
  }

  #flowsFrom(vertex: Vertex, level: number): Flow[] {
    if (vertex[0] === 'row' && !isClosed(level)) return []
    return this.#successors(vertex).map((next) => [next, level])
  }

  #successors(vertex: Vertex): Vertex[] {
    if (vertex[0] === 'row') {
      const { citedAs } = this.#item(vertex[1]) as RememberedResource
      return citedAs.flatMap((name) => verticesOf(name, 'from'))
    }
    if (vertex[0] === 'from') {
      return this.withKey(vertex[1])
        .flatMap(ownNames)
        .map((name) => nameVertex(vertex[2] + name))
    }
    const next = this.#find(nameOf(vertex)).map((row): Vertex => ['row', row])
    if (vertex[0] === 'to') return next
    for (const qualifier of new Set(['', qualifierOf(vertex[1])])) {
      this.#qualifiers.add(qualifier)
      for (const { keys } of this.withName(vertex[1].slice(qualifier.length)))
        for (const key of keys) next.push(['to', toHex(key), qualifier])
    }
    return next
  }

  #spread(flows: Flow[]): void {
    for (let flow = flows.pop(); flow !== undefined; flow = flows.pop()) {
      const [vertex, level] = flow
      if (level === 0) continue
      const before = this.#level(vertex)
      if ((before | level) === before) continue
      // Terms are hashed, so a row may be there by chance. For a resource, that errs on the closed side.
      const item = vertex[0] === 'row' ? this.#item(vertex[1]) : undefined
      if (item !== undefined && !isResource(item)) continue
      this.#levels.set(nameOf(vertex), before | level)
      if (vertex[0] === 'row' && !isRemnant(item!)) this.#unsettled.add(vertex[1])
      for (const next of this.#flowsFrom(vertex, before | level)) flows.push(next)
    }
  }

  #level(vertex: Vertex): number {
    return this.#levels.get(nameOf(vertex)) ?? (this.#base ? this.#base.#level(vertex) : 0)
  }

  #item(row: number): Item {
    const text = this.#rows.get(row)
    return text === undefined ? this.#base!.#item(row) : fromJson(JSON.parse(text) as ItemJson)
  }

  #find(term: string): number[] {
    const own = [...this.#index.values(hashText(term))].reverse()
    return this.#base ? [...this.#base.#find(term), ...own] : own
  }

  #resources(term: string): RememberedResource[] {
    return this.#find(term)
      .map((row) => this.#item(row))
      .filter(isResource)
  }

  #rowOf(id: string): number | undefined {
    return this.#find(id).find((row) => idOf(this.#item(row)) === id)
  }

  #rowsOf(resources: readonly Pick<RememberedResource, 'source' | 'name'>[]): number[] {
    return resources.flatMap((resource) => this.#rowOf(idOf(resource)) ?? [])
  }
}
