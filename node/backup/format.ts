/** What a backup holds, as a sequence of items. docs/reference/operations/backups.md describes the format. */
import { boolean, bytes, fixedBytes, optional, struct } from '../../primitives/codec.ts'
import { text, u32, u64, variant, type Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'

export const FILE_PART_BYTES = 1024 * 1024
const data = bytes({ max: 1_500_000 })

/** No path can leave the folder, or name a ledger, a share store or a custodian's key store. */
const PATH =
  /^(genesis\.json|operator\.json|data\/(evidence\.ndjson|outage-rules)|(original|files|gateway|data\/(notes|snapshots|archive|trail))(\/\w[\w.-]*)+)$/

/** No restore writes these files, because a patient may have stopped a link since the backup. */
export const isHealthLink = (path: string): boolean =>
  /^gateway\/(health-links|health-link-files)\//.test(path)

const ITEMS = {
  /** A piece of a file. The path is relative to the restored folder. */
  file: struct({ path: text({ max: 512, pattern: PATH }), data, last: boolean }),
  /** A `Manifest` as JSON. It follows the key files and precedes the ledger. */
  manifest: data,
  entry: struct({ index: u64, term: u64, height: u64, change: boolean, data }),
  /** Follows the entry of the block that it certifies. */
  certificate: data,
  chunk: data,
  /** Ends the chunks of a blob. Null drops them: the blob was deleted or damaged. */
  blob: optional(fixedBytes(32)),
}
export const itemSchema = variant(ITEMS)
export type Item = Infer<typeof itemSchema>

/** Stands for `count` items that the series' backup number `base` stores from position `at` on. */
const same = struct({ base: u32, at: u32, count: u32 })
export type Same = Infer<typeof same>
export const storedSchema = variant({ ...ITEMS, same })
export type Stored = Infer<typeof storedSchema>

/** A configuration file as plain values, with paths that fit the restored folder. */
export type Settings = Record<string, unknown>

export interface Setup {
  readonly configs: {
    readonly node: Settings
    readonly custodian: Settings
    readonly gateway?: Settings
  }
  readonly member: number
  /** How many format 1 record versions the custodian had keys of. */
  readonly formatOne: number
}

export interface Manifest extends Setup {
  readonly createdMs: number
  /** In hex. */
  readonly chain: string
  readonly node: number
  /** Of the last block, which has a certificate. 0 if the chain has no block yet. */
  readonly height: number
  /** The entry before the first. Its index is 0 unless the node was pruned. The hash is in hex. */
  readonly base: { index: number; term: number; height: number; hash: string }
  readonly hasVault: boolean
}

export const damaged = (rule: string, details: object = {}, cause?: unknown): SteleError =>
  new SteleError({
    code: 'BACKUP_DAMAGED',
    message: 'the backup is damaged',
    details: { rule, ...details },
    cause,
  })
