/**
 * Stores an export's NDJSON lines in encrypted parts, and streams them out again. A download checks
 * each line against the permissions that hold at that time.
 */
import { statfs } from 'node:fs/promises'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { Ended } from '../../core/lifetime.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { ServedCopies, type Copy } from '../copies/served-copies.ts'
import type { FilledNames } from '../read/record-names.ts'
import { findReadableRecords, findOutsideScopes, stillPermitted } from './recheck.ts'

const PART_CHARACTERS = 1024 * 1024
/** A part ends with the line that fills it, and one resource may be very large. */
const PART_BYTES_MAX = 512 * 1024 * 1024
/** An export beyond this size goes on only while this share of the disk is free. */
const LARGE_EXPORT = { characters: 4 * 1024 ** 3, freeShare: 0.2 } as const
const DEFAULT_EXPORT_GIB = 16
/** What `erasedAtMs` returns for a record that is not erased. */
const NEVER_ERASED = 0

export interface Line {
  readonly text: string
  /** The patient for whom it was read. Undefined for a remark on the request. */
  readonly subject?: string
  /** Its `versionKey`. Without one, it is served while any record of the patient is permitted. */
  readonly version?: string
  /** The id of a provider resource, which many patients may cite. */
  readonly shared?: string
  /** It may be an original, a file or a drug, so the scopes for other records count too. */
  readonly mayHaveLinks?: boolean
  /** What the caller holds once it has downloaded the line. */
  readonly copy?: Copy | undefined
  /** The other records that it names. */
  readonly names?: FilledNames | undefined
  /** In the file of deletions: the type whose scope the download needs. */
  readonly deletedType?: string
}

/** An export's id, and the resource type of each of its parts, by part number. */
export interface Spooled {
  readonly id: string
  readonly parts: string[]
}

/** Whether an erasure covers the line. A version that was stored after the erasure is new care. */
function isErased({ text, subject, version }: Line, ended: Ended): boolean {
  if (subject === undefined) return false
  if (version === undefined) return ended.hasPatient(subject)
  const [record] = version.split('/', 1)
  const erasedAtMs = ended.erasedAtMs(subject, record)
  if (erasedAtMs === NEVER_ERASED) return false
  // A served version carries the time of its block. One without a time counts as erased.
  const { meta } = JSON.parse(text) as { meta?: { lastUpdated?: string } }
  const isStoredAfterErasure = Date.parse(meta?.lastUpdated ?? '') > erasedAtMs
  return !isStoredAfterErasure
}

/** Replaces a line with its masked text if one of the records that it names was erased. */
function withoutErasedNames({ names, ...line }: Line, ended: Ended): Line {
  if (!names) return line
  const namesErased = names.records.some(
    ({ subject, record }) => ended.erasedAtMs(subject, record) > NEVER_ERASED,
  )
  return namesErased ? { ...line, text: names.masked } : { ...line, names }
}

/**
 * Opens the store of parts. A part that has lost all its lines stays, because a missing one means
 * that the export has ended.
 */
export const openPartStore = (context: GatewayContext): Promise<Store<Line[]>> =>
  context.store('export-parts', {
    bytesMax: PART_BYTES_MAX,
    patientsOf: (lines) =>
      lines
        .flatMap((line) => [line, ...(line.names?.records ?? [])])
        .flatMap(({ subject }) => subject ?? []),
    without: (lines, ended) =>
      lines.filter((line) => !isErased(line, ended)).map((line) => withoutErasedNames(line, ended)),
  })

/** Whether one job may store this much. */
export async function hasRoom({ config }: GatewayContext, characters: number): Promise<boolean> {
  if (characters <= LARGE_EXPORT.characters) return true
  // PostgreSQL does not tell how much room it has, so a configured limit applies.
  if (config.database)
    return characters <= (config.database.exportGiB ?? DEFAULT_EXPORT_GIB) * 1024 ** 3
  const { bavail, blocks } = await statfs(config.file(config.dataDir))
  return bavail >= LARGE_EXPORT.freeShare * blocks
}

async function requireRoom(context: GatewayContext, characters: number): Promise<void> {
  if (await hasRoom(context, characters)) return
  const cause = context.config.database
    ? 'the export exceeds database.exportGiB'
    : "the gateway's disk has no room for this export"
  throw new Refusal(413, 'EXPORT_TOO_LARGE', `${cause}; narrow it`)
}

export class SpoolWriter {
  readonly #context: GatewayContext
  readonly #job: Spooled
  readonly #save: () => Promise<void>
  readonly #partsInProgress = new Map<string, { readonly lines: Line[]; characters: number }>()
  #characters = 0
  /** A failed write has lost lines. So every later one fails too, even if its caller retries. */
  #writing = Promise.resolve()

