import { type Digest, DIGEST_BYTES } from './digest.ts'
import { Leaf, type Subtree } from './subtree.ts'
import { TreeDraft } from './draft.ts'
import { kindAt, type Layout, offsetAt, ROW_HEAD_BYTES, SLOTS, slotOffset } from './layout.ts'
import { worldError } from '../db/errors.ts'

/** What is to hang in one slot (0–15) of a node. */
export interface SlotChange { readonly slot: number; readonly subtree: Subtree }

/** Shared, since no node is made while another is. */
const draft = new TreeDraft()

/**
 * Four levels of the binary tree, stored as one row (tree-layout.ts); immutable. Slots hold leaves in place, so a leaf costs no row of its own; the hashes above the
 * slots are kept, so a changed slot costs four. All of it is one string of a character per byte: the collector has nothing to follow in it (ADR 0029).
 */
export class TreeNode implements Layout {
  static readonly EMPTY = new TreeNode('\0'.repeat(ROW_HEAD_BYTES), { used: 0, leaves: 0, hashed: 0 })

  readonly used: number
  readonly leaves: number
  readonly hashed: number
  readonly #text: string

  private constructor(text: string, { used, leaves, hashed }: Layout) {
    this.#text = text
    this.used = used
    this.leaves = leaves
    this.hashed = hashed
  }

  /** This node with other contents in some slots; of two changes of one slot the later counts. */
  with(changes: readonly SlotChange[]): TreeNode {
    draft.begin(this.#text, this)
    for (const { slot, subtree } of changes) draft.setSlot(slot, subtree)
    return new TreeNode(draft.finish(), draft)
  }

  slot(index: number): Subtree {
    return this.subtree(SLOTS + index)
  }

  /** What hangs at heap `position` (1–31). */
  subtree(position: number): Subtree {
    const kind = kindAt(this, position)
    if (kind === 'nothing') return null
    const at = offsetAt(this, position)
    const first = this.#text.slice(at, at + DIGEST_BYTES)
    return kind === 'hash' ? first : new Leaf(first, this.#text.slice(at + DIGEST_BYTES, at + 2 * DIGEST_BYTES))
  }

  /** The node as its parent sees it. */
  get whole(): Subtree {
    return this.subtree(1)
  }

  /** Whether `whole` is this hash. */
  hashesTo(digest: Digest): boolean {
    return this.hashed !== 0 && this.#text.startsWith(digest, offsetAt(this, 1))
  }

  /** Bytes of the row form. */
  get rowBytes(): number {
    return slotOffset(this, SLOTS)
  }

  /** Bytes of the row and the hashes above it. */
  get keptBytes(): number {
    return this.#text.length
  }

  /** Writes the row form at `at`; returns its end. */
  writeRow(target: Buffer, at: number): number {
    return at + target.write(this.#text, at, this.rowBytes, 'latin1')
  }

  /** The row form by itself. */
  encode(): Uint8Array {
    const row = Buffer.allocUnsafe(this.rowBytes)
    this.writeRow(row, 0)
    // A plain view: a Buffer's slice() would share memory where a Uint8Array's copies.
    return new Uint8Array(row.buffer, row.byteOffset, row.length)
  }

  /** Inverse of `encode`; `STATE_DAMAGED` naming `path` for any other bytes. */
  static decode(row: Uint8Array, path: string): TreeNode {
    if (row.length < ROW_HEAD_BYTES) throw worldError('STATE_DAMAGED', { treePath: path })
    const layout = { used: (row[0]! << 8) | row[1]!, leaves: (row[2]! << 8) | row[3]!, hashed: 0 }
    if ((layout.leaves & ~layout.used) !== 0 || slotOffset(layout, SLOTS) !== row.length) throw worldError('STATE_DAMAGED', { treePath: path })
    draft.begin(row, layout)
    return new TreeNode(draft.finish(), draft)
  }
}
