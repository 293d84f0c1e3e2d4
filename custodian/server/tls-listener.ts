/** The custodian's listener for gateways on other machines. */
import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { TLSSocket } from 'node:tls'
import { ServerTls } from '../../host/tls.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Listen } from '../../custodian-api/config/link-config.ts'

/** A caller's connection outlasts the pauses between its writes. */
export const KEEP_ALIVE = { keepAliveTimeout: 120_000 } as const
const TLS_1_3_ONLY = { minVersion: 'TLSv1.3' } as const
const EXACT_NAME_MATCH = { subject: 'never', wildcards: false } as const

/**
 * Whether the caller's certificate is unexpired and has a listed name. This is checked for each
 * request, because a connection can outlive either.
 */
function isListed(socket: TLSSocket, names: readonly string[]): boolean {
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined || certificate.validToDate.getTime() < Date.now()) return false
  return names.some((name) => certificate.checkHost(name, EXACT_NAME_MATCH) !== undefined)
}

export async function listenForGateways(
  listen: Listen,
  serve: RequestListener,
  logger: Logger,
): Promise<Server> {
  const tls = new ServerTls('listen.tls', listen.tls)
  const options = { ...TLS_1_3_ONLY, ...KEEP_ALIVE, ...tls.options, handshakeTimeout: 10_000 }
  const server = createServer(options, (request, response) => {
    if (isListed(request.socket as TLSSocket, listen.gateways)) return serve(request, response)
    logger.warn({ address: request.socket.remoteAddress }, 'a caller is not in listen.gateways')
    response.writeHead(403, { connection: 'close' }).end()
  })
  server.on('tlsClientError', (_, { authorizationError: reason }) => {
    if (reason) logger.warn({ reason }, "a caller's certificate was refused")
  })
  tls.attach(server, TLS_1_3_ONLY)
  const { host, port } = listen
  await once(server.listen(port, host), 'listening').catch((cause: unknown) => {
    const message = 'the custodian cannot listen'
    const reason = errorCode(cause)
    throw new SteleError({
      code: 'CUSTODIAN_CANNOT_LISTEN',
      message,
      details: { host, port, reason },
    })
  })
  return server
}
