/** Finds the page of hits on which most nodes agree, and names those that signed another. */
import { bytesToText, concatBytes } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { hitPage } from '../../privacy/search/messages.ts'
import type { HitPage, LookUpAnswer } from '../../privacy/search/messages.ts'
import type { SearchFault } from './types.ts'

/** By node. Undefined for a malformed answer. */
export type Round = ReadonlyMap<number, LookUpAnswer | undefined>

/** A node whose page differs at another height is asked so often before it is named. */
export const ROUNDS_TO_BLAME = 3

const nameOf = (page: HitPage): string => bytesToText(encode(hitPage, page))

function faultOf(node: number, own: HitPage, agreed: HitPage): SearchFault {
  const names = ({ handles }: HitPage): string[] =>
    handles.map(({ handle }) => bytesToText(concatBytes(...handle)))
  const given = new Set(names(own))
  const lacks = names(agreed).some((name) => !given.has(name)) || (agreed.next && !own.next)
  return { node, code: lacks ? 'SEARCH_HIT_OMITTED' : 'SEARCH_PAGE_WRONG' }
}

/** Follows the rounds of answers for one page. */
export class Agreement {
  readonly #needed: number
  readonly #faults = new Map<number, SearchFault>()
  /** For how many rounds in a row each node has differed from one unchanged page. */
  #doubts = new Map<number, number>()
  #name: string | undefined
  page: HitPage | undefined

  /** More than half of a quorum includes an honest node. */
  constructor(quorum: number) {
    this.#needed = Math.floor(quorum / 2) + 1
  }

  get faults(): SearchFault[] {
    return [...this.#faults.values()]
  }

  /** Whether there is a page, and no difference that lag or a change of consent could explain. */
  get isSettled(): boolean {
    return this.page !== undefined && this.#doubts.size === 0
  }

  take(round: Round): void {
    const answers = [...round].flatMap(([node, answer]) => {
      if (answer === undefined) this.#faults.set(node, { node, code: 'SEARCH_PAGE_WRONG' })
      return answer === undefined ? [] : [{ node, ...answer, name: nameOf(answer.page) }]
    })
    const groups = [...Map.groupBy(answers, ({ name }) => name).values()]
    const [most = [], second = []] = groups.sort((a, b) => b.length - a.length)
    const before = this.#doubts
    this.#doubts = new Map()
    if (most.length < this.#needed || most.length === second.length) {
      this.page = this.#name = undefined
      return
    }
    const { page, name } = most[0]!
    for (const other of answers) {
      // A node that could not read a segment says so, and that is no lie.
      const isExcused = String(other.page.skipped) !== String(page.skipped)
      if (other.name === name || isExcused || this.#faults.has(other.node)) continue
      const count = 1 + (name === this.#name ? (before.get(other.node) ?? 0) : 0)
      // One of the agreeing nodes could lie about its height to frame another.
      const alike = most.filter(({ height }) => height !== null && height === other.height)
      if (alike.length >= this.#needed || count >= ROUNDS_TO_BLAME)
        this.#faults.set(other.node, faultOf(other.node, other.page, page))
      else this.#doubts.set(other.node, count)
    }
    this.page = page
    this.#name = name
  }
}
