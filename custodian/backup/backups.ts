/**
 * Backs up, into each subject's own chart, what a recovery cannot get from her records: the tag
 * key, the identity, and the labels that no entry carries in its memo. The same key shares protect
 * these copies as the records.
 *
 * Importers ask for a backup when they need one. A background task catches every other change.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { causeOf, resultOf } from '../../client/failed-call.ts'
import type { Task } from '../../host/tasks.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { historyOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart } from '../../primitives/calls/charts/chart-log.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { ROUNDS_PROTOCOL } from '../../primitives/protocol.ts'
import { retry } from '../../primitives/async/retry.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { divideFile, identityDigest, OLD_COPIES_MAX, withoutErased } from './backup-copy.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { AccountLabels, BackupMark } from '../labels/account-labels.ts'
import { labelsOf } from '../../custodian-api/labels/items.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { enrolNewcomer, sendKeptEnrolment, stageNewcomer } from './enrol-newcomer.ts'
import type { FirstBackup, StagedBackup } from './first-backup.ts'
import { backupUnreadError, mayHaveLostFile, restoreLostFile } from './lost-file.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { blocksOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import { sealTombstoneTags, replaceCopies, storeCopy } from './store-copy.ts'

export const BACKUP_TIMES = {
  /** The background task waits until importers have been silent this long, in ms. */
  quietMs: 20_000,
  /** After this long it no longer waits for them, and a silent import counts as abandoned. */
  overdueMs: 900_000,
  pollMs: 2_000,
  /** How long a new pack gives way to a backup of its chart. */
  yieldMs: 2_000,
  /** How long a newcomer's round may take. Lookups of her wait for it, and give up after 10 s. */
  enrolMs: 8_000,
} as const

/** How often a backup starts again because the chart changed under it. */
const ATTEMPTS = 5
/** With more labels than this in the copies, a change is stored as an increment. */
const SMALL_COPY_ITEMS = 256
/** Bounds the staged backups. A caller stages one at a time, and then searches for at most 30 s. */
const STAGED = { max: 16, ttl: 40_000, ttlAutopurge: true } as const

/** As `ifUnknown` of `mayHaveLostFile`: without other evidence, a missing file counts as lost. */
const ASSUME_LOST = true

/** Causes that concern one account, and that trying again does not cure. */
const PERMANENT_CAUSES: ReadonlySet<unknown> = new Set([
  'RPC_NOT_FOUND',
  'NOT_CUSTODIAN',
  'CHART_FULL',
  'CHART_PREFIX_TAKEN',
  'KEY_STORE_DAMAGED',
  'CHART_ERASED',
])

/** Of those, the causes that mean that this member has no chart to store a copy in. */
const NO_CHART_CAUSES: ReadonlySet<unknown> = new Set([
  'RPC_NOT_FOUND',
  'NOT_CUSTODIAN',
  'CHART_ERASED',
])

export interface BackupParts {
  readonly client: Client
  readonly keys: CustodianKeys
  /** Whether an inherited chart is still being restored. A new copy would replace a fuller one. */
  readonly isPending?: (subject: Uint8Array) => Promise<boolean>
  /** While the member is leaving, a tag key or an identity does not wait for a quiet moment. */
  readonly isLeaving?: () => boolean
  readonly logger: Logger
  readonly signal: AbortSignal
}

const isAllSaved = ({ unsaved }: AccountLabels): boolean => unsaved.size === 0

/** Whether the copies are still live, and know of no record that was erased since. */
const isBackupIntact = ({ copies, revision }: BackupMark, chart: Chart): boolean =>
  chart.lastErasure < revision &&
  copies.every((id) => historyOf(chart, fromHex(id))[0]?.state === 'live')

/**
 * Plans the next backup, or returns undefined if the last one is current. `base` lists the copies
 * that an increment adds to, and is undefined for a full copy.
 */
function planBackup(state: AccountLabels, digest: string, { chart, head }: ChartLog) {
  const { mark, copied, epoch, unsaved, memosFrom } = state
  const isIntact = mark !== undefined && isBackupIntact(mark, chart)
  if (isIntact && mark.digest === digest && isAllSaved(state)) return undefined
  const isIncrement =
    isIntact && copied.size > SMALL_COPY_ITEMS && mark.copies.length < OLD_COPIES_MAX
  return {
    base: isIncrement ? mark.copies : undefined,
    labels: labelsOf(state.itemsToCopy(!isIncrement)),
    snapshot: { epoch, unsaved: new Map(unsaved), memosFrom: memosFrom ?? head.revision },
  }
}

