/**
 * Asks the voters which shares they have lost, and works out which packs need a new dealing. It
 * also raises the alarms: for packs at risk, and for the key recoveries and waiting erasures of the
 * node's own institution.
 */
import { custodianMember } from '../../contracts/charts/read.ts'
import { alarmCounts, recoveries } from '../../contracts/charts/tables.ts'
import { readerOf } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { lastRekey } from '../../contracts/membership/plan-tables.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { nodes } from '../../contracts/membership/tables.ts'
import type { Task } from '../../host/tasks.ts'
import { systemRandom } from '../../host/system.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import {
  array,
  boolean,
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
  u32,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { isAtRisk, isLost, isRepairable } from '../../primitives/custody/pack-health.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import { HANDOFF_PROTOCOL } from '../../primitives/protocol.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import { currentTarget } from '../chain/dealing-target.ts'
import type { SteleNode } from '../runtime/stele-node.ts'
import { createCustodyMetrics } from './custody-metrics.ts'
import { answerRenewals, nodesStillCopying, type RenewalParts } from '../records/copy-renewal.ts'
import { spareOf } from '../records/pack-index.ts'
import type { LostShares } from '../records/pack-index.ts'
import { allMembers } from '../records/pack-inventory.ts'
import type { PackInventory } from '../records/pack-inventory.ts'
import { ShareCheck } from './share-check.ts'
import { countNeedingEveryHolder, countPacks, type Survey } from './survey.ts'
import type { DuePacks } from '../records/small-packs.ts'

const METHOD = 'lost-shares'
const ROUND_MS = 2_000
const ASK_MS = 2_000
/** A node reports this many lost packs at a time. Further ones follow as these are repaired. */
const LOST_MAX = 16_384
/** A custodian counts as running for this long after it has asked for repairs; ms. */
const CUSTODIAN_SEEN_MS = 60_000

/** Names one state of a node's list. The asker sends the version that it has. */
const version = fixedBytes(16)
const NO_VERSION = new Uint8Array(16)

const report = struct({
  version,
  /** Null if the asker has this version. */
  lost: optional(array(struct({ pack: fixedBytes(32), number: u32 }), { max: LOST_MAX })),
  isComplete: boolean,
  hasCustodian: boolean,
})
type Report = Infer<typeof report>
type KnownReport = Omit<Report, 'lost'> & { readonly lost: LostShares }

interface MonitorParts {
  readonly inventory: PackInventory
  readonly store: ShareStore
  readonly peerRenewal: RenewalParts['peerRenewal']
  readonly logger: Logger
  readonly metrics: MetricsRegister
  readonly signal: AbortSignal
}

export class PackMonitor {
  readonly background: readonly Task[]
  /** What an operator must look at, for the node's status. */
  problems: readonly string[] = []
  /** The result of the last round. */
  lastSurvey: Survey | undefined
  readonly #node: Pick<SteleNode, 'changes' | 'parts'>
  readonly #inventory: PackInventory
  readonly #store: ShareStore
  readonly #renewal: RenewalParts
  readonly #check: ShareCheck
  readonly #metrics: ReturnType<typeof createCustodyMetrics>
  readonly #logger: Logger
  readonly #signal: AbortSignal
  readonly #reports = new Map<number, KnownReport>()
  #own = { changes: -1, version: NO_VERSION as Uint8Array }
  #custodianSeenAt = -Infinity

