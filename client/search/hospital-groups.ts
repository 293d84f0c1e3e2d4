/** Splits the hospitals of a search into groups, each of which fits one permit (ADR 0231). */
import { anonymousAccountId } from '../../primitives/calls/credentials.ts'
import { SEARCH_LIMITS, type SearchIndex } from '../../primitives/calls/search.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { Account } from '../account.ts'
import { fitsOnePermit, tooLarge, type ParsedQuery } from './query.ts'

type Target = Pick<SearchIndex, 'segments'>

const countSegments = (targets: readonly Target[]): number =>
  targets.reduce((sum, { segments }) => sum + segments.length, 0)

/** How many permits the account can hold at once. An anonymous account gets only one. */
export function permitsMaxOf({ id, signer }: Account): number {
  const isAnonymous = equalBytes(id, anonymousAccountId(ed25519KeyId(signer.publicKey)))
  return isAnonymous ? 1 : SEARCH_LIMITS.openMax
}

/** How many terms a search without dates can have, and take no more permits than one term does. */
export function termsAtLeastCost(targets: readonly Target[]): number {
  const { termsMax, evaluationsMax, segmentsPerSearchMax } = SEARCH_LIMITS
  const segments = Math.min(countSegments(targets), segmentsPerSearchMax)
  return Math.min(termsMax, Math.floor(evaluationsMax / segments))
}

/**
 * Cuts the list into as few groups as fit, and keeps its order. Throws `CLIENT_SEARCH_TOO_LARGE` if
 * one hospital alone does not fit, or if that takes more than `permitsMax` groups.
 */
export function splitIntoGroups<T extends Target>(
  query: ParsedQuery,
  targets: readonly T[],
  permitsMax: number,
): T[][] {
  const fits = (group: readonly T[]): boolean => fitsOnePermit(query, countSegments(group))
  const groups: T[][] = []
  for (const target of targets) {
    const last = groups.at(-1)
    if (last !== undefined && fits([...last, target])) last.push(target)
    else groups.push([target])
  }
  if (groups.length > permitsMax || !groups.every(fits))
    throw tooLarge(query, countSegments(targets))
  return groups
}
