/**
 * The terms behind each segment, in one encrypted file. The file is written before its segment is
 * published and destroyed after it is retired, so the ledger's list says which files count.
 */
import { join } from 'node:path'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import type { ErasureScope } from '../../primitives/calls/erasures.ts'
import { firstHalf } from '../../primitives/calls/pack-labels.ts'
import { array, boolean, decode, encode, struct } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { EncryptedFiles } from '../../vault/disk/encrypted-files.ts'
import { KeyedLock } from '../../vault/disk/keyed-lock.ts'
import { WEIGHT_MAX } from './merge-plan.ts'
import type { Mergeable } from './merge-plan.ts'
import {
  blockOf,
  isPatientItem,
  itemsIn,
  patientBlock,
  recordsIn,
  TERMS_FILE_BYTES_MAX,
  versionNames,
} from './patient-block.ts'
import type { PatientBlock } from './patient-block.ts'

const termsFile = struct({ stale: boolean, blocks: array(patientBlock, { max: WEIGHT_MAX }) })
type TermsFile = Infer<typeof termsFile>

export type Erasure = Pick<ErasureScope, 'subject' | 'all' | 'records'>
type Held = Pick<PatientBlock, 'versions' | 'identity'>

/** What stays in memory of a file: no terms. */
export interface KeptSegment extends Mergeable {
  readonly id: Uint8Array
  readonly records: number
  /** By account id in hex. */
  readonly patients: ReadonlyMap<string, Held>
}

const LIMITS = { maxBytes: TERMS_FILE_BYTES_MAX, share: true }

export class TermStore {
  readonly #files: EncryptedFiles
  readonly #lock = new KeyedLock()
  readonly #kept = new Map<string, KeptSegment>()
  /** Erasures since `reading` began. What was read before them may still hold their terms. */
  #recent: Erasure[] | undefined

  constructor(directory: string, masterKey: Uint8Array) {
    const options = { directory: join(directory, 'terms'), valueBytesMax: TERMS_FILE_BYTES_MAX }
    this.#files = new EncryptedFiles(options, masterKey)
  }

  /** A file that does not open is left out, and its segment then counts as lost. */
  async start(onDamaged: (error: unknown) => void): Promise<void> {
    await this.#files.start()
    for await (const { id, value } of this.#files.entries(onDamaged))
      this.#remember(id, decode(termsFile, value, LIMITS))
  }

  get(id: Uint8Array): KeptSegment | undefined {
    return this.#kept.get(toHex(id))
  }

  all(): KeptSegment[] {
    return [...this.#kept.values()]
  }

  /** Runs work that reads terms and then calls `add`. One at a time. */
  async reading<T>(work: () => Promise<T>): Promise<T> {
    this.#recent = []
    try {
      return await work()
    } finally {
      this.#recent = undefined
    }
  }

  /** Undefined if the file is lost, in which case the segment is forgotten. */
  blocks(id: Uint8Array): Promise<PatientBlock[] | undefined> {
    return this.#lock.run('', async () => (await this.#read(id))?.blocks)
  }

  add(id: Uint8Array, blocks: PatientBlock[]): Promise<void> {
    return this.#lock.run('', () =>
      this.#write(id, without({ stale: false, blocks }, this.#recent ?? [])),
    )
  }

  delete(id: Uint8Array): Promise<void> {
    return this.#lock.run('', () => this.#destroy(id))
  }

  /** Destroys the terms of erased records, and marks their segments as stale. */
  erase(erasures: readonly Erasure[]): Promise<void> {
    return this.#lock.run('', async () => {
      this.#recent?.push(...erasures)
      for (const { id, patients } of this.all()) {
        if (!erasures.some((each) => affects(each, patients.get(toHex(each.subject))))) continue
        const file = await this.#read(id)
        if (file !== undefined) await this.#write(id, without(file, erasures))
      }
    })
  }

  async #read(id: Uint8Array): Promise<TermsFile | undefined> {
    const value = await this.#files.get(id).catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return undefined
    })
    if (value !== undefined) return decode(termsFile, value, LIMITS)
    await this.#destroy(id)
    return undefined
  }

  async #destroy(id: Uint8Array): Promise<void> {
    await this.#files.delete(id)
    this.#kept.delete(toHex(id))
  }

  async #write(id: Uint8Array, file: TermsFile): Promise<void> {
    await this.#files.put(id, encode(termsFile, file))
    this.#remember(id, file)
  }

  #remember(id: Uint8Array, { stale, blocks }: TermsFile): void {
    // Copies, so that the file's buffer can be freed.
    const held = ({ subject, versions, identity }: PatientBlock): [string, Held] => [
      toHex(subject),
      { versions: Uint8Array.from(versions), identity: identity && Uint8Array.from(identity) },
    ]
    this.#kept.set(toHex(id), {
      id: Uint8Array.from(id),
      stale,
      weight: blocks.reduce((sum, { weight }) => sum + weight, 0),
      records: blocks.reduce((sum, block) => sum + recordsIn(block), 0),
      patients: new Map(blocks.map(held)),
    })
  }
}

const keysOf = ({ records }: Erasure): Set<string> =>
  new Set(records.map((record) => bytesToText(firstHalf(record))))

function affects(erasure: Erasure, held: Held | undefined): boolean {
  if (held === undefined || erasure.all) return held !== undefined
  const keys = keysOf(erasure)
  return versionNames(held).some((name) => keys.has(name.slice(0, 16)))
}

function without(file: TermsFile, erasures: readonly Erasure[]): TermsFile {
  let { stale, blocks } = file
  for (const erasure of erasures) {
    const [name, keys] = [toHex(erasure.subject), keysOf(erasure)]
    blocks = blocks.flatMap((block) => {
      if (toHex(block.subject) !== name || !affects(erasure, block)) return [block]
      stale = true
      const rest = itemsIn(block).filter(
        (item) => !erasure.all && (isPatientItem(item) || !keys.has(bytesToText(item.key))),
      )
      return rest.length === 0 ? [] : [blockOf(block.subject, block.revision, rest)]
    })
  }
  return { stale, blocks }
}
