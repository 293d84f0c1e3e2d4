/** Renews an institution's certificate, and keeps its offline folder current. */
import { describe } from '../../host/tls.ts'
import { exists } from '../../host/files.ts'
import { plainYaml, setYamlValue } from '../../host/yaml-writer.ts'
import { readText } from '../../host/yaml.ts'
import { keyPassphrase, ownMasterPassphrase, ownPassphrase } from '../../keystore/key-passphrase.ts'
import { readKeys } from '../../keystore/keys.ts'
import { usage } from '../support/usage.ts'
import { certificateFor, writeCertificate, type GivenTls } from './certificates.ts'
import { openOffline, writeRecovery } from './offline.ts'
import { loadConfigs } from './services.ts'
import { readSite, SITE_FILES, sitePaths } from './site.ts'

export interface UpkeepOptions extends GivenTls {
  readonly dir: string
  readonly offline?: string
  readonly governancePassphraseFile?: string
}

async function openOwn({ dir, offline, governancePassphraseFile: passphraseFile }: UpkeepOptions) {
  const site = readSite(dir)
  const folder = offline ?? site.offline
  if (!exists(folder)) throw usage(`${folder} is missing; name the offline folder with --offline`)
  const passphrase = await keyPassphrase('governance', { passphraseFile })
  const recovery = await openOffline(folder, passphrase)
  if (recovery.site.name !== site.name) throw usage(`${folder} belongs to ${recovery.site.name}`)
  return { folder, passphrase, recovery: { ...recovery, site } }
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
  const issuer = isGiven ? { site: readSite(dir) } : (await openOwn(options)).recovery
  const pem = await certificateFor(issuer, options)
  const path = sitePaths(dir).ca
  const authorityChanged = pem.ca !== (exists(path) ? readText(path) : undefined)
  if (authorityChanged && !isGiven)
    throw usage('the present certificate has another authority; give --certificate and --key')
  await writeCertificate(dir, pem)
  await followAuthority(dir)
  return { ...describe(pem), authorityChanged }
}

/** Finds each passphrase as its service does. Returns the offline folder. */
export async function savePassphrases(options: UpkeepOptions): Promise<string> {
  const { node, custodian, backup } = loadConfigs(options.dir)
  const { folder, passphrase, recovery } = await openOwn(options)
  const old = recovery.passphrases
  const passphrases = {
    node: (await ownPassphrase('node', node)) ?? old.node,
    operator: (await ownPassphrase('operator', custodian)) ?? old.operator,
    master: (await ownMasterPassphrase(custodian)) ?? old.master,
    backup: (await ownPassphrase('backup', backup ?? {})) ?? old.backup,
  }
  await readKeys(custodian.operator, 'operator', passphrases.operator)
  await writeRecovery(folder, { ...recovery, passphrases }, passphrase)
  return folder
}
