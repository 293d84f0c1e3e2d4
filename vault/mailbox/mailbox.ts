import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { concatBytes, equalBytes, fromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { bytes, decode, encode, oneOf, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import { replaceFile, syncDirectory } from '../../host/durable-file.ts'
import { diskError, fileExists, isMissing, namesIn, readExactly, withFile } from '../../storage/disk.ts'
import { freeBytesOf } from '../../storage/disk-space.ts'
import type { VaultErrorCode } from '../errors.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { ObjectLog } from '../../storage/object-log.ts'
import { createVaultMetrics } from '../metrics.ts'
import type { VaultMetrics } from '../metrics.ts'
import type { MailboxOptions } from '../options.ts'

/** A kind is stored as its position, so add new ones at the end. */
export const MAILBOX_KINDS = ['key', 'details', 'joint', 'question', 'share', 'answer'] as const
export type MailboxKind = (typeof MAILBOX_KINDS)[number]

/**
 * What an entry waits under: the request's transaction id, the section, and what it is: a sealed key, sealed audit details, a contributor's masked counts for a joint release,
 * or the question, an institution's sealed share, the sealed answer of an aggregate.
 * Of masked counts, `section` holds member and sequence (`jointSection`).
 */
export interface MailboxAddress { readonly request: Uint8Array; readonly section: number; readonly kind: MailboxKind }

/** A deletion as members ask each other for it. `trail`: where the audit trail keeps the decision that details belong to, which tells whose they are; empty for all else. */
export interface Erasure extends MailboxAddress { readonly trail: Uint8Array }

export interface MailboxEntry extends MailboxAddress {
  readonly sealed: Uint8Array
  /** Node that took the entry from its author. It may delete the entry elsewhere, but no details: see `MayErase`. */
  readonly origin: number
  readonly storedAtMs: number
  /** Served before this time; null is served until deleted. */
  readonly untilMs: number | null
}

/** A deleted entry leaves a tombstone this long when its own end is not known, so that a late copy cannot bring it back. Details have no end, and their tombstone none either. */
const TOMBSTONE_MS = 10 * 60 * 1000
/** Bytes of an entry file besides the sealed bytes, at most. */
const FILE_OVERHEAD_BYTES = 256
/** Folder of the deletions that other members have still to make: an empty file each. */
const OWED = 'owed'
const LIFETIMES = ['expiring', 'kept'] as const
type Lifetime = (typeof LIFETIMES)[number]
/** Hex digits of a request that name the folder of its entries. What stays gets more folders, as it grows for years; what ends gets few, as each is read at every sweep. */
const FOLDER_DIGITS = { expiring: 2, kept: 3 } as const
export const DETAILS_BYTES_MAX = 11 * 1024
/** Sealed bytes of the kinds whose length is known: a key takes 176, details at their longest 10,285. Whoever may leave one shall not leave more. */
const KIND_BYTES_MAX: { readonly [K in MailboxKind]?: number } = { key: 256, details: DETAILS_BYTES_MAX }

const fileSchema = struct({
  state: oneOf('entry', 'deleted'), origin: u32, storedAt: u64, until: optional(u64), sealed: bytes({ max: 64 * 1024 }),
})
type Stored = Infer<typeof fileSchema>

/**
 * Sealed keys and sealed audit details waiting for their readers; bytes only holders of the right key can open, deletable for good.
 * The first bytes under an address stay; the same bytes again are a no-op; after a deletion nothing comes back.
 * Entries without an end go into an object log, unless they have a file already.
 */
export class Mailbox {
  readonly #options: MailboxOptions
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #logger: Logger
  readonly #metrics: VaultMetrics
  readonly #locks = new KeyedLock()
  readonly #freeBytes: () => Promise<bigint>
  readonly #log: ObjectLog
  #expiring = 0
  #temporary = 0
  #sweeper: NodeJS.Timeout | undefined
  #running = false

  /** `freeBytes`: free bytes of the disk; by default the file system is asked. */
  constructor(options: MailboxOptions, { clock, logger, metrics, freeBytes }: { readonly clock: Pick<Clock, 'nowMs'>; readonly logger: Logger; readonly metrics?: VaultMetrics; readonly freeBytes?: () => Promise<bigint> }) {
    this.#metrics = metrics ?? createVaultMetrics(noMetrics)
    this.#freeBytes = freeBytes ?? (() => freeBytesOf(options.directory))
    this.#options = options
    this.#log = new ObjectLog({ directory: join(options.directory, 'objects') })
    this.#clock = clock
    this.#logger = logger
  }

  /** Entries and tombstones that end by themselves, expired ones not yet swept included. Nobody counts what stays: after years that would take a start minutes. */
  get expiring(): number { return this.#expiring }

  async start(): Promise<void> {
    if (this.#running) return
    this.#expiring = 0
    this.#running = true
    await this.#disk('open the mailbox', async () => {
      await rm(join(this.#options.directory, 'temporary'), { recursive: true, force: true })
      for (const folder of ['temporary', OWED, ...LIFETIMES]) await mkdir(join(this.#options.directory, folder), { recursive: true, mode: 0o700 })
      for await (const bucket of this.#expiringFolders()) this.#expiring += (await namesIn(bucket)).length
      await this.#log.start()
    }).catch((error: unknown) => { this.#running = false; throw error })
    await this.sweep()
    this.#sweeper = setInterval(() => {
      this.sweep().catch((error: unknown) => this.#logger.error({ error }, 'expired mailbox entries could not be removed'))
    }, this.#options.sweepIntervalMs)
    this.#sweeper.unref()
  }

  async stop(): Promise<void> {
    clearInterval(this.#sweeper)
    this.#running = false
  }

  /**
   * Stores an entry, on disk when this returns; false when the same bytes were there.
   * Throws `MAILBOX_INPUT_INVALID`, `MAILBOX_CONFLICT`, `MAILBOX_DELETED`, `MAILBOX_FULL`, `VAULT_DISK_FULL`.
   */
  async put(entry: Omit<MailboxEntry, 'storedAtMs'>): Promise<boolean> {
    const now = this.#clock.nowMs()
    const { sealed, untilMs } = entry
    const bytesMax = Math.min(this.#options.entryBytesMax, KIND_BYTES_MAX[entry.kind] ?? Infinity)
    if (sealed.length === 0 || sealed.length > bytesMax) throw this.#error('MAILBOX_INPUT_INVALID', 'an entry is empty or too long', entry, { length: sealed.length, bytesMax })
    if (untilMs !== null && untilMs <= now) throw this.#error('MAILBOX_INPUT_INVALID', 'an entry ends in the past', entry, { untilMs })
    return this.#exclusive(entry, 'post an entry', async () => {
      const found = await this.#find(entry)
      if (found?.stored.state === 'deleted') throw this.#error('MAILBOX_DELETED', 'this entry was deleted', entry)
      if (found !== undefined) {
        if (equalBytes(found.stored.sealed, sealed)) return false
        throw this.#error('MAILBOX_CONFLICT', 'other bytes wait here already', entry)
      }
      await this.#write(entry, { state: 'entry', origin: entry.origin, storedAt: BigInt(now), until: untilMs === null ? null : BigInt(untilMs), sealed })
      return true
    })
  }

  /** Undefined for what never came, expired or was deleted, alike. `MAILBOX_DAMAGED`. */
  async get(address: MailboxAddress): Promise<MailboxEntry | undefined> {
    const found = await this.#exclusive(address, 'read an entry', () => this.#find(address))
    return found?.stored.state === 'entry' ? toEntry(address, found.stored) : undefined
  }

  /** Whether an entry was deleted here, as far as its tombstone still tells: a damaged file tells nothing. */
  async isDeleted(address: MailboxAddress): Promise<boolean> {
    const found = await this.#exclusive(address, 'read an entry', () => this.#find(address).catch(whenDamaged))
    return found !== undefined && found !== 'damaged' && found.stored.state === 'deleted'
  }

  /** Deletes an entry for good: it is not served from now on, and no copy of it is taken again. False when none was there. */
  async delete(address: MailboxAddress): Promise<boolean> {
    return this.#exclusive(address, 'delete an entry', async () => {
      const found = await this.#find(address).catch(whenDamaged)
      const stored = found === undefined || found === 'damaged' ? undefined : found.stored
      if (stored?.state === 'deleted') return false
      const until = stored?.until ?? (stored !== undefined || address.kind === 'details' ? null : BigInt(this.#clock.nowMs() + TOMBSTONE_MS))
      await this.#write(address, { state: 'deleted', origin: stored?.origin ?? 0, storedAt: BigInt(this.#clock.nowMs()), until, sealed: new Uint8Array(0) })
      return found !== undefined
    })
  }

  /** Removes an entry without an end that has moved to an archive. It leaves no tombstone, and takes none away. */
  async forget(address: MailboxAddress): Promise<void> {
    await this.#exclusive(address, 'remove an archived entry', async () => {
      const found = await this.#find(address).catch(whenDamaged)
      if (found === undefined || (found !== 'damaged' && found.stored.state === 'deleted')) return
      await this.#log.delete(logKeyOf(address))
      await rm(this.#pathOf('kept', address), { force: true })
    })
  }

  /** Remembers over a restart that another member has still to delete an entry. */
  async owe(member: number, erasure: Erasure): Promise<void> {
    const folder = join(this.#options.directory, OWED)
    await this.#disk('remember a deletion', async () => {
      await writeFile(join(folder, debtName(member, erasure)), '', { mode: 0o600 })
      await syncDirectory(folder)
    })
  }

  /** The member has deleted the entry, or never will. */
  async settle(member: number, erasure: Erasure): Promise<void> {
    await this.#disk('forget a deletion', () => rm(join(this.#options.directory, OWED, debtName(member, erasure)), { force: true }))
  }

  /** What was owed and not settled. */
  async owed(): Promise<{ readonly member: number; readonly erasure: Erasure }[]> {
    const names = await this.#disk('look for deletions', () => namesIn(join(this.#options.directory, OWED)))
    return names.flatMap((name) => {
      const [member, trail, ...rest] = name.split('.')
      const address = parseName(rest.join('.'))
      return address === undefined ? [] : [{ member: Number(member), erasure: { ...address, trail: fromHex(trail!) } }]
    })
  }

  /** Entries waiting under one request, by section, then kind. */
  async list(request: Uint8Array): Promise<MailboxEntry[]> {
    const prefix = `${toHex(request)}.`
    const names = await this.#disk('list entries', async () => {
      const found = new Set(this.#log.keysWith(request).map((key) => nameOf(addressOf(key))))
      for (const lifetime of LIFETIMES) {
        for (const name of await namesIn(join(this.#options.directory, lifetime, prefix.slice(0, FOLDER_DIGITS[lifetime])))) if (name.startsWith(prefix)) found.add(name)
      }
      return found
    })
    const out: MailboxEntry[] = []
    for (const name of names) {
      const address = parseName(name)
      if (address === undefined) continue
      const found = await this.#exclusive(address, 'read an entry', () => this.#find(address))
      if (found?.stored.state === 'entry') out.push(toEntry(address, found.stored))
    }
    return out.sort((a, b) => a.section - b.section || (a.kind < b.kind ? -1 : 1))
  }

  /** The addresses of sealed keys and of their tombstones. */
  async *keyAddresses(): AsyncGenerator<MailboxAddress> {
    for await (const bucket of this.#expiringFolders()) {
      for (const name of await this.#disk('list entries', () => namesIn(bucket))) {
        const address = parseName(name)
        if (address?.kind === 'key') yield address
      }
    }
  }

  /** Removes expired entries and tombstones from disk; returns how many. */
  async sweep(): Promise<number> {
    let removed = 0
    for await (const bucket of this.#expiringFolders()) {
      for (const name of await this.#disk('look for expired entries', () => namesIn(bucket))) {
        const address = parseName(name)
        // Finding an entry removes it when its time has passed.
        if (address === undefined || (await this.#exclusive(address, 'remove an expired entry', () => this.#find(address).catch(whenDamaged))) !== undefined) continue
        removed++
      }
    }
    if (removed > 0) this.#logger.debug({ count: removed }, 'expired mailbox entries removed')
    return removed
  }

  async *#expiringFolders(): AsyncGenerator<string> {
    const folder = join(this.#options.directory, 'expiring')
    for (const bucket of await namesIn(folder)) yield join(folder, bucket)
  }

  #pathOf(lifetime: Lifetime, address: MailboxAddress): string {
    const name = nameOf(address)
    return join(this.#options.directory, lifetime, name.slice(0, FOLDER_DIGITS[lifetime]), name)
  }

  /** The live entry or tombstone at an address; an expired one is removed on sight. */
  async #find(address: MailboxAddress): Promise<{ readonly stored: Stored } | undefined> {
    for (const lifetime of LIFETIMES) {
      const path = this.#pathOf(lifetime, address)
      let raw = fileExists(path) ? await readSmallFile(path, this.#options.entryBytesMax + FILE_OVERHEAD_BYTES) : undefined
      if (lifetime === 'kept') raw ??= this.#log.get(logKeyOf(address))
      if (raw === undefined) continue
      const stored = parseFile(raw)
      if (stored === undefined) throw this.#error('MAILBOX_DAMAGED', 'a stored entry is damaged', address)
      // A release without the log deletes by writing a tombstone file.
      if (stored.state === 'deleted' && fileExists(path) && this.#log.stat(logKeyOf(address))) await this.#log.delete(logKeyOf(address))
      if (stored.until === null || stored.until > BigInt(this.#clock.nowMs())) return { stored }
      await rm(path, { force: true })
      this.#expiring-- // Nothing else has an end.
    }
    return undefined
  }

  async #write(address: MailboxAddress, stored: Stored): Promise<void> {
    const before = await this.#find(address).catch(whenDamaged)
    const lifetime = stored.until === null ? 'kept' : 'expiring'
    const path = this.#pathOf(lifetime, address)
    if (before === undefined) await this.#requireRoom(lifetime, address)
    const body = encode(fileSchema, stored)
    const content = concatBytes(body, sha256(body))
    if (lifetime === 'kept' && !fileExists(path)) {
      await this.#log.put(logKeyOf(address), content)
    } else {
      if (before !== undefined) await this.#log.delete(logKeyOf(address))
      const folder = join(path, '..')
      if ((await mkdir(folder, { recursive: true, mode: 0o700 })) !== undefined) await syncDirectory(join(folder, '..'))
      await replaceFile(path, join(this.#options.directory, 'temporary', String(++this.#temporary)), content)
    }
    if (before === undefined && lifetime === 'expiring') this.#expiring++
    // A damaged entry may lie in the other folder; two files under one address would be one too many. The count may then be off by one until the next start.
    if (before === 'damaged') for (const other of LIFETIMES) if (other !== lifetime) await rm(this.#pathOf(other, address), { force: true })
  }

  /** Room for one more. Keys, which end within minutes, have half of it for themselves: whoever fills the mailbox with anything else must not keep people from reading records. */
  async #requireRoom(lifetime: Lifetime, address: MailboxAddress): Promise<void> {
    const { expiringMax, freeBytesMin } = this.#options
    const [most, needed] = address.kind === 'key' ? [expiringMax, freeBytesMin / 2n] : [expiringMax / 2, freeBytesMin]
    if (lifetime === 'expiring' && this.#expiring >= most) throw this.#error('MAILBOX_FULL', 'the mailbox has too many entries', address, { expiringMax: most })
    const freeBytes = await this.#freeBytes()
    if (freeBytes < needed) throw this.#error('VAULT_DISK_FULL', 'the disk has no room left', address, { freeBytes, freeBytesMin: needed })
  }

  #error(code: VaultErrorCode, message: string, address: MailboxAddress, details: Readonly<Record<string, unknown>> = {}): SteleError {
    return new SteleError({ code, message, details: { request: toHex(address.request), section: address.section, kind: address.kind, ...details }, retryable: code === 'MAILBOX_FULL' || code === 'VAULT_DISK_FULL' })
  }

  async #exclusive<T>(address: MailboxAddress, operation: string, task: () => Promise<T>): Promise<T> {
    return this.#locks.run(nameOf(address), () => this.#disk(operation, task))
  }

  async #disk<T>(operation: string, task: () => Promise<T>): Promise<T> {
    if (!this.#running) throw new SteleError({ code: 'VAULT_STOPPED', message: 'the mailbox is not running' })
    try {
      return await task()
    } catch (error) {
      throw diskError(error, operation)
    } finally {
      this.#metrics.mailboxEntries.set(this.#expiring)
    }
  }
}

function nameOf({ request, section, kind }: MailboxAddress): string {
  return `${toHex(request)}.${section}.${kind}`
}

function logKeyOf({ request, section, kind }: MailboxAddress): Uint8Array {
  return concatBytes(request, u32Bytes(section), Uint8Array.of(MAILBOX_KINDS.indexOf(kind)))
}

function addressOf(key: Uint8Array): MailboxAddress {
  return { request: key.subarray(0, 32), section: Buffer.from(key).readUInt32BE(32), kind: MAILBOX_KINDS[key[36]!]! }
}

function debtName(member: number, erasure: Erasure): string {
  return `${member}.${toHex(erasure.trail)}.${nameOf(erasure)}`
}

function parseName(name: string): MailboxAddress | undefined {
  const match = /^([0-9a-f]{64})\.(0|[1-9][0-9]{0,9})\.([a-z]+)$/.exec(name)
  const kind = MAILBOX_KINDS.find((each) => each === match?.[3])
  return match === null || kind === undefined ? undefined : { request: fromHex(match[1]!), section: Number(match[2]), kind }
}

function toEntry(address: MailboxAddress, stored: Stored): MailboxEntry {
  return {
    request: address.request, section: address.section, kind: address.kind, sealed: stored.sealed, origin: stored.origin,
    storedAtMs: Number(stored.storedAt), untilMs: stored.until === null ? null : Number(stored.until),
  }
}

/** body ‖ SHA-256(body); undefined when either does not fit. */
function parseFile(raw: Uint8Array): Stored | undefined {
  const body = raw.subarray(0, Math.max(0, raw.length - 32))
  return raw.length > 32 && equalBytes(sha256(body), raw.subarray(raw.length - 32)) ? decode(fileSchema, body) : undefined
}

async function readSmallFile(path: string, bytesMax: number): Promise<Uint8Array | undefined> {
  try {
    return await withFile(path, 'r', async (file) => {
      const { size } = await file.stat()
      return (await readExactly(file, 0, Math.min(size, bytesMax))) ?? new Uint8Array(0)
    })
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

/** A damaged file still takes its place: it is overwritten or kept for the operator, never counted as absent. */
function whenDamaged(error: unknown): 'damaged' {
  if (error instanceof SteleError && error.code === 'MAILBOX_DAMAGED') return 'damaged'
  throw error
}
