/** Lets an administrator link the accounts of one member of staff, and record that a person has left. */
import { Type } from 'typebox'
import { recordDeparture } from '../../../client/actions/staff/staff-departure.ts'
import { getLinkedAccounts, markOnlyAccount } from '../../../client/actions/staff/staff-links.ts'
import type { PersonAccount } from '../../../client/actions/staff/staff-links.ts'
import { resultOf } from '../../../client/failed-call.ts'
import { sendLinkCall } from '../../../client/staff/link-calls.ts'
import { IDENTITY_CODES, LINK_CODES } from '../../../contracts/identity/codes.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { isStaffOf } from '../../../primitives/staff-directory/staff-directory.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, forbidden, Refusal } from '../../core/refusal.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED, hex, hex32 } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import { methodsFor } from '../../core/staff-methods.ts'

const approval = Type.Optional(hex(64))
const oneAccountParams = Type.Object({ account: hex32 }, CLOSED)
const linkParams = Type.Object({ account: hex32, other: hex32, approval }, CLOSED)
const unlinkParams = Type.Object({ account: hex32, approval }, CLOSED)
const CONTRACT_MESSAGES: Readonly<Record<string, string>> = { ...IDENTITY_CODES, ...LINK_CODES }

/** Requires that `id` is a colleague's account and not the signer's. Returns all her accounts. */
export async function requireColleague(
  { institution: { client, member } }: GatewayContext,
  signer: Signer,
  id: string,
): Promise<readonly PersonAccount[]> {
  const person = await getLinkedAccounts(client, fromHex(id))
  if (!isStaffOf(member, person[0]))
    throw forbidden("this is not an account of this institution's staff")
  if (person.some(({ account }) => equalBytes(account, signer.account)))
    throw forbidden('another administrator must change your own accounts')
  return person
}

function rethrowAsRefusal(error: unknown): never {
  // A node refuses a wrong signature before the contract sees it.
  const code = errorCode(error) === 'TX_PROOF_INVALID' ? 'LINK_APPROVAL_INVALID' : resultOf(error)
  if (code !== undefined && code in CONTRACT_MESSAGES)
    throw new Refusal(409, code, CONTRACT_MESSAGES[code]!)
  if (errorCode(error) === 'UPGRADE_VOTE_MISSING')
    throw new Refusal(409, 'UPGRADE_VOTE_MISSING', (error as Error).message)
  throw error
}

const bytesOrNull = (text: string | undefined): Uint8Array | null =>
  text === undefined ? null : fromHex(text)

export function serveStaffPeople(api: PortalApi, context: GatewayContext): void {
  const { client } = context.institution
  const define = methodsFor(['administrator'], api)

  define('linkStaff', linkParams, async (params, signer) => {
    const { account, other } = params
    addToLog(signer, { staff: account, other })
    await Promise.all([account, other].map((id) => requireColleague(context, signer, id)))
    const ids = { account: fromHex(account), other: fromHex(other) }
    await sendLinkCall(client, 'link', { ...ids, approval: bytesOrNull(params.approval) }).catch(
      rethrowAsRefusal,
    )
    return {}
  })

  define('unlinkStaff', unlinkParams, async (params, signer) => {
    addToLog(signer, { staff: params.account })
    await requireColleague(context, signer, params.account)
    const args = { account: fromHex(params.account), approval: bytesOrNull(params.approval) }
    await sendLinkCall(client, 'unlink', args).catch(rethrowAsRefusal)
    return {}
  })

  // Records that a sign-in, the account that the gateway made for a token, is its holder's only
  // one.
  define('markOnlyStaffAccount', oneAccountParams, async ({ account }, signer) => {
    addToLog(signer, { staff: account })
    const person = await requireColleague(context, signer, account)
    if (person.length > 1 || person[0]!.signIn === 'none')
      throw badRequest('the account must be a sign-in that is linked to no other account')
    await markOnlyAccount(client, { account: fromHex(account) }).catch(rethrowAsRefusal)
    return {}
  })

  define('recordStaffDeparture', oneAccountParams, async ({ account }, signer) => {
    addToLog(signer, { staff: account })
    await requireColleague(context, signer, account)
    const { accounts } = await recordDeparture(client, { account: fromHex(account) })
    return { accounts: accounts.map(toHex) }
  })
}
