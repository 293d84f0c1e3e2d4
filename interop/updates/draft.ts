/**
 * The unit of work for one message or document. It reads the stored chart, and collects the record
 * versions that the update rules make. `finish` returns those that differ from the stored ones.
 */
import { textAt } from '../../clinical/json.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import type { Hints } from '../conversion.ts'
import { asObject, valuesAt } from '../fhir/json.ts'
import { linksOf } from '../fhir/links.ts'
import { uuidOf } from '../uuid.ts'
import { canonical, idOf, isEqual, numbersOf, timeOf, typeOf } from './elements.ts'
import type { Item } from './item.ts'
import { mergeVersion } from './merge.ts'
import { stateOf, UPDATE_URI, type Stamp } from './state.ts'
import { RANK } from './versions.ts'
import type { ChartView, Resource, Update } from './view.ts'

/** The most records that a lookup for one resource reads. */
export const CANDIDATES_MAX = 200
/** The most records that a search without a key reads. */
const NEWEST_MAX = 500
const PATIENT_NUMBERS_MAX = 32
const DOUBT_TAG = { system: UPDATE_URI, code: 'possible-duplicate', display: 'Possible duplicate' }
const DOUBT_NOTE = { text: 'Another record may be a version of this one. Check with the sender.' }
const HAS_NO_NOTE = /^(?:DiagnosticReport|DocumentReference|Encounter|Appointment)$/

const nameOf = (resource: Resource): string => `${typeOf(resource)}/${idOf(resource)}`

export class ChartDraft {
  /** The chart as it was before. */
  readonly view: ChartView
  readonly warnings = new Set<string>()
  /** The ids of the records that incoming resources have got. No record goes to two of them. */
  readonly #reserved = new Set<string>()
  /** From a converter's id to the id of the record. */
  readonly #recordIds = new Map<string, string>()
  /** The cancellations that are done, since a message may repeat one many times. */
  readonly appliedCancellations = new Set<string>()
  /** The ids of the results that others have replaced. */
  readonly retiredIds = new Set<string>()
  /** The references that `relinkInPlace` has already changed. */
  readonly #relinked = new WeakSet<object>()
  readonly #patientNumbers: readonly string[]
  /** Each record's stored version, if it has one, and its drafted version. */
  readonly #changes = new Map<string, { before: Resource | undefined; after: Resource }>()
  readonly #lookups = new Map<string, Promise<readonly Resource[]>>()

  constructor(view: ChartView, patients: readonly Resource[]) {
    this.view = view
    this.#patientNumbers = [...new Set(patients.flatMap(numbersOf))].slice(0, PATIENT_NUMBERS_MAX)
  }

