/** Restores an institution of `stele setup`, whose offline folder holds every passphrase. */
import { keyPassphrase } from '../../../keystore/key-passphrase.ts'
import { certificateFor, type GivenTls } from '../../setup/certificates.ts'
import { furnishSite } from '../../setup/furnish.ts'
import { offlinePaths, openOffline } from '../../setup/offline.ts'
import { sitePaths } from '../../setup/site.ts'
import type { ReplacementOptions } from './replacement.ts'

type Options = ReplacementOptions & GivenTls & { readonly rpc?: string }

export type OpenSite = Awaited<ReturnType<typeof openSite>>

/** `furnish` writes secrets, TLS files and units, and returns the options that name them. */
export async function openSite(offline: string, options: Options) {
  const passphraseFile = options.governancePassphraseFile
  const recovery = await openOffline(offline, await keyPassphrase('governance', { passphraseFile }))
  // A missing certificate should show before anything is written.
  if (options.rpc !== undefined) await certificateFor(recovery, options)
  return {
    recovery,
    backupPassphrase: recovery.passphrases.backup,
    async furnish(folder: string, address = options.address?.[0]): Promise<ReplacementOptions> {
      const site = { ...recovery.site, address: address ?? recovery.site.address }
      await furnishSite(folder, { ...recovery, site }, { ...options, offline })
      return {
        ...options,
        governance: offlinePaths(offline).governance,
        governanceKey: recovery.governance,
        nodePassphraseFile: sitePaths(folder).nodePassphrase,
        operatorPassphraseFile: sitePaths(folder).operatorPassphrase,
      }
    },
  }
}
