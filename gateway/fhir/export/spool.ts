/** The encrypted parts in which an export waits, and their download under today's permissions. */
import { statfs } from 'node:fs/promises'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { Ended } from '../../core/lifetime.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { ServedCopies, type Copy } from '../copies/served-copies.ts'
import type { FilledNames } from '../read/record-names.ts'
import { findOpenRecords, outsideScopes, stillPermitted } from './recheck.ts'

const PART_CHARACTERS = 1024 * 1024
/** A part ends with the line that fills it, and one resource may be very large. */
const PART_BYTES_MAX = 512 * 1024 * 1024
/** An export beyond this size goes on only while this share of the disk is free. */
const LARGE = { characters: 4 * 1024 ** 3, freeShare: 0.2 } as const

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

/** `parts` has the type of each part, by its number. */
export interface Spooled {
  readonly id: string
  readonly parts: string[]
}

function isErased({ text, subject, version }: Line, ended: Ended): boolean {
  if (subject === undefined) return false
  if (version === undefined) return ended.hasPatient(subject)
  const erasedAtMs = ended.erasedAtMs(subject, version.split('/', 1)[0])
  if (erasedAtMs === 0) return false
  // A served version carries the time of its block.
  const { meta } = JSON.parse(text) as { meta?: { lastUpdated?: string } }
  return !(Date.parse(meta?.lastUpdated ?? '') > erasedAtMs)
}

function withoutErasedNames({ names, ...line }: Line, ended: Ended): Line {
  const namesErased = names?.records.some(
    ({ subject, record }) => ended.erasedAtMs(subject, record) > 0,
  )
  return namesErased ? { ...line, text: names!.masked } : { ...line, ...(names && { names }) }
}

/** A part that has lost all its lines stays, because a missing one means that the export has ended. */
export const partsOf = (context: GatewayContext): Promise<Store<Line[]>> =>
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
  if (characters <= LARGE.characters) return true
  // PostgreSQL does not tell how much room it has.
  if (config.database) return characters <= (config.database.exportGiB ?? 16) * 1024 ** 3
  const { bavail, blocks } = await statfs(config.file(config.dataDir))
  return bavail >= LARGE.freeShare * blocks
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
  readonly #open = new Map<string, { readonly lines: Line[]; characters: number }>()
  #characters = 0
  /** A failed write has lost lines. So every later one fails too, even if its caller retries. */
  #writing = Promise.resolve()

  /** `save` stores `job`. It runs before each part is written, so a crash leaves no unlisted part. */
  constructor(context: GatewayContext, job: Spooled, save: () => Promise<void>) {
    this.#context = context
    this.#job = job
    this.#save = save
  }

  async add(type: string, line: Line): Promise<void> {
    this.#characters += line.text.length
    const part = this.#open.get(type) ?? { lines: [], characters: 0 }
    this.#open.set(type, part)
    part.lines.push(line)
    part.characters += line.text.length
    if (part.characters >= PART_CHARACTERS) await this.#write([type])
  }

  finish(): Promise<void> {
    return this.#write([...this.#open.keys()])
  }

  #write(types: readonly string[]): Promise<void> {
    const closed = types.map((type) => {
      const { lines } = this.#open.get(type)!
      this.#open.delete(type)
      return { lines, number: this.#job.parts.push(type) - 1 }
    })
    return (this.#writing = this.#writing.then(async () => {
      await requireRoom(this.#context, this.#characters)
      await this.#save()
      const store = await partsOf(this.#context)
      for (const { lines, number } of closed) await store.put(`${this.#job.id} ${number}`, lines)
    }))
  }
}

/** Leaves out each resource that has since been closed to the caller, erased or replaced. */
export async function* download(
  context: GatewayContext,
  caller: Caller,
  job: Spooled,
  type: string,
  beforePart: () => Promise<void>,
): AsyncGenerator<string> {
  const store = await partsOf(context)
  const sent = new Set<string>()
  for (const [number, each] of [...job.parts.entries()]) {
    if (each !== type) continue
    await caller.recheck()
    await beforePart()
    const lines = await store.get(`${job.id} ${number}`)
    if (lines === undefined) throw new Refusal(404, 'GATEWAY_NOT_FOUND', 'the export has ended')
    const permittedOf = await stillPermitted(context, caller, lines)
    const open = await findOpenRecords(
      context,
      caller,
      lines.flatMap(({ names }) => names?.records ?? []),
    )
    let text = ''
    const copies: Copy[] = []
    for (const [subject, own] of Map.groupBy(lines, (line) => line.subject)) {
      const permitted = subject === undefined ? undefined : permittedOf.get(subject)!
      if (permitted?.size === 0) continue
      const linked = own.flatMap(({ mayHaveLinks, version = '' }) =>
        mayHaveLinks && permitted?.has(version) ? version : [],
      )
      if (linked.length > 0)
        for (const key of await outsideScopes(context, caller, subject!, linked))
          permitted!.delete(key)
      for (const { text: json, version, shared, copy, names, deletedType } of own) {
        if (deletedType !== undefined && !caller.scopes.allows(deletedType, 'r')) continue
        if (version !== undefined && permitted?.has(version) !== true) continue
        if (shared !== undefined && sent.has(shared)) continue
        if (shared !== undefined) sent.add(shared)
        if (copy !== undefined) copies.push(copy)
        const namesClosed =
          names?.records.some(({ record }) => !open.has(record)) ||
          names?.types.some((named) => !caller.scopes.allows(named, 'r'))
        text += `${namesClosed ? names!.masked : json}\n`
      }
    }
    await context.service(ServedCopies).note(caller, copies)
    if (text !== '') yield text
  }
}

export async function deleteParts(context: GatewayContext, { id, parts }: Spooled): Promise<void> {
  const store = await partsOf(context)
  for (const number of parts.keys()) await store.delete(`${id} ${number}`)
}
