/** The folder that leaves the machine. With its passphrase and a backup, it restores everything. */
import { resolve } from 'node:path'
import { readKeys } from '../../keystore/keys.ts'
import { openKeystoreFile, sealJson, writeKeystore } from '../../keystore/keystore.ts'
import type { Site } from './site.ts'

export const RECOVERY_KIND = 'stele-recovery'
export const SERVICE_KEYS = ['node', 'operator', 'master', 'backup'] as const

/** PEM texts. */
export interface CertifiedKey {
  readonly cert: string
  readonly key: string
}

export interface Authority extends CertifiedKey {
  /** The certificate above it. Absent in a folder of release 0.3.0, whose authority is a root. */
  readonly root?: string
  /** The root of the authority that was lost with an earlier offline folder. */
  readonly replaces?: string
}

export interface Recovery {
  readonly site: Site
  readonly passphrases: Readonly<Record<(typeof SERVICE_KEYS)[number], string>>
  /** Absent if the institution brought its own certificate. */
  readonly authority?: Authority
}

export const offlinePaths = (folder: string) => ({
  governance: resolve(folder, 'governance.json'),
  recovery: resolve(folder, 'recovery.json'),
})

/** Replaces the file. Only these three fields are stored, so `openOffline`'s result will do. */
export async function writeRecovery(
  folder: string,
  { site, passphrases, authority }: Recovery,
  passphrase: string,
): Promise<void> {
  const text = await sealJson(RECOVERY_KIND, {}, { site, passphrases, authority }, passphrase)
  await writeKeystore(offlinePaths(folder).recovery, text, { replace: true })
}

/** Throws `KEYSTORE_*`. */
export async function openOffline(
  folder: string,
  passphrase: string,
): Promise<Recovery & { readonly governance: Uint8Array }> {
  const paths = offlinePaths(folder)
  const { governance } = await readKeys(paths.governance, 'governance', passphrase)
  const { secret } = await openKeystoreFile(paths.recovery, RECOVERY_KIND, passphrase)
  return { ...(secret as Recovery), governance }
}
