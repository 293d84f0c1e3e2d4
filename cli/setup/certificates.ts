/** Checks or issues an institution's certificate, and puts it where the services read it. */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { duplexPair } from 'node:stream'
import { connect, createSecureContext, TLSSocket } from 'node:tls'
import { currentPair, invalidTls, readCertificates, readKeySeries } from '../../host/tls.ts'
import { seriesIn, type Pem } from '../../host/tls.ts'
import { errorCode } from '../../primitives/error.ts'
import { usage } from '../support/usage.ts'
import type { Recovery } from './offline.ts'
import { hostNames, sitePaths, writeSiteFile } from './site.ts'

/** Paths of PEM files. */
export interface GivenTls {
  readonly certificate?: string | undefined
  readonly key?: string | undefined
  readonly ca?: string | undefined
}

/** The authority's file gets published, so a key in the same file must not come along. */
const onlyCertificates = (text: string): string =>
  `${text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g)!.join('\n')}\n`

/** A handshake in memory, so that the chain is judged exactly as a caller will judge it. */
async function checkServes({ cert, key, ca }: Pem, servername: string): Promise<void> {
  const [near, far] = duplexPair()
  const secureContext = createSecureContext(currentPair({ key, series: seriesIn(cert) }))
  const server = new TLSSocket(far, { isServer: true, secureContext })
  const client = connect({ socket: near, servername, ca, rejectUnauthorized: true })
  server.on('error', (error) => client.destroy(error))
  try {
    await once(client, 'secureConnect')
  } catch (error) {
    const reason = errorCode(error) ?? ''
    const hint = /UNABLE_TO|SELF_SIGNED/.test(reason)
      ? "; append the intermediates to it, and give a private authority's root with --ca"
      : ''
    const cause = (error as Error).message.split(';')[0]
    throw invalidTls(`callers of ${servername} would refuse the certificate: ${cause}${hint}`, {
      reason,
    })
  } finally {
    client.destroy()
    server.destroy()
  }
}

/** The given certificate, or else a series from the private authority. Throws `TLS_INVALID`. */
export async function certificateFor(
  { site, authority }: Pick<Recovery, 'site' | 'authority'>,
  { certificate, key, ca }: GivenTls,
): Promise<Pem> {
  let pem: Pem
  if (certificate !== undefined && key !== undefined) {
    const trust = ca !== undefined && { ca: onlyCertificates(readCertificates(ca)) }
    const checked = readKeySeries(certificate, key)
    pem = { cert: checked.series.toString(), key: checked.key, ...trust }
  } else if (authority !== undefined && (certificate ?? key ?? ca) === undefined) {
    const { issueCertificates } = await import('./authority.ts')
    const issued = await issueCertificates(authority, hostNames(site))
    pem = { ...issued, ca: authority.root ?? authority.cert }
  } else throw usage(`give both --certificate and --key, for ${hostNames(site).join(', ')}`)
  for (const name of hostNames(site)) await checkServes(pem, name)
  return pem
}

export async function writeCertificate(dir: string, { cert, key, ca }: Pem): Promise<void> {
  const paths = sitePaths(dir)
  await (ca === undefined ? rm(paths.ca, { force: true }) : writeSiteFile(paths.ca, ca))
  await writeSiteFile(paths.key, key)
  await writeSiteFile(paths.certificate, cert)
}
