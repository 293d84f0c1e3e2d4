/**
 * Finds the index for a linearizable read at a follower in one round trip (ADR 0169).
 *
 * Raft's read index rests on two facts, both observed after the read began: the commit index of a
 * leader that has committed in its own term, and a majority that is still in that term. The core
 * has the leader collect the second fact, so a follower waits for two round trips. Here the follower
 * polls the leader and the other voters at the same time. No clock decides whether a read is fresh.
 *
 * A poll handles only the steady case. In any other, and if it is slow, the core is asked.
 */
import { array, boolean, struct, u32, u64, type Infer } from '../primitives/codec.ts'
import type { Timers } from '../primitives/ports.ts'
import type { RaftStatus } from './core/effects.ts'
import type { LogView } from './core/log.ts'
import { majority } from './core/quorum.ts'

/** After this long, the core is asked too, and the first result counts. */
const FALLBACK_MS = 250
const POLLS_MAX = 1024
const nodes = array(u32, { max: 256 })

/** A question, or the answer with the same `request`. Each tells where its sender stands. */
export const pollMessage = struct({
  isAnswer: boolean,
  request: u64,
  term: u64,
  leader: u32,
  /** The commit index. Zero unless the sender leads, and has committed in its term. */
  index: u64,
  /** Empty in a joint configuration. */
  voters: nodes,
  /** With `index`, the voters whose answers to a heartbeat the leader would count. */
  counted: nodes,
})
export type PollMessage = Infer<typeof pollMessage>

export interface FollowerReadPorts {
  /** Undefined while consensus does not run. */
  readonly status: () => RaftStatus | undefined
  readonly log: Pick<LogView, 'term'>
  /** The core's read index. */
  readonly askCore: () => Promise<number>
  /** Whether a node is connected, and its release knows polls. */
  readonly canPoll: (node: number) => boolean
  /** The peers whose messages reach the core. One that has rolled back is not among them. */
  readonly trustedPeers: () => readonly number[]
  readonly send: (node: number, message: PollMessage) => void
  readonly timers: Pick<Timers, 'after'>
}

interface Poll {
  readonly question: PollMessage
  /** By node, the answers that name the question's term, leader and voters. */
  readonly agreeing: Map<number, PollMessage>
  readonly resolve: (index: number) => void
  readonly fallBack: () => void
}

export class FollowerReads {
  readonly #ports: FollowerReadPorts
  readonly #polls = new Map<bigint, Poll>()
  #nextRequest: bigint

  /** `firstRequest` must grow with each restart, so that an old answer confirms no new read. */
  constructor(firstRequest: bigint, ports: FollowerReadPorts) {
    this.#nextRequest = firstRequest
    this.#ports = ports
  }

  /** As `Driver.readIndex`: state that is applied up to the result serves a linearizable read. */
  readIndex(): Promise<number> {
    const { askCore, canPoll } = this.#ports
    const status = this.#ports.status()
    if (status?.role !== 'follower' || this.#polls.size >= POLLS_MAX) return askCore()
    const question = this.#describe(status, this.#nextRequest++)
    const { voters, leader } = question
    const peers = voters.filter((node) => node !== status.id && canPoll(node))
    const canWin = voters.includes(status.id) && peers.length + 1 >= majority(voters.length)
    return canWin && peers.includes(leader) ? this.#poll(status.id, question, peers) : askCore()
  }

  /** The caller has authenticated `from`, and would pass its Raft messages to the core. */
  receive(from: number, message: PollMessage): void {
    const status = this.#ports.status()
    if (status === undefined) return
    if (message.isAnswer) this.#count(from, message)
    else this.#ports.send(from, { ...this.#describe(status, message.request), isAnswer: true })
  }

  async #poll(self: number, question: PollMessage, peers: readonly number[]): Promise<number> {
    const { askCore, send, timers } = this.#ports
    const { promise, resolve, reject } = Promise.withResolvers<number>()
    let fallback: Promise<void> | undefined
    const fallBack = (): void => {
      fallback ??= askCore().then(resolve, reject)
    }
    const cancelTimer = timers.after(fallBack, FALLBACK_MS)
    const agreeing = new Map([[self, question]])
    this.#polls.set(question.request, { question, agreeing, resolve, fallBack })
    try {
      for (const node of peers) send(node, question)
      return await promise
    } finally {
      cancelTimer()
      this.#polls.delete(question.request)
    }
  }

  #count(from: number, answer: PollMessage): void {
    const poll = this.#polls.get(answer.request)
    if (poll === undefined) return
    const { term, leader, voters } = poll.question
    const agrees =
      answer.term === term && answer.leader === leader && String(answer.voters) === String(voters)
    if (!agrees || (from === leader && answer.index === 0n)) return poll.fallBack()
    poll.agreeing.set(from, answer)
    const fromLeader = poll.agreeing.get(leader)
    if (fromLeader === undefined) return
    const confirming = voters.filter(
      (node) => poll.agreeing.has(node) && fromLeader.counted.includes(node),
    )
    if (confirming.length >= majority(voters.length)) poll.resolve(Number(fromLeader.index))
  }

  #describe(status: RaftStatus, request: bigint): PollMessage {
    const { id, role, term, leader, committedIndex, configuration } = status
    // A new leader knows what is committed only once it has committed an entry of its own.
    const knowsCommit = role === 'leader' && this.#ports.log.term(committedIndex) === term
    const voters = configuration.outgoing.length > 0 ? [] : configuration.voters
    const trusted = knowsCommit ? [id, ...this.#ports.trustedPeers()] : []
    return {
      isAnswer: false,
      request,
      term: BigInt(term),
      leader,
      index: knowsCommit ? BigInt(committedIndex) : 0n,
      voters: voters.toSorted((a, b) => a - b),
      counted: voters.filter((node) => trusted.includes(node)),
    }
  }
}
