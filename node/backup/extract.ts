/** Writes the contents of a backup into a folder. */
import { mkdir, open, type FileHandle } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory } from '../../host/durable-file.ts'
import { systemClock } from '../../host/system.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { LocalBlobStore } from '../../vault/blobs/local-store.ts'
import { BLOB_STORE_DEFAULTS } from '../../vault/options.ts'
import type { BlobStage } from '../../vault/ports.ts'
import { readBackup, type BackupReport, type OpenBackup, type Progress } from './backup.ts'
import type { ContentCheck } from './check.ts'
import { isHealthLink, type Item, type Manifest } from './format.ts'
import { LedgerWriter } from './ledger-writer.ts'

/**
 * `onManifest` runs once the key files are there, so that it can refuse before the long part.
 * After a failure the folder holds a part of the backup.
 */
export async function extractBackup(
  backup: OpenBackup,
  folder: string,
  progress: Progress,
  onManifest: (manifest: Manifest) => Promise<void>,
): Promise<BackupReport> {
  const vault = new LocalBlobStore(
    { ...BLOB_STORE_DEFAULTS, directory: join(folder, 'data', 'vault'), quotaBytes: 2n ** 63n },
    { clock: systemClock, logger: silentLogger },
  )
  const folders = new Set([folder, join(folder, 'data')])
  const writing: { file?: FileHandle; blob?: BlobStage; ledger?: LedgerWriter } = {}

  async function create(path: string): Promise<FileHandle> {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    for (let at = dirname(path); !folders.has(at); at = dirname(at)) folders.add(at)
    return open(path, 'wx', 0o600)
  }

  async function write({ kind, value }: Item, check: ContentCheck): Promise<void> {
    if (kind === 'file') {
      if (isHealthLink(value.path)) return
      writing.file ??= await create(join(folder, value.path))
      await writing.file.writeFile(value.data)
      if (!value.last) return
      await writing.file.datasync()
      await writing.file.close()
      delete writing.file
    } else if (kind === 'manifest') {
      await onManifest(check.manifest)
      await vault.start()
      writing.ledger = await LedgerWriter.create(join(folder, 'data', 'ledger'), check.manifest)
    } else if (kind === 'entry') {
      await writing.ledger!.addEntry({
        index: Number(value.index),
        term: Number(value.term),
        kind: value.change ? 'change' : 'normal',
        data: value.data,
        ...(value.height === 0n ? { height: 0 } : check.tip),
      })
    } else if (kind === 'certificate') {
      await writing.ledger!.addCertificate({ height: check.tip.height, bytes: value })
    } else if (kind === 'chunk') {
      writing.blob ??= await vault.stage()
      await writing.blob.append(value)
    } else {
      await (value === null ? writing.blob?.abort() : writing.blob!.finish())
      delete writing.blob
    }
  }

  try {
    const report = await readBackup(backup, 'restoring', progress, write)
    await writing.ledger!.finish()
    for (const each of folders) await syncDirectory(each)
    return report
  } finally {
    await Promise.all([writing.file?.close(), writing.blob?.abort(), writing.ledger?.close()])
    await vault.stop()
  }
}
