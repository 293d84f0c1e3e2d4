/** `Patient/$merge`, as HL7 defines it. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { toIdentity } from '../../../../custodian-api/patients/patient-identity.ts'
import { asList, asObject, asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import { identifiersOf } from '../../../../interop/fhir/search.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { requireScope, type Caller } from '../../../auth/caller.ts'
import { mayMerge } from '../../../auth/may-merge.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { FeedOrder } from '../../../core/feed-order.ts'
import { changeMerge } from '../../../core/merges.ts'
import { badRequest, forbidden, Refusal } from '../../../core/refusal.ts'
import { ServedCopies } from '../../copies/served-copies.ts'
import { authenticate, baseUrlOf, outcomeOf, sendFhir } from '../../http.ts'
import { readResource } from '../../interactions/interactions.ts'
import { parseFhirJson } from '../../json.ts'
import { copiesAmong } from '../../read/copy.ts'
import { allAccountsOf } from '../../readable.ts'
import { refuseOtherParameters } from '../../search/query.ts'
import { Lookups } from '../shared/lookups.ts'

const PARAMETERS_MAX = 32
const PARAMETER_NAMES = /^(?:(?:source|target)-patient(?:-identifier)?|preview)$/
const OUTCOMES = {
  preview: 'preview only: both patients were found, and nothing was changed',
  merged: 'the patients are merged',
  waiting: 'both accounts have a wallet, and the merge takes effect when both have agreed',
}

const unprocessable = (message: string): Refusal => new Refusal(422, 'MERGE_INVALID', message)

/**
 * Finds the one account that fits the reference and all identifiers of the source or the target.
 */
async function resolveAccount(
  context: GatewayContext,
  caller: Caller,
  parameters: readonly JsonObject[],
  side: string,
): Promise<string> {
  const findCandidates = async (parameter: JsonObject): Promise<string[]> => {
    const { reference, identifier } = asObject(parameter['valueReference']) ?? {}
    const relative = asText(reference)?.replace(`${baseUrlOf(context)}/`, '')
    const id = /^Patient\/([^/]+)(?:\/_history\/\d+)?$/.exec(relative ?? '')?.[1]
    if (id !== undefined) {
      const account = await new Lookups(context, caller).patient(id)
      return account === undefined ? [] : [account]
    }
    const identifiers = identifiersOf(parameter['valueIdentifier'] ?? identifier)
    if (reference !== undefined || identifiers.length !== 1 || identifiers[0]!.system === '')
      throw badRequest(`${side} must be Patient/ID, or an identifier with its system and value`)
    const identity = toIdentity({ identifiers })
    await context.service(FeedOrder).awaitQueued(() => ({ identities: [identity] }))
    const found = await context.institution.custodian.findAccounts(identity)
    return found.map((each) => toHex(each))
  }
  const given = parameters.filter(({ name }) => (name as string).startsWith(side))
  if (given.length === 0) throw badRequest(`give ${side} or ${side}-identifier`)
  const lists = await Promise.all(given.map(findCandidates))
  // Intersect the lists by patient. Merged accounts are one patient, who is known by the survivor.
  const bySurvivor = new Map<string, string>()
  for (const account of lists[0]!) {
    const herAccounts = await allAccountsOf(context, account)
    const fitsEveryParameter = lists.every((list) =>
      list.some((each) => herAccounts.includes(each)),
    )
    if (fitsEveryParameter) bySurvivor.set(herAccounts[0]!, account)
  }
  if (bySurvivor.size !== 1) throw unprocessable(`${side} does not name exactly one patient here`)
  return [...bySurvivor.values()][0]!
}

/** Checks the Parameters of the request, and returns its entries. */
function readParameters(input: JsonObject): { parameters: JsonObject[]; isPreview: boolean } {
  const parameters = asList(input['parameter']).map((each) => asObject(each) ?? {})
  if (input['resourceType'] !== 'Parameters' || parameters.length > PARAMETERS_MAX)
    throw badRequest(`the body must be a Parameters with at most ${PARAMETERS_MAX} entries`)
  if (!parameters.every(({ name }) => typeof name === 'string' && PARAMETER_NAMES.test(name)))
    throw badRequest(
      '$merge takes source-patient, target-patient, their -identifier forms and preview',
    )
  const previews = parameters
    .filter(({ name }) => name === 'preview')
    .map((each) => each['valueBoolean'])
  if (previews.some((each) => typeof each !== 'boolean'))
    throw badRequest('preview needs a valueBoolean')
  return { parameters, isPreview: previews.includes(true) }
}

/**
 * Handles `$merge`. It merges the source into the target, or with `preview` only checks both. The
 * status is 202 if the merge still waits for the patients' agreement.
 */
export async function mergeOperation(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  // It retires a Patient, so the right to update one is not enough.
  for (const permission of ['u', 'd'] as const) requireScope(caller, 'Patient', permission)
  if (!mayMerge(context, caller))
    throw forbidden('to merge, a client needs `readBack`, or `registration: true` in `senders`')
  refuseOtherParameters(new URL(request.url, 'http://gateway').searchParams, [])
  const input = parseFhirJson(request.body as Uint8Array | undefined)
  const { parameters, isPreview } = readParameters(input)

  const from = await resolveAccount(context, caller, parameters, 'source-patient')
  const into = await resolveAccount(context, caller, parameters, 'target-patient')
  if (from === into) throw unprocessable('the source and the target are the same patient')
  await context.service(FeedOrder).awaitQueued(() => ({ accounts: [from, into] }))
  // Each list of merged accounts begins with its survivor.
  const [[sourceSurvivor], [targetSurvivor]] = await Promise.all([
    allAccountsOf(context, from),
    allAccountsOf(context, into),
  ])
  const isMergedInReverse = sourceSurvivor === targetSurvivor && sourceSurvivor === from
  const isMergedElsewhere = sourceSurvivor !== targetSurvivor && sourceSurvivor !== from
  if (isMergedInReverse || isMergedElsewhere)
    throw unprocessable('one of the patients is merged in another way; undo that merge first')

  let outcome: keyof typeof OUTCOMES = 'preview'
  if (!isPreview) {
    const by = { account: toHex(caller.client.signer().id), name: caller.details.who }
    const { state } = await changeMerge(context, { from, into, action: 'merge', by })
    outcome = state === 'merged' ? state : 'waiting'
  }
  const mayRead = caller.scopes.allows('Patient', 'r')
  const result = mayRead
    ? await readResource(context, caller, 'Patient', targetSurvivor!)
    : undefined
  if (result) await context.service(ServedCopies).note(caller, copiesAmong([result]))
  const issue = {
    severity: 'information',
    code: 'informational',
    diagnostics: OUTCOMES[outcome],
  } as const
  return sendFhir(reply, outcome === 'waiting' ? 202 : 200, {
    resourceType: 'Parameters',
    parameter: [
      { name: 'input', resource: input },
      { name: 'outcome', resource: outcomeOf([issue]) },
      ...(result ? [{ name: 'result', resource: result.json }] : []),
    ],
  })
}
