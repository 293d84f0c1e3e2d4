/** Reads and checks certificates, and keeps a listener's certificate current. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { createSecureContext, type SecureContextOptions, type Server } from 'node:tls'
import { errorCode, SteleError } from '../primitives/error.ts'
import { noteCertificates } from './certificate-expiry.ts'
import { CertificateSeries } from './certificate-series.ts'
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

/** A PEM key, and its consecutive certificates. */
export interface KeySeries {
  readonly key: string
  readonly series: CertificateSeries
}

export const seriesIn = (text: string): CertificateSeries =>
  new CertificateSeries(text.match(CERTIFICATE)!)

export const currentPair = ({ key, series }: KeySeries): Pem => ({
  cert: series.current().chain.join(''),
  key,
})

/** Throws `TLS_INVALID` unless the two belong together and a certificate is valid now. */
export function readKeySeries(
  path: string,
  keyPath: string,
  { mayBeExpired = false } = {},
): KeySeries {
  const text = readCertificates(path)
  const series = attempt('a certificate in the file is damaged', path, () => seriesIn(text))
  const key = read(keyPath)
  const pair = currentPair({ key, series })
  const leaf = new X509Certificate(pair.cert)
  const privateKey = attempt('the file holds no unencrypted PEM private key', keyPath, () =>
    createPrivateKey(key),
  )
  if (!leaf.checkPrivateKey(privateKey))
    throw invalidTls('the key does not belong to the certificate', { path, key: keyPath })
  if (series.hasExpired() && !mayBeExpired)
    throw invalidTls('the certificate has expired', { path, ...describe(pair) })
  if (leaf.validFromDate.getTime() > Date.now()) {
    const validFrom = leaf.validFromDate.toISOString()
    throw invalidTls('the certificate is not valid yet; check the clock', { path, validFrom })
  }
  for (const cert of series.chains())
    attempt('OpenSSL refuses the certificate', path, () => createSecureContext({ cert, key }))
  noteCertificates(path, series.last().chain)
  return { key, series }
}

/** The key with today's certificate, for a single use. Throws `TLS_INVALID`. */
export const readKeyPair = (certificatePath: string, keyPath: string): Pem =>
  currentPair(readKeySeries(certificatePath, keyPath))

/** When the last certificate in a PEM text ends, in ISO 8601. */
export const lastValidTo = (text: string): string =>
  new Date(seriesIn(text).last().endMs).toISOString()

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

interface LoadedTls {
  readonly series: CertificateSeries
  /** Returns the same object until the next certificate is due. */
  readonly pem: () => Pem
}

function readServerTls(files: ServerTlsFiles, options?: { mayBeExpired: boolean }): LoadedTls {
  const { clientCa, trustsLowestOnly } = files
  const authority = clientCa !== undefined && { ca: readAnchors(clientCa, trustsLowestOnly) }
  const { key, series } = readKeySeries(files.certificate, files.key, options)
  return { series, pem: series.follow((cert) => ({ cert, key, ...authority })) }
}

/** This process's listeners that close when their certificate expires. */
const listeners = new Set<ServerTls>()

/** The readiness check `certificate`. A process that serves no TLS has none. */
export function certificateChecks(): { name: string; ok: boolean; text: string }[] {
  if (listeners.size === 0) return []
  const closed = [...listeners].filter((each) => each.hasExpired()).map(({ name }) => name)
  const ok = closed.length === 0
  const text = ok ? 'valid' : `has expired; closed until it is renewed: ${closed.join(', ')}`
  return [{ name: 'certificate', ok, text }]
}

/** One listener's certificates. A reload, a successor or an expiry affects new connections only. */
export class ServerTls {
  readonly name: string
  #loaded: LoadedTls

  /** `name` stands in the log. Throws `TLS_INVALID`, but not for an expired certificate. */
  constructor(name: string, files: ServerTlsFiles) {
    this.name = name
    this.#loaded = readServerTls(files, { mayBeExpired: true })
    onReload(name, () => {
      this.#loaded = readServerTls(files)
      return describe(this.#loaded.pem())
    })
  }

  /** For `createServer`. With `clientCa`, the handshake fails without a valid certificate. */
  get options(): Pem & { readonly requestCert: boolean; readonly rejectUnauthorized: true } {
    const pem = this.#loaded.pem()
    return { ...pem, requestCert: pem.ca !== undefined, rejectUnauthorized: true }
  }

  hasExpired(): boolean {
    return this.#loaded.series.hasExpired()
  }

  /**
   * Gives each connection to `server` the current certificate, even an expired one. A health
   * listener must stay open, or a liveness probe would have the whole process killed.
   * A new context forgets settings, hence `fixed`.
   */
  keepCurrent(server: object, fixed: SecureContextOptions = {}): void {
    const listener = server as Server
    let applied = this.#loaded.pem()
    listener.prependListener('connection', () => {
      const pem = this.#loaded.pem()
      if (pem !== applied) listener.setSecureContext({ ...fixed, ...pem })
      applied = pem
    })
  }

  /** Like `keepCurrent`, but `server` serves no new connection while its certificate is expired. */
  attach(server: object, fixed: SecureContextOptions = {}): void {
    const listener = server as Server
    this.keepCurrent(listener, fixed)
    // The handshake still takes place, so that the caller's error names the expiry.
    listener.on('secureConnection', (socket: Socket) => {
      if (this.hasExpired()) socket.destroy()
    })
    listener.on('listening', () => listeners.add(this))
    listener.on('close', () => listeners.delete(this))
  }
}
