/**
 * Keeps each account's labels (`account-labels.ts`) as a log on disk, and caches those in use.
 *
 * The labels decide each record's level: its confidentiality, and its sensitive topics. A record
 * above normal confidentiality is closed, and passes its level on to the records that cite it. The
 * log holds two kinds of item:
 *
 * - A resource has the names under which it is cited, and the names that it cites. Once it is
 *   erased, only a remnant stays: the same item with hashed names, which still passes levels on.
 * - A verdict is the level that was found for one name.
 *
 * Every item must survive the loss of this folder, so each has a backup state. It is 'packed' if a
 * recovery finds it in a memo, which is an encrypted note in the record's own entry on the ledger.
 * It is 'copied' if every full backup copy must hold it, and 'unsaved' while neither is so. When
 * the log starts a new epoch, the next backup is a full copy.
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
 * The cache's bounds, in items of about 800 bytes each. No log counts as more than `countedMax`, so
 * that even the largest can be cached.
 */
const CACHE = { items: 400_000, countedMax: 100_000, perAccount: 120 } as const

/** Patient files of version 1 hold labels, which move to the log before it first changes. */
export interface EarlierFiles {
  labels(account: Uint8Array): Promise<RememberedLabels>
  dropLabels(account: Uint8Array): Promise<void>
}

interface LabelServices extends EarlierFiles {
  /** Awaited before a write that may outdate the account's backup. */
  readonly beforeChange: (account: Uint8Array) => Promise<void>
  /** Throws `CHART_ERASED` once an erasure of the whole account has begun. */
  readonly requireNotErased: (account: Uint8Array) => Promise<void>
}

/** An account's log in memory. Only the holder of the account's lock uses it. */
interface LoadedLog {
  readonly account: Uint8Array
  readonly state: AccountLabels
  /** The store's `#generation` when this was loaded. */
  readonly generation: number
  /** Labels of a version 1 patient file that have yet to move to the log. */
  unmigrated: readonly Item[]
  /** The offset of the next frame. */
  end: number
  /** The file's change token when it was last read or written. Undefined without a file. */
  changeToken: string | undefined
}

/** The state of an account's labels at the moment when a backup began. */
export type Snapshot = Pick<AccountLabels, 'epoch' | 'unsaved'> & { readonly memosFrom: number }

/**
 * Builds the frame that starts a new epoch. A recovery ignores the memos below the chart position
 * `memosFrom`. With null, the next backup sets that position, so all memos until then are ignored.
 */
const newEpoch = (memosFrom: number | null): Frame => ({
  kind: 'epoch',
  epoch: randomUUID(),
  memosFrom,
})

const IGNORE_ALL_MEMOS = null

function* encodeFrames(...lists: Iterable<Frame>[]): Generator<string> {
  for (const frames of lists) for (const frame of frames) yield JSON.stringify(frame)
}

