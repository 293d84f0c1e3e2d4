// What a leaving member's custodian concludes from the nodes' lists of its queue.
import t from 'tap'
import { hasQueuedMessages } from '../../custodian/succession/queued-messages.ts'
import { QueueCipher } from '../../gateway/feed/copies/cipher.ts'
import { toRanges } from '../../primitives/custody/queue-copies.ts'

const cipher = new QueueCipher(new Uint8Array(32))
const blank = { record: null, numbers: [] }
const silent = { ...blank, status: 'silent' }
const holder = ({ version = 2n, waiting = [], numbers = [] }) => ({
  record: cipher.record({ epoch: 1n, version, ownNode: 1, below: 5n, waiting: toRanges(waiting) }),
  numbers,
})
const empty = holder({})
const newer = holder({ version: 3n, numbers: ['7'] })
const waits = (...holders) => hasQueuedMessages({ callSigned: async () => ({ holders }) })

t.test('a departure waits for every message that may be unapplied', async (t) => {
  t.ok(await waits(holder({ numbers: ['5'] }), empty, empty), 'newer than the last record')
  t.ok(await waits(holder({ waiting: [3n] }), empty, empty), 'its copies are lost')
  t.ok(await waits(blank, empty, empty, blank), 'the own node is new')
  t.ok(await waits(blank, newer, silent, blank), 'and a holder is away')
  t.ok(await waits(empty, newer, newer), 'the own node is behind')
})

t.test('an empty queue does not delay it, whatever one other member says', async (t) => {
  t.notOk(await waits(holder({ numbers: ['4'] }), empty, silent, newer))
  t.notOk(await waits(blank, blank, blank, newer))
})
