/** A large request: its signed parameters are in a header, and name the size and hash of its body. */
import { createHash } from 'node:crypto'
import type { FastifyRequest } from 'fastify'
import type { Static, TSchema } from 'typebox'
import { badRequest, type Refusal } from './refusal.ts'
import { checked } from './api.ts'

export function signedParamsOf<S extends TSchema>(
  { headers }: FastifyRequest,
  schema: S,
): Static<S> {
  let params: unknown
  try {
    params = JSON.parse(decodeURIComponent(String(headers['stele-params'])))
  } catch {
    throw badRequest('the header stele-params must hold percent-encoded JSON')
  }
  return checked(schema, params)
}

/** Reads the body, and checks its size and hash. Verify the signature and limit `size` before. */
export async function readSignedBody(
  request: FastifyRequest,
  { size, sha256 }: { readonly size: number; readonly sha256: string },
): Promise<Buffer> {
  const differs = (): Refusal => badRequest('the file differs from the one that was signed')
  if (Number(request.headers['content-length']) !== size) throw differs()
  const bytes = Buffer.concat(await request.raw.toArray())
  if (createHash('sha256').update(bytes).digest('hex') !== sha256) throw differs()
  return bytes
}
