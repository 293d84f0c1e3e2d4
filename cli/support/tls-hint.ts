/** Advice for a node that is unreachable because the TLS handshake failed. */

/** `details` are those of `CLIENT_UNREACHABLE`. */
export function tlsHint({ system }: Readonly<Record<string, unknown>>): string | undefined {
  if (!/CERT|SSL|TLS|SIGNATURE/.test(String(system))) return undefined
  return "The TLS handshake failed. The URL must name a host of the node's certificate. Give a private authority in STELE_TLS_CA, or in `rpcTls.ca` of custodian.yaml."
}
