/**
 * Decides whether the network is down, as far as this node can tell (ADR 0199).
 *
 * It counts the voters that are missing, and never how long work takes. So an election, a restart
 * or a network that is slow under load is no outage. All waits count looks, so that a process which
 * was paused itself blames nobody.
 */
import { LOOKS_PER_TIMEOUT, PATIENCE } from '../../consensus/leadership/patience.ts'
import type { Task } from '../../host/tasks.ts'
import { certificateQuorum, commitQuorum } from '../../primitives/member-set.ts'
import type { Outage, Quorum } from '../../primitives/outage.ts'
import type { Clock } from '../../primitives/ports.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'

/** A voter without a link is missing after four election timeouts. */
const MISSING_LOOKS = 4 * LOOKS_PER_TIMEOUT
/** Longer than a start of all nodes, several elections in a row, or a leader's replacement. */
const LONG_LOOKS = 10 * LOOKS_PER_TIMEOUT

export interface VoterSight {
  readonly node: number
  /** `silent`: the connection is open, but has not worked in both directions for a while. */
  readonly link: 'working' | 'silent' | 'none'
  /** A peer that this node hears has a link to it. */
  readonly isReachedByPeer: boolean
  readonly isStalled: boolean
}

/** The network as this node sees it at one moment. */
export interface Sight {
  readonly voters: readonly VoterSight[]
  readonly hasLeader: boolean
  readonly finalHeight: number
  /** A transaction waits for its block, or a block for its certificate. */
  readonly hasWork: boolean
}

export interface OutagePorts {
  /** Undefined while the node takes no part, and so knows nothing of the others. */
  readonly see: () => Sight | undefined
  readonly clock: Pick<Clock, 'nowMs'>
}

export class OutageWatch {
  readonly background: Task
  readonly #lookMs: number
  readonly #ports: OutagePorts
  /** For each voter, the looks since it last had a working link. */
  #absentLooks = new Map<number, number>()
  #leaderlessLooks = 0
  #haltedLooks = 0
  #finalHeight = 0
  #sinceMs: number | undefined

  /** `timeoutMs` is the unit of all waits: the election timeout, or more. */
  constructor({ timeoutMs }: { readonly timeoutMs: number }, ports: OutagePorts) {
    const lookMs = timeoutMs / LOOKS_PER_TIMEOUT
    this.#lookMs = lookMs
    this.#ports = ports
    this.background = {
      schedule: { firstMs: lookMs, intervalMs: lookMs, retryMs: lookMs },
      pass: async () => this.#look(),
      failure: 'the node could not look for an outage',
    }
  }

  /** An outage begins at a look, but ends as soon as enough voters are back. */
  get current(): Outage | undefined {
    if (this.#sinceMs === undefined) return undefined
    const sight = this.#ports.see()
    const lacks = sight && this.#findLack(sight)
    return lacks && { lacks, sinceMs: this.#sinceMs }
  }

  #look(): void {
    const sight = this.#ports.see()
    if (sight === undefined) return
    const { voters, hasLeader, finalHeight, hasWork } = sight
    this.#absentLooks = new Map(voters.map((voter) => [voter.node, this.#countAbsence(voter)]))
    // Voters that have just come back get the whole time for their election.
    const linked = voters.filter(({ link }) => link === 'working').length
    const couldElect = linked >= commitQuorum(voters.length)
    this.#leaderlessLooks = couldElect && !hasLeader ? this.#leaderlessLooks + 1 : 0
    const isHalted = hasWork && finalHeight === this.#finalHeight
    this.#haltedLooks = isHalted ? this.#haltedLooks + 1 : 0
    this.#finalHeight = finalHeight
    if (this.#findLack(sight) === undefined) {
      this.#sinceMs = undefined
      return
    }
    const lastedLooks = Math.max(MISSING_LOOKS, this.#leaderlessLooks, this.#haltedLooks)
    this.#sinceMs ??= Math.round(this.#ports.clock.nowMs() - lastedLooks * this.#lookMs)
  }

  #countAbsence({ node, link }: VoterSight): number {
    if (link === 'working') return 0
    // A voter that this node has never reached may still be starting, or be about to be dialled.
    const looks = (this.#absentLooks.get(node) ?? MISSING_LOOKS - LONG_LOOKS) + 1
    // A link counts as silent only after a wait, which is part of the absence.
    return link === 'silent' ? Math.max(looks, PATIENCE.silence + 1) : looks
  }

  #findLack({ voters, hasLeader }: Sight): Quorum | undefined {
    const working = voters.filter((voter) => !this.#isMissing(voter)).length
    if (working < commitQuorum(voters.length)) return 'commits'
    if (!hasLeader && this.#leaderlessLooks >= LONG_LOOKS) return 'commits'
    if (working < certificateQuorum(voters.length)) return 'finality'
    return working < releaseQuorum(voters.length) ? 'shares' : undefined
  }

  #isMissing({ node, link, isReachedByPeer, isStalled }: VoterSight): boolean {
    // A stalled voter may still do its part, so it is missing only once nothing becomes final.
    if (isStalled && this.#haltedLooks >= LONG_LOOKS) return true
    if (link === 'working' || isReachedByPeer) return false
    return (this.#absentLooks.get(node) ?? 0) >= MISSING_LOOKS
  }
}
