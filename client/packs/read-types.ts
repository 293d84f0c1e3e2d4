/** The options and the result of reading a single record. */
import type { SendOptions } from '../actions/send-transaction.ts'
import type { WaitOptions } from '../actions/wait-for-receipt.ts'

export interface ReadOptions extends SendOptions, WaitOptions {
  /** Longest wait for the custodian to seal a key, ms; never beyond the permit's end. */
  readonly keyWaitMs?: number
  /** Largest section read into memory, bytes. */
  readonly plaintextBytesMax?: number
}

/** A section in clear, every byte checked against the commitment on the ledger. */
export interface ReadSection {
  readonly section: number
  readonly plaintext: Uint8Array
}
