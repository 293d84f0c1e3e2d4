/** Codes of a node that differs from the cluster and serves nothing: what each means and what to do next. */
export const HOLD_ERRORS = {
  HOLD_NONE: 'This node is not quarantined: its data folder has no hold. Check that you passed the right configuration file.',
  HOLD_FORKED: 'This node\'s ledger is a fork, so its quarantine cannot be lifted. Keep the data folder as evidence and replace the node (docs/operators/runbooks.md#a-quarantined-node).',
  HOLD_UNREADABLE: 'hold.json cannot be read, so the node stays quarantined. Find the reason for the quarantine in the log before you move the file away.',
} as const

export type HoldErrorCode = keyof typeof HOLD_ERRORS
