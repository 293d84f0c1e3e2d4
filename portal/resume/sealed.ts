/** Turns work into the encrypted entry that the browser stores, and back. */
import { fromHex, toHex } from 'stele'
import { lockBox, openBox } from 'stele/portal'
import { ENTRY_PREFIX } from './expiry.ts'
import type { Work } from './work.ts'

/** Work is kept for this long after its last change: one shift. */
export const KEPT_MS = 12 * 3_600_000
/** Raise it when `Work` changes. An entry of another version is not opened. */
const VERSION = 1
/** An entry's size does not tell whether it has a chart or a short draft. */
const BLOCK_BYTES = 8192
const SPACE = 0x20

const utf8 = (words: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(words)

async function derive(secret: Uint8Array, salt: Uint8Array, use: string): Promise<Uint8Array> {
  const { subtle } = crypto
  const key = await subtle.importKey('raw', new Uint8Array(secret), 'HKDF', false, ['deriveBits'])
  const info = utf8(`stele portal work ${use}`)
  const method = { name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(salt), info }
  return new Uint8Array(await subtle.deriveBits(method, key, 256))
}

/** Names the entry of the account that has `secret`. Nobody else can tell whose it is. */
export async function entryName(secret: Uint8Array): Promise<string> {
  return ENTRY_PREFIX + toHex(await derive(secret, new Uint8Array(), 'name'))
}

/** The key needs both the account's secret and this browser's salt, which signing out deletes. */
export function entryKey(secret: Uint8Array, salt: Uint8Array): Promise<Uint8Array> {
  return derive(secret, salt, 'key')
}

function toJson(_name: string, value: unknown): unknown {
  if (value instanceof Uint8Array) return { $bytes: toHex(value) }
  return value instanceof Set ? { $set: [...value] } : value
}

function fromJson(_name: string, value: { $bytes?: string; $set?: unknown[] } | null): unknown {
  if (value?.$bytes !== undefined) return fromHex(value.$bytes)
  return value?.$set === undefined ? value : new Set(value.$set)
}

/** Files are too large to store, so a draft keeps their names and asks for them again. */
function withoutFiles(work: Work): Work {
  const drafts = work.drafts.map((draft) => ({
    ...draft,
    files: [],
    lostFiles: [...draft.lostFiles, ...draft.files.map(({ name }) => name)],
  }))
  return { ...work, drafts }
}

/** Leaves out old drafts, old matches and ended emergencies, which other work would otherwise keep alive. */
function withoutExpired(work: Work, nowMs: number): Work {
  const drafts = work.drafts.filter(({ changedMs }) => nowMs < changedMs + KEPT_MS)
  const declared = work.declared.filter(({ untilMs }) => nowMs < untilMs)
  const { emergency, matches, ...rest } = work
  const isOpen = emergency !== undefined && nowMs < emergency.untilMs
  const isRecent = matches !== undefined && nowMs < matches.foundMs + KEPT_MS
  return { ...rest, ...(isOpen && { emergency }), ...(isRecent && { matches }), drafts, declared }
}

export async function sealWork(key: Uint8Array, work: Work, nowMs: number): Promise<string> {
  const untilMs = nowMs + KEPT_MS
  const content = { version: VERSION, untilMs, work: withoutFiles(withoutExpired(work, nowMs)) }
  const json = utf8(JSON.stringify(content, toJson))
  const padded = new Uint8Array(Math.ceil(json.length / BLOCK_BYTES) * BLOCK_BYTES).fill(SPACE)
  padded.set(json)
  return `${untilMs} ${await lockBox(key, padded)}`
}

/** Undefined if the entry is under another key, was altered, or has expired. */
export async function openWork(
  key: Uint8Array,
  entry: string,
  nowMs: number,
): Promise<Work | undefined> {
  const json = await openBox(key, entry.slice(entry.indexOf(' ') + 1))
  if (json === undefined) return undefined
  const content = JSON.parse(new TextDecoder().decode(json), fromJson) as {
    readonly version: number
    readonly untilMs: number
    readonly work: Work
  }
  if (content.version !== VERSION || nowMs >= content.untilMs) return undefined
  return withoutExpired(content.work, nowMs)
}
