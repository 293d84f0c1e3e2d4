// Properties of the manifest of version 2: what was written is read back, and damaged, truncated,
// reordered or oversized input is refused by name.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { encodeHeader } from '../../../primitives/block.ts'
import { concatBytes, toHex } from '../../../primitives/bytes.ts'
import { array, bytes, encode, fixedBytes, oneOf, struct, u32 } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { MerkleAccumulator } from '../../../primitives/merkle.ts'
import { encodeManifest, encodePage, readManifest } from '../../../state/snapshot/format.ts'
import { readPage, SNAPSHOT_LIMITS } from '../../../state/snapshot/format.ts'
import { pageFile, SnapshotParts } from '../../../state/snapshot/parts.ts'
import { chooser } from '../../helpers/choose.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { CHAIN, headerOf } from '../../node/snapshot/large-state.ts'

const SEEDS = Array.from({ length: 25 }, (_, i) => i + 1)
const history = new MerkleAccumulator()
history.append(CHAIN)
const HEAD = {
  v: 2,
  chain: CHAIN,
  height: 1n,
  index: 1n,
  header: encodeHeader(headerOf(1, history.root(), CHAIN)),
  previous: { term: 1, noop: false },
  change: false,
  peaks: [...history.peaks],
}

/** Entries that cover a randomly halved state, followed by lists, a window and the block. */
function randomEntries(choose) {
  const entry = (kind, prefix = '') => ({
    kind,
    bits: prefix.length,
    path: Uint8Array.from(prefix.match(/.{1,8}/g) ?? [], (bits) =>
      parseInt(bits.padEnd(8, '0'), 2),
    ),
    rows: choose(100),
    bytes: 1 + choose(100_000),
    hash: sha256(Uint8Array.of(choose(256), choose(256))),
  })
  const cover = (prefix) =>
    prefix.length < 2 || (prefix.length < 10 && choose(2) === 0)
      ? [...cover(`${prefix}0`), ...cover(`${prefix}1`)]
      : [entry('state', prefix)]
  const some = (kind) => Array.from({ length: choose(4) }, () => entry(kind))
  return [...cover(''), ...some('index'), ...some('window'), entry('block')]
}

function paged(entries, partsPerPage) {
  const pages = []
  for (let at = 0; at < entries.length; at += partsPerPage)
    pages.push(encodePage(entries.slice(at, at + partsPerPage)))
  const total = BigInt(entries.reduce((sum, entry) => sum + entry.bytes, 0))
  const sizes = { parts: entries.length, bytes: total, partsPerPage }
  return { pages, manifest: { ...HEAD, ...sizes, pages: pages.map((page) => sha256(page)) } }
}

/** Stores the pages and reads all entries back, as a node does. */
async function readAll(directory, { manifest, pages }) {
  for (const [page, content] of pages.entries()) {
    const path = join(directory, pageFile(page))
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
  }
  const parts = new SnapshotParts(directory, readManifest(CHAIN, encodeManifest(manifest)))
  return (await Array.fromAsync(parts.entries())).map(({ entry }) => entry)
}

function forSeeds(name, check) {
  t.test(name, async (t) => {
    const directory = testDirectory(t)
    for (const seed of SEEDS) {
      const choose = chooser(seed)
      const entries = randomEntries(choose)
      const written = paged(entries, 1 + choose(Math.ceil(entries.length / 2)))
      const read = (input) => readAll(join(directory, String(seed)), input)
      await check(t, { choose, entries, written, read, label: `seed ${seed}` })
    }
  })
}

function flipBit(data, choose) {
  const at = choose(data.length)
  return data.with(at, data[at] ^ (1 << choose(8)))
}

const swapped = (list, a, b) => list.with(a, list[b]).with(b, list[a])
const INVALID = { code: 'SNAPSHOT_INVALID' }
const breaks = (rule) => ({ ...INVALID, details: { rule } })

forSeeds('entries come back as they were written', async (t, { entries, written, read, label }) => {
  t.equal(toHex(encodePage(await read(written))), toHex(encodePage(entries)), label)
})

forSeeds('a damaged manifest is refused, or has another id', (t, { choose, written, label }) => {
  const data = encodeManifest(written.manifest)
  const id = toHex(readManifest(CHAIN, data).id)
  t.throws(() => readManifest(CHAIN, data.subarray(0, choose(data.length))), INVALID, label)
  t.throws(() => readManifest(CHAIN, concatBytes(data, Uint8Array.of(0))), INVALID, label)
  const outcomes = Array.from({ length: 40 }, () => {
    try {
      return toHex(readManifest(CHAIN, flipBit(data, choose)).id) === id ? 'accepted' : 'other id'
    } catch (error) {
      return error.code
    }
  })
  const known = /^(other id|SNAPSHOT_(INVALID|WRONG_CHAIN|VERSION_UNSUPPORTED))$/
  const unknown = outcomes.filter((outcome) => !known.test(outcome))
  t.same(unknown, [], label)
})

