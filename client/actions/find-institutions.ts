import { fromHex, toHex } from '../../primitives/bytes.ts'
import { accountRow } from '../../primitives/calls/identity.ts'
import { memberRow } from '../../primitives/calls/membership.ts'
import { decode, type Schema } from '../../primitives/codec.ts'
import type { StateSubject } from '../../primitives/state-key.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { getStateProof } from './get-state-proof.ts'

/** Proofs asked for at once. One by one, since several in one answer are for institutions; few people ask for the records of one. */
const AT_ONCE = 4

/**
 * Names of the institutions that enrolled these accounts, by account in hex, as the ledger proves them: what somebody who asks for access says of himself proves nothing. Accounts that do not stand at the
 * newest final height are left out. Throws as `getStateProof` does.
 */
export async function findInstitutions(client: Client, accounts: readonly Uint8Array[], options: SignedOptions = {}): Promise<ReadonlyMap<string, string>> {
  const rows = await provenRows(client, new Set(accounts.map(toHex)), (id) => ({ kind: 'account', id: fromHex(id) }), accountRow, options)
  const members = await provenRows(client, new Set([...rows.values()].map(({ member }) => member)), (id) => ({ kind: 'member', id }), memberRow, options)
  return new Map([...rows].map(([account, { member }]) => [account, members.get(member)?.name ?? `member ${member}`]))
}

async function provenRows<I, T>(client: Client, ids: ReadonlySet<I>, subject: (id: I) => StateSubject, row: Schema<T>, options: SignedOptions): Promise<ReadonlyMap<I, T>> {
  const rows = new Map<I, T>()
  await forEachBounded([...ids], AT_ONCE, async (id) => {
    const { value } = await getStateProof(client, subject(id), options)
    if (value !== undefined) rows.set(id, decode(row, value))
  })
  return rows
}
