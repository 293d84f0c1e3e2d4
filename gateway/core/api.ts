/** The institution's API for the portal: `POST /api/METHOD` with JSON, open or signed. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { Static, TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { signedMethod } from '../../client/gateway/call.ts'
import { institutionsOf } from './addresses.ts'
import type { GatewayContext } from './context.ts'
import { badRequest } from './refusal.ts'
import { RequestLog } from './request-log.ts'
import { Signatures, type Signer, type SignerOptions } from './signatures.ts'

export interface MethodOptions extends SignerOptions {
  readonly bodyBytesMax?: number
  /** The rate limit for one IP address. The default is that of the whole listener. */
  readonly perMinute?: number
}

export class PortalApi {
  /** The listener itself, for routes that take a file instead of JSON. */
  readonly app: FastifyInstance
  readonly #context: GatewayContext
  readonly #log: RequestLog

  constructor(app: FastifyInstance, context: GatewayContext) {
    this.app = app
    this.#context = context
    this.#log = new RequestLog(app, context.logger)
    // A person with accounts at several institutions uses one portal for all, so every member's
    // portal is an allowed origin. There are no cookies for it to misuse.
    const isPortal = (origin: string): boolean =>
      institutionsOf(context).some(({ portal }) => portal === origin)
    app.addHook('onRequest', async ({ url, headers: { origin } }, reply) => {
      if (url.startsWith('/api/') && origin !== undefined && isPortal(origin))
        reply.headers({ 'access-control-allow-origin': origin, vary: 'origin' })
    })
    app.options('/api/*', (_request, reply) =>
      reply
        .code(204)
        .header('access-control-allow-headers', 'content-type, stele-auth, stele-params')
        .header('access-control-max-age', '600')
        .send(),
    )
  }

  /** Adds a method that anyone may call. */
  open<S extends TSchema>(
    method: string,
    schema: S,
    answer: (params: Static<S>, request: FastifyRequest, reply: FastifyReply) => Promise<object>,
    { bodyBytesMax, perMinute }: MethodOptions = {},
  ): void {
    const options = {
      ...(bodyBytesMax !== undefined && { bodyLimit: bodyBytesMax }),
      ...(perMinute !== undefined && {
        config: { rateLimit: { max: perMinute, timeWindow: 60_000 } },
      }),
    }
    this.app.post(`/api/${method}`, options, (request, reply) =>
      answer(checked(schema, request.body), request, reply),
    )
  }

  /**
   * Adds a method that any account of the network may sign. `answer` must check the signer's
   * rights.
   */
  signed<S extends TSchema>(
    method: string,
    schema: S,
    answer: (params: Static<S>, signer: Signer, reply: FastifyReply) => Promise<object>,
    options?: MethodOptions,
  ): void {
    const withSigner = async (
      params: Static<S>,
      request: FastifyRequest,
      reply: FastifyReply,
    ): Promise<object> =>
      answer(params, await this.signerOf(request, method, params, options), reply)
    this.open(method, schema, withSigner, options)
  }

  /** Verifies the request's signature, uses up its nonce, and names the signer in the log. */
  async signerOf(
    request: FastifyRequest,
    method: string,
    params: unknown,
    options?: SignerOptions,
  ): Promise<Signer> {
    const name = signedMethod(this.#context.institution.member, method)
    const auth = request.headers['stele-auth']?.toString()
    const signer = await this.#context.service(Signatures).verify(auth, name, params, options)
    this.#log.signed(request, signer)
    return signer
  }
}

/** Returns a signal that aborts if the caller hangs up before she has the answer. */
export function untilHangUp({ raw }: FastifyReply): AbortSignal {
  const controller = new AbortController()
  const abort = (): void => controller.abort(badRequest('the caller has hung up'))
  if (raw.destroyed) abort()
  else raw.once('close', abort)
  return controller.signal
}

export function checked<S extends TSchema>(schema: S, value: unknown): Static<S> {
  if (Value.Check(schema, value)) return value
  const [fault] = Value.Errors(schema, value)
  throw badRequest(`${fault?.instancePath.slice(1) || 'the body'} ${fault?.message}`)
}
