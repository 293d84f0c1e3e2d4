/** Codes of snapshots: what each means and what to do next. */
export const SNAPSHOT_ERRORS = {
  SNAPSHOT_NOT_FOUND: 'The snapshot does not exist, or one of its files is missing. Run `stele snapshot list` to see the available ones.',
  SNAPSHOT_VERSION_UNSUPPORTED: 'This version of Stele cannot read the snapshot\'s format. Use the version that wrote it, or get a snapshot from a member that runs this version.',
  SNAPSHOT_WRONG_CHAIN: 'The snapshot belongs to another chain. Check which genesis file was given.',
  SNAPSHOT_INVALID: 'The snapshot breaks the rule named in the details and was not installed. Fetch it from another member.',
  SNAPSHOT_CHUNK_CORRUPT: 'A snapshot chunk does not match its manifest and was discarded. The node asks another member.',
  SNAPSHOT_NOT_CERTIFIED: 'This node has no certificate for the snapshot\'s block. Wait until the block is final, or ask a member that has the certificate.',
  SNAPSHOT_OTHER_BEGUN: 'This folder holds a different, unfinished snapshot. Finish that one, or delete it.',
  SNAPSHOT_UNAVAILABLE: 'No member currently serves the missing snapshot chunks. The node retries automatically.',
  SNAPSHOT_ABANDONED: 'The node gave up a snapshot, because its disk failed or became full, or because it needs more than 524,288 parts before protocol 6. Blocks are not affected, and the node tries again at its next snapshot height.',
  SNAPSHOT_NOT_NEEDED: 'This node already has everything that the snapshot contains.',
} as const

export type SnapshotErrorCode = keyof typeof SNAPSHOT_ERRORS
