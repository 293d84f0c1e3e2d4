/** Where the files of one backup are kept: a local folder, or a folder in an S3 bucket. */
import { mkdir, readdir, readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { replaceFile, syncDirectory } from '../../host/durable-file.ts'
import type { S3Client } from '../../host/s3/client.ts'
import { errorCode } from '../../primitives/error.ts'

export const SEAL = 'backup.json'
const OWN_FILE = /^(\d{6,}\.part|backup\.json)(\.new)?$/

export interface Place {
  /** What a person passes to `stele restore`. */
  readonly location: string
  /** Durable when it resolves. The file appears whole or not at all. */
  put(name: string, bytes: Uint8Array): Promise<void>
  /** Undefined if there is no such file. */
  get(name: string): Promise<Uint8Array | undefined>
  /** Removes the backup, `backup.json` first. Files that no backup has are left. */
  discard(): Promise<void>
  /** The folders in this one, without symbolic links. */
  folders(): Promise<string[]>
  at(relative: string): Place
}

const unless = (code: string) => (error: unknown) => {
  if (errorCode(error) !== code) throw error
  return undefined
}

export function folderPlace(folder: string): Place {
  const entries = async () =>
    (await readdir(folder, { withFileTypes: true }).catch(unless('ENOENT'))) ?? []
  return {
    location: folder,
    async put(name, bytes) {
      if (await mkdir(folder, { recursive: true, mode: 0o700 }))
        await syncDirectory(dirname(folder))
      await replaceFile(join(folder, name), join(folder, `${name}.new`), bytes)
    },
    get: (name) => readFile(join(folder, name)).catch(unless('ENOENT')),
    async discard() {
      await rm(join(folder, SEAL), { force: true })
      for (const { name } of await entries()) if (OWN_FILE.test(name)) await rm(join(folder, name))
      await rmdir(folder).catch(unless('ENOTEMPTY')).catch(unless('ENOENT'))
    },
    folders: async () => (await entries()).flatMap((each) => (each.isDirectory() ? each.name : [])),
    at: (relative) => folderPlace(join(folder, relative)),
  }
}

/** `client` has no prefix of its own. */
export function s3Place(client: S3Client, bucket: string, path: string): Place {
  const prefix = join('/', path, '/').slice(1)
  const names = async (): Promise<string[]> => {
    const all = []
    for await (const { key } of client.list(prefix)) all.push(key.slice(prefix.length))
    return all
  }
  const download = async (name: string): Promise<Uint8Array> => {
    const pieces = []
    for await (const piece of client.download(prefix + name)) pieces.push(piece)
    return Buffer.concat(pieces)
  }
  return {
    location: `s3://${bucket}/${prefix.slice(0, -1)}`,
    put: (name, bytes) => client.put(prefix + name, bytes),
    get: (name) => download(name).catch(unless('S3_NOT_FOUND')),
    async discard() {
      for (const name of new Set([SEAL, ...(await names())]))
        if (OWN_FILE.test(name)) await client.delete(prefix + name)
    },
    folders: async () => [
      ...new Set((await names()).flatMap((name) => /^[^/]+(?=\/)/.exec(name) ?? [])),
    ],
    at: (relative) => s3Place(client, bucket, join(prefix, relative)),
  }
}
