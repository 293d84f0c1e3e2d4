/**
 * Keeps the state of the newest final block within reach, although the database holds that of the
 * newest committed one. A majority can go on committing for days while nothing becomes final.
 *
 * Each block that is not final when it is flushed gets a row with the values that it replaces. The
 * row goes with a later flush, once its block is final. So a working network has a few rows at most.
 */
import { bytesToText, u32Bytes, u64Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { decode, encode, struct, u64 } from '../../primitives/codec.ts'
import type { WriteOperation } from '../../state/db/database.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import type { Layer, StateView, StateWrite } from '../../state/world/overlay.ts'
import type { ProvableState, WorldState } from '../../state/world/world-state.ts'

/** A node that catches up may lack certificates for long. It keeps no rows beyond this many. */
const PAST_BLOCKS_MAX = 10_000
/** The length of a value that did not exist. */
const ABSENT = 0xffff_ffff

const RANGE_KEY = rowKey('meta', utf8Bytes('undo'))
const keyOf = (height: number): Uint8Array => rowKey('meta', utf8Bytes('undo'), u64Bytes(height))

/** Blocks up to `floor` are final. Those above it, up to `top`, have a row. */
const rangeRow = struct({ floor: u64, top: u64 })

/** Each key and value stands behind its length, because a row can exceed the codec's limit. */
function encodeWrites(writes: readonly StateWrite[]): Uint8Array {
  return Buffer.concat(
    writes.flatMap(({ key, value }) => [
      u32Bytes(key.length),
      key,
      u32Bytes(value?.length ?? ABSENT),
      value ?? new Uint8Array(0),
    ]),
  )
}

function* decodeWrites(row: Uint8Array): Generator<StateWrite> {
  const view = new DataView(row.buffer, row.byteOffset, row.length)
  let at = 0
  function take(): Uint8Array | undefined {
    const length = view.getUint32(at)
    at += 4
    return length === ABSENT ? undefined : new Uint8Array(row.subarray(at, (at += length)))
  }
  while (at < row.length) yield { key: take()!, value: take() }
}

export interface FlushedBlock {
  readonly height: number
  readonly layer: Layer
  /** An old block, of a node that catches up. */
  readonly isPast: boolean
}

/** Use it at once, because the next flush ends it. */
export interface FinalState extends StateView {
  readonly height: number
  /** Whether a block that is not final has written this key. */
  isWritten(key: Uint8Array): boolean
  provable(): ProvableState
}

export class UndoLog {
  readonly #world: WorldState
  readonly #finalHeight: () => number
  #cached: { readonly committed: number; readonly state: FinalState } | undefined

  constructor(world: WorldState, finalHeight: () => number) {
    this.#world = world
    this.#finalHeight = finalHeight
  }

  /** What must be written together with these blocks, which are not flushed yet. */
  operationsFor(blocks: readonly FlushedBlock[]): WriteOperation[] {
    if (blocks.length === 0) return []
    const before = this.#range()
    const floor = Math.max(before.floor, Math.min(this.#finalHeight(), blocks.at(-1)!.height))
    const operations: WriteOperation[] = []
    for (let height = before.floor + 1; height <= Math.min(floor, before.top); height++)
      operations.push({ key: keyOf(height), value: undefined })
    let top = Math.max(floor, before.top)
    for (const { height, layer, isPast } of blocks) {
      // After a gap, rows are of no use until the gap is final.
      if (height !== top + 1 || (isPast && height - floor > PAST_BLOCKS_MAX)) continue
      const below = layer.parent() ?? this.#world.view()
      const replaced = [...layer.changes().writes.values()].map(({ key }) => ({
        key,
        value: below.get(key),
      }))
      operations.push({ key: keyOf(height), value: encodeWrites(replaced) })
      top = height
    }
    this.#cached = undefined
    const range = encode(rangeRow, { floor: BigInt(floor), top: BigInt(top) })
    return [...operations, { key: RANGE_KEY, value: range }]
  }

  /** The state after the newest final block. Undefined if this node cannot tell it. */
  finalState(): FinalState | undefined {
    const committed = this.#world.height
    const { floor, top } = this.#range()
    const height = Math.max(floor, Math.min(this.#finalHeight(), committed))
    if (height < committed && top < committed) return undefined
    if (this.#cached?.committed !== committed || this.#cached.state.height !== height)
      this.#cached = { committed, state: this.#undoDownTo(height) }
    return this.#cached.state
  }

  #range(): { readonly floor: number; readonly top: number } {
    const row = this.#world.rows().get(RANGE_KEY)
    if (row === undefined) return { floor: 0, top: 0 }
    const { floor, top } = decode(rangeRow, row)
    return { floor: Number(floor), top: Number(top) }
  }

  #undoDownTo(height: number): FinalState {
    const world = this.#world
    const replaced = new Map<string, StateWrite>()
    for (let at = world.height; at > height; at--) {
      const row = world.rows().get(keyOf(at))!
      for (const each of decodeWrites(row)) replaced.set(bytesToText(each.key), each)
    }
    const committed = world.view()
    let layer: Layer | undefined
    return {
      height,
      isWritten: (key) => replaced.has(bytesToText(key)),
      get(key) {
        const found = replaced.get(bytesToText(key))
        return found === undefined ? committed.get(key) : found.value
      },
      provable() {
        if (layer !== undefined) return world.viewOf(layer)
        layer = world.newLayer()
        const store = layer.store()
        for (const { key, value } of replaced.values())
          if (value === undefined) store.delete(key)
          else store.put(key, value)
        layer.seal()
        return world.viewOf(layer)
      },
    }
  }
}
