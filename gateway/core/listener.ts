/** An HTTP listener of the gateway: TLS, the host check and the headers of every response. */
import Fastify, { type FastifyInstance, type FastifyServerOptions } from 'fastify'
import { resolveFiles } from '../../host/tls-config.ts'
import { ServerTls } from '../../host/tls.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { GatewayConfig, ListenerConfig } from '../config/config.ts'
import { Refusal } from './refusal.ts'

/** Routes that take files set their own limit. */
const BODY_BYTES_MAX = 1024 * 1024
const REQUEST_MS_MAX = 600_000
export const HANDSHAKE_MS_MAX = 10_000

type EarlyErrors = Pick<FastifyServerOptions, 'frameworkErrors' | 'clientErrorHandler'>
const routingOptions = () => ({
  bodyLimit: BODY_BYTES_MAX,
  routerOptions: { maxParamLength: 256, ignoreTrailingSlash: true },
})

export const isLoopback = (host: string): boolean =>
  ['localhost', '::1', '[::1]'].includes(host) || /^127(?:\.\d{1,3}){3}$/.test(host)

/** The path of a listener's public `url`. It is empty for an origin. */
export const mountPathOf = (url: string): string => new URL(url).pathname.replace(/\/$/, '')

/**
 * Strips the path of the public `url` from requests, before routes, hooks and the relay see them.
 */
function stripMountPath(url: string): Pick<FastifyServerOptions, 'rewriteUrl'> {
  const path = mountPathOf(url)
  if (path === '') return {}
  return {
    rewriteUrl: ({ url: requestUrl = '/' }) =>
      requestUrl.startsWith(`${path}/`) ? requestUrl.slice(path.length) : requestUrl,
  }
}

/**
 * Loads a listener's TLS settings. Returns undefined for plain text, which only loopback allows.
 */
function tlsFor(config: GatewayConfig, listener: ListenerConfig): ServerTls | undefined {
  const { host, url, tls = config.tls } = listener
  if (tls !== undefined) return new ServerTls(url, resolveFiles(tls, config.file))
  if (isLoopback(host)) return undefined
  const message = 'a listener beyond loopback needs `tls`'
  throw new SteleError({ code: 'GATEWAY_TLS_REQUIRED', message, details: { host } })
}

export function createListener(
  config: GatewayConfig,
  listener: ListenerConfig,
  errors: EarlyErrors = {},
): FastifyInstance {
  const { host, url, trustedProxies } = listener
  const { hostname, protocol } = new URL(url)
  if (protocol === 'http:' && !isLoopback(hostname)) {
    const message = 'a public `url` beyond loopback must start with https'
    throw new SteleError({ code: 'GATEWAY_TLS_REQUIRED', message, details: { url } })
  }
  const tls = tlsFor(config, listener)
  const https = tls && { ...tls.options, handshakeTimeout: HANDSHAKE_MS_MAX }
  // A loopback listener with a public name can only be reached through a proxy on this machine, so
  // that proxy is trusted by default.
  const defaultProxy = isLoopback(host) && !isLoopback(hostname) ? 'loopback' : false
  const settings = {
    ...errors,
    ...routingOptions(),
    ...stripMountPath(url),
    requestTimeout: REQUEST_MS_MAX,
    forceCloseConnections: true,
    trustProxy: trustedProxies ?? defaultProxy,
  } as const
  const app = (https ? Fastify({ ...settings, https }) : Fastify(settings)) as FastifyInstance
  tls?.attach(app.server)
  return addSecurityHook(app, url)
}

/**
 * Creates the app that serves relayed requests, which has no port of its own. The gateway that took
 * a request has put the caller's address into a header.
 */
export function createRelayedApp({ url }: ListenerConfig, errors: EarlyErrors): FastifyInstance {
  const app = Fastify({ ...errors, ...routingOptions(), trustProxy: (_address, hop) => hop === 0 })
  // Closing the link while a refused body still arrives could lose the refusal.
  app.addHook('onSend', (_request, reply, _payload, done) => {
    reply.removeHeader('connection')
    done()
  })
  return addSecurityHook(app, url)
}

function addSecurityHook(app: FastifyInstance, url: string): FastifyInstance {
  const { hostname, protocol } = new URL(url)
  app.addHook('onRequest', async (request, reply) => {
    reply.headers({
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'no-referrer',
      'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
      ...(protocol === 'https:' && { 'strict-transport-security': 'max-age=31536000' }),
    })
    // We refuse other host names, or a page of another site could reach a loopback listener by DNS
    // rebinding.
    const requestedHost = (request.headers.host ?? '').replace(/:\d+$/, '').toLowerCase()
    if (requestedHost !== hostname && !isLoopback(requestedHost))
      throw new Refusal(421, 'GATEWAY_HOST_REFUSED', 'this host name is not served')
  })
  return app
}

export async function listen(app: FastifyInstance, { host, port }: ListenerConfig): Promise<void> {
  await app.ready()
  await app.listen({ host, port }).catch((cause: unknown) => {
    const details = { host, port, reason: errorCode(cause) }
    const message = 'the gateway could not open its port'
    throw new SteleError({ code: 'GATEWAY_LISTEN_FAILED', message, details, cause })
  })
}
