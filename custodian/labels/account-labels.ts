/**
 * One account's labels in memory, built by replaying the frames of its label log.
 *
 * The labels say how confidential each resource is, and which others it cites. Each item must
 * survive the loss of the custodian's folder, either in a memo, which is an encrypted note in the
 * record's own entry, or in a backup copy. This class tracks which items are in neither yet.
 *
 * An item is a resource with its references, or a verdict, which is the level found for one name. A
 * backup is a full copy, or an increment with only the unsaved items.
 */
import { LabelGraph } from '../../custodian-api/labels/graph.ts'
import {
  covers,
  fromJson,
  idOf,
  isResource,
  itemsOf,
  mergeItems,
  toJson,
} from '../../custodian-api/labels/items.ts'
import type { Item, ItemJson } from '../../custodian-api/labels/items.ts'
import { QUALIFIER } from '../../custodian-api/labels/names.ts'
import type { RememberedLabels } from '../../custodian-api/patients/patient-file.ts'

const ITEMS_PER_FRAME = 1_000

/**
 * Where a recovery finds an item: nowhere yet (`unsaved`), in the memo of an entry (`packed`), or
 * in a full backup copy (`copied`).
 */
export type BackupState = 'unsaved' | 'packed' | 'copied'

/** The last complete backup. */
export interface BackupMark {
  /** The hash of the tag key and the identity, in hex. */
  readonly digest: string
  /** The chart's revision before the backup. The backup reflects every erasure below that. */
  readonly revision: number
  /** The record ids of a full copy and its increments, in hex. */
  readonly copies: readonly string[]
}

export interface Recovery {
  readonly kind: 'recovery'
  /** The chart may hold labels that the log lacks, even in packs whose keys are there. */
  readonly isPartial: boolean
  /** The log was built from a chart that had every erasure up to this block time. */
  readonly asOfMs: number
}

/** One change in a label log, which is stored as JSON. */
export type Frame =
  | Recovery
  | { readonly kind: 'add'; readonly place: BackupState; readonly items: readonly ItemJson[] }
  | { readonly kind: 'packed'; readonly ids: readonly string[] }
  | {
      readonly kind: 'copied'
      readonly ids: readonly string[]
      readonly mark: BackupMark
      readonly memosFrom: number
    }
  /** Something was taken back. An increment can only add, so the next backup is a full copy. */
  | { readonly kind: 'epoch'; readonly epoch: string; readonly memosFrom: number | null }

/** Groups items into `add` frames by their backup state. */
export function* addFrames(
  items: Iterable<Item>,
  backupStateOf: (item: Item) => BackupState,
): Generator<Frame> {
  const unframedItems: Record<BackupState, ItemJson[]> = { copied: [], packed: [], unsaved: [] }
  for (const item of items) {
    const backupState = backupStateOf(item)
    unframedItems[backupState].push(toJson(item))
    if (unframedItems[backupState].length === ITEMS_PER_FRAME)
      yield { kind: 'add', place: backupState, items: unframedItems[backupState].splice(0) }
  }
  for (const backupState of Object.keys(unframedItems) as BackupState[])
    if (unframedItems[backupState].length > 0)
      yield { kind: 'add', place: backupState, items: unframedItems[backupState] }
}

export class AccountLabels {
  readonly graph = new LabelGraph()
  /** By id, the changes that neither a memo nor a copy holds. */
  readonly unsaved = new Map<string, Item>()
  /** The ids of the items that every full copy must hold. */
  readonly copied = new Set<string>()
  /** Changes whenever the next backup must be a full copy. */
  epoch = ''
  /** The last complete backup. Undefined if there was none in this epoch. */
  mark: BackupMark | undefined
  /** Memos below this position of the chart were forgotten. Null until a backup has fixed it. */
  memosFrom: number | null = 0
  recovery: Recovery = { kind: 'recovery', isPartial: false, asOfMs: 0 }

  /** Adds an item, and returns whether it must be appended to the log. */
  add(item: Item, backupState: BackupState): boolean {
    const id = idOf(item)
    const isNew = this.graph.add(item)
    if (backupState === 'copied') this.copied.add(id)
    if (backupState === 'unsaved' && isNew)
      this.unsaved.set(id, mergeItems(this.unsaved.get(id), item))
    return isNew || backupState === 'copied'
  }

  /** Applies one frame of the log to the state in memory. */
  apply(frame: Frame): void {
    switch (frame.kind) {
      case 'add':
        for (const json of frame.items) this.add(fromJson(json), frame.place)
        return
      case 'recovery':
        this.recovery = frame
        return
      case 'epoch':
        this.epoch = frame.epoch
        this.memosFrom = frame.memosFrom
        this.mark = undefined
        return
      case 'packed':
        for (const id of frame.ids) this.unsaved.delete(id)
        return
      case 'copied':
        for (const id of frame.ids) {
          this.unsaved.delete(id)
          this.copied.add(id)
        }
        this.mark = frame.mark
        this.memosFrom = frame.memosFrom
    }
  }

  /** Lists the ids of the unsaved items that a recovery would find in memos with these labels. */
  savedBy(memoLabels: RememberedLabels): string[] {
    // Until the next backup, a recovery would ignore new memos too, so they save nothing.
    if (this.memosFrom === null) return []
    const memos = new Map<string, Item>()
    for (const item of itemsOf(memoLabels)) {
      const id = idOf(item)
      if (this.unsaved.has(id)) memos.set(id, mergeItems(memos.get(id), item))
    }
    return [...memos.keys()].filter((id) => covers(memos.get(id)!, this.unsaved.get(id)!))
  }

  /**
   * Whether memos with these labels would leave nothing unsaved, and no record needs a higher
   * level.
   */
  isSettledBy(memoLabels: RememberedLabels): boolean {
    return (
      this.savedBy(memoLabels).length === this.unsaved.size &&
      this.graph.needs(memoLabels.resources).length === 0
    )
  }

  /**
   * Lists the items for a full backup copy, or for an increment. A verdict comes with the resources
   * of its name, by which an erasure finds it in the copy.
   */
  itemsToCopy(isFull: boolean): Item[] {
    const ids = new Set([...(isFull ? this.copied : []), ...this.unsaved.keys()])
    const items: Item[] = []
    // The iteration also visits the ids that it adds.
    for (const id of ids) {
      const item = this.graph.get(id)!
      items.push(item)
      if (isResource(item)) continue
      for (const owner of this.graph.withName(item.name.replace(QUALIFIER, '')))
        ids.add(idOf(owner))
    }
    return items
  }
}
