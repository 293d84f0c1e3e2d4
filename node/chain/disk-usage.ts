import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '../../primitives/ports.ts'
import { freeBytesOf } from '../../storage/disk-space.ts'
import { FolderSize } from './folder-size.ts'

/** How often the sizes are read again, in ms. */
const READ_MS = 10_000
/** What stays free when something large is written that a node can do without, in bytes. */
const RESERVE_BYTES = 256 * 1024 * 1024

/** Whether the disk of a folder takes `bytes` more without becoming full. */
export async function hasRoom(folder: string, bytes: number): Promise<boolean> {
  return Number(await freeBytesOf(folder)) >= bytes + RESERVE_BYTES
}

/** Sizes on the disk of a data folder, for health and metrics: read now and then, never while somebody waits. In bytes. */
export class DiskReadings {
  readonly #dataDir: string
  readonly #logger: Logger
  readonly #everyMs: number
  readonly #state: FolderSize
  readonly #ledger: FolderSize
  #timer: NodeJS.Timeout | undefined
  #freeBytes = 0
  #databaseBytes = 0
  #ledgerBytes = 0

  constructor(dataDir: string, logger: Logger, everyMs = READ_MS) {
    this.#dataDir = dataDir
    this.#logger = logger
    this.#everyMs = everyMs
    this.#state = new FolderSize(join(dataDir, 'state'))
    this.#ledger = new FolderSize(join(dataDir, 'ledger'))
  }

  get freeBytes(): number { return this.#freeBytes }
  get databaseBytes(): number { return this.#databaseBytes }
  get ledgerBytes(): number { return this.#ledgerBytes }

  async read(): Promise<void> {
    // The vault may have a disk of its own.
    const folders = [this.#dataDir, ...[join(this.#dataDir, 'vault')].filter((folder) => existsSync(folder))]
    this.#freeBytes = Math.min(...(await Promise.all(folders.map(freeBytesOf))).map(Number))
    this.#databaseBytes = await this.#state.read()
    this.#ledgerBytes = await this.#ledger.read()
  }

  /** Resolves once they have been read for the first time. The data folder must be there; what is in it may come later. */
  async start(): Promise<void> {
    this.#timer ??= setInterval(() => { this.read().catch((error: unknown) => this.#lost(error)) }, this.#everyMs).unref()
    await this.read()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** A folder that cannot be measured any more, as when its disk is gone, has no room: health says so, the log why, once. */
  #lost(error: unknown): void {
    if (this.#freeBytes > 0) this.#logger.error({ dataDir: this.#dataDir, error }, 'the data folder cannot be measured any more; look whether its disk is there')
    this.#freeBytes = 0
  }
}
