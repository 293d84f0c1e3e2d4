/** Moves a gateway's folder into its database. At no moment can gateways run on both. */
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { takeLock } from '../../host/lock.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import { query } from './connection.ts'
import type { DatabaseRows } from './database-rows.ts'
import { addFirstRow, databaseKey, deriveSecret, folderKey, KEY, misplaced } from './key.ts'
import { MOVED, MOVING_KEY, unlock } from './key.ts'
import { folderRows, RESTORING, withDatabase } from './rows.ts'
import type { Row } from './row-types.ts'
import { databaseStorage } from './storage.ts'

/** An operator's own files in `dataDir`, and the table that holds each as its name, `/`, its bytes. */
export const EARLIER_RELEASES = { folder: 'earlier-releases', table: 'earlier-files' } as const

type Progress = (rows: number) => void
const digestOf = (bytes: Uint8Array): string => toHex(sha256(bytes))

/**
 * Copies the data, disables the folder's key file, and then activates the key in the database. Safe
 * to repeat. Returns how many rows, and how many files of earlier releases, it has copied.
 */
export async function moveIntoDatabase(
  config: GatewayConfig,
  passphrase: string,
  onProgress: Progress = () => {},
): Promise<{ rows: number; earlierReleases: number }> {
  if (config.database === undefined) throw invalidConfig('database', 'must be set for a move')
  const folder = config.file(config.dataDir)
  const earlierFolder = join(folder, EARLIER_RELEASES.folder)
  const noDataError = misplaced(`${folder} holds no gateway's data; check \`dataDir\``)
  if (!existsSync(join(folder, KEY)) && !existsSync(earlierFolder)) throw noDataError
  const release = await takeLock(join(folder, 'lock')).catch((error: unknown) => {
    throw errorCode(error) === 'LEDGER_LOCKED' ? misplaced('stop the gateway first') : error
  })
  return withDatabase(config, async (database) => {
    if (existsSync(join(folder, RESTORING))) throw misplaced('a restore was interrupted; repeat it')
    const key = await folderKey(config)
    let rows = 0
    // Step 1: copy the rows, and replace the folder's key file with a note that holds its digest.
    if (key !== undefined && !key.startsWith(MOVED)) {
      await unlock(key, passphrase)
      rows = await copyRows(folder, key, database, onProgress)
      const note = utf8Bytes(MOVED + digestOf(utf8Bytes(key)))
      await replaceFile(join(folder, KEY), join(folder, `${KEY}.new`), note)
    }
    // Step 2: if the note is about the key that was copied, put that key in force.
    const copiedKeyFile = await database.get(MOVING_KEY)
    const isNoteAboutCopy =
      copiedKeyFile !== undefined && (await folderKey(config)) === MOVED + digestOf(copiedKeyFile)
    if (isNoteAboutCopy)
      await query(database.pool, 'UPDATE stele_rows SET path = $1 WHERE path = $2', [
        KEY,
        MOVING_KEY,
      ])
    const masterKey = await databaseKey(config, database, passphrase)
    return { rows, earlierReleases: await copyEarlierReleases(earlierFolder, database, masterKey) }
  }).finally(release)
}

/**
 * Makes the database's rows equal to the folder's, and returns how many it copied. The folder may
 * have been used since an earlier try. The first pass copies and deletes, and the second must find
 * no difference.
 */
async function copyRows(folder: string, key: string, database: DatabaseRows, onProgress: Progress) {
  await addFirstRow(database, MOVING_KEY, key)
  const copiedKeyFile = await database.get(MOVING_KEY)
  const isOwnMove =
    copiedKeyFile !== undefined && digestOf(copiedKeyFile) === digestOf(utf8Bytes(key))
  if (!isOwnMove || (await database.get(KEY)))
    throw misplaced("the database already holds a gateway's data; move into an empty one")
  let copied = 0
  for (let pass = 0; pass < 2; pass++) {
    const unmatchedDigests = new Map<string, string>()
    const copiedBeforePass = copied
    for await (const { path, bytes } of database.list(new Set([MOVING_KEY])))
      unmatchedDigests.set(path, digestOf(bytes))
    /**
     * Yields the folder's rows that the database lacks or has otherwise, and counts them as copied.
     */
    async function* differingRows(): AsyncGenerator<Row> {
      for await (const row of folderRows(folder).list()) {
        const isSame = row.path === KEY || unmatchedDigests.get(row.path) === digestOf(row.bytes)
        unmatchedDigests.delete(row.path)
        if (isSame) continue
        yield row
        copied += 1
        onProgress(copied)
      }
    }
    // Reading the rows takes each out of `unmatchedDigests`, which is left with those that the
    // folder lacks.
    await database.write(differingRows())
    if (copied === copiedBeforePass && unmatchedDigests.size === 0) return copied
    await query(database.pool, 'DELETE FROM stele_rows WHERE path = ANY($1)', [
      [...unmatchedDigests.keys()],
    ])
  }
  throw misplaced('the copy in the database differs from the folder, which is unchanged')
}

/** Makes the table equal to the folder, if there is one, and returns how many files it holds. */
async function copyEarlierReleases(folder: string, { pool }: DatabaseRows, masterKey: Uint8Array) {
  if (!existsSync(folder)) return 0
  const { table: label } = EARLIER_RELEASES
  const table = await databaseStorage(pool).open(label, deriveSecret(masterKey, label))
  const folderDigests = new Set<string>()
  for (const name of await readdir(folder)) {
    const value = Buffer.concat([utf8Bytes(`${name}/`), await readFile(join(folder, name))])
    await table.put(sha256(value), value)
    folderDigests.add(digestOf(value))
  }
  for await (const { value } of table.entries())
    if (!folderDigests.has(digestOf(value))) await table.delete(sha256(value))
  return folderDigests.size
}
