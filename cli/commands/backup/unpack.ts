/** Fills the folder of a restore from a backup. */
import type { BackupReport } from '../../../node/backup/backup.ts'
import { extractBackup } from '../../../node/backup/extract.ts'
import { followAuthority } from '../../setup/upkeep.ts'
import type { OpenSite } from './offline.ts'
import { open, progress, type BackupOptions } from './options.ts'
import {
  prepareReplacement,
  writeConfigs,
  type Replacement,
  type ReplacementOptions,
} from './replacement.ts'
import { fillFolder } from './restore-folder.ts'

export interface Unpacked {
  readonly report: BackupReport
  /** Undefined without `rpc`, when only the data is unpacked. */
  readonly replacement: Replacement | undefined
  /** The files that the configuration names, and that a backup does not hold. */
  readonly missing: string[] | undefined
}

export async function unpackBackup(
  location: string,
  folder: string,
  options: BackupOptions & ReplacementOptions & { readonly rpc?: string },
  site: OpenSite | undefined,
): Promise<Unpacked> {
  const backup = await open(location, options, site?.backupPassphrase)
  return fillFolder(folder, async () => {
    let replacement: Replacement | undefined
    const report = await extractBackup(backup, folder, progress(), async (manifest) => {
      if (options.rpc === undefined) return
      const furnished = (await site?.furnish(folder)) ?? options
      replacement = await prepareReplacement(folder, manifest, options.rpc, furnished)
    })
    const missing =
      replacement && (await writeConfigs(folder, report.manifest, replacement, options))
    if (site && replacement) await followAuthority(folder)
    return { report, replacement, missing }
  })
}
