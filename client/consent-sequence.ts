/**
 * Chooses the sequence number of a consent write, and decides whether to send the write again when
 * another one took the number first. The ledger accepts only increasing numbers from each sender.
 */
import { toHex } from '../primitives/bytes.ts'
import { errorCode } from '../primitives/error.ts'
import type { RpcConsent } from '../primitives/rpc-types.ts'
import { WAIT_DEFAULTS } from './actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from './create-client.ts'
import { isRetryable } from './errors.ts'
import { resultOf } from './failed-call.ts'
import { beginningWith } from './node-order.ts'
import { sleep } from './platform.ts'

interface SequenceOptions extends SignedOptions {
  readonly seq?: bigint
  readonly waitMs?: number
}

/** A node of release 0.1.0 gives the last number only with each item. */
interface Listed {
  readonly items: readonly RpcConsent[]
  readonly seq?: string
}

/** Sends the write under `seq` and waits for its receipt for at most `waitMs`. */
type Send<T> = (seq: bigint, waitMs: number) => Promise<T>

/**
 * Steps to try while the listed number stays the same but is taken: a node may lag, or list no
 * number. The ledger accepts a step of at most 65,536.
 */
const STEPS = [1n, 64n, 4_096n, 60_000n] as const
/** Time for one node to list the last number, before the next node is asked. */
const LIST_TIMEOUT_MS = 5_000
/** The most grants that may overtake a grant between two of its attempts. */
const OVERTAKING_MAX = 50
const PAUSE_MS = { first: 50, max: 2_000 } as const

/**
 * Sends a revocation or an amendment until it is accepted or `waitMs` is over. Neither can revive a
 * revoked consent, so it does not matter what overtook it. Each attempt asks the next node for the
 * number, so one node cannot block the write with a false one.
 */
export async function sendUntilAccepted<T>(
  client: Client,
  options: SequenceOptions,
  send: Send<T>,
): Promise<T> {
  const deadline = new Deadline(client, options)
  if (options.seq !== undefined) return send(options.seq, deadline.leftMs())
  const nodes = client.transport.nodes()
  const misleading = new Set<number>()
  let previous: bigint | undefined
  let repeats = 0
  for (let turn = 0; ; turn++) {
    const node = turn % nodes.length
    if (misleading.has(node)) continue
    try {
      const asked = node === 0 ? client : beginningWith(client, nodes, node)
      // One consent is enough, since each carries the number. A long list could delay the write.
      const last = lastNumber(await newestConsents(asked, options, { limit: 1 }))
      repeats = previous !== undefined && last <= previous ? repeats + 1 : 0
      previous = last
      return await send(last + STEPS[Math.min(repeats, STEPS.length - 1)]!, deadline.leftMs())
    } catch (error) {
      if (options.signal?.aborted === true) throw error
      if (isTaken(error) || isBusy(error)) await deadline.pauseOrThrow(error)
      else if (!isMisled(error) || misleading.add(node).size === nodes.length) throw error
      else previous = undefined
    }
  }
}

/**
 * Sends a grant. It is sent again only if nothing but other grants overtook it: after a revocation
 * or an amendment it could give back what the patient has just withdrawn.
 */
export async function sendUnlessWithdrawn<T>(
  client: Client,
  options: SequenceOptions,
  send: Send<T>,
): Promise<T> {
  const deadline = new Deadline(client, options)
  if (options.seq !== undefined) return send(options.seq, deadline.leftMs())
  // A lagging node would hide a revocation.
  const list = (limit: number): Promise<Listed> =>
    newestConsents(client, options, { limit, consistency: 'linearizable' })
  let before = await list(1)
  for (let repeats = 0; ;) {
    try {
      return await send(lastNumber(before) + STEPS[repeats]!, deadline.leftMs())
    } catch (error) {
      if (!isTaken(error)) throw error
      await deadline.pauseOrThrow(error)
      const now = await list(OVERTAKING_MAX + 1)
      repeats = lastNumber(now) === lastNumber(before) ? repeats + 1 : 0
      if (repeats === STEPS.length || !onlyGrantsBetween(before, now)) throw error
      before = now
    }
  }
}

/** Every write uses up at least one number, so n new consents and n numbers leave room for no other. */
function onlyGrantsBetween(before: Listed, now: Listed): boolean {
  const [newest] = before.items
  const added = newest ? now.items.findIndex(({ id }) => id === newest.id) : now.items.length
  return added >= 0 && lastNumber(now) - lastNumber(before) === BigInt(added)
}

function newestConsents(
  client: Client,
  { account, signal }: SignedOptions,
  query: { readonly limit: number; readonly consistency?: 'linearizable' },
): Promise<Listed> {
  return client.callSigned(
    'consent_list',
    { patient: toHex(client.signer(account).id), ...query },
    { timeoutMs: LIST_TIMEOUT_MS, ...(account && { account }), ...(signal && { signal }) },
  )
}

const lastNumber = ({ seq, items }: Listed): bigint => BigInt(seq ?? items[0]?.seq ?? 0)

const isTaken = (error: unknown): boolean => resultOf(error) === 'SEQ_TOO_LOW'

/** A node asks for a later attempt, for example during an election. */
const isBusy = (error: unknown): boolean =>
  isRetryable(error) && !errorCode(error)?.startsWith('CLIENT_')

/** Whether another node's list may help: this one gave a false number, or none. */
function isMisled(error: unknown): boolean {
  const result = resultOf(error)
  return result === undefined ? !isRetryable(error) : result === 'SEQ_TOO_HIGH'
}

/** The time that all attempts at one write share. */
class Deadline {
  readonly #client: Client
  readonly #signal: AbortSignal | undefined
  readonly #endMs: number
  #pauseMs: number = PAUSE_MS.first

  constructor(client: Client, { waitMs = WAIT_DEFAULTS.waitMs, signal }: SequenceOptions) {
    this.#client = client
    this.#signal = signal
    this.#endMs = client.nowMs() + waitMs
  }

  leftMs(): number {
    return this.#endMs - this.#client.nowMs()
  }

  /** Waits a random, growing time, so that competing writers spread out. Throws `error` if time is up. */
  async pauseOrThrow(error: unknown): Promise<void> {
    const pauseMs = this.#client.random.jitter(this.#pauseMs)
    if (pauseMs >= this.leftMs()) throw error
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS.max)
    await sleep(pauseMs, this.#signal)
  }
}
