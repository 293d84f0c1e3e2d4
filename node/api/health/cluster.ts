import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { encode } from '../../../primitives/codec.ts'
import { evidenceSchema } from '../../../primitives/evidence.ts'
import { SteleError } from '../../../primitives/error.ts'
import { believedHeight, certificateQuorum, commitQuorum } from '../../../primitives/member-set.ts'
import { DEFAULT_HEALTH_OPTIONS } from '../../../rpc/options.ts'
import type { Caller, NodeReadings, ReadingsPort } from '../../../rpc/ports.ts'
import type { ClusterPort } from '../../../rpc/methods/cluster.ts'
import { readinessChecks } from '../../../rpc/readiness.ts'
import { describeStall } from '../../../rpc/stalls.ts'
import type { ReleaseCheck as ReleaseCheckJson } from '../../../rpc/shapes/access.ts'
import { membershipOf } from '../membership.ts'
import type { ClusterStatus, EvidenceList, Membership, NodeInfo } from '../../../rpc/shapes/cluster.ts'
import { readerOf, readMember } from '../../../contracts/index.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { AUTHORITY_PROTOCOL, PROTOCOL_CONTRACT } from '../../../primitives/protocol.ts'
import type { Logger } from '../../../primitives/ports.ts'
import { memberOfNode } from '../../membership/roster.ts'
import { RefusedBy, refusalsIn } from '../../membership/refused-by.ts'
import type { Refusal } from '../../membership/refused-by.ts'
import type { ReleaseCheck } from '../../records/release-check.ts'
import { STELE_VERSION, VERSIONS } from '../../../host/version.ts'
import { isCustodian } from '../caller-rights.ts'
import type { Head } from '../head.ts'
import type { ReleaseChecker } from '../../../rpc/methods/access.ts'
import type { AccountMonitor } from '../../alerts/account-monitor.ts'
import type { NodeView } from '../node-view.ts'
import type { PackMonitor } from '../../charts/pack-monitor.ts'
import { describeShares } from '../network-shares.ts'
import { spareNodes } from '../../../primitives/spare-nodes.ts'
import { judgeWork, workIn, type Work } from './cluster-work.ts'
import { unlessLate } from './unless-late.ts'
import { OwnWork, type WorkParts } from './own-work.ts'

type ClusterNode = NodeView<WorkParts | 'clock' | 'clocks' | 'config' | 'contradictions' | 'driver' | 'evidence' | 'executor' | 'finality' | 'ledger' | 'maker' | 'mempool' | 'network' | 'outage' | 'ownKeys' | 'presence' | 'registry' | 'rules' | 'store' | 'versions' | 'world', 'databaseBytes' | 'finalityLagMs' | 'freeBytes' | 'isHeld' | 'leaderChanges' | 'ledgerBytes' | 'mode' | 'repairReason' | 'startedAtMs'>

const METHOD = 'status'
const STATUS_TIMEOUT_MS = 1_500

/** What a node says of itself when another asks. JSON between nodes of one version line; unknown members are ignored. */
interface OwnStatus { readonly role: 'leader' | 'follower' | 'candidate'; readonly term: number; readonly height: number; readonly finalHeight: number; readonly version: string; readonly newestProtocol: number; readonly uptimeMs: number; readonly problems: string[]; readonly refuses: readonly Refusal[]; readonly work?: Work }

/** State of this node and of the whole cluster, asked from every member. */
export class NodeCluster implements ClusterPort, ReleaseChecker, ReadingsPort {
  readonly #node: ClusterNode
  readonly #release: ReleaseCheck
  readonly #head: Head
  readonly #refusedBy: RefusedBy
  readonly #work: OwnWork
  readonly #packs: Pick<PackMonitor, 'lastSurvey' | 'problems'> | undefined
  readonly #accounts: AccountMonitor | undefined

  constructor(node: ClusterNode, release: ReleaseCheck, head: Head, logger: Logger, packs?: Pick<PackMonitor, 'lastSurvey' | 'problems'>, accounts?: AccountMonitor) {
    this.#accounts = accounts
    this.#packs = packs
    this.#node = node
    this.#release = release
    this.#head = head
    this.#work = new OwnWork(node.parts)
    const { config, rules } = node.parts
    this.#refusedBy = new RefusedBy({ self: config.node, voters: () => rules.members.voters.length, ask: async (other) => (await this.#ask(other, new AbortController().signal))?.refuses, logger })
  }

