/** Ends all that an institution gave to a member of staff who has left (docs/staff/people.md). */
import {
  attributeKey,
  auditorsKey,
  auditorsRow,
  roleRow,
} from '../../../primitives/rows/audit-rows.ts'
import { concatBytes, equalBytes, toHex } from '../../../primitives/bytes.ts'
import { ATTRIBUTES, LICENCES } from '../../../primitives/calls/attributes.ts'
import { array, decode, fixedBytes, struct, u64 } from '../../../primitives/codec.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { isStaffOf } from '../../../primitives/staff-directory/staff-directory.ts'
import type { Client } from '../../create-client.ts'
import { resultOf } from '../../failed-call.ts'
import { provenAccounts, provenValues } from '../../proven-rows.ts'
import { setAuditors } from '../audit/auditors.ts'
import { decertifyAttribute } from '../identity.ts'
import { publishDirectory } from './publish-directory.ts'
import { getLinkedAccounts } from './staff-links.ts'
import { sendAndWait } from '../wait-for-receipt.ts'

export interface Departure {
  /** The account that was named, and those linked to it. All are suspended. */
  readonly accounts: readonly Uint8Array[]
}

/** The table `groups` of the `identity` contract. */
const groupsKey = (account: Uint8Array): Uint8Array => concatBytes(Uint8Array.of(2, 6), account)
const groupsRow = array(struct({ group: fixedBytes(16), until: u64 }), { max: 32 })

/**
 * Suspends every account of the person, which ends their tokens, sessions and invitations. Then
 * withdraws their attributes and groups, takes them off the list of auditors, and marks them in the
 * staff directory. The client signs as the institution. If it fails, run it again.
 * Throws `DIRECTORY_NOT_STAFF`.
 *
 * @example
 * const { accounts } = await recordDeparture(institution, { account })
 */
export async function recordDeparture(
  client: Client,
  { account }: { readonly account: Uint8Array },
): Promise<Departure> {
  const person = await getLinkedAccounts(client, account)
  const { id } = client.signer()
  const member = (await provenAccounts(client, [id], {})).get(toHex(id))?.member
  if (member === undefined || !isStaffOf(member, person[0])) {
    const message = "this is not an account of this institution's staff"
    const details = { account: toHex(account) }
    throw new SteleError({ code: 'DIRECTORY_NOT_STAFF', message, details })
  }
  const accounts = person.map((each) => each.account)
  // First, so that an interruption leaves no access, and a gateway certifies nothing meanwhile.
  await Promise.all(
    accounts.map((each) =>
      sendAndWait(client, { contract: 'identity', call: 'suspend', args: { account: each } }),
    ),
  )
  await Promise.all(accounts.map((each) => withdrawAll(client, member, each)))
  await leaveAuditors(client, member, accounts)
  for (const each of accounts) {
    await publishDirectory(client, { remove: [each] }).catch((error: unknown) => {
      if (errorCode(error) !== 'DIRECTORY_NOT_LISTED') throw error
    })
  }
  return { accounts }
}

async function withdrawAll(client: Client, member: number, account: Uint8Array): Promise<void> {
  const keys = ATTRIBUTES.map((name) => attributeKey(account, name, member))
  const valueAt = await provenValues(client, [...keys, groupsKey(account)], {})
  const held = ATTRIBUTES.filter((name, at) => {
    const row = valueAt(keys[at]!)
    // A lapsed licence stays on record, because a policy may allow a missing one.
    return row && !(name === 'licence' && decode(roleRow, row).value === LICENCES.lapsed)
  })
  const groups = valueAt(groupsKey(account))
  await Promise.all([
    ...held.map((attribute) =>
      decertifyAttribute(client, { account, attribute }).catch((error: unknown) => {
        if (resultOf(error) !== 'ATTRIBUTE_NOT_FOUND') throw error
      }),
    ),
    ...(groups === undefined ? [] : decode(groupsRow, groups)).map(({ group }) => {
      const args = { account, group, until: 0n }
      return sendAndWait(client, { contract: 'identity', call: 'setGroup', args })
    }),
  ])
}

export async function leaveAuditors(
  client: Client,
  member: number,
  accounts: readonly Uint8Array[],
): Promise<void> {
  const key = auditorsKey(member)
  const row = (await provenValues(client, [key], {}))(key)
  const listed = row === undefined ? [] : decode(auditorsRow, row)
  const staying = listed.filter((id) => !accounts.some((each) => equalBytes(each, id)))
  if (staying.length < listed.length) await setAuditors(client, staying)
}
