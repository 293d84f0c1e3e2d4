import { invariant } from '../../primitives/assert.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { hash } from '../../primitives/hash.ts'
import { AUTHORITY_PROTOCOL, PROTOCOL_CONTRACT } from '../../primitives/protocol.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { accounts } from '../identity/accounts.ts'
import type { Account } from '../identity/accounts.ts'
import { activate, openEpoch, pendingStep } from '../membership/activation.ts'
import type { VoterChange } from '../membership/activation.ts'
import { readActivations, readParameters } from '../membership/members.ts'
import type { MemberSet } from '../../primitives/member-set.ts'
import { protocolAt } from '../membership/protocol.ts'
import { blameFor, withAbortCause } from './aborts.ts'
import { withAnnotations } from './annotations.ts'
import { authorise } from './authorise.ts'
import type { AuthorisationCode, BlockCode } from './codes.ts'
import { TransactionContext } from './context.ts'
import type { BlockContext, Call } from './contract.ts'
import { COST, CostMeter } from './cost.ts'
import { nextShare, sharesOf, timekeeper } from './cost-shares.ts'
import type { TimeLimit } from './cost-shares.ts'
import type { StateStore, Verified } from './ports.ts'
import type { Registry } from './registry.ts'
import { minuteOf } from './replay-window.ts'
import type { WindowLayer } from './replay-window.ts'
import { readerOf, writerOf } from './table.ts'
import type { Reader } from './table.ts'
import { replayMinutes } from './tables.ts'

/** What of a header execution sees. `parentTimeMs` is genesis time for block 1. */
export interface ExecutionBlock { readonly height: bigint; readonly timeMs: bigint; readonly parentTimeMs: bigint; readonly chainId: Uint8Array }

/** `registry`: versions of this build; what is voted stands in the state. `state` and `window`: this block's own layers over its parent's; dropped by their owner when the block comes to nothing. */
export interface ExecutionPorts { readonly state: StateStore; readonly window: WindowLayer; readonly registry: Registry; readonly verified: Verified }

export type BlockOutcome =
  | { readonly receipts: readonly Receipt[], readonly cost: number }
  | { readonly refused: { readonly position: number, readonly code: BlockCode } }

/** What a proposer may put into a block: positions among the candidates in the order of the block, and those that must not go in. The others wait for a later block. */
export interface Proposal {
  readonly included: readonly number[]
  readonly receipts: readonly Receipt[]
  /** `cause`: the exception behind `TX_ABORTED`. */
  readonly dropped: readonly { readonly position: number, readonly code: AuthorisationCode, readonly cause?: unknown }[]
  /** Those that were stopped because the block had too little room left. Offer them first for the next block. */
  readonly deferred: readonly number[]
  readonly cost: number
  /** `cost`, and what was spent on transactions that were stopped. At most twice the limit of a block. */
  readonly work: number
}

/** A call that cost less than this and still took long met a pause of the process, which is not its sender's doing. */
const COSTLY = 200_000

type Step = { readonly receipt: Receipt } | { readonly notIncludable: AuthorisationCode, readonly cause?: unknown } | { readonly full: true }

/** A proposer may do this many blocks' worth of work, so that after one stopped transaction it can still fill the block. */
const PROPOSAL_BLOCKS = 2
/** With less than this part of a block left, a transaction that does not fit ends the proposal. */
const LAST_PART = 16

/** Runs transactions one after the other into the layers of one block. */
class BlockExecution {
  readonly receipts: Receipt[] = []
  cost = 0
  work = 0
  private readonly block: BlockContext
  private readonly parentTimeMs: bigint
  private readonly ports: ExecutionPorts
  private readonly reader: Reader
  private readonly minutes = new Map<bigint, Uint8Array>()

  constructor(ports: ExecutionPorts, block: ExecutionBlock) {
    this.reader = readerOf(ports.state)
    const registry = ports.registry.under(readActivations(this.reader))
    registry.requireAt(block.height)
    this.ports = { ...ports, registry }
    this.block = { height: block.height, timeMs: block.timeMs, chainId: block.chainId, parameters: readParameters(this.reader), protocol: protocolAt(this.reader, block.height) }
    this.parentTimeMs = block.parentTimeMs
    if (this.block.protocol !== protocolAt(this.reader, block.height - 1n)) registry.contract(PROTOCOL_CONTRACT, block.height)?.begin?.(writerOf(ports.state), block.height)
  }

  /** What the next transaction may cost. Only a proposer goes on after work that is not in the block. */
  get room(): number {
    const { blockCostMax } = this.block.parameters
    return Math.min(blockCostMax - this.cost, PROPOSAL_BLOCKS * blockCostMax - this.work)
  }

  get isNearlyFull(): boolean {
    return this.room * LAST_PART < this.block.parameters.blockCostMax
  }

