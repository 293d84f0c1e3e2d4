/** The keys by which held and queued messages keep their order: a patient's numbers and accounts. */
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { GatewayContext } from '../core/context.ts'
import type { NamedPatients } from '../core/feed-order.ts'
import { enrolmentLocks } from '../core/locks.ts'

export const LOOKUPS_AT_ONCE = 16

/** Hashes each of a patient's record numbers into a key. */
export const numberKeys = (identity: PatientIdentity): string[] =>
  enrolmentLocks(identity).map((key) => toHex(sha256(Buffer.from(key))).slice(0, 32))

/** Finds the accounts that have these numbers. `merged` also has the accounts merged with them. */
export async function findOwners(
  { institution: { client, custodian } }: GatewayContext,
  identity: PatientIdentity,
): Promise<{ owners: string[]; merged: string[] }> {
  const owners = await custodian.findAccounts(identity)
  const groups = await Promise.all(owners.map((each) => mergedAccounts(client, each)))
  return {
    owners: owners.map(toHex),
    merged: groups.flatMap(({ accounts }) => accounts.map(toHex)),
  }
}

/** Finds the keys under which messages of these patients may be queued. It asks no node. */
export async function findKeys(
  { institution: { custodian } }: GatewayContext,
  { identities = [], accounts = [] }: NamedPatients,
): Promise<string[]> {
  const keys = identities.flatMap(numberKeys)
  const owners = new Set(accounts)
  await forEachBounded(identities, LOOKUPS_AT_ONCE, async (identity) => {
    for (const owner of await custodian.findAccounts(identity)) owners.add(toHex(owner))
  })
  // Messages that were queued before their patient had an account are known only by her numbers.
  await forEachBounded([...owners].map(fromHex), LOOKUPS_AT_ONCE, async (account) => {
    if (await custodian.tagKey(account)) keys.push(...numberKeys(await custodian.identity(account)))
  })
  return [...keys, ...owners]
}
