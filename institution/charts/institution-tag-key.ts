/** Recognizes an institution's own chart, and gives the tag key with which it begins. */
import type { Account } from '../../client/account.ts'
import type { Client } from '../../client/create-client.ts'
import { invariant } from '../../primitives/assert.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import { hash } from '../../primitives/hash.ts'

/**
 * Derives the first tag key from the operator's seal key, so the first import need not wait for its
 * backup. The custodian keeps it and backs it up soon after, because the operator key may be
 * rotated.
 */
export function firstInstitutionTagKey({ id, sealKeys }: Account): Uint8Array {
  invariant(sealKeys !== undefined, "the account has the institution's seal key")
  return hash('directory-key', id, sealKeys.secretKey)
}

/** The tag key of the institution's own chart, or the one that it would get now. */
export async function readInstitutionTagKey(
  keys: { tagKey(subject: Uint8Array): Promise<Uint8Array | undefined> },
  institution: Account,
): Promise<Uint8Array> {
  return (await keys.tagKey(institution.id)) ?? firstInstitutionTagKey(institution)
}

/** Whether this is the own chart of a present or former member, and so no patient's. */
export function isInstitutionChart({ chain }: Client, subject: Uint8Array): boolean {
  const members = new Set(
    chain.periods.flatMap(({ set }) => set.voters.map(({ member }) => member)),
  )
  return [...members].some((member) => equalBytes(subject, genesisAccountId(chain.id, member)))
}
