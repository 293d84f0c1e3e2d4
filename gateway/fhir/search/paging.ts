/** Orders results and cuts them into pages. A cursor holds the query and a position, encrypted. */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { badRequest } from '../../core/refusal.ts'

/** The values by which a result sorts, ending with a unique one. Null always sorts last. */
export type SortKey = readonly (string | number | null)[]

export interface Position {
  readonly query: string
  /** The key of the last result so far. It stays right when results come and go. */
  readonly after?: SortKey
}

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** Encrypts a position. `audience` names the caller and the path. The cursor opens for no other. */
export function sealCursor(key: Uint8Array, audience: string, position: Position): string {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(Buffer.from(audience))
  const sealed = [cipher.update(JSON.stringify(position)), cipher.final()]
  return Buffer.concat([nonce, cipher.getAuthTag(), ...sealed]).toString('base64url')
}

/** Decrypts a cursor. Throws a 400 if it was altered, or is for another audience. */
export function openCursor(key: Uint8Array, audience: string, cursor: string): Position {
  const bytes = Buffer.from(cursor, 'base64url')
  const start = NONCE_BYTES + TAG_BYTES
  try {
    const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    })
    decipher.setAAD(Buffer.from(audience)).setAuthTag(bytes.subarray(NONCE_BYTES, start))
    const text = Buffer.concat([decipher.update(bytes.subarray(start)), decipher.final()])
    return JSON.parse(text.toString()) as Position
  } catch {
    throw badRequest('_cursor is not from a link that this caller got here; repeat the search')
  }
}

/** Compares two keys part by part. `descending` gives the direction of each part. */
export function compareKeys(a: SortKey, b: SortKey, descending: readonly boolean[]): number {
  for (let at = 0; at < a.length; at++) {
    const x = a[at] ?? null
    const y = b[at] ?? null
    if (x === y) continue
    if (x === null || y === null) return x === null ? 1 : -1
    const ascending = x < y ? -1 : 1
    return descending[at] === true ? -ascending : ascending
  }
  return 0
}

export interface Order<T> {
  readonly keyOf: (item: T) => SortKey
  readonly descending: readonly boolean[]
}

/** Selects the first `count` items after a key, in order. `next` is undefined on the last page. */
export function selectPage<T>(
  items: readonly T[],
  { keyOf, descending }: Order<T>,
  count: number,
  after?: SortKey,
): { readonly page: T[]; readonly next: SortKey | undefined } {
  const candidates: { item: T; key: SortKey }[] = []
  const sort = (): unknown => candidates.sort((a, b) => compareKeys(a.key, b.key, descending))
  // Only candidates for this page are sorted, because a chart may have hundreds of pages.
  let lastCandidateKey: SortKey | undefined
  for (const item of items) {
    const key = keyOf(item)
    if (after !== undefined && compareKeys(key, after, descending) <= 0) continue
    if (lastCandidateKey !== undefined && compareKeys(key, lastCandidateKey, descending) > 0)
      continue
    candidates.push({ item, key })
    if (candidates.length <= 2 * (count + 1)) continue
    sort()
    candidates.length = count + 1
    lastCandidateKey = candidates[count]!.key
  }
  sort()
  const page = candidates.slice(0, count)
  const next = candidates.length > count ? page.at(-1)?.key : undefined
  return { page: page.map(({ item }) => item), next }
}
