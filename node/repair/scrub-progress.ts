/** How far a store's scrub has come. Without this file, a start checks the whole store. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeWhole } from '../../host/durable-file.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { isUnreadable } from '../../state/fs/unreadable.ts'

/** With `file` 0 and no `row`, the pass has ended. */
export interface Progress {
  readonly startMs: number
  /** The last segment or table that was checked. */
  readonly file: number
  /** The key of the next row, in hex. */
  readonly row: string
}

export class ProgressFile {
  readonly #path: string
  #revoked = false

  constructor(directory: string) {
    this.#path = join(directory, 'scrub')
  }

  read(): Progress | undefined {
    try {
      const found = /^(\d+) (\d+) ((?:[0-9a-f]{2})*)\n$/.exec(readFileSync(this.#path, 'utf8'))
      if (found === null) return undefined
      return { startMs: Number(found[1]), file: Number(found[2]), row: found[3]! }
    } catch (error) {
      if (errorCode(error) === 'ENOENT' || isUnreadable(error)) return undefined
      throw error
    }
  }

  async write({ startMs, file, row }: Progress): Promise<void> {
    if (!this.#revoked) await writeWhole(this.#path, utf8Bytes(`${startMs} ${file} ${row}\n`))
    if (this.#revoked) this.revoke()
  }

  /** Synchronous, since the process may be about to end. It also works on a full disk. */
  revoke(): void {
    this.#revoked = true
    rmSync(this.#path, { force: true })
  }

  /** The store has been opened and found sound. */
  allow(): void {
    this.#revoked = false
  }
}
