/**
 * Reads announced erasures from the ledger, with state proofs. An erasure that may not take effect
 * at once is announced first, and waits in a queue.
 */
import { toHex } from '../../primitives/bytes.ts'
import { announcedRow, erasureKeys, queueRow } from '../../primitives/calls/erasures.ts'
import type { AnnouncedRow, QueueRow } from '../../primitives/calls/erasures.ts'
import { decode } from '../../primitives/codec.ts'
import { transactionId } from '../../primitives/ids.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import { getStateProofs } from '../actions/get-state-proofs.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'

export type Announced = AnnouncedRow & { readonly id: Uint8Array }

export async function proveAnnounced(
  client: Client,
  id: Uint8Array,
  options: SignedOptions,
): Promise<AnnouncedRow | undefined> {
  const { value } = await getStateProof(client, { key: erasureKeys.announced(id) }, options)
  return value && decode(announcedRow, value)
}

/** Fetches the counters of the erasure queue. Only an institution may ask. */
export async function proveQueue(client: Client, options: SignedOptions): Promise<QueueRow> {
  const { value } = await getStateProof(client, { key: erasureKeys.queue() }, options)
  return value === undefined ? { first: 0, count: 0, undone: 0 } : decode(queueRow, value)
}

/** Fetches the proven value of each key, and throws if one has none. */
async function proveAll(
  client: Client,
  keys: readonly Uint8Array[],
  options: SignedOptions,
): Promise<Uint8Array[]> {
  const found = new Map<string, Uint8Array | undefined>()
  await getStateProofs(client, keys, (key, value) => found.set(toHex(key), value), options)
  return keys.map((key) => {
    const value = found.get(toHex(key))
    if (value !== undefined) return value
    throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: toHex(key) } })
  })
}

/**
 * Fetches the queued erasures from position `from` up to, but not including, `to`. Only an
 * institution may ask.
 */
export async function proveQueued(
  client: Client,
  from: number,
  to: number,
  options: SignedOptions,
): Promise<Announced[]> {
  const positions = Array.from({ length: to - from }, (_, i) => erasureKeys.queued(from + i))
  const ids = (await proveAll(client, positions, options)).map((value) =>
    decode(transactionId, value),
  )
  const rows = await proveAll(client, ids.map(erasureKeys.announced), options)
  return rows.map((value, i) => ({ ...decode(announcedRow, value), id: ids[i]! }))
}
