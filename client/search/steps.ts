/** A search up to its handles: the permit, the tokens and the pages (docs/reference/spec/search.md). */
import { mayMissHits } from '../../primitives/calls/search.ts'
import { retry } from '../../primitives/async/retry.ts'
import { searchError } from '../../privacy/search/errors.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { queryBytes } from '../../privacy/search/messages.ts'
import { signedOf } from '../charts/sources.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'
import { cursorsOf } from './cursor.ts'
import { provenHospitals, type Hospital } from './indexes.ts'
import { cursorText, lookUp, parsePage } from './look-up.ts'
import { parseNameTerm } from './name-term.ts'
import { requestPermit } from './permit.ts'
import { parseQuery } from './query.ts'
import type { ParsedQuery } from './query.ts'
import { deriveQuery } from './tokens.ts'
import type { OpenedSearch, OpenSearchInput, SearchOptions } from './types.ts'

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
  const [all, group] = await Promise.all([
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

  const permit = await requestPermit(client, group, { ...input, query: parsed, targets }, options)
  const { query, faults } = await deriveQuery(client, group, permit, signed)
  const { signer, elements, event } = permit
  const { search, remaining } = event
  const signature = signer.sign(queryBytes(search, query))
  const question = { search, queryKey: signer.publicKey, elements, query, signature }
  const sourceOf = (id: number): ChartSource => hospitals.find(({ member }) => member === id)!
  const cursors = cursorsOf(client.signer(options.account), input, parsed)
  const page: OpenedSearch['page'] = async ({ limit, after } = {}) => {
    const place = { limit, after: cursors.unbind(after) }
    const found = await lookUp(client, { ...question, ...parsePage(place) }, signed)
    const { handles, next, skipped } = found.page
    const failed = targets.flatMap(({ member }, i) => {
      if (query.tokens[i] === null)
        return [{ ...sourceOf(member), code: 'CLIENT_SEARCH_UNANSWERED' }]
      return skipped.includes(member) && !incomplete.some((each) => each.member === member)
        ? [{ ...sourceOf(member), code: 'SEARCH_INDEX_UNREADABLE' }]
        : []
    })
    return {
      handles: handles.map((each) => ({ search, ...each })),
      next: next && cursors.bind(cursorText(next)),
      failed: [...failed, ...incomplete],
      faults: [...faults, ...found.faults],
    }
  }
  return { search, remaining, hospitals, unindexed, page }
}
