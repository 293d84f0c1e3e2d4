/** Makes the authorities in a `clientCa` file the anchors of trust, even without their root. */
import type { X509Certificate } from 'node:crypto'

/** OpenSSL's trust settings in DER: a list of trusted uses, with only client authentication. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex')

const hasIssued = (issuer: X509Certificate, issued: X509Certificate): boolean =>
  issued.checkIssued(issuer) && issued.verify(issuer.publicKey)

/** Leaves out each authority that is above another, because it would admit that one's siblings. */
export function lowestAuthorities(all: readonly X509Certificate[]): X509Certificate[] {
  const intermediates = all.filter((each) => each.ca && !hasIssued(each, each))
  return all.filter((each) => !intermediates.some((below) => hasIssued(each, below)))
}

/**
 * The PEM text of `authority`, as one of `all`. OpenSSL ends a chain at an intermediate only if it
 * is marked as trusted, and Node's servers ignore the option `allowPartialTrustChain`.
 */
export function anchorPem(authority: X509Certificate, all: readonly X509Certificate[]): string {
  const isTopIntermediate = authority.ca && !all.some((each) => hasIssued(each, authority))
  // OpenSSL does not check the dates of a marked intermediate.
  const hasExpired = authority.validToDate.getTime() < Date.now()
  if (!isTopIntermediate || hasExpired) return authority.toString()
  const marked = Buffer.concat([authority.raw, TRUSTED_FOR_CLIENTS]).toString('base64')
  const lines = marked.replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`
}
