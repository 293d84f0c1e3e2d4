/** Follows the size of a folder whose files mostly stay as they are, a slice at each reading. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '../../primitives/error.ts'

export class FolderSize {
  readonly #folder: string
  readonly #slice: number
  /** The file that was measured longest ago comes first. */
  readonly #sizes = new Map<string, number>()

  constructor(folder: string, slice = 512) {
    this.#folder = folder
    this.#slice = slice
  }

  /** A file that is not measured yet counts as an average one. A missing folder has no bytes. */
  async read(): Promise<number> {
    const listed = await readdir(this.#folder, { recursive: true }).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error
      return []
    })
    const names = new Set(listed)
    const sizes = this.#sizes
    for (const name of sizes.keys()) if (!names.has(name)) sizes.delete(name)
    const due = [...listed.filter((name) => !sizes.has(name)), ...sizes.keys()].slice(
      0,
      this.#slice,
    )
    // LevelDB removes files as it compacts.
    const found = await Promise.allSettled(due.map((name) => stat(join(this.#folder, name))))
    for (const [i, result] of found.entries()) {
      sizes.delete(due[i]!)
      sizes.set(due[i]!, result.status === 'fulfilled' ? result.value.size : 0)
    }
    const measured = [...sizes.values()].reduce((sum, size) => sum + size, 0)
    return measured && Math.round(measured * (names.size / sizes.size))
  }
}