export class LabelStore {
  readonly #files: LogFiles
  readonly #earlierFiles: EarlierFiles
  readonly #beforeChange: LabelServices['beforeChange']
  readonly #requireNotErased: LabelServices['requireNotErased']
  readonly #locks = new KeyedLock()
  readonly #cache = new LRUCache<string, LoadedLog>({
    maxSize: CACHE.items,
    sizeCalculation: ({ state }) => Math.min(CACHE.perAccount + state.graph.size, CACHE.countedMax),
  })
  /** Raising this makes every cached log load again from its file. */
  #generation = 0

  constructor(directory: string, masterKey: Uint8Array, services: LabelServices) {
    this.#files = new LogFiles(directory, masterKey)
    this.#earlierFiles = services
    this.#beforeChange = services.beforeChange
    this.#requireNotErased = services.requireNotErased
  }

  start(): Promise<void> {
    return this.#files.start()
  }

  /** Runs `read` on the account's labels, under the account's lock. */
  read<T>(account: Uint8Array, read: (state: AccountLabels) => T): Promise<T> {
    return this.#withLog(account, async ({ state }) => read(state))
  }

  /**
   * Marks a missing log as partial, which means that the chart may hold labels that the log lacks.
   * Returns whether the log is partial, since the recovery must then read every memo. `asOfMs` is
   * the time of the chart's last erasure.
   */
  beginRecovery(account: Uint8Array, asOfMs: number): Promise<boolean> {
    return this.#withLog(account, async (log) => {
      const { graph, recovery } = log.state
      // An empty log is missing if it has no frames, or if an earlier recovery did not finish.
      const hasNoFrames = log.end === 0
      const isMissing = graph.size === 0 && (hasNoFrames || recovery.isPartial)
      if (isMissing) await this.#applyAndAppend(log, { kind: 'recovery', isPartial: true, asOfMs })
      return log.state.recovery.isPartial
    })
  }

  /** Records whether the chart may hold labels that the log lacks. */
  setPartial(account: Uint8Array, isPartial: boolean): Promise<void> {
    return this.#withLog(account, (log) =>
      this.#applyAndAppend(log, { ...log.state.recovery, isPartial }),
    )
  }

  all(account: Uint8Array): Promise<RememberedLabels> {
    return this.read(account, ({ graph }) => labelsOf([...graph.items()]))
  }

  /** Adds labels, which are on disk when this returns. */
  add(account: Uint8Array, labels: RememberedLabels, backupState: BackupState): Promise<void> {
    return this.#withLog(account, (log) => this.#add(log, labels, backupState))
  }

  async #add(log: LoadedLog, labels: RememberedLabels, backupState: BackupState): Promise<void> {
    const added: Item[] = []
    const pause = gently(undefined, FULL_SPEED)
    for (const item of itemsOf(labels)) {
      const isNew = log.state.add(item, backupState)
      if (isNew) added.push(item)
      await pause()
    }
    const frames = addFrames(added, () => backupState)
    if (added.length > 0) await this.#append(log, frames, { sync: true })
  }

  /** Adds a write's labels, and returns what is known about its resources. A preview stores nothing. */
  begin({ subject, labels, isPreview }: AddLabels): Promise<LabelsAdded> {
    return this.#withLog(subject, async (log) => {
      const { graph } = log.state
      if (isPreview) return LabelGraph.of(labels, graph).about(labels.resources)
      await this.#add(log, labels, 'unsaved')
      return graph.about(labels.resources)
    })
  }

  /**
   * Passes levels between the merged accounts of one patient. Where an account cites a name that is
   * closed in another, it gets a verdict with that level. This repeats until no level rises.
   */
  async share(accounts: readonly Uint8Array[]): Promise<void> {
    const accountsToVisit = new Set(accounts)
    // The loop also visits the accounts that it puts back into `accountsToVisit`.
    for (const from of accountsToVisit) {
      accountsToVisit.delete(from)
      const closedNames = await this.read(from, ({ graph }) => graph.closedNames())
      for (const to of accounts.filter((each) => each !== from)) {
        const verdicts = await this.read(to, ({ graph }) => graph.lacks(closedNames))
        if (verdicts.length === 0) continue
        await this.add(to, { verdicts, resources: [] }, 'unsaved')
        accountsToVisit.add(to)
      }
    }
  }

  /**
   * As `begin`, but the labels replace these resources' earlier references, and the verdicts that
   * only they had.
   */
  replace({ subject, labels, isPreview }: AddLabels): Promise<LabelsAdded> {
    return this.#withLog(subject, async (log) => {
      const { graph, recovery } = log.state
      const storedLabels = labelsOf([...graph.items()])
      const replacedIds = new Set(
        [...labels.resources, ...labels.resources.map(remnantId)].map(idOf),
      )
      const resources = storedLabels.resources.filter((each) => !replacedIds.has(idOf(each)))
      // A name's verdict is outdated if only replaced resources were cited under that name.
      const outdatedNames = new Set(storedLabels.resources.flatMap(({ citedAs }) => citedAs))
      for (const { citedAs } of resources) for (const name of citedAs) outdatedNames.delete(name)
      const verdicts = storedLabels.verdicts.filter(({ name }) => !outdatedNames.has(name))
      const newGraph = LabelGraph.of(labels, LabelGraph.of({ verdicts, resources }))
      if (!isPreview) {
        await this.#migrate(log)
        // The memos of stored entries would bring the old labels back in a recovery. So the new
        // epoch disregards all memos, and every item must go into the next full copy.
        const frames = addFrames(newGraph.items(), () => 'copied')
        await this.#rewrite(subject, encodeFrames([newEpoch(IGNORE_ALL_MEMOS), recovery], frames))
      }
      return newGraph.about(labels.resources)
    })
  }

  /**
   * Notes that the items in `packed` are now safe in the memos of the stored entries. Returns the
   * records that may need a higher level: among the write's resources, or among all if `others` is
   * null.
   */
  finish({ subject, packed, others }: FinishLabels): Promise<Inherited[]> {
    return this.#withLog(subject, async (log) => {
      const ids = log.state.savedBy(packed)
      if (ids.length > 0) await this.#applyAndAppend(log, { kind: 'packed', ids })
      const writtenResources = others === null ? null : [...packed.resources, ...others]
      return log.state.graph.needs(writtenResources)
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
   * Forgets what `settle` has noted, for all accounts. An undo may bring back records that missed a
   * rise of their level, so every record must be checked again.
   */
  unsettle(): void {
    this.#generation++
  }

  /**
   * Notes a finished backup, and marks the items that it holds as 'copied'. An item that changed
   * during the backup stays unsaved.
   */
  backedUp(
    account: Uint8Array,
    { epoch, unsaved, memosFrom }: Snapshot,
    mark: BackupMark,
  ): Promise<void> {
    return this.#withLog(account, async (log) => {
      const { state } = log
      // A new epoch has outdated this backup, so it does not count.
      if (state.epoch !== epoch) return
      const isSaved = (id: string): boolean =>
        state.unsaved.has(id) && covers(unsaved.get(id)!, state.unsaved.get(id)!)
      await this.#applyAndAppend(log, {
        kind: 'copied',
        ids: [...unsaved.keys()].filter(isSaved),
        mark,
        memosFrom,
      })
    })
  }

  /** Makes the next backup a full copy. A recovery passes the `memosFrom` of the copies. */
  outdateCopies(account: Uint8Array, memosFrom = 0): Promise<void> {
    return this.#withLog(account, (log) => {
      // A log that ignores all memos goes on doing so. Otherwise the later position holds.
      const logMemosFrom = log.state.memosFrom
      const position = logMemosFrom === null ? null : Math.max(logMemosFrom, memosFrom)
      return this.#applyAndAppend(log, newEpoch(position))
    })
  }

  /**
   * Replaces these records, which were erased at `timeMs`, by their remnants, and rewrites the log.
   */
  forgetRecords(
    account: Uint8Array,
    records: readonly Uint8Array[],
    timeMs: number,
  ): Promise<void> {
    return this.#withLog(account, async (log) => {
      const { graph, unsaved, copied, memosFrom, recovery } = log.state
      // A log that was recovered after this erasure holds only later versions, so it stays as it
      // is.
      if (timeMs <= recovery.asOfMs) return
      const isForgotten = (record: Uint8Array): boolean =>
        graph.withKey(toHex(firstHalf(record))).every(isRemnant)
      if (records.every(isForgotten)) return
      await this.#migrate(log)
      const remainingItems = itemsOf(withoutRecords(labelsOf([...graph.items()]), records))
      // The new epoch makes the next backup a full copy, which will hold every 'copied' item. So
      // each item that may be in no memo becomes 'copied', even if no copy has it yet.
      const newBackupState = (item: Item): BackupState => {
        // A verdict or a remnant may have been only in the memo of an entry that is now erased.
        if (!isResource(item) || isRemnant(item)) return 'copied'
        const isInMemo = !copied.has(idOf(item)) && !unsaved.has(idOf(item))
        return isInMemo ? 'packed' : 'copied'
      }
      await this.#rewrite(
        account,
        encodeFrames([newEpoch(memosFrom), recovery], addFrames(remainingItems, newBackupState)),
      )
    })
  }

  /** Forgets every label, also for a later recovery. */
  clear(account: Uint8Array): Promise<void> {
    return this.#exclusive(account, async () => {
      await this.#earlierFiles.dropLabels(account)
      await this.#rewrite(account, encodeFrames([newEpoch(IGNORE_ALL_MEMOS)]))
    })
  }

  delete(account: Uint8Array): Promise<void> {
    return this.#exclusive(account, () => this.#files.delete(account))
  }

  /**
   * Applies a frame and appends it. One that only says where items are backed up is not synced,
   * because its loss costs no more than another backup.
   */
  #applyAndAppend(log: LoadedLog, frame: Frame): Promise<void> {
    log.state.apply(frame)
    const sync = frame.kind === 'epoch' || frame.kind === 'recovery'
    return this.#append(log, [frame], { sync })
  }

  /** Appends frames, after the labels of a version 1 patient file if those have yet to move. */
  async #append(
    log: LoadedLog,
    frames: Iterable<Frame>,
    options: { sync: boolean },
  ): Promise<void> {
    await this.#refuseNewLogIfErased(log.account)
    await this.#migrate(log)
    await this.#writeFrames(log, frames, options)
  }

  /**
   * Keeps work that began before an erasure from bringing the log back. The erasure marks the
   * account first, and then deletes the log under the lock that the caller holds.
   */
  async #refuseNewLogIfErased(account: Uint8Array): Promise<void> {
    if (this.#files.changeToken(account) === undefined) await this.#requireNotErased(account)
  }

  async #writeFrames(
    log: LoadedLog,
    frames: Iterable<Frame>,
    { sync }: { sync: boolean },
  ): Promise<void> {
    if (sync) await this.#beforeChange(log.account)
    log.end = await this.#files.append(log.account, log.end, encodeFrames(frames), { sync })
    log.changeToken = this.#files.changeToken(log.account)
  }

  async #rewrite(account: Uint8Array, frames: Iterable<string>): Promise<void> {
    await this.#refuseNewLogIfErased(account)
    await this.#beforeChange(account)
    await this.#files.replace(account, frames)
  }

  /** Moves the labels of a version 1 patient file to the log. */
  async #migrate(log: LoadedLog): Promise<void> {
    if (log.unmigrated.length === 0) return
    const frames = addFrames(log.unmigrated, () => 'copied')
    log.unmigrated = []
    await this.#writeFrames(log, frames, { sync: true })
    await this.#earlierFiles.dropLabels(log.account)
  }

  /**
   * Runs `work` on the account's log, under its lock. After a failure or a rewrite, memory may
   * differ from the disk, so the log goes back into the cache only if neither has happened.
   */
  #withLog<T>(account: Uint8Array, work: (log: LoadedLog) => Promise<T>): Promise<T> {
    return this.#exclusive(account, async (cached) => {
      const changeToken = this.#files.changeToken(account)
      const isCurrent =
        cached?.generation === this.#generation && cached.changeToken === changeToken
      const log = isCurrent ? cached : await this.#load(account, changeToken)
      const result = await work(log)
      if (log.changeToken === this.#files.changeToken(account)) this.#cache.set(toHex(account), log)
      return result
    })
  }

  /** Takes the account's lock, and takes its log out of the cache for `work`. */
  #exclusive<T>(
    account: Uint8Array,
    work: (cached: LoadedLog | undefined) => Promise<T>,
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

  async #load(account: Uint8Array, changeToken: string | undefined): Promise<LoadedLog> {
    const state = new AccountLabels()
    const apply = (text: string): void => state.apply(JSON.parse(text) as Frame)
    const end = changeToken === undefined ? 0 : await this.#files.read(account, apply)
    const unmigrated = itemsOf(await this.#earlierFiles.labels(account))
    for (const item of unmigrated) state.add(item, 'copied')
    return {
      account: Uint8Array.from(account),
      state,
      generation: this.#generation,
      unmigrated,
      end,
      changeToken,
    }
  }
}
