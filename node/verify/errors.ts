/** Codes of `stele verify`: what each means and what to do next. The first group is thrown, the second stands in a report's findings. */
export const VERIFY_ERRORS = {
  VERIFY_NO_DATA: 'This folder has no ledger, or this user cannot read it. Pass a node\'s data folder (with ledger/ and state/), or the folder with its config.yaml.',
  VERIFY_GENESIS_MISSING: 'No genesis file was found near the folder. Pass one with --genesis FILE, from a source you trust rather than from the node.',
  VERIFY_DAMAGED: 'The folder is damaged; the findings say where. Start the node so that it repairs itself from its peers, and replace it if it cannot start. Never start an older copy of the folder (docs/operators/runbooks.md#repair-mode).',

  LEDGER_DAMAGED: 'The ledger\'s bytes changed after they were written. Start the node: it enters repair mode and fetches intact copies from its peers.',
  LEDGER_TORN: 'There are extra bytes after the last durable record, left by a power failure or by tampering. Start the node, which truncates them, then verify again.',
  CERTIFICATE_OTHER_BLOCK: 'A stored certificate or attestation is for a different block from the one stored at that height. Keep the folder as evidence, and compare the block hash with the other members.',
  EVIDENCE_DAMAGED: 'A line of evidence.ndjson is truncated or altered, and proves nothing. Ask the other members for their copies.',
  STATE_FILE_DAMAGED: 'A file of the state database does not match its checksums. Move the state folder away while the node is stopped; the next start rebuilds it.',
  STATE_FILE_TORN: 'A log of the state database ends in a partial write, as after a power failure. Nothing is lost. Start the node, which executes those blocks again, then verify again.',
  STATE_BEHIND: 'The state is ahead of the ledger. The two folders do not belong together, or the ledger lost its end (docs/operators/runbooks.md#missing-files).',
  INDEX_DAMAGED: 'An index row is missing, altered or unexpected. Move the state folder away while the node is stopped; the next start rebuilds it.',
} as const
