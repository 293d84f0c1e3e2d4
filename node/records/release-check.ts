import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { decode, encode, fixedBytes, struct } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { answeringMembers, releaseQuorum, signedHeadBytes, signedHeadSchema } from '../../primitives/signed-head.ts'
import type { SignedHead } from '../../primitives/signed-head.ts'
import type { Signer } from '../../primitives/signature.ts'
import { isRegisteredBy, readerOf, recheck } from '../../contracts/index.ts'
import { findDecision } from './decisions.ts'
import type { SteleNode } from '../runtime/stele-node.ts'

const METHOD = 'head'
const questionSchema = struct({ nonce: fixedBytes(32), request: fixedBytes(32) })

/** How long a member is waited for, and how long this node may take to get the block that it names, in ms; both only while too few others count. */
export const RELEASE_LIMITS = { headsMs: 2_000, reachMs: 2_000 } as const

export interface ReleaseVerdict {
  /** Those that the verdict rests on; all answers where it is about them. */
  readonly heads: readonly SignedHead[]
  readonly needed: number
  /** `OK`, or why nothing may be released. */
  readonly code: string
  readonly checkedAt: { readonly height: number; readonly hash: Uint8Array; readonly timeMs: number }
}

/** Asks and answers for signed heads, and checks a permit again at the highest of them (DESIGN §5.13). */
export class ReleaseCheck {
  readonly #node: SteleNode
  readonly #signer: Signer

  constructor(node: SteleNode, signer: Signer) {
    this.#node = node
    this.#signer = signer
  }

  /** Answers other nodes' questions from now on. */
  start(): void {
    this.#node.parts.network.sync.handle(METHOD, (_from, body) => {
      const { nonce, request } = decode(questionSchema, body, { maxBytes: 128 })
      return Promise.resolve(encode(signedHeadSchema, this.#ownHead(nonce, request)))
    })
  }

