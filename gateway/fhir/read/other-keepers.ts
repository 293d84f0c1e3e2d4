/** Puts a caller's questions to the other institutions that keep charts (ADR 0182). */
import { requestChart } from '../../../client/actions/request-chart.ts'
import { askKeeper, findKeeper } from '../../../client/charts/ask-keeper.ts'
import type { Keeper, KeeperQuestion } from '../../../client/charts/ask-keeper.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { KeeperKind, ProposalOf, QuestionOf } from '../../../privacy/keeper-kinds.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Successors } from '../../core/successors.ts'
import { enrollerOf } from '../chart-facts.ts'
import { asLedgerRequester } from './permits.ts'
import type { ReadSession } from './read-sessions.ts'
import type { ChartParts } from './session-check.ts'

/** How long a silent keeper is skipped, so that not every request waits for it. */
const PAUSE_MS = 30_000

type AskingParts = ChartParts & { readonly session: ReadSession }
type Standing = Required<Pick<KeeperQuestion<KeeperKind>, 'keeper' | 'permit'>>

/** The member that keeps the chart. */
export async function keeperOf({ context, subject }: ChartParts): Promise<number> {
  return context.service(Successors).custodianOf(await enrollerOf(context, subject))
}

export class OtherKeepers {
  readonly #context: GatewayContext
  /** For each silent member: until when it is skipped. */
  readonly #pausedUntilMs = new Map<number, number>()
  /** What each read session asks under. Null if it cannot ask. */
  readonly #standings = new WeakMap<ReadSession, Standing | null>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Returns the keeper's proposal, or undefined if the chart must be listed.
   *
   * The keeper reads its log after this request began. So the read session, whose node reports each
   * permitted change since then, covers whatever the answer lacks.
   */
  async ask<K extends KeeperKind>(
    parts: AskingParts,
    kind: K,
    question: QuestionOf<K>,
  ): Promise<ProposalOf<K> | undefined> {
    const { logger, signal } = this.#context
    const member = await keeperOf(parts)
    if (this.#isPaused(member)) return undefined
    const standing = await this.#standingOf(parts)
    if (standing === null || this.#isPaused(member)) return undefined
    // After a pause, one request tries the keeper, and the others do not wait with it. Only a
    // request that really asks may renew the pause, or a caller without a permit could keep it up.
    const wasSilent = this.#pausedUntilMs.has(member)
    if (wasSilent) this.#pause(member)
    const answer = await askKeeper(parts.caller.client, { ...standing, kind, question }, { signal })
    if (answer === undefined) {
      this.#pause(member)
      logger.info({ member }, "a chart's keeper did not answer, so its charts are listed")
    } else if (wasSilent) this.#pausedUntilMs.delete(member)
    return answer?.proposal ?? undefined
  }

  #isPaused(member: number): boolean {
    return performance.now() < (this.#pausedUntilMs.get(member) ?? 0)
  }

  #pause(member: number): void {
    this.#pausedUntilMs.set(member, performance.now() + PAUSE_MS)
  }

  /** Gets the read session's permit for questions once. The session ends no later than it does. */
  #standingOf(parts: AskingParts): Promise<Standing | null> {
    const { session, subject } = parts
    return session.lock.run('keeper', async () => {
      if (!this.#standings.has(session)) {
        const { institution, signal } = this.#context
        const keeper = await findKeeper(institution.client, subject, { signal }).catch(
          (error: unknown) => {
            // A listing needs none of these proofs.
            if (signal.aborted || !(error instanceof SteleError)) throw error
            return undefined
          },
        )
        this.#standings.set(session, keeper ? await this.#getPermit(parts, keeper) : null)
      }
      return this.#standings.get(session)!
    })
  }

  /** Asks for a random id. That opens no record, so no later change of one can end the permit. */
  async #getPermit(
    { caller, subject, session }: AskingParts,
    keeper: Keeper,
  ): Promise<Standing | null> {
    const { client, purpose, details } = asLedgerRequester(caller)
    const input = { subject, purpose, details, records: [client.random.bytes(32)] }
    const { signal } = this.#context
    const { decision, readerKeys } = await requestChart(client, input, { signal })
    if (decision.decision !== 'permit') return null
    session.addPermit(Number(decision.until))
    return { keeper, permit: { decision, readerKeys } }
  }
}
