/** Where the files of one backup are kept: a local folder, or a folder in an S3 bucket. */
import { mkdir, readdir, readFile, rm, rmdir, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { replaceFile, syncDirectory } from '../../host/durable-file.ts'
import type { S3Client } from '../../host/s3/client.ts'
import type { S3Config } from '../../host/s3/config.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'

export const SEAL = 'backup.json'
const OWN_FILE = /^(\d{6,}\.part|backup\.json)(\.new)?$/
const PART = /^\d{6,}\.part$/
const S3_URL = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:\/[\w-][\w.-]*)*)\/?$/

export interface BackupStorage {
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
  /** The names and sizes of the backup's parts. */
  parts(): Promise<Map<string, number>>
  at(relative: string): BackupStorage
}

export const unless = (code: string) => (error: unknown) => {
  if (errorCode(error) !== code) throw error
  return undefined
}

export const isUrl = (location: string): boolean => /^\w+:\/\//.test(location)

type S3Access = {
  [Key in Exclude<keyof S3Config, 'bucket' | 'prefix'>]?: S3Config[Key] | undefined
}

/** Throws `USAGE_CHOICE`. */
export async function placeAt(
  location: string,
  {
    endpoint,
    region,
    credentialsFile,
    virtualHosted = false,
    allowInsecure = false,
  }: S3Access = {},
): Promise<BackupStorage> {
  if (!isUrl(location)) return folderPlace(resolve(location))
  const usage = (message: string) => new SteleError({ code: 'USAGE_CHOICE', message })
  const [, bucket, path] = S3_URL.exec(location) ?? []
  if (bucket === undefined) throw usage('give a local folder, or s3://BUCKET/FOLDER')
  if (endpoint === undefined)
    throw usage('an s3:// location needs --s3-endpoint, or backup.s3 for the schedule')
  const { S3Client } = await import('../../host/s3/client.ts')
  const optional = { ...(region && { region }), ...(credentialsFile && { credentialsFile }) }
  const client = new S3Client({ endpoint, bucket, virtualHosted, allowInsecure, ...optional })
  return s3Place(client, bucket, path!)
}

export function folderPlace(folder: string): BackupStorage {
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
    async parts() {
      const sizes = new Map<string, number>()
      for (const { name } of await entries())
        if (PART.test(name)) sizes.set(name, (await stat(join(folder, name))).size)
      return sizes
    },
    at: (relative) => folderPlace(join(folder, relative)),
  }
}

/** `client` has no prefix of its own. */
function s3Place(client: S3Client, bucket: string, path: string): BackupStorage {
  const prefix = join('/', path, '/').slice(1)
  const sizes = async (): Promise<[string, number][]> => {
    const all: [string, number][] = []
    for await (const { key, size } of client.list(prefix))
      all.push([key.slice(prefix.length), size])
    return all
  }
  const names = async (): Promise<string[]> => (await sizes()).map(([name]) => name)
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
    parts: async () => new Map((await sizes()).filter(([name]) => PART.test(name))),
    at: (relative) => s3Place(client, bucket, join(prefix, relative)),
  }
}
