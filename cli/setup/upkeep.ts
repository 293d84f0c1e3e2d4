/** Opens an institution's own offline folder, and renews its certificates. */
import { describe, lastValidTo, parseCertificates } from '../../host/tls.ts'
import { exists } from '../../host/files.ts'
import { plainYaml, setYamlValue } from '../../host/yaml-writer.ts'
import { readText } from '../../host/yaml.ts'
import { keyPassphrase } from '../../keystore/key-passphrase.ts'
import { SteleError } from '../../primitives/error.ts'
import { usage } from '../support/usage.ts'
import { certificateFor, writeCertificate, type GivenTls } from './certificates.ts'
import { offlinePaths, openOffline, type Authority, type Recovery } from './offline.ts'
import { hostNames, readSite, SITE_FILES, sitePaths, type Site } from './site.ts'

export interface UpkeepOptions extends GivenTls {
  readonly dir: string
  readonly offline?: string
  readonly governancePassphraseFile?: string
}

interface Offline {
  readonly folder: string
  readonly passphrase: string
}

/** Finds the offline folder, and gets its passphrase. */
export async function findOffline(options: UpkeepOptions): Promise<Offline> {
  const site = readSite(options.dir)
  const { offline: folder = site.offline, governancePassphraseFile: passphraseFile } = options
  if (!exists(folder)) throw usage(`${folder} is missing; name the offline folder with --offline`)
  return { folder, passphrase: await keyPassphrase('governance', { passphraseFile }) }
}

/** Opens the offline folder, and refuses that of another institution. */
export async function openOwn(dir: string, { folder, passphrase }: Offline): Promise<Recovery> {
  const site = readSite(dir)
  const recovery = await openOffline(folder, passphrase).catch((error: unknown) => {
    const path = offlinePaths(folder).recovery
    const isLocked = error instanceof SteleError && error.code === 'KEYSTORE_WRONG_PASSPHRASE'
    if (!isLocked || error.details['path'] !== path) throw error
    const message =
      'this file has another passphrase than the governance key; if that passphrase is lost, move the file away and run `stele setup save`'
    throw new SteleError({ code: error.code, message, details: { path } })
  })
  if (recovery.site.name !== site.name) throw usage(`${folder} belongs to ${recovery.site.name}`)
  return { ...recovery, site }
}

/**
 * Makes a new private authority if the institution uses one, because only the lost offline folder
 * had its key. The next renewal or restore puts it to use.
 */
export async function replaceLostAuthority(
  dir: string,
  site: Site,
): Promise<Authority | undefined> {
  const { ca } = sitePaths(dir)
  if (!exists(ca)) return undefined
  const { createAuthority, ROOT_NAME } = await import('./authority.ts')
  const isPrivate = parseCertificates(ca).some(({ subject }) => subject.endsWith(`CN=${ROOT_NAME}`))
  if (!isPrivate) return undefined
  return { ...(await createAuthority(site.name, hostNames(site))), replaces: readText(ca) }
}

/** Makes custodian.yaml trust and announce `tls/ca.pem` if, and only if, that file exists. */
export async function followAuthority(dir: string): Promise<void> {
  const { custodian, ca: path } = sitePaths(dir)
  if (!exists(custodian)) return
  const ca = exists(path) ? SITE_FILES.ca : undefined
  const { rpcTls = {}, announce } = plainYaml(custodian) as Record<string, { ca?: string }>
  for (const [key, value] of Object.entries({ rpcTls, announce }))
    if (value !== undefined && value.ca === (ca === undefined ? SITE_FILES.ca : undefined))
      await setYamlValue(custodian, [key], { ...value, ca })
}

export async function renewCertificate(options: UpkeepOptions) {
  const { dir, certificate, key, ca } = options
  const isGiven = (certificate ?? key ?? ca) !== undefined
  const issuer: Pick<Recovery, 'site' | 'authority'> = isGiven
    ? { site: readSite(dir) }
    : await openOwn(dir, await findOffline(options))
  const pem = await certificateFor(issuer, options)
  const path = sitePaths(dir).ca
  const present = exists(path) ? readText(path) : undefined
  const authorityChanged = pem.ca !== present
  const replacesLost = present !== undefined && issuer.authority?.replaces === present
  if (authorityChanged && !isGiven && !replacesLost)
    throw usage('the present certificate has another authority; give --certificate and --key')
  await writeCertificate(dir, pem)
  await followAuthority(dir)
  return { ...describe(pem), lastValidTo: lastValidTo(pem.cert), authorityChanged }
}
