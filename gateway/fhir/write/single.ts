/** Create, update, patch and deletion of one resource. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { Overtaken, untilStored } from '../../../institution/writes/chart-writes.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { authenticate, baseUrlOf, sendFhir } from '../http.ts'
import { parseBody, parseUpload } from './body.ts'
import { fileDocument, isDocument } from './document.ts'
import { changeOf } from './existing.ts'
import { feedIdentity, isIdentityFeed } from './identity-feed.ts'
import { isStale } from './refusals.ts'
import { etagOf, locationOf, outcomeOfDeletion, outcomeOfWritten } from './responses.ts'
import { preferenceOf, representationOf } from './responses.ts'
import type { Written } from './results.ts'
import { transact } from './transact.ts'
import { writeOf, type Write, type WriteRequest } from './write.ts'

const askedBy = ({ method, url, headers }: FastifyRequest): WriteRequest => ({
  method,
  url: url.replace(/^.*?\/fhir\//, ''),
  ifMatch: headers['if-match'],
  ifNoneMatch: headers['if-none-match'],
  ifNoneExist: headers['if-none-exist']?.toString(),
})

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
    return send(context, caller, reply, { ...composition, type, resource: undefined }, outcome)
  }
  const issues = (await loadValidator()).validate(plain, { takesLongIds: true })
  const write = writeOf(caller, askedBy(request), json, issues)
  const written = isIdentityFeed(write)
    ? await feedIdentity(context, caller, write)
    : await transact(context, caller, [write], { isAtomic: true })
  if (write.refusal !== undefined) throw write.refusal
  return send(context, caller, reply, written.get(write)!)
}

/** Without If-Match, a change that another writer overtakes starts again from the new version. */
export async function changeOne(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const asked = askedBy(request)
  const attempt = async (): Promise<[Write, Written | undefined]> => {
    const write = await changeOf(context, caller, asked, request.body as Uint8Array | undefined)
    if (write.refusal !== undefined) throw write.refusal
    const written = await transact(context, caller, [write], { isAtomic: true, isAttempt: true })
    if (isStale(write.refusal)) throw new Overtaken('', { cause: write.refusal })
    return [write, written.get(write)]
  }
  const [write, written] = await context.locks.run(`change ${asked.url}`, () =>
    untilStored(context.institution.client, attempt),
  )
  if (write.refusal !== undefined) throw write.refusal
  if (write.deletes) return sendFhir(reply, 200, outcomeOfDeletion(write))
  return send(context, caller, reply, written!)
}

async function send(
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
  const preference = preferenceOf(headers['prefer']) ?? 'representation'
  if (preference === 'minimal') return reply.code(status).send()
  const resource =
    preference === 'representation' ? await representationOf(context, caller, result) : undefined
  // Medplum's client takes an attachment's address from this element, which R4 does not have.
  if (resource && type === 'Binary' && 'x-medplum' in headers)
    return sendFhir(reply, status, { ...resource, url: `${baseUrlOf(context)}/Binary/${id}` })
  return sendFhir(reply, status, resource ?? outcome)
}
