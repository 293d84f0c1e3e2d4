/** Makes the authorities in a `clientCa` file the anchors of trust, even without their root. */
import type { X509Certificate } from 'node:crypto'

/** OpenSSL's trust settings in DER: a list of trusted uses, with only client authentication. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex')
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'

const hasIssued = (issuer: X509Certificate, issued: X509Certificate): boolean =>
  issued.checkIssued(issuer) && issued.verify(issuer.publicKey)

export const isRoot = (authority: X509Certificate): boolean => hasIssued(authority, authority)

/** By name too, because an authority's earlier key has issued its own intermediates. */
const isAbove = (upper: X509Certificate, lower: X509Certificate): boolean =>
  hasIssued(upper, lower) || (lower.issuer === upper.subject && lower.subject !== upper.subject)

/** An authority, and all that are above it. */
function chainOf(authority: X509Certificate, all: readonly X509Certificate[]): X509Certificate[] {
  const chain = new Set([authority])
  for (const below of chain) for (const each of all) if (hasIssued(each, below)) chain.add(each)
  return [...chain]
}

/**
 * Leaves out each authority that is above another, because it would admit that one's siblings.
 * Empty if that cannot be told: any but a sibling may be above an authority whose chain has a gap.
 */
export function lowestAuthorities(all: readonly X509Certificate[]): X509Certificate[] {
  const intermediates = all.filter((each) => each.ca && !isRoot(each))
  const lowest = all.filter((each) => !intermediates.some((below) => isAbove(each, below)))
  const hasGap = intermediates.some((each) => !chainOf(each, all).some(isRoot))
  const areSiblings = lowest.every((each) => !isRoot(each) && each.issuer === lowest[0]!.issuer)
  return hasGap && !areSiblings ? [] : lowest
}

function mayIssueClients({ validFromDate, validToDate, keyUsage }: X509Certificate): boolean {
  const now = new Date()
  return validFromDate <= now && now <= validToDate && (keyUsage?.includes(CLIENT_AUTH) ?? true)
}

/**
 * The PEM text of `authority`, as one of `all`. OpenSSL ends a chain at an intermediate only if it
 * is marked as trusted, and Node's servers ignore the option `allowPartialTrustChain`.
 */
export function anchorPem(authority: X509Certificate, all: readonly X509Certificate[]): string {
  // OpenSSL checks neither the dates nor the uses of a marked intermediate and those above it.
  if (!authority.ca || isRoot(authority) || !chainOf(authority, all).every(mayIssueClients))
    return authority.toString()
  const marked = Buffer.concat([authority.raw, TRUSTED_FOR_CLIENTS]).toString('base64')
  const lines = marked.replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`
}
