import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Entry } from '../../state/ledger/record.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { agreedPlaces, checkOffered, placeOf, refused, samePlace } from './proof.ts'
import type { RepairRoom } from './session.ts'
import type { BlockSource, PlacedEntry } from '../sync/blocks.ts'

/** Longest one member may take for one batch, which is 4 MiB at most (`sync-blocks.ts`), in ms; the next one goes on from there. */
const BATCH_MS = 60_000
/** How often in a row it is asked again how the log goes on, before the piece that was begun is given up. */
const WAITS_MAX = 30
/** Memory that fetched entries may take before they are written. One bad sector in an old segment puts all of the log behind it in doubt. */
const PIECE_BYTES = 32 * 2 ** 20
/** What an entry takes beside its data, about. */
const ENTRY_BYTES = 512

export interface FetchPorts {
  readonly room: Pick<RepairRoom, 'wait' | 'signal'>
  readonly rules: ChainRules
  readonly logger: Logger
  /** Judges an offered entry by itself; the simulator's blocks have a shape of their own. `checkOffered` unless given. */
  readonly check?: typeof checkOffered
  /** `BATCH_MS` unless given. */
  readonly batchMs?: number
  /** `PIECE_BYTES` unless given. */
  readonly pieceBytes?: number
}

interface Piece { readonly entries: Entry[]; bytesLeft: number }

/** Fetches the entries `from` to `to`, both included, as a majority of voters has committed them, in pieces of bounded size. */
export class CommittedFetch {
  readonly #from: number
  readonly #to: number
  readonly #source: BlockSource
  readonly #ports: FetchPorts
  readonly #servedBy = new Set<number>()
  readonly #failures = new Map<number, number>()
  #nextIndex: number
  #batches = 0

  constructor(from: number, to: number, source: BlockSource, ports: FetchPorts) {
    this.#from = from
    this.#to = to
    this.#source = source
    this.#ports = ports
    this.#nextIndex = from
  }

  /**
   * The next piece; undefined after the last, when the majority has not come as far as `to`, and when nobody serves the entries. What is there already is kept while nobody can tell how it goes on:
   * what was committed stays so. Throws `NODE_STOPPING`.
   */
  async next(): Promise<readonly Entry[] | undefined> {
    const { room, logger, pieceBytes = PIECE_BYTES } = this.#ports
    if (this.#nextIndex > this.#to) return undefined
    const isFirst = this.#nextIndex === this.#from
    if (!isFirst) logger.info({ from: this.#from, index: this.#nextIndex, to: this.#to }, 'fetching committed entries')
    const piece: Piece = { entries: [], bytesLeft: pieceBytes }
    for (let waits = 0; this.#nextIndex + piece.entries.length <= this.#to;) {
      // The first piece takes the place of all that this node holds from there on: not before the rest is known to exist.
      if (piece.bytesLeft <= 0 && (!isFirst || (await this.#agreedFrom(this.#to)).length > 0)) break
      if (piece.bytesLeft > 0 && await this.#fetchBatch(piece)) waits = 0
      else if (piece.entries.length === 0 || ++waits > WAITS_MAX) return undefined
      else await room.wait()
    }
    this.#nextIndex += piece.entries.length
    return piece.entries
  }

  /** Tells who served the entries, once all have been taken. */
  tellEnd(): void {
    const nodes = [...this.#servedBy]
    if (this.#nextIndex > this.#to) this.#ports.logger.info({ nodes, from: this.#from, to: this.#to }, `repaired from node ${nodes.join(', ')}`)
  }

  #agreedFrom(index: number): Promise<readonly PlacedEntry[]> {
    return agreedPlaces(index, this.#to, this.#source, this.#ports.rules, this.#ports.room.signal)
  }

  /** False when nothing was gained. */
  async #fetchBatch(piece: Piece): Promise<boolean> {
    const { entries } = piece
    const before = entries.length
    const places = await this.#agreedFrom(this.#nextIndex + before)
    const turn = this.#batches++
    const failuresOf = (node: number): number => this.#failures.get(node) ?? 0
    // Each batch begins with another node, and those that failed come last: one that is slow on purpose must not set the pace.
    for (const node of this.#source.nodes.map((_, i, all) => all[(i + turn) % all.length]!).sort((a, b) => failuresOf(a) - failuresOf(b))) {
      const missing = places.slice(entries.length - before)
      if (missing.length === 0 || piece.bytesLeft <= 0) break
      const taken = entries.length
      if (!await this.#fetchPlaces(node, missing, piece)) this.#failures.set(node, failuresOf(node) + 1)
      if (entries.length > taken) this.#servedBy.add(node)
    }
    return entries.length > before
  }

  /** Adds what `node` serves of `places` to the piece, in order, until that is full. False when it did not serve them in time, or something else. */
  async #fetchPlaces(node: number, places: readonly PlacedEntry[], piece: Piece): Promise<boolean> {
    const { room, rules, logger, check = checkOffered, batchMs = BATCH_MS } = this.#ports
    const first = places[0]!.index
    let taken = 0
    try {
      for await (const offered of this.#source.entries(node, first, first + places.length - 1, AbortSignal.any([room.signal, AbortSignal.timeout(batchMs)]))) {
        const { entry } = check(offered, rules)
        const place = places[taken++]
        if (place === undefined || !samePlace(place, placeOf(entry))) throw refused(entry.index, 'it is the one a majority has committed', entry.hash)
        piece.entries.push(entry)
        piece.bytesLeft -= entry.data.length + ENTRY_BYTES
        if (piece.bytesLeft <= 0) return true
      }
    } catch (error) {
      if (room.signal.aborted || !(error instanceof SteleError)) throw error
      logger.warn({ node, code: error.code, details: error.details }, 'a member does not serve committed entries')
      return false
    }
    return taken === places.length
  }
}
