// A certificate authority for tests. It writes the DER of RFC 5280 itself, because `npm test` may
// need no other program, and the product's library signs only asynchronously.
import { createPrivateKey, createPublicKey, generateKeyPairSync, hash } from 'node:crypto'
import { randomBytes, sign, X509Certificate, type KeyObject } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const TAG = { integer: 2, bits: 3, octets: 4, oid: 6, utf8: 12, time: 0x17, list: 0x30, set: 0x31 }
const OID = {
  ecdsaWithSha256: '2a8648ce3d040302',
  commonName: '550403',
  subjectKeyId: '551d0e',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  authorityKeyId: '551d23',
}
const POINT_BYTES = 65
const TRUE = Buffer.of(1, 1, 0xff)

type Part = Buffer | string | readonly number[]

function der(tag: number, ...parts: Part[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)))
  const { length } = body
  const long = length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.of(tag, ...(length < 128 ? [length] : long)), body])
}
const list = (...parts: Part[]) => der(TAG.list, ...parts)
const oid = (name: keyof typeof OID) => der(TAG.oid, Buffer.from(OID[name], 'hex'))
const nameOf = (name: string) => list(der(TAG.set, list(oid('commonName'), der(TAG.utf8, name))))
const extension = (name: keyof typeof OID, value: Part, ...flags: Part[]) =>
  list(oid(name), ...flags, der(TAG.octets, value))
const publicPartOf = (key: KeyObject) =>
  createPublicKey(key).export({ type: 'spki', format: 'der' })
/** Hashes the curve's point, which ends the public part, as OpenSSL and Stele's own authority do. */
const idOf = (key: KeyObject) => hash('sha1', publicPartOf(key).subarray(-POINT_BYTES), 'buffer')

function dayOf(days: number): Buffer {
  const time = new Date(Date.now() + days * 86_400_000).toISOString()
  return der(TAG.time, time.replaceAll(/^20|[-:T]|\.\d+/g, ''))
}

/** Writes `SUBJECT.pem` and `SUBJECT.key`. The key of `issuer` is in the same folder. */
function writeCertificate(
  folder: string,
  subject: string,
  issuer: string,
  { from, until, purpose }: { from: number; until: number; purpose: Buffer },
) {
  const paths = { certificate: join(folder, `${subject}.pem`), key: join(folder, `${subject}.key`) }
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(paths.key, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 })
  const issuerKey = createPrivateKey(readFileSync(join(folder, `${issuer}.key`)))
  const algorithm = list(oid('ecdsaWithSha256'))
  const version3 = der(0xa0, der(TAG.integer, [2]))
  const extensions = list(
    extension('subjectKeyId', der(TAG.octets, idOf(privateKey))),
    extension('authorityKeyId', list(der(0x80, idOf(issuerKey)))),
    purpose,
  )
  const signed = list(
    version3,
    der(TAG.integer, [1], randomBytes(15)),
    algorithm,
    nameOf(issuer),
    list(dayOf(from), dayOf(until)),
    nameOf(subject),
    publicPartOf(privateKey),
    der(0xa3, extensions),
  )
  const whole = list(signed, algorithm, der(TAG.bits, [0], sign('sha256', signed, issuerKey)))
  writeFileSync(paths.certificate, new X509Certificate(whole).toString())
  return paths
}

/**
 * Writes `NAME.pem` and `NAME.key` into `folder`. `ca` is the path of the certificate. With
 * `parent`, the name of another authority in that folder, it is an intermediate.
 */
export function createAuthority(folder: string, name = 'ca', parent = name) {
  const isAuthority = extension('basicConstraints', list(TRUE), TRUE)
  const own = writeCertificate(folder, name, parent, { from: 0, until: 30, purpose: isAuthority })

  /**
   * A certificate for servers and clients, valid for loopback and `hosts`, from and until so many
   * days from now. Issuing the same `subject` again replaces its files, as a renewal does.
   */
  function issue(subject: string, { hosts = [] as string[], from = -1, until = 30 } = {}) {
    const loopback = der(0x87, [127, 0, 0, 1])
    const names = ['localhost', ...hosts].map((host) => der(0x82, host))
    const purpose = extension('subjectAltName', list(loopback, ...names))
    return writeCertificate(folder, subject, name, { from, until, purpose })
  }
  return { ca: own.certificate, issue }
}
