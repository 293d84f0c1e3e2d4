/**
 * Keeps the lead with a node that gets the work done (ADR 0183).
 *
 * Raft replaces only a leader that falls silent. This also replaces one that stalls, leaves out
 * transactions or lacks a link. It acts only by starting a transfer, by not campaigning, and by
 * dropping messages. Raft allows all three at any time, so its safety does not depend on this code.
 */
import type { Logger, Timers } from '../../primitives/ports.ts'
import type { SoftState } from '../core/effects.ts'
import type { Message } from '../core/message.ts'
import type { Driver } from '../driver.ts'
import { ChangeCauses } from './changes.ts'
import { Complaints } from './complaints.ts'
import { Electorate } from './electorate.ts'
import { Links, type LinkPorts } from './links.ts'
import { LOOKS_PER_TIMEOUT, PATIENCE } from './patience.ts'
import { decodeReport, encodeReport, type HandOverCause, type Report } from './report.ts'
import { ledgerGauge, StallWatch, type ProgressGauge, type Stall } from './stalls.ts'
import { Succession } from './succession.ts'
import { WaitingWatch, type WaitingPorts } from './waiting.ts'

export interface LeadershipOptions {
  readonly self: number
  /** The unit of all waits: the election timeout, or more. */
  readonly timeoutMs: number
  readonly prefersNotToLead: boolean
}

export interface LeadershipPorts extends LinkPorts, WaitingPorts {
  readonly driver: () => Pick<
    Driver,
    'forgetLeader' | 'handOver' | 'isRunning' | 'leader' | 'oldestWrite' | 'status'
  >
  /** The driver shows the progress of the ledger and of execution itself. */
  readonly progress: Readonly<Record<'signatures' | 'state', ProgressGauge>>
  /** The steps of writing that the ledger has finished, where one batch may take many. */
  readonly ledgerSteps?: () => number
  /** False while this node must not lead for another reason, such as its clock or its keys. */
  readonly mayLead: () => boolean
  readonly sendReport: (node: number, report: Uint8Array) => void
  readonly timers: Pick<Timers, 'every'>
  readonly logger: Logger
}

export class Leadership {
  /** Whether this node should lead only if no other will. */
  prefersNotToLead: boolean
  readonly #self: number
  readonly #lookMs: number
  readonly #ports: LeadershipPorts
  readonly #stallWatch: StallWatch
  readonly #links: Links
  readonly #waiting: WaitingWatch
  readonly #complaints: Complaints
  readonly #succession: Succession
  readonly #causes: ChangeCauses
  #cancelLooks: (() => void) | undefined
  #transfer: Promise<boolean> | undefined
  #handOver: Report['handOver']
  #restLooks = 0
  #leaderlessLooks = 0
  /** At the last look: this node's last index, and the highest that any voter had in its term. */
  #indexBefore = { own: 0, highest: 0 }
  #isAppendArriving = false
  /** A node that stops declines the lead, or a reluctant successor would hand it straight back. */
  #isStopping = false

