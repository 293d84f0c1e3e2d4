// Goal: one member that offers much and answers nothing does not keep a node from joining. Method: the offers of four members, answered by functions; nothing waits.
import t from 'tap'
import { JoinWatch } from '../../../node/sync/join-watch.ts'
import { chooseSnapshot } from '../../../node/sync/snapshot-offers.ts'
import { SNAPSHOT_METHODS, heightQuery, offersSchema } from '../../../node/sync/snapshot-server.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { until } from '../../helpers/cluster.ts'

type Offers = Readonly<Record<number, readonly number[]>>

/** The questions for manifests in their order, `node/height`, when every one of them fails. */
async function askedFor(offers: Offers): Promise<string[]> {
  const asked: string[] = []
  const request = async (node: number, method: string, body: Uint8Array): Promise<Uint8Array> => {
    if (method === SNAPSHOT_METHODS.offers) return encode(offersSchema, { offers: offers[node]!.map((height) => ({ height: BigInt(height), id: new Uint8Array(32).fill(height % 256), bytes: 1n })) })
    asked.push(`${node}/${decode(heightQuery, body).height}`)
    throw new SteleError({ code: 'P2P_TIMED_OUT', message: 'no answer', retryable: true })
  }
  const chosen = await chooseSnapshot(0, {
    sync: { request }, peers: () => Object.keys(offers).map((node) => ({ node: Number(node), member: Number(node) })), chain: new Uint8Array(32), trusted: {} as Parameters<typeof chooseSnapshot>[1]['trusted'],
    logger: silentLogger, signal: new AbortController().signal, hasRoom: () => Promise.resolve(true), blame: () => undefined,
  })
  t.equal(chosen, undefined)
  return asked
}

t.test('who failed once is not asked again in the same round', async (t) => {
  t.same(await askedFor({ 2: Array.from({ length: 64 }, (_, i) => 1000 + i), 3: [50] }), ['2/1063', '3/50'])
})

t.test('what more members offer than may lie comes first, and the newest of it before the rest', async (t) => {
  t.same(await askedFor({ 2: [1000], 3: [40, 50], 4: [50], 5: [40] }), ['3/50', '4/50', '5/40', '2/1000'])
  t.same(await askedFor({ 2: [1000], 3: [1000], 4: [50], 5: [50], 6: [50], 7: [] }), ['4/50', '5/50', '6/50', '2/1000', '3/1000'], 'two that lie together wait as well')
  t.same(await askedFor({ 2: [50, 60], 3: [50, 60], 4: [50] }), ['2/60', '3/60', '4/50'], 'an old one that more members still have does not')
})

t.test('a node that keeps everything takes a snapshot while it is new or where it is told to, and any that has joined only when nobody serves the next blocks, or when it has caught up and fallen behind again', async (t) => {
  const [looked, asked]: [string[], string[]] = [[], []]
  const watch = (name: string, height: number, behindBlocks?: number, ageMs = () => Infinity): JoinWatch => new JoinWatch({ behindBlocks, keepsAll: true }, {
    sync: {
      request: (_node: number, method: string) => {
        if (method === SNAPSHOT_METHODS.offers) return Promise.resolve(encode(offersSchema, { offers: [{ height: 10_000n, id: new Uint8Array(32), bytes: 1n }] }))
        asked.push(name)
        return Promise.reject(new SteleError({ code: 'P2P_TIMED_OUT', message: 'no answer', retryable: true }))
      },
    },
    peers: () => [{ node: 2, member: 2 }], height: () => height, ageMs, leads: () => looked.push(name) === 0, onFailure: (error: unknown) => t.fail(String(error)), logger: silentLogger,
  } as unknown as ConstructorParameters<typeof JoinWatch>[1])
  let ageMs = 5_000
  const [old, told, young, joined] = [watch('old', 1_000), watch('told', 1_000, 500), watch('new', 999), watch('joined', 999)]
  const current = watch('current', 999, 500, () => ageMs)
  t.teardown(() => { for (const each of [old, told, young, joined, current]) each.stop() })
  for (const each of [old, joined, told, young, current]) {
    each.start(each === joined || each === current)
    each.connected()
  }
  const looks = (): number => looked.filter((name) => name === 'current').length
  await until(() => asked.length > 1 && looks() > 0)
  ageMs = Infinity
  current.connected()
  await until(() => looks() > 1)
  t.same(asked, ['told', 'new'], 'a fresh snapshot is not caught up with')
  ageMs = 0
  current.committed()
  ageMs = Infinity
  current.connected()
  await until(() => asked.length > 2)
  old.offered()
  await until(() => asked.length > 3)
  t.same(asked, ['told', 'new', 'current', 'old'])
})
