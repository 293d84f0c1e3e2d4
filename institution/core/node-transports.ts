/** Transports to nodes, with the certificates and token of the configuration or environment. */
import { http, type HttpOptions } from '../../client/transports/http.ts'
import type { Transport } from '../../client/transports/transport.ts'
import { connector, type NodeAccess } from '../../host/node-access.ts'

export type TransportSettings = {
  readonly rpcTls?: NodeAccess | undefined
  /** With null, not even the environment's token is sent. */
  readonly statusTokenFile?: string | null
}

const variable = (name: string): string | undefined => process.env[name] || undefined

export const tlsFromEnvironment = (): NodeAccess => ({
  ca: variable('STELE_TLS_CA'),
  certificate: variable('STELE_TLS_CERTIFICATE'),
  key: variable('STELE_TLS_KEY'),
})

/**
 * Creates a transport for each URL. The configuration wins over the environment. Only the first
 * node gets the token, since the others belong to other institutions.
 */
export function nodeTransports(
  urls: readonly string[],
  { rpcTls, statusTokenFile = variable('STELE_STATUS_TOKEN_FILE') }: TransportSettings = {},
  options: HttpOptions = {},
): Transport[] {
  const connect = connector(rpcTls ?? tlsFromEnvironment())
  return urls.map((url, place) => {
    const { fetch } = connect(place === 0 ? (statusTokenFile ?? undefined) : undefined)
    return http(url, { ...options, fetch })
  })
}
