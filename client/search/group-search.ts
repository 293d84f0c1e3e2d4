/** Searches one group of hospitals under one permit, which it requests on first use. */
import type { SearchedEvent } from '../../primitives/calls/search.ts'
import type { Group } from '../../privacy/search/group.ts'
import { queryBytes, type LookUpQuestion } from '../../privacy/search/messages.ts'
import { signedOf } from '../charts/sources.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import type { GroupPage, GroupPlace, PagedGroup } from './joined-page.ts'
import { lookUp } from './look-up.ts'
import { requestPermit, type MemberIndex } from './permit.ts'
import type { ParsedQuery } from './query.ts'
import { deriveQuery } from './tokens.ts'
import type { FailedHospital, OpenSearchInput, SearchFault, SearchOptions } from './types.ts'

/** What all groups of one search have in common. */
export interface SearchParts {
  readonly client: Client
  readonly oprfGroup: Group
  readonly input: OpenSearchInput
  readonly query: ParsedQuery
  readonly options: SearchOptions
  readonly hospitals: readonly ChartSource[]
  /** The hospitals that have reported a gap in their index. */
  readonly incomplete: readonly FailedHospital[]
}

interface Opened {
  readonly question: Omit<LookUpQuestion, 'limit' | 'after' | 'round'>
  readonly faults: readonly SearchFault[]
}

export class GroupSearch implements PagedGroup {
  /** One for each target. */
  readonly hospitals: readonly ChartSource[]
  /** The ledger's permit, once it is granted. */
  event: SearchedEvent | undefined
  readonly #targets: readonly MemberIndex[]
  readonly #parts: SearchParts
  #opening: Promise<Opened> | undefined

  constructor(targets: readonly MemberIndex[], parts: SearchParts) {
    this.hospitals = targets.map((target) =>
      parts.hospitals.find(({ member }) => member === target.member)!,
    )
    this.#targets = targets
    this.#parts = parts
  }

  /** Gets the permit and the tokens. A failure is kept too, so a group spends the budget once. */
  open(): Promise<Opened> {
    this.#opening ??= this.#requestTokens()
    return this.#opening
  }

  async page(place: GroupPlace): Promise<GroupPage> {
    const { client, options, incomplete } = this.#parts
    const { question, faults } = await this.open()
    const found = await lookUp(client, { ...question, ...place }, signedOf(options))
    const { handles, next, skipped } = found.page
    const failed = this.hospitals.flatMap((source, i) => {
      if (question.query.tokens[i] === null)
        return [{ ...source, code: 'CLIENT_SEARCH_UNANSWERED' }]
      const hasGap = incomplete.some(({ member }) => member === source.member)
      const isUnreadable = skipped.includes(source.member) && !hasGap
      return isUnreadable ? [{ ...source, code: 'SEARCH_INDEX_UNREADABLE' }] : []
    })
    return {
      handles: handles.map((each) => ({ search: question.search, ...each })),
      next,
      failed,
      faults: [...faults, ...found.faults],
    }
  }

  async #requestTokens(): Promise<Opened> {
    const { client, oprfGroup, input, options } = this.#parts
    const asked = { ...input, query: this.#parts.query, targets: this.#targets }
    const permit = await requestPermit(client, oprfGroup, asked, options)
    const { signer, elements, event } = permit
    this.event = event
    const { query, faults } = await deriveQuery(client, oprfGroup, permit, signedOf(options))
    const { search } = event
    const signature = signer.sign(queryBytes(search, query))
    return { question: { search, queryKey: signer.publicKey, elements, query, signature }, faults }
  }
}
