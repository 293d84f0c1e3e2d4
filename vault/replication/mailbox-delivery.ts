import { timeoutSignal } from '../../primitives/async/timeout-signal.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { Mailbox, MailboxAddress, MailboxEntry } from '../mailbox/mailbox.ts'
import { createVaultMetrics } from '../metrics.ts'
import type { VaultMetrics } from '../metrics.ts'
import type { VaultRequest } from './messages.ts'
import { reasonOf } from './peer-client.ts'
import type { VaultPeerClient } from './peer-client.ts'
import type { MayPost } from './peer-handler.ts'

/** Deliveries waiting for members that did not answer, at most; beyond it the oldest is given up, as readers can still collect, but no deletion of details. */
const WAITING_MAX = 10_000
/** Codes that another attempt does not change. */
const FINAL_REFUSALS = new Set(['MAILBOX_CONFLICT', 'MAILBOX_DELETED', 'MAILBOX_INPUT_INVALID', 'BLOCK_PRUNED'])
/** How long a caller waits for other members, ms: one that hangs must not hold up who reads or asks. What it did not take is brought again later. */
const ANSWER_MS = 1_000
/** A member that lags behind does not know the decision yet and forbids what it will allow; for this long after its first refusal it is asked again, and to erase details for as long as it forbids it: a new node replays the whole chain first. */
const LAG_MS = 60_000

/** For a member, whichever node it has by then. `forbiddenMs`: when it first forbade it. */
interface Delivery { readonly member: number; readonly request: Mail; readonly untilMs: number | null; forbiddenMs?: number }
type Mail = Extract<VaultRequest, { readonly kind: 'post' | 'erase' }>

/** What became of a posting or deletion at the other members; those in `waiting` are tried again. */
export interface DeliveryReport { readonly delivered: readonly number[]; readonly waiting: readonly number[]; readonly refused: readonly number[] }

/**
 * One mailbox spread over the members: an entry posted here is brought to all of them, so that its reader may ask any; a deletion follows it.
 * The own mailbox is the truth for what was posted here; a member that was away catches up by retries, and a reader by collecting.
 */
export class PostOffice {
  readonly #options: { readonly node: number; readonly retryIntervalMs: number }
  readonly #mailbox: Mailbox
  readonly #client: VaultPeerClient
  readonly #mayPost: MayPost
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #logger: Logger
  readonly #metrics: VaultMetrics
  readonly #waiting = new Map<string, Delivery>()
  /** Members that let a caller wait in vain: until one of them answers a retry, nobody waits for it again. */
  readonly #hanging = new Set<number>()
  #timer: NodeJS.Timeout | undefined
  #retrying: Promise<void> | undefined
  #stopping = new AbortController()

  /** `node` is this node's own id. */
  constructor(options: { readonly node: number; readonly retryIntervalMs: number }, collaborators: { readonly mailbox: Mailbox; readonly client: VaultPeerClient; readonly mayPost: MayPost; readonly clock: Pick<Clock, 'nowMs'>; readonly logger: Logger; readonly metrics?: VaultMetrics }) {
    this.#options = options
    this.#mailbox = collaborators.mailbox
    this.#client = collaborators.client
    this.#mayPost = collaborators.mayPost
    this.#clock = collaborators.clock
    this.#logger = collaborators.logger
    this.#metrics = collaborators.metrics ?? createVaultMetrics(noMetrics)
  }

