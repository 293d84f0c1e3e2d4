/** Lets an administrator list the institution's staff, and certify or withdraw their attributes. */
import { Type, type Static } from 'typebox'
import { certifyAttribute, decertifyAttribute } from '../../../client/actions/identity.ts'
import { STAFF_ATTRIBUTES, type StaffMember } from '../../../client/portal/staff.ts'
import { provenMembers } from '../../../client/proven-rows.ts'
import { fetchDirectory } from '../../../client/staff/fetch-directory.ts'
import { provenPeople, withLinked } from '../../../client/staff/people.ts'
import { lendersTo } from '../../../contracts/identity/persons.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { hasProtocol } from '../../../institution/charts/chart-room.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { attributeValues } from '../../../primitives/calls/attributes.ts'
import { AUTHORITY_PROTOCOL, REPLACEMENT_PROTOCOL } from '../../../primitives/protocol.ts'
import { isStaffOf } from '../../../primitives/staff-directory/staff-directory.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { methodsFor } from '../../core/staff-methods.ts'
import { requireColleague } from './staff-people.ts'
import { readCertified, StaffRenewals } from './staff-renewals.ts'

const CERTIFIED_MS_MAX = 3650 * DAY_MS
const MATCHES_MAX = 100

const listParams = Type.Object(
  { search: Type.Optional(Type.String({ maxLength: 200 })), account: Type.Optional(hex32) },
  CLOSED,
)

const certifyParams = Type.Object(
  {
    account: hex32,
    attribute: Type.Enum([...STAFF_ATTRIBUTES]),
    certified: Type.Union([
      Type.Null(),
      Type.Object({ value: Type.String({ maxLength: 64 }), untilMs: Type.Integer() }, CLOSED),
    ]),
  },
  CLOSED,
)

/** For each linked account, the accounts whose consents hold for it now. All are in hex. */
async function readLenders(
  { institution: { client } }: GatewayContext,
  linked: readonly string[],
): Promise<Map<string, string[]>> {
  if (linked.length === 0) return new Map()
  const protocol = (await hasProtocol(client, REPLACEMENT_PROTOCOL))
    ? REPLACEMENT_PROTOCOL
    : AUTHORITY_PROTOCOL
  const entries = await remoteState(client, 'linearizable').readEach(
    linked,
    (reader, id) => [id, lendersTo({ reader, protocol }, fromHex(id)).map(toHex)] as const,
  )
  return new Map(entries)
}

/** Lists the matching staff, and the other accounts of the same people. */
async function listStaff(
  context: GatewayContext,
  { search, account: onlyAccount }: Static<typeof listParams>,
): Promise<{ staff: StaffMember[]; total: number }> {
  const { client, member } = context.institution
  const renewals = context.service(StaffRenewals)
  const { operatorKey } = (await provenMembers(client, [member], {})).get(member)!
  const { directory } = await fetchDirectory(client, { member, operatorKey }, {})
  const searchText = search?.trim().toLowerCase() ?? ''
  const matches = (directory?.staff ?? [])
    .filter(({ name }) => name.toLowerCase().includes(searchText))
    .filter(({ account }) => onlyAccount === undefined || toHex(account) === onlyAccount)
    .sort((a, b) => a.name.localeCompare(b.name))
  // An empty search puts those first whose certifications need a renewal.
  const renewalUrgency = (account: Uint8Array): number => (renewals.due.has(toHex(account)) ? 1 : 0)
  if (search === '') matches.sort((a, b) => renewalUrgency(b.account) - renewalUrgency(a.account))
  // A search is cut short, because each entry costs five state proofs.
  const entries = search === undefined ? matches : matches.slice(0, MATCHES_MAX)
  const shownAccounts = entries.map(({ account }) => account)
  const accountsOf = await provenPeople(client, shownAccounts)
  const entryById = new Map(directory?.staff.map((entry) => [toHex(entry.account), entry]))
  const shownAndLinked = new Set(
    [...shownAccounts, ...withLinked(accountsOf, shownAccounts)].map(toHex),
  )
  const ids = [...shownAndLinked].filter((id) => entryById.has(id))
  const certifiedOf = await readCertified(context.institution, ids.map(fromHex))
  const lenders = await readLenders(
    context,
    ids.filter((id) => accountsOf(fromHex(id)).length > 1),
  )
  const staff = ids.flatMap((id): StaffMember[] => {
    const { account, name, left } = entryById.get(id)!
    const personAccounts = accountsOf(account)
    const ownRow = personAccounts.find((each) => equalBytes(each.account, account))
    if (ownRow === undefined || !isStaffOf(member, ownRow)) return []
    const linked = personAccounts.map((each) => each.account)
    const { kind, suspended, signIn } = ownRow
    const accounts = linked.map(toHex)
    const usesConsentsOf = lenders.get(id) ?? []
    const links = { signIn, accounts, usesConsentsOf }
    const certified = certifiedOf(account)
    const renewByMs = renewals.renewByMs(id, certified)
    const entry = { account: id, name, kind, left, suspended, ...links, ...certified }
    return [renewByMs === undefined ? entry : { ...entry, renewByMs }]
  })
  // The total counts all matches, and the linked accounts that were listed beside the shown ones.
  return { staff, total: matches.length + ids.length - shownAccounts.length }
}

export function serveStaff(api: PortalApi, context: GatewayContext): void {
  const { client } = context.institution
  const define = methodsFor(['administrator'], api)

  define('listStaff', listParams, (params) => listStaff(context, params))

  define('certifyStaff', certifyParams, async ({ account: id, attribute, certified }, signer) => {
    addToLog(signer, { staff: id, attribute, isWithdrawn: certified === null })
    const personAccounts = await requireColleague(context, signer, id)
    // A licence is the person's, whereas each account has a role of its own.
    const ids =
      attribute === 'licence' ? personAccounts.map(({ account }) => account) : [fromHex(id)]
    if (certified === null) {
      const certifiedOf = await readCertified(context.institution, ids)
      const certifiedIds = ids.filter((account) => attribute in certifiedOf(account))
      await Promise.all(
        certifiedIds.map((account) => decertifyAttribute(client, { account, attribute })),
      )
      return {}
    }
    const allowedValues = Object.keys(attributeValues(attribute)!)
    if (!allowedValues.includes(certified.value))
      throw badRequest(`the ${attribute} must be one of ${allowedValues.join(', ')}`)
    const leftMs = certified.untilMs - client.nowMs()
    if (leftMs <= 0 || leftMs > CERTIFIED_MS_MAX)
      throw badRequest('the end date must be in the next ten years')
    await Promise.all(
      ids.map((account) => certifyAttribute(client, { account, attribute, ...certified })),
    )
    return {}
  })
}
