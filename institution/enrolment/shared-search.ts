/**
 * Lets concurrent newcomers share one search at the other institutions (ADR 0126).
 *
 * A match does not say whose identifier it has. So a shared search can only clear all its patients,
 * and after a match each is searched alone. An index that lags could clear nobody then, because the
 * nodes report it like one that they could not read. So no search is shared while an index lags.
 *
 * A newcomer is a patient who is being enrolled, and her terms are her identifiers. A search clears
 * her if it finds no match. A round is one shared search.
 */
import { Rounds } from '../../client/packs/rounds.ts'
import type { SearchHandle } from '../../client/search/types.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { errorCode } from '../../primitives/error.ts'

export interface Matches {
  readonly living: readonly SearchHandle[]
  readonly isDead: boolean
  /** Why some institution was not searched, as an error code. */
  readonly deferred: string | undefined
  /** What is left of the day's budget, if a search was made. */
  readonly lookupsLeft?: number | undefined
}

export interface Searched extends Matches {
  /** The search failed or was not made. That of a single patient might succeed. */
  readonly isRefused?: boolean
  /** The members that have a dead match, and those that could not be searched. */
  readonly deadAt?: readonly number[]
  readonly failedAt?: readonly number[]
}

type Search = (
  terms: readonly string[],
  signal: AbortSignal,
  isShared?: boolean,
  minHeight?: number,
) => Promise<Searched>

interface Question {
  readonly terms: readonly string[]
  readonly minHeight: number
}

/** The bounds of a shared search. `bytesMax` counts terms here. */
const LIMITS = {
  itemsMax: SEARCH_LIMITS.termsMax,
  bytesMax: SEARCH_LIMITS.termsMax,
  patienceMs: 100,
  runningMax: 8,
  waitingMax: 32,
} as const
/** A repeated term counts twice in the day's budget. So after a match, this many terms go alone. */
const UNSHARED_TERMS_AFTER_MATCH = 16 * SEARCH_LIMITS.termsMax

/** The `isShared` of a search for one patient. */
const NOT_SHARED = false

/** Whether a search has run and found nobody, living or dead. */
const clearsAllPatients = ({ living, isDead, isRefused }: Searched): boolean =>
  living.length === 0 && !isDead && isRefused !== true

export class SharedSearch {
  readonly #search: Search
  /** `isOwn` means that the round had only this patient, so its result is hers. */
  readonly #rounds: Rounds<Question, { found: Searched; isOwn: boolean }>
  /** How many more terms are searched without sharing. */
  #unsharedTermsLeft = 0

  /** `search` reports its failures, and an aborted signal, as `deferred`. */
  constructor(search: Search) {
    this.#search = async (terms, signal, isShared, minHeight) => {
      const found = await search(terms, signal, isShared, minHeight)
      this.#unsharedTermsLeft = clearsAllPatients(found)
        ? this.#unsharedTermsLeft - terms.length
        : UNSHARED_TERMS_AFTER_MATCH
      return found
    }
    this.#rounds = new Rounds(LIMITS, async (all, signal) => {
      const terms = [...new Set(all.flatMap((each) => each.terms))]
      const minHeight = Math.max(...all.map((each) => each.minHeight))
      const found = await this.#search(terms, signal, all.length > 1, minHeight)
      return all.map(() => ({ found, isOwn: all.length === 1 }))
    })
  }

  /** The matches of one patient's terms, in the indexes of `minHeight` or later, or else the newest. */
  async find(
    terms: readonly string[],
    signal: AbortSignal,
    minHeight = Infinity,
  ): Promise<Matches> {
    // A death that the first of several searches finds must outlast a timeout in a later one. So a
    // patient with more terms than one search takes is searched alone, as all are after a match.
    if (this.#unsharedTermsLeft > 0 || terms.length > LIMITS.bytesMax)
      return this.#search(terms, signal, NOT_SHARED, minHeight)
    const shared = await this.#rounds
      .join({ terms, minHeight }, terms.length, signal)
      .catch((error: unknown) => {
        if (!signal.aborted && errorCode(error) !== 'CLIENT_BUSY') throw error
      })
    if (shared && (shared.isOwn || clearsAllPatients(shared.found))) return shared.found
    // The shared search has not cleared her, or has not run, so she is searched alone.
    const ownResult = await this.#search(terms, signal)
    const mayBeDead = shared ? mayBeHerDeath(shared.found, ownResult) : false
    return { ...ownResult, isDead: ownResult.isDead || mayBeDead }
  }
}

/**
 * Whether a death that the shared search found may be this patient's. That is so until the members
 * that reported it have cleared her in her own search.
 */
function mayBeHerDeath(sharedResult: Searched, ownResult: Searched): boolean {
  if (!sharedResult.isDead) return false
  if (ownResult.isRefused) return true
  const { deadAt = [] } = sharedResult
  const { failedAt = [] } = ownResult
  return failedAt.some((member) => deadAt.includes(member))
}
