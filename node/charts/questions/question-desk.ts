/**
 * Holds the readers' questions at the node of a chart's keeper, until its custodian answers them.
 *
 * A question is taken only under a permit on which a holder would release keys, so it follows an
 * entry in the patient's trail. The permit is checked again for each verdict, and before the answer
 * leaves. Questions are kept in memory only, and never logged.
 */
import { partOf } from '../../../contracts/access/chart-decision.ts'
import { custodianMember } from '../../../contracts/charts/read.ts'
import { isActiveSignKey, readAccount, readerOf } from '../../../contracts/index.ts'
import type { StateView } from '../../../contracts/runtime/ports.ts'
import { Changes } from '../../../host/changes.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { isSigned, keeperWorkMs, questionId } from '../../../privacy/keeper-messages.ts'
import type { SignedAnswer, SignedQuestion } from '../../../privacy/keeper-messages.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'
import { finalPermit, releaseRefused, requireInForce } from '../permits.ts'
import type { EntryPermit, PermitParts } from '../permits.ts'
import { QuestionQuota } from './question-quota.ts'
import { judgeEntries, type Verdicts } from './question-verdicts.ts'

/** A question waits this much longer than its custodian works. */
const GRACE_MS = 1_300
/** A custodian that has not asked for questions for this long is away. */
const AWAY_MS = 2_000
const STEP_MS = 2_500

/** How long a question waits for the custodian. */
export const answerWaitMs = ({ body }: SignedQuestion): number =>
  keeperWorkMs(body.isRepeated) + GRACE_MS

export interface TakenQuestion {
  readonly question: SignedQuestion
  /** The reader's member. */
  readonly member: number
  /** The applied height when the question came. A log that is read later has all up to it. */
  readonly height: number
}

interface Waiting extends TakenQuestion {
  readonly permit: EntryPermit
  readonly answered: Changes
  isHandedOut: boolean
  answer?: SignedAnswer
}

export interface DeskParts {
  readonly parts: PermitParts & Pick<NodeParts, 'config' | 'rules'>
  /** Throws `RELEASE_REFUSED` unless this node has stored the permit's audit details. */
  readonly requireDetails: (permit: EntryPermit) => Promise<void>
  readonly signal: AbortSignal
}

export class QuestionDesk {
  readonly #with: DeskParts
  readonly #quota = new QuestionQuota()
  readonly #waiting = new Map<string, Waiting>()
  readonly #arrivals = new Changes()
  #listeners = 0
  #heardAtMs = -Infinity

  constructor(dependencies: DeskParts) {
    this.#with = dependencies
  }

  /** The member that runs this node. */
  get member(): number | undefined {
    const { config, rules } = this.#with.parts
    return rules.members.voters.find(({ node }) => node === config.node)?.member
  }

