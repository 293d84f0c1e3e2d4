/** Reads many accounts or members from the ledger, with proofs, in few requests. */
import type { BlockHeader } from '../primitives/block.ts'
import { forEachBounded } from '../primitives/bounded.ts'
import { fromHex, toHex } from '../primitives/bytes.ts'
import { accountRow } from '../primitives/calls/identity.ts'
import type { Account } from '../primitives/calls/identity.ts'
import { memberRow } from '../primitives/calls/membership.ts'
import { decode } from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { errorCode } from '../primitives/error.ts'
import { stateKeyOf } from '../primitives/state-key.ts'
import { getStateProof } from './actions/get-state-proof.ts'
import { getStateProofs } from './actions/get-state-proofs.ts'
import type { Client, SignedOptions } from './create-client.ts'

export type MemberRow = Infer<typeof memberRow>

const SINGLES_AT_ONCE = 4

/** `value` is undefined where the block with this header proves that there is none. */
export type OnProven = (key: Uint8Array, value: Uint8Array | undefined, header: BlockHeader) => void

/** Waits until the node has every committed block, so that the proofs that follow are current. */
export async function catchUp(client: Client, options: SignedOptions): Promise<void> {
  const params = { account: toHex(client.signer().id), consistency: 'linearizable' } as const
  await client.callSigned('identity_account', params, options)
}

/** As `getStateProofs`, for any caller. `onProven` may see a key twice. */
export async function proveEach(
  client: Client,
  keys: readonly Uint8Array[],
  onProven: OnProven,
  options: SignedOptions,
): Promise<void> {
  try {
    await getStateProofs(client, keys, onProven, options)
  } catch (error) {
    // A node proves most keys several at once only to institutions.
    if (errorCode(error) !== 'RPC_FORBIDDEN') throw error
    await forEachBounded(keys, SINGLES_AT_ONCE, async (key) => {
      const { value, header } = await getStateProof(client, { key }, options)
      onProven(key, value, header)
    })
  }
}

/** Proves the keys, and returns a lookup of their values. */
export async function provenValues(
  client: Client,
  keys: readonly Uint8Array[],
  options: SignedOptions,
): Promise<(key: Uint8Array) => Uint8Array | undefined> {
  const values = new Map<string, Uint8Array | undefined>()
  const distinct = [...new Set(keys.map(toHex))].map(fromHex)
  await proveEach(client, distinct, (key, value) => values.set(toHex(key), value), options)
  return (key) => values.get(toHex(key))
}

/** By account id in hex. */
export async function provenAccounts(
  client: Client,
  ids: readonly Uint8Array[],
  options: SignedOptions,
): Promise<Map<string, Account>> {
  const keyOf = (id: Uint8Array): Uint8Array => stateKeyOf({ kind: 'account', id })
  const valueOf = await provenValues(client, ids.map(keyOf), options)
  return new Map(
    ids.flatMap((id) => {
      const value = valueOf(keyOf(id))
      return value === undefined ? [] : [[toHex(id), decode(accountRow, value)]]
    }),
  )
}

export async function provenMembers(
  client: Client,
  ids: readonly number[],
  options: SignedOptions,
): Promise<Map<number, MemberRow>> {
  const keyOf = (id: number): Uint8Array => stateKeyOf({ kind: 'member', id })
  const valueOf = await provenValues(client, ids.map(keyOf), options)
  return new Map(
    ids.flatMap((id) => {
      const value = valueOf(keyOf(id))
      return value === undefined ? [] : [[id, decode(memberRow, value)]]
    }),
  )
}
