/** Ties a cursor to its query and account. In another search it would skip hits without a sign. */
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { domainBytes, hash } from '../../primitives/hash.ts'
import { searchError } from '../../privacy/search/errors.ts'
import type { Account } from '../account.ts'
import { parseQuery, type ParsedQuery } from './query.ts'
import type { OpenSearchInput } from './types.ts'

const CHECK_DIGITS = 16

export interface Cursors {
  /** Appends the check to the nodes' cursor. */
  bind(cursor: string): string
  /** Returns the nodes' cursor. Throws `SEARCH_CURSOR_INVALID`. */
  unbind(text: string | undefined): string | undefined
}

/** The check is keyed, so that a cursor in a log or a URL does not let anyone test guessed terms. */
export function cursorsOf(
  { id, signer }: Account,
  input: OpenSearchInput,
  { clauses, cover }: ParsedQuery = parseQuery(input),
): Cursors {
  const { kind = 'records', purpose, hospitals } = input
  const terms = clauses.map((clause) => clause.map(({ field, value }) => [field, value]).sort())
  const members = hospitals && [...new Set(hospitals)].sort((a, b) => a - b)
  const query = JSON.stringify([kind, purpose, terms.sort(), cover, members])
  // Ed25519 is deterministic, and this signature never leaves the client.
  const key = signer.sign(domainBytes('search-cursor', id))
  const bind = (cursor: string): string => {
    const check = hash('search-cursor', key, utf8Bytes(`${query}${cursor}`))
    return `${cursor}${toHex(check).slice(0, CHECK_DIGITS)}`
  }
  const unbind: Cursors['unbind'] = (text) => {
    if (text === undefined) return undefined
    if (typeof text !== 'string' || !/^(?:[0-9a-f]{2}){9,}$/.test(text))
      throw searchError(
        'SEARCH_CURSOR_INVALID',
        'this is not a cursor; copy all of it from the previous page',
      )
    const cursor = text.slice(0, -CHECK_DIGITS)
    if (bind(cursor) === text) return cursor
    throw searchError(
      'SEARCH_CURSOR_INVALID',
      'the cursor is damaged, or from another search or account; use the same terms, dates, purpose and hospitals, or start without it',
    )
  }
  return { bind, unbind }
}
