// The node indexes events as the contract version that ran the block declares.
import t from 'tap'
import { builtInRegistry } from '../../../contracts/index.ts'
import { consent } from '../../../contracts/consent/contract.ts'
import { indexRows } from '../../../node/chain/block-index.ts'
import type { ExecutedBlock } from '../../../node/chain/executed-block.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { consentEvents } from '../../../primitives/calls/consent.ts'
import { encode } from '../../../primitives/codec.ts'
import { EVENT_INDEXES } from '../../../primitives/rows/event-indexes.ts'
import { KEYSPACE } from '../../../state/db/keyspace.ts'

const id = (byte: number) => new Uint8Array(32).fill(byte)

const second = {
  ...consent,
  version: 2,
  indexRows: () => [{ index: 'consentChange', owner: id(9), value: id(8) } as const],
}
const registry = builtInRegistry([second]).under([{ contract: 'consent', version: 2, height: 7n }])

/** The event index rows of a block whose second event revokes consent 0101…. */
function rowsAt(height: number) {
  const data = encode(consentEvents.revoked, { consent: id(1), patient: id(2) })
  const events = [
    { contract: 'identity', name: 'suspended', data: new Uint8Array(0) },
    { contract: 'consent', name: 'revoked', data },
  ]
  const block = {
    height,
    header: { height: BigInt(height), timeMs: 1n },
    parentTimeMs: 0n,
    hash: id(3),
    index: height,
    transactions: [{ id: id(4) }],
    receipts: [{ events }],
    receiptBytes: [],
    historyNodes: [],
    registry,
    layer: { get: () => undefined },
  } as unknown as ExecutedBlock
  return indexRows(block)
    .filter(({ space }) => space in EVENT_INDEXES)
    .map(({ space, key, value }) => [space, toHex(key), toHex(value)])
}

t.test('a later version indexes only the blocks from its activation on', async (t) => {
  t.strictSame(rowsAt(6), [
    ['consentChange', `${'01'.repeat(32)}0000000000000006000000000001`, '04'.repeat(32)],
  ])
  t.strictSame(rowsAt(7), [
    ['consentChange', `${'09'.repeat(32)}0000000000000007000000000001`, '08'.repeat(32)],
  ])
})

t.test('no two keyspaces share a byte, and event indexes ascend', async (t) => {
  const bytes = Object.values(KEYSPACE)
  t.equal(new Set(bytes).size, bytes.length)
  const indexes = Object.values(EVENT_INDEXES)
  t.strictSame(
    indexes,
    indexes.toSorted((a, b) => a - b),
  )
})
