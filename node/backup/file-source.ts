/** Reads the files that a backup copies, while the node may be changing them. */
import { createReadStream } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '../../primitives/error.ts'
import { namesIn } from '../../state/snapshot/folder.ts'
import { archiveFolder } from '../archive/store.ts'
import { LocalRules } from '../chain/outage-rules.ts'
import { ANNEX_FOLDERS, AnnexKeys, RESTORED_KEYS } from '../trail/annex-keys.ts'
import { FILE_PART_BYTES, type Item } from './format.ts'

const unlessGone = (error: unknown): undefined => {
  if (errorCode(error) !== 'ENOENT') throw error
}

export function* fileItems(path: string, bytes: Uint8Array): Generator<Item> {
  for (let at = 0, last = false; !last; at += FILE_PART_BYTES) {
    last = at + FILE_PART_BYTES >= bytes.length
    yield { kind: 'file', value: { path, data: bytes.subarray(at, at + FILE_PART_BYTES), last } }
  }
}

/**
 * Sealed notes, evidence, officers' restrictions and imported archives. Shares, queues and the
 * mailbox stay out.
 */
export async function* nodeFiles(dataDir: string): AsyncGenerator<Item> {
  for (const name of await namesIn(join(dataDir, 'notes')))
    if (/^[0-9a-f]{64}$/.test(name)) yield* settled(dataDir, `notes/${name}`)
  yield* settled(dataDir, 'evidence.ndjson')
  yield* outageRestrictions(dataDir)
  yield* proofKeys(dataDir)
  for (const name of await namesIn(archiveFolder(dataDir))) {
    if (!/^\d+-\d+\.archive$/.test(name)) continue
    const path = `data/archive/${name}`
    const options = { highWaterMark: FILE_PART_BYTES }
    for await (const data of createReadStream(join(archiveFolder(dataDir), name), options))
      yield { kind: 'file', value: { path, data: data as Buffer, last: false } }
    yield* fileItems(path, new Uint8Array())
  }
}

/** The readers and charts that officers have shut out of reading in an outage. */
async function* outageRestrictions(dataDir: string): AsyncGenerator<Item> {
  const rules = new LocalRules(dataDir)
  await rules.open()
  const bytes = rules.backupBytes()
  if (bytes !== undefined) yield* fileItems('data/outage-rules', bytes)
}

/** What finds and opens the archived proofs of the audit trail among the vault's blobs. */
async function* proofKeys(dataDir: string): AsyncGenerator<Item> {
  const path = `data/${ANNEX_FOLDERS.proofs}/${RESTORED_KEYS}`
  let text = ''
  for await (const line of new AnnexKeys(dataDir, 'proofs').lines()) {
    if (text.length + line.length > FILE_PART_BYTES) {
      yield { kind: 'file', value: { path, data: Buffer.from(text), last: false } }
      text = ''
    }
    text += line
  }
  if (text !== '') yield* fileItems(path, Buffer.from(text))
}

/**
 * Nothing for a file that is gone. A store overwrites a file with noise once it has replaced or
 * deleted it, so the bytes count only if the name still leads to the file that was read.
 */
async function* settled(folder: string, name: string): AsyncGenerator<Item> {
  const path = join(folder, name)
  for (let file; (file = await open(path, 'r').catch(unlessGone));) {
    try {
      const [bytes, read] = await Promise.all([file.readFile(), file.stat({ bigint: true })])
      const now = await stat(path, { bigint: true }).catch(unlessGone)
      if (now?.ino === read.ino) return yield* fileItems(`data/${name}`, bytes)
    } finally {
      await file.close()
    }
  }
}
