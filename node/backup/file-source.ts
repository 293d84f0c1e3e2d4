/** Reads the files that a backup copies, while the node and the gateway may be changing them. */
import { createReadStream } from 'node:fs'
import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '../../primitives/error.ts'
import { namesIn } from '../../state/snapshot/folder.ts'
import { archiveFolder } from '../archive/store.ts'
import { FILE_PART_BYTES, type Item } from './format.ts'

/**
 * Gateway stores that hold whole records. Exports can be requested again, and an old journal of
 * transactions would overwrite newer writes. Old copies of applications' approvals would revive
 * revoked tokens.
 */
const LEFT_OUT = new Set(['exports', 'export-parts', 'transactions', 'oauth-grants', 'connections'])

const unlessGone = (error: unknown): undefined => {
  if (errorCode(error) !== 'ENOENT') throw error
}

export function* fileItems(path: string, bytes: Uint8Array): Generator<Item> {
  for (let at = 0, last = false; !last; at += FILE_PART_BYTES) {
    last = at + FILE_PART_BYTES >= bytes.length
    yield { kind: 'file', value: { path, data: bytes.subarray(at, at + FILE_PART_BYTES), last } }
  }
}

/** Sealed notes, evidence and imported archives. Shares and the mailbox hold keys, and stay out. */
export async function* nodeFiles(dataDir: string): AsyncGenerator<Item> {
  for (const name of await namesIn(join(dataDir, 'notes')))
    if (/^[0-9a-f]{64}$/.test(name)) yield* settled(dataDir, `notes/${name}`, 'data')
  yield* settled(dataDir, 'evidence.ndjson', 'data')
  for (const name of await namesIn(archiveFolder(dataDir))) {
    if (!/^\d+-\d+\.archive$/.test(name)) continue
    const path = `data/archive/${name}`
    const options = { highWaterMark: FILE_PART_BYTES }
    for await (const data of createReadStream(join(archiveFolder(dataDir), name), options))
      yield { kind: 'file', value: { path, data: data as Buffer, last: false } }
    yield* fileItems(path, new Uint8Array())
  }
}

/** The gateway's key file and its encrypted stores, without their temporary files. */
export async function* gatewayFiles(folder: string): AsyncGenerator<Item> {
  yield* settled(folder, 'key.json', 'gateway')
  for (const entry of (await readdir(folder, { withFileTypes: true }).catch(unlessGone)) ?? []) {
    const store = entry.name
    if (entry.isFile() || LEFT_OUT.has(store) || !/^\w[\w.-]*$/.test(store)) continue
    yield* settled(folder, `${store}/check`, 'gateway')
    for (const bucket of await namesIn(join(folder, store, 'files')))
      for (const name of await namesIn(join(folder, store, 'files', bucket)))
        yield* settled(folder, `${store}/files/${bucket}/${name}`, 'gateway')
  }
}

/**
 * Nothing for a file that is gone. A store overwrites a file with noise once it has replaced or
 * deleted it, so the bytes count only if the name still leads to the file that was read.
 */
async function* settled(folder: string, name: string, under: string): AsyncGenerator<Item> {
  const path = join(folder, name)
  for (let file; (file = await open(path, 'r').catch(unlessGone));) {
    try {
      const [bytes, read] = await Promise.all([file.readFile(), file.stat({ bigint: true })])
      const now = await stat(path, { bigint: true }).catch(unlessGone)
      if (now?.ino === read.ino) return yield* fileItems(`${under}/${name}`, bytes)
    } finally {
      await file.close()
    }
  }
}
