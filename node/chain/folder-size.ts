/** Follows the size of a folder whose files mostly stay as they are, a slice at each reading. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '../../primitives/error.ts'

/** A folder with more slices than this is listed less often, so that a reading costs no more. */
const LISTED_SLICES_MAX = 8

export class FolderSize {
  readonly #folder: string
  readonly #slice: number
  /** The file that was measured longest ago comes first. */
  readonly #sizes = new Map<string, number>()
  #measuredBytes = 0
  #unmeasured: string[] = []
  #listedCount = 0
  #readingsUntilListing = 0

  constructor(folder: string, slice = 512) {
    this.#folder = folder
    this.#slice = slice
  }

  /** A file that is not measured yet counts as an average one. A missing folder has no bytes. */
  async read(): Promise<number> {
    if (this.#readingsUntilListing-- <= 0) await this.#list()
    const due = this.#unmeasured.splice(0, this.#slice)
    for (const name of this.#sizes.keys()) {
      if (due.length >= this.#slice) break
      due.push(name)
    }
    // LevelDB removes files as it compacts.
    const found = await Promise.allSettled(due.map((name) => stat(join(this.#folder, name))))
    for (const [i, result] of found.entries()) {
      const size = result.status === 'fulfilled' ? result.value.size : 0
      this.#forget(due[i]!)
      this.#sizes.set(due[i]!, size)
      this.#measuredBytes += size
    }
    const measured = this.#measuredBytes
    return measured && Math.round(measured * (this.#listedCount / this.#sizes.size))
  }

  async #list(): Promise<void> {
    const listed = await readdir(this.#folder, { recursive: true }).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error
      return []
    })
    const names = new Set(listed)
    for (const name of this.#sizes.keys()) if (!names.has(name)) this.#forget(name)
    this.#unmeasured = listed.filter((name) => !this.#sizes.has(name))
    this.#listedCount = listed.length
    this.#readingsUntilListing = Math.floor(listed.length / (LISTED_SLICES_MAX * this.#slice))
  }

  #forget(name: string): void {
    this.#measuredBytes -= this.#sizes.get(name) ?? 0
    this.#sizes.delete(name)
  }
}
