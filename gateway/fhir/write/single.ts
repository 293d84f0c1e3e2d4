/** Create and update of one resource. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { loadValidator } from '../../../interop/validation/validate.ts'
import type { GatewayContext } from '../../core/context.ts'
import { authenticate, baseUrlOf, sendFhir } from '../http.ts'
import { parseBody } from './body.ts'
import { isDocument, storeDocument } from './document.ts'
import { etagOf, locationOf, outcomeOfWritten } from './responses.ts'
import { preferenceOf, representationOf } from './responses.ts'
import { transact } from './transact.ts'
import { writeOf } from './write.ts'

export async function writeOne(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const { method, headers } = request
  const { json, plain } = parseBody(request.body as Uint8Array | undefined)
  const asked = {
    method,
    url: request.url.replace(/^.*?\/fhir\//, ''),
    ifMatch: headers['if-match'],
    ifNoneExist: headers['if-none-exist']?.toString(),
  }
  if (method === 'POST' && /^Bundle\/?(?:\?|$)/.test(asked.url) && isDocument(plain))
    return sendFhir(
      reply,
      200,
      await storeDocument(context, caller, request.body as Uint8Array, plain),
    )
  const issues = (await loadValidator()).validate(plain, { takesLongIds: true })
  const write = writeOf(caller, asked, json, issues)
  const written = await transact(context, caller, [write], { isAtomic: true })
  if (write.refusal !== undefined) throw write.refusal

  const result = written.get(write)!
  const { status, lastUpdated } = result
  const location = `${baseUrlOf(context)}/${locationOf(result)}`
  reply.headers({ location, 'content-location': location, etag: etagOf(result) })
  if (lastUpdated !== undefined) reply.header('last-modified', new Date(lastUpdated).toUTCString())
  const preference = preferenceOf(headers['prefer']) ?? 'representation'
  if (preference === 'minimal') return reply.code(status).send()
  const resource =
    preference === 'representation' ? await representationOf(context, caller, result) : undefined
  return sendFhir(reply, status, resource ?? outcomeOfWritten(result))
}
