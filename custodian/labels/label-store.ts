/**
 * Keeps each account's labels (`account-labels.ts`) as a log on disk, and caches those in use.
 *
 * A write of records calls `begin` to add their labels and learn their levels, `finish` once they
 * are stored, and `settle` once it has raised the levels of the records that cite them.
 */
import { randomUUID } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { FULL_SPEED, gently } from '../../host/gently.ts'
import { toHex } from '../../primitives/bytes.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { diskError } from '../../storage/disk.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { RememberedLabels } from '../../custodian-api/patients/patient-file.ts'
import { AccountLabels, addFrames } from './account-labels.ts'
import type { Frame, BackupMark, BackupState } from './account-labels.ts'
import { LabelGraph } from '../../custodian-api/labels/graph.ts'
import {
  covers,
  idOf,
  isResource,
  itemsOf,
  labelsOf,
  type Item,
} from '../../custodian-api/labels/items.ts'
import { LogFiles } from './log-files.ts'
import type {
  AddLabels,
  FinishLabels,
  Inherited,
  LabelsAdded,
} from '../../custodian-api/messages/labels.ts'
import { isRemnant, remnantId, withoutRecords } from '../../custodian-api/labels/remnants.ts'

/**
 * The cache's bounds, in items of about 800 bytes each. A larger log counts as `countedMax`, so
 * that it stays.
 */
const CACHE = { items: 400_000, countedMax: 100_000, perAccount: 120 } as const

/** Patient files of version 1 hold labels, which move to the log before it first changes. */
export interface EarlierFiles {
  labels(account: Uint8Array): Promise<RememberedLabels>
  dropLabels(account: Uint8Array): Promise<void>
}

interface LabelParts extends EarlierFiles {
  /** Awaited before a write that may outdate the account's backup. */
  readonly beforeChange: (account: Uint8Array) => Promise<void>
}

/** An account's open log. Only the holder of the account's lock uses it. */
interface OpenLog {
  readonly account: Uint8Array
  readonly state: AccountLabels
  readonly generation: number
  /** Labels of a version 1 patient file that have yet to move to the log. */
  readonly earlier: Item[]
  /** The offset of the next frame. */
  end: number
  /** The file's stamp when it was last read or written. */
  stamp: string | undefined
}

/** What a backup began from. */
export type Snapshot = Pick<AccountLabels, 'epoch' | 'unsaved'> & { readonly memosFrom: number }

const newEpoch = (memosFrom: number | null): Frame => ({
  kind: 'epoch',
  epoch: randomUUID(),
  memosFrom,
})

function* encodeFrames(...lists: Iterable<Frame>[]): Generator<string> {
  for (const frames of lists) for (const frame of frames) yield JSON.stringify(frame)
}

