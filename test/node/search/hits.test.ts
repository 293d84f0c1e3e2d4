// A node's matches in segments, and the pages that it makes of them.
import t from 'tap'
import { sourcesAt } from '../../../contracts/access/sources.ts'
import { openSearchOf } from '../../../contracts/search/hits.ts'
import { handleKeys } from '../../../contracts/search/tables.ts'
import { FULL_SPEED, gently } from '../../../host/gently.ts'
import { SearchCursors } from '../../../node/search/cursors.ts'
import { pageOf } from '../../../node/search/hit-pages.ts'
import { matchesIn } from '../../../node/search/matches.ts'
import { asOnePart } from '../../../node/search/open-segment.ts'
import { concatBytes, toHex } from '../../../primitives/bytes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { openHandle } from '../../../privacy/search/handle.ts'
import {
  buildSegment,
  PATIENT_KEY,
  Segment,
  termInput,
  tokenOf,
} from '../../../privacy/search/segment.ts'
import { SearchWorld, seededBytes } from '../../helpers/worlds/search-world.ts'

const random = seededBytes('segments')
const outputOf = (_, input) => concatBytes(sha256(input), sha256(sha256(input)))

t.test('only the newest segment with a patient speaks for the identifiers', async (t) => {
  const patient = (n, value, flagged) => {
    const terms = [{ field: 'identifier', value }]
    return { subject: new Uint8Array(32).fill(n), key: PATIENT_KEY, version: 0, terms, flagged }
  }
  const load = async (revision, items) => {
    const id = random.bytes(16)
    const segment = asOnePart(new Segment(await buildSegment(id, items, { outputOf, random })))
    return { segment, revision, tokens: [tokenOf(outputOf('', termInput(id, 'a|1')))] }
  }
  const segments = [
    await load(2, [patient(1, 'a|2'), patient(2, 'a|1', true)]),
    await load(
      1,
      [1, 2, 3].map((n) => patient(n, 'a|1')),
    ),
  ]
  const found = await Array.fromAsync(
    matchesIn(segments, [{ field: 'identifier', clause: 0 }], gently(undefined, FULL_SPEED)),
  )
  t.same(
    found.map(({ subject, flagged }) => [subject[0], flagged]),
    [
      [2, true],
      [3, false],
    ],
  )
})

t.test('pages hold permitted, current hits, and one decision opens each handle', async (t) => {
  const world = new SearchWorld()
  const names = Array.from({ length: 50 }, (_, i) => `lab ${i}`)
  for (const name of names) world.store([name])
  world.store(['stale', { name: 'psy', confidentiality: 'R' }])
  world.grant()
  const event = world.search()
  const { reader, timeMs, patient } = world
  const sources = sourcesAt(reader, timeMs)
  const permit = { ...event, open: openSearchOf(sources, event.requester, event.search) }
  const item = (name, version = 1) => ({ key: world.recordId(name).subarray(0, 16), version })
  const permitted = names.map((name) => item(name))
  const page = (items, after, limit) => {
    const matchesOf = () => [{ subject: patient.account, items, flagged: false }]
    return pageOf(sources, permit, { after, limit }, matchesOf, gently(undefined, FULL_SPEED))
  }
  const keysOf = ({ handle }) => openHandle(reader.get(handleKeys, 1), event.search, handle).keys
  const all = [...permitted, item('psy'), item('stale', 0)]
  t.same(
    (await page(all, undefined, 50)).handles.map((each) => keysOf(each).length),
    [48, 2],
  )

  for (const limit of [1, 7, 25, 50, 51]) {
    const pages = []
    do pages.push(await page(all, pages.at(-1)?.next, limit))
    while (pages.at(-1).next !== null)
    const keys = pages.flatMap(({ handles }) => handles.flatMap(keysOf)).map(toHex)
    t.same(keys.sort(), permitted.map(({ key }) => toHex(key)).sort())
    t.equal(pages.length, Math.ceil(50 / limit))
    t.same(pages[0], await page(permitted, undefined, limit), 'closed matches leave no trace')
  }
})

