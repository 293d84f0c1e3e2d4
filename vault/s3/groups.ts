/** Makes, finds and rewrites the groups of a bucket. See docs/reference/spec/blob-groups.md. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { S3Client } from '../../host/s3/client.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { GROUPS, keyOf, unlessAbsent } from './bucket.ts'
import type { VaultBucket } from './bucket.ts'
import { decodeTable, encodeGroup, GROUP, TABLE_BYTES } from './group-format.ts'
import type { GroupTable, Member } from './group-format.ts'
import { GroupIndex } from './group-index.ts'
import type { GroupPosition } from './group-index.ts'

const REQUESTS_AT_ONCE = 8
/** How long a request waits for the index to catch up with the bucket. */
const CATCH_UP_WAIT_MS = 5_000
/** Another process reads the tables of this many groups that the index lacks. */
const UNINDEXED_MAX = 64

/**
 * A group never changes, and its name is used once. Every change writes a group, deletes the one it
 * replaces, and then updates the index. So a start only has to index the groups after the cursor.
 */
export class Groups {
  readonly index: GroupIndex
  readonly #bucket: VaultBucket
  readonly #lock = new KeyedLock()
  #isOwner = false
  #through = ''
  /** The bucket may have groups that the index lacks, so no blob can be called absent. */
  #isBehind = true
  #catchingUp: Promise<void> | undefined

  constructor(bucket: VaultBucket, directory: string) {
    this.#bucket = bucket
    this.index = new GroupIndex(directory)
  }

  async start(): Promise<void> {
    await this.index.log.start()
    this.#through = await this.index.through()
    this.#isOwner = true
  }

  /** Resolves when the changes that have begun are over. */
  idle(): Promise<void> {
    return this.#lock.run('', async () => {})
  }