  step(transaction: Transaction): Step {
    const { registry, window, state } = this.ports
    const { height, timeMs, chainId, parameters } = this.block
    const authorisation = authorise({ reader: this.reader, window, registry }, { height, timeMs, chainId, lifetimeMsMax: parameters.lifetimeMsMax }, transaction)
    if ('notIncludable' in authorisation) return authorisation
    state.begin()
    const { room } = this
    // The meter counts what was really done, also where the receipt shows a fixed cost so as not to tell what was read.
    const meter = new CostMeter(room)
    const outcome = this.run(transaction, authorisation.account, meter)
    this.work += Math.min(meter.total, room)
    if (outcome === undefined || 'notIncludable' in outcome) {
      state.rollback()
      return outcome ?? (room === parameters.blockCostMax ? { notIncludable: 'TX_COST_TOO_HIGH' } : { full: true })
    }
    const receipt = outcome
    if (receipt.code === 'OK') state.commit()
    else state.rollback()
    this.cost += meter.total
    this.receipts.push(receipt)
    window.add(registry, height, transaction, receipt)
    this.remember(transaction)
    return { receipt }
  }

  /** Writes the running hashes of the minutes touched and removes those that block time has passed. */
  finish(): void {
    const writer = writerOf(this.ports.state)
    const current = minuteOf(this.block.timeMs)
    // A leaf can only exist for minutes between the parent's time and the parent's time plus the longest lifetime.
    const first = minuteOf(this.parentTimeMs)
    const last = minuteOf(this.parentTimeMs + BigInt(this.block.parameters.lifetimeMsMax))
    for (let minute = first; minute < current && minute <= last; minute++) {
      if (writer.get(replayMinutes, minute) !== undefined) writer.delete(replayMinutes, minute)
    }
    for (const [minute, running] of this.minutes) writer.put(replayMinutes, [minute], running)
  }

  /** Continues the running hash of the minute in which the id expires. */
  private remember({ id, body }: Transaction): void {
    const minute = minuteOf(body.validUntil)
    const running = this.minutes.get(minute) ?? this.reader.get(replayMinutes, minute) ?? new Uint8Array(32)
    this.minutes.set(minute, hash('replay-minute', running, id))
  }

  /** Undefined when the meter stopped it. Throws only for a fault of this node. */
  private run(transaction: Transaction, account: Account, meter: CostMeter): Receipt | Extract<Step, { notIncludable: unknown }> | undefined {
    const { id, body, bytes } = transaction
    const base = COST.transaction + COST.transactionByte * bytes.length
    let fixed: number | undefined
    let context: TransactionContext | undefined
    const receipt = (code: string, events: Receipt['events'] = []): Receipt => ({ tx: id, position: this.receipts.length, code, cost: fixed === undefined ? meter.total : base + fixed, events })
    const contract = this.ports.registry.contract(body.contract, this.block.height)
    try {
      meter.add(base)
      if (contract === undefined) return receipt('CONTRACT_UNKNOWN')
      const call = Object.hasOwn(contract.calls, body.call) ? contract.calls[body.call] : undefined
      if (call === undefined) return receipt('CALL_UNKNOWN')
      const args = maybeDecodeArgs(call, body.args)
      if (args === undefined) return receipt('ARGS_INVALID')
      fixed = call.shownCost === undefined ? call.fixedCost?.(args.value) : call.shownCost - base
      const { state, window, verified } = this.ports
      context = new TransactionContext({
        contract, block: this.block, transactionId: id, state, window, verified, meter,
        caller: { account: body.account, kind: account.kind, member: account.member },
      })
      const checked = call.check(context, args.value)
      if ('code' in checked) return meter.isExceeded ? undefined : receipt(checked.code)
      context.openForWriting()
      call.apply(context, args.value, checked.prepared)
      return meter.isExceeded ? undefined : withAnnotations(receipt('OK', context.events), context.annotations)
    } catch (error) {
      if (meter.isExceeded) return undefined
      const blame = blameFor(error, context?.hasStoreFailed === true)
      if (blame === 'node') throw error
      if (blame === 'call' && this.block.protocol >= AUTHORITY_PROTOCOL) return withAbortCause(receipt('CALL_ABORTED'), error)
      return { notIncludable: 'TX_ABORTED', cause: error }
    }
  }
}

/** Argument bytes that do not fit their schema are a result, not an error: only the codec's own refusals are taken for that. */
function maybeDecodeArgs(call: Call<unknown, unknown>, bytes: Uint8Array): { readonly value: unknown } | undefined {
  try {
    return { value: decode(call.args, bytes) }
  } catch (error) {
    if (errorCode(error)?.startsWith('CODEC_') === true) return undefined
    throw error
  }
}

/**
 * Executes a block that someone else proposed. All transactions are authorised and within the cost limit, or the whole block is
 * refused with the first fault; then the caller drops both layers. It does at most one block's worth of work. Throws only for a fault of this node, such as a damaged state.
 */
export function executeBlock(ports: ExecutionPorts, block: ExecutionBlock, transactions: readonly Transaction[]): BlockOutcome {
  if (block.timeMs < block.parentTimeMs) return { refused: { position: 0, code: 'BLOCK_TIME_BEFORE_PARENT' } }
  if (pendingStep(readerOf(ports.state))?.due === true) return { refused: { position: 0, code: 'BLOCK_CHANGE_DUE' } }
  const execution = new BlockExecution(ports, block)
  for (let position = 0; position < transactions.length; position++) {
    const step = execution.step(transactions[position]!)
    if ('notIncludable' in step) return { refused: { position, code: step.notIncludable } }
    if ('full' in step) return { refused: { position, code: 'BLOCK_COST_EXCEEDED' } }
  }
  execution.finish()
  return { receipts: execution.receipts, cost: execution.cost }
}

