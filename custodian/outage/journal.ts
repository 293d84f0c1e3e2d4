/** The reads of outages that have not reached the patients' trails yet. Each is an encrypted file. */
import { join } from 'node:path'
import { Changes } from '../../host/changes.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { judgedOutageRead, localEmergencyId } from '../../primitives/calls/outages.ts'
import { decode, encode, struct, type Infer } from '../../primitives/codec.ts'
import { REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import { readDetails } from '../../privacy/outage-messages.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'

const journalEntry = struct({ judged: judgedOutageRead, details: readDetails })
export type JournalEntry = Infer<typeof journalEntry>

/** What is kept in memory of an entry. */
export interface Journalled {
  readonly id: string
  readonly readAtMs: number
  /** The reader's request could be sent again until then, so the entry must stay to refuse it. */
  readonly keepUntilMs: number
  readonly emergency: { readonly id: string; readonly full: boolean } | undefined
  isReported: boolean
}

export class Journal {
  /** Notified for each new entry. */
  readonly changes = new Changes()
  readonly #files: EncryptedFiles
  readonly #entries = new Map<string, Journalled>()
  readonly #writing = new Set<string>()
  #damaged = 0

  constructor(directory: string, masterKey: Uint8Array) {
    this.#files = new EncryptedFiles({ directory: join(directory, 'outage-journal') }, masterKey)
  }

  /** The entries that could not be read at the start. Their reads reach no trail. */
  get damaged(): number {
    return this.#damaged
  }

  /** Oldest first. */
  get entries(): Journalled[] {
    return [...this.#entries.values()].sort((a, b) => a.readAtMs - b.readAtMs)
  }

  get size(): number {
    return this.#entries.size
  }

  get unreported(): number {
    return [...this.#entries.values()].filter(({ isReported }) => !isReported).length
  }

  async open(): Promise<void> {
    await this.#files.start()
    for await (const { id, value } of this.#files.entries(() => this.#damaged++))
      this.#remember(toHex(id), decode(journalEntry, value))
  }

  /** Resolves once the entry is on disk. Returns false, and writes nothing, if the read is known. */
  async add(id: string, entry: JournalEntry): Promise<boolean> {
    if (this.#entries.has(id) || this.#writing.has(id)) return false
    this.#writing.add(id)
    try {
      await this.#files.put(fromHex(id), encode(journalEntry, entry))
    } finally {
      this.#writing.delete(id)
    }
    this.#remember(id, entry)
    this.changes.notify()
    return true
  }

  async read(id: string): Promise<JournalEntry> {
    return decode(journalEntry, (await this.#files.get(fromHex(id)))!)
  }

  async delete(id: string): Promise<void> {
    await this.#files.delete(fromHex(id))
    this.#entries.delete(id)
  }

  #remember(id: string, { judged: { read, readAtMs, emergency } }: JournalEntry): void {
    this.#entries.set(id, {
      id,
      readAtMs: Number(readAtMs),
      keepUntilMs: Number(read.body.timeMs) + REQUEST_TOLERANCE_MS,
      emergency: emergency
        ? { id: toHex(localEmergencyId(read.body, emergency)), full: emergency.full }
        : undefined,
      isReported: false,
    })
  }
}
