import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Genesis } from '../../primitives/genesis.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import type { RpcConsent } from '../../primitives/rpc-types.ts'
import { verify } from '../../primitives/signature.ts'
import type { StateBundles } from '../../primitives/state-bundle.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { builtInRegistry, executeBlock, genesisState, listConsents, readerOf, ReplayWindow } from '../../contracts/index.ts'
import { sequences } from '../../contracts/identity/accounts.ts'
import { MemoryState } from '../helpers/memory-state.ts'
import { FakeNode, refused } from './fake-node.ts'
import { directiveCounts, listDirectives } from '../../contracts/consent/directives.ts'
import { consentJson, directiveJson } from '../../node/api/readers.ts'

/** The fake node with the real contracts inside: every decision, refusal and event is theirs. One block per transaction, at the machine's time. */
export class ContractNode extends FakeNode {
  readonly #state = new MemoryState()
  readonly #window = new ReplayWindow()
  readonly #registry = builtInRegistry()
  #parentTimeMs: bigint

  constructor(genesis?: Genesis) {
    super(genesis)
    this.#parentTimeMs = this.genesis.timeMs
    genesisState(this.#state, this.genesis)
  }

  protected override execute(transaction: Transaction, timeMs: number): Receipt {
    const layer = this.#window.layer()
    const outcome = executeBlock(
      { state: this.#state, window: layer, registry: this.#registry, verified: ({ publicKey, message, signature }) => verify(publicKey, message, signature) },
      { height: BigInt(this.height), timeMs: BigInt(timeMs), parentTimeMs: this.#parentTimeMs, chainId: this.chain }, [transaction],
    )
    if ('refused' in outcome) throw refused(outcome.refused.code)
    layer.flush(BigInt(timeMs))
    this.#parentTimeMs = BigInt(timeMs)
    return outcome.receipts[0]!
  }

  override prove(keys: readonly Uint8Array[], height = this.height): StateBundles {
    for (const key of keys) {
      const row = this.#state.get(key)
      if (row !== undefined) this.rows.set(toHex(key), row)
    }
    return super.prove(keys, height)
  }

  override answer(method: string, params: Record<string, unknown>): unknown {
    if (method !== 'consent_list' && method !== 'consent_directives') return super.answer(method, params)
    const [reader, patient] = [readerOf(this.#state), fromHex(params['patient'] as string)]
    const grants = { ...super.answer('consent_list', params) as object, seq: String(reader.get(sequences, patient) ?? 0n) }
    if (method === 'consent_list') return grants
    return { ...grants, items: listDirectives(reader, patient, 0, reader.get(directiveCounts, patient) ?? 0).map(directiveJson).toReversed() }
  }

  protected override consents(patient: string): readonly Partial<RpcConsent>[] {
    const reader = readerOf(this.#state)
    const seq = reader.get(sequences, fromHex(patient)) ?? 0n
    return listConsents(reader, fromHex(patient), 0, 1000).map((consent) => consentJson(consent, seq, toHex(consent.id))).toReversed()
  }
}
