// Concurrent writes share their calls to the custodian, and each keeps its own outcome.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import t, { type Test } from 'tap'
import { labelsOf } from '../../custodian-api/labels/items.ts'
import { CustodianLink } from '../../custodian-api/link.ts'
import { openPackOf } from '../../custodian-api/messages/pack-keys.ts'
import { RequestRounds } from '../../custodian-api/request-rounds.ts'
import { doorAnswer, doorRequest } from '../../custodian-api/wire.ts'
import { AccountLabels } from '../../custodian/labels/account-labels.ts'
import { Lookup } from '../../custodian/lookup/lookup.ts'
import { FreshEntries } from '../../custodian/search/fresh-entries.ts'
import { readItems } from '../../custodian/search/read-items.ts'
import { answersInTime } from '../../custodian/server/round-answers.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { openDoor } from '../helpers/custodian-door.ts'

const id = (n: number) => new Uint8Array(32).fill(n)
const range = (length: number) => Array.from({ length }, (_, n) => n)
const json = (value: object) => utf8Bytes(JSON.stringify(value))
const resource = (n: number, cited: number[] = []) => ({
  source: 'ward',
  name: `Condition/${n}`,
  citedAs: [`Condition/${n}`],
  cites: cited.map((each) => `Condition/${each}`),
  storedAt: null,
  keys: [id(n).slice(16)],
})
const keysOf = (n: number) => ({
  subject: id(n),
  pack: id(100 + n),
  entries: [{ slot: 7, key: id(n), note: new Uint8Array(0) }],
})
const ENTRY = {
  descriptor: json({ resourceType: 'Condition', codes: [{ system: 'urn:x', code: 'cough' }] }),
  content: json({ resourceType: 'Condition' }),
}
const LABELS = labelsOf([resource(1)])

/** Lists the calls on the socket. Those named in `unknown` fail as at an older custodian. */
function watchCalls(t: Test, unknown: string[] = []): string[] {
  const calls: string[] = []
  const { post } = CustodianLink.prototype
  t.capture(CustodianLink.prototype, 'post', async function (body, timeoutMs) {
    const { kind } = decode(doorRequest, body)
    calls.push(kind)
    if (!unknown.includes(kind)) return post.call(this, body, timeoutMs)
    const value = { code: 'CODEC_VALUE_INVALID', message: 'unknown' }
    return encode(doorAnswer, { kind: 'refused', value })
  })
  return calls
}

for (const count of [1, 16, 64]) {
  t.test(`a round of ${count} writes takes three calls`, async (t) => {
    const { client, keys } = await openDoor(t)
    const calls = watchCalls(t)
    const syncs = t.capture(Lookup.prototype, 'flush', Lookup.prototype.flush)
    const write = async (n: number): Promise<void> => {
      const subject = id(n)
      await Promise.all([
        client.tagKey(subject),
        client.tombstones({ kind: 'accounts', value: [subject] }),
      ])
      await client.keepWrite(keysOf(n), [ENTRY], LABELS)
      await client.finishLabels({ subject, packed: LABELS, others: [], indexSoon: true })
    }
    await Promise.all(range(count).map(write))
    const alone = ['round', 'keepWrite', 'finishLabels']
    t.same(calls, count === 1 ? alone : alone.map(() => 'round'))
    t.equal(syncs.calls.length, 1, 'the lookup of packs is synced once')
    for (const n of range(count)) {
      deepEqual((await keys.packs.get(keysOf(n).pack)).entries, keysOf(n).entries)
      deepEqual(await keys.patients.labels.all(id(n)), LABELS)
    }
  })
}