export class LabelStore {
  readonly #files: LogFiles
  readonly #earlier: EarlierFiles
  readonly #beforeChange: LabelParts['beforeChange']
  readonly #locks = new KeyedLock()
  readonly #cache = new LRUCache<string, OpenLog>({
    maxSize: CACHE.items,
    sizeCalculation: ({ state }) => Math.min(CACHE.perAccount + state.graph.size, CACHE.countedMax),
  })
  #generation = 0

  constructor(directory: string, masterKey: Uint8Array, parts: LabelParts) {
    this.#files = new LogFiles(directory, masterKey)
    this.#earlier = parts
    this.#beforeChange = parts.beforeChange
  }

  start(): Promise<void> {
    return this.#files.start()
  }

  read<T>(account: Uint8Array, read: (state: AccountLabels) => T): Promise<T> {
    return this.#withLog(account, async ({ state }) => read(state))
  }

  /**
   * Marks a missing log as partial, and returns whether the recovery must read every memo. `asOfMs`
   * is the time of the chart's last erasure.
   */
  beginRecovery(account: Uint8Array, asOfMs: number): Promise<boolean> {
    return this.#withLog(account, async (loaded) => {
      const { graph, recovery } = loaded.state
      if (graph.size === 0 && (loaded.end === 0 || recovery.isPartial))
        await this.#applyAndAppend(loaded, { kind: 'recovery', isPartial: true, asOfMs })
      return loaded.state.recovery.isPartial
    })
  }

  setPartial(account: Uint8Array, isPartial: boolean): Promise<void> {
    return this.#withLog(account, (loaded) =>
      this.#applyAndAppend(loaded, { ...loaded.state.recovery, isPartial }),
    )
  }

  all(account: Uint8Array): Promise<RememberedLabels> {
    return this.read(account, ({ graph }) => labelsOf([...graph.items()]))
  }

  /** Adds labels, which are on disk when this returns. */
  add(account: Uint8Array, labels: RememberedLabels, place: BackupState): Promise<void> {
    return this.#withLog(account, (loaded) => this.#add(loaded, labels, place))
  }

  async #add(loaded: OpenLog, labels: RememberedLabels, place: BackupState): Promise<void> {
    const added: Item[] = []
    const pause = gently(undefined, FULL_SPEED)
    for (const item of itemsOf(labels)) {
      if (loaded.state.add(item, place)) added.push(item)
      await pause()
    }
    const frames = addFrames(added, () => place)
    if (added.length > 0) await this.#append(loaded, frames, true)
  }

  /** Adds a write's labels, and returns what is known about its resources. A preview stores nothing. */
  begin({ subject, labels, isPreview }: AddLabels): Promise<LabelsAdded> {
    return this.#withLog(subject, async (loaded) => {
      const { graph } = loaded.state
      if (isPreview) return LabelGraph.of(labels, graph).about(labels.resources)
      await this.#add(loaded, labels, 'unsaved')
      return graph.about(labels.resources)
    })
  }

  /** Passes levels along the references between merged accounts, until none rises. */
  async share(accounts: readonly Uint8Array[]): Promise<void> {
    const due = new Set(accounts)
    for (const from of due) {
      due.delete(from)
      const closed = await this.read(from, ({ graph }) => graph.closedNames())
      for (const to of accounts.filter((each) => each !== from)) {
        const verdicts = await this.read(to, ({ graph }) => graph.lacks(closed))
        if (verdicts.length === 0) continue
        await this.add(to, { verdicts, resources: [] }, 'unsaved')
        due.add(to)
      }
    }
  }

  /**
   * As `begin`, but the labels replace these resources' earlier references, and the verdicts that
   * only they had.
   */
  replace({ subject, labels, isPreview }: AddLabels): Promise<LabelsAdded> {
    return this.#withLog(subject, async (loaded) => {
      const { graph, recovery } = loaded.state
      const known = labelsOf([...graph.items()])
      const ids = new Set([...labels.resources, ...labels.resources.map(remnantId)].map(idOf))
      const resources = known.resources.filter((each) => !ids.has(idOf(each)))
      const outdated = new Set(known.resources.flatMap(({ citedAs }) => citedAs))
      for (const { citedAs } of resources) for (const name of citedAs) outdated.delete(name)
      const verdicts = known.verdicts.filter(({ name }) => !outdated.has(name))
      const next = LabelGraph.of(labels, LabelGraph.of({ verdicts, resources }))
      if (!isPreview) {
        await this.#migrate(loaded)
        // The memos of stored entries would bring the old labels back in a recovery.
        const frames = addFrames(next.items(), () => 'copied')
        await this.#rewrite(subject, encodeFrames([newEpoch(null), recovery], frames))
      }
      return next.about(labels.resources)
    })
  }

  /**
   * Notes which labels the stored entries carry in their memos. Returns the records that may need a
   * higher level.
   */
  finish({ subject, packed, others }: FinishLabels): Promise<Inherited[]> {
    return this.#withLog(subject, async (loaded) => {
      const ids = loaded.state.savedBy(packed)
      if (ids.length > 0) await this.#applyAndAppend(loaded, { kind: 'packed', ids })
      return loaded.state.graph.needs(others && [...packed.resources, ...others])
    })
  }

  /**
   * Notes that these records have their inherited levels. This is kept in memory only, so the first
   * write after a start checks every closed record again.
   */
  settle(account: Uint8Array, inherited: readonly Inherited[]): Promise<void> {
    return this.#withLog(account, async ({ state }) =>
      inherited.forEach((each) => state.graph.settle(each)),
    )
  }

  /**
   * Forgets what `settle` has noted. An undo may bring back records that were closed when their
   * level rose.
   */
  unsettle(): void {
    this.#generation++
  }

  /** Notes a finished backup. What changed during the backup stays unsaved. */
  backedUp(
    account: Uint8Array,
    { epoch, unsaved, memosFrom }: Snapshot,
    mark: BackupMark,
  ): Promise<void> {
    return this.#withLog(account, async (loaded) => {
      const { state } = loaded
      if (state.epoch !== epoch) return
      const isSaved = (id: string): boolean =>
        state.unsaved.has(id) && covers(unsaved.get(id)!, state.unsaved.get(id)!)
      await this.#applyAndAppend(loaded, {
        kind: 'copied',
        ids: [...unsaved.keys()].filter(isSaved),
        mark,
        memosFrom,
      })
    })
  }

  /** Makes the next backup a full copy. A recovery passes the `memosFrom` of the copies. */
  outdateCopies(account: Uint8Array, memosFrom = 0): Promise<void> {
    return this.#withLog(account, (loaded) => {
      const own = loaded.state.memosFrom
      return this.#applyAndAppend(loaded, newEpoch(own === null ? null : Math.max(own, memosFrom)))
    })
  }

  /** Leaves only remnants in the log of these records, which were erased at `timeMs`. */
  forgetRecords(
    account: Uint8Array,
    records: readonly Uint8Array[],
    timeMs: number,
  ): Promise<void> {
    return this.#withLog(account, async (loaded) => {
      const { graph, unsaved, copied, memosFrom, recovery } = loaded.state
      // What a later recovery brought back belongs to versions that were stored after the erasure.
      if (timeMs <= recovery.asOfMs) return
      if (records.every((record) => graph.withKey(toHex(firstHalf(record))).every(isRemnant)))
        return
      await this.#migrate(loaded)
      const rest = itemsOf(withoutRecords(labelsOf([...graph.items()]), records))
      // A remnant, or a verdict that stays, may have been in the memo of an erased entry alone.
      const placeOf = (item: Item): BackupState =>
        !isResource(item) || isRemnant(item) || copied.has(idOf(item)) || unsaved.has(idOf(item))
          ? 'copied'
          : 'packed'
      await this.#rewrite(
        account,
        encodeFrames([newEpoch(memosFrom), recovery], addFrames(rest, placeOf)),
      )
    })
  }

  /** Forgets every label, also for a later recovery. */
  clear(account: Uint8Array): Promise<void> {
    return this.#exclusive(account, async () => {
      await this.#earlier.dropLabels(account)
      await this.#rewrite(account, encodeFrames([newEpoch(null)]))
    })
  }

  delete(account: Uint8Array): Promise<void> {
    return this.#exclusive(account, () => this.#files.delete(account))
  }

  /**
   * Applies a frame and appends it. One that only says where items are backed up is not synced,
   * because its loss costs no more than another backup.
   */
  #applyAndAppend(loaded: OpenLog, frame: Frame): Promise<void> {
    loaded.state.apply(frame)
    return this.#append(loaded, [frame], frame.kind === 'epoch' || frame.kind === 'recovery')
  }

  async #append(loaded: OpenLog, frames: Iterable<Frame>, sync: boolean): Promise<void> {
    await this.#migrate(loaded)
    if (sync) await this.#beforeChange(loaded.account)
    loaded.end = await this.#files.append(loaded.account, loaded.end, encodeFrames(frames), {
      sync,
    })
    loaded.stamp = this.#files.stamp(loaded.account)
  }

  async #rewrite(account: Uint8Array, frames: Iterable<string>): Promise<void> {
    await this.#beforeChange(account)
    await this.#files.replace(account, frames)
  }

  /** Moves the labels of a version 1 patient file to the log. */
  async #migrate(loaded: OpenLog): Promise<void> {
    const items = loaded.earlier.splice(0)
    if (items.length === 0) return
    await this.#append(
      loaded,
      addFrames(items, () => 'copied'),
      true,
    )
    await this.#earlier.dropLabels(loaded.account)
  }

  /**
   * Runs `work` on the account's log, under its lock. After a failure or a rewrite, memory may
   * differ from the disk, and is not kept.
   */
  #withLog<T>(account: Uint8Array, work: (loaded: OpenLog) => Promise<T>): Promise<T> {
    return this.#exclusive(account, async (cached) => {
      const stamp = this.#files.stamp(account)
      const loaded =
        cached?.generation === this.#generation && cached.stamp === stamp
          ? cached
          : await this.#load(account, stamp)
      const result = await work(loaded)
      if (loaded.stamp === this.#files.stamp(account)) this.#cache.set(toHex(account), loaded)
      return result
    })
  }

  #exclusive<T>(
    account: Uint8Array,
    work: (cached: OpenLog | undefined) => Promise<T>,
  ): Promise<T> {
    const name = toHex(account)
    return this.#locks.run(name, () => {
      const cached = this.#cache.get(name)
      this.#cache.delete(name)
      return work(cached).catch((error: unknown) => {
        throw diskError(error, 'use a label log')
      })
    })
  }

  async #load(account: Uint8Array, stamp: string | undefined): Promise<OpenLog> {
    const state = new AccountLabels()
    const apply = (text: string): void => state.apply(JSON.parse(text) as Frame)
    const end = stamp === undefined ? 0 : await this.#files.read(account, apply)
    const earlier = itemsOf(await this.#earlier.labels(account))
    for (const item of earlier) state.add(item, 'copied')
    return {
      account: Uint8Array.from(account),
      state,
      generation: this.#generation,
      earlier,
      end,
      stamp,
    }
  }
}
