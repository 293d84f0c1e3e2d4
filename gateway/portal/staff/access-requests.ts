/** The API through which a clinician asks a patient for access, and the patient answers. */
import { randomUUID } from 'node:crypto'
import { Type } from 'typebox'
import {
  ACCESS_REQUEST_LIMITS as LIMITS,
  mayAskForAccess,
} from '../../../client/portal/access-request-terms.ts'
import { SHARING_PURPOSES, type SharingPurpose } from '../../../client/portal/sharing/choices.ts'
import { sharingPurposesIn } from '../../../client/portal/sharing/policy-limits.ts'
import { viewerLevel } from '../../../contracts/consent/visibility.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { AccessRequestStore } from './access-requests-store.ts'
import type { PortalApi } from '../../core/api.ts'
import type { Signer } from '../../core/signatures.ts'
import { findRelationToPatient } from '../family/callers.ts'

const SWEEP_PAUSE_MS = 5 * 60_000

const identifierPart = Type.String({ maxLength: LIMITS.identifierMax, pattern: '\\S' })
const sendParams = Type.Object(
  {
    identifier: Type.Object(
      { value: identifierPart, system: Type.Optional(identifierPart) },
      CLOSED,
    ),
    purpose: Type.Enum([...SHARING_PURPOSES]),
    days: Type.Integer({ minimum: 1, maximum: LIMITS.daysMax }),
    message: Type.String({ maxLength: LIMITS.messageMax }),
  },
  CLOSED,
)
/** The patient's account, if a representative calls for her. */
const subject = Type.Optional(hex32)
const closeParams = Type.Object({
  subject,
  id: Type.String({ maxLength: 64 }),
  declined: Type.Boolean(),
})

export function serveAccessRequests(api: PortalApi, context: GatewayContext): void {
  const requests = context.service(AccessRequestStore)
  context.every('delivering access requests', SWEEP_PAUSE_MS, () => requests.deliverAll())
  context.keepSwept(requests.store('open'))

  api.open('accessRequest_send', sendParams, async (terms, request) => {
    const signer = await api.signerOf(request, 'accessRequest_send', terms)
    const purposes = await purposesToAskFor(context, signer)
    if (!purposes.includes('TREAT'))
      throw forbidden("only staff whom the network's policy lets treat may ask for access")
    if (!purposes.includes(terms.purpose))
      throw forbidden(`the network's policy does not let you read for the purpose ${terms.purpose}`)
    const asker = toHex(signer.account)
    const auth = String(request.headers['stele-auth'])
    await requests.accept(asker, { id: randomUUID(), terms, auth })
    // The lookup comes after the answer, so that not even its duration shows whether the patient exists.
    context.spawn('delivering an access request', () => requests.deliver(asker))
    return {}
  })
  api.signed('accessRequest_list', Type.Object({ subject }), async (params, signer) => {
    const patient = await findPatient(context, signer, params.subject)
    return { items: patient === undefined ? [] : await requests.list(patient) }
  })
  api.signed('accessRequest_close', closeParams, async (answer, signer) => {
    const patient = await findPatient(context, signer, answer.subject)
    if (patient !== undefined) await requests.close(patient, answer)
    return {}
  })
}

/** The purposes of a sharing that the policy allows the signer. Empty unless she is a clinician. */
export async function purposesToAskFor(
  { institution }: GatewayContext,
  signer: Signer,
): Promise<readonly SharingPurpose[]> {
  if (signer.kind !== 'clinician') return []
  try {
    const params = { account: toHex(signer.account) }
    return sharingPurposesIn((await institution.client.callSigned('policy_purposes', params)).items)
  } catch (error) {
    // A node of an earlier release cannot tell, so the role decides.
    if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
    return mayAskForAccess(signer) ? SHARING_PURPOSES : []
  }
}

/**
 * Returns the patient whose requests the signer may see: herself, or the one he represents. It is
 * undefined for a representative below level V, because the sender alone can tell an illness.
 */
async function findPatient(
  context: GatewayContext,
  signer: Signer,
  namedPatient: string | undefined,
): Promise<string | undefined> {
  const { kind, isOwn, account } = signer
  if (namedPatient !== undefined && namedPatient !== toHex(account)) {
    if ((await findRelationToPatient(context, signer, namedPatient)) !== 'representative')
      throw forbidden("only a representative whom no refusal names may see a patient's requests")
    const { institution, signal } = context
    const level = await remoteState(institution.client, 'linearizable', { signal }).read((reader) =>
      viewerLevel(reader, fromHex(namedPatient), account),
    )
    return level === 'V' ? namedPatient : undefined
  }
  if (kind !== 'patient' || !isOwn)
    throw forbidden("only this institution's patients have requests")
  return toHex(account)
}
