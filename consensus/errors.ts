/** Codes of agreement: what each means and what to do next (docs/errors.md). */
export const CONSENSUS_ERRORS = {
  CONSENSUS_BUSY: 'Too many transactions are pending. Resend the same bytes after `retryAfterMs`.',
  ACCOUNT_THROTTLED: 'An earlier transaction of this account cost more than a block, or aborted. Resend the same bytes after `retryAfterMs`.',
  NOT_LEADER: 'This node is not the leader. Nodes forward writes automatically, so retry.',
  NO_LEADER: 'No leader answers, directly or through a peer, or this node has stalled. Its `/readyz` says which. Check that a majority of nodes is up and connected.',
  NO_QUORUM: 'Too few nodes work to make a block final, or this node is cut off from them. Run `stele doctor` to see which are missing.',
  ROOT_MISMATCH: 'Re-executing a block gave a different state root from the one its proposer signed. Find the node whose software or data differs before it serves again (docs/operators/runbooks.md#a-fenced-node).',
  BLOCK_INVALID: 'A block breaks the rule named in the details. Its proposer is faulty.',
  LEADER_FENCED: 'So many voters rejected this node\'s blocks that no majority was left. It will not lead until it restarts. Find the cause first (docs/operators/runbooks.md#a-fenced-node).',
  ATTESTATION_CONFLICT: 'The committed chain contradicts an earlier attestation of this node, so the node is quarantined. Keep its data folder and replace the node (docs/operators/runbooks.md#a-quarantined-node).',
  EQUIVOCATION: 'A node signed two conflicting statements for one height or term. Keep the log, which holds the evidence, and notify all members.',
} as const
export type ConsensusErrorCode = keyof typeof CONSENSUS_ERRORS