  async start(): Promise<void> {
    if (this.#timer !== undefined) return
    this.#stopping = new AbortController()
    this.#timer = setInterval(() => {
      this.#retrying ??= this.retry(this.#stopping.signal).catch((error: unknown) => this.#logger.error({ error }, 'mailbox deliveries could not be retried')).then(() => { this.#retrying = undefined })
    }, this.#options.retryIntervalMs).unref()
    for (const { member, erasure } of await this.#mailbox.owed()) this.#wait({ member, request: { kind: 'erase', value: erasure }, untilMs: null })
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    this.#timer = undefined
    this.#stopping.abort()
    await this.#retrying
  }

  /** Deliveries still to be made. */
  get waiting(): number { return this.#waiting.size }

  /** Keeps an entry here (throws as `Mailbox.put`), then brings it to every other node. */
  async put(entry: Omit<MailboxEntry, 'storedAtMs' | 'origin'>, signal?: AbortSignal): Promise<DeliveryReport> {
    await this.#mailbox.put({ ...entry, origin: this.#options.node })
    const { request, section, kind, sealed, untilMs } = entry
    return this.#toAll({ kind: 'post', value: { request, section, kind, sealed, until: untilMs === null ? null : BigInt(untilMs) } }, untilMs, signal)
  }

  /**
   * Deletes an entry here, then everywhere. A member that does not answer is asked again until it does, and may serve it meanwhile: every node that serves
   * a key must therefore check besides that its permit still holds (DESIGN §5.13). `trail`: as in `Erasure`.
   */
  async delete({ request, section, kind }: MailboxAddress, trail: Uint8Array = new Uint8Array(0)): Promise<DeliveryReport & { readonly found: boolean }> {
    const found = await this.#mailbox.delete({ request, section, kind })
    for (const key of [...this.#waiting.keys()]) if (key.endsWith(`/post/${toHex(request)}/${section}/${kind}`)) this.#waiting.delete(key)
    return { found, ...(await this.#toAll({ kind: 'erase', value: { request, section, kind, trail } }, null)) }
  }

  /**
   * An entry from here, else from the other members unless it was deleted here: one of them may not have heard of that yet. `MAILBOX_NOT_FOUND`, or `MAILBOX_DAMAGED` where only a damaged copy is left. Only its reader can tell whether what they hand over is the right one: that of a member which may post it is preferred,
   * and among the others one is drawn anew each time, so that who asks again does not get the same false one for ever.
   */
  async get(address: MailboxAddress, signal?: AbortSignal): Promise<MailboxEntry> {
    let damage: SteleError | undefined
    const local = await this.#mailbox.get(address).catch((error: unknown) => {
      if (!(error instanceof SteleError) || error.code !== 'MAILBOX_DAMAGED') throw error
      damage = error
    })
    if (local !== undefined) return local
    if (await this.#mailbox.isDeleted(address)) throw notFound(address)
    const others: MailboxEntry[] = []
    const enough = new AbortController()
    const limits = AbortSignal.any([enough.signal, timeoutSignal(ANSWER_MS), ...(signal === undefined ? [] : [signal])])
    const fromAuthor = await Promise.any(this.#client.nodes().map(async ({ node, member }) => {
      const found = await this.#collect(node, address, limits)
      if (found === undefined || await this.#mayPost(member, address).catch(whenPruned) !== true) {
        if (found !== undefined) others.push(found)
        throw notFound(address)
      }
      return found
    })).catch(whenNobodyHas)
    enough.abort()
    signal?.throwIfAborted()
    const found = fromAuthor ?? others[Math.floor(Math.random() * others.length)]
    if (found === undefined) throw damage ?? notFound(address)
    return found
  }

  /** What a member has at an address; undefined when nothing, or when it does not answer. */
  async #collect(node: number, address: MailboxAddress, signal: AbortSignal): Promise<MailboxEntry | undefined> {
    const { request, section, kind } = address
    const found = await this.#client.collect(node, address, signal).catch((error: unknown) => {
      this.#logger.debug({ node, reason: reasonOf(error) }, 'a member could not be asked for a mailbox entry')
      return null
    })
    if (found === null || (found.until !== null && found.until <= BigInt(this.#clock.nowMs()))) return undefined
    return { request, section, kind, sealed: found.sealed, origin: found.origin, storedAtMs: Number(found.storedAt), untilMs: found.until === null ? null : Number(found.until) }
  }

  /** Tries every waiting delivery once, to all members side by side; one that does not answer is left until the next time. Runs by itself at intervals after `start`. */
  async retry(signal?: AbortSignal): Promise<void> {
    const nodes = new Map(this.#client.nodes().map(({ node, member }) => [member, node]))
    const byMember = Map.groupBy([...this.#waiting], ([, { member }]) => member)
    await Promise.all([...byMember].map(async ([member, deliveries]) => {
      const node = nodes.get(member)
      for (const [key, delivery] of deliveries) {
        // Not known yet perhaps, to a node that took another's place and has still to hear who joined since genesis.
        if (node === undefined && isOwed(delivery.request)) continue
        if (node === undefined || (delivery.untilMs !== null && delivery.untilMs <= this.#clock.nowMs()) || await this.#isTakenBack(delivery)) {
          await this.#settle(key, delivery)
          continue
        }
        if (signal?.aborted === true) return
        // A deletion made meanwhile has taken the delivery off the list.
        if (!this.#waiting.has(key)) continue
        const outcome = await this.#deliver(node, delivery, signal)
        if (outcome === 'silent') return
        this.#hanging.delete(member)
        if (outcome !== 'waiting') await this.#settle(key, delivery)
      }
    }))
    // Without those for members that have no node: they may have left for good, and nobody could end an alert.
    this.#metrics.mailboxWaiting.set([...this.#waiting.values()].filter(({ member }) => nodes.has(member)).length)
  }

  /** Whether an entry was deleted here since it was posted, at the wish of another member: bringing it now would undo that. */
  async #isTakenBack({ request }: Delivery): Promise<boolean> {
    return request.kind === 'post' && await this.#mailbox.isDeleted(request.value)
  }

  async #toAll(request: Mail, untilMs: number | null, signal?: AbortSignal): Promise<DeliveryReport> {
    const report = { delivered: [] as number[], waiting: [] as number[], refused: [] as number[] }
    const limits = AbortSignal.any([timeoutSignal(ANSWER_MS), ...(signal === undefined ? [] : [signal])])
    await Promise.all(this.#client.nodes().map(async ({ node, member }) => {
      const delivery: Delivery = { member, request, untilMs }
      const outcome = this.#hanging.has(member) ? 'silent' : await this.#deliver(node, delivery, limits)
      if (outcome === 'silent' && limits.aborted) this.#hanging.add(member)
      const isWaiting = outcome === 'waiting' || outcome === 'silent'
      report[isWaiting ? 'waiting' : outcome].push(member)
      if (!isWaiting) return
      this.#wait(delivery)
      if (isOwed(request)) await this.#mailbox.owe(member, request.value)
    }))
    for (const members of Object.values(report)) members.sort((a, b) => a - b)
    return report
  }

  async #deliver(node: number, delivery: Delivery, signal: AbortSignal | undefined): Promise<'delivered' | 'waiting' | 'silent' | 'refused'> {
    const { request } = delivery
    try {
      await this.#client.ask(node, request, 'done', signal)
      return 'delivered'
    } catch (error) {
      const reason = reasonOf(error)
      if (reason === 'MAILBOX_FORBIDDEN') delivery.forbiddenMs ??= this.#clock.nowMs()
      const isFinal = FINAL_REFUSALS.has(reason) || (reason === 'MAILBOX_FORBIDDEN' && !isOwed(request) && this.#clock.nowMs() - delivery.forbiddenMs! >= LAG_MS)
      if (!isFinal) return errorCode(error) === 'VAULT_PEER_REFUSED' ? 'waiting' : 'silent'
      this.#logger.warn({ node, request: request.kind, reason }, 'a member refused a mailbox entry')
      return 'refused'
    }
  }

  #wait(delivery: Delivery): void {
    const { member, request } = delivery
    for (const [oldest, waiting] of this.#waiting) {
      if (this.#waiting.size < WAITING_MAX) break
      if (isOwed(waiting.request)) continue
      this.#waiting.delete(oldest)
      this.#logger.warn({ waitingMax: WAITING_MAX }, 'a mailbox delivery was given up')
    }
    this.#waiting.set(`${member}/${request.kind}/${toHex(request.value.request)}/${request.value.section}/${request.value.kind}`, delivery)
  }

  async #settle(key: string, { member, request }: Delivery): Promise<void> {
    this.#waiting.delete(key)
    if (request.kind === 'erase') await this.#mailbox.settle(member, request.value)
  }
}

/** Everything else ends by itself; a member that kept details would serve them for good. */
const isOwed = (mail: Mail): mail is Extract<Mail, { readonly kind: 'erase' }> => mail.kind === 'erase' && mail.value.kind === 'details'

const notFound = ({ request, section, kind }: MailboxAddress): SteleError => new SteleError({ code: 'MAILBOX_NOT_FOUND', message: 'nothing waits here', details: { request: toHex(request), section, kind } })

/** Nobody who may post an entry has it; anything else is a fault of this node. */
function whenNobodyHas(error: unknown): undefined {
  const fault: unknown = error instanceof AggregateError ? error.errors.find((each) => errorCode(each) !== 'MAILBOX_NOT_FOUND') : error
  if (fault !== undefined) throw fault
}

/** Of a request whose block is pruned here nobody can tell who may post. */
function whenPruned(error: unknown): undefined {
  if (errorCode(error) !== 'BLOCK_PRUNED') throw error
}
