/** Orders results and cuts them into pages. A cursor holds the query and a position, encrypted. */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { badRequest } from '../../core/refusal.ts'

/** Null is a missing value, and comes last in both directions. The last part is unique. */
export type SortKey = readonly (string | number | null)[]

export interface Position {
  readonly query: string
  /** The key of the last result so far. It stays right when results come and go. */
  readonly after?: SortKey
}

const CIPHER = 'aes-256-gcm'
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** `audience` names the caller and the path. The cursor opens for no other. */
export function sealCursor(key: Uint8Array, audience: string, position: Position): string {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(Buffer.from(audience))
  const sealed = [cipher.update(JSON.stringify(position)), cipher.final()]
  return Buffer.concat([nonce, cipher.getAuthTag(), ...sealed]).toString('base64url')
}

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

export function compareKeys(a: SortKey, b: SortKey, descending: readonly boolean[]): number {
  for (let at = 0; at < a.length; at++) {
    const x = a[at] ?? null
    const y = b[at] ?? null
    if (x === y) continue
    if (x === null || y === null) return x === null ? 1 : -1
    return x < y === (descending[at] === true) ? 1 : -1
  }
  return 0
}

export interface Order<T> {
  readonly keyOf: (item: T) => SortKey
  readonly descending: readonly boolean[]
}

/** `next` is undefined on the last page. */
export function pageOf<T>(
  items: readonly T[],
  { keyOf, descending }: Order<T>,
  count: number,
  after?: SortKey,
): { readonly page: T[]; readonly next: SortKey | undefined } {
  const rest: { item: T; key: SortKey }[] = []
  const sort = (): unknown => rest.sort((a, b) => compareKeys(a.key, b.key, descending))
  // Only candidates for this page are sorted, because a chart may have hundreds of pages.
  let bound: SortKey | undefined
  for (const item of items) {
    const key = keyOf(item)
    if (after !== undefined && compareKeys(key, after, descending) <= 0) continue
    if (bound !== undefined && compareKeys(key, bound, descending) > 0) continue
    if (rest.push({ item, key }) <= 2 * (count + 1)) continue
    sort()
    rest.length = count + 1
    bound = rest[count]!.key
  }
  sort()
  const page = rest.slice(0, count)
  const next = rest.length > count ? page.at(-1)?.key : undefined
  return { page: page.map(({ item }) => item), next }
}
