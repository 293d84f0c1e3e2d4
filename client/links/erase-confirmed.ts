/** A patient's erasure of records, together with the linked ones that she has seen and confirmed. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import type { Account } from '../account.ts'
import { eraseRecords, type Erased } from '../actions/on-demand.ts'
import type { Client } from '../create-client.ts'
import { previewErasure, type LinkedRecord } from './preview-erasure.ts'

/**
 * The client signs as the account of `records`, and the result has that account's erasures. The
 * records go first, so that the custodian destroys the rest if this is interrupted.
 */
export async function eraseConfirmed(
  client: Client,
  records: readonly Uint8Array[],
  confirmed: readonly LinkedRecord[],
  accounts: readonly Account[],
): Promise<Erased> {
  if (confirmed.length === 0) return eraseRecords(client, records)
  // While she was reading the list, a new record may have come that needs one of the files or drugs.
  const { erased } = await previewErasure(client, records, { accounts })
  const seen = new Set(confirmed.map(({ record }) => toHex(record)))
  const linkedIn = ({ id }: Account): Uint8Array[] =>
    erased
      .filter(({ subject, record }) => equalBytes(subject, id) && seen.has(toHex(record)))
      .map(({ record }) => record)
  const own = client.signer()
  const parts = await eraseInParts(client, own, [...records, ...linkedIn(own)])
  for (const other of accounts.filter(({ id }) => !equalBytes(id, own.id)))
    await eraseInParts(client, other, linkedIn(other))
  return {
    isNew: parts.some(({ isNew }) => isNew),
    erasures: parts.flatMap((each) => each.erasures),
  }
}

async function eraseInParts(
  client: Client,
  account: Account,
  records: readonly Uint8Array[],
): Promise<Erased[]> {
  const size = CHART_LIMITS.recordsPerCallMax
  const parts: Erased[] = []
  for (let at = 0; at < records.length; at += size)
    parts.push(await eraseRecords(client, records.slice(at, at + size), { account }))
  return parts
}