  /** `save` stores `job`. It runs before each part is written, so a crash leaves no unlisted part. */
  constructor(context: GatewayContext, job: Spooled, save: () => Promise<void>) {
    this.#context = context
    this.#job = job
    this.#save = save
  }

  /** Adds a line to the part of its type, and writes that part once it is full. */
  async add(type: string, line: Line): Promise<void> {
    this.#characters += line.text.length
    const part = this.#partsInProgress.get(type) ?? { lines: [], characters: 0 }
    this.#partsInProgress.set(type, part)
    part.lines.push(line)
    part.characters += line.text.length
    if (part.characters >= PART_CHARACTERS) await this.#write([type])
  }

  finish(): Promise<void> {
    return this.#write([...this.#partsInProgress.keys()])
  }

  /** Closes these types' parts, lists them in the job, and stores them after earlier writes. */
  #write(types: readonly string[]): Promise<void> {
    const fullParts = types.map((type) => {
      const { lines } = this.#partsInProgress.get(type)!
      this.#partsInProgress.delete(type)
      const number = this.#job.parts.length
      this.#job.parts.push(type)
      return { lines, number }
    })
    this.#writing = this.#writing.then(async () => {
      await requireRoom(this.#context, this.#characters)
      await this.#save()
      const store = await openPartStore(this.#context)
      for (const { lines, number } of fullParts) await store.put(`${this.#job.id} ${number}`, lines)
    })
    return this.#writing
  }
}

/** Keeps the lines that the caller may read now, and masks the names of records that it may not. */
async function keepPermitted(
  context: GatewayContext,
  caller: Caller,
  lines: readonly Line[],
): Promise<Line[]> {
  const permittedBySubject = await stillPermitted(context, caller, lines)
  const namedRecords = lines.flatMap(({ names }) => names?.records ?? [])
  const readable = await findReadableRecords(context, caller, namedRecords)
  const mustMask = ({ records, types }: FilledNames): boolean =>
    records.some(({ record }) => !readable.has(record)) ||
    types.some((type) => !caller.scopes.allows(type, 'r'))
  const permittedLines: Line[] = []
  for (const [subject, chartLines] of Map.groupBy(lines, (line) => line.subject)) {
    // A remark on the request has no patient, and so needs no permitted record.
    const permitted = subject === undefined ? undefined : permittedBySubject.get(subject)!
    if (permitted?.size === 0) continue
    // An original, a file or a drug also needs the scopes for the records that are linked to it.
    const versionsWithLinks = chartLines.flatMap(({ mayHaveLinks, version = '' }) =>
      mayHaveLinks && permitted?.has(version) ? version : [],
    )
    if (versionsWithLinks.length > 0)
      for (const key of await findOutsideScopes(context, caller, subject!, versionsWithLinks))
        permitted!.delete(key)
    for (const line of chartLines) {
      const { version, names, deletedType } = line
      const lacksScope = deletedType !== undefined && !caller.scopes.allows(deletedType, 'r')
      const isWithheld = version !== undefined && !permitted?.has(version)
      if (lacksScope || isWithheld) continue
      permittedLines.push(names && mustMask(names) ? { ...line, text: names.masked } : line)
    }
  }
  return permittedLines
}

/** Streams the file of one type, without the resources that were withheld, erased or replaced since. */
export async function* download(
  context: GatewayContext,
  caller: Caller,
  job: Spooled,
  type: string,
  beforePart: () => Promise<void>,
): AsyncGenerator<string> {
  const store = await openPartStore(context)
  const sentProviders = new Set<string>()
  for (const [number, each] of [...job.parts.entries()]) {
    if (each !== type) continue
    await caller.recheck()
    await beforePart()
    const lines = await store.get(`${job.id} ${number}`)
    if (lines === undefined) throw new Refusal(404, 'GATEWAY_NOT_FOUND', 'the export has ended')
    let text = ''
    const copies: Copy[] = []
    for (const { text: json, shared, copy } of await keepPermitted(context, caller, lines)) {
      if (shared !== undefined && sentProviders.has(shared)) continue
      if (shared !== undefined) sentProviders.add(shared)
      if (copy !== undefined) copies.push(copy)
      text += `${json}\n`
    }
    await context.service(ServedCopies).note(caller, copies)
    if (text !== '') yield text
  }
}

/** Deletes all stored lines of an export. */
export async function deleteParts(context: GatewayContext, { id, parts }: Spooled): Promise<void> {
  const store = await openPartStore(context)
  for (const number of parts.keys()) await store.delete(`${id} ${number}`)
}
