import { entriesBytes, entryDigest } from '../../consensus/core/message.ts'
import type { Entry, Index, Message } from '../../consensus/core/message.ts'
import type { HardState } from '../../consensus/core/config.ts'
import { decodeMessage, encodeMessage } from '../../consensus/message-wire.ts'
import type { LogBatch, LogStore } from '../../consensus/ports.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { Entry as LedgerEntry } from '../../state/ledger/record.ts'

/** What an entry's data claims to be. `isChange`: it changes who takes part. */
export interface Described { readonly height: number; readonly hash: Uint8Array; readonly isChange: boolean }

/** Undefined for a no-op and for what is no block. */
export type Describe = (data: Uint8Array) => Described | undefined

/** Bytes of entries that may wait for the disk or for execution. A leader has a quarter of it on its way (`maxInflightBytes`): only a liar sends more. */
const HELD_BYTES_MAX = 32 * 2 ** 20
/** What an entry takes beside its data, about. */
const ENTRY_BYTES = 512

/** The ledger in consensus' words. */
export class LedgerLogStore implements LogStore {
  readonly #ledger: Ledger
  readonly #describe: Describe

  readonly #newestSnapshot: () => number
  /** Bytes on their way to the disk, those of entries replaced meanwhile included. */
  #writingBytes = 0

  /** `newestSnapshot`: height of the newest snapshot that this node can serve; 0 for none. */
  constructor(ledger: Ledger, describe: Describe, newestSnapshot: () => number = () => 0) {
    this.#ledger = ledger
    this.#describe = describe
    this.#newestSnapshot = newestSnapshot
  }

  snapshot(): { readonly index: Index; readonly term: number } | undefined {
    const index = this.#ledger.indexOfHeight(this.#newestSnapshot())
    const term = index === undefined ? undefined : this.#ledger.term(index)
    return index === undefined || term === undefined ? undefined : { index, term }
  }

  firstIndex(): Index { return this.#ledger.firstIndex() }
  lastIndex(): Index { return this.#ledger.lastIndex() }

  term(index: Index): number | 'compacted' | 'unavailable' {
    return this.#ledger.term(index) ?? (index < this.#ledger.firstIndex() ? 'compacted' : 'unavailable')
  }

  entries(lo: Index, hi: Index, maxBytes: number): readonly Entry[] {
    return this.#ledger.entries(lo, hi, maxBytes).map(toRaftEntry)
  }

  append({ hardState, truncateFrom, entries, refusals }: LogBatch): Promise<void> {
    let height = truncateFrom === undefined ? this.#ledger.lastHeight() : this.#ledger.heightAt(truncateFrom - 1)
    const stored = entries.map(({ term, index, data }): LedgerEntry => {
      const block = this.#describe(data)
      // A height that does not follow is not believed here; execution refuses the block and says why.
      if (block === undefined || block.height !== height + 1) return { term, index, kind: 'normal', height: 0, data }
      height = block.height
      // A restart takes all changes but the last for committed, so the ledger does not believe the leader which entries are changes.
      return { term, index, kind: block.isChange ? 'change' : 'normal', height, data, hash: block.hash }
    })
    const bytes = entriesBytes(entries)
    const written = this.#ledger.append({
      ...(hardState === undefined ? {} : { hardState }), ...(truncateFrom === undefined ? {} : { truncateFrom }), entries: stored, refusals,
    })
    this.#writingBytes += bytes
    const ended = (): void => { this.#writingBytes -= bytes }
    written.then(ended, ended)
    return written
  }

  /** What this node can take of a message: nothing of an append with more than it can hold, which is then as good as lost. One that takes the place of others needs room behind those that stay. */
  fitting(frame: Uint8Array, executed: Index): Uint8Array | undefined {
    if (this.#hasRoomBehind(this.lastIndex(), executed)) return frame
    const message = read(frame)
    if (message?.type !== 'append') return frame
    // What does not follow this log is not kept, but the answer tells the leader where they part.
    if (!this.#holds(message.prevIndex, message.prevTerm, message.prevDigest)) return encodeMessage({ ...message, entries: [] })
    const first = message.entries.find((entry) => !this.#holds(entry.index, entry.term, entryDigest(entry)))
    return first === undefined || this.#hasRoomBehind(first.index - 1, executed) ? frame : undefined
  }

  /** What a liar left here has the index and term of the leader's entries, but not their digest. */
  #holds(index: Index, term: number, digest: Uint8Array | undefined): boolean {
    if (this.term(index) !== term) return false
    if (digest === undefined) return true
    const own = this.#ledger.entry(index)
    return own === undefined || equalBytes(entryDigest(toRaftEntry(own)), digest)
  }

  #hasRoomBehind(last: Index, executed: Index): boolean {
    let bytes = this.#writingBytes
    for (let index = executed + 1; index <= last && bytes <= HELD_BYTES_MAX; index++) bytes += this.#ledger.entryBytes(index) + ENTRY_BYTES
    return bytes <= HELD_BYTES_MAX
  }

  noteCommit(hardState: HardState): void {
    this.#ledger.appendLazy({ hardState })
  }
}

/** Undefined for what consensus will blame its sender for. */
function read(frame: Uint8Array): Message | undefined {
  try {
    return decodeMessage(frame)
  } catch {
    return undefined
  }
}

/** A stored entry as the core knows it: an entry without data is the no-op that opens a term. */
export function toRaftEntry({ term, index, kind, data }: LedgerEntry): Entry {
  return { term, index, kind: kind === 'change' ? 'reconfiguration' : data.length === 0 ? 'noop' : 'block', data }
}
