/**
 * Contacts a listener on this machine. Like Kubernetes' own probes, it sends no secret and does not
 * verify the server's certificate. A service whose certificate has expired, or has been replaced on
 * disk, is still alive, and a restart would only make matters worse.
 */
import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'

/** Readiness may wait 7 seconds for other services. The container files allow 10 in all. */
export const ANSWER_MS = 8_000

export interface Listener {
  readonly host: string
  readonly port: number
  readonly tls?: { readonly clientCa?: string | undefined } | undefined
}

const LOOPBACK: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' }

const connectionTo = ({ host, port }: Listener) => ({
  host: LOOPBACK[host] ?? host,
  port,
  rejectUnauthorized: false,
  signal: AbortSignal.timeout(ANSWER_MS),
})

export async function get(
  listener: Listener,
  path: string,
  clientCertificate: object = {},
): Promise<{ readonly status: number | undefined; readonly body: string }> {
  const request = listener.tls === undefined ? httpRequest : httpsRequest
  // Without an agent, the request never goes to a proxy.
  const options = { ...connectionTo(listener), ...clientCertificate, path, agent: false }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(options, resolve).on('error', reject).end()
  })
  return { status: response.statusCode, body: await text(response) }
}

/** Resolves when the server has done its part of a TLS handshake. */
export async function shakeHands(listener: Listener): Promise<void> {
  const socket = connect(connectionTo(listener))
  await once(socket, 'secureConnect').finally(() => socket.destroy())
}
