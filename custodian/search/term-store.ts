/**
 * Keeps the plain terms of each segment or part of the search index in one encrypted file, for
 * merges and erasures. A file is written before its segment is published and destroyed after that
 * is retired, so the ledger's list says which files count.
 *
 * A file has one block of terms for each patient. It is stale once an erasure has removed terms
 * that its published segment still has. The catalog (`term-catalog.ts`) says which files have which
 * patient, and knows each file's content by its stamp, which is the file's random salt.
 */
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import type { ErasureScope } from '../../primitives/calls/erasures.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { array, boolean, decode, encode, struct } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { namesIn, withFile } from '../../storage/disk.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { readIfIntact } from './index-files.ts'
import { WEIGHT_MAX } from './merge-plan.ts'
import type { Mergeable } from './merge-plan.ts'
import {
  encodeBlock,
  isPatientItem,
  decodeItems,
  patientBlock,
  TERMS_FILE_BYTES_MAX,
  versionNames,
} from './patient-block.ts'
import type { PatientBlock } from './patient-block.ts'
import { TermCatalog } from './term-catalog.ts'
import type { FileRow, BlockField } from './term-catalog.ts'

const termsFile = struct({ stale: boolean, blocks: array(patientBlock, { max: WEIGHT_MAX }) })
type TermsFile = Infer<typeof termsFile>

export type Erasure = Pick<ErasureScope, 'subject' | 'all' | 'records'>

/** What stays in memory of a file: no terms. */
export interface KeptFile extends Mergeable {
  readonly id: Uint8Array
  readonly records: number
}

const SALT_BYTES = 16
const LIMITS = { maxBytes: TERMS_FILE_BYTES_MAX, share: true }

export class TermStore {
  readonly #files: EncryptedFiles
  readonly #directory: string
  readonly #masterKey: Uint8Array
  readonly #cipher: ReturnType<typeof fileCipher>
  #catalog: TermCatalog | undefined
  /** False after a failed write, which may have left a file that the catalog does not know. */
  #isCatalogued = false
  #onDamaged: ((error: unknown) => void) | undefined
  readonly #lock = new KeyedLock()
  readonly #filesById = new Map<string, KeptFile>()
  /** Erasures since `reading` began. What was read before them may still hold their terms. */
  #erasuresWhileReading: Erasure[] | undefined

  constructor(directory: string, masterKey: Uint8Array) {
    const options = { directory: join(directory, 'terms'), valueBytesMax: TERMS_FILE_BYTES_MAX }
    this.#files = new EncryptedFiles(options, masterKey)
    this.#directory = directory
    this.#masterKey = masterKey
    this.#cipher = fileCipher(masterKey, TERMS_FILE_BYTES_MAX)
  }

  /** Opens the store. A file that does not open is removed, and its segment then counts as lost. */
  async start(onDamaged: (error: unknown) => void): Promise<void> {
    await this.#files.start()
    this.#onDamaged = onDamaged
    this.#catalog ??= new TermCatalog(join(this.#directory, 'terms.db'), this.#masterKey)
    await this.#reconcile()
  }

  close(): Promise<void> {
    return this.#lock.run('', async () => this.#catalog?.db.close())
  }

  /** Reads one field of the patient's block in every file that has her, published or not. */
  held(subject: Uint8Array, field: 'identity' | 'versions'): Promise<BlockField[]> {
    return this.#locked(async () => this.#catalog!.readBlockFields(subject, field))
  }

  get(id: Uint8Array): KeptFile | undefined {
    return this.#filesById.get(toHex(id))
  }

  all(): KeptFile[] {
    return [...this.#filesById.values()]
  }

  /**
   * Runs work that reads terms and then calls `add`, which leaves out what was erased meanwhile.
   * Calls must not overlap.
   */
  async reading<T>(work: () => Promise<T>): Promise<T> {
    this.#erasuresWhileReading = []
    try {
      return await work()
    } finally {
      this.#erasuresWhileReading = undefined
    }
  }

  /** Reads a file's blocks. Undefined if the file is lost, in which case the segment is forgotten. */
  blocks(id: Uint8Array): Promise<PatientBlock[] | undefined> {
    return this.#locked(async () => (await this.#readOrDestroy(id))?.blocks)
  }

  /** Writes a new file, without the terms that were erased since `reading` began. */
  add(id: Uint8Array, blocks: PatientBlock[]): Promise<void> {
    return this.#locked(() =>
      this.#write(id, withoutErased({ stale: false, blocks }, this.#erasuresWhileReading ?? [])),
    )
  }

  delete(id: Uint8Array): Promise<void> {
    return this.#locked(() => this.#destroy(id))
  }

