/** Checks that the person behind an invitation or a running import may still act. */
import { provenStanding } from '../../client/portal/standing.ts'
import { catchUp } from '../../client/proven-rows.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { GatewayContext } from './context.ts'
import { hasRole, type Signer } from './signatures.ts'

/**
 * An account, and the key with which it signed, in hex. Work that a key began ends when that key is
 * removed, since it may have been stolen.
 */
export interface Actor {
  readonly account: string
  readonly key: string
}

export const actorOf = ({ account, key }: Signer): Actor => ({
  account: toHex(account),
  key: toHex(key),
})

/**
 * Whether the account is active, and still has its key and one of the roles. Throws in an outage.
 */
export async function mayStillAct(
  { institution: { client, member }, signal }: GatewayContext,
  { account, key }: Actor,
  roles: readonly Role[],
): Promise<boolean> {
  const { id, signer } = client.signer()
  // The operator's key always may: a new network can prove nothing yet, and the gateway itself acts
  // with this key.
  if (account === toHex(id) && key === toHex(ed25519KeyId(signer.publicKey))) return true
  await catchUp(client, { signal })
  const found = await provenStanding(client, fromHex(account), { signal })
  if (found === undefined || found.suspended) return false
  const hasKey = found.signKeys.some((each) => toHex(each.key) === key)
  return hasKey && hasRole({ ...found, isOwn: found.member === member }, roles)
}
