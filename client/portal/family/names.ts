/** The names of a patient and of the people who help her, which her hospital keeps off the ledger. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../gateway/call.ts'
import type { Holder } from '../../wallet-holder.ts'

/** A name is not worth a long wait for a hospital that is down. */
const TIMEOUT_MS = 15_000

export interface FamilyNames {
  /** As her hospital knows her. She herself gets nothing here. */
  readonly patient?: Holder
  /** Present and former helpers, by account in hex. Empty for a contact, and for a refused person. */
  readonly helpers: Readonly<Record<string, string>>
  /** The staff who invited her to take over, and who approved it. The ledger names neither. */
  readonly handedOverBy?: readonly string[]
}

/** For the patient, her contacts and representatives, and her hospital's officers. */
export async function getFamilyNames(
  client: Client,
  at: PortalAddress,
  subject: Uint8Array,
  options: SignedOptions = {},
): Promise<FamilyNames> {
  if (at.portal === undefined) return { helpers: {} }
  const signed = { signal: AbortSignal.timeout(TIMEOUT_MS), ...options }
  return callPortalSigned(client, at, 'family_names', { subject: toHex(subject) }, signed)
}

/** Records the patient's name for one of her contacts or representatives. */
export async function nameHelper(
  client: Client,
  at: PortalAddress,
  { account, name }: { readonly account: Uint8Array; readonly name: string },
): Promise<void> {
  await callPortalSigned(client, at, 'family_nameHelper', { account: toHex(account), name })
}
