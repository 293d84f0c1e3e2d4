/** A search up to its handles: the permits, the tokens and the pages (docs/reference/spec/search.md). */
import { mayMissHits } from '../../primitives/calls/search.ts'
import { retry } from '../../primitives/async/retry.ts'
import { errorCode } from '../../primitives/error.ts'
import { searchError } from '../../privacy/search/errors.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'
import { cursorsOf } from './cursor.ts'
import { GroupSearch } from './group-search.ts'
import { permitsMaxOf, splitIntoGroups } from './hospital-groups.ts'
import { provenHospitals, type Hospital } from './indexes.ts'
import { joinedPage, startingGroup } from './joined-page.ts'
import { cursorText, parsePage, type PagePlace } from './look-up.ts'
import { parseNameTerm } from './name-term.ts'
import { parseQuery } from './query.ts'
import type { ParsedQuery } from './query.ts'
import type { OpenedSearch, OpenSearchInput, PageInput, SearchOptions } from './types.ts'

const ATTEMPTS = 4

/** `proven` serves the first attempt, if the caller has just proven `input.hospitals`. */
export async function runSteps(
  client: Client,
  input: OpenSearchInput,
  options: SearchOptions,
  proven?: readonly Hospital[],
): Promise<OpenedSearch> {
  const query = input.person
    ? { clauses: [[parseNameTerm(input.person)]], cover: undefined }
    : parseQuery(input)
  const isForRecords = (input.kind ?? 'records') === 'records'
  const misfit = query.clauses
    .flat()
    .find(({ field }) => ['identifier', 'name'].includes(field) === isForRecords)
  if (misfit !== undefined) {
    const rule = isForRecords ? 'finds patients, not records' : 'finds records, not patients'
    const { field } = misfit
    throw searchError('SEARCH_TERM_INVALID', `the ${field} ${rule}`, { field, rule })
  }
  let attempts = 0
  return retry(() => openOnce(client, input, query, options, attempts++ ? undefined : proven), {
    when: (error) => resultOf(error) === 'INDEX_CHANGED',
    attempts: ATTEMPTS,
  })
}

async function openOnce(
  client: Client,
  input: OpenSearchInput,
  parsed: ParsedQuery,
  options: SearchOptions,
  proven: readonly Hospital[] | undefined,
): Promise<OpenedSearch> {
  const signed = signedOf(options)
  const [all, oprfGroup] = await Promise.all([
    proven ?? provenHospitals(client, input.hospitals, signed, input.person !== undefined),
    loadGroup(),
  ])
  const hospitals = all.flatMap(({ source, index }) => (index === undefined ? [] : [source]))
  const unindexed = all.flatMap(({ source, index }) => (index === undefined ? [source] : []))
  const targets = all.flatMap(({ source: { member }, index }) =>
    index === undefined || index.segments.length === 0 ? [] : [{ member, ...index }],
  )
  const incomplete = all
    .filter(({ gap }) => mayMissHits(gap, input.kind ?? 'records'))
    .map(({ source }) => ({ ...source, code: 'SEARCH_INDEX_INCOMPLETE' }))
  if (targets.length === 0) {
    const page: OpenedSearch['page'] = async () => ({
      handles: [],
      next: null,
      failed: incomplete,
      faults: [],
    })
    return { search: null, remaining: null, hospitals, unindexed, page }
  }

  const account = client.signer(options.account)
  const parts = { client, oprfGroup, input, query: parsed, options, hospitals, incomplete }
  const groups = splitIntoGroups(parsed, targets, permitsMaxOf(account)).map(
    (group) => new GroupSearch(group, parts),
  )
  const cursors = cursorsOf(account, input, parsed)
  const placeOf = ({ limit, after }: PageInput): PagePlace =>
    parsePage({ limit, after: cursors.unbind(after) })
  const isSplit = groups.length > 1
  const first = isSplit ? startingGroup(groups, placeOf({ after: input.after }).after) : groups[0]!
  await first.open().catch((error: unknown) => {
    // The nodes may still hold the keys of the other groups. The page reports this failure.
    if (!isSplit || errorCode(error) !== 'CLIENT_SEARCH_UNANSWERED') throw error
  })
  const page: OpenedSearch['page'] = async (asked = {}) => {
    const { handles, next, failed, faults } = await joinedPage(
      groups,
      placeOf(asked),
      options.signal,
      // A death that one group has reported must stop the enrolment, even if the next is too slow.
      input.kind === 'enrolment',
    )
    return {
      handles,
      next: next && cursors.bind(cursorText(next)),
      failed: [...failed, ...incomplete],
      faults,
    }
  }
  return {
    search: first.event!.search,
    get remaining() {
      return Math.min(...groups.flatMap(({ event }) => event?.remaining ?? []))
    },
    hospitals,
    unindexed,
    page,
  }
}
