/**
 * Keeps a copy of each tag key and patient file in the subject's chart, where the same key shares
 * protect it as the records. Importers ask for it; a background task catches every other change.
 */
import { getChartLog } from '../client/actions/get-chart-log.ts'
import { storeEntries } from '../client/actions/store-entries.ts'
import type { ChartLog } from '../client/actions/get-chart-log.ts'
import { sendAndWait } from '../client/actions/wait-for-receipt.ts'
import type { Client } from '../client/create-client.ts'
import { causeOf, resultOf } from '../client/failed-call.ts'
import { repeat } from '../host/repeat.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../primitives/bytes.ts'
import { recordIdOf } from '../primitives/calls/chart-log.ts'
import type { ChartEntry } from '../primitives/calls/chart-log.ts'
import { CHART_LIMITS } from '../primitives/calls/charts.ts'
import { errorCode } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'
import { retry } from '../primitives/retry.ts'
import { KeyedLock } from '../vault/disk/keyed-lock.ts'
import {
  copiesOf,
  digestOf,
  encodeCopy,
  newCopyId,
  OLD_COPIES_MAX,
  withoutErased,
} from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { unlessBeforeUpgrade } from './before-upgrade.ts'
import type { CustodianKeys } from './master-key.ts'
import { encodePatientFile } from './patient-file.ts'
import type { PatientFile } from './patient-file.ts'

export const BACKUP_TIMES = {
  /** The background task waits until importers have been silent this long, in ms. */
  quietMs: 20_000,
  /** After this long it no longer waits for them. */
  overdueMs: 900_000,
  pollMs: 2_000,
} as const

/** How often a backup starts again because the chart changed under it. */
const ATTEMPTS = 5

/** Causes that concern one account, and that trying again does not cure. */
const LASTING: ReadonlySet<unknown> = new Set([
  'RPC_NOT_FOUND',
  'NOT_CUSTODIAN',
  'CHART_FULL',
  'CHART_PREFIX_TAKEN',
  'KEY_STORE_DAMAGED',
])

export interface BackupParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly logger: Logger
}

type Content = Omit<BackupCopy, 'replaces'>

const contentOf = (tagKey: Uint8Array, file: PatientFile): Content => ({
  tagKey,
  file: encodePatientFile(file),
})

export class Backups {
  readonly #member: number
  readonly #times: Readonly<Record<keyof typeof BACKUP_TIMES, number>>
  readonly #parts: BackupParts
  readonly #locks = new KeyedLock()
  readonly #stop = new AbortController()
  /** Subject → since when its backup may be out of date. */
  readonly #due = new Map<string, number>()
  #busyAt = performance.now()
  #isScanned = false
  #running: Promise<void> | undefined

  constructor(
    { member, ...times }: { member: number } & Partial<Record<keyof typeof BACKUP_TIMES, number>>,
    parts: BackupParts,
  ) {
    this.#member = member
    this.#times = { ...BACKUP_TIMES, ...times }
    this.#parts = parts
  }

  start(): void {
    const { pollMs } = this.#times
    this.#running ??= repeat(
      { firstMs: pollMs, intervalMs: pollMs, retryMs: 5 * pollMs },
      {
        signal: this.#stop.signal,
        logger: this.#parts.logger,
        failure: 'patient files could not be backed up',
      },
      () => this.pass().catch(unlessBeforeUpgrade),
    )
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** An importer is at work, and will ask for its backups itself. */
  busy(): void {
    this.#busyAt = performance.now()
  }