  /**
   * Gathers heads under `nonce` and re-evaluates the permit on the newest state here, once that has the blocks which the heads name, at the latest of their clocks.
   * `RELEASE_TOO_FEW_HEADS` without answers of more than two thirds of the members, `RELEASE_HEAD_NOT_REACHED` when this node has not got the blocks of as many.
   * `custodian`: the institution that asks, when it is about to give a key of its own.
   *
   * A revocation that is final is seen. Those that certified it have its block in their logs, and any more than two thirds of the members have an honest one in common with them (DESIGN §5.7, §5.13;
   * with those that committed it, if nobody lies). Its head counts only when the state judged holds all that its log held. Which members make up the two thirds is all the same : so a head that cannot
   * be reached is no answer, and one liar no worse than one that is silent. The number needed never falls.
   */
  async check(request: Uint8Array, nonce: Uint8Array, signal: AbortSignal, custodian?: number): Promise<ReleaseVerdict> {
    const { rules, store, executor, world, clock } = this.#node.parts
    const needed = releaseQuorum(rules.members.voters.length)
    const answers = await this.#gather(nonce, request, needed, signal)
    const isEnough = (heads: readonly SignedHead[]): boolean => answeringMembers(rules.chain, rules.members, nonce, request, heads).size >= needed
    const verdict = (code: string, heads = answers): ReleaseVerdict => ({ heads, needed, code, checkedAt: latestOf(heads, clock.nowMs(), rules.limits.futureToleranceMs) })
    const found = findDecision(store, request)
    if (found === undefined) return verdict('RELEASE_NO_PERMIT')
    if (found.location.height > store.finalHeight) return verdict('RELEASE_NOT_FINAL')
    if (custodian !== undefined && !isRegisteredBy(readerOf(this.#node.parts.world.view()), custodian, found.decision)) return verdict('RELEASE_OTHER_REGISTRAR')
    if (!isEnough(answers)) return verdict('RELEASE_TOO_FEW_HEADS')
    // From here on nothing is awaited: the heads are those of the very state that is judged.
    const heads = answers.filter(({ content }) => this.#holds(content))
    if (!isEnough(heads)) return verdict('RELEASE_HEAD_NOT_REACHED')
    const again = recheck(executor.tip.layer ?? world.view(), found.decision, BigInt(latestOf(heads, clock.nowMs(), rules.limits.futureToleranceMs).timeMs))
    return verdict(again === 'ok' ? 'OK' : again.gone, heads)
  }

  /** This node's own head and those of the members that answer, until this node holds the blocks of `needed` members or nobody is left to wait for: one that is silent or lies costs no time. */
  async #gather(nonce: Uint8Array, request: Uint8Array, needed: number, signal: AbortSignal): Promise<SignedHead[]> {
    const { network, rules, config } = this.#node.parts
    const body = encode(questionSchema, { nonce, request })
    const own = this.#ownHead(nonce, request)
    const heads = new Set([own])
    const held = new Set<number>()
    const isOver = (): boolean => held.size >= needed || signal.aborted
    await new Promise<void>((resolve) => {
      const take = async (head: SignedHead): Promise<void> => {
        // Only what its node signed for this question counts.
        const [member] = answeringMembers(rules.chain, rules.members, nonce, request, [head])
        if (member === undefined) return
        heads.add(head)
        if (await this.#reach(head, isOver)) held.add(member)
        if (isOver()) resolve()
      }
      const others = rules.members.voters.filter(({ node }) => node !== config.node)
      // Without the signal, which fires when the call is over: who answers a little later than the others would lose its stream each time.
      const asking = others.map(async ({ node }) => take(decode(signedHeadSchema, await network.sync.request(node, METHOD, body, { timeoutMs: RELEASE_LIMITS.headsMs, maxBytes: 1024 }))))
      void Promise.allSettled([take(own), ...asking]).then(() => resolve())
    })
    return [...heads]
  }

  /** The newest block this node has appended, executed or not, committed or not. */
  #ownHead(nonce: Uint8Array, request: Uint8Array): SignedHead {
    const { ledger, rules, config, clock } = this.#node.parts
    const height = ledger.lastHeight()
    const index = ledger.indexOfHeight(height)
    const entry = index === undefined ? undefined : ledger.entry(index)
    const content = { nonce, request, node: config.node, height: BigInt(height), block: entry?.hash ?? rules.chain, term: entry?.term ?? 0, timeMs: BigInt(clock.nowMs()) }
    return { content, signature: this.#signer.sign(signedHeadBytes(rules.chain, content)) }
  }

  /** Whether this node comes to hold the block of a head, within `reachMs` and before the question is over. */
  async #reach({ content }: SignedHead, isOver: () => boolean): Promise<boolean> {
    const deadline = performance.now() + RELEASE_LIMITS.reachMs
    while (!this.#holds(content) && !isOver() && performance.now() < deadline) await new Promise((resolve) => setTimeout(resolve, 5))
    return this.#holds(content)
  }

  /** Whether the newest state here has every committed block that a log with this head can hold: up to the height committed here there are no others, above it this node must have executed that very block. */
  #holds({ height, block }: SignedHead['content']): boolean {
    const { executor } = this.#node.parts
    if (height <= BigInt(executor.committedHeight)) return true
    const own = executor.hashAt(Number(height))
    return own !== undefined && equalBytes(own, block)
  }
}

/** The highest of the heads, with the latest of their clocks and this node's own. One further ahead than a block may be counts as so far ahead: it would end permits before their time, and for good. */
function latestOf(heads: readonly SignedHead[], nowMs: number, toleranceMs: number): ReleaseVerdict['checkedAt'] {
  const { content } = heads.reduce((best, head) => (head.content.height > best.content.height ? head : best))
  return { height: Number(content.height), hash: content.block, timeMs: Math.max(nowMs, ...heads.map(({ content: { timeMs } }) => Math.min(Number(timeMs), nowMs + toleranceMs))) }
}

/** Throws unless the permit may be served now; for whoever hands out sealed keys. */
export async function mustBeReleasable(check: ReleaseCheck, request: Uint8Array, nonce: Uint8Array, signal: AbortSignal): Promise<void> {
  const { code } = await check.check(request, nonce, signal)
  if (code !== 'OK') throw new SteleError({ code: 'RELEASE_REFUSED', message: 'the permit does not hold any more, or too few members answered', details: { request: toHex(request), reason: code }, retryable: code === 'RELEASE_TOO_FEW_HEADS' || code === 'RELEASE_HEAD_NOT_REACHED' })
}
