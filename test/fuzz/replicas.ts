// Two replicas on the real runtime. One proposes each block, and the other executes its bytes.
import { createHash } from 'node:crypto'
import * as runtime from '../../contracts/index.ts'
import { CostMeter } from '../../contracts/runtime/cost.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { toHex } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { chainIdOf } from '../../primitives/genesis.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import { verify } from '../../primitives/signature.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import { isPresentationItem, verifyPresentation } from '../../privacy/credentials/presentation.ts'
import { MemoryState } from '../helpers/memory-state.ts'
import { demand, Finding } from './finding.ts'
import { steps } from './instrument.ts'

/** The units that all meters have let pass, whatever became of their transactions. */
let metered = 0
const { add } = CostMeter.prototype
CostMeter.prototype.add = function (units) {
  add.call(this, units)
  metered += units
}

/** Remembers the value that each written key had before the block. */
class TrackedState extends MemoryState {
  before = new Map()

  set(key, value) {
    if (!this.before.has(key)) this.before.set(key, this.entries.get(key))
    super.set(key, value)
  }

  /** The rows that differ from before, in order. */
  takeChanges() {
    const text = (value) => (value === undefined ? 'none' : Buffer.from(value).toString('base64'))
    const rows = [...this.before].map(([key, old]) => [key, text(this.entries.get(key)), text(old)])
    this.before.clear()
    return rows.flatMap(([key, now, old]) => (now === old ? [] : [`${key}=${now}`])).sort()
  }
}

class Replica {
  state = new TrackedState()
  reader = runtime.readerOf(this.state)
  window = new runtime.ReplayWindow()
  registry = runtime.builtInRegistry()
  /** A hash chain over every receipt, index row and changed row. */
  root = ''

  execute(block, verified, work) {
    const window = this.window.layer()
    const outcome = work({ state: this.state, window, registry: this.registry, verified })
    window.flush(block.timeMs)
    return outcome
  }

  get versions() {
    return this.registry.under(runtime.readActivations(this.reader))
  }

  /** A node encodes the receipts and indexes their events too, and neither may throw. */
  seal({ height, timeMs }, receipts = []) {
    const hash = createHash('sha256').update(this.root)
    for (const receipt of receipts) {
      hash.update(encode(receiptSchema, receipt))
      const rows = receipt.events.flatMap(({ contract, name, data }) => {
        const event = { name, data, transactionId: receipt.tx, timeMs }
        return this.versions.contract(contract, height).indexRows?.(event, this.reader) ?? []
      })
      for (const { owner, value } of [...rows, ...runtime.annotationsOf(receipt)])
        hash.update(owner).update(value)
    }
    this.root = hash.update(this.state.takeChanges().join()).digest('hex')
  }
}

export const thrown = (what, cause) =>
  new Finding('throws', `${what} threw: ${cause.message}`, { cause })

/** Runs code of the node. Whatever it throws is a finding. */
export function guarded(what, work) {
  try {
    return work()
  } catch (cause) {
    if (cause instanceof Finding) throw cause
    throw thrown(what, cause)
  }
}

export class Replicas {
  proposer = new Replica()
  follower = new Replica()
  height = 0n
  #verdicts = new Map()

  constructor(genesis) {
    this.chain = chainIdOf(genesis)
    this.timeMs = genesis.timeMs
    for (const { state } of [this.proposer, this.follower]) runtime.genesisState(state, genesis)
  }

  /** Cached, as a node's admission does. */
  #verified = (item) => {
    const key = [item.publicKey, item.message, item.signature].map(toHex).join()
    if (!this.#verdicts.has(key)) {
      const { publicKey, message, signature } = item
      const isProof = isPresentationItem(item)
      this.#verdicts.set(
        key,
        isProof ? verifyPresentation(item) : verify(publicKey, message, signature),
      )
    }
    return this.#verdicts.get(key)
  }

  #next(stepMs) {
    const parentTimeMs = this.timeMs
    this.height += 1n
    this.timeMs += stepMs
    return { height: this.height, timeMs: this.timeMs, parentTimeMs, chainId: this.chain }
  }

  #compare() {
    demand(this.proposer.root === this.follower.root, 'diverges', () => 'the two roots differ')
  }

  /** Returns the proposal, with the steps and the metered units that it took. */
  block(candidates, stepMs = 1n) {
    const { proposer, follower } = this
    const block = this.#next(stepMs)
    for (const each of candidates)
      runtime.proofsOf(proposer.reader, proposer.versions, block, each).forEach(this.#verified)
    const start = { steps: steps.count, metered }
    const proposal = proposer.execute(block, this.#verified, (ports) =>
      runtime.proposeBlock(ports, block, candidates),
    )
    const work = { steps: steps.count - start.steps, metered: metered - start.metered }
    const received = proposal.included.map((at) =>
      decodeTransaction(candidates[at].bytes, this.chain),
    )
    const outcome = follower.execute(block, this.#verified, (ports) =>
      runtime.executeBlock(ports, block, received),
    )
    demand(!outcome.refused, 'diverges', () => `the follower refused: ${outcome.refused.code}`)
    proposer.seal(block, proposal.receipts)
    follower.seal(block, outcome.receipts)
    this.#compare()
    return { ...proposal, ...work }
  }

  /** Takes the next step of a change of members, in a block of its own. */
  activate() {
    const block = this.#next(1n)
    for (const replica of [this.proposer, this.follower]) {
      replica.execute(block, this.#verified, (ports) => runtime.executeActivation(ports, block))
      replica.seal(block)
    }
    this.#compare()
  }

  /** Gives the follower fresh copies of all rows, so that nothing cached beside them is found. */
  restartFollower() {
    const { entries } = this.follower.state
    for (const [key, value] of entries) entries.set(key, value.slice())
    this.follower.registry = runtime.builtInRegistry()
  }

  /** Writes a row on both replicas, with no transaction. */
  preset(table, key, value) {
    for (const { state } of [this.proposer, this.follower]) writerOf(state).put(table, key, value)
  }
}