  constructor({ self, timeoutMs, prefersNotToLead }: LeadershipOptions, ports: LeadershipPorts) {
    this.prefersNotToLead = prefersNotToLead
    this.#self = self
    this.#lookMs = timeoutMs / LOOKS_PER_TIMEOUT
    this.#ports = ports
    const execution = (): number | undefined => {
      const { executedIndex, lastIndex } = ports.driver().status
      return executedIndex < lastIndex ? executedIndex : undefined
    }
    const ledger = ledgerGauge(
      () => ports.driver().oldestWrite,
      () => ports.ledgerSteps?.(),
    )
    this.#stallWatch = new StallWatch({ ...ports.progress, ledger, execution }, this.#lookMs)
    this.#links = new Links(self, ports)
    this.#waiting = new WaitingWatch(ports)
    this.#complaints = new Complaints(this.#waiting)
    this.#succession = new Succession({
      hears: (node) => this.#links.hears(node),
      distrusts: (node) => this.#complaints.distrusts(node),
    })
    this.#causes = new ChangeCauses(self)
  }

  /** This node's parts that have work and make no progress. */
  get stalls(): readonly Stall[] {
    return this.#stallWatch.stalls
  }

  /** The other voters with which this node has no link that works in both directions. */
  get unreached(): readonly number[] {
    const { voters, reached } = this.#electorate()
    return voters.filter((node) => !reached.includes(node))
  }

  /** The leader, if this node is it or has a link to it that works in both directions, or else 0. */
  get directLeader(): number {
    const { leader } = this.#ports.driver()
    return this.#links.isBroken(leader) ? 0 : leader
  }

  /** The age of the oldest transaction here that is valid, or in a block that has not committed. */
  get oldestWaitingMs(): number {
    return this.#waiting.oldestLooks * this.#lookMs
  }

  /** Undefined for a peer that is silent, or of an older release. */
  reportOf(node: number): Report | undefined {
    return this.#links.reportOf(node)
  }

  start(): void {
    this.#cancelLooks ??= this.#ports.timers.every(() => this.#look(), this.#lookMs)
  }

  stop(): void {
    this.#cancelLooks?.()
  }

  /** Hands the lead to the best peer, and resolves with whether it has moved. */
  async handOver(cause: HandOverCause): Promise<boolean> {
    this.#isStopping ||= cause === 'stopping'
    if (this.#transfer !== undefined && (await this.#transfer)) return this.#rest(cause)
    const electorate = this.#electorate()
    if (electorate.status.role !== 'leader') return false
    const [best] = this.#succession.successors(electorate)
    // A node that stops, or whose blocks would not count, tries any peer. An operator's node leads on.
    if (best === undefined && cause === 'operator') return false
    return this.#transferTo(best?.node, cause)
  }

  /** Whether the driver may start an election when its timer runs out. */
  mayCampaign(): boolean {
    if (!this.#mayLead) return false
    if (this.stalls.length > 0) return this.#leaderlessLooks >= PATIENCE.lastResort
    if (!this.#isReluctant || this.#leaderlessLooks >= PATIENCE.reluctance) return true
    return this.#electorate().contenders.every(({ isReluctant }) => isReluctant)
  }

  /** Whether the driver may pass this message to Raft. */
  admits(message: Message, ownTerm: number): boolean {
    this.#links.heard(message.from)
    if (message.type === 'timeoutNow' && !this.#canLead) return false
    this.#causes.received(message)
    return this.#complaints.admits(message, ownTerm)
  }

  /** A part of an append has arrived. */
  arriving(from: number): void {
    this.#links.heard(from)
    this.#isAppendArriving = true
  }

  /** Takes a report from an authenticated peer. Throws `CODEC_*`. */
  receive(from: number, bytes: Uint8Array): void {
    const report = decodeReport(bytes)
    this.#links.heard(from, report)
    this.#causes.stated(from, report.handOver)
  }

  peerChanged(node: number, isConnected: boolean): void {
    this.#links.forget(node)
    if (!isConnected) this.#causes.disconnected(node)
  }

  roleChanged(state: SoftState): void {
    const change = this.#causes.see(state, this.#complaints.isUpheld(this.#causes.term))
    if (state.leader !== 0) this.#leaderlessLooks = 0
    if (change === undefined) return
    this.#complaints.leaderChanged(change)
    this.#succession.leaderChanged(change.cause === 'links')
    this.#ports.logger.info({ ...change }, 'the leader changed')
  }

  get #mayLead(): boolean {
    return !this.#isStopping && this.#ports.mayLead()
  }

  get #canLead(): boolean {
    return this.stalls.length === 0 && this.#mayLead
  }

  get #isReluctant(): boolean {
    return this.prefersNotToLead || this.#restLooks > 0
  }

  #look(): void {
    const driver = this.#ports.driver()
    if (!driver.isRunning) return
    this.#links.look()
    this.#lookForStalls()
    this.#leaderlessLooks = driver.leader === 0 ? this.#leaderlessLooks + 1 : 0
    this.#waiting.look(this.#isUpWithLeader(this.#electorate()))
    const electorate = this.#electorate()
    const { leader, term } = electorate.status
    this.#broadcast(electorate.reportOf(this.#self)!)
    if (this.#complaints.look(electorate)) {
      const text =
        'valid transactions wait too long at several nodes, so this node ignores the leader'
      this.#ports.logger.warn({ leader, term }, text)
      driver.forgetLeader()
    }
    const due = this.#succession.look(electorate, {
      stall: this.stalls[0],
      isAccused: this.#complaints.isUpheld(term),
      prefersNotToLead: this.prefersNotToLead,
    })
    if (due !== undefined && this.#transfer === undefined) void this.#transferTo(due.to, due.cause)
  }

  #lookForStalls(): void {
    const { logger } = this.#ports
    const before = this.stalls.map(({ part }) => part)
    this.#stallWatch.look()
    for (const { part, forMs } of this.stalls) {
      if (!before.includes(part))
        logger.warn({ part, forMs }, 'a part of this node makes no progress')
    }
    if (before.length > 0 && this.stalls.length === 0) logger.info({}, 'this node works again')
    this.#restLooks = this.stalls.length > 0 ? PATIENCE.rest : Math.max(0, this.#restLooks - 1)
  }

  /** Whether a transaction that waits here is also missing from the blocks that the leader can deliver. */
  #isUpWithLeader(electorate: Electorate): boolean {
    const { role, term, lastIndex, storedIndex, executedIndex } = electorate.status
    const before = this.#indexBefore
    const isReceiving = lastIndex > before.own || this.#isAppendArriving
    const lastIndexes = electorate.voters.map((node) => {
      const report = electorate.reportOf(node)
      return report?.term === term ? report.lastIndex : 0
    })
    this.#indexBefore = { own: lastIndex, highest: Math.max(0, ...lastIndexes) }
    this.#isAppendArriving = false
    if (role !== 'follower' || this.directLeader === 0 || this.stalls.length > 0) return false
    if (Math.min(storedIndex, executedIndex) < Math.min(before.own, lastIndex)) return false
    return lastIndex >= before.highest || !isReceiving
  }

  #transferTo(to: number | undefined, cause: HandOverCause): Promise<boolean> {
    const driver = this.#ports.driver()
    this.#state({ term: driver.status.term, cause })
    this.#transfer = driver.handOver(to).then((hasMoved) => {
      this.#transfer = undefined
      if (hasMoved) return this.#rest(cause)
      this.#state(undefined)
      if (to === undefined) return false
      this.#succession.failed(to)
      this.#ports.logger.warn({ to, cause }, 'the lead could not be handed over')
      return false
    })
    return this.#transfer
  }

  /** Keeps the lead from coming straight back to a node that was asked to give it up. */
  #rest(cause: HandOverCause): true {
    if (cause === 'operator' || cause === 'complaints') this.#restLooks = PATIENCE.rest
    return true
  }

  /** Tells the peers at once, so that they know the cause before the election. */
  #state(handOver: Report['handOver']): void {
    this.#handOver = handOver
    this.#causes.stated(this.#self, handOver)
    this.#broadcast(this.#electorate().reportOf(this.#self)!)
  }

  #electorate(): Electorate {
    const { status } = this.#ports.driver()
    const { term, leader, lastIndex, committedIndex, fence } = status
    const own: Report = {
      term,
      leader,
      lastIndex,
      committedIndex,
      isStalled: this.stalls.length > 0,
      canLead: this.#canLead && fence === undefined,
      isReluctant: this.#isReluctant,
      complains: this.#complaints.complains(status),
      misses: this.#links.missed,
      reaches: this.#links.reached,
      handOver: this.#handOver,
    }
    return new Electorate(status, own, this.#links)
  }

  #broadcast(report: Report): void {
    const { connected, knowsReports, sendReport } = this.#ports
    const bytes = encodeReport(report)
    for (const node of connected()) if (knowsReports(node)) sendReport(node, bytes)
  }
}
