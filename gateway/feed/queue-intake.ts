/**
 * What happens to a checked message before it is queued: its sender is admitted, and it is
 * described.
 *
 * A part is what a message says of one patient. Her numbers are the identifiers that it gives her,
 * and its claim is all that it states about who she is.
 */
import { getAccount } from '../../client/actions/identity.ts'
import { identifying } from '../../custodian-api/patients/patient-identity.ts'
import { claimOf, recordNumbersOf } from '../../institution/enrolment/claim.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { callerOf, type Caller, type Grant } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { OwnNode } from '../core/own-node.ts'
import { authorshipOf } from '../fhir/write/shared/authorship.ts'
import type { Numbers, QueuedMessage } from './queued-message.ts'
import type { Incoming } from './convert-and-chart.ts'

const ADMISSION_AGE_MS_MAX = 2_000

/**
 * The last admission of each sender, by profile. The configuration bounds the clients that MLLP
 * senders act as.
 */
class Admissions {
  readonly recent = new Map<string, { caller: Caller; atMs: number }>()
}

/**
 * Admits a sender to the queue. After a recent admission, it only asks the own node whether the
 * sender is suspended, which takes no round trip between members. That is not enough for a write:
 * a quorum confirms the sender's rights when the message is applied.
 */
export async function admitToQueue(context: GatewayContext, grant: Grant): Promise<Caller> {
  const { recent } = context.service(Admissions)
  const last = recent.get(grant.profile.id)
  if (last && performance.now() - last.atMs < ADMISSION_AGE_MS_MAX) {
    const { id } = last.caller.client.signer()
    const account = await context.service(OwnNode).ask((node, how) => getAccount(node, id, how))
    if (account?.suspended === false) return last.caller
  }
  const caller = await callerOf(context, grant)
  recent.set(grant.profile.id, { caller, atMs: performance.now() })
  return caller
}

const namesOtherPatients = ({ patient, moves = [] }: Conversion): boolean =>
  moves.length > 0 || (patient?.others ?? []).length > 0

/** Lists all identifiers by which a part's patient may be found. The queue orders by them. */
export function allNumbersOf(
  part: Conversion,
  { identifiers, sourceIds }: Numbers = recordNumbersOf(part),
  claim = claimOf(part),
): Numbers {
  return { identifiers: [...identifiers, ...identifying(claim)], sourceIds }
}

/** Wraps a message in an envelope with all that is needed to order it, and to apply it later. */
export function describeForQueue(
  { institution }: GatewayContext,
  caller: Caller,
  { bytes, heading, client, parts }: Incoming,
): QueuedMessage {
  const { grant } = caller
  const by = authorshipOf(caller)
  const claims = parts.map(claimOf)
  const patients = parts.map(recordNumbersOf).map(({ identifiers, sourceIds }, at) => ({
    record: { identifiers, sourceIds },
    all: allNumbersOf(parts[at]!, { identifiers, sourceIds }, claims[at]),
  }))
  // After a kill a whole batch is applied again, so nothing in it may change who the patient is.
  // Messages therefore share a batch only if each has one patient, and agree in `batchFields`.
  const mustBeAppliedAlone = parts.length !== 1 || parts.some(namesOtherPatients)
  const batchFields = JSON.stringify([grant, by, patients, claims[0]?.notes?.decided])
  // A message without a batch key is applied alone.
  const batchKey = mustBeAppliedAlone ? undefined : sha256Hex(Buffer.from(batchFields))
  const receivedMs = institution.client.nowMs()
  return { envelope: { heading, client, by, grant, receivedMs, patients, batchKey }, bytes, parts }
}
