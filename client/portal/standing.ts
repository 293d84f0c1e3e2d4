/** Proves what kind of account something is, and the role that its institution certifies now. */
import { roleKey, roleRow } from '../../primitives/rows/audit-rows.ts'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { accountRow, type Account } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import { isStaffOf } from '../../primitives/staff-directory/staff-directory.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { provenValues } from '../proven-rows.ts'

export interface Standing extends Account {
  readonly role: Role | undefined
}

/** Undefined if the account does not exist. */
export function provenStanding(
  client: Client,
  id: Uint8Array,
  options: SignedOptions = {},
): Promise<Standing | undefined> {
  return standingFrom(client, id, (keys) => provenValues(client, keys, options))
}

/** As `provenStanding`, from the rows that `read` gives. */
export async function standingFrom(
  client: Client,
  id: Uint8Array,
  read: (keys: Uint8Array[]) => ReturnType<typeof provenValues>,
): Promise<Standing | undefined> {
  const accountKey = stateKeyOf({ kind: 'account', id })
  const encoded = (await read([accountKey]))(accountKey)
  if (encoded === undefined) return undefined
  const account = decode(accountRow, encoded)
  if (!isStaffOf(account.member, account)) return { ...account, role: undefined }
  const key = roleKey(id, account.member)
  const issuer = genesisAccountId(client.chain.id, account.member)
  const issuerKey = stateKeyOf({ kind: 'account', id: issuer })
  const valueOf = await read([key, issuerKey])
  // A member's own account is suspended when it is removed, and its certificates end with it.
  const row = decode(accountRow, valueOf(issuerKey)!).suspended ? undefined : valueOf(key)
  const certified = row && decode(roleRow, row)
  const value = certified && client.nowMs() < certified.until ? certified.value : undefined
  return { ...account, role: (Object.keys(ROLES) as Role[]).find((role) => ROLES[role] === value) }
}
