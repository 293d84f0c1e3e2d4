/** Reads and writes the encrypted rows in PostgreSQL. */
import type { Pool, PoolClient } from 'pg'
import { databaseError, query } from './connection.ts'
import type { Row, Rows } from './row-types.ts'

export const UPSERT = 'ON CONFLICT (path) DO UPDATE SET bytes = excluded.bytes'
/** Values are read in slices, because the driver uses hex text, and a string's size is limited. */
const SLICE_BYTES = 4 * 1024 * 1024
const PAGE = { rows: 200, valueBytesMax: 65_536 } as const

export async function readRow(from: Pool | PoolClient, path: string): Promise<Buffer | undefined> {
  const slices = await query<{ slice: Buffer }>(
    from,
    `SELECT substring(bytes FROM start + 1 FOR $2) AS slice
     FROM stele_rows, generate_series(0, length(bytes), $2::int) start WHERE path = $1 ORDER BY start`,
    [path, SLICE_BYTES],
  )
  return slices.length === 0 ? undefined : Buffer.concat(slices.map(({ slice }) => slice))
}

/** Lists the paths that start with `prefix`, with the bytes of the small rows. */
export async function* scan(
  from: Pool | PoolClient,
  prefix: string,
  valueBytesMax: number = PAGE.valueBytesMax,
): AsyncGenerator<{ path: string; bytes: Buffer | null }> {
  for (let after: string | undefined = prefix; after !== undefined;) {
    const page: { path: string; bytes: Buffer | null }[] = await query(
      from,
      `SELECT path, CASE WHEN length(bytes) <= $3 THEN bytes END AS bytes
       FROM stele_rows WHERE path > $1 AND path < $2 ORDER BY path LIMIT $4`,
      [after, `${prefix}~`, valueBytesMax, PAGE.rows],
    )
    yield* page
    // Only a full page has a row at this index, so a shorter one ends the loop.
    after = page[PAGE.rows - 1]?.path
  }
}

export class DatabaseRows implements Rows {
  readonly pool: Pool

  constructor(pool: Pool) {
    this.pool = pool
  }

  get(path: string): Promise<Uint8Array | undefined> {
    return readRow(this.pool, path)
  }

  async *list(leftOut?: Pick<Set<string>, 'has'>): AsyncGenerator<Row> {
    const client = await this.pool.connect().catch((error) => Promise.reject(databaseError(error)))
    try {
      await query(client, 'BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
      for await (const { path, bytes } of scan(client, '')) {
        if (leftOut?.has(path.split('/')[0]!)) continue
        yield { path, bytes: bytes ?? (await readRow(client, path))! }
      }
    } finally {
      // The transaction is still open, so the connection must not return to the pool.
      const shouldDestroy = true
      client.release(shouldDestroy)
    }
  }

  /** Adds or replaces rows, in batches. It ignores the lease, so no gateway may be using them. */
  async write(rows: AsyncIterable<Row> | Iterable<Row>): Promise<void> {
    let batch = [] as Row[]
    let batchBytes = 0
    /** Writes the batch, and begins an empty one. */
    const flush = async (): Promise<void> => {
      const placeholders = batch.map((_, at) => `($${2 * at + 1}, $${2 * at + 2})`).join()
      const values = batch.flatMap(({ path, bytes }) => [path, bytes])
      await query(this.pool, `INSERT INTO stele_rows VALUES ${placeholders} ${UPSERT}`, values)
      batch = []
      batchBytes = 0
    }
    for await (const row of rows) {
      batchBytes += row.bytes.length
      batch.push(row)
      if (batch.length === PAGE.rows || batchBytes > SLICE_BYTES) await flush()
    }
    if (batch.length > 0) await flush()
  }

  close(): Promise<void> {
    return this.pool.end()
  }
}
