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

const listing = Type.Object(
  { search: Type.Optional(Type.String({ maxLength: 200 })), account: Type.Optional(hex32) },
  CLOSED,
)

const change = Type.Object(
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
  { search, account: only }: Static<typeof listing>,
): Promise<{ staff: StaffMember[]; total: number }> {
  const { client, member } = context.institution
  const renewals = context.service(StaffRenewals)
  const { operatorKey } = (await provenMembers(client, [member], {})).get(member)!
  const { directory } = await fetchDirectory(client, { member, operatorKey }, {})
  const wanted = search?.trim().toLowerCase() ?? ''
  const matches = (directory?.staff ?? [])
    .filter(({ name }) => name.toLowerCase().includes(wanted))
    .filter(({ account }) => only === undefined || toHex(account) === only)
    .sort((a, b) => a.name.localeCompare(b.name))
  // An empty search puts those first whose certifications need a renewal.
  const urgency = (account: Uint8Array): number => (renewals.due.has(toHex(account)) ? 1 : 0)
  if (search === '') matches.sort((a, b) => urgency(b.account) - urgency(a.account))
  // A search is cut short, because each entry costs five state proofs.
  const entries = search === undefined ? matches : matches.slice(0, MATCHES_MAX)
  const shown = entries.map(({ account }) => account)
  const accountsOf = await provenPeople(client, shown)
  const entryById = new Map(directory?.staff.map((entry) => [toHex(entry.account), entry]))
  const shownAndLinked = new Set([...shown, ...withLinked(accountsOf, shown)].map(toHex))
  const ids = [...shownAndLinked].filter((id) => entryById.has(id))
  const certifiedOf = await readCertified(context.institution, ids.map(fromHex))
  const lenders = await readLenders(
    context,
    ids.filter((id) => accountsOf(fromHex(id)).length > 1),
  )
  const staff = ids.flatMap((id): StaffMember[] => {
    const { account, name, left } = entryById.get(id)!
    const person = accountsOf(account)
    const own = person.find((each) => equalBytes(each.account, account))
    if (own === undefined || !isStaffOf(member, own)) return []
    const linked = person.map((each) => each.account)
    const { kind, suspended, signIn } = own
    const accounts = linked.map(toHex)
    const usesConsentsOf = lenders.get(id) ?? []
    const links = { signIn, accounts, usesConsentsOf }
    const certified = certifiedOf(account)
    const renewByMs = renewals.renewByMs(id, certified)
    const entry = { account: id, name, kind, left, suspended, ...links, ...certified }
    return [renewByMs === undefined ? entry : { ...entry, renewByMs }]
  })
  return { staff, total: matches.length + ids.length - shown.length }
}

export function serveStaff(api: PortalApi, context: GatewayContext): void {
  const { client } = context.institution
  const define = methodsFor(['administrator'], api)

  define('listStaff', listing, (params) => listStaff(context, params))

  define('certifyStaff', change, async ({ account: id, attribute, certified }, signer) => {
    addToLog(signer, { staff: id, attribute, isWithdrawn: certified === null })
    const person = await requireColleague(context, signer, id)
    // A licence is the person's, whereas each account has a role of its own.
    const ids = attribute === 'licence' ? person.map(({ account }) => account) : [fromHex(id)]
    if (certified === null) {
      const certifiedOf = await readCertified(context.institution, ids)
      const certifiedIds = ids.filter((account) => attribute in certifiedOf(account))
      await Promise.all(
        certifiedIds.map((account) => decertifyAttribute(client, { account, attribute })),
      )
      return {}
    }
    const words = Object.keys(attributeValues(attribute)!)
    if (!words.includes(certified.value))
      throw badRequest(`the ${attribute} must be one of ${words.join(', ')}`)
    const leftMs = certified.untilMs - client.nowMs()
    if (leftMs <= 0 || leftMs > CERTIFIED_MS_MAX)
      throw badRequest('the end date must be in the next ten years')
    await Promise.all(
      ids.map((account) => certifyAttribute(client, { account, attribute, ...certified })),
    )
    return {}
  })
}