  /** Destroys the terms of erased records, and marks their segments as stale. */
  erase(erasures: readonly Erasure[]): Promise<void> {
    return this.#locked(async () => {
      this.#erasuresWhileReading?.push(...erasures)
      const affected = erasures.flatMap((erasure) =>
        this.#catalog!.readBlockFields(erasure.subject, 'versions')
          .filter(({ value }) => affects(erasure, { versions: value }))
          .map(({ file }) => ({ id: file, erasure })),
      )
      for (const ofOneFile of Map.groupBy(affected, ({ id }) => toHex(id)).values()) {
        const { id } = ofOneFile[0]!
        const fileErasures = ofOneFile.map(({ erasure }) => erasure)
        const file = await this.#readOrDestroy(id)
        if (file !== undefined) await this.#write(id, withoutErased(file, fileErasures))
      }
      this.#catalog!.db.sync()
    })
  }

  /** Runs `work` under the store's lock. If it fails, the next call repairs the catalog first. */
  #locked<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock.run('', async () => {
      if (!this.#isCatalogued) await this.#reconcile()
      this.#isCatalogued = false
      const result = await work()
      this.#isCatalogued = true
      return result
    })
  }

  /**
   * Brings the catalog up to date. It reads only the files whose stamp differs from the catalog's,
   * as after a kill, an upgrade or a restore, and drops the rows of files that are gone.
   */
  async #reconcile(): Promise<void> {
    const rowsWithoutFile = new Map(this.#catalog!.files().map((row) => [row.name, row]))
    const root = join(this.#directory, 'terms', 'files')
    for (const bucket of await namesIn(root)) {
      for (const name of await namesIn(join(root, bucket))) {
        const catalogRow = rowsWithoutFile.get(name)
        if (catalogRow?.stamp === (await this.#readSalt(name))) this.#cacheSummary(catalogRow)
        else {
          const isCatalogued = await this.#catalogOrDelete(name)
          if (!isCatalogued) continue
        }
        rowsWithoutFile.delete(name)
      }
    }
    for (const { id } of rowsWithoutFile.values()) await this.#destroy(id)
    this.#isCatalogued = true
  }

  /** Enters a file in the catalog. If it is damaged, this deletes it and returns false. */
  async #catalogOrDelete(name: string): Promise<boolean> {
    try {
      const { id, value } = this.#cipher.decrypt(name, await readFile(this.#pathOf(name)))
      await this.#addToCatalog(id, decode(termsFile, value, LIMITS))
      return true
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      this.#onDamaged?.(error)
      await rm(this.#pathOf(name))
      return false
    }
  }

  #nameOf(id: Uint8Array): string {
    return toHex(this.#cipher.mac('name', id))
  }

  #pathOf(name: string): string {
    return join(this.#directory, 'terms', 'files', name.slice(0, 2), name)
  }

  /** Reads the salt at the start of a file, which every write draws anew. */
  #readSalt(name: string): Promise<string> {
    return withFile(this.#pathOf(name), 'r', async (file) =>
      toHex((await file.read(new Uint8Array(SALT_BYTES))).buffer),
    )
  }

  /**
   * Reads a file. If it is missing or damaged, this destroys what is left, and returns undefined.
   */
  async #readOrDestroy(id: Uint8Array): Promise<TermsFile | undefined> {
    const value = await readIfIntact(this.#files, id)
    if (value !== undefined) return decode(termsFile, value, LIMITS)
    await this.#destroy(id)
    return undefined
  }

  async #destroy(id: Uint8Array): Promise<void> {
    await this.#files.delete(id)
    this.#filesById.delete(toHex(id))
    this.#catalog!.delete({ name: this.#nameOf(id), id })
  }

  async #write(id: Uint8Array, file: TermsFile): Promise<void> {
    await this.#files.put(id, encode(termsFile, file))
    await this.#addToCatalog(id, file)
  }

  async #addToCatalog(id: Uint8Array, file: TermsFile): Promise<void> {
    const name = this.#nameOf(id)
    this.#cacheSummary(
      await this.#catalog!.put({ name, id, stamp: await this.#readSalt(name) }, file),
    )
  }

  #cacheSummary({ id, weight, records, stale }: FileRow): void {
    this.#filesById.set(toHex(id), { id: Uint8Array.from(id), weight, records, stale: stale === 1 })
  }
}

const erasedEntryKeys = ({ records }: Erasure): Set<string> =>
  new Set(records.map((record) => bytesToText(firstHalf(record))))

/** Whether the erasure covers the whole chart, or a record of which this block has a version. */
function affects(erasure: Erasure, block: Pick<PatientBlock, 'versions'>): boolean {
  if (erasure.all) return true
  const keys = erasedEntryKeys(erasure)
  // A version's name begins with the 16 characters of its record's entry key.
  return versionNames(block).some((name) => keys.has(name.slice(0, 16)))
}

/** Removes the erased items. The file becomes stale if it had any. */
function withoutErased(file: TermsFile, erasures: readonly Erasure[]): TermsFile {
  let { stale, blocks } = file
  for (const erasure of erasures) {
    const name = toHex(erasure.subject)
    const keys = erasedEntryKeys(erasure)
    const affected = new Set(
      blocks.filter((block) => toHex(block.subject) === name && affects(erasure, block)),
    )
    if (affected.size > 0) stale = true
    blocks = blocks.flatMap((block) => {
      if (!affected.has(block)) return [block]
      const remainingItems = decodeItems(block).filter((item) => {
        if (erasure.all) return false
        // Her identity stays when only some of her records are erased.
        return isPatientItem(item) || !keys.has(bytesToText(item.key))
      })
      return remainingItems.length === 0
        ? []
        : [encodeBlock(block.subject, block.revision, remainingItems)]
    })
  }
  return { stale, blocks }
}
