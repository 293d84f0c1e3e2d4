/** A reader's record of the charts that she has opened, which her own hospital's gateway keeps. */
import { toHex } from '../../primitives/bytes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { bytesOf } from '../hex.ts'
import { sealName, type NamedAccounts } from './sealed-name.ts'
import { withInherited, type SeenAccount } from './seen.ts'

export const RECENT_CHARTS_MAX = 12

export interface Opening extends SeenAccount {
  readonly purpose: Purpose
  readonly openedMs: number
}

export type ListedOpening = Omit<Opening, 'subject'> & { readonly subject: string }

export const parseOpening = (listed: ListedOpening): Opening => ({
  ...listed,
  subject: bytesOf('subject', listed.subject, 32),
})

/** Lists the signer's last opening of each account for each purpose, newest first. `at` is her own hospital's gateway. */
export async function listOpenings(
  client: Client,
  at: PortalAddress,
  options: SignedOptions = {},
): Promise<Opening[]> {
  type Answer = { readonly items: readonly ListedOpening[] }
  const { items } = await callPortalSigned<Answer>(client, at, 'opening_list', {}, options)
  return items.map(parseOpening)
}

export interface SaveOpeningInput {
  /** The `seen` of one person's news. */
  readonly accounts: readonly SeenAccount[]
  readonly purpose: Purpose
  /** Without it, the chart is not among the reader's recent ones. Only her own key opens it. */
  readonly patient?: NamedAccounts | undefined
}

/** Notes that the signer has seen a chart. Call it once its news is shown. No height ever falls. */
export async function saveOpening(
  client: Client,
  at: PortalAddress,
  { accounts, purpose, patient }: SaveOpeningInput,
  options: SignedOptions = {},
): Promise<void> {
  if (accounts.length === 0) return
  const box = patient && (await sealName(client, patient, options))
  const seen = accounts.map(({ subject, height }) => ({ subject: toHex(subject), height }))
  const params = { accounts: seen, purpose, ...(box && { box }) }
  await callPortalSigned(client, at, 'opening_save', params, options)
}

/**
 * Gives the heights after which the records of one person's accounts are news. It is empty if the
 * reader has opened none of them for this purpose, since another may have hidden some records.
 */
export function sinceOf(
  openings: readonly Opening[],
  accounts: readonly { readonly subject: Uint8Array }[],
  purpose: Purpose,
): SeenAccount[] {
  const subjects = accounts.map(({ subject }) => subject)
  const ids = new Set(subjects.map((subject) => toHex(subject)))
  const own = openings.filter((each) => each.purpose === purpose && ids.has(toHex(each.subject)))
  return withInherited(own, subjects)
}