export class Backups {
  readonly background: readonly Task[]
  readonly #member: number
  readonly #times: Readonly<Record<keyof typeof BACKUP_TIMES, number>>
  readonly #services: BackupParts
  readonly #locks = new KeyedLock()
  /** Subject → since when its backup may be out of date. */
  readonly #dueSinceMs = new Map<string, number>()
  /** The accounts of this member whose backup was given up, for a cause that needs the operator. */
  readonly #failedAccounts = new Set<string>()
  /** By account, the first backups that wait for their enrolments. */
  readonly #staged = new LRUCache<string, StagedBackup>(STAGED)
  #backgroundBackup: { readonly name: string; readonly done: Promise<unknown> } | undefined
  #importerBusyAtMs = performance.now()
  #isScanned = false
  #protocol = 0

  constructor(
    { member, ...times }: { member: number } & Partial<Record<keyof typeof BACKUP_TIMES, number>>,
    services: BackupParts,
  ) {
    this.#member = member
    this.#times = { ...BACKUP_TIMES, ...times }
    this.#services = services
    const { pollMs } = this.#times
    const schedule = { firstMs: pollMs, intervalMs: pollMs, retryMs: 5 * pollMs }
    const failure = 'patient files could not be backed up'
    this.background = [
      { schedule, failure, pass: () => this.pass().catch(rethrowUnlessBeforeUpgrade) },
    ]
  }

  /** Postpones background backups, because an importer is at work and will ask for its own. */
  busy(): void {
    this.#importerBusyAtMs = performance.now()
  }

