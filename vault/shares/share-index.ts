/**
 * Lists the packs in a share folder by chart, and its boxes by node. It may name one that is gone,
 * but once it is complete it misses none. A stamp in the folder ties the two together.
 */
import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { firstHalf, idInChart, secondHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { isMissing } from '../../storage/disk.ts'
import { IndexDb } from '../../storage/index-db.ts'
import type { HeldSet } from './held-pack.ts'

/** The folder is listed in this many parts, by the first byte of the objects' names. */
const BUCKETS = 256
const PAGE = 256

const schema = `
  CREATE TABLE held (chart BLOB, key BLOB, due INTEGER, PRIMARY KEY (chart, key)) WITHOUT ROWID;
  CREATE INDEX due ON held (chart, key) WHERE due = 1;
  CREATE TABLE folder (listing TEXT, bucket INTEGER, stamp TEXT, next TEXT);
  INSERT INTO folder VALUES ('', 0, NULL, NULL)`

/** An index without these belongs to a folder without boxes, so it need not be built again. */
const BOX_TABLES = [
  `CREATE TABLE IF NOT EXISTS boxes (
    pack BLOB, node INTEGER, number INTEGER, PRIMARY KEY (pack, node)) WITHOUT ROWID`,
  'CREATE INDEX IF NOT EXISTS boxes_by_node ON boxes (node, pack, number)',
]

/** A pack, and the number of its newest dealing with a box for some node. */
export interface BoxedPack {
  readonly pack: Uint8Array
  readonly number: number
}

interface Folder {
  readonly listing: string
  readonly bucket: number
  readonly stamp: string | null
  readonly next: string | null
}

const keyOf = (pack: Uint8Array) => [secondHalf(pack), firstHalf(pack)] as const

function readText(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    if (isMissing(error)) return undefined
    throw error
  })
}

/** Where the system has no boot id, every kill counts as a power cut. */
const readBootId = async (): Promise<string> =>
  (await readText('/proc/sys/kernel/random/boot_id'))?.trim() ?? randomUUID()

export class ShareIndex {
  readonly #db: IndexDb
  readonly #stampPath: string
  #boot: string | undefined
  #needsStamp = true
  /** The folder is known to lack this index's stamp. */
  #isUnstamped = false

  constructor(path: string, directory: string) {
    this.#db = IndexDb.open(path, { version: 1, schema })
    for (const statement of BOX_TABLES) this.#db.run(statement)
    // Every start empties this folder, so a release without the index leaves no stamp behind.
    this.#stampPath = join(directory, 'temporary', 'stamp')
  }

  get #folder(): Folder {
    return this.#db.get<Folder>('SELECT * FROM folder')!
  }

  /** Changes whenever the folder has to be listed again. */
  get listing(): string {
    return this.#folder.listing
  }

  /** The part of the folder to list next. Undefined when the index is complete. */
  get nextBucket(): number | undefined {
    const { bucket } = this.#folder
    return bucket < BUCKETS ? bucket : undefined
  }

  listAgain(): void {
    this.#db.run('UPDATE folder SET listing = ?, bucket = 0', randomUUID())
  }

  listed(listing: string, bucket: number): void {
    this.#db.run('UPDATE folder SET bucket = ? WHERE listing = ?', bucket + 1, listing)
  }

  /** Rows are not synced, so a stamp that names an earlier boot means that some may be lost. */
  async checkStamp(): Promise<void> {
    this.#boot ??= await readBootId()
    const [found, boot] = (await readText(this.#stampPath))?.split(' ') ?? []
    const { stamp, next } = this.#folder
    if ((found === stamp || found === next) && (boot === 'closed' || boot === this.#boot)) return
    if (!this.#isUnstamped) this.listAgain()
    this.#isUnstamped = this.#needsStamp = true
  }

  /** After a change, so that an older copy of the folder or of the index no longer matches. */
  async renewStamp(isLast = false): Promise<void> {
    if (!this.#needsStamp && !isLast) return
    const stamp = randomUUID()
    this.#db.run('UPDATE folder SET next = ?', stamp)
    this.#needsStamp = false
    if (isLast) this.#db.sync()
    const text = `${stamp} ${isLast ? 'closed' : this.#boot}`
    await replaceFile(this.#stampPath, `${this.#stampPath}.new`, Buffer.from(text))
    this.#db.run('UPDATE folder SET stamp = next')
    this.#isUnstamped = false
  }

  /** Call it before the shares are written. The pack is then due for the clean-up. */
  add(pack: Uint8Array): void {
    this.#db.run('REPLACE INTO held VALUES (?, ?, 1)', ...keyOf(pack))
    this.#needsStamp = true
  }

  /** Call it after the shares are destroyed. */
  remove(pack: Uint8Array): void {
    this.#db.run('DELETE FROM held WHERE chart = ? AND key = ?', ...keyOf(pack))
    this.setBoxes(pack, [])
    this.#needsStamp = true
  }

  /** Call it before the boxes are written. */
  addBoxes(pack: Uint8Array, sets: readonly HeldSet[]): void {
    for (const { set, boxes = [] } of sets) {
      for (const { node } of boxes)
        this.#db.run('REPLACE INTO boxes VALUES (?, ?, ?)', pack, node, set.number)
    }
  }

  /** Call it with the sets that are on disk. */
  setBoxes(pack: Uint8Array, sets: readonly HeldSet[]): void {
    this.#db.transaction(() => {
      this.#db.run('DELETE FROM boxes WHERE pack = ?', pack)
      this.addBoxes(pack, sets)
    })
  }

  /** The nodes for which boxes wait. */
  *awaitedNodes(): Generator<number> {
    const sql = 'SELECT node FROM boxes WHERE node > ? ORDER BY node LIMIT 1'
    let row = this.#db.get<{ node: number }>(sql, 0)
    for (; row !== undefined; row = this.#db.get(sql, row.node)) yield row.node
  }

  /** In the order of the packs' ids. */
  boxesFor(node: number, limit: number, after: Uint8Array = Uint8Array.of(0)): BoxedPack[] {
    const sql = 'SELECT pack, number FROM boxes WHERE node = ? AND pack > ? ORDER BY pack LIMIT ?'
    return this.#db.all<BoxedPack>(sql, node, after, limit)
  }

  /** Says whether the next clean-up must look at a pack. */
  setDue(pack: Uint8Array, isDue: boolean): void {
    const due = Number(isDue)
    const sql = 'UPDATE held SET due = ? WHERE chart = ? AND key = ? AND due != ?'
    this.#db.run(sql, due, ...keyOf(pack), due)
  }

  due(): Generator<Uint8Array> {
    return this.#packs('INDEXED BY due WHERE due = 1 AND (chart, key) > (?, ?)', Uint8Array.of(0))
  }

  packsOf(subject: Uint8Array): Generator<Uint8Array> {
    return this.#packs('WHERE chart = ? AND key > ?', firstHalf(subject))
  }

  close(): void {
    this.#db.close()
  }

  *#packs(filter: string, chart: Uint8Array): Generator<Uint8Array> {
    const sql = `SELECT chart, key FROM held ${filter} ORDER BY chart, key LIMIT ${PAGE}`
    for (let last = { chart, key: Uint8Array.of(0) }; ;) {
      const page = this.#db.all<typeof last>(sql, last.chart, last.key)
      for (last of page) yield idInChart(last.chart, last.key)
      if (page.length < PAGE) return
    }
  }
}
