/** The MLLP listener: TLS, the limits on connections, and one message at a time on each. */
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer, TLSSocket } from 'node:tls'
import { resolveFiles } from '../../host/tls-config.ts'
import { ServerTls } from '../../host/tls.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Grant } from '../auth/caller.ts'
import { profileOf } from '../auth/tokens.ts'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import type { GatewayContext } from '../core/context.ts'
import { HANDSHAKE_MS_MAX, isLoopback } from '../core/listener.ts'
import type { MllpConfig } from '../config/mllp.ts'
import { clientsByCertificate } from './certificates.ts'
import { frameOf, FrameReader, type Frame } from './frames.ts'
import { FRAME_BYTES_MAX, receive } from './receive.ts'

const CONNECTIONS_MAX = 32
/**
 * How long a connection may go without a complete frame, so a trickle of bytes does not keep it
 * either.
 */
const IDLE_MS_MAX = 600_000

/** Returns the grant of the client that an MLLP sender acts as. Throws if it is not configured. */
export function senderGrant({ clients }: GatewayConfig, mllp: Pick<MllpConfig, 'client'>): Grant {
  const client = clients.find(({ id }) => id === mllp.client)
  if (client === undefined)
    throw invalidConfig('clients', `must have the id ${mllp.client}, which an MLLP sender acts as`)
  return { profile: profileOf(client), scope: client.scopes }
}

/** Yields the acknowledgements of a frame whose sender acts as `client`. */
export type AnswerFrame = (
  context: GatewayContext,
  client: string,
  frame: Frame,
) => AsyncIterable<Uint8Array>

/** Receives a frame as an HL7 v2 message, with the client's grant. */
export const receiveAs: AnswerFrame = (context, client, frame) =>
  receive(context, senderGrant(context.config, { client }), frame)

/** Starts the MLLP listener. Resolves once it listens, with the function that closes it. */
export async function serveMllp(
  context: GatewayContext,
  mllp: MllpConfig,
  answer: AnswerFrame = receiveAs,
): Promise<() => Promise<void>> {
  const clientOf = clientsByCertificate(context.config, mllp)
  const accept = (socket: Socket): void => {
    const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined
    const client = clientOf(certificate)
    if (client === undefined) {
      // The subject may be a person's name, so it stays out of the log.
      const fields = { code: 'MLLP_SENDER_UNLISTED', fingerprint: certificate?.fingerprint256 }
      context.logger.warn(fields, "an MLLP sender's certificate is not in mllp.certificates")
      socket.destroy()
      return
    }
    context.spawn('an MLLP connection', () =>
      serveConnection(socket, (frame) => answer(context, client, frame)),
    )
  }
  const tls = mutualTlsFor(context.config, mllp)
  // A sender may close its side and still wait for the acknowledgements, so allow half-open
  // sockets.
  const options = { allowHalfOpen: true, noDelay: true, keepAlive: true }
  const server: Server = tls
    ? createTlsServer({ ...options, ...tls.options, handshakeTimeout: HANDSHAKE_MS_MAX }, accept)
    : createServer(options, accept)
  tls?.attach(server)
  server.maxConnections = CONNECTIONS_MAX
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  server.on('tlsClientError', (error: unknown, socket: TLSSocket) => {
    // Node reports a certificate that it has refused as a reset, and leaves the cause on the socket.
    const code = socket.authorizationError ?? errorCode(error)
    context.logger.warn({ code }, 'an MLLP sender failed the TLS handshake')
    socket.destroy()
  })
  const { host, port } = mllp
  await once(server.listen({ host, port }), 'listening').catch((cause: unknown) => {
    const details = { host, port, reason: errorCode(cause) }
    const message = 'the gateway could not open its port'
    throw new SteleError({ code: 'GATEWAY_LISTEN_FAILED', message, details, cause })
  })
  return async () => {
    const closed = once(server.close(), 'close')
    for (const socket of sockets) socket.destroy()
    await closed
  }
}

/**
 * Sets up mutual TLS, which only loopback may do without. MLLP has no sign-in of its own, so beyond
 * loopback the client certificate is the credential.
 */
function mutualTlsFor(
  config: GatewayConfig,
  { host, clientCa, certificates }: MllpConfig,
): ServerTls | undefined {
  if (clientCa === undefined && isLoopback(host)) return undefined
  if (clientCa === undefined || config.tls === undefined) {
    const message = 'MLLP needs both `tls` and `mllp.clientCa`, or loopback without `clientCa`'
    throw new SteleError({ code: 'GATEWAY_TLS_REQUIRED', message, details: { host } })
  }
  const files = resolveFiles({ ...config.tls, clientCa }, config.file)
  // Another authority under the same root could issue a listed subject too. So with a list of
  // certificates, only the lowest authority is trusted.
  return new ServerTls('mllp', { ...files, trustsLowestOnly: certificates !== undefined })
}

/**
 * Answers the frames of one connection. Reads nothing while a message is being stored, which keeps
 * the order and slows the sender.
 */
async function serveConnection(
  socket: Socket,
  answer: (frame: Frame) => AsyncIterable<Uint8Array>,
): Promise<void> {
  const reader = new FrameReader(FRAME_BYTES_MAX)
  const idle = setTimeout(() => socket.destroy(), IDLE_MS_MAX)
  try {
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      for (const frame of reader.read(chunk)) {
        idle.refresh()
        for await (const ack of answer(frame)) {
          await new Promise<void>((resolve, reject) => {
            socket.write(frameOf(ack), (error) => (error ? reject(error) : resolve()))
          })
          idle.refresh()
        }
      }
    }
  } catch (error) {
    // A premature close is ignored: the gateway closed the connection itself, because that was idle
    // or the gateway is stopping.
    if (errorCode(error) !== 'ERR_STREAM_PREMATURE_CLOSE') throw error
  } finally {
    clearTimeout(idle)
    socket.destroy()
  }
}