  /** Schedules a background backup of a subject whose tag key, identity or labels may have changed. */
  changed(subject: Uint8Array): void {
    const name = toHex(subject)
    if (!this.#dueSinceMs.has(name)) this.#dueSinceMs.set(name, performance.now())
  }

  /**
   * Stores a copy unless the newest one is current. Before the upgrade vote it does nothing.
   * Throws what `storeEntries` throws; the background task then tries again.
   */
  async backUp(subject: Uint8Array): Promise<void> {
    await this.#update(subject, { mayInterrupt: true }).catch(rethrowUnlessBeforeUpgrade)
  }

  /**
   * Whether the last backup and the memos hold all that is known. It asks no node. `isSaved` judges
   * the labels.
   */
  async isCurrent(subject: Uint8Array, isSaved = isAllSaved): Promise<boolean> {
    const { keys } = this.#services
    const [tagKey, identity] = await Promise.all([
      keys.tagKey(subject),
      keys.patients.settledIdentity(subject),
    ])
    if (tagKey === undefined) return true
    return keys.patients.labels.read(
      subject,
      (state) => state.mark?.digest === identityDigest(tagKey, identity) && isSaved(state),
    )
  }

  /**
   * Restores a missing patient file from its backup. `isListed` says whether the index of
   * identifiers has the account. Throws `KEY_STORE_DAMAGED` if the backup's key is missing.
   */
  async restoreFile(subject: Uint8Array, isListed: boolean): Promise<void> {
    // An enrolment is not listed yet, and so needs no node.
    const hasNoUnreadBackup = await this.#restoreIfLost(subject, isListed)
    if (!hasNoUnreadBackup) throw backupUnreadError()
  }

  /** Restores the patient file if it may be lost. Returns false if a backup did not open. */
  async #restoreIfLost(subject: Uint8Array, ifUnknown: boolean): Promise<boolean> {
    if (!(await mayHaveLostFile(this.#services.keys, subject, ifUnknown))) return true
    const services = { ...this.#services, member: this.#member }
    return restoreLostFile(services, subject)
  }

  #unflagIfCurrent(subject: Uint8Array): Promise<boolean> {
    return this.#services.keys.unsaved.unflagIf(subject, () => this.isCurrent(subject))
  }

  /** Whether the network's protocol can enrol a patient and store her backup in one transaction. */
  async #hasRounds(): Promise<boolean> {
    const { client, signal } = this.#services
    if (this.#protocol < ROUNDS_PROTOCOL)
      this.#protocol = (await client.call('node_info', {}, { signal })).protocol ?? 1
    return this.#protocol >= ROUNDS_PROTOCOL
  }

  /** Stages a newcomer's backup, so that `enrol` has only to commit it. */
  async stage(backup: FirstBackup): Promise<void> {
    if (!(await this.#hasRounds())) return
    const services = { ...this.#services, member: this.#member, timeoutMs: this.#times.enrolMs / 2 }
    const staged = await stageNewcomer(services, backup)
    if (staged !== undefined) this.#staged.set(backup.enrolment.key, staged)
  }

  /**
   * Enrols a patient together with her first backup, and returns the block height. Undefined means
   * that the caller must take the steps one by one, as always before protocol 4.
   */
  async enrol(enrolment: Transaction, claim: PatientIdentity): Promise<number | undefined> {
    if (!(await this.#hasRounds())) return undefined
    const staged = this.#staged.get(enrolment.key)
    this.#staged.delete(enrolment.key)
    return this.#locks.run(enrolment.key, async () => {
      const services = { ...this.#services, member: this.#member, timeoutMs: this.#times.enrolMs }
      const height = await enrolNewcomer(services, enrolment, claim, staged)
      if (height === undefined) return undefined
      this.#dueSinceMs.delete(enrolment.key)
      const isCurrent = await this.#unflagIfCurrent(enrolment.id)
      if (!isCurrent) this.changed(enrolment.id)
      return height
    })
  }

  /**
   * Makes sure that the round which enrols this account has committed, or never can.
   *
   * The round's item needs an empty chart, so this stores a backup without an identity. That backup
   * either comes second and restores her file, or comes first and makes the item fail.
   */
  async settleEnrolment(subject: Uint8Array): Promise<void> {
    const { client, keys, signal } = this.#services
    if (!(await mayHaveLostFile(keys, subject, ASSUME_LOST))) return
    if (!(await sendKeptEnrolment(this.#services, subject))) return
    const { head } = await followChartLog(client, subject, { signal })
    if (head.revision === 0) await this.backUp(subject)
  }

  /**
   * Waits briefly for a running background backup of this chart. Call it before keeping a pack, so
   * that a steady feed cannot outrun the background task.
   */
  async giveWay(subject: Uint8Array): Promise<void> {
    if (this.#backgroundBackup?.name !== toHex(subject)) return
    await Promise.race([
      this.#backgroundBackup.done,
      sleep(this.#times.yieldMs, null, { ref: false }),
    ])
  }

  /** Has the background task look again at the accounts that it could not back up. */
  rescan(): void {
    this.#isScanned = false
  }

  /** One round of the background task. */
  async pass(): Promise<void> {
    await this.storeNow(-Infinity)
  }

  /**
   * Stores the copies that are due, and those of all changes before `sinceMs`, which is a time of
   * `performance.now()`. Returns whether it has stored them all.
   */
  async storeNow(sinceMs: number): Promise<boolean> {
    if (!this.#isScanned) await this.#scan()
    this.#isScanned = true
    let isDone = true
    for (const [name, changedMs] of [...this.#dueSinceMs]) {
      if (!this.#dueSinceMs.has(name)) continue
      if (changedMs > sinceMs && !(await this.#isDue(name, changedMs))) continue
      const isNoLongerDue = await this.#storeInBackground(name, changedMs)
      if (!isNoLongerDue) isDone = false
    }
    return isDone && this.#failedAccounts.size === 0
  }

  /** Finds what changed before a crash, or before the network had charts. */
  async #scan(): Promise<void> {
    const { keys, logger } = this.#services
    const onDamaged = (error: unknown): void => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      logger.error({ error }, 'a file of the key store is damaged')
    }
    for await (const { id: subject } of keys.unsaved.flagged(onDamaged)) {
      this.#services.signal.throwIfAborted()
      const isCurrent = await this.#unflagIfCurrent(subject).catch(onDamaged)
      if (isCurrent === false) this.changed(subject)
    }
  }

  /**
   * Whether the background task should store a change now: once importers are quiet, or it is
   * overdue. While the member is leaving, only a change of labels alone waits, and at most
   * `quietMs`.
   */
  async #isDue(name: string, changedMs: number): Promise<boolean> {
    const { quietMs, overdueMs } = this.#times
    const now = performance.now()
    const waitedMs = now - changedMs
    const silenceMs = now - Math.max(this.#importerBusyAtMs, changedMs)
    const isLeaving = this.#services.isLeaving?.() === true
    if (!isLeaving) return waitedMs >= overdueMs || silenceMs >= quietMs
    if (waitedMs >= quietMs) return true
    try {
      // The labels of a running write are about to be saved in its own entries.
      return !(await this.isCurrent(fromHex(name), () => true))
    } catch (error) {
      // The attempt reports a damaged file, without holding up the others.
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return true
    }
  }

  /** Backs up one account for the background task. Returns false if the account stays due. */
  async #storeInBackground(name: string, changedMs: number): Promise<boolean> {
    const update = this.#update(fromHex(name), { mayInterrupt: false }).finally(() => {
      this.#backgroundBackup = undefined
    })
    this.#backgroundBackup = { name, done: Promise.allSettled([update]) }
    try {
      return await update
    } catch (error) {
      const cause = causeOf(error)
      const mayBeEnrolling =
        cause === 'RPC_NOT_FOUND' && performance.now() - changedMs < this.#times.quietMs
      if (resultOf(error) === 'CHART_CHANGED' || mayBeEnrolling) return false
      if (!PERMANENT_CAUSES.has(cause)) throw error
      // A full chart or an account that was never enrolled must not hold up the others.
      this.#dueSinceMs.delete(name)
      if (!NO_CHART_CAUSES.has(cause)) this.#failedAccounts.add(name)
      this.#services.logger.warn({ account: name, error }, 'a patient file was not backed up')
      return true
    }
  }

  /**
   * Brings the subject's backup up to date, and returns false if it must wait. A new pack drops a
   * running import of the chart, so the backup waits for one unless `mayInterrupt` is set.
   */
  #update(subject: Uint8Array, { mayInterrupt }: { mayInterrupt: boolean }): Promise<boolean> {
    const name = toHex(subject)
    return this.#locks.run(name, async () => {
      const since = this.#dueSinceMs.get(name) ?? performance.now()
      // A change from here on marks the subject again.
      this.#dueSinceMs.delete(name)
      let isDone = false
      try {
        isDone = await retry(() => this.#attempt(subject, mayInterrupt), {
          when: (error) => resultOf(error) === 'CHART_CHANGED',
          attempts: ATTEMPTS,
        })
        if (!isDone) return false
        this.#failedAccounts.delete(name)
        await this.#unflagIfCurrent(subject)
        return true
      } finally {
        if (!isDone) this.#dueSinceMs.set(name, since)
      }
    })
  }

  /**
   * Stores a copy if one is needed. Returns false if it must wait for a succession or an import.
   */
  async #attempt(subject: Uint8Array, mayInterrupt: boolean): Promise<boolean> {
    const { client, keys, signal } = this.#services
    if (await this.#services.isPending?.(subject)) return false
    const tagKey = await keys.tagKey(subject)
    if (tagKey === undefined) return true
    const log = await followChartLog(client, subject, { signal })
    if (log.head.erased || log.chart.isClosed) return true
    if (!mayInterrupt && this.#isImporting(log)) return false
    // Copies without keys are not replaced, so they need not hold this one up.
    await this.#restoreIfLost(subject, ASSUME_LOST)
    const identity = await keys.patients.identity(subject)
    const digest = identityDigest(tagKey, identity)
    const plan = await keys.patients.labels.read(subject, (state) => planBackup(state, digest, log))
    if (plan === undefined) return true
    const { base, labels, snapshot } = plan
    // The copy is stored at the log's revision, so it reflects every erasure below it.
    const files = divideFile({ identity, labels: withoutErased(labels, log) })
    const copyContents = files.map((file) => ({ tagKey, file, memosFrom: snapshot.memosFrom }))
    const writer = { client, keys, signal, member: this.#member }
    const tags = await sealTombstoneTags(writer, log, blocksOf(identity))
    const stored =
      base === undefined
        ? await replaceCopies(writer, log, copyContents, tags)
        : await storeCopy(writer, log, copyContents, tags)
    const copies = [...(base ?? []), ...stored.map(toHex)]
    // If she was erased meanwhile, the mark would begin a new log of her labels.
    if ((await keys.tagKey(subject)) === undefined) return true
    await keys.patients.labels.backedUp(subject, snapshot, {
      digest,
      revision: log.head.revision,
      copies,
    })
    return true
  }

  #isImporting({ head, rows }: ChartLog): boolean {
    if (head.pending === null) return false
    return this.#services.client.nowMs() - Number(rows.at(-1)!.timeMs) < this.#times.overdueMs
  }
}
