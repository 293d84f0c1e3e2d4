import type { Schema } from '../../primitives/codec.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import type { AccountKind, LimitedKind } from '../../primitives/ids.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import type { Reader, Writer } from './table.ts'
import type { EventIndex } from '../../primitives/rows/event-indexes.ts'

/** The block a call runs in. Block time is the only time there is (u64 ms). */
export interface BlockContext {
  readonly height: bigint
  readonly timeMs: bigint
  readonly chainId: Uint8Array
  readonly parameters: ChainParameters
  /** The protocol that the block runs (contracts/protocols.ts). */
  readonly protocol: number
}

/** The authorised account behind a transaction. `member`: the institution that enrolled it, or that it is. */
export interface Caller {
  readonly account: Uint8Array
  readonly kind: AccountKind
  readonly member: number
}

/** All that a check may touch: its tables, the caller, the block. No clock, no randomness, no I/O. */
export interface CheckContext extends Reader {
  readonly caller: Caller
  readonly block: BlockContext
  readonly transactionId: Uint8Array
  /** Verdict on a signature named by the call's `proofs`. */
  verified(item: SignatureItem): boolean
  /** True while an event of an earlier transaction claims this key (see `Contract.claims`). */
  isClaimed(key: Uint8Array): boolean
  /** Charges for so many comparisons of what was read. */
  compared(count: number): void
}

/** What an apply may do besides: write its tables and announce events, whose data follow the schemas of `primitives/calls`. */
export interface ApplyContext extends CheckContext, Writer {
  emit<T>(name: string, schema: Schema<T>, data: T): void
  /** Adds an index row that is not in the receipt, so that the sender cannot see it. */
  annotate(row: IndexRow): void
  /** What the transaction has cost so far. */
  spent(): number
}

/** Outcome of a check: the values its apply goes on with, or the code the receipt will carry. */
export type Checked<P> = { readonly prepared: P } | { readonly code: string }

export interface Call<A, P> {
  readonly args: Schema<A>
  /** Reads and decides; never writes. */
  check(context: CheckContext, args: A): Checked<P>
  /** Writes; must not fail once its check has passed. */
  apply(context: ApplyContext, args: A, prepared: P): void
  /** Signatures inside the arguments that `check` asks about, so that a node can verify them in batches before execution. All must be good for the call to take effect. */
  proofs?(reader: Reader, from: Pick<BlockContext, 'chainId'> & Pick<Caller, 'member' | 'kind'>, args: A): readonly SignatureItem[]
  /** Cost that depends on the arguments alone. Set where what was read must not show in the receipt; replaces metering. */
  fixedCost?(args: A): number
  /** The cost in every receipt of this call. Set where not even the size of the arguments may show. */
  readonly shownCost?: number
  /** The call stays open to a suspended account. */
  readonly openWhileSuspended?: boolean
  /** Accounts of this limited kind may send the call too. */
  readonly openTo?: LimitedKind
}

/** A key that an event reserves until a block time (exclusive, ms). */
export interface Claim { readonly key: Uint8Array; readonly untilMs: bigint }

/** An event of a committed block, as its contract sees it for indexing. */
export interface IndexedEvent {
  readonly name: string
  readonly data: Uint8Array
  readonly transactionId: Uint8Array
  /** Block time. */
  readonly timeMs: bigint
}

/** One row for the list of `owner`. The node adds the event's place in the chain to the key. */
export interface IndexRow {
  readonly index: EventIndex
  readonly owner: Uint8Array
  readonly value: Uint8Array
}

/** Who may get a proof that a row of a table is present or absent. Institutions always may. */
export interface ProofRight {
  readonly table: { readonly id: number }
  /** `id`: the 32 bytes that follow the table's number in the key. Return false for an absent row, so that absent and forbidden look alike. */
  readonly allows: 'anyAccount' | ((reader: Reader, id: Uint8Array, caller: Caller, nowMs: bigint) => boolean)
  /** Keys for which `allows` also applies to a suspended account. Default: none, because its signing key may be stolen. */
  whileSuspended?(key: Uint8Array, caller: Caller): boolean
}

export interface Contract {
  readonly name: string
  readonly version: number
  /** Every code its calls can put into a receipt, with meaning and remedy. */
  readonly codes: Readonly<Record<string, string>>
  readonly calls: Readonly<Record<string, Call<unknown, unknown>>>
  /** Keys that an event of this contract reserves; pure, so that a restarted node rebuilds them from recent receipts. */
  claims?(event: string, data: Uint8Array): readonly Claim[]
  /** Index rows for an event of this contract, at most one per index and owner. `reader` shows the state after the block. Snapshots hold the rows, so a change needs a new version. */
  indexRows?(event: IndexedEvent, reader: Reader): readonly IndexRow[]
  /** Read rights for state proofs. A row of a table that is not listed is proven only to the account that its key starts with. */
  readonly proofRights?: readonly ProofRight[]
  /** Versions of other contracts that come into force with this one (contracts/protocols.ts). */
  readonly brings?: readonly Contract[]
  /** Only for a protocol: migrates the state at the start of its first block. Must not fail. */
  begin?(writer: Writer, height: bigint): void
}

export function defineContract(contract: Contract): Contract {
  return contract
}

/** Keeps the types of one call together; the registry handles all calls alike. */
export function call<A, P>(definition: Call<A, P>): Call<unknown, unknown> {
  return definition as Call<unknown, unknown>
}

/** A typed refusal for one contract's code table. */
export function refuserOf<C extends Readonly<Record<string, string>>>(_codes: C): (code: keyof C & string) => { readonly code: string } {
  return (code) => ({ code })
}

/** What a decision needs of a block. Outside a block, nodes and custodians supply the same. */
export function sourcesOf(context: CheckContext): { readonly reader: Reader; readonly timeMs: bigint; readonly parameters: ChainParameters; readonly protocol: number; readonly charge: (units: number) => void } {
  return { reader: context, timeMs: context.block.timeMs, parameters: context.block.parameters, protocol: context.block.protocol, charge: (units) => context.compared(units) }
}

export function pass<P>(prepared: P): Checked<P> {
  return { prepared }
}
