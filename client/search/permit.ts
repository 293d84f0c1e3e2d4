/** Blinds the terms of a search, and gets the ledger's permit for exactly those elements. */
import { toHex } from '../../primitives/bytes.ts'
import { blindedHash } from '../../primitives/calls/search.ts'
import type { SearchedEvent, SearchIndex } from '../../primitives/calls/search.ts'
import { encode } from '../../primitives/codec.ts'
import { createSigner } from '../../primitives/signature.ts'
import type { Signer } from '../../primitives/signature.ts'
import type { Group } from '../../privacy/search/group.ts'
import {
  evaluateQuestion,
  evaluations,
  NOT_ASKED,
  permitHash,
  type Evaluations,
} from '../../privacy/search/messages.ts'
import { blind } from '../../privacy/search/oprf.ts'
import type { Blinded } from '../../privacy/search/oprf.ts'
import { termInput } from '../../privacy/search/segment.ts'
import { sendTransaction } from '../actions/send-transaction.ts'
import { waitForReceipt } from '../actions/wait-for-receipt.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client } from '../create-client.ts'
import { explainMissingVote } from '../failed-call.ts'
import { Answers } from './answers.ts'
import { searchClientError } from './errors.ts'
import { planTerms } from './query.ts'
import type { ParsedQuery, PlannedTerm } from './query.ts'
import type { OpenSearchInput, SearchOptions } from './types.ts'

export interface MemberIndex extends SearchIndex {
  readonly member: number
}

export interface Permit {
  readonly event: SearchedEvent
  readonly targets: readonly MemberIndex[]
  readonly terms: readonly PlannedTerm[]
  readonly cover: ParsedQuery['cover']
  /** By target, then by term, then by segment. */
  readonly blinded: readonly Blinded[]
  /** By target: the result of `ownTokens`. */
  readonly known: readonly (Uint8Array[][] | undefined)[]
  /** The `blindedHash` of their elements. */
  readonly elements: Uint8Array
  /** Signs the permit's one query. */
  readonly signer: Signer
  /** The holders' evaluations of the elements, as far as they have come. */
  readonly answers: Answers<Evaluations>
}

const UNUSED: Blinded = { input: new Uint8Array(0), blind: 1n, element: NOT_ASKED }

/** Throws `CLIENT_SEARCH_FORBIDDEN`, `CLIENT_SEARCH_BUDGET_SPENT` and `CLIENT_TX_FAILED`. */
export async function requestPermit(
  client: Client,
  group: Group,
  asked: Pick<OpenSearchInput, 'kind' | 'purpose'> & {
    readonly query: ParsedQuery
    readonly targets: readonly MemberIndex[]
  },
  options: SearchOptions,
): Promise<Permit> {
  const { kind = 'records', purpose, query, targets } = asked
  const terms = planTerms(query, targets.flatMap(({ segments }) => segments).length)
  const ownTokens = query.cover === undefined ? options.ownTokens : undefined
  const known = await Promise.all(targets.map(async (index) => ownTokens?.(index, terms)))
  const blinded = targets.flatMap(({ segments }, target) =>
    terms.flatMap(({ value }) =>
      segments.map((id) =>
        known[target] ? UNUSED : blind(group, termInput(id, value), client.random),
      ),
    ),
  )
  const signer = createSigner(client.random.bytes(32))
  const elements = blindedHash(blinded.map(({ element }) => element))
  const args = {
    kind,
    purpose,
    targets: targets.map(({ member, dealing, segments }) => ({
      member,
      dealing: dealing.number,
      segments,
    })),
    fields: terms.map(({ field }) => (field === 'name' ? 'identifier' : field)),
    dated: query.cover !== undefined,
    blinded: permitHash(signer.publicKey, elements),
  }
  const byName = kind === 'patient' ? 'requestPatientByName' : 'requestByName'
  const name = terms[0]!.field === 'name' ? byName : 'request'
  const call = { contract: 'search', call: name, args } as const
  const { transaction } = await sendTransaction(client, call, options)
  const question = {
    search: transaction.id,
    queryKey: signer.publicKey,
    elements: blinded.map(({ element }) => element),
  }
  const answers = new Answers('evaluate', encode(evaluateQuestion, question), evaluations)
  // A write waits for this search. Each holder answers only once the permit is final there.
  const early =
    kind === 'enrolment'
      ? Promise.allSettled([answers.askEarly(client, signedOf(options))])
      : undefined
  const { events } = await waitForReceipt(client, transaction.id, {
    ...options,
    until: 'final',
    resend: transaction,
  }).catch(explainMissingVote)
  const event = events.find(({ name }) => name === 'searched')!.data as SearchedEvent
  const details = { search: toHex(event.search), purpose }
  if (event.outcome === 'forbidden') throw searchClientError('CLIENT_SEARCH_FORBIDDEN', details)
  if (event.outcome === 'budget-spent')
    throw searchClientError('CLIENT_SEARCH_BUDGET_SPENT', {
      ...details,
      remaining: event.remaining,
    })
  await early
  return { event, targets, terms, cover: query.cover, blinded, known, elements, signer, answers }
}
