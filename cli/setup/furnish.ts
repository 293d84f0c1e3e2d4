/** Writes what a new and a restored institution have in common: secrets, TLS and units. */
import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { writeDurably } from '../../host/durable-file.ts'
import { certificateFor, writeCertificate, type GivenTls } from './certificates.ts'
import { SERVICE_KEYS, type Recovery } from './offline.ts'
import { sitePaths, writeSiteFile } from './site.ts'
import { writeUnits } from './units.ts'

export const newSecret = (): string => randomBytes(32).toString('hex')

/** Writes no key file and no configuration, and `site.json` last. Safe to repeat. */
export async function furnishSite(
  dir: string,
  recovery: Recovery,
  options: GivenTls & { readonly offline: string },
): Promise<void> {
  const paths = sitePaths(dir)
  const site = { ...recovery.site, offline: resolve(options.offline) }
  const pem = await certificateFor(recovery, options)
  for (const path of [paths.statusToken, paths.key, paths.socket])
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  for (const key of SERVICE_KEYS)
    await writeSiteFile(paths[`${key}Passphrase`], `${recovery.passphrases[key]}\n`)
  await writeDurably(paths.statusToken, `${newSecret()}\n`)
  await writeCertificate(dir, pem)
  await writeUnits(dir, site)
  await writeSiteFile(paths.site, `${JSON.stringify(site, null, 2)}\n`)
}
