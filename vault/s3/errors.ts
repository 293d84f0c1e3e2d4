// Error codes of the S3 driver, and of moves between drivers.

export const VAULT_DRIVER_ERRORS = {
  VAULT_UNAVAILABLE:
    'The object store of this vault cannot be used now. No data is assumed lost. Retry; the log of the node gives the cause.',
  VAULT_S3_MISSING:
    'The configuration has no `vault.s3` section. Add it; see docs/operators/storage.md.',
  VAULT_ELSEWHERE:
    'The blobs are not where `vault.driver` says. Correct that key, or run `stele vault move`. If the blobs are lost, `stele vault claim` lets the node start and fetch them from other members.',
  VAULT_NOT_OWNED:
    'The bucket and prefix are not marked as the vault of this node. Correct `vault.s3`. If this node replaces the previous owner, or the bucket was lost, run `stele vault claim`.',
  VAULT_VERSIONED:
    'The bucket keeps deleted objects as old versions, so an erasure would not delete them. Use a bucket on which versioning was never enabled.',
  VAULT_MOVE_DAMAGED:
    'Some blobs are damaged, so the move did not finish. Let the node run until its scrub has repaired them, then repeat the command.',
} as const
