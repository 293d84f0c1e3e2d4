/**
 * The part of the copy renewal for what every voter keeps: patients' notes, staff directories, and
 * the details, proofs and archives of the audit trail (ADR 0143).
 *
 * The ledger does not say who has these. So before a planned change, and after each change of
 * voters, a node takes what it lacks from every voter that it is connected to. A voter that is away
 * holds nothing up, and its return makes the work due again.
 */
import { protocolAt } from '../../contracts/membership/protocol.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { PLANS_PROTOCOL } from '../../primitives/protocol.ts'
import { awaitedVoters } from '../chain/dealing-target.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { RecentTrail } from '../trail/recent-trail.ts'
import { planHeightOf, voterSetOf } from './copy-renewal.ts'
import type { VaultService } from './vault-service.ts'

const METHOD = 'recent-trail'
const TIMEOUT_MS = 10_000
const SCHEDULE = { firstMs: 1_000, intervalMs: 1_000, retryMs: 2_000 } as const

export interface PeerRenewalParts {
  readonly parts: Pick<NodeParts, 'config' | 'network' | 'rules' | 'store' | 'world'>
  readonly vault: Pick<VaultService, 'inventory' | 'mailbox' | 'mayErase' | 'trail'>
  /** Each takes what it lacks from one node, and returns false if that node did not deliver. */
  readonly services: readonly { copyFrom(node: number): Promise<boolean> }[]
  readonly changes: Changes
  readonly logger: Logger
  readonly signal: AbortSignal
}

export class PeerRenewal {
  readonly background: readonly Task[]
  readonly #with: PeerRenewalParts
  readonly #recent: RecentTrail

  constructor(collaborators: PeerRenewalParts) {
    const { parts, vault, changes, logger, signal } = collaborators
    this.#with = collaborators
    this.#recent = new RecentTrail({
      store: parts.store,
      world: parts.world,
      mailbox: vault.mailbox,
      trail: vault.trail,
      ask: (node, body) =>
        parts.network.sync.request(node, METHOD, body, { timeoutMs: TIMEOUT_MS, signal }),
      mayErase: async (node, erasure) => {
        const member = this.#memberOf(node)
        return member !== undefined && vault.mayErase(member, erasure)
      },
      voterCount: () => parts.rules.members.voters.length,
      logger,
    })
    const failure = 'notes, directories and audit details could not be copied'
    const hasWorkLeft = (): boolean => this.#uncopiedVoters().length > 0
    this.background = [
      { schedule: SCHEDULE, failure, pass: () => this.#pass(), changes, hasWorkLeft },
    ]
  }

  /** Answers the other voters. */
  listen(): void {
    this.#with.parts.network.sync.handle(METHOD, async (from, body) => {
      if (this.#memberOf(from) !== undefined) return this.#recent.answer(body)
      const message = 'only voters may ask about the audit trail'
      throw new SteleError({ code: 'VAULT_PEER_REFUSED', message, details: { node: from } })
    })
  }

  /** Whether this node has work left. One that leaves must also deliver the erasures that it owes. */
  async isDue(): Promise<boolean> {
    const { parts, vault } = this.#with
    const awaited = awaitedVoters(parts.rules).filter((node) => this.#isConnected(node))
    if (this.#uncopiedVoters().some((node) => awaited.includes(node))) return true
    if (parts.rules.plan?.node !== parts.config.node) return false
    const members = awaited.map((node) => this.#memberOf(node))
    return (await vault.mailbox.owed()).some(({ member }) => members.includes(member))
  }

  async #pass(): Promise<void> {
    const { vault, services, logger, signal } = this.#with
    const occasion = this.#occasion()
    const due = this.#uncopiedVoters().filter((node) => this.#isConnected(node))
    if (due.length === 0) return
    const delivering: number[] = []
    for (const node of due) {
      const results = await Promise.all(services.map((service) => service.copyFrom(node)))
      if (results.every(Boolean)) delivering.push(node)
    }
    const peers = this.#otherVoters().filter((node) => this.#isConnected(node))
    const answering = await this.#recent.copyFrom(peers, delivering, signal)
    if (answering.length > 0 && !(await vault.trail.archiver.renew())) return
    const copied = delivering.filter((node) => answering.includes(node) && this.#isConnected(node))
    const nodes = [...this.#copiedVoters(occasion), ...copied]
    vault.inventory.db.setCursor('copiedFrom', { occasion, nodes })
    const failed = due.filter((node) => !copied.includes(node))
    if (failed.length === 0)
      return logger.info({ nodes }, 'notes, directories and audit details were copied')
    const message = 'other voters did not deliver their copies'
    throw new SteleError({
      code: 'VAULT_PEER_REFUSED',
      message,
      details: { nodes: failed },
      retryable: true,
    })
  }

  /** Names the present voters and the planned change. */
  #occasion(): string {
    const { inventory } = this.#with.vault
    return `${voterSetOf(inventory)}/${planHeightOf(inventory) ?? 0}`
  }

  #copiedVoters(occasion: string): readonly number[] {
    const saved = this.#with.vault.inventory.db.cursor('copiedFrom')
    return saved?.occasion === occasion ? saved.nodes : []
  }

  #uncopiedVoters(): number[] {
    const { config, rules, world } = this.#with.parts
    const { inventory } = this.#with.vault
    const staysVoter = this.#memberOf(config.node) !== undefined && rules.plan?.node !== config.node
    const isUnchanged = voterSetOf(inventory) === 1 && planHeightOf(inventory) === undefined
    if (!staysVoter || isUnchanged) return []
    // Before this protocol, a voter may run a release that cannot answer.
    if (protocolAt(inventory.reader, BigInt(world.height + 1)) < PLANS_PROTOCOL) return []
    const copied = this.#copiedVoters(this.#occasion())
    return this.#otherVoters().filter((node) => !copied.includes(node))
  }

  #otherVoters(): number[] {
    const { config, rules } = this.#with.parts
    return rules.members.voters.map(({ node }) => node).filter((node) => node !== config.node)
  }

  #memberOf(voter: number): number | undefined {
    return this.#with.parts.rules.members.voters.find(({ node }) => node === voter)?.member
  }

  #isConnected(node: number): boolean {
    return this.#with.parts.network.peers.connectedNodes().includes(node)
  }
}