t.test('a refused write does not fail its round', async (t) => {
  const { client, keys } = await openDoor(t)
  await keys.markErased(id(0))
  await client.keepPack({ ...keysOf(1), entries: keysOf(9).entries })
  t.match(
    await Promise.allSettled(range(3).map((n) => client.keepWrite(keysOf(n), [ENTRY], LABELS))),
    [
      { reason: { details: { code: /^CHART_ERASED$/ } } },
      { reason: { details: { code: 'KEY_STORE_CONFLICT' } } },
      { status: 'fulfilled' },
    ],
  )
  t.notOk(await keys.packs.has(keysOf(0).pack))
  t.same(await keys.patients.labels.all(id(0)), labelsOf([]))
})

t.test('a round refuses a round and a malformed request, and answers the rest', async (t) => {
  const { door } = await openDoor(t)
  const round = (...value: Uint8Array[]) => encode(doorRequest, { kind: 'round', value })
  const sound = encode(doorRequest, { kind: 'relation', value: { subject: id(1) } })
  const { value } = decode(doorAnswer, await door.respond(round(round(), id(255), sound)))
  const kinds = value.map((each) => decode(doorAnswer, each).kind)
  t.same(kinds, ['refused', 'refused', 'relation'])
})

t.test('a request that hangs leaves its round, and is sent again alone', async (t) => {
  const rounds = new RequestRounds({
    many: () => answersInTime([Promise.resolve(Uint8Array.of(1)), new Promise(() => {})], 1),
    one: async () => Uint8Array.of(2),
  })
  const answers = await Promise.all([0, 1].map(() => rounds.post('ask', Uint8Array.of(0), 1000)))
  t.same(answers.map(String), ['1', '2'])
})

t.test('an older custodian gets the requests that it knows', async (t) => {
  const { client, keys } = await openDoor(t)
  const calls = watchCalls(t, ['round', 'keepWrite', 'keepOpenPack'])
  const write = (n: number) => client.keepWrite(keysOf(n), [ENTRY], LABELS)
  t.match(await Promise.all([0, 1].map(write)), [{ isSettled: false }, { isSettled: false }])
  await client.keepPack(keysOf(2), [ENTRY])
  calls.length = 0
  await Promise.all([3, 4].map(write))
  t.same(calls.sort(), ['addLabels', 'addLabels', 'keepPack', 'keepPack'])
  for (const n of range(5)) t.ok(await keys.packs.has(keysOf(n).pack))
})

t.test('the indexer asks no node for an entry that came with its keys', async (t) => {
  const fresh = new FreshEntries()
  const entry = { pack: keysOf(1), slot: 7, key: id(1).slice(16), version: 1 }
  fresh.add(openPackOf(keysOf(1), [ENTRY]))
  const [{ terms }] = await readItems({ fresh }, id(1), [entry], 10)
  t.ok(terms.some(({ field, value }) => field === 'code' && value.includes('cough')))
  t.equal(fresh.take(entry), undefined, 'the entry has left the memory')
  t.equal(openPackOf(keysOf(1), [{ ...ENTRY, internal: true }]).entries[0].plain, null)
})

t.test('a write is settled exactly if finishing it would leave nothing to do', async () => {
  const number = fc.nat(4)
  const item = fc.oneof(
    fc.tuple(number, fc.array(number, { maxLength: 2 })).map((each) => resource(...each)),
    number.map((n) => ({ name: `Condition/${n}`, confidentiality: 'R', sensitivities: [] })),
  )
  const writes = fc.array(fc.tuple(fc.array(item, { maxLength: 2 }), fc.boolean()))
  const holds = fc.property(writes, (all) => {
    const state = new AccountLabels()
    for (const [items, isInterrupted] of all) {
      for (const each of items) state.add(each, 'unsaved')
      if (isInterrupted) continue
      const isSettled = state.isSettledBy(labelsOf(items))
      state.apply({ kind: 'packed', ids: state.savedBy(labelsOf(items)) })
      equal(isSettled, state.unsaved.size === 0 && state.graph.needs(null).length === 0)
    }
  })
  await fc.assert(holds, { seed: 124, numRuns: 200 })
})
