/** The limits of one round of a group commit, on which clients, their node and its peers agree. */
export const GROUP_LIMITS = {
  packsMax: 32,
  /** A larger blob is uploaded in chunks. */
  blobBytesMax: 512 * 1024,
  /** As for `vault_commit`, because an object store may be slow. */
  stageMsMax: 60_000,
} as const
