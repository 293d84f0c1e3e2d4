/**
 * Carries requests for a tag key to the node of the patient's institution, where its custodian
 * fetches them, and carries the sealed answers back. Both are kept in memory only, for a minute.
 */
import { tagKeyGiver } from '../../contracts/guardians/tag-key.ts'
import { readerOf } from '../../contracts/index.ts'
import type { Changes } from '../../host/changes.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode, optional } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { tagKeyDelivery, tagKeyRequest } from '../../privacy/tag-key-delivery.ts'
import type { TagKeyDelivery, TagKeyRequest } from '../../privacy/tag-key-delivery.ts'
import type { NodeParts } from '../runtime/node-parts.ts'

const METHOD = 'tag-keys'
const TIMEOUT_MS = 3_000
const KEEP_MS = 60_000
const REQUESTS_MAX = 1024
/** A custodian takes this many at a time. */
const BATCH = 32

const answer = optional(tagKeyDelivery)

interface Waiting {
  readonly request: TagKeyRequest
  readonly untilMs: number
  delivery?: TagKeyDelivery
}

type Parts = Pick<NodeParts, 'clock' | 'config' | 'network' | 'rules' | 'world'>

const nameOf = (request: TagKeyRequest): string => toHex(encode(tagKeyRequest, request))

export class TagKeyRelay {
  readonly #parts: Parts
  readonly #changes: Changes
  readonly #logger: Logger
  readonly #waiting = new Map<string, Waiting>()

  constructor(parts: Parts, changes: Changes, logger: Logger) {
    this.#changes = changes
    this.#parts = parts
    this.#logger = logger
  }

  start(): void {
    this.#parts.network.sync.handle(METHOD, async (_from, body) =>
      encode(answer, this.#take(decode(tagKeyRequest, body))),
    )
  }

  /** The member that runs this node. */
  get member(): number | undefined {
    const { config, rules } = this.#parts
    return rules.members.voters.find(({ node }) => node === config.node)?.member
  }

  /** Undefined if the request is not allowed. */
  giverOf(request: TagKeyRequest): number | undefined {
    const { world, clock } = this.#parts
    return tagKeyGiver(readerOf(world.view()), request, BigInt(clock.nowMs()))
  }

  /** Leaves the request at the nodes of `member`. Null until its custodian has answered. */
  async ask(request: TagKeyRequest, member: number): Promise<TagKeyDelivery | null> {
    const nodes = this.#parts.rules.members.voters.filter((each) => each.member === member)
    const answers = await Promise.all(nodes.map(({ node }) => this.#askNode(node, request)))
    return answers.find((each) => each !== null) ?? null
  }

  unanswered(): TagKeyRequest[] {
    this.#expire()
    const open = [...this.#waiting.values()].filter(({ delivery }) => delivery === undefined)
    return open.slice(0, BATCH).map(({ request }) => request)
  }

  /** False if nobody waits for it any more. */
  answer(delivery: TagKeyDelivery): boolean {
    const waiting = this.#waiting.get(nameOf(delivery.body.request))
    if (waiting !== undefined) waiting.delivery = delivery
    return waiting !== undefined
  }

  async #askNode(node: number, request: TagKeyRequest): Promise<TagKeyDelivery | null> {
    const { config, network } = this.#parts
    if (node === config.node) return this.#take(request)
    try {
      const body = encode(tagKeyRequest, request)
      return decode(
        answer,
        await network.sync.request(node, METHOD, body, { timeoutMs: TIMEOUT_MS }),
      )
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, 'no answer about a tag key')
      return null
    }
  }

  #take(request: TagKeyRequest): TagKeyDelivery | null {
    this.#expire()
    const giver = this.giverOf(request)
    if (giver === undefined || giver !== this.member) return null
    const name = nameOf(request)
    if (!this.#waiting.has(name) && this.#waiting.size < REQUESTS_MAX) {
      this.#waiting.set(name, { request, untilMs: this.#parts.clock.nowMs() + KEEP_MS })
      this.#changes.notify()
    }
    return this.#waiting.get(name)?.delivery ?? null
  }

  #expire(): void {
    const nowMs = this.#parts.clock.nowMs()
    for (const [name, { untilMs }] of this.#waiting)
      if (untilMs <= nowMs) this.#waiting.delete(name)
  }
}
