/**
 * Finds the matches of a conditional write that names no patient, by scanning the institution's
 * records. It finds them all or refuses, because the write would act on a partial result.
 */
import { TIMELINE_LIMITS } from '../../../custodian-api/messages/timeline.ts'
import { tooCostly } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { openListed, versionKeyOf } from './list-open.ts'
import { scopesMayWithhold, fetchListStart, type Listed } from './list-permitted.ts'
import { codesIn, isIndexed } from './list-question.ts'
import { fromTimeline, hasUnlistedRecords, UNLISTED_MESSAGE, type List } from './list-sources.ts'
import { ListWork, WORK_LIMITS } from './list-work.ts'
import { tokensOf } from './matching.ts'
import type { TypeParameters } from './parameters.ts'
import type { Filter, Query } from './query.ts'

const OPENED_AT_ONCE = 2_048
const ADVICE = 'add patient to the condition'

interface Scanned extends Listed {
  /** The values of the record's identifiers. */
  readonly codes: readonly string[]
}

/** The scans of one request. Its conditions share one bound, and one pass over the same records. */
export class ConditionScans {
  readonly #work = new ListWork(WORK_LIMITS.condition)
  readonly #scans = new Map<string, Promise<Scanned[]>>()

  /** Tests every permitted record of the type. `identifier` is a filter of the query that gives values. */
  async find(
    reading: RequestReading,
    query: Query,
    parameters: TypeParameters,
    identifier: Filter,
  ): Promise<Served[]> {
    const { type } = query
    // If the scopes may withhold records, the bound would count some that the caller may not know
    // of. So such a condition is refused.
    if (scopesMayWithhold(reading, type))
      throw tooCostly(`each record must be opened to test the token's scopes; ${ADVICE}`)
    const filters = query.filters.filter((filter) => isIndexed(type, filter))
    const name = JSON.stringify([type, filters])
    if (!this.#scans.has(name)) {
      const indexed = { ...query, filters, joins: [], count: TIMELINE_LIMITS.versions }
      this.#scans.set(name, this.#scan({ reading, query: indexed, parameters }, identifier))
    }
    const wanted = new Set(codesIn(identifier))
    const scanned = await this.#scans.get(name)!
    const withWantedValue = scanned.filter(({ codes }) => codes.some((code) => wanted.has(code)))
    // Every write opens one record, so one match is free. Several are charged, or a value that many
    // share could reopen them all without limit.
    if (withWantedValue.length > 1) this.#charge(withWantedValue)
    const { matches } = await openListed({ reading, query, parameters }, withWantedValue)
    reading.requireNoOutageOrLoss()
    // A caller who has been shut out must get a refusal, not an answer that looks complete.
    await reading.caller.recheck()
    return [...matches.values()]
  }

  /**
   * Opens each candidate and notes its identifiers. If the records are too many, it refuses before
   * it opens any.
   */
  async #scan(
    search: Pick<List, 'reading' | 'query' | 'parameters'>,
    { parameter }: Filter,
  ): Promise<Scanned[]> {
    const { reading, parameters } = search
    if (await hasUnlistedRecords(reading)) throw tooCostly(`${UNLISTED_MESSAGE}; ${ADVICE}`)
    const { newest: snapshot, subjects } = await fetchListStart(reading)
    const list: List = { ...search, isHistory: false, snapshot, subjects, after: undefined }
    const candidates: Listed[] = []
    for await (const batch of fromTimeline(list)) {
      this.#charge(batch)
      candidates.push(...batch)
    }
    // The records of one chart share a decision if they are opened together.
    candidates.sort((a, b) => Buffer.compare(a.subject, b.subject))
    const scanned: Scanned[] = []
    while (candidates.length > 0) {
      const batch = candidates.splice(0, OPENED_AT_ONCE)
      const { matches } = await openListed(list, batch)
      reading.requireNoOutageOrLoss()
      for (const each of batch) {
        const served = matches.get(versionKeyOf(each))
        if (served === undefined) continue
        const tokens = parameters.valuesOf(parameter, served.json).flatMap(tokensOf)
        scanned.push({ ...each, codes: tokens.flatMap(({ code }) => code ?? []) })
      }
    }
    return scanned
  }

  /** Counts versions against the request's bound, and refuses the request once that is reached. */
  #charge(versions: readonly Listed[]): void {
    for (const each of versions) this.#work.add(each)
    if (this.#work.isSpent)
      throw tooCostly(`there are too many records to test them all; ${ADVICE}`)
  }
}
