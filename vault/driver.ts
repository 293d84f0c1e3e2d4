// What a storage driver provides: one file of bytes for each complete blob. It checks no hashes.

export interface BlobFile {
  length(): Promise<bigint>
  /** Undefined if the file ends too soon, or these bytes are lost. */
  read(position: number, length: number): Promise<Uint8Array | undefined>
}

export interface ListedBlob {
  readonly blob: Uint8Array
  /** The length of its file, if the listing gives it for free. */
  readonly bytes?: bigint
}

export interface Patch {
  readonly at: number
  readonly bytes: Uint8Array
  /** The file ends after these bytes. */
  readonly isEnd: boolean
}

/** Reserves local space for a copy of this length, and returns a path for it. */
export type SparePath = (bytes: bigint) => Promise<string>

/**
 * The caller holds the blob's lock around changes. A driver that cannot tell whether a blob exists
 * throws `VAULT_UNAVAILABLE`; it never reports the blob as absent or damaged.
 */
export interface BlobDriver {
  /** Whether complete blobs take space on the node's own disk. */
  readonly isLocal: boolean
  start(): Promise<void>
  stop(): void | Promise<void>
  /** Does a slice of the driver's background work. True if more may be waiting. */
  tidy?(signal?: AbortSignal): Promise<boolean>
  /** A path or URL, for messages. */
  locationOf(blob: Uint8Array): string
  /** Undefined if there is no such blob. */
  fileBytes(blob: Uint8Array): Promise<bigint | undefined>
  /** No earlier than the blob's arrival or last renewal. Undefined if there is no such blob. */
  timeMs(blob: Uint8Array): Promise<number | undefined>
  /** Throws `VAULT_NOT_FOUND`. */
  renew(blob: Uint8Array, nowMs: number): Promise<void>
  /** Takes over a synced local file. The blob is durable when this returns. */
  adopt(path: string, blob: Uint8Array): Promise<void>
  /** Stores the content of a small blob's file durably, if the driver can do so without a file. */
  append?(blob: Uint8Array, content: Uint8Array, nowMs: number): Promise<void>
  /** Throws `VAULT_NOT_FOUND`. */
  read<T>(blob: Uint8Array, task: (file: BlobFile) => Promise<T>): Promise<T>
  /** Overwrites part of a file durably. A gap before it is filled with zeros. */
  patch(blob: Uint8Array, patch: Patch, spare: SparePath): Promise<void>
  remove(blob: Uint8Array): Promise<void>
  /** In byte order, starting at `from`. */
  list(from?: Uint8Array): AsyncIterable<ListedBlob>
}
