/** The methods with which staff invite people, and people join. */
import { Type } from 'typebox'
import { getDirectories } from '../../../client/actions/get-directories.ts'
import { isDate } from '../../../client/charts/filter.ts'
import { redemptionBytes } from '../../../client/portal/invitations.ts'
import type { Invitation, Invitee, NewInvitation } from '../../../client/portal/invitations.ts'
import { portalLink } from '../../../client/portal/links.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import type { Role, Specialty } from '../../../primitives/calls/attributes.ts'
import { keyIdToPublicKey, verify } from '../../../primitives/signature.ts'
import { DIRECTORY_LIMITS, displayText } from '../../../primitives/staff-directory.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { actorOf } from '../../core/acting.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, unauthenticated } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED, hex, hex32, nothing } from '../../core/schemas.ts'
import { Invitations, INVITERS } from './invitations-store.ts'
import { colleagueOf } from '../staff/staff-people.ts'
import { requireRole, type Signer } from '../../core/signatures.ts'

const AUTHORS_PAUSE_MS = 5_000
const OPEN = { bodyBytesMax: 1024, perMinute: 120 }

const date = Type.String({ pattern: '^\\d{4}-\\d\\d-\\d\\d$' })
const text = Type.String({ pattern: '\\S', maxLength: 256 })
const secret = { token: Type.String({ maxLength: 64 }), birthDate: Type.Optional(date) }

const patient = Type.Object(
  {
    kind: Type.Literal('patient'),
    name: text,
    birthDate: date,
    identifier: Type.Optional(Type.Object({ system: text, value: text }, CLOSED)),
    account: Type.Optional(hex32),
  },
  CLOSED,
)
const staff = Type.Object(
  {
    kind: Type.Literal('staff'),
    name: text,
    role: Type.Unsafe<Role>(Type.Enum(Object.keys(ROLES))),
    specialty: Type.Optional(Type.Unsafe<Specialty>(Type.Enum(Object.keys(SPECIALTIES)))),
    licensed: Type.Optional(Type.Boolean()),
    sameAs: Type.Optional(hex32),
  },
  CLOSED,
)
const redemption = Type.Object(
  { ...secret, signKey: hex(33), sealKey: hex32, signature: hex(64) },
  CLOSED,
)

export async function serveInvitations(api: PortalApi, context: GatewayContext): Promise<void> {
  const invitations = await Invitations.open(context)
  await invitations.endRestored()
  context.every('checking the authors of invitations', AUTHORS_PAUSE_MS, () =>
    invitations.endOrphaned(),
  )

  async function invite(invitee: Invitee, signer: Signer): Promise<NewInvitation> {
    requireRole(signer, INVITERS[invitee.kind])
    if (invitee.kind === 'staff' && invitee.sameAs !== undefined) {
      const person = await colleagueOf(context, signer, invitee.sameAs)
      const named = person.find(({ account }) => toHex(account) === invitee.sameAs)!
      if (named.signIn === 'none' || named.suspended)
        throw badRequest('sameAs must be a gateway sign-in that is not suspended, under protocol 3')
    }
    const { token, invitation } = await invitations.create(checkedInvitee(invitee), actorOf(signer))
    // The inviter holds a link that claims the account.
    addToLog(signer, { invited: invitation.account ?? invitee.kind })
    const { member } = context.institution
    const link = portalLink(context.config.portal!.url, { kind: 'join', member, token })
    return { ...invitation, link }
  }
  api.signed('invitePatient', patient, invite)
  api.signed('inviteStaff', staff, invite)

  api.signed('listInvitations', nothing, async (_, signer) => {
    requireRole(signer, INVITERS.patient)
    const all = await invitations.list()
    const items = all.filter(({ kind }) => kind === 'patient' || signer.role !== 'clerk')
    return { items: await withAuthorNames(context, items) }
  })

  api.signed('cancelInvitation', Type.Object({ id: hex32 }, CLOSED), async ({ id }, signer) => {
    requireRole(signer, INVITERS.patient)
    await invitations.cancel(id, (kind) => requireRole(signer, INVITERS[kind]))
    return {}
  })

  api.open('previewInvitation', Type.Object(secret, CLOSED), (of) => invitations.preview(of), OPEN)

  api.open(
    'redeemInvitation',
    redemption,
    async (params) => {
      const keys = { signKey: fromHex(params.signKey), sealKey: fromHex(params.sealKey) }
      const publicKey = keyIdToPublicKey(keys.signKey)
      const signed = redemptionBytes(params.token, keys.sealKey)
      if (publicKey === undefined || !verify(publicKey, signed, fromHex(params.signature)))
        throw unauthenticated('the new key has not signed this invitation')
      return { account: await invitations.redeem(params, keys) }
    },
    OPEN,
  )
}

async function withAuthorNames(
  { institution: { client, member } }: GatewayContext,
  items: readonly Invitation[],
): Promise<readonly Invitation[]> {
  const authors = new Set(items.flatMap(({ author }) => author?.account ?? []))
  // A network without a block can prove no directory, and only the institution has invited then.
  const own = toHex(client.signer().id)
  const names = new Map([[own, 'the operator']])
  if ([...authors].some((account) => account !== own)) {
    const accounts = [...authors].map(fromHex)
    const [directory] = await getDirectories(client, { members: [member], accounts })
    for (const { account, name } of directory?.staff ?? []) names.set(toHex(account), name)
  }
  return items.map(({ author, ...item }) => {
    const name = author && names.get(author.account)
    return {
      ...item,
      ...(author && { author: { ...author, ...(name !== undefined && { name }) } }),
    }
  })
}

function checkedInvitee(invitee: Invitee): Invitee {
  const name = invitee.name.trim()
  if (displayText.check(name) !== undefined)
    throw badRequest(
      `name must be one line of at most ${DIRECTORY_LIMITS.charactersMax} characters`,
    )
  if (invitee.kind === 'patient') {
    // It may be tomorrow already where the patient was born.
    const isPast = Date.parse(invitee.birthDate) < Date.now() + DAY_MS
    if (!isDate(invitee.birthDate) || !isPast)
      throw badRequest('birthDate must be a day in the past')
  }
  return { ...invitee, name }
}