  /** Runs one change at a time, each on a complete index. */
  change<T>(task: () => Promise<T>): Promise<T> {
    return this.#lock.run('', async () => {
      try {
        if (this.#isBehind)
          for await (const group of this.names(this.#through)) await this.adopt(group)
        this.#isBehind = false
        return await task()
      } catch (error) {
        this.#isBehind = true
        throw error
      }
    })
  }

  catchUp(): Promise<void> {
    return (this.#catchingUp ??= this.change(async () => {}).finally(
      () => (this.#catchingUp = undefined),
    ))
  }

  /** The places that the index lacks, by blob. The owner indexes them instead. */
  async unindexed(): Promise<Map<string, GroupPosition>> {
    const places = new Map<string, GroupPosition>()
    if (this.#isOwner) {
      if (this.#isBehind)
        await Promise.race([this.catchUp(), sleep(CATCH_UP_WAIT_MS, undefined, { ref: false })])
      if (this.#isBehind) throw notIndexed()
      return places
    }
    let count = 0
    for await (const group of this.names(await this.index.through())) {
      if (++count > UNINDEXED_MAX) throw notIndexed()
      const table = await this.#table(group)
      if (table === undefined) return this.unindexed()
      for (const entry of table.entries)
        places.set(toHex(entry.blob), { ...entry, group, timeMs: table.timeMs })
    }
    return places
  }

  /** Asks the blob's group, or its own object. It looks again if the blob has moved meanwhile. */
  async find<T>(
    blob: Uint8Array,
    look: (place?: GroupPosition) => Promise<T | undefined>,
  ): Promise<T | undefined> {
    for (;;) {
      const place = this.index.get(blob)
      const found = await look(place)
      if (found !== undefined) return found
      const newer = (await this.unindexed()).get(toHex(blob))
      if (place !== undefined && this.#isOwner) await this.change(() => this.#forget(blob, place))
      if (newer !== undefined) {
        const moved = await look(newer)
        if (moved !== undefined) return moved
      } else if (this.index.get(blob)?.group === place?.group) return place && look()
    }
  }

  async *names(after: string): AsyncGenerator<string> {
    for await (const { key } of this.#bucket.list(GROUPS, GROUPS + after))
      if (/^groups\/[0-9a-f]{20}$/.test(key)) yield key.slice(GROUPS.length)
  }

  /** Within `change`: moves these blobs from their own objects into a new group. */
  async gather(blobs: readonly Uint8Array[]): Promise<void> {
    const members: Member[] = []
    await forEachBounded(blobs, REQUESTS_AT_ONCE, async (blob) => {
      const content = await this.#bucket.range(keyOf(blob), 0, GROUP.blobBytesMax + 1)
      // It may have been erased or repaired since it was listed.
      if (content?.length && content.length <= GROUP.blobBytesMax) members.push({ blob, content })
    })
    await this.#write(members, Date.now())
    await forEachBounded(members, REQUESTS_AT_ONCE, ({ blob }) => this.#delete(keyOf(blob)))
  }

  /** Within `change`: rewrites the blob's group, if it has one, with this content or without it. */
  async replace(blob: Uint8Array, content?: Uint8Array): Promise<void> {
    const place = this.index.get(blob)
    if (place === undefined) return
    const others = (await this.#members(place.group)).filter((each) => !equalBytes(each.blob, blob))
    await this.#write(content ? [...others, { blob, content }] : others, place.timeMs, place.group)
    if (content === undefined) await this.index.log.delete(blob)
  }

  /** Within `change`: makes the index agree with a group of the bucket. */
  async adopt(group: string): Promise<void> {
    const table = await this.#table(group)
    if (table !== undefined) await this.#enter(group, table)
  }

  /** Deletes every group, and the index. Nothing else may be called afterwards. */
  async destroy(): Promise<void> {
    for await (const group of this.names('')) await this.#delete(GROUPS + group)
    await this.index.destroy()
  }

  async #write(members: readonly Member[], timeMs: number, replaced?: string): Promise<void> {
    await this.#bucket.requireErasable()
    const number = Math.max(Date.now(), Number.parseInt(`0${this.#through.slice(0, 12)}`, 16) + 1)
    const group = number.toString(16).padStart(12, '0') + toHex(randomBytes(4))
    const bytes = encodeGroup(members, timeMs)
    if (members.length > 0) await this.#bucket.use((client) => client.put(GROUPS + group, bytes))
    if (replaced !== undefined) await this.#delete(GROUPS + replaced)
    if (members.length > 0) await this.#enter(group, decodeTable(bytes)!, replaced)
  }

  /** An erasure finds one group, so any other that shares a blob with this one is dissolved. */
  async #enter(group: string, { entries, timeMs }: GroupTable, deleted?: string): Promise<void> {
    const before = entries.map(({ blob }) => this.index.peek(blob)?.group)
    const here = new Set(entries.map(({ blob }) => toHex(blob)))
    for (const other of new Set(before)) {
      if (other === undefined || other === group || other === deleted) continue
      const rest = (await this.#members(other)).filter(({ blob }) => !here.has(toHex(blob)))
      await forEachBounded(rest, REQUESTS_AT_ONCE, ({ blob, content }) =>
        this.#bucket.use((client) => client.put(keyOf(blob), content)),
      )
      await this.#delete(GROUPS + other)
    }
    const moved = entries.filter((_, i) => before[i] !== group)
    await Promise.all(moved.map((entry) => this.index.put(entry.blob, { ...entry, group, timeMs })))
    if (group <= this.#through) return
    await this.index.reach(group)
    this.#through = group
  }

  async #forget(blob: Uint8Array, { group }: GroupPosition): Promise<void> {
    if (this.index.get(blob)?.group === group) await this.index.log.delete(blob)
  }

  async #table(group: string): Promise<GroupTable | undefined> {
    const start = await this.#bucket.range(GROUPS + group, 0, TABLE_BYTES)
    return start && (decodeTable(start) ?? (await this.#whole(group))?.table)
  }

  /** None if the group is gone. A member that is cut off keeps a byte, and reads as damaged. */
  async #members(group: string): Promise<Member[]> {
    const whole = await this.#whole(group)
    if (whole === undefined) return []
    return whole.table.entries.map(({ blob, offset, length }) => ({
      blob,
      content:
        offset < whole.bytes.length
          ? whole.bytes.subarray(offset, offset + length)
          : new Uint8Array(1),
    }))
  }

  async #whole(group: string): Promise<{ bytes: Uint8Array; table: GroupTable } | undefined> {
    const download = async (client: S3Client): Promise<Uint8Array> => {
      const pieces: Uint8Array[] = []
      for await (const piece of client.download(GROUPS + group)) pieces.push(piece)
      return Buffer.concat(pieces)
    }
    const bytes = await this.#bucket.find((client) => unlessAbsent(download(client)))
    if (bytes === undefined) return undefined
    const table = decodeTable(bytes)
    if (table !== undefined) return { bytes, table }
    const message =
      'both tables of a group are damaged; delete the object, and its blobs are fetched again'
    throw new SteleError({ code: 'VAULT_IO', message, details: { object: GROUPS + group } })
  }

  #delete(key: string): Promise<void> {
    return this.#bucket.use((client) => client.delete(key))
  }
}

function notIndexed(): SteleError {
  const message = 'the node has not indexed all groups of its bucket yet'
  return new SteleError({ code: 'VAULT_UNAVAILABLE', message, retryable: true })
}
