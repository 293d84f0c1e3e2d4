/** A gateway's data as it is stored, still encrypted, in its folder or in its database. */
import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isMissing, namesIn } from '../../storage/disk.ts'
import type { GatewayConfig } from '../config/config.ts'
import { openPool, settingsOf } from './connection.ts'
import { DatabaseRows } from './database-rows.ts'
import type { Row, Rows } from './row-types.ts'

/** A file or row that is there while a restore moves the stores into place. */
export const RESTORING = 'restoring'

/** Opens the rows for reading, which is safe while gateways run. */
export const openRows = async (config: GatewayConfig): Promise<Rows> =>
  config.database === undefined
    ? folderRows(config.file(config.dataDir))
    : new DatabaseRows(await openPool(settingsOf(config)))

export async function withDatabase<T>(
  config: GatewayConfig,
  task: (rows: DatabaseRows) => Promise<T>,
): Promise<T> {
  const rows = new DatabaseRows(await openPool(settingsOf(config)))
  return task(rows).finally(() => rows.close())
}

const unlessGone = (error: unknown): undefined => {
  if (!isMissing(error)) throw error
}

export function folderRows(folder: string): Rows {
  const get = (path: string) => readUnreplaced(join(folder, path))
  async function* list(leftOut?: Pick<Set<string>, 'has'>): AsyncGenerator<Row> {
    for await (const path of pathsIn(folder, leftOut)) {
      const bytes = await get(path)
      if (bytes !== undefined) yield { path, bytes }
    }
  }
  return { get, list, close: async () => {} }
}

async function* pathsIn(
  folder: string,
  leftOut?: Pick<Set<string>, 'has'>,
): AsyncGenerator<string> {
  yield 'key.json'
  const entries = (await readdir(folder, { withFileTypes: true }).catch(unlessGone)) ?? []
  // The stores named `mark…` say how far the others are complete, so a backup must read them first.
  entries.sort((a, b) => Number(b.name.startsWith('mark')) - Number(a.name.startsWith('mark')))
  for (const entry of entries) {
    const store = entry.name
    if (entry.isFile() || leftOut?.has(store) || !/^\w[\w.-]*$/.test(store)) continue
    yield `${store}/check`
    for (const bucket of await namesIn(join(folder, store, 'files')))
      for (const name of await namesIn(join(folder, store, 'files', bucket)))
        yield `${store}/files/${bucket}/${name}`
  }
}

/**
 * Reads a file, and tries again if it was replaced meanwhile. A store overwrites a replaced file
 * with noise, so the name must still lead to the inode that was read.
 */
async function readUnreplaced(path: string): Promise<Uint8Array | undefined> {
  for (;;) {
    const file = await open(path, 'r').catch(unlessGone)
    if (file === undefined) return undefined
    try {
      const [bytes, read] = await Promise.all([file.readFile(), file.stat({ bigint: true })])
      const current = await stat(path, { bigint: true }).catch(unlessGone)
      if (current?.ino === read.ino) return bytes
    } finally {
      await file.close()
    }
  }
}