  /** Answers other nodes' questions from now on, and asks each that connects whether this node's words count there. */
  start(): void {
    const { network } = this.#node.parts
    for (const node of network.peers.connectedNodes()) this.#refusedBy.connected(node)
    network.peers.onConnection((node, connection) => { if (connection !== undefined) this.#refusedBy.connected(node) })
    network.sync.handle(METHOD, () => Promise.resolve(new TextEncoder().encode(JSON.stringify(this.#own()))))
  }

  async status(signal: AbortSignal): Promise<ClusterStatus> {
    const { rules, world, config, network, store, driver, contradictions, presence } = this.#node.parts
    const reader = readerOf(world.view())
    const own = this.#own()
    const answers = await Promise.all(rules.members.voters.map(async ({ node, member }) => {
      const name = readMember(reader, member)?.name ?? 'unknown'
      const status = node === config.node ? own : await this.#ask(node, signal)
      return { node, member, name, status }
    }))
    const unapprovedReadBack = this.#protocol() >= AUTHORITY_PROTOCOL ? await unlessLate(this.#accounts?.unapprovedReadBack(), STATUS_TIMEOUT_MS) : undefined
    const voters = rules.members.voters.length
    const newest = Math.max(own.height, believedHeight(answers.flatMap(({ status }) => status?.height ?? []), voters))
    const hasVote = (node: number): boolean => presence.refused(node) === undefined && (node !== config.node || this.#refusedBy.nodes.length === 0)
    const reachable = answers.filter(({ node, status }) => status !== undefined && hasVote(node)).length
    const work = judgeWork(config.node, answers.map(({ node, status }) => ({ node, status, hasVote: hasVote(node) })))
    const [writes, finality] = [commitQuorum(voters), certificateQuorum(voters)]
    const counts = { voters, reachable, writes, finality, working: work.working.length, linked: work.linked }
    const { term } = driver.status
    /** What a node does not say of itself. */
    const foundOut = (node: number): string[] => {
      const [contradiction, refused] = [contradictions.of(node), presence.refused(node)]
      return [...(refused === undefined ? [] : [`has no vote: ${refused}`]), ...(contradiction === undefined ? [] : [`attests to another block than node ${config.node} holds at height ${contradiction.height}`])]
    }
    return {
      chain: toHex(rules.chain), leader: this.#work.leader, term, height: store.height, finalHeight: store.finalHeight,
      quorum: { ...counts, failuresLeft: Math.max(0, spareNodes(counts).writing) },
      nodes: answers.map(({ node, member, name, status }) => status === undefined
        ? { node, member, name, role: 'unreachable' as const, reachable: false, working: work.working.includes(node), term: null, height: null, finalHeight: null, lag: null, version: null, newestProtocol: null, uptimeMs: null, problems: [...foundOut(node), `no answer within ${STATUS_TIMEOUT_MS} ms${network.raft.reachable().includes(node) ? '' : ', not connected'}`, ...work.problems.get(node)!] }
        : { node, member, name, reachable: true, working: work.working.includes(node), lag: Math.max(0, newest - status.height), role: status.role, term: status.term, height: status.height, finalHeight: status.finalHeight, version: status.version, newestProtocol: status.newestProtocol, uptimeMs: status.uptimeMs, problems: [...foundOut(node), ...status.problems, ...work.problems.get(node)!] }),
      protocol: this.#protocol(), ...(unapprovedReadBack && { unapprovedReadBack }), asOf: this.#head.asOf,
      ...(this.#packs?.lastSurvey && { shares: describeShares(readerOf(this.#node.parts.world.view()), this.#packs.lastSurvey, this.#node.parts.clock.nowMs()) }),
    }
  }

  nodeInfo(): NodeInfo {
    const { config, world, rules, driver, mempool, network } = this.#node.parts
    const { term } = driver.status
    const outage = this.#node.parts.outage.current
    const { member, name } = memberOfNode(readerOf(world.view()), config.node)
    return {
      node: config.node, member, name, chain: toHex(rules.chain), role: this.#role(), mode: this.#node.mode === 'starting' ? 'normal' : this.#node.mode,
      leader: this.#work.leader, term, versions: VERSIONS, startedAt: this.#node.startedAtMs, peers: network.raft.reachable().length, mempool: mempool.size,
      peer: network.host.peerId, listen: network.host.addresses(), firstHeight: this.#node.parts.store.floor, snapshotHeight: this.#node.parts.maker.newestHeight, modeReason: this.#node.repairReason?.slice(0, 256) ?? null, contracts: [...this.#node.parts.registry.newest()], protocol: this.#protocol(), asOf: this.#head.asOf,
      unready: readinessChecks(this.read(), DEFAULT_HEALTH_OPTIONS).flatMap(({ ok, name }) => (ok ? [] : name)),
      ...(outage && { outage }),
    }
  }

  membership(): Membership {
    return membershipOf(this.#node.parts, this.#head.asOf, this.#refusedBy.nodes, this.#packs?.lastSurvey)
  }

  evidence(): EvidenceList {
    const items = this.#node.parts.evidence.list.map(({ proven: { kind, node, member, epoch, term, at }, seenAtMs, evidence }) => ({
      kind, node, member, epoch, term, at: Number(at), seenAt: seenAtMs, evidence: toHex(encode(evidenceSchema, evidence)),
    }))
    return { items, asOf: this.#head.asOf }
  }

  async releaseCheck({ request, nonce }: { readonly request: string; readonly nonce: string }, caller: Caller, signal: AbortSignal): Promise<ReleaseCheckJson> {
    if (!isCustodian(readerOf(this.#node.parts.world.view()), caller)) throw new SteleError({ code: 'RPC_FORBIDDEN', message: 'release checks are for custodian institutions' })
    const { heads, needed, code, checkedAt } = await this.#release.check(fromHex(request), fromHex(nonce), signal, caller.member)
    const memberOf = (node: number): number => this.#node.parts.rules.members.voters.find((voter) => voter.node === node)?.member ?? 0
    return {
      request, nonce, needed, release: code === 'OK', code, checkedAt: { ...checkedAt, hash: toHex(checkedAt.hash) },
      heads: heads.map(({ content, signature }) => ({ member: memberOf(content.node), node: content.node, height: Number(content.height), hash: toHex(content.block), term: content.term, timeMs: Number(content.timeMs), signature: toHex(signature) })),
      asOf: this.#head.asOf,
    }
  }

  read(): NodeReadings {
    const { driver, store, finality, rules, network, mempool, config, presence } = this.#node.parts
    const reachable = new Set(network.raft.reachable())
    const status = driver.status
    const voters = rules.members.voters.length
    return {
      mode: this.#node.mode, leader: this.#work.leader, isLeader: status.role === 'leader', term: status.term, leaderChanges: this.#node.leaderChanges,
      commitIndex: status.committedIndex, appliedIndex: this.#node.parts.world.appliedIndex, height: store.height, finalHeight: finality.finalHeight, finalityLagMs: this.#node.finalityLagMs,
      voters, votersReachable: rules.members.voters.filter(({ node }) => node === config.node ? this.#refusedBy.nodes.length === 0 : reachable.has(node) && presence.refused(node) === undefined).length, writeQuorum: commitQuorum(voters), certificateQuorum: certificateQuorum(voters), peers: network.raft.reachable().length,
      mempoolTransactions: mempool.size, mempoolBytes: mempool.bytes,
      storage: { ok: this.#node.parts.ledger.failure() === undefined, freeBytes: this.#node.freeBytes, databaseBytes: this.#node.databaseBytes, ledgerBytes: this.#node.ledgerBytes },
      refusedBy: this.#refusedBy.nodes,
      clockOffsetMs: -this.#node.parts.clocks.offsetMs,
      held: this.#node.isHeld,
      keysAhead: this.#node.parts.ownKeys.standing === 'ahead',
      removed: this.#node.parts.ownKeys.standing === 'removed',
      syncing: status.committedIndex - this.#node.parts.world.appliedIndex > 100,
      ...this.#work.readings(),
    }
  }

  #protocol(): number {
    const { world } = this.#node.parts
    return protocolAt(readerOf(world.view()), BigInt(world.height + 1))
  }

  #role(): OwnStatus['role'] {
    const { role } = this.#node.parts.driver.status
    return role === 'preCandidate' ? 'candidate' : role
  }

  #own(): OwnStatus {
    const { driver, store, finality, clock, ledger, evidence, contradictions, clocks, network, presence, ownKeys, versions } = this.#node.parts
    const { term, fence } = driver.status
    const refuses = network.roster.peers().flatMap(({ node }) => {
      const reason = presence.refused(node)
      return reason === undefined ? [] : [{ node, reason }]
    })
    const problems = [...this.#node.parts.leadership.stalls.map(describeStall), ...(fence === undefined ? [] : [`fenced: nodes ${fence.refusals.map(({ peer }) => peer).join(', ')} refused its blocks, and without them there is no majority`]), ...(ledger.failure() === undefined ? [] : ['ledger failed']), ...(ownKeys.standing === 'ahead' ? ['its ledger names other keys for it: it has no vote'] : []), ...versions.problems(store.height), ...(this.#packs?.problems ?? []), ...(this.#accounts?.problems ?? []), ...(clocks.isSound ? [] : [`clock ${Math.round(-clocks.offsetMs)} ms off the members' median: it does not lead`]), ...(this.#refusedBy.nodes.length === 0 ? [] : [`has no vote: nodes ${this.#refusedBy.nodes.join(', ')} refuse it`]), ...refuses.slice(0, 8).map(({ node, reason }) => `node ${node} is refused: ${reason}`), ...contradictions.list.slice(0, 8).map(({ node, height }) => `node ${node} attests to another block than the one here at height ${height}`), ...evidence.accused.slice(0, 8).map((node) => `evidence against node ${node}: see cluster_evidence`)]
    const newestProtocol = this.#node.parts.registry.newest().find(({ name }) => name === PROTOCOL_CONTRACT)?.version ?? 1
    return { role: this.#role(), term, height: store.height, finalHeight: finality.finalHeight, version: STELE_VERSION, newestProtocol, uptimeMs: clock.nowMs() - this.#node.startedAtMs, problems, refuses, work: this.#work.report() }
  }

  async #ask(node: number, signal: AbortSignal): Promise<OwnStatus | undefined> {
    try {
      return statusIn(JSON.parse(new TextDecoder().decode(await this.#node.parts.network.sync.request(node, METHOD, new Uint8Array(0), { timeoutMs: STATUS_TIMEOUT_MS, signal, maxBytes: 16 * 1024 }))))
    } catch (error) {
      if (error instanceof SteleError || error instanceof SyntaxError) return undefined // Shown as unreachable.
      throw error
    }
  }
}

/** Reads another node's answer; whatever it left out or made up becomes nothing. No answer makes it throw: who asks does so on its own account, and would take the node with it. */
export function statusIn(value: unknown): OwnStatus {
  const answer = (typeof value === 'object' && value !== null ? value : {}) as Readonly<Partial<Record<keyof OwnStatus, unknown>>>
  const whole = (number: unknown): number => (Number.isSafeInteger(number) && Number(number) >= 0 ? Number(number) : 0)
  const role = answer.role === 'leader' || answer.role === 'candidate' ? answer.role : 'follower'
  const problems = Array.isArray(answer.problems) ? answer.problems.filter((problem) => typeof problem === 'string').slice(0, 16).map((problem) => problem.slice(0, 200)) : []
  const version = typeof answer.version === 'string' ? answer.version.slice(0, 64) : 'unknown'
  const work = workIn(answer.work)
  return { role, term: whole(answer.term), height: whole(answer.height), finalHeight: whole(answer.finalHeight), version, newestProtocol: Math.max(1, whole(answer.newestProtocol)), uptimeMs: whole(answer.uptimeMs), problems, refuses: refusalsIn(answer.refuses), ...(work && { work }) }
}
