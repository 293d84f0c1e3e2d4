/** Shuts the account of a member of staff who has lost its keys, so that a new one can replace it. */
import { certifyAttribute } from '../../../client/actions/identity.ts'
import { getDirectories } from '../../../client/actions/index.ts'
import { leaveAuditors } from '../../../client/actions/staff/staff-departure.ts'
import { getLinkedAccounts, linkAccounts } from '../../../client/actions/staff/staff-links.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { hasProtocol } from '../../../institution/charts/chart-room.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { LINKS_MAX, PERSON_KINDS } from '../../../primitives/calls/persons.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest } from '../../core/refusal.ts'
import { addToLog } from '../../core/request-log.ts'
import type { Signer } from '../../core/signatures.ts'
import { requireColleague } from './staff-people.ts'
import { readCertified } from './staff-renewals.ts'

async function hasLeft({ client, member }: Institution, account: Uint8Array): Promise<boolean> {
  const [directory] = await getDirectories(client, { members: [member], accounts: [account] })
  return directory!.staff.some(({ left }) => left)
}

/**
 * Suspends the account, and frees its place among the auditors. It keeps its role and groups, so that
 * a patient's refusal of those follows to the new account. Safe to repeat.
 */
export async function shutLostAccount(
  context: GatewayContext,
  signer: Signer,
  id: string,
): Promise<void> {
  const { client, member } = context.institution
  addToLog(signer, { staff: id })
  const person = await requireColleague(context, signer, id)
  const { account, kind, signIn } = person.find((each) => toHex(each.account) === id)!
  if (signIn !== 'none' || !PERSON_KINDS.includes(kind))
    throw badRequest('only an account whose keys a person holds can be replaced')
  if (await hasLeft(context.institution, account)) throw badRequest('this person has left')
  if (person.some(({ links }) => links.length >= LINKS_MAX))
    throw badRequest(`this person has ${LINKS_MAX + 1} accounts, and cannot have another`)
  if (!(await hasProtocol(client, AUTHORITY_PROTOCOL)))
    throw badRequest('linked accounts need protocol 3; the members must run `stele member upgrade`')
  await sendAndWait(client, { contract: 'identity', call: 'suspend', args: { account } })
  await leaveAuditors(client, member, [account])
}

/** Whether the account still awaits replacement: it is suspended, and its holder has not left. */
export async function needsReplacement(institution: Institution, id: string): Promise<boolean> {
  const person = await getLinkedAccounts(institution.client, fromHex(id))
  const { account, suspended } = person.find((each) => toHex(each.account) === id)!
  return suspended && !(await hasLeft(institution, account))
}

/**
 * Gives the new account the lost one's refusals, and its lapsed licence, because a policy may allow a
 * missing one. Returns the end of a licence that is still active, which a loss must not extend.
 */
export async function carryRestrictions(
  institution: Institution,
  lost: Uint8Array,
  account: Uint8Array,
): Promise<number | undefined> {
  const { client } = institution
  await linkAccounts(client, { account, other: lost })
  const certifiedFor = await readCertified(institution, [lost])
  const { licence } = certifiedFor(lost)
  if (licence === undefined) return undefined
  if (licence.value === 'active' && licence.untilMs > client.nowMs()) return licence.untilMs
  const untilMs = Math.max(licence.untilMs, client.nowMs() + 365 * DAY_MS)
  await certifyAttribute(client, { account, attribute: 'licence', value: 'lapsed', untilMs })
  return undefined
}