  /** What the custodian knows about the subject may have changed. */
  changed(subject: Uint8Array): void {
    const name = toHex(subject)
    if (!this.#due.has(name)) this.#due.set(name, performance.now())
  }

  /**
   * Stores a copy unless the newest one is current. Before the upgrade vote it does nothing.
   * Throws what `storeEntries` throws; the background task then tries again.
   */
  async backUp(subject: Uint8Array): Promise<void> {
    await this.#update(subject, true).catch(unlessBeforeUpgrade)
  }

  /** Has the background task look at every account again. */
  rescan(): void {
    this.#isScanned = false
  }

  /** One round of the background task. */
  async pass(): Promise<void> {
    if (!this.#isScanned) await this.#scan()
    this.#isScanned = true
    await this.#catchUp()
  }

  /** Finds what changed before a crash, or before the network had charts. */
  async #scan(): Promise<void> {
    const { keys, logger } = this.#parts
    const onDamaged = (error: unknown): void => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      logger.error({ error }, 'a file of the key store is damaged')
    }
    for await (const { subject, tagKey } of keys.tagKeys(onDamaged)) {
      this.#stop.signal.throwIfAborted()
      await keys.patients
        .read(subject)
        .then(async (file) => {
          if (!(await this.#isMarked(subject, contentOf(tagKey, file)))) this.changed(subject)
        })
        .catch(onDamaged)
    }
  }

  async #isMarked(subject: Uint8Array, content: Content): Promise<boolean> {
    const marked = await this.#parts.keys.backedUp.get(subject)
    return marked !== undefined && equalBytes(marked, digestOf(content))
  }

  async #catchUp(): Promise<void> {
    const { quietMs, overdueMs } = this.#times
    for (const [name, since] of [...this.#due]) {
      const now = performance.now()
      const isOverdue = now - since >= overdueMs
      const isQuiet = now - Math.max(this.#busyAt, since) >= quietMs
      if (!this.#due.has(name) || !(isQuiet || isOverdue)) continue
      await this.#update(fromHex(name), isOverdue).catch((error: unknown) => {
        if (!LASTING.has(causeOf(error))) throw error
        // A full chart or an account that was never enrolled must not hold up the others.
        this.#due.delete(name)
        this.#parts.logger.warn({ account: name, error }, 'a patient file was not backed up')
      })
    }
  }

  /** A new pack drops an incomplete import of the chart, so only `mayInterrupt` allows that. */
  #update(subject: Uint8Array, mayInterrupt: boolean): Promise<void> {
    const name = toHex(subject)
    return this.#locks.run(name, async () => {
      const since = this.#due.get(name) ?? performance.now()
      // A change from here on marks the subject again.
      this.#due.delete(name)
      let isDone = false
      try {
        isDone = await retry(() => this.#attempt(subject, mayInterrupt), {
          when: (error) => resultOf(error) === 'CHART_CHANGED',
          attempts: ATTEMPTS,
        })
      } finally {
        if (!isDone) this.#due.set(name, since)
      }
    })
  }

  async #attempt(subject: Uint8Array, mayInterrupt: boolean): Promise<boolean> {
    const { client, keys } = this.#parts
    const { signal } = this.#stop
    const tagKey = await keys.tagKey(subject)
    if (tagKey === undefined) return true
    const log = await getChartLog(client, subject, { signal })
    if (log.head.erased || log.chart.isClosed) return true
    if (log.head.pending !== null && !mayInterrupt) return false
    const known = await this.#knownCopies(log)
    const newest = known.at(-1)
    const file = await keys.patients.read(subject)
    // The copy is stored at the log's revision, so it reflects every erasure below it.
    const content = contentOf(tagKey, withoutErased(file, log))
    const isCurrent = newest?.entry.state === 'live' && equalBytes(newest.note, digestOf(content))
    const old = (isCurrent ? known.slice(0, -1) : known).map(({ entry }) => entry)
    const replaces = old.map((entry) => recordIdOf(log.chart, entry))
    if (!isCurrent) await this.#store(log, { ...content, replaces })
    // Copies from before an erasure go at once. A call that also named others would have to wait.
    const { lastErasure, waiting } = log.chart
    await this.#erase(
      log,
      old.filter(({ position }) => position < lastErasure),
    )
    const others = old.filter(
      (entry) =>
        entry.position > lastErasure && !waiting.has(bytesToText(recordIdOf(log.chart, entry))),
    )
    if (others.length >= OLD_COPIES_MAX) await this.#erase(log, others)
    const seen = contentOf(tagKey, file)
    if (!(await this.#isMarked(subject, seen))) await keys.backedUp.put(subject, digestOf(seen))
    return true
  }

  async #erase({ chart }: ChartLog, copies: readonly ChartEntry[]): Promise<void> {
    const ids = copies.map((entry) => recordIdOf(chart, entry))
    for (let at = 0; at < ids.length; at += CHART_LIMITS.recordsPerCallMax) {
      const records = ids.slice(at, at + CHART_LIMITS.recordsPerCallMax)
      const args = { subject: chart.subject, records }
      const call = { contract: 'charts', call: 'erase', args } as const
      await sendAndWait(this.#parts.client, call, { signal: this.#stop.signal })
    }
  }

  /** The copies that this custodian wrote or recovered. It never erases one that it has not read. */
  async #knownCopies({ chart }: ChartLog): Promise<{ entry: ChartEntry; note: Uint8Array }[]> {
    const found = await Promise.all(
      copiesOf(chart).map(async (entry) => {
        const held = await this.#parts.keys.packs.getIntact(entry.pack.pack)
        const note = held?.entries.find(({ slot }) => slot === entry.slot)?.note
        return note === undefined ? [] : [{ entry, note }]
      }),
    )
    return found.flat()
  }

  async #store({ chart: { subject }, head }: ChartLog, copy: BackupCopy): Promise<void> {
    const { client, keys } = this.#parts
    const entry = {
      record: newCopyId(subject, client.random),
      version: 1,
      class: 'clinical',
      confidentiality: 'V',
      summary: false,
      internal: true,
      tags: [],
      descriptor: new Uint8Array(0),
      content: encodeCopy(copy),
      note: digestOf(copy),
    } as const
    await storeEntries(
      client,
      { subject, custodian: this.#member, revision: head.revision, kinds: [], entries: [entry] },
      { keepPack: (pack) => keys.packs.put(pack, client.nowMs()) },
      { signal: this.#stop.signal },
    )
  }
}
