/** Reads and checks certificates, and keeps a listener's certificate current. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContextOptions, type Server } from 'node:tls'
import { errorCode, SteleError } from '../primitives/error.ts'
import { noteCertificates } from './certificate-expiry.ts'
import { onReload } from './reload.ts'
import { readTextFile } from './text.ts'
import { anchorPem, isRoot, lowestAuthorities } from './trust-anchors.ts'

/** Absolute paths. */
export interface ServerTlsFiles {
  readonly certificate: string
  readonly key: string
  readonly clientCa?: string
  /** Whether to ignore the authorities in `clientCa` that are above another one there. */
  readonly trustsLowestOnly?: boolean
}

/** PEM texts, under the names of `node:tls`. */
export interface Pem {
  readonly cert: string
  readonly key: string
  readonly ca?: string
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g

export const invalidTls = (message: string, details: Record<string, unknown>): SteleError =>
  new SteleError({ code: 'TLS_INVALID', message, details })

/** OpenSSL's own errors name neither the file nor what is wrong with it. */
function attempt<T>(message: string, path: string, work: () => T): T {
  try {
    return work()
  } catch (cause) {
    throw invalidTls(message, { path, reason: errorCode(cause) })
  }
}

const read = (path: string): string =>
  attempt('a certificate or key file cannot be read', path, () => readTextFile(path))

/** The file's text. Node itself ignores what it cannot parse in a list of authorities. */
export function readCertificates(path: string): string {
  const text = read(path)
  const blocks = text.match(CERTIFICATE)
  if (blocks === null) throw invalidTls('the file holds no PEM certificate', { path })
  for (const block of blocks)
    attempt('a certificate in the file is damaged', path, () => new X509Certificate(block))
  return text
}

export const parseCertificates = (path: string): X509Certificate[] =>
  readCertificates(path)
    .match(CERTIFICATE)!
    .map((block) => new X509Certificate(block))

/** Throws `TLS_INVALID` unless the two belong together and the certificate is valid now. */
export function readKeyPair(certificatePath: string, keyPath: string): Pem {
  const pair = { cert: readCertificates(certificatePath), key: read(keyPath) }
  const leaf = new X509Certificate(pair.cert)
  const key = attempt('the file holds no unencrypted PEM private key', keyPath, () =>
    createPrivateKey(pair.key),
  )
  const path = certificatePath
  if (!leaf.checkPrivateKey(key))
    throw invalidTls('the key does not belong to the certificate', { path, key: keyPath })
  if (leaf.validToDate.getTime() < Date.now())
    throw invalidTls('the certificate has expired', { path, ...describe(pair) })
  if (leaf.validFromDate.getTime() > Date.now()) {
    const validFrom = leaf.validFromDate.toISOString()
    throw invalidTls('the certificate is not valid yet; check the clock', { path, validFrom })
  }
  attempt('OpenSSL refuses the certificate', path, () => createSecureContext(pair))
  noteCertificates(path, pair.cert.match(CERTIFICATE)!)
  return pair
}

/** What the log says of a certificate. */
export function describe({ cert }: Pem): { readonly serial: string; readonly validTo: string } {
  const { serialNumber, validToDate } = new X509Certificate(cert)
  return { serial: serialNumber, validTo: validToDate.toISOString() }
}

function readAnchors(path: string, trustsLowestOnly = false): string {
  const text = readCertificates(path)
  const all = text.match(CERTIFICATE)!.map((block) => new X509Certificate(block))
  if (!trustsLowestOnly && all.some(isRoot)) return text
  const anchors = trustsLowestOnly ? lowestAuthorities(all) : all
  // Without any authority, Node would trust the public ones.
  if (anchors.length === 0)
    throw invalidTls("the chain has a gap or a circle; keep only the callers' issuer", { path })
  return anchors.map((each) => anchorPem(each, all)).join('')
}

function readServerTls({ certificate, key, clientCa, trustsLowestOnly }: ServerTlsFiles): Pem {
  const authority = clientCa !== undefined && { ca: readAnchors(clientCa, trustsLowestOnly) }
  return { ...readKeyPair(certificate, key), ...authority }
}

/** One listener's certificate. A reload affects new connections only. */
export class ServerTls {
  #pem: Pem
  #apply: (pem: Pem) => void = () => {}

  /** `name` stands in the log. Throws `TLS_INVALID`. */
  constructor(name: string, files: ServerTlsFiles) {
    this.#pem = readServerTls(files)
    onReload(name, () => {
      const pem = readServerTls(files)
      this.#apply(pem)
      this.#pem = pem
      return describe(pem)
    })
  }

  /** For `createServer`. With `clientCa`, the handshake fails without a valid certificate. */
  get options(): Pem & { readonly requestCert: boolean; readonly rejectUnauthorized: true } {
    return { ...this.#pem, requestCert: this.#pem.ca !== undefined, rejectUnauthorized: true }
  }

  /** Reloads go to `server` from now on. A new context forgets settings, hence `fixed`. */
  attach(server: object, fixed: SecureContextOptions = {}): void {
    this.#apply = (pem) => (server as Server).setSecureContext({ ...fixed, ...pem })
  }
}
