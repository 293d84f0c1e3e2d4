/** Keeps the proofs of decisions whose blocks are pruned before the decisions are archived. */
import { decisionEvent } from '../../primitives/calls/access.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { receiptBundle, receiptSchema } from '../../primitives/receipt.ts'
import type { Row } from '../../state/db/database.ts'
import { placedKey } from '../../state/db/indexes.ts'
import { locationBytes, locationFrom, rowKey } from '../../state/db/keyspace.ts'
import type { Location } from '../../state/db/keyspace.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { ChainStore } from './chain-store.ts'

const BATCH_ROWS = 500

interface Stores {
  readonly store: ChainStore
  readonly world: WorldState
}

/** Of a row of `auditBySubject`. */
export const locationOf = (key: Uint8Array): Location => locationFrom(key, 33)
export const savedProofKey = (at: Location): Uint8Array => rowKey('savedProof', locationBytes(at))

/** The encoded receipt bundle, from the block or as it was saved. */
export async function proofAt(
  { store, world }: Stores,
  at: Location,
): Promise<Uint8Array | undefined> {
  const bundle = store.keeps(at.height) ? await store.receiptBundle(at) : undefined
  return bundle ? encode(receiptBundle, bundle) : world.rows().get(savedProofKey(at))
}

/** Call before pruning the blocks below `floor`, which must be final. */
export async function saveProofs(
  stores: Stores,
  floor: number,
  pace: () => Promise<void>,
): Promise<void> {
  const { store, world } = stores
  const batch: Row[] = []
  for (let height = store.floor; height < floor; height++) {
    for (const [position, receipt] of (await store.receipts(height)).entries()) {
      await pace()
      // Decoding every receipt would take many times as long.
      if (!Buffer.from(receipt).includes('decision')) continue
      const { events } = decode(receiptSchema, receipt)
      const ordinal = events.findIndex(
        (each) => each.contract === 'access' && each.name === 'decision',
      )
      if (ordinal === -1) continue
      const place = { height, position, ordinal }
      const { subject } = decode(decisionEvent, events[ordinal]!.data)
      const isLive = world.rows().get(placedKey('auditBySubject', subject, place)) !== undefined
      const key = savedProofKey(place)
      const value = isLive && !world.rows().get(key) && (await proofAt(stores, place))
      if (value && batch.push({ key, value }) === BATCH_ROWS) await world.amend(batch.splice(0))
    }
  }
  if (batch.length > 0) await world.amend(batch)
}
