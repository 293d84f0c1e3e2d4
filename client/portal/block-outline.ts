/** What kinds of transactions a block holds, without their ids, accounts or arguments. */
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

export interface TransactionOutline {
  /** The contract that the transaction called. */
  readonly contract: string
  /** The result code of its receipt. */
  readonly code: string
  readonly events: readonly { readonly contract: string; readonly name: string }[]
}

/** Outlines each transaction of a block, for the administrators of the institution `at`. It has no proof. */
export const getBlockOutline = (
  client: Client,
  at: PortalAddress,
  height: number,
  options?: SignedOptions,
): Promise<TransactionOutline[]> =>
  callPortalSigned(client, at, 'blockOutline', { height }, options)
