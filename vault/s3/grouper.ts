/** Walks a bucket in slices. It groups the small blobs, and checks the index against the groups. */
import { join } from 'node:path'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { readProgress, writeProgress } from '../../storage/progress-file.ts'
import type { VaultBucket } from './bucket.ts'
import { GROUP } from './group-format.ts'
import type { Groups } from './groups.ts'

const GROUPS_CHECKED = 16

export class Grouper {
  readonly #path: string
  readonly #bucket: VaultBucket
  readonly #groups: Groups
  /** The lengths of the blobs for the next group, by id. */
  readonly #waiting = new Map<string, number>()
  #at: { blob: string; group: string } | undefined

  constructor(directory: string, bucket: VaultBucket, groups: Groups) {
    this.#path = join(directory, 'grouping')
    this.#bucket = bucket
    this.#groups = groups
  }

  /** Looks at one page of objects. True if that made a group, so that more may be waiting. */
  async step(signal?: AbortSignal): Promise<boolean> {
    const at = (this.#at ??= (await readProgress(this.#path)) ?? { blob: '', group: '' })
    const before = JSON.stringify(at)
    const { blobs, next } = await this.#bucket.page(fromHex(at.blob))
    // A blob that cannot be read must not hold up the pages behind it.
    at.blob = next === undefined ? '' : toHex(next)
    let hasGrouped = false
    for (const { blob, bytes } of blobs) {
      signal?.throwIfAborted()
      if (bytes === 0n || bytes > GROUP.blobBytesMax) continue
      this.#waiting.set(toHex(blob), Number(bytes))
      const total = [...this.#waiting.values()].reduce((sum, length) => sum + length)
      if (this.#waiting.size < GROUP.blobsMax && total + GROUP.blobBytesMax <= GROUP.bytesMax)
        continue
      const members = [...this.#waiting.keys()].map((id) => fromHex(id))
      this.#waiting.clear()
      await this.#groups.change(() => this.#groups.gather(members))
      hasGrouped = true
    }
    if (!hasGrouped) await this.#check(at)
    if (JSON.stringify(at) !== before) await writeProgress(this.#path, at)
    return hasGrouped
  }

  /** Finds entries that the index has lost, and groups whose write arrived after its timeout. */
  async #check(at: { group: string }): Promise<void> {
    let count = 0
    for await (const group of this.#groups.names(at.group)) {
      at.group = group
      await this.#groups.change(() => this.#groups.adopt(group))
      if (++count === GROUPS_CHECKED) return
    }
    at.group = ''
  }
}
