/** Gets one page of handles from a quorum of nodes. */
import { maybeFromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { lookUpAnswer, lookUpQuestion, pageCursor } from '../../privacy/search/messages.ts'
import { QUESTION_LIMITS } from '../../privacy/search/messages.ts'
import type { HitPage, LookUpQuestion, PageCursor } from '../../privacy/search/messages.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { invalidCall } from '../invalid.ts'
import { Agreement, ROUNDS_TO_BLAME } from './agreement.ts'
import { Answers } from './answers.ts'
import type { PageInput, SearchFault } from './types.ts'

export const SEARCH_DEFAULTS = { limit: 200 } as const

const ROUNDS_MAX = ROUNDS_TO_BLAME + 1

/** A page starts after the nodes' cursor, or with the group whose first member is `groupFrom`. */
export type Position = PageCursor | { readonly groupFrom: number }

export interface PagePlace {
  readonly limit: number
  readonly after: Position | null
}

/** The text of a `groupFrom`. A cursor of the nodes is far longer. */
const GROUP_FROM = /^[0-9a-f]{8}$/

export const cursorText = (position: Position): string =>
  toHex('member' in position ? encode(pageCursor, position) : u32Bytes(position.groupFrom))

/** Throws `CLIENT_CALL_INVALID`. */
export function parsePage({ limit = SEARCH_DEFAULTS.limit, after }: PageInput): PagePlace {
  if (!Number.isInteger(limit) || limit < 1 || limit > QUESTION_LIMITS.pageMax) {
    const rule = `must be an integer from 1 to ${QUESTION_LIMITS.pageMax}`
    throw invalidCall('limit', rule)
  }
  if (after === undefined) return { limit, after: null }
  if (GROUP_FROM.test(after)) return { limit, after: { groupFrom: Number.parseInt(after, 16) } }
  try {
    return { limit, after: decode(pageCursor, maybeFromHex(after) ?? new Uint8Array(0)) }
  } catch (cause) {
    const details = { path: 'after', rule: 'must be the cursor of an earlier page' }
    throw clientError('CLIENT_CALL_INVALID', { details, cause })
  }
}

/** Throws `CLIENT_SEARCH_UNANSWERED`, or what the nodes refuse with. */
export async function lookUp(
  client: Client,
  question: Omit<LookUpQuestion, 'round'>,
  options: SignedOptions,
): Promise<{ readonly page: HitPage; readonly faults: SearchFault[] }> {
  const quorum = releaseQuorum(client.chain.members.voters.length)
  const agreement = new Agreement(quorum)
  for (let round = 0; ; round++) {
    const asked = encode(lookUpQuestion, { ...question, round })
    const answers = new Answers('lookUp', asked, lookUpAnswer)
    await answers.gather(client, () => answers.signed.size >= quorum, options)
    // A node that falls silent when it is asked again must not undo the agreement of the others.
    if (round === 0 && answers.signed.size < quorum) throw answers.failure(agreement.faults)
    agreement.take(answers.signed)
    if (!agreement.isSettled && round < ROUNDS_MAX - 1) continue
    const { page, faults } = agreement
    if (page === undefined) throw answers.failure(faults)
    return { page, faults }
  }
}
