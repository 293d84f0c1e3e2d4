/** The methods with which staff invite people, and people join. */
import { Type } from 'typebox'
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { isDate } from '../../../client/charts/filter.ts'
import { redemptionBytes } from '../../../client/portal/invitations.ts'
import type { Invitation, Invitee, NewInvitation } from '../../../client/portal/invitations.ts'
import { portalLink } from '../../../client/portal/links.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { keyIdToPublicKey, verify } from '../../../primitives/signature.ts'
import {
  DIRECTORY_LIMITS,
  displayText,
} from '../../../primitives/staff-directory/staff-directory.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { HandoverFreeze } from '../../core/handover-freeze.ts'
import { badRequest, unauthenticated } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { addToLog } from '../../core/request-log.ts'
import { CLOSED, hex, hex32, nothing, dateField, textField } from '../../core/schemas.ts'
import { Invitations } from './invitations-store.ts'
import { requireRole, type Signer } from '../../core/signatures.ts'
import { RECORDS_OFFICE } from '../../core/staff-methods.ts'
import { INVITATION_KINDS } from './invitation-kinds.ts'

const AUTHORS_PAUSE_MS = 5_000
const UNSIGNED_LIMITS = { bodyBytesMax: 1024, perMinute: 120 }

const secretFields = { token: Type.String({ maxLength: 64 }), birthDate: Type.Optional(dateField) }
const personSchema = Type.Object({ name: textField, birthDate: dateField }, CLOSED)
const redeemParams = Type.Object(
  {
    ...secretFields,
    signKey: hex(33),
    sealKey: hex32,
    signature: hex(64),
    representative: Type.Optional(personSchema),
  },
  CLOSED,
)

export async function serveInvitations(api: PortalApi, context: GatewayContext): Promise<void> {
  const invitations = await Invitations.open(context)
  await invitations.endRestored()
  context.every('checking the authors of invitations', AUTHORS_PAUSE_MS, () =>
    invitations.endOrphaned(),
  )

  async function invite(invitee: Invitee, signer: Signer): Promise<NewInvitation> {
    requireRole(signer, INVITATION_KINDS[invitee.kind].inviters)
    const { token, invitation } = await invitations.create(validateInvitee(invitee), signer)
    // The log names an invited patient, because her inviter holds a link that can claim the
    // account.
    addToLog(signer, { invited: invitee.kind === 'patient' ? invitation.account! : invitee.kind })
    const { member } = context.institution
    const link = portalLink(context.config.portal!.url, { kind: 'join', member, token })
    return { ...invitation, link }
  }
  for (const { method, schema } of Object.values(INVITATION_KINDS))
    api.signed(method, schema, (invitee, signer) => invite(invitee as Invitee, signer))

  api.signed('listInvitations', nothing, async (_, signer) => {
    requireRole(signer, RECORDS_OFFICE)
    const all = await invitations.list()
    // A clerk does not see the invitations of staff.
    const items = all.filter(({ kind }) => kind !== 'staff' || signer.role !== 'clerk')
    return { items: await withAuthorNames(context, items) }
  })

  api.signed('cancelInvitation', Type.Object({ id: hex32 }, CLOSED), async ({ id }, signer) => {
    requireRole(signer, RECORDS_OFFICE)
    await invitations.cancel(id, (kind) => requireRole(signer, INVITATION_KINDS[kind].inviters))
    return {}
  })

  api.open(
    'previewInvitation',
    Type.Object(secretFields, CLOSED),
    (params) => invitations.preview(params),
    UNSIGNED_LIMITS,
  )

  api.open(
    'redeemInvitation',
    redeemParams,
    async (params) => {
      const keys = { signKey: fromHex(params.signKey), sealKey: fromHex(params.sealKey) }
      const publicKey = keyIdToPublicKey(keys.signKey)
      const signed = redemptionBytes(params.token, keys.sealKey)
      if (publicKey === undefined || !verify(publicKey, signed, fromHex(params.signature)))
        throw unauthenticated('the new key has not signed this invitation')
      const representative = params.representative && validatePerson(params.representative)
      const validated = representative === undefined ? params : { ...params, representative }
      // A person who joined now could store no recovery copy.
      const redeem = () => invitations.redeem(validated, keys)
      return { account: await context.service(HandoverFreeze).guard(redeem) }
    },
    UNSIGNED_LIMITS,
  )
}

async function withAuthorNames(
  { institution: { client, member } }: GatewayContext,
  items: readonly Invitation[],
): Promise<readonly Invitation[]> {
  const authors = new Set(items.flatMap(({ author }) => author?.account ?? []))
  // A network without a block can prove no directory. Only the institution has invited then, so we
  // read the directory only if there is another author.
  const operatorAccount = toHex(client.signer().id)
  const names = new Map([[operatorAccount, 'the operator']])
  if ([...authors].some((account) => account !== operatorAccount)) {
    const accounts = [...authors].map(fromHex)
    const [directory] = await getDirectories(client, { members: [member], accounts })
    for (const { account, name } of directory?.staff ?? []) names.set(toHex(account), name)
  }
  return items.map(({ author, ...item }) => {
    if (author === undefined) return item
    const name = names.get(author.account)
    return { ...item, author: name === undefined ? author : { ...author, name } }
  })
}

function validateInvitee(invitee: Invitee): Invitee {
  if (invitee.kind !== 'representative') return validatePerson(invitee)
  return { ...validatePerson(invitee), patient: validatePerson(invitee.patient) }
}

/** Returns the person with her name trimmed. Throws for an invalid name or birth date. */
function validatePerson<P extends { name: string; birthDate?: string }>(invitee: P): P {
  const name = invitee.name.trim()
  if (displayText.check(name) !== undefined)
    throw badRequest(
      `name must be one line of at most ${DIRECTORY_LIMITS.charactersMax} characters`,
    )
  if (invitee.birthDate !== undefined) {
    // It may be tomorrow already where the patient was born, so one more day is allowed.
    const isPast = Date.parse(invitee.birthDate) < Date.now() + DAY_MS
    if (!isDate(invitee.birthDate) || !isPast)
      throw badRequest('birthDate must be a day in the past')
  }
  return { ...invitee, name }
}
