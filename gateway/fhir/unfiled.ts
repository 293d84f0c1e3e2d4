/**
 * The resources that are in no chart: the catalogue of medicines, questionnaires and the like, and
 * uploads that nothing cites yet. They stay off the ledger (ADR 0076).
 */
import { linksOf } from '../../interop/fhir/links.ts'
import { SHARED_TYPES } from '../../interop/labels/elements.ts'
import { toHex } from '../../primitives/bytes.ts'
import { isLimited, type Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { badRequest, tooLarge } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import { Aliases } from './aliases.ts'
import { isFhirId } from './ids.ts'
import { parseFhirJson, type FhirJson } from './json.ts'

export const CATALOGUE_TYPES: ReadonlySet<string> = new Set([
  ...SHARED_TYPES,
  'NamingSystem',
  'OperationDefinition',
  'SearchParameter',
])
/**
 * Whether the catalogue can hold a type. Of the Devices it has only the equipment. The others are
 * records of their patients.
 */
export const mayBeInCatalogue = (type: string): boolean =>
  CATALOGUE_TYPES.has(type) || type === 'Device'

/**
 * The most that the catalogue, or one caller's uploads, may weigh, and how long an upload is kept.
 */
export const UNFILED_LIMITS = { weight: 128 * 2 ** 20, uploadMs: 24 * 3_600_000 } as const
/** An entry weighs its size in bytes plus this. */
const ENTRY_WEIGHT = 4096

export interface UnfiledEntry {
  readonly type: string
  readonly id: string
  /** The id that its creator chose. */
  readonly alias?: string | undefined
  /** The id space of its last writer, and what each of its references is in any other. */
  readonly space: string
  readonly references: Readonly<Record<string, string>>
  /** For an upload: the only caller who finds it. */
  readonly owner?: string | undefined
  readonly version: number
  readonly timeMs: number
  readonly size: number
  readonly digest: string
  /** The resource as JSON, or undefined once it is deleted. An upload's text is only on disk. */
  readonly text?: string | undefined
}

/** A stored entry, or with version 0 the place for a new one. */
export type UnfiledPlace = Pick<UnfiledEntry, 'type' | 'id' | 'version'> & Partial<UnfiledEntry>

/** The form in which reads serve a record. Its `subject` is the institution chart's. */
interface Served extends Pick<UnfiledEntry, 'type' | 'id' | 'version'> {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  readonly json: FhirJson
  readonly target: Pick<UnfiledEntry, 'type' | 'id'>
  readonly date: string | undefined
}

const keyOf = ({ type, id }: UnfiledPlace): string => `${type}/${id}`
/** An upload may be large, so its text is left out of the copy in memory. */
const inMemory = (entry: UnfiledEntry): UnfiledEntry =>
  entry.owner === undefined ? entry : { ...entry, text: '' }

const ALSO_IN_CHARTS = ['Device', 'Medication', 'Substance']

/**
 * Whether a caller's search for a type goes to the catalogue. An application of one patient
 * searches the medicines and devices of that chart instead.
 */
const isListedFor = ({ charts }: Caller, type: string): boolean =>
  mayBeInCatalogue(type) && (charts === undefined || !ALSO_IN_CHARTS.includes(type))

export class Unfiled {
  readonly #context: GatewayContext
  #loaded: Promise<Map<string, UnfiledEntry>> | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** The id of what a caller has named, as a UUID. It differs for each id space and uploader. */
  idFor(caller: Caller, type: string, name: string): string {
    const space = type === 'Binary' ? caller.grant.profile.id : this.spaceOf(caller)
    const hex = toHex(this.#context.secret(`unfiled ${JSON.stringify([space, type, name])}`))
    return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5')
  }

  /** The id under which the caller sees an entry: its alias, if that leads this caller to it. */
  shownId(caller: Caller, { type, id, alias }: UnfiledPlace): string {
    return alias !== undefined && this.idFor(caller, type, alias) === id ? alias : id
  }

  /**
   * Finds an entry by its id or the caller's alias. It also finds what was deleted from the
   * catalogue.
   */
  async find(caller: Caller, type: string, name: string): Promise<UnfiledEntry | undefined> {
    // Only an application's grant has a `connection`, and applications have no uploads.
    const mayHaveUploads = !caller.grant.connection
    const mayExist = type === 'Binary' ? mayHaveUploads : mayBeInCatalogue(type)
    if (!mayExist || !isFhirId(name)) return undefined
    const all = await this.#all()
    const entry = all.get(`${type}/${this.idFor(caller, type, name)}`) ?? all.get(`${type}/${name}`)
    const isAnothersUpload = entry?.owner !== undefined && entry.owner !== caller.grant.profile.id
    return isAnothersUpload ? undefined : entry
  }

  /**
   * Lists the catalogue's entries of a type. Returns undefined for a type that is not in the
   * caller's catalogue.
   */
  async list(caller: Caller, type: string): Promise<Served[] | undefined> {
    if (!isListedFor(caller, type)) return undefined
    const entries = [...(await this.#all()).values()].filter((each) => each.type === type)
    const served = await Promise.all(entries.map((each) => this.serve(caller, each)))
    return served.filter((each) => each !== undefined)
  }

  /**
   * Returns an entry as the caller reads it, unless it is deleted or the caller's scopes limit its
   * type.
   */
  async serve(caller: Caller, entry: UnfiledEntry): Promise<Served | undefined> {
    const { type, version, owner } = entry
    if (isLimited(caller, type)) return undefined
    const text = owner ? await this.#readUpload(entry) : entry.text
    if (text === undefined) return undefined
    const id = this.shownId(caller, entry)
    const json: FhirJson = { ...parseFhirJson(Buffer.from(text)), id }
    // The writer's aliases mean nothing in another id space, so there they are replaced from
    // `references`.
    const foreignLinks = entry.space === this.spaceOf(caller) ? [] : linksOf(json)
    for (const { target } of foreignLinks) {
      const reference = entry.references[String(target['reference'])]
      if (typeof reference === 'string') Object.assign(target, { reference })
    }
    const subject = this.#context.institution.client.signer().id
    const record = Buffer.from(entry.id)
    return { type, id, subject, record, version, json, target: { type, id }, date: undefined }
  }

  /** Throws if the entries repeat each other, or would exceed the weight limit. */
  async requireRoom(added: readonly UnfiledEntry[]): Promise<void> {
    const replaced = new Set(added.map(keyOf))
    if (replaced.size < added.length) throw badRequest('two entries write the same resource')
    const otherEntries = [...(await this.#all()).values()].filter(
      (each) => !replaced.has(keyOf(each)),
    )
    for (const owner of new Set(added.map((each) => each.owner))) {
      const ownersEntries = [...otherEntries, ...added].filter((each) => each.owner === owner)
      const weight = ownersEntries.reduce((sum, { size }) => sum + size + ENTRY_WEIGHT, 0)
      const message = owner ? 'too many uploads wait for a document' : 'the catalogue is full'
      if (weight > UNFILED_LIMITS.weight) throw tooLarge(message)
    }
  }

  /** Stores an entry, or replaces the one with its type and id. */
  async put(entry: UnfiledEntry): Promise<void> {
    const all = await this.#all()
    await (await this.store()).put(keyOf(entry), entry)
    all.set(keyOf(entry), inMemory(entry))
  }

  /** Carries out a DELETE. A catalogue entry stays without its text, so that a read gets a 410. */
  delete(entry: UnfiledEntry): Promise<void> {
    return entry.owner ? this.drop(entry) : this.put({ ...entry, text: undefined, size: 0 })
  }

  /** Removes an entry without a trace. */
  async drop(entry: UnfiledPlace): Promise<void> {
    const all = await this.#all()
    await (await this.store()).delete(keyOf(entry))
    all.delete(keyOf(entry))
  }

  spaceOf(caller: Caller): string {
    return this.#context.service(Aliases).spaceOf(caller)
  }

  store(): Promise<Store<UnfiledEntry>> {
    return this.#context.store('unfiled', {
      bytesMax: 2 * UNFILED_LIMITS.weight,
      patientsOf: 'kept',
      expiresAt: ({ owner, timeMs }) => (owner ? timeMs + UNFILED_LIMITS.uploadMs : undefined),
      remove: (_key, entry) => this.drop(entry),
    })
  }

  async #readUpload(entry: UnfiledEntry): Promise<string | undefined> {
    const store = await this.store()
    return (await store.get(keyOf(entry)))?.text
  }

  #all(): Promise<Map<string, UnfiledEntry>> {
    const load = async (): Promise<Map<string, UnfiledEntry>> => {
      const all = new Map<string, UnfiledEntry>()
      for await (const [key, entry] of (await this.store()).entries()) all.set(key, inMemory(entry))
      return all
    }
    this.#loaded ??= load().catch((error: unknown) => {
      this.#loaded = undefined
      throw error
    })
    return this.#loaded
  }
}
