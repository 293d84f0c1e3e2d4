/** Measures what a store's folder holds, without the room that it has reserved or freed. */
import { copyFileSync, existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { HEADER_BYTES, recordBytes, scanSegment } from '../../storage/segment-format.ts'

/** `scratch` is a path for a temporary file. A folder that does not exist holds nothing. */
export function liveBytes(folder: string, scratch: string): number {
  if (!existsSync(folder)) return 0
  let bytes = 0
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (!entry.isFile() || /-(wal|shm)$|\.spare$/.test(path)) continue
    if (path.endsWith('.seg')) bytes += objectLogBytes(path)
    else if (existsSync(`${path}-wal`)) bytes += sqliteBytes(path, scratch)
    else bytes += statSync(path, { throwIfNoEntry: false })?.size ?? 0
  }
  return bytes
}

/** Adds up the live records of an object log's file, each with its row in the file's table. */
function objectLogBytes(path: string): number {
  const live = scanSegment(path).headers.filter(({ state }) => state === 'live')
  return live.reduce((sum, header) => sum + HEADER_BYTES + recordBytes(header), 0)
}

/** Counts the pages in use of an open database, whose newest pages are only in its journal. */
function sqliteBytes(path: string, copy: string): number {
  for (const suffix of ['', '-wal']) copyFileSync(path + suffix, copy + suffix)
  const database = new DatabaseSync(copy)
  try {
    const pragma = (name: string): number => Number(database.prepare(`PRAGMA ${name}`).get()![name])
    return (pragma('page_count') - pragma('freelist_count')) * pragma('page_size')
  } finally {
    database.close()
    rmSync(copy)
  }
}
