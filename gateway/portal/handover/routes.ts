/** The methods by which a leaving member passes its patients' data here, and voters ask about that. */
import { randomBytes } from 'node:crypto'
import { Type } from 'typebox'
import { planTable } from '../../../contracts/membership/plan-tables.ts'
import { remoteState, type RemoteState } from '../../../datasets/remote-state.ts'
import type { DepartureStatus } from '../../../institution/core/departure-effects.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { createSealKeyPair } from '../../../privacy/seal.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden } from '../../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import { deliveryMode } from '../../mail/outbox.ts'
import { Adoption } from './adoption.ts'
import { Arrivals } from '../parcels/arrivals.ts'
import { Leaving } from './leaving.ts'
import { listCopyOwners } from './packing.ts'
import { vetParcel } from './vetting.ts'
import { BATCH, KEY_METHOD, openBatch } from '../parcels/parcel.ts'

const PAUSE_MS = 2_000
/** A count is kept for this many times as long as it took, which bounds what members can cost. */
const COUNT_KEPT_FACTOR = 20

const openParams = Type.Object({ proposal: hex32 }, CLOSED)
const putParams = Type.Object({ proposal: hex32, sealed: Type.String() }, CLOSED)

function requireMember({ kind }: Signer): void {
  if (kind !== 'institution') throw forbidden('only a member may do that')
}

/** Requires that the signer leaves by this plan, with this member as its successor. */
async function requireLeaver(
  { institution, signal }: GatewayContext,
  signer: Signer,
  proposal: string,
): Promise<RemoteState> {
  requireMember(signer)
  const state = remoteState(institution.client, 'linearizable', { signal })
  const plan = await state.read((reader) => reader.get(planTable))
  const isLeaver = plan?.member === signer.member && plan.successor === institution.member
  if (isLeaver && toHex(plan.proposal) === proposal) return state
  throw forbidden('only a member whose planned departure names this one as successor may do that')
}

export function serveHandover(api: PortalApi, context: GatewayContext): void {
  const { client } = context.institution
  const arrivals = context.service(Arrivals)
  const keys = createSealKeyPair({ bytes: (length) => new Uint8Array(randomBytes(length)) })
  context.keepSwept(arrivals.store())
  context.every("adopting a leaver's data", PAUSE_MS, () => context.service(Adoption).pass())

  api.signed('departure_open', openParams, async ({ proposal }, signer) => {
    await requireLeaver(context, signer, proposal)
    const key = toHex(keys.publicKey)
    return { key, signature: client.signedHeaders(KEY_METHOD, { proposal, key })['stele-auth'] }
  })

  api.signed(
    'departure_put',
    putParams,
    async ({ proposal, sealed }, signer) => {
      const state = await requireLeaver(context, signer, proposal)
      const parcels = await openBatch({ chain: client.chain.id, proposal }, keys, sealed)
      const from = signer.member
      const vetted = await state.readEach(parcels, (reader, each) => vetParcel(reader, each, from))
      for (const { account, own, family } of vetted.filter((each) => each !== undefined)) {
        const hasFamily = family.appointments.length + family.helpers.length > 0
        const arrival = { from, proposal, own, family: hasFamily ? family : undefined }
        await arrivals.change(account, async () => arrival)
      }
      return {}
    },
    { bodyBytesMax: 2 * BATCH.sealedBytesMax },
  )

  api.signed('departure_status', nothing, async (_, signer): Promise<DepartureStatus> => {
    requireMember(signer)
    const { progress } = context.service(Leaving)
    return { sendsMail: deliveryMode(context) !== 'none', ...(progress && { progress }) }
  })

  const countPeople = createCounter(context)
  api.signed('departure_count', nothing, async (_, signer) => {
    requireMember(signer)
    return { people: await countPeople() }
  })
}

/** Returns a function that counts the patients and helpers who have a recovery copy here. */
function createCounter(context: GatewayContext): () => Promise<number> {
  let counting: Promise<number> | undefined
  let validUntilMs = 0
  async function count(): Promise<number> {
    const startMs = performance.now()
    validUntilMs = Infinity
    try {
      let people = 0
      for await (const _ of listCopyOwners(context)) people++
      return people
    } finally {
      validUntilMs = startMs + COUNT_KEPT_FACTOR * (performance.now() - startMs)
    }
  }
  return () => {
    if (counting === undefined || performance.now() >= validUntilMs) counting = count()
    return counting
  }
}
