/** The methods by which a patient, the people who help her, and her clinicians learn each other's names. */
import { Type } from 'typebox'
import type { FamilyNames } from '../../../client/portal/family/names.ts'
import { isDate } from '../../../client/charts/filter.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import {
  DIRECTORY_LIMITS,
  displayText,
} from '../../../primitives/staff-directory/staff-directory.ts'
import { patientNote, signNote, type PatientNote } from '../../../privacy/patient-note.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { HandoverFreeze } from '../../core/handover-freeze.ts'
import { badRequest, forbidden } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import { requireSteward } from '../../core/staff-methods.ts'
import { findHandoverStaff } from '../approvals/handover-staff.ts'
import { findRelationToPatient, requireOwnChart } from './callers.ts'
import { HelperNames } from './names.ts'
import { directives } from '../../../contracts/consent/directives.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { HelperInvitations, serveHelperInvitations } from './invitations.ts'

const aboutPatient = Type.Object({ subject: hex32 }, CLOSED)
const nameHelperParams = Type.Object(
  { account: hex32, name: Type.String({ maxLength: 256 }) },
  CLOSED,
)
const nameSelfParams = Type.Object(
  {
    name: Type.String({ maxLength: 256 }),
    birthDate: Type.Optional(Type.String({ maxLength: 10 })),
  },
  CLOSED,
)
const sealedNote = Type.Object(
  { note: Type.String({ pattern: '^(?:[0-9a-f]{2})+$', maxLength: 65_536 }) },
  CLOSED,
)

export function serveFamily(api: PortalApi, context: GatewayContext): void {
  const names = context.service(HelperNames)
  const freeze = context.service(HandoverFreeze)
  context.keepSwept(names.store())
  serveHelperInvitations(api, context)

  api.signed('family_names', aboutPatient, ({ subject }, signer) =>
    listNames(context, signer, subject),
  )

  api.signed('family_nameHelper', nameHelperParams, async ({ account, name }, signer) => {
    const patient = await requireOwnChart(context, signer)
    await freeze.guard(() => names.set(patient, account, requireName(name)))
    return {}
  })

  // A helper without a chart says who he is, so that staff can find and lock his account.
  api.signed('family_nameSelf', nameSelfParams, async (given, { account, kind, isOwn }) => {
    const holder = { ...given, name: requireName(given.name) }
    if (holder.birthDate !== undefined && !isDate(holder.birthDate))
      throw badRequest('birthDate must be a date')
    const isActing =
      isOwn &&
      kind === 'patient' &&
      (await context.institution.custodian.tagKey(account)) === undefined
    const invitations = context.service(HelperInvitations)
    if (isActing) await freeze.guard(() => invitations.nameHolder(toHex(account), holder))
    return {}
  })

  api.signed('family_sendNote', sealedNote, ({ note }, signer) =>
    countersign(context, signer, readNote(note)),
  )
}

function requireName(typed: string): string {
  const name = typed.trim()
  if (name === '' || displayText.check(name) !== undefined)
    throw badRequest(`name must be one line of 1 to ${DIRECTORY_LIMITS.charactersMax} characters`)
  return name
}

/** Returns the names of the patient and her helpers, as far as the signer may know them. */
async function listNames(
  context: GatewayContext,
  signer: Signer,
  subject: string,
): Promise<FamilyNames> {
  const relation = await findRelationToPatient(context, signer, subject)
  if (relation === 'none') await requireSteward(context, signer)
  if ((await closedAmong(context, [subject])).size > 0) return { helpers: {} }
  // A contact, or a representative whom one of her refusals names, learns nothing of her helpers.
  const isLimited = relation === 'contact' || relation === 'restricted'
  const helpers = isLimited ? {} : await context.service(HelperNames).of(subject)
  const handedOverBy = isLimited ? [] : await findHandoverStaff(context, subject)
  const helperDetails = { helpers, ...(handedOverBy.length > 0 && { handedOverBy }) }
  // Her own screens need only the helpers, and so keep working while the custodian is down.
  if (relation === 'patient') return helperDetails
  const { names, birthDates } = await readShownIdentity(
    context.institution.custodian,
    fromHex(subject),
  )
  const [name] = names
  const [birthDate] = birthDates
  if (name === undefined) return helperDetails
  return { ...helperDetails, patient: { name, ...(birthDate !== undefined && { birthDate }) } }
}

function readNote(hex: string): PatientNote {
  try {
    return decode(patientNote, fromHex(hex))
  } catch (error) {
    throw badRequest(`note cannot be read (${errorCode(error)})`)
  }
}

/**
 * Signs and sends the note that a representative has sealed for the grantee of his consent. The
 * grantee may not see who represents the patient, but can verify her institution's key.
 */
async function countersign(
  context: GatewayContext,
  signer: Signer,
  { body }: PatientNote,
): Promise<object> {
  const { client } = context.institution
  const relation = await findRelationToPatient(context, signer, toHex(body.account))
  if (relation !== 'representative' && relation !== 'restricted')
    throw forbidden("only a representative of this institution's patient may do that")
  const directive = await remoteState(client, 'linearizable', { signal: context.signal }).read(
    (reader) => reader.get(directives, body.consent),
  )
  if (directive === undefined || toHex(directive.author) !== toHex(signer.account))
    throw forbidden('the note must be for a consent that the caller wrote')
  const note = signNote(client.chain.id, body, client.signer().signer)
  return client.callSigned('note_put', { note: toHex(encode(patientNote, note)) })
}