  /** The member that keeps a patient's chart. Undefined for any other account. */
  keeperOf(subject: Uint8Array): number | undefined {
    const reader = readerOf(this.#newest())
    const account = readAccount(reader, subject)
    return account?.kind === 'patient' ? custodianMember(reader, account.member) : undefined
  }

  /**
   * Checks at any node that the reader signed the question, and has its permit in force. Returns
   * her member. Throws `RELEASE_REFUSED`.
   */
  async screen(question: SignedQuestion): Promise<number> {
    const member = this.#memberOfSigner(question)
    await requireInForce(this.#with.parts, await this.#namedPermit(question))
    return member
  }

  /** Waits for the answer. Null if the custodian is away or too slow. Throws `RELEASE_REFUSED`. */
  async ask(question: SignedQuestion): Promise<SignedAnswer | null> {
    const { parts } = this.#with
    const { body } = question
    const member = this.#memberOfSigner(question)
    const id = toHex(questionId(parts.rules.chain, question))
    const asker = { reader: toHex(body.reader), member }
    const release = this.#quota.take(id, asker, parts.clock.monotonicMs())
    if (release === undefined) throw releaseRefused(body.permit, 'QUESTION_LIMIT', true)
    try {
      const permit = await this.#permitOf(question)
      if (this.#isCustodianAway()) return null
      const { height } = parts.world
      const answered = new Changes()
      const waiting: Waiting = { question, member, height, permit, answered, isHandedOut: false }
      this.#waiting.set(id, waiting)
      this.#arrivals.notify()
      await this.#waitForAnswer(waiting)
      // The check comes last, so that a revocation during the custodian's work still counts.
      await requireInForce(parts, permit)
      return waiting.answer ?? null
    } finally {
      this.#waiting.delete(id)
      release()
    }
  }

  /** Hands out each question once. If there is none, it waits up to `waitMs` for one. */
  async next(waitMs: number, signal: AbortSignal): Promise<TakenQuestion[]> {
    const fresh = (): Waiting[] => [...this.#waiting.values()].filter((each) => !each.isHandedOut)
    this.#listeners++
    if (fresh().length === 0) await this.#arrivals.after(this.#arrivals.count, waitMs, signal)
    this.#listeners--
    if (signal.aborted) return []
    this.#heardAtMs = this.#with.parts.clock.monotonicMs()
    return fresh().map((waiting) => {
      waiting.isHandedOut = true
      const { question, member, height } = waiting
      return { question, member, height }
    })
  }

  /** Judges entries for a waiting question, at the newest block. Throws `RELEASE_REFUSED`. */
  async judge(id: Uint8Array, asked: Parameters<typeof judgeEntries>[3]): Promise<Verdicts> {
    const { parts } = this.#with
    const permit = this.#waiting.get(toHex(id))?.permit
    if (permit === undefined) throw releaseRefused(id, 'QUESTION_ENDED')
    await requireInForce(parts, permit)
    return judgeEntries(this.#newest(), BigInt(parts.clock.nowMs()), permit, asked)
  }

  /** Passes an answer on. False if nobody waits for it any more. */
  answer(answer: SignedAnswer): boolean {
    const waiting = this.#waiting.get(toHex(answer.body.question))
    if (waiting === undefined) return false
    waiting.answer = answer
    waiting.answered.notify()
    return true
  }

  #isCustodianAway(): boolean {
    return this.#listeners === 0 && this.#with.parts.clock.monotonicMs() > this.#heardAtMs + AWAY_MS
  }

  /** Waits in steps, so that a long wait ends soon after the custodian has gone. */
  async #waitForAnswer({ question, answered }: Waiting): Promise<void> {
    for (let leftMs = answerWaitMs(question); leftMs > 0; leftMs -= STEP_MS) {
      await answered.after(0, Math.min(leftMs, STEP_MS), this.#with.signal)
      if (answered.count > 0 || this.#isCustodianAway()) return
    }
  }

  #newest(): StateView {
    const { executor, world } = this.#with.parts
    return executor.tip.layer ?? world.view()
  }

  /** Checks that the reader signed the question, so that nobody else can use up her limit. */
  #memberOfSigner(question: SignedQuestion): number {
    const { executor, rules } = this.#with.parts
    const { permit, reader, signer } = question.body
    const account = readAccount(readerOf(this.#newest()), reader)
    const isHerKey = account && isActiveSignKey(account, signer, BigInt(executor.tip.height + 1))
    if (isHerKey && isSigned(rules.chain, question)) return account.member
    throw releaseRefused(permit, 'QUESTION_NOT_SIGNED')
  }

  /** Returns the final permit that the question names, if it lets its reader read bodies. */
  async #namedPermit({ body }: SignedQuestion): Promise<EntryPermit> {
    const permit = await finalPermit(this.#with.parts, body.permit)
    const { decision, opened } = permit
    const fits =
      decision.decision === 'permit' &&
      equalBytes(decision.requester, body.reader) &&
      equalBytes(decision.subject, body.subject) &&
      partOf(decision) === 'body' &&
      opened.capacity !== 'recovery'
    if (!fits) throw releaseRefused(body.permit, 'RELEASE_NO_PERMIT')
    return permit
  }

  async #permitOf(question: SignedQuestion): Promise<EntryPermit> {
    const { parts, requireDetails } = this.#with
    const { body } = question
    const permit = await this.#namedPermit(question)
    const keeper = this.keeperOf(body.subject)
    if (keeper === undefined || keeper !== this.member)
      throw releaseRefused(body.permit, 'QUESTION_OTHER_KEEPER')
    await requireDetails(permit)
    await requireInForce(parts, permit)
    return permit
  }
}
