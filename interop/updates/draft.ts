/** A chart while one message or document is applied to it. */
import { textAt } from '../../clinical/json.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import type { Hints } from '../conversion.ts'
import { asObject, valuesAt } from '../fhir/json.ts'
import { uuidOf } from '../uuid.ts'
import { canonical, idOf, isEqual, numbersOf, timeOf, typeOf } from './elements.ts'
import { mergeVersion } from './merge.ts'
import { stateOf, UPDATE_URI, type Stamp, type State } from './state.ts'
import type { Version } from './versions.ts'
import type { ChartView, Resource, Update } from './view.ts'

/** An incoming resource, and what has been found out about it. */
export interface Item extends Version {
  resource: Resource
  readonly hints: Hints
  readonly state: State
  /** The record that it continues. */
  stored?: Resource | undefined
  /** The records that it may or may not be a version of. */
  doubts?: readonly Resource[]
}

/** No lookup for one resource reads more. */
export const CANDIDATES_MAX = 200
const DOUBT_TAG = { system: UPDATE_URI, code: 'possible-duplicate', display: 'Possible duplicate' }
const DOUBT_NOTE = { text: 'Another record may be a version of this one. Check with the sender.' }
const HAS_NO_NOTE = /^(?:DiagnosticReport|DocumentReference|Encounter|Appointment)$/

const nameOf = (resource: Resource): string => `${typeOf(resource)}/${idOf(resource)}`

export class ChartDraft {
  /** The chart as it was before. */
  readonly view: ChartView
  readonly warnings = new Set<string>()
  /** The ids of the records that incoming resources have got. */
  readonly taken = new Set<string>()
  /** The cancellations that are done, since a message may repeat one many times. */
  readonly cancelled = new Set<string>()
  /** The ids of the results that others have replaced. */
  readonly retired = new Set<string>()
  readonly #numbers: readonly string[]
  readonly #changes = new Map<string, { before: Resource | undefined; after: Resource }>()
  readonly #lookups = new Map<string, Promise<readonly Resource[]>>()

  constructor(view: ChartView, patients: readonly Resource[]) {
    this.view = view
    this.#numbers = [...new Set(patients.flatMap(numbersOf))].slice(0, 32)
  }

  /** The stored resources with any of the keys. */
  async find(type: string, keys: readonly string[], limit?: number): Promise<Resource[]> {
    const lists = keys.map((key) => {
      const name = `${type} ${limit} ${key}`
      if (!this.#lookups.has(name)) this.#lookups.set(name, this.view.find(type, key, limit))
      return this.#lookups.get(name)!
    })
    return distinct((await Promise.all(lists)).flat())
  }

  async get(type: string, ids: readonly string[]): Promise<Resource[]> {
    const found = await Promise.all([...new Set(ids)].map((id) => this.view.get(`${type}/${id}`)))
    return found.filter((each) => each !== undefined)
  }

  /** As `get`, with the changes so far. */
  async now(type: string, ids: readonly string[]): Promise<Resource[]> {
    const changed = ids
      .map((id) => this.#changes.get(`${type}/${id}`)?.after)
      .filter((each) => each !== undefined)
    return distinct([...(await this.get(type, ids.filter(Boolean))), ...changed])
  }

  /** The ids that the converter gives it under each number that the patient has had. */
  idsOf({ resource, hints: { idParts } }: Item): string[] {
    if (idParts === undefined) return [idOf(resource)]
    return this.#numbers.map((number) => uuidOf(JSON.stringify([idParts[0], number]) + idParts[1]))
  }

  /**
   * The converter's id, or else one of the same layout that no record has. A closed record's id is
   * what keeps its later versions out, so that is passed over only if `keys` show another thing.
   */
  async freeId(resource: Resource, keys?: readonly string[]): Promise<string> {
    let id = idOf(resource)
    let salt = timeOf(resource)
    const isUsed = async (name: string): Promise<boolean> =>
      Boolean((await this.view.get(name)) ?? (keys && this.view.isRetired?.(name, keys)))
    while (this.taken.has(id) || (await isUsed(`${typeOf(resource)}/${id}`))) {
      const hex = sha256Hex(Buffer.from(id + salt))
      id = hex.slice(0, 8) + id.slice(8, 24) + hex.slice(8, 20)
      salt = JSON.stringify(resource)
    }
    this.taken.add(id)
    return id
  }

  isFree(resource: Resource): boolean {
    return !this.taken.has(idOf(resource)) && !stateOf(resource)?.isSuperseded
  }

  current(resource: Resource): Resource {
    return this.#changes.get(nameOf(resource))?.after ?? resource
  }

  put(after: Resource, before?: Resource): void {
    this.#changes.set(nameOf(after), { before, ...this.#changes.get(nameOf(after)), after })
  }

  /** Sets some fields, unless they have a newer writer. */
  amend(record: Resource, fields: Resource, stamp: Stamp, hints: Hints = {}): void {
    this.put(mergeVersion(this.current(record), { resource: fields, stamp, hints }), record)
  }

  /** Withdraws a result that another record has replaced. A newer version of it still wins. */
  retire(record: Resource): void {
    this.retired.add(idOf(record))
    this.put({ ...this.current(record), status: 'entered-in-error' }, record)
  }

  mark(record: Resource, isDoubtful = true): void {
    const resource = this.current(record)
    const list = (path: string, own: unknown): unknown[] | undefined => {
      const others = valuesAt(resource, path).filter((each) => !isEqual(each, own))
      return isDoubtful ? [...others, own] : others.length > 0 ? others : undefined
    }
    const meta = { ...asObject(resource['meta']), tag: list('meta.tag', DOUBT_TAG) }
    const note = HAS_NO_NOTE.test(typeOf(resource)) ? undefined : list('note', DOUBT_NOTE)
    this.put({ ...resource, meta, note }, record)
  }

  /** The records whose status this input has changed, and the new ones. */
  withNewStatus(): Resource[] {
    return [...this.#changes.values()].flatMap(({ before, after }) =>
      before?.['status'] === after['status'] ? [] : [after],
    )
  }

  finish(): Update {
    const resources: Resource[] = []
    const unchanged: Resource[] = []
    for (const { before, after } of this.#changes.values()) {
      if (before && canonical(before) === canonical(after)) unchanged.push(before)
      else resources.push(after)
    }
    return { resources, unchanged, warnings: [...this.warnings] }
  }
}

export const isMarked = (resource: Resource): boolean =>
  valuesAt(resource, 'meta.tag').some((tag) => textAt(tag, 'system') === UPDATE_URI)

export const distinct = (list: readonly Resource[]): Resource[] => [
  ...new Map(list.map((each) => [idOf(each), each])).values(),
]
