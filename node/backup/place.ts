/** Where the files of one backup are kept: a local folder, or a folder in an S3 bucket. */
import { mkdir, readFile, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { replaceFile, syncDirectory } from '../../host/durable-file.ts'
import type { S3Client } from '../../host/s3/client.ts'
import { errorCode } from '../../primitives/error.ts'

export interface Place {
  /** What a person passes to `stele restore`. */
  readonly location: string
  /** Durable when it resolves. The file appears whole or not at all. */
  put(name: string, bytes: Uint8Array): Promise<void>
  /** Undefined if there is no such file. */
  get(name: string): Promise<Uint8Array | undefined>
  /** Removes the backup, with everything in it. */
  discard(): Promise<void>
}

const unless = (code: string) => (error: unknown) => {
  if (errorCode(error) !== code) throw error
  return undefined
}

export function folderPlace(folder: string): Place {
  return {
    location: folder,
    async put(name, bytes) {
      if (await mkdir(folder, { recursive: true, mode: 0o700 }))
        await syncDirectory(dirname(folder))
      await replaceFile(join(folder, name), join(folder, `${name}.new`), bytes)
    },
    get: (name) => readFile(join(folder, name)).catch(unless('ENOENT')),
    discard: () => rm(folder, { recursive: true, force: true }),
  }
}

/** The client's prefix is the backup's own folder. */
export function s3Place(client: S3Client, location: string): Place {
  const download = async (name: string): Promise<Uint8Array> => {
    const pieces = []
    for await (const piece of client.download(name)) pieces.push(piece)
    return Buffer.concat(pieces)
  }
  return {
    location,
    put: (name, bytes) => client.put(name, bytes),
    get: (name) => download(name).catch(unless('S3_NOT_FOUND')),
    async discard() {
      for await (const { key } of client.list()) await client.delete(key)
    },
  }
}