t.test('a consent that ends during a pause takes its hits off the page', async (t) => {
  const world = new SearchWorld()
  const entries = Array.from({ length: 300 }, (_, i) => ({
    name: `lab ${i}`,
    confidentiality: i % 2 ? 'R' : 'N',
  }))
  world.store(entries)
  world.grant()
  const wider = world.grant({ confidentialityMax: 'R' })
  const event = world.search()
  const sources = sourcesAt({ get: (...args) => world.reader.get(...args) }, world.timeMs)
  const permit = { ...event, open: openSearchOf(sources, event.requester, event.search) }
  const items = entries.map(({ name }) => ({
    key: world.recordId(name).subarray(0, 16),
    version: 1,
  }))
  const matchesOf = () => [{ subject: world.patient.account, items, flagged: false }]
  let pauses = 0
  const pause = async () => void (++pauses === 2 && t.equal(world.revoke(wider), 'OK'))
  const page = () => pageOf(sources, permit, { limit: 140 }, matchesOf, pause)
  const during = await page()
  t.ok(during.next)
  t.same(during, await page())
})

t.test('a cursor serves only its requester and its query', async (t) => {
  const world = new SearchWorld()
  const sources = () => sourcesAt(world.reader, world.timeMs)
  const permitOf = (...how) => {
    const event = world.search(...how)
    return { ...event, open: openSearchOf(sources(), event.requester, event.search) }
  }
  const queryOf = ({ targets: [{ segments }] }, code) => {
    const tokenIn = (id) => ({ key: sha256(termInput(id, code)), dates: null })
    return { terms: [{ field: 'code', clause: 0 }], tokens: [[segments.map(tokenIn)]] }
  }
  const node = new SearchCursors()
  const otherNode = new SearchCursors()
  const resume = (at, permit, code, cursor) =>
    at.resume(sources(), permit, queryOf(permit, code), cursor)
  const first = permitOf()
  const [query] = resume(node, first, 'a', null).queries
  const last = { member: 1, subject: world.patient.account, keys: [world.fresh(16)] }
  const cursor = node.seal(world.reader, first, query, last)
  const refused = { code: 'RPC_CURSOR_INVALID' }

  t.same(resume(otherNode, permitOf(), 'a', cursor).after, last, 'at any node, under a new permit')
  t.throws(() => resume(node, permitOf(), 'b', cursor), refused, 'another code')
  t.throws(() => resume(node, permitOf(world.staff('colleague')), 'a', cursor), refused)
  t.throws(() => resume(node, permitOf(undefined, { purpose: 'ETREAT' }), 'a', cursor), refused)
  t.throws(() => resume(node, first, 'a', world.handle(first, ['x'])), refused, 'a handle')

  world.publish({ retires: [...world.index.segments] })
  t.same(resume(node, permitOf(), 'b', cursor).queries, [query], 'a new index: still the old query')
  t.throws(() => resume(otherNode, permitOf(), 'a', cursor), refused, 'a node that never saw it')
  world.wait(3_600_000n)
  t.throws(() => resume(node, permitOf(), 'a', cursor), refused, 'once its segments are gone')
})

t.test('a page names an index with a gap, and one that fails half way', async (t) => {
  const world = new SearchWorld()
  world.store(['lab'])
  world.grant()
  const event = world.search()
  const items = [{ key: world.recordId('lab').subarray(0, 16), version: 1 }]
  const match = { subject: world.patient.account, items, flagged: false }
  async function page(...matches) {
    const sources = sourcesAt(world.reader, world.timeMs)
    const permit = { ...event, open: openSearchOf(sources, event.requester, event.search) }
    const { handles, skipped } = await pageOf(
      sources,
      permit,
      { limit: 9 },
      () => matches,
      gently(undefined, FULL_SPEED),
    )
    return [handles.length, skipped]
  }
  t.same(await page(match), [1, []])
  t.same(await page(match, undefined), [0, [1]])
  world.send(world.hospital, 'search', 'report', { gap: 'backlog' })
  t.same(await page(match), [1, [1]])
})
