/**
 * Decides who may get a state row proven, from the rights that the contracts declare. A proof is a read like any other:
 * without this check, any account could walk a patient's consents and records by their keys.
 */
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { builtInRegistry, readAccount, readerOf } from '../../contracts/index.ts'
import type { Caller as ContractCaller, ProofRight, Reader } from '../../contracts/index.ts'
import { sections } from '../../contracts/records/tables.ts'
import type { Caller } from '../../rpc/ports.ts'
import { holdsPermit } from './permits.ts'
import type { NodeView } from './node-view.ts'

type ProofRightsNode = NodeView<'clock' | 'world'>

const TABLE_BYTES = 2
const ID_BYTES = 32

/** By table id. Rows outlive the version that wrote them, so every version counts; the later one wins. */
const RIGHTS: ReadonlyMap<number, ProofRight> = new Map(builtInRegistry().contracts().flatMap(({ proofRights = [] }) => proofRights.map((right) => [right.table.id, right] as const)))

const tableOf = (key: Uint8Array): number => (key.length < TABLE_BYTES ? -1 : key[0]! * 256 + key[1]!)
const decoded = ({ account, kind, member }: Caller): ContractCaller => ({ account: fromHex(account), kind, member })

/**
 * Whether a caller may have the row under `key` proven, present or absent. Institutions may, because they hold all block bodies. Where the contract declares no right,
 * a row that is kept under an account is proven to that account.
 */
export function mayProve(reader: Reader, key: Uint8Array, caller: Caller, nowMs: bigint): boolean {
  const allows = RIGHTS.get(tableOf(key))?.allows
  if (caller.kind === 'institution' || allows === 'anyAccount') return true
  const id = key.subarray(TABLE_BYTES, TABLE_BYTES + ID_BYTES)
  if (id.length < ID_BYTES) return false
  return allows === undefined ? equalBytes(id, fromHex(caller.account)) : allows(reader, id, decoded(caller), nowMs)
}

/**
 * As `mayProve`, for several keys. It also allows the sections that a live permit of the caller names: a reader must learn their commitments from the ledger, not from a node.
 * A suspended account (`NodeRequests` lets only patients ask) gets only what a contract allows `whileSuspended`.
 */
export async function mayProveAll(node: ProofRightsNode, keys: readonly Uint8Array[], caller: Caller): Promise<boolean> {
  const reader = readerOf(node.parts.world.view())
  const asker = decoded(caller)
  if (readAccount(reader, asker.account)?.suspended === true && !keys.every((key) => RIGHTS.get(tableOf(key))?.whileSuspended?.(key, asker))) return false
  const others = keys.filter((key) => !mayProve(reader, key, caller, BigInt(node.parts.clock.nowMs())))
  if (others.length === 0) return true
  return others.every(isSectionKey) && holdsPermit(node, caller, ({ record, version, sections: named }) => {
    const permitted = new Set(named.map((section) => toHex(sections.keyOf(record, version, section))))
    return others.every((key) => permitted.has(toHex(key)))
  })
}

/** Whether a row says what is stored of one section of a record. */
export function isSectionKey(key: Uint8Array): boolean {
  return tableOf(key) === sections.id
}

/** Whether every account may have the row under `key` proven. */
export function isOpenToAll(key: Uint8Array): boolean {
  return RIGHTS.get(tableOf(key))?.allows === 'anyAccount'
}
