/** The tag key with which an institution's own chart begins. */
import type { Account } from '../../client/account.ts'
import { invariant } from '../../primitives/assert.ts'
import { hash } from '../../primitives/hash.ts'

/**
 * It is derived from the operator's seal key, so the first import need not wait for its backup. The
 * custodian keeps it and backs it up soon after, because the operator key may be rotated.
 */
export function firstInstitutionTagKey({ id, sealKeys }: Account): Uint8Array {
  invariant(sealKeys !== undefined, "the account has the institution's seal key")
  return hash('directory-key', id, sealKeys.secretKey)
}

/** The tag key of the institution's own chart, or the one that it would get now. */
export async function institutionTagKeyOf(
  keys: { tagKey(subject: Uint8Array): Promise<Uint8Array | undefined> },
  institution: Account,
): Promise<Uint8Array> {
  return (await keys.tagKey(institution.id)) ?? firstInstitutionTagKey(institution)
}
