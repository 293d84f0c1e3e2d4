/** Finds the client that `mllp.certificates` names for a sender's certificate. */
import type { X509Certificate } from 'node:crypto'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import type { MllpConfig } from '../config/mllp.ts'
import { findSubjectFault } from './subject-form.ts'

/** Gives the client id for a verified certificate. Undefined refuses the sender. */
export type ClientOf = (certificate: X509Certificate | undefined) => string | undefined

const byFingerprint = (hex: string): string => `sha256 ${hex.replaceAll(':', '').toLowerCase()}`

/** Normalizes a subject for lookup. Java and Windows print a space after each separating comma. */
const bySubject = (name: string): string =>
  `subject ${name.replaceAll(/(\\.)|, +/g, (_match, escaped?: string) => escaped ?? ',')}`

/**
 * The subject as RFC 4514 writes it. Node lists the parts in the opposite order, and escapes line
 * ends, commas and plus signs within values. It gives no text for an empty subject.
 */
const subjectOf = ({ subject = '' }: Partial<X509Certificate>): string =>
  subject
    .split('\n')
    .map((part) => part.split(' + ').reverse().join('+'))
    .reverse()
    .join(',')

function requireOpenSslForm(key: string, subject: string): void {
  const fault = findSubjectFault(subject)
  if (fault === undefined) return
  const command = 'openssl x509 -in FILE -noout -subject -nameopt RFC2253,-esc_msb'
  throw invalidConfig(key, `can match no certificate: ${fault}. Copy it from \`${command}\``)
}

/** Checks the configured certificates, and returns the lookup. Throws `CONFIG_INVALID`. */
export function clientsByCertificate({ clients }: GatewayConfig, mllp: MllpConfig): ClientOf {
  const requireClient = (key: string, client: string): void => {
    if (!clients.some(({ id }) => id === client))
      throw invalidConfig(key, 'must be an id in `clients`')
  }
  requireClient('mllp.client', mllp.client)
  if (mllp.certificates === undefined) return () => mllp.client
  if (mllp.clientCa === undefined) throw invalidConfig('mllp.certificates', 'needs `mllp.clientCa`')

  const listed = new Map<string, string>()
  for (const [at, { subject, fingerprint, client = mllp.client }] of mllp.certificates.entries()) {
    const key = `mllp.certificates.${at}`
    if ((subject === undefined) === (fingerprint === undefined))
      throw invalidConfig(key, 'must have either `subject` or `fingerprint`')
    requireClient(`${key}.client`, client)
    if (subject !== undefined) requireOpenSslForm(`${key}.subject`, subject)
    const name = subject === undefined ? byFingerprint(fingerprint!) : bySubject(subject)
    if (listed.has(name)) throw invalidConfig(key, 'repeats an earlier entry')
    listed.set(name, client)
  }
  return (certificate) =>
    certificate &&
    (listed.get(byFingerprint(certificate.fingerprint256)) ??
      listed.get(bySubject(subjectOf(certificate))))
}
