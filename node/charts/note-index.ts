/** The index of patients' notes, on disk. It holds only ids and keys that are on the ledger too. */
import { concatBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import { IndexDb } from '../../storage/index-db.ts'

/** Nodes compare their notes in buckets, by the first byte of the consent id. */
export const BUCKETS = 256
const PAGE = 200

const schema = `
  CREATE TABLE heads (consent BLOB PRIMARY KEY, account BLOB, sequence INTEGER, signer BLOB,
    grantee TEXT) WITHOUT ROWID;
  CREATE INDEX accounts ON heads (account, consent);
  CREATE INDEX grantees ON heads (grantee, consent);
  CREATE TABLE digests (bucket INTEGER PRIMARY KEY, digest TEXT);
  CREATE TABLE folder (stamp TEXT);
  INSERT INTO folder VALUES ('')`

export interface NoteHead {
  readonly account: Uint8Array
  readonly consent: Uint8Array
  readonly sequence: number
  readonly signer: Uint8Array
  readonly grantee: string
}

export class NoteIndex {
  readonly #db: IndexDb

  constructor(path: string) {
    this.#db = IndexDb.open(path, { version: 1, schema })
  }

  /** The state of the folder that the index describes. */
  get stamp(): string {
    return this.#db.get<{ stamp: string }>('SELECT stamp FROM folder')!.stamp
  }

  set stamp(stamp: string) {
    this.#db.run('UPDATE folder SET stamp = ?', stamp)
  }

  head(consent: string): NoteHead | undefined {
    return this.#db.get('SELECT * FROM heads WHERE consent = unhex(?)', consent)
  }

  /** In the order of the consent ids, read a page at a time. The bounds may be prefixes. */
  *heads(
    after = '',
    of: Partial<Pick<NoteHead, 'account' | 'grantee'>> = {},
    last = '',
  ): Generator<NoteHead> {
    const filter = [
      ...Object.keys(of).map((column) => `${column} = ?`),
      'consent > unhex(?) AND consent <= unhex(?)',
    ]
    const query = `SELECT * FROM heads WHERE ${filter.join(' AND ')} ORDER BY consent LIMIT ${PAGE}`
    for (;;) {
      const page = this.#db.all<NoteHead>(query, ...Object.values(of), after, last.padEnd(64, 'f'))
      yield* page
      if (page.length < PAGE) return
      after = toHex(page.at(-1)!.consent)
    }
  }

  /** Equal for two nodes that hold the same notes in a bucket. */
  digests(): bigint[] {
    const digests = Array.from({ length: BUCKETS }, () => 0n)
    for (const row of this.#db.all<{ bucket: number; digest: string }>('SELECT * FROM digests'))
      digests[row.bucket] = BigInt(row.digest)
    return digests
  }

  set(consent: string, head: NoteHead | undefined): void {
    this.#db.transaction(() => {
      for (const each of [this.head(consent), head]) if (each !== undefined) this.#toggle(each)
      this.#db.run('DELETE FROM heads WHERE consent = unhex(?)', consent)
      if (head === undefined) return
      const row = [head.consent, head.account, head.sequence, head.signer, head.grantee]
      this.#db.run('INSERT INTO heads VALUES (?, ?, ?, ?, ?)', ...row)
    })
  }

  close(): void {
    this.#db.close()
  }

  #toggle({ consent, sequence }: NoteHead): void {
    const bucket = consent[0]!
    const hash = sha256(concatBytes(consent, u32Bytes(sequence)))
    const row = this.#db.get<{ digest: string }>('SELECT * FROM digests WHERE bucket = ?', bucket)
    const digest = BigInt(row?.digest ?? 0) ^ BigInt(`0x${toHex(hash.subarray(0, 8))}`)
    this.#db.run('REPLACE INTO digests VALUES (?, ?)', bucket, String(digest))
  }
}
