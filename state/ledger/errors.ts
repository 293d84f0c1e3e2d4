/** Codes of the ledger files: what each means and what to do next. docs/errors.md is generated from this table. */
export const LEDGER_ERRORS = {
  LEDGER_LOCK_FAILED: 'The lock file in the data directory cannot be used. Check the directory\'s permissions. If the details say that the file is not a database, make sure that no other node uses the directory, then delete only that file.',
  LEDGER_LOCKED: 'Another process uses this data directory. Stop it (its pid is in the details) or give this node its own directory.',
  LEDGER_WRONG_CHAIN: 'The ledger in this directory belongs to another chain. Point the node at the right directory or the right genesis.',
  LEDGER_VERSION_UNSUPPORTED: 'A segment was written in a format this version cannot read. Start the version of Stele that wrote it.',
  LEDGER_MISSING: 'There is no ledger in this directory. Check the path; a node creates its ledger on its first start.',
  LEDGER_DAMAGED: 'Stored ledger data does not match its checksums, so the node stops serving. Restart it: it enters repair mode and reports the height.',
  LEDGER_UNREPAIRABLE: 'The damage covers this node\'s own vote, term or last attestation, which no peer can supply. Restarting does not help. Keep the directory as evidence and replace the node (`stele member propose replace`; docs/operators/membership.md#replace-a-node).',
  LEDGER_REPAIR_MISMATCH: 'The offered entry is not the one that was lost (term, hash, length or checksum differ). Fetch it from another member.',
  LEDGER_REPAIR_INCOMPLETE: 'The offered committed entries do not cover everything this node acknowledged. Fetch from the first lost index up to the required last index.',
  LEDGER_WRITE_FAILED: 'Writing or syncing the ledger failed, so the process exits. Free space or replace the disk, then start the node again.',
  LEDGER_BUSY: 'Too much data is waiting to be written. Retry when earlier appends have finished.',
  LEDGER_COMPACTED: 'The entry is older than the first index in this ledger. Fetch it from another member.',
  LEDGER_CLOSED: 'The ledger was closed. Open it again before use.',
  LEDGER_ENTRY_TOO_LARGE: 'The entry or record does not fit into one segment. Lower the block limit or raise `segmentBytes`.',
} as const

export type LedgerErrorCode = keyof typeof LEDGER_ERRORS
