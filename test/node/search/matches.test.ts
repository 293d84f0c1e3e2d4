// Another member writes the heads, so no head may hold up a node's event loop.
import t from 'tap'
import { matchesIn } from '../../../node/search/matches.ts'
import { asOnePart } from '../../../node/search/open-segment.ts'
import { PATIENT_KEY } from '../../../privacy/search/segment.ts'

t.test('it pauses between parts that all claim the same accounts', async (t) => {
  const older = asOnePart({
    find: () => new Map([[0, false]]),
    item: () => ({ subject: new Uint8Array(32), key: PATIENT_KEY, version: 0 }),
  })
  let read = 0
  let most = 0
  const [part] = asOnePart({ has: () => void (most = Math.max(most, ++read)) }).parts
  const newer = { parts: Array(100).fill(part), mayHave: async () => [] }
  const segments = [older, newer].map((segment, revision) => ({ segment, revision, tokens: [{}] }))
  const matches = matchesIn(segments, [{ field: 'identifier', clause: 0 }], async () => (read = 0))
  t.equal((await Array.fromAsync(matches)).length, 1)
  t.equal(most, 1)
})

t.test('it pauses while it tests accounts that come in the wrong order', async (t) => {
  const positions = Array.from({ length: 200 }, (_, position) => position)
  const segment = asOnePart({
    find: () => new Map(positions.map((position) => [position, false])),
    item: (position) => ({ subject: new Uint8Array(32).fill(255 - position), key: PATIENT_KEY }),
  })
  let tested = 0
  let most = 0
  const hasCandidate = (first, last) => ((most = Math.max(most, ++tested)), first !== last)
  const matches = matchesIn(
    [{ segment, revision: 0, tokens: [{}] }],
    [{ field: 'identifier', clause: 0 }],
    async () => (tested = 0),
    undefined,
    () => hasCandidate,
  )
  t.same(await Array.fromAsync(matches), [])
  t.ok(most <= 16, `${most} tests between two pauses`)
})
