/** Checks one LevelDB table, which would block the event loop for 0.1 s. Posts whether it is intact. */
import { readFileSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { errorCode } from '../../primitives/error.ts'
import { isUnreadable } from '../../state/fs/unreadable.ts'
import { tableFaults } from '../verify/leveldb-checksums.ts'

function isIntact(path: string): boolean {
  try {
    return tableFaults(readFileSync(path)).next().done === true
  } catch (error) {
    // A compaction has replaced it.
    if (errorCode(error) === 'ENOENT') return true
    if (isUnreadable(error)) return false
    throw error
  }
}

parentPort?.postMessage(isIntact(workerData as string), [])
