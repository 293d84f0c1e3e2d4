import { toHex } from '../../primitives/bytes.ts'
import { decode, encode, fixedBytes, struct } from '../../primitives/codec.ts'
import { DEFAULT_PARAMETERS } from '../../primitives/genesis.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import { signedHeadBytes, signedHeadSchema } from '../../primitives/signed-head.ts'
import type { SignedHeadContent } from '../../primitives/signed-head.ts'
import { ReleaseCheck } from '../../node/records/release-check.ts'
import type { SteleNode } from '../../node/runtime/stele-node.ts'
import type { Actor } from './contract-world.ts'
import { bytes32, ContractWorld, signerOf } from './contract-world.ts'

const question = struct({ nonce: fixedBytes(32), request: fixedBytes(32) })
const hashOf = (height: number): Uint8Array => bytes32(`block ${height}`)

/** The quorum check of node 1 over a chain in memory; the test says what the other members answer. */
export class ReleaseScene extends ContractWorld {
  readonly check: ReleaseCheck
  /** What these nodes sign instead of the truth; null: they cannot be reached; 'silent': they take the question and never answer. */
  readonly words = new Map<number, Partial<SignedHeadContent> | null | 'silent'>()
  /** So many of the newest blocks are executed here and not committed. */
  uncommitted = 0
  /** So many of the committed ones are not in the state database yet. */
  unflushed = 0
  /** This node's clock, ms. */
  nowMs: number
  readonly #receipts = new Map<string, { readonly height: number; readonly bytes: Uint8Array }>()

  constructor(members = 4) {
    super(members)
    this.nowMs = Number(this.timeMs)
    this.check = new ReleaseCheck({ parts: this.#parts(members) } as unknown as SteleNode, signerOf('node 1'))
  }

  /** Asks for section 0 of a record; gives the id of the request. */
  ask(reader: Actor, subject: Uint8Array, record: Uint8Array, version = 1): Uint8Array {
    const transaction = this.transaction(reader, 'access', 'request', { subject, record, version, sections: [0], action: 'read', purpose: 'TREAT', readerKey: bytes32(`reader key ${this.height}`), detailsHash: bytes32('details') })
    this.#receipts.set(toHex(transaction.id), { bytes: encode(receiptSchema, this.run(transaction)), height: Number(this.height) })
    return transaction.id
  }

  async code(request: Uint8Array, custodian?: number): Promise<string> {
    return (await this.check.check(request, bytes32('nonce'), AbortSignal.timeout(20_000), custodian)).code
  }

  #parts(members: number): unknown {
    const voters = Array.from({ length: members }, (_, i) => ({ node: i + 1, member: i + 1, attestationKey: signerOf(`node ${i + 1}`).publicKey }))
    const height = (): number => Number(this.height)
    const committed = (): number => height() - this.uncommitted
    const flushed = (): number => committed() - this.unflushed
    return {
      config: { node: 1 }, rules: { chain: this.chain, members: { epoch: 0, voters }, limits: DEFAULT_PARAMETERS }, clock: { nowMs: () => this.nowMs },
      world: { view: () => this.state },
      executor: { get committedHeight() { return committed() }, get tip() { return { height: height(), layer: undefined } }, hashAt: (at: number) => (at >= committed() && at <= height() ? hashOf(at) : undefined) },
      ledger: { lastHeight: height, indexOfHeight: (at: number) => at, entry: (at: number) => ({ hash: hashOf(at), term: 1 }) },
      store: {
        get height() { return flushed() }, get finalHeight() { return flushed() },
        locate: (id: Uint8Array) => { const found = this.#receipts.get(toHex(id)); return found && { height: found.height, position: 0, id } },
        receipt: ({ id }: { readonly id: Uint8Array }) => this.#receipts.get(toHex(id))?.bytes,
      },
      network: { sync: { request: (node: number, _method: string, body: Uint8Array) => this.#answer(node, decode(question, body)) } },
    }
  }

  async #answer(node: number, { nonce, request }: { readonly nonce: Uint8Array; readonly request: Uint8Array }): Promise<Uint8Array> {
    const words = this.words.get(node)
    if (words === null) throw new Error('no answer')
    if (words === 'silent') return new Promise(() => undefined)
    const content = { nonce, request, node, height: this.height, block: hashOf(Number(this.height)), term: 1, timeMs: BigInt(this.nowMs), ...words }
    return encode(signedHeadSchema, { content, signature: signerOf(`node ${node}`).sign(signedHeadBytes(this.chain, content)) })
  }
}
