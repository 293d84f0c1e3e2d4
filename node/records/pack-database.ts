/** The file that holds a node's map of packs. All of it is derived from the ledger and the shares. */
import { IndexDb } from '../../storage/index-db.ts'

const schema = `
  CREATE TABLE cursors (name TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID;
  CREATE TABLE placements (id INTEGER PRIMARY KEY, name TEXT UNIQUE, count INTEGER);
  CREATE TABLE packs (pack BLOB PRIMARY KEY, placement INTEGER) WITHOUT ROWID;
  CREATE INDEX placed ON packs (placement, pack);
  CREATE TABLE unchecked (turn INTEGER PRIMARY KEY, pack BLOB);
  CREATE TABLE lost (pack BLOB PRIMARY KEY, enroller INTEGER, number INTEGER) WITHOUT ROWID;
  CREATE INDEX losses ON lost (enroller, pack, number);
  CREATE TABLE uses (blob BLOB, kind TEXT, key BLOB, PRIMARY KEY (blob, kind, key)) WITHOUT ROWID;
  CREATE TABLE segments (key BLOB PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE small (subject BLOB, position INTEGER, entries INTEGER, fromMs INTEGER,
    PRIMARY KEY (subject, position)) WITHOUT ROWID;
  CREATE TABLE gathered (subject BLOB PRIMARY KEY, enroller INTEGER, quietMs INTEGER, lookMs INTEGER)
    WITHOUT ROWID;
  CREATE INDEX turns ON gathered (enroller, lookMs);
  CREATE TABLE grantors (name TEXT, patient BLOB, consent BLOB, untilMs REAL,
    PRIMARY KEY (name, patient, consent)) WITHOUT ROWID;
  CREATE INDEX consents ON grantors (consent);
  CREATE INDEX ends ON grantors (untilMs)`

/** Where a walk over the state stands: at a chart of a member's list, or at a key as hex. */
export type WalkPlace =
  | { readonly kind: 'pack'; readonly member: number; readonly position: number }
  | { readonly kind: 'version' | 'segment'; readonly key: string }

/** A build goes on through the consents. */
export type BuildPlace = WalkPlace | { readonly kind: 'grant' | 'directive'; readonly key: string }

interface Cursors {
  /** The last block whose changes are in the map. */
  followed: number
  /** The newest state that anything in the map was read from. */
  seen: { readonly height: number; readonly hash: string }
  /** Present until the map is complete. */
  build: BuildPlace
  /** Of the passes of `RecordCopies`. */
  copies: WalkPlace
  names: WalkPlace
  orphans: string
  /** The sets of voters for which the pass `copies` last began, and last ended. */
  copyingFor: number
  copiedFor: number
  /** The same for the planned change, by its height. */
  copyingForPlan: number
  copiedForPlan: number
  /** Of `PeerRenewal`: the voters whose copies this node has taken. */
  copiedFrom: { readonly occasion: string; readonly nodes: readonly number[] }
  /** Of `ShareCheck`. `recheck` is present while all shares are being checked. */
  listing: string
  recheck: string
  sample: string
  /** Enroller → its number of rows in `lost`. */
  losses: Record<number, number>
}

export class PackDatabase {
  readonly #path: string
  #sql: IndexDb | undefined

  constructor(path: string) {
    this.#path = path
  }

  get sql(): IndexDb {
    return (this.#sql ??= IndexDb.open(this.#path, { version: 3, schema }))
  }

  cursor<Name extends keyof Cursors>(name: Name): Cursors[Name] | undefined {
    const row = this.sql.get<{ value: string }>('SELECT value FROM cursors WHERE name = ?', name)
    return row && (JSON.parse(row.value) as Cursors[Name])
  }

  setCursor<Name extends keyof Cursors>(name: Name, value: Cursors[Name] | undefined): void {
    if (value === undefined) this.sql.run('DELETE FROM cursors WHERE name = ?', name)
    else this.sql.run('REPLACE INTO cursors VALUES (?, ?)', name, JSON.stringify(value))
  }

  empty(): void {
    this.close()
    this.#sql = undefined
    IndexDb.remove(this.#path)
  }

  close(): void {
    this.#sql?.close()
  }
}