/**
 * Executes an activation block: the step of an accepted change of members that stands out, and nothing else. `set`: who votes from the next block on;
 * `changes`: what consensus changes once the block is committed.
 */
export function executeActivation(ports: ExecutionPorts, block: ExecutionBlock): { readonly set: MemberSet; readonly changes: readonly VoterChange[] } | { readonly refused: { readonly position: number; readonly code: BlockCode } } {
  if (block.timeMs < block.parentTimeMs) return { refused: { position: 0, code: 'BLOCK_TIME_BEFORE_PARENT' } }
  const writer = writerOf(ports.state)
  if (pendingStep(writer) === undefined) return { refused: { position: 0, code: 'BLOCK_CHANGE_MISSING' } }
  const execution = new BlockExecution(ports, block)
  const outcome = activate(writer, block.chainId, block.height)
  execution.finish()
  return { set: outcome.set, changes: [outcome.change] }
}

/** Executes the block that opens the epoch of a recovery. The caller has verified the statement, and that it names the parent. */
export function executeRecovery(ports: ExecutionPorts, block: ExecutionBlock, set: MemberSet): { readonly set: MemberSet; readonly changes: readonly VoterChange[] } | { readonly refused: { readonly position: number; readonly code: BlockCode } } {
  if (block.timeMs < block.parentTimeMs) return { refused: { position: 0, code: 'BLOCK_TIME_BEFORE_PARENT' } }
  const execution = new BlockExecution(ports, block)
  const changes = openEpoch(writerOf(ports.state), block.chainId, block.height, set)
  execution.finish()
  return { set, changes }
}

/**
 * Executes candidates for a block of one's own: leaves out what is not includable and stops where the cost limit is reached. Members share the cost: what one member's accounts
 * send stays in its order, and the next is always of the member that has cost least so far. So one dear transaction takes the place of many cheap ones of the same member, not of others.
 * Work on a transaction that is stopped counts for its member too. Behind one that is deferred, the others of its account wait.
 */
export function proposeBlock(ports: ExecutionPorts, block: ExecutionBlock, candidates: readonly Transaction[], limit?: TimeLimit): Proposal {
  invariant(block.timeMs >= block.parentTimeMs, 'a proposer keeps block time from going back')
  const execution = new BlockExecution(ports, block)
  const included: number[] = []
  const dropped: Proposal['dropped'][number][] = []
  const deferred: number[] = []
  const waiting = new Set<string>()
  const reader = readerOf(ports.state)
  const shares = sharesOf(reader, candidates)
  const startMs = limit?.monotonicMs() ?? 0
  const bookTime = limit && timekeeper(shares, limit)
  for (let share = nextShare(shares); share !== undefined && execution.room > 0; share = nextShare(shares)) {
    const position = share.positions[share.next++]!
    const transaction = candidates[position]!
    if (waiting.size > 0 && waiting.has(bytesToText(transaction.body.account))) continue
    // The account's other calls pass it, so that a revocation or a break-glass does not wait behind a read.
    if (limit?.pacing?.mustWait(reader, transaction, startMs) === true) continue
    const { work, isNearlyFull } = execution
    const step = execution.step(transaction)
    share.cost += execution.work - work
    const spentMs = bookTime?.(share) ?? 0
    if (limit !== undefined && spentMs > limit.budgetMs && execution.work - work >= COSTLY) limit.pacing?.tookLong(reader, transaction, spentMs)
    if ('receipt' in step) {
      included.push(position)
      continue
    }
    if ('notIncludable' in step) {
      dropped.push({ position, code: step.notIncludable, ...('cause' in step && { cause: step.cause }) })
      continue
    }
    deferred.push(position)
    if (isNearlyFull) break
    waiting.add(bytesToText(transaction.body.account))
  }
  execution.finish()
  return { included, receipts: execution.receipts, dropped, deferred, cost: execution.cost, work: execution.work }
}

/** Signatures inside a transaction's arguments (storage receipts, a ballot), for verification in batches at the door. Empty when there are none, the arguments do not decode, or nobody is known to have sent them. */
export function proofsOf(reader: Reader, registry: Registry, block: Pick<ExecutionBlock, 'height' | 'chainId'>, transaction: Transaction): readonly SignatureItem[] {
  const call = registry.call(transaction.body.contract, transaction.body.call, block.height)
  if (call?.proofs === undefined) return []
  const sender = reader.get(accounts, transaction.body.account)
  const args = sender === undefined ? undefined : maybeDecodeArgs(call, transaction.body.args)
  return sender === undefined || args === undefined ? [] : call.proofs(reader, { chainId: block.chainId, member: sender.member, kind: sender.kind }, args.value)
}
