/** Advice for a node that is unreachable because the TLS handshake failed. */

/** `details` are those of `CLIENT_UNREACHABLE`. */
export function tlsHint({
  system,
  certificate,
}: Readonly<Record<string, unknown>>): string | undefined {
  if (/EXPIRED|NOT_YET_VALID/.test(String(certificate)))
    return "The certificate is not valid at this time. Check this machine's clock, or have the server's operator renew it."
  if (certificate === undefined && !/CERT|SSL|TLS|SIGNATURE/.test(String(system))) return undefined
  return "The TLS handshake failed. The URL must name a host of the server's certificate. Give a private authority in STELE_TLS_CA, or in `rpcTls.ca` of custodian.yaml."
}
