/** Opens the governance key of an institution that `stele setup` made. */
import { exists } from '../../../host/files.ts'
import { keyPassphrase } from '../../../keystore/key-passphrase.ts'
import { offlinePaths, openOffline } from '../../setup/offline.ts'
import { readSite } from '../../setup/site.ts'
import { usage } from '../../support/usage.ts'

export interface OfflineOptions {
  readonly dir: string
  readonly offline?: string | undefined
  readonly governancePassphraseFile?: string | undefined
}

export async function offlineGovernanceKey(options: OfflineOptions): Promise<Uint8Array> {
  const own = readSite(options.dir)
  const { offline = own.offline, governancePassphraseFile: passphraseFile } = options
  if (!exists(offlinePaths(offline).governance))
    throw usage(
      `${offline} has no governance key; attach the offline folder, and name it with --offline`,
    )
  const { governance, site } = await openOffline(
    offline,
    await keyPassphrase('governance', { passphraseFile }),
  )
  if (site.name !== own.name) throw usage(`${offline} belongs to ${site.name}, not to ${own.name}`)
  return governance
}
