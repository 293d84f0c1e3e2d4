/** A private certificate authority that can certify only one institution's host names. */
import 'reflect-metadata'
import { createPrivateKey, KeyObject } from 'node:crypto'
import { isIP } from 'node:net'
import * as x509 from '@peculiar/x509'
import { CLOCK_MARGIN_MS } from '../../host/certificate-series.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { Authority, CertifiedKey } from './offline.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const AUTHORITY_DAYS = 7300
const CERTIFICATE_DAYS = 397
const SERIES_LENGTH = 5
/** The next certificate takes over while its predecessor still has a month left. */
const RENEWAL_DAYS = 365
/** The common name of an institution's root certificate. */
export const ROOT_NAME = 'Stele private authority'

/** A DER value of less than 64 KiB. The library has no class for name constraints. */
function der(tag: number, ...parts: Uint8Array[]): Uint8Array<ArrayBuffer> {
  const body = Buffer.concat(parts)
  const size = body.length
  const length = size < 128 ? [size] : size < 256 ? [0x81, size] : [0x82, size >> 8, size & 0xff]
  return Uint8Array.of(tag, ...length, ...body)
}

/** RFC 5280, 4.2.1.10. A kind of name that is not listed is allowed, so all IPs are excluded. */
function nameConstraints(names: readonly string[]): x509.Extension {
  const permitted = names.map((name) => der(0x30, der(0x82, Buffer.from(name))))
  const excluded = [8, 32].map((bytes) => der(0x30, der(0x87, new Uint8Array(bytes))))
  const value = der(0x30, der(0xa0, ...permitted), der(0xa1, ...excluded))
  return new x509.Extension('2.5.29.30', true, value)
}

interface Signer {
  readonly certificate: x509.X509Certificate
  readonly key: CryptoKey
}

async function signerOf(authority: CertifiedKey): Promise<Signer> {
  const pkcs8 = createPrivateKey(authority.key).export({ type: 'pkcs8', format: 'der' })
  const key = await crypto.subtle.importKey('pkcs8', pkcs8, ALGORITHM, false, ['sign'])
  return { certificate: new x509.X509Certificate(authority.cert), key }
}

const newKeys = (): Promise<CryptoKeyPair> => crypto.subtle.generateKey(ALGORITHM, true, ['sign'])

/** Without `term`, the certificate has new keys and starts now. */
async function certify(
  subject: string,
  days: number,
  extensions: readonly x509.Extension[],
  by?: Signer,
  term?: { readonly keys: CryptoKeyPair; readonly startMs: number },
): Promise<CertifiedKey> {
  const { publicKey, privateKey } = term?.keys ?? (await newKeys())
  const startMs = term?.startMs ?? Date.now()
  const made = await x509.X509CertificateGenerator.create({
    subject,
    issuer: by?.certificate.subjectName ?? subject,
    notBefore: new Date(startMs - CLOCK_MARGIN_MS),
    notAfter: new Date(startMs + days * DAY_MS),
    publicKey,
    signingKey: by?.key ?? privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      ...extensions,
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(by?.certificate.publicKey ?? publicKey),
    ],
  })
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' })
  return { cert: `${made.toString('pem')}\n`, key: String(key) }
}

/**
 * Java ignores the name constraints of a root. So the root signs one intermediate that has them too,
 * and its key is discarded. The root's own constraints show an importer what it will trust.
 */
export async function createAuthority(
  institution: string,
  names: readonly string[],
): Promise<Authority> {
  const create = (name: string, pathLength: number, by?: Signer): Promise<CertifiedKey> => {
    const extensions = [
      new x509.BasicConstraintsExtension(true, pathLength, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      nameConstraints(names),
    ]
    return certify(`O=${institution}, CN=${name}`, AUTHORITY_DAYS, extensions, by)
  }
  const root = await create(ROOT_NAME, 1)
  const issuer = await create('Stele issuing authority', 0, await signerOf(root))
  return { ...issuer, root: root.cert }
}

/** Only a custodian and its gateways trust this one, so it needs no name constraints. */
export const createLinkAuthority = (member: number) =>
  certify(`CN=Stele custodian of member ${member}`, AUTHORITY_DAYS, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
  ])

/** Five consecutive certificates for one new key, as the file that `CertificateSeries` reads. */
export async function issueCertificates(
  authority: Authority,
  names: readonly string[],
  use: 'serverAuth' | 'clientAuth' = 'serverAuth',
): Promise<CertifiedKey> {
  const extensions = [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage[use]]),
    new x509.SubjectAlternativeNameExtension(
      names.map((value) => ({
        type: use === 'serverAuth' && isIP(value) ? ('ip' as const) : ('dns' as const),
        value,
      })),
    ),
  ]
  const signer = await signerOf(authority)
  const keys = await newKeys()
  const issue = (year: number): Promise<CertifiedKey> => {
    const startMs = Date.now() + year * RENEWAL_DAYS * DAY_MS
    return certify('CN=Stele services', CERTIFICATE_DAYS, extensions, signer, { keys, startMs })
  }
  const first = await issue(0)
  const blocks = authority.root === undefined ? [first.cert] : [first.cert, authority.cert]
  for (let year = 1; year < SERIES_LENGTH; year++) blocks.push((await issue(year)).cert)
  return { cert: blocks.join(''), key: first.key }
}
