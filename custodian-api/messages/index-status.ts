/** What an importer or an operator can ask of the indexer, and what it answers. */
import { array, boolean, oneOf, optional, struct, text, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'

/**
 * - `status`: change nothing.
 * - `flush`: index what importers have stored, and answer when it can be searched.
 * - `scan`: start to compare every chart with the index.
 * - `rebuild`: make new keys, and start to index everything again.
 * - `catchUp`: as `flush`, but answer within two seconds, with a failure if something may be missing.
 */
export const indexCommand = oneOf('status', 'flush', 'scan', 'rebuild', 'catchUp')
export type IndexCommand = Infer<typeof indexCommand>

export const indexStatus = struct({
  segments: u32,
  /** Record versions in the segments, including outdated ones that no merge has dropped yet. */
  records: u32,
  /** The number of the keys' dealing on the ledger; 0 before the first. */
  dealing: u32,
  holders: array(u32, { max: 1024 }),
  /** A scan or a merge is due or running. */
  busy: boolean,
  /** Patients whose changes are not indexed yet. */
  waiting: u32,
  /** Records whose key or blob is missing. */
  unreadable: u32,
  /** Format 1 records that were not repacked. Null during a scan, which counts new ones. */
  formatOne: optional(u32),
  /** The error code of the last attempt, if it failed. */
  failure: optional(text({ max: 64 })),
})
export type IndexStatus = Infer<typeof indexStatus>
