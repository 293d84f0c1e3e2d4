/** Create, update, patch and deletion of one resource. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { Overtaken, untilStored } from '../../../../institution/writes/chart-writes.ts'
import { loadValidator } from '../../../../interop/validation/validate.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { authenticate, baseUrlOf, sendFhir } from '../../http.ts'
import { fileDocument, isDocument } from '../document.ts'
import { parseBody, parseUpload } from '../parse/body.ts'
import { parseWrite, type WriteRequest } from '../parse/parse-write.ts'
import { parsePatchOrDelete } from '../parse/patch-or-delete.ts'
import {
  etagOf,
  locationOf,
  outcomeOfDeletion,
  outcomeOfWritten,
  parsePreference,
  readRepresentation,
} from '../responses.ts'
import { isStale } from '../shared/refusals.ts'
import type { Written } from '../shared/written.ts'
import { requireWritten, transact, type WriteOutcome } from '../transact.ts'
import { feedIdentity, isIdentityFeed } from './identity-feed.ts'

const toWriteRequest = ({ method, url, headers }: FastifyRequest): WriteRequest => ({
  method,
  url: url.replace(/^.*?\/fhir\//, ''),
  ifMatch: headers['if-match'],
  ifNoneMatch: headers['if-none-match'],
  ifNoneExist: headers['if-none-exist']?.toString(),
})

/** Handles a POST or a PUT. */
export async function writeOne(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const { type } = request.params as { type: string }
  const body = request.body as Uint8Array
  const { json, plain } = type === 'Binary' ? parseUpload(request) : parseBody(body)
  if (request.method === 'POST' && type === 'Bundle' && isDocument(plain)) {
    const { outcome, composition } = await fileDocument(context, caller, body, plain)
    if (composition === undefined) return sendFhir(reply, 200, outcome)
    return sendWritten(
      context,
      caller,
      reply,
      { ...composition, type, resource: undefined },
      outcome,
    )
  }
  const issues = (await loadValidator()).validate(plain, { takesLongIds: true })
  const parsed = parseWrite(caller, toWriteRequest(request), json, issues)
  if (isIdentityFeed(parsed))
    return sendWritten(context, caller, reply, await feedIdentity(context, caller, parsed.write))
  const [outcome] = await transact(context, caller, [parsed], { isAtomic: true })
  return sendWritten(context, caller, reply, requireWritten(outcome!))
}

/**
 * Handles a PATCH or a DELETE. Without If-Match, a change that another writer overtakes starts
 * again from the new version.
 */
export async function changeOne(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const writeRequest = toWriteRequest(request)
  const attempt = async (): Promise<WriteOutcome> => {
    const parsed = await parsePatchOrDelete(
      context,
      caller,
      writeRequest,
      request.body as Uint8Array | undefined,
    )
    if (parsed.refusal !== undefined) throw parsed.refusal
    const [outcome] = await transact(context, caller, [parsed], { isAtomic: true, isAttempt: true })
    if (outcome?.kind === 'refused' && isStale(outcome.refusal))
      throw new Overtaken('', { cause: outcome.refusal })
    return outcome!
  }
  // `untilStored` repeats the attempt if it throws `Overtaken`.
  const outcome = await context.locks.run(`change ${writeRequest.url}`, () =>
    untilStored(context.institution.client, attempt),
  )
  if (outcome.kind === 'deleted') return sendFhir(reply, 200, outcomeOfDeletion(outcome.write))
  return sendWritten(context, caller, reply, requireWritten(outcome))
}

/** Sends the response to a stored write, with the body that the `Prefer` header asks for. */
async function sendWritten(
  context: GatewayContext,
  caller: Caller,
  reply: FastifyReply,
  result: Written,
  outcome = outcomeOfWritten(result),
): Promise<FastifyReply> {
  const { status, type, id, lastUpdated } = result
  const { headers } = reply.request
  const location = `${baseUrlOf(context)}/${locationOf(result)}`
  reply.headers({ location, 'content-location': location, etag: etagOf(result) })
  if (lastUpdated !== undefined) reply.header('last-modified', new Date(lastUpdated).toUTCString())
  const preference = parsePreference(headers['prefer']) ?? 'representation'
  if (preference === 'minimal') return reply.code(status).send()
  const resource =
    preference === 'representation' ? await readRepresentation(context, caller, result) : undefined
  // Medplum's client takes an attachment's address from this element, which R4 does not have.
  if (resource && type === 'Binary' && 'x-medplum' in headers)
    return sendFhir(reply, status, { ...resource, url: `${baseUrlOf(context)}/Binary/${id}` })
  return sendFhir(reply, status, resource ?? outcome)
}