forSeeds('a page that the manifest does not name is refused', async (t, given) => {
  const { choose, written, read, label } = given
  const { pages } = written
  const page = choose(pages.length - 1)
  for (const wrong of [
    pages.with(page, flipBit(pages[page], choose)),
    pages.with(page, pages[page].subarray(0, choose(pages[page].length))),
    pages.with(page, concatBytes(pages[page], Uint8Array.of(0))),
    swapped(pages, page, page + 1),
  ]) {
    const expected = { code: 'SNAPSHOT_CHUNK_CORRUPT', details: { page } }
    await t.rejects(read({ ...written, pages: wrong }), expected, label)
  }
})

forSeeds(
  'entries that are no whole snapshot are refused, whatever names them',
  async (t, given) => {
    const { choose, entries, written, read, label } = given
    const n = choose(entries.filter(({ kind }) => kind === 'state').length)
    for (const wrong of [
      entries.toSpliced(n, 1),
      entries.toSpliced(n, 0, entries[n]),
      swapped(entries, n, n + 1),
      entries.slice(0, -1),
      [...entries, entries.at(-1)],
      entries.with(n, { ...entries[n], bytes: SNAPSHOT_LIMITS.chunkBytesMax + 1 }),
    ]) {
      await t.rejects(read(paged(wrong, written.manifest.partsPerPage)), INVALID, label)
    }
    const { manifest, pages } = written
    const reordered = { ...manifest, pages: swapped(manifest.pages, 0, 1) }
    await t.rejects(read({ manifest: reordered, pages: swapped(pages, 0, 1) }), INVALID, label)
    await t.rejects(
      read({ pages, manifest: { ...manifest, bytes: manifest.bytes - 1n } }),
      breaks('the parts are as large as the manifest says'),
      label,
    )
  },
)

t.test('sizes beyond the limits are refused by their rule', async (t) => {
  const entries = randomEntries(chooser(1))
  const { manifest } = paged(entries, 2)
  for (const [change, expected] of [
    [{ partsPerPage: 0 }, breaks('a page is not larger than a page may be')],
    [{ partsPerPage: 4097 }, breaks('a page is not larger than a page may be')],
    [{ parts: 2 ** 32 - 1 }, breaks('the pages list every part')],
    [{ parts: 0, pages: [] }, breaks('a snapshot holds a state and its block')],
    [{ bytes: 2n ** 63n }, breaks('a part is not larger than a part may be')],
    [{ v: 3 }, { code: 'SNAPSHOT_VERSION_UNSUPPORTED' }],
  ]) {
    t.throws(() => readManifest(CHAIN, encodeManifest({ ...manifest, ...change })), expected)
  }
  const huge = new Uint8Array(SNAPSHOT_LIMITS.manifestBytesMax + 1)
  t.throws(() => readManifest(CHAIN, huge), breaks('the manifest is canonical bytes'))

  const entry = struct({
    kind: oneOf('state', 'index', 'window', 'block'),
    bits: u32,
    path: bytes({ max: 32 }),
    rows: u32,
    bytes: u32,
    hash: fixedBytes(32),
  })
  const pageOf = (length) =>
    encode(
      array(entry, { max: 5000 }),
      Array.from({ length }, () => entries[0]),
    )
  for (const [page, rule] of [
    [pageOf(3), 'a page lists as many parts as the manifest says'],
    [pageOf(4097), 'a page is canonical bytes'],
    [new Uint8Array(SNAPSHOT_LIMITS.pageBytesMax + 1), 'a page is canonical bytes'],
  ]) {
    t.throws(() => readPage({ ...manifest, pages: [sha256(page)] }, 0, page), breaks(rule))
  }
})

t.test('the largest manifest and the largest page fit their messages', async (t) => {
  const { pagesMax, partsPerPage, manifestBytesMax, pageBytesMax } = SNAPSHOT_LIMITS
  const pages = Array.from({ length: pagesMax }, () => CHAIN)
  const parts = pagesMax * partsPerPage
  const data = encodeManifest({ ...HEAD, parts, bytes: 2n ** 48n, partsPerPage, pages })
  t.ok(data.length < manifestBytesMax / 2)
  t.equal(readManifest(CHAIN, data).manifest.parts, 2 ** 30)
  const most = 2 ** 32 - 1
  const widest = { kind: 'window', bits: most, path: CHAIN, rows: most, bytes: most, hash: CHAIN }
  t.ok(encodePage(Array.from({ length: partsPerPage }, () => widest)).length < pageBytesMax)
})