  /** The stored resources with any of the keys. */
  async find(type: string, keys: readonly string[], limit?: number): Promise<Resource[]> {
    const lists = keys.map((key) => {
      const name = `${type} ${limit} ${key}`
      if (!this.#lookups.has(name)) this.#lookups.set(name, this.view.find(type, key, limit))
      return this.#lookups.get(name)!
    })
    return distinctById((await Promise.all(lists)).flat())
  }

  /** The newest stored resources of a type. */
  async findNewest(type: string): Promise<Resource[]> {
    if (!this.#lookups.has(type)) this.#lookups.set(type, this.view.all(type, NEWEST_MAX))
    return (await this.#lookups.get(type)!).slice(-NEWEST_MAX)
  }

  async get(type: string, ids: readonly string[]): Promise<Resource[]> {
    const found = await Promise.all([...new Set(ids)].map((id) => this.view.get(`${type}/${id}`)))
    return found.filter((each) => each !== undefined)
  }

  /** As `get`, with the changes so far. */
  async getCurrent(type: string, ids: readonly string[]): Promise<Resource[]> {
    const changed = ids
      .map((id) => this.#changes.get(`${type}/${id}`)?.after)
      .filter((each) => each !== undefined)
    return distinctById([...(await this.get(type, ids.filter(Boolean))), ...changed])
  }

  /**
   * Lists the ids that the converter would give the item under each number that the patient has
   * had.
   */
  possibleIds({ resource, hints: { idParts } }: Item): string[] {
    if (idParts === undefined) return [idOf(resource)]
    return this.#patientNumbers.map((number) =>
      uuidOf(JSON.stringify([idParts[0], number]) + idParts[1]),
    )
  }

  /**
   * Reserves an id for a new record: the converter's, or else an unused one of the same layout. The
   * id of a withdrawn or erased record keeps its later versions out, so that id is passed over only
   * if `keys` show that the resource is another thing.
   */
  async reserveNewId(resource: Resource, keys?: readonly string[]): Promise<string> {
    let id = idOf(resource)
    let salt = timeOf(resource)
    const isUsed = async (name: string): Promise<boolean> => {
      if (await this.view.get(name)) return true
      return keys !== undefined && Boolean(this.view.isRetired?.(name, keys))
    }
    while (this.#reserved.has(id) || (await isUsed(`${typeOf(resource)}/${id}`))) {
      // The middle of the UUID stays, because its version digit tells which converter made it.
      const hex = sha256Hex(Buffer.from(id + salt))
      id = hex.slice(0, 8) + id.slice(8, 24) + hex.slice(8, 20)
      salt = JSON.stringify(resource)
    }
    this.#reserved.add(id)
    return id
  }

  /** Gives a record to one incoming resource, so that no other is matched with it. */
  reserve(record: Resource): void {
    this.#reserved.add(idOf(record))
  }

  release(record: Resource): void {
    this.#reserved.delete(idOf(record))
  }

  isReserved(record: Resource): boolean {
    return this.#reserved.has(idOf(record))
  }

  /** Whether an incoming resource may still be matched with this record. */
  isMatchable(record: Resource): boolean {
    return !this.isReserved(record) && !stateOf(record)?.isSuperseded
  }

  /** Notes which record an incoming resource belongs to, so that references to it can follow. */
  assignRecordId(incoming: Resource, recordId: string): void {
    this.#recordIds.set(idOf(incoming), recordId)
  }

  recordIdFor(incoming: Resource): string | undefined {
    return this.#recordIds.get(idOf(incoming))
  }

  /**
   * Points an incoming resource's references at the records that are assigned so far. It edits the
   * rules' own parsed copy of the input, which saves a deep copy of every resource.
   */
  relinkInPlace(resource: Resource): void {
    const point = (target: object, key: string): void => {
      const id = this.#recordIds.get(textAt(target, key).slice('urn:uuid:'.length))
      // A record may have the id that the converter gave to another resource, so each changes once.
      if (!id || this.#relinked.has(target)) return
      Object.assign(target, { [key]: `urn:uuid:${id}` })
      this.#relinked.add(target)
    }
    for (const { target } of linksOf(resource)) point(target, 'reference')
    for (const form of valuesAt(resource, 'presentedForm')) point(form as object, 'url')
  }

  /** Returns the drafted version of a record, or the given one if there is none. */
  current(resource: Resource): Resource {
    return this.#changes.get(nameOf(resource))?.after ?? resource
  }

  /** Drafts a version. Only the first call for a record sets `before`, its stored version. */
  put(after: Resource, before?: Resource): void {
    const name = nameOf(after)
    const earlier = this.#changes.get(name)
    this.#changes.set(name, { before: earlier ? earlier.before : before, after })
  }

  /** Sets some fields, unless they have a newer writer. */
  amend(record: Resource, fields: Resource, stamp: Stamp, hints: Hints = {}): void {
    this.put(mergeVersion(this.current(record), { resource: fields, stamp, hints }), record)
  }

  /** Gives records a cancelled or entered-in-error status, unless they have a newer one. */
  withdraw(members: readonly Resource[], status: string, at: Stamp): void {
    // A known sender's withdrawal counts as a statement, whatever the role of its message.
    const stamp: Stamp = { ...at, rank: RANK.void, role: at.role && 'statement' }
    for (const member of members.filter((each) => typeOf(each) !== 'Specimen')) {
      // A document has no status `cancelled`, and an error stays an error.
      const isError =
        typeOf(member) === 'DocumentReference' ||
        this.current(member)['status'] === 'entered-in-error'
      this.amend(member, { status: isError ? 'entered-in-error' : status }, stamp)
    }
  }

  /** Withdraws a result that another record has replaced. A newer version of it still wins. */
  retire(record: Resource): void {
    this.retiredIds.add(idOf(record))
    this.put({ ...this.current(record), status: 'entered-in-error' }, record)
  }

  /** Adds the tag and the note that warn of a possible duplicate. */
  markPossibleDuplicate(record: Resource): void {
    this.#editDuplicateWarnings(record, (others, warning) => [...others, warning])
  }

  /** Removes that tag and that note. */
  unmarkPossibleDuplicate(record: Resource): void {
    this.#editDuplicateWarnings(record, (others) => (others.length > 0 ? others : undefined))
  }

  /** Drafts new tags and notes. `edit` makes each list from its other entries and its warning. */
  #editDuplicateWarnings(
    record: Resource,
    edit: (others: unknown[], warning: unknown) => unknown[] | undefined,
  ): void {
    const resource = this.current(record)
    const editList = (path: string, warning: unknown): unknown[] | undefined => {
      const others = valuesAt(resource, path).filter((each) => !isEqual(each, warning))
      return edit(others, warning)
    }
    const meta = { ...asObject(resource['meta']), tag: editList('meta.tag', DOUBT_TAG) }
    const note = HAS_NO_NOTE.test(typeOf(resource)) ? undefined : editList('note', DOUBT_NOTE)
    this.put({ ...resource, meta, note }, record)
  }

  /** The stored and the drafted version of each record of these types that the input is about. */
  changesOf(types: readonly string[]): { before: Resource | undefined; after: Resource }[] {
    return [...this.#changes.values()].filter(({ after }) => types.includes(typeOf(after)))
  }

  /** The records whose status this input has changed, and the new ones. */
  withNewStatus(): Resource[] {
    return [...this.#changes.values()].flatMap(({ before, after }) =>
      before?.['status'] === after['status'] ? [] : [after],
    )
  }

  /** Returns the drafted versions that differ from the stored ones, and the records that stay. */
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

export const isPossibleDuplicate = (resource: Resource): boolean =>
  valuesAt(resource, 'meta.tag').some((tag) => textAt(tag, 'system') === UPDATE_URI)

export const distinctById = (list: readonly Resource[]): Resource[] => [
  ...new Map(list.map((each) => [idOf(each), each])).values(),
]