  constructor(
    node: Pick<SteleNode, 'changes' | 'parts'>,
    { inventory, store, peerRenewal, logger, metrics, signal }: MonitorParts,
  ) {
    const { parts } = node
    this.#node = node
    this.#logger = logger
    this.#signal = signal
    this.#metrics = createCustodyMetrics(metrics)
    this.#inventory = inventory
    this.#store = store
    this.#renewal = { inventory, peerRenewal, logger }
    this.#check = new ShareCheck({ node: parts.config.node, inventory, store, logger })
    const schedule = { firstMs: 0, intervalMs: ROUND_MS, retryMs: ROUND_MS }
    const failure = 'the key shares could not be checked'
    this.background = [{ schedule, failure, pass: () => this.#round(signal) }]
  }

  get #reader(): Reader {
    return readerOf(this.#node.parts.world.view())
  }

  /** Answers the other nodes. */
  listen(): void {
    this.#node.parts.network.sync.handle(METHOD, (_from, body) =>
      Promise.resolve(encode(report, this.#ownReport(decode(version, body)))),
    )
    answerRenewals(this.#node.parts, this.#renewal)
  }

  /** Notes that the custodian of this node's institution is at work. */
  custodianSeen(): void {
    this.#custodianSeenAt = performance.now()
  }

  /** The packs at the committed state, with the answers of the last round. */
  async survey(): Promise<Survey> {
    await this.#inventory.catchUp()
    return this.#survey()
  }

  #survey(): Survey {
    const reader = this.#reader
    const present = this.#node.parts.rules.members.voters
    const answered = present.filter(({ node }) => this.#reports.has(node))
    const reportOf = (node: number): KnownReport => this.#reports.get(node)!
    const answering = answered.map(({ node }) => node)
    const hasHandoff =
      protocolAt(reader, BigInt(this.#node.parts.world.height + 1)) >= HANDOFF_PROTOCOL
    const target = currentTarget(this.#node.parts.rules)
    const set = {
      voters: target.voters,
      incoming: target.incoming?.node,
      answering: answering.filter((node) => target.voters.includes(node)),
      hasHandoff,
    }
    const lost = new Map(answering.map((node) => [node, this.#lackingAt(node)]))
    const rekeyMs = reader.get(lastRekey)
    const groups = this.#inventory.map.index.groups(lost).map((group) => ({
      ...group,
      predatesRekey: rekeyMs !== undefined && group.afterRekeyMs !== Number(rekeyMs),
    }))
    return {
      voters: present.map(({ node }) => node),
      answering,
      target,
      height: this.#inventory.isBuilt ? this.#inventory.db.cursor('followed') : undefined,
      checking: answering.filter(
        (node) => !reportOf(node).isComplete || lost.get(node)!.size >= LOST_MAX,
      ),
      custodians: answered.flatMap(({ node, member }) =>
        reportOf(node).hasCustodian ? [member] : [],
      ),
      groups: groups.map((group) => ({
        ...group,
        custodian: custodianMember(reader, group.enroller),
        repairable: isRepairable(group, set),
        atRisk: isAtRisk(group, set),
      })),
    }
  }

  /** A node that is still catching up cannot report the boxes that wait for it, so they are added. */
  #lackingAt(node: number): LostShares {
    const { lost } = this.#reports.get(node)!
    const boxes = this.#store.index.boxesFor(node, LOST_MAX)
    if (boxes.length === 0) return lost
    return new Map([...boxes.map(({ pack, number }) => [toHex(pack), number] as const), ...lost])
  }

  /** Hands out packs for one compaction. `changes` grows with each step of the member's compactions. */
  async compactable(
    member: number,
  ): Promise<{ readonly changes: number; readonly due: DuePacks | undefined }> {
    await this.#inventory.catchUp()
    const reader = this.#reader
    const changes = [...this.#inventory.map.compactionSteps]
      .filter(([enroller]) => custodianMember(reader, enroller) === member)
      .reduce((sum, [, count]) => sum + count, 0)
    return { changes, due: this.#inventory.map.small.take(reader, member) }
  }

  /** Those of these voters that still fetch copies for a past or planned change of voters. */
  copying(voters: readonly number[]): Promise<number[]> {
    return nodesStillCopying(this.#node.parts, this.#renewal, voters)
  }

  /** Asks every voter now. */
  async askVoters(): Promise<void> {
    const { rules } = this.#node.parts
    await Promise.all(rules.members.voters.map(({ node }) => this.#ask(node)))
  }

  async #round(signal: AbortSignal): Promise<void> {
    try {
      await this.#check.round(signal)
    } finally {
      // A full disk stops the check, but must not silence the alarms.
      if (!signal.aborted && this.#inventory.map.index.size > 0) await this.askVoters()
      if (!signal.aborted) this.#raiseAlarms()
    }
  }

  #ownReport(known: Uint8Array): Report {
    const { changes, lostCount, isComplete } = this.#check
    if (changes !== this.#own.changes) this.#own = { changes, version: systemRandom.bytes(16) }
    return {
      version: this.#own.version,
      lost: equalBytes(known, this.#own.version) ? null : this.#check.lost(LOST_MAX),
      isComplete: isComplete && lostCount <= LOST_MAX,
      hasCustodian: performance.now() - this.#custodianSeenAt < CUSTODIAN_SEEN_MS,
    }
  }

  async #ask(node: number): Promise<void> {
    const known = this.#reports.get(node)
    const answer = await this.#reportOf(node, known?.version ?? NO_VERSION)
    if (answer === undefined) return void this.#reports.delete(node)
    const listed = answer.lost?.map(({ pack, number }) => [toHex(pack), number] as const)
    this.#reports.set(node, {
      ...answer,
      lost: listed ? new Map(listed) : (known?.lost ?? new Map()),
    })
  }

  async #reportOf(node: number, known: Uint8Array): Promise<Report | undefined> {
    const { config, network } = this.#node.parts
    if (node === config.node) return this.#ownReport(known)
    if (!network.peers.connectedNodes().includes(node)) return undefined
    try {
      const options = { timeoutMs: ASK_MS, maxBytes: 64 * LOST_MAX, signal: this.#signal }
      const body = await network.sync.request(node, METHOD, encode(version, known), options)
      return decode(report, body, options)
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, 'a holder of key shares did not report')
      return undefined
    }
  }

  /** A node answers for its own institution's packs, and for those that nobody keeps any more. */
  #raiseAlarms(): void {
    const { clock, config, rules } = this.#node.parts
    const own = this.#reader.get(nodes, config.node)?.member
    const isPresent = (member: number): boolean =>
      rules.members.voters.some((voter) => voter.member === member)
    const survey = this.#survey()
    this.lastSurvey = survey
    this.#node.parts.promotions.noteSurvey(survey)
    const all = survey.groups
    const kept = all.filter(({ custodian }) => custodian === own || !isPresent(custodian))
    const groups = kept.filter((each) => !isLost(each))
    // Every round does this, so the custodian cannot miss a repair or a planned change.
    const isRepairDue = groups.some((each) => each.repairable && each.custodian === own)
    if (isRepairDue || rules.plan !== undefined) this.#node.changes.notify()
    const atRisk = countPacks(groups.filter((each) => each.atRisk))
    const spares = new Set(groups.map(spareOf))
    this.#metrics.givenUp.set(countPacks(kept.filter((each) => each.isGivenUp)))
    this.#metrics.total.set(countPacks(groups))
    this.#metrics.unreadable.set(countPacks(groups.filter((each) => spareOf(each) < 0)))
    this.#metrics.withoutSpare.set(countPacks(groups.filter((each) => spareOf(each) <= 0)))
    this.#metrics.spareHolders.set(spares.size === 0 ? 0 : Math.min(...spares))
    const recovery = own === undefined ? undefined : this.#reader.get(recoveries, own)
    const isOpen = recovery !== undefined && BigInt(clock.nowMs()) < recovery.until
    this.#metrics.atRisk.set(atRisk)
    const lostHere = all.filter(
      (each) =>
        isLost(each) && each.holders.includes(config.node) && !each.live.includes(config.node),
    )
    this.#metrics.lost.set(Math.max(0, this.#check.lostCount - countPacks(lostHere)))
    this.#metrics.recoveryOpen.set(isOpen ? 1 : 0)
    const problems: string[] = []
    if (atRisk > 0) problems.push(`${atRisk} packs cannot spare a holder: see stele custody status`)
    const fragile = countNeedingEveryHolder(survey)
    this.#metrics.needingEveryHolder.set(fragile)
    if (fragile > 0)
      problems.push(
        `no node may be stopped: ${fragile} packs of the network need every holder: see stele custody status --all`,
      )
    if (isOpen) {
      const from = new Date(Number(recovery.from)).toISOString()
      problems.push(
        `key recovery ${recovery.number} releases keys from ${from}: if it is not yours, run stele custody cancel`,
      )
    }
    const waiting = allMembers(this.#reader)
      .filter((member) => custodianMember(this.#reader, member) === own)
      .reduce((sum, member) => sum + (this.#reader.get(alarmCounts, member) ?? 0), 0)
    this.#metrics.erasuresWaiting.set(waiting)
    if (waiting > 0) {
      problems.push(
        `erasures are waiting to destroy keys (${waiting}): see stele erasure list, and undo any that you did not ask for`,
      )
    }
    for (const problem of problems)
      if (!this.problems.includes(problem)) this.#logger.warn({ problem }, 'keys need attention')
    this.problems = problems
  }
}
