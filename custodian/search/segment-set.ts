/**
 * The published segments as the ledger lists them, each with its files in the custodian's folder.
 *
 * A segment is a piece of the search index. A large one is stored in parts, and its head lists
 * them. The custodian keeps one file of plain terms for each part, or for a segment without parts.
 */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { PartEntry } from '../../privacy/search/parts.ts'
import { HeadStore } from './head-store.ts'
import type { IndexLedger, LedgerIndex } from './index-ledger.ts'
import type { BlockField } from './term-catalog.ts'
import { TermStore } from './term-store.ts'
import type { KeptFile } from './term-store.ts'

interface ListedSegment {
  readonly id: Uint8Array
  /** The blob id of its head, if it has parts. */
  readonly head: string | undefined
  /** Its parts, or the segment itself. */
  readonly files: readonly (Pick<PartEntry, 'id'> & Partial<PartEntry>)[]
}

/** A segment that has all its files. It is `stale` if it still has terms of erased records. */
export interface KeptSegment extends ListedSegment, KeptFile {}

export class SegmentSet {
  readonly terms: TermStore
  readonly heads: HeadStore
  /** The index's state on the ledger, as of the last `refresh`. */
  state: LedgerIndex = { row: undefined, details: undefined }
  readonly #ledger: Pick<IndexLedger, 'state'>
  #listed: ListedSegment[] = []
  /** File id in hex → the position of its segment. */
  #positions = new Map<string, number>()

  constructor(directory: string, masterKey: Uint8Array, ledger: Pick<IndexLedger, 'state'>) {
    this.terms = new TermStore(directory, masterKey)
    this.heads = new HeadStore(directory, masterKey)
    this.#ledger = ledger
  }

  async start(onDamaged: (error: unknown) => void): Promise<void> {
    await this.terms.start(onDamaged)
    await this.heads.start(onDamaged)
  }

  /** Reads the list of segments from the ledger again. */
  async refresh(): Promise<void> {
    this.state = await this.#ledger.state()
    const { row, details } = this.state
    this.#listed = (row?.segments ?? []).map((id, i) => {
      const blob = details?.blobs[i]
      const parts = blob === undefined ? undefined : this.heads.parts(blob)
      // Without a stored head, the segment counts as one file, which has its id.
      if (parts === undefined) return { id, head: undefined, files: [{ id }] }
      return { id, head: blob, files: parts }
    })
    this.#positions = new Map(
      this.#listed.flatMap(({ files }, i) => files.map(({ id }) => [toHex(id), i] as const)),
    )
  }

  /** The published segments that have all their files, oldest first. */
  get kept(): KeptSegment[] {
    return this.#listed.flatMap((segment) => {
      const files = segment.files.flatMap(({ id }) => this.terms.get(id) ?? [])
      if (files.length < segment.files.length) return []
      const sum = (field: 'weight' | 'records'): number =>
        files.reduce((total, file) => total + file[field], 0)
      const stale = files.some((file) => file.stale)
      return [{ ...segment, weight: sum('weight'), records: sum('records'), stale }]
    })
  }

  /** The ids of the published segments of which a file is missing. */
  get lost(): Uint8Array[] {
    const { kept } = this
    return this.#listed
      .map(({ id }) => id)
      .filter((id) => !kept.some((each) => equalBytes(each.id, id)))
  }

  /** The id of the published segment that has this file. */
  segmentOf(file: Uint8Array): Uint8Array | undefined {
    return this.#listed[this.#position(file)]?.id
  }

  /** Reads the digest of the patient's identity in the newest segment that has one. */
  async identityOf(subject: Uint8Array): Promise<BlockField | undefined> {
    return (await this.terms.held(subject, 'identity'))
      .filter(({ file }) => this.#position(file) >= 0)
      .sort((a, b) => this.#position(b.file) - this.#position(a.file))[0]
  }

  /**
   * Destroys the files that are neither published nor `staged`. Call it only after a change of the
   * revision: until then, a transaction that timed out may still publish them.
   */
  async dropUnlisted(staged: readonly { readonly id: Uint8Array }[]): Promise<void> {
    const spared = new Set(staged.map(({ id }) => toHex(id)))
    for (const { id } of this.terms.all())
      if (this.#position(id) < 0 && !spared.has(toHex(id))) await this.terms.delete(id)
    await this.heads.keepOnly(this.state.details?.blobs ?? [])
  }

  /**
   * Returns the position of a file's segment in the ledger's list, or -1 if it is not published.
   */
  #position(file: Uint8Array): number {
    return this.#positions.get(toHex(file)) ?? -1
  }
}
