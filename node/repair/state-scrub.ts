/** Checks a large state in slices, while the node runs. */
import { readdirSync, statSync } from 'node:fs'
import { extname, join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { threadAnswer } from '../../host/thread.ts'
import { concatBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { worldError } from '../../state/db/errors.ts'
import type { WorldState } from '../../state/world/world-state.ts'

/** A smaller state takes seconds to check, so every start checks all of it. */
const LARGE_BYTES = 32 * 2 ** 20
/** LevelDB may still be writing a younger table. */
const TABLE_AGE_MS = 10 * 60_000
const PAGE_ROWS = 500
const SLICE_PAGES = 100

export const isTable = (path: string): boolean => /\.(ldb|sst)$/.test(path)

export function isLarge(directory: string): boolean {
  let bytes = 0
  for (const { size } of tablesAfter(directory, 0)) if ((bytes += size) > LARGE_BYTES) return true
  return false
}

/** Checks the table after `done` and returns its number, or 0 at the end. Throws `STATE_DAMAGED`. */
export async function checkNextTable(
  directory: string,
  done: number,
  passStartMs: number,
): Promise<number> {
  for (const { number, file, mtimeMs } of tablesAfter(directory, done)) {
    if (mtimeMs > passStartMs - TABLE_AGE_MS) continue
    const url = new URL(`./table-worker${extname(import.meta.filename)}`, import.meta.url)
    const env = { ...process.env, NODE_OPTIONS: '' }
    const intact = await threadAnswer(new Worker(url, { execArgv: [], env, workerData: file }))
    if (intact !== true) throw worldError('STATE_DAMAGED', { file })
    return number
  }
  return 0
}

/**
 * A compaction copies damage into a table with valid checksums, and then only the row's own checksum
 * shows it. Reads rows from the key `from`, in hex, and returns where to go on, or '' at the end.
 */
export async function checkNextRows(
  world: WorldState,
  from: string,
  pause: () => Promise<void>,
): Promise<string> {
  let next = fromHex(from)
  for (let page = 0; page < SLICE_PAGES; page++) {
    const range = { from: next, to: Uint8Array.of(0xff), limit: PAGE_ROWS }
    const last = await world.read(async (rows) => {
      let key: Uint8Array | undefined
      for await (const some of rows.pages(range)) key = some.at(-1)?.key
      return key
    })
    if (last === undefined) return ''
    next = concatBytes(last, Uint8Array.of(0))
    await pause()
  }
  return toHex(next)
}

function* tablesAfter(directory: string, done: number) {
  const tables = readdirSync(directory)
    .filter(isTable)
    .map((name) => ({ number: Number.parseInt(name, 10), file: join(directory, name) }))
  for (const table of tables
    .filter(({ number }) => number > done)
    .sort((a, b) => a.number - b.number)) {
    const found = statSync(table.file, { throwIfNoEntry: false })
    if (found !== undefined) yield { ...table, size: found.size, mtimeMs: found.mtimeMs }
  }
}
