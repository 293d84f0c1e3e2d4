import { faultyMax } from '../../primitives/member-set.ts'
import { errorCode } from '../../primitives/error.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { RosterAt } from './roster.ts'
import { askMember, isNewer, newestOf } from './roster-proof.ts'
import type { ProvenMembers, RosterQuestion } from './roster-proof.ts'

/** How often a node looks whom it follows, in ms. */
const LOOK_MS = 2_000
/** The same while it does not know yet whom to hear. */
const FIRST_LOOK_MS = 200
/** First looks in which it waits for all the members: whoever dials first may be the one to keep out, and the lines to the others open within a second. Nobody elects sooner either. */
const PATIENT_LOOKS = 5
/** First looks after which it goes on with those that answer: it may have lines to no others, and be needed by them. */
const UNSURE_LOOKS = 150
/** Looks in a row without anybody to ask after which the operator is told, once. */
const DESERTED_LOOKS = 15

export interface RosterPursuitPorts extends Omit<RosterQuestion, 'nodes' | 'signal'> {
  readonly self: number
  /** It has no leader and should have one: nobody leads a node that the members removed. */
  readonly lacksLeader: () => boolean
  readonly term: () => number
  /** The height whose nodes this node goes by. */
  readonly height: () => number
  readonly rules: Pick<ChainRules, 'periods'>
  /** Who votes, as far as this node has come. */
  readonly voters: () => readonly number[]
  readonly peers: () => readonly number[]
  readonly learn: (roster: RosterAt) => void
  /** Gets the newest that was proved once the members are known. */
  readonly settle: (roster: RosterAt) => void
}

/**
 * A node that was away while members changed lets in only those that its own state names. Whoever leads may have come later: it would hear nobody, for ever. And whom the others have removed it would follow, and take
 * blocks and terms from it. So it asks the nodes it knows who takes part now, and believes what they prove: at its start before it hears any leader, and whenever it has none, or another.
 */
export class RosterPursuit {
  readonly #ports: RosterPursuitPorts
  readonly #abort = new AbortController()
  readonly #asking = new Set<number>()
  /** What each node that answered proved last; undefined for nothing. */
  readonly #answers = new Map<number, ProvenMembers | undefined>()
  #timer: NodeJS.Timeout | undefined
  #firstTimer: NodeJS.Timeout | undefined
  #firstLooks = 0
  #knowsMembers = false
  #term: number | undefined
  #deserted = 0

  constructor(ports: RosterPursuitPorts) {
    this.#ports = ports
  }

  /**
   * Whether so many voters have answered that one of them is honest: f + 1, this node aside. Until then what a leader says is not heard, for half a minute at most. After a power cut all answer that they know of nothing newer, and
   * whoever can be elected has as many to answer it.
   */
  get knowsMembers(): boolean { return this.#knowsMembers }

  start(): void {
    this.#timer ??= setInterval(() => this.#look(), LOOK_MS).unref()
    this.#firstTimer ??= setInterval(() => this.#firstLook(), FIRST_LOOK_MS).unref()
    this.#firstLook()
  }

  stop(): void {
    clearInterval(this.#timer)
    clearInterval(this.#firstTimer)
    this.#abort.abort()
  }

  #firstLook(): void {
    this.#firstLooks++
    this.#judge()
    if (this.#knowsMembers) return clearInterval(this.#firstTimer)
    const { peers, logger } = this.#ports
    const nodes = peers()
    if (this.#firstLooks === UNSURE_LOOKS && nodes.length > 0) logger.warn({ connected: nodes, answered: [...this.#answers.keys()] }, 'too few members answer to be sure who takes part now; this node goes by those that do. See that it reaches more of them')
    for (const node of nodes) if (!this.#answers.has(node)) void this.#ask(node)
  }

  #look(): void {
    const { lacksLeader, term, peers, logger } = this.#ports
    const [alone, before] = [lacksLeader(), this.#term]
    this.#term = term()
    const nodes = peers()
    this.#deserted = alone && nodes.length === 0 ? this.#deserted + 1 : 0
    if (this.#deserted === DESERTED_LOOKS) logger.warn({ code: 'NODE_DESERTED' }, 'none of the nodes that this one knows answers. While it was away the members may have removed it or given it other keys, and refuse it: ask one of them (`stele member list`). If all of them were replaced, give it a new file of peers: `stele member peers`, `p2p.peers`')
    // Nobody can trouble the others through this node without a new term.
    if (alone || this.#term !== before) for (const node of nodes) void this.#ask(node)
  }

  /** Each by itself: one that keeps its answer back holds up nothing. */
  async #ask(node: number): Promise<void> {
    if (this.#asking.has(node)) return
    this.#asking.add(node)
    try {
      const answer = await askMember(node, { ...this.#ports, signal: this.#abort.signal })
      if (answer === undefined || this.#abort.signal.aborted) return
      this.#answers.set(node, answer.proven)
      this.#learn()
      this.#judge()
      const roster = this.#newest()?.roster
      if (this.#knowsMembers && roster !== undefined) this.#ports.settle(roster)
    } catch (error) {
      if (!this.#abort.signal.aborted) this.#ports.logger.warn({ code: errorCode(error) }, 'asking who takes part now failed')
    } finally {
      this.#asking.delete(node)
    }
  }

  #learn(): void {
    const { height, learn, logger } = this.#ports
    const roster = this.#newest()?.roster
    if (roster === undefined || roster.height <= height()) return
    logger.info({ height: roster.height, nodes: roster.nodes.map(({ node }) => node) }, 'a member proved who takes part now')
    learn(roster)
  }

  #judge(): void {
    const { self, rules, voters } = this.#ports
    const newest = this.#newest()
    const now = newest !== undefined && isNewer({ periods: newest.periods }, rules) ? newest.periods.at(-1)!.set.voters.map(({ node }) => node) : voters()
    const others = now.filter((node) => node !== self)
    const answered = others.filter((node) => this.#answers.has(node)).length
    this.#knowsMembers ||= answered === others.length || (answered > faultyMax(now.length) && this.#firstLooks > PATIENT_LOOKS) || (answered > 0 && this.#firstLooks > UNSURE_LOOKS)
  }

  #newest(): ProvenMembers | undefined {
    return newestOf([...this.#answers.values()].filter((proven) => proven !== undefined))
  }
}
