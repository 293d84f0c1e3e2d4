// The pack format and its key shares, without a network.
import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { toHex } from '../../primitives/bytes.ts'
import { BLOB_LIMITS, chunkCount } from '../../privacy/blob.ts'
import {
  areSharesValid,
  combineKeys,
  eraseShares,
  releaseShares,
  rootsOf,
  shareSet,
  splitKeys,
} from '../../privacy/packs/key-shares.ts'
import {
  descriptorKeyOf,
  encryptPack,
  loadPack,
  openEntry,
  verifyServedPack,
} from '../../privacy/packs/pack-format.ts'
import { isProven, slotTree } from '../../privacy/packs/slot-tree.ts'
import { encode } from '../../primitives/codec.ts'

const bytes = (label, length = 32) =>
  new Uint8Array(createHash('shake256', { outputLength: length }).update(label).digest())
let drawn = 0
const random = { bytes: (length) => bytes(`random ${++drawn}`, length) }
const PACK = bytes('pack')
const ascending = (list) => list.toSorted((a, b) => a - b)
const flipped = (data, at) => data.map((byte, i) => (i === at ? byte ^ 1 : byte))

/** Used slots, and some of them. */
const slotSets = fc
  .uniqueArray(fc.nat(511), { minLength: 1, maxLength: 40 })
  .chain((used) =>
    fc.subarray(used, { minLength: 1 }).map((some) => [ascending(used), ascending(some)]),
  )

const entryAt = (slot, content = bytes(`content ${slot}`, 40)) => ({
  slot,
  record: bytes(`record ${slot}`),
  version: 1,
  key: bytes(`key ${slot}`),
  descriptor: bytes(`descriptor ${slot}`, 10),
  body: { note: new Uint8Array(0), content: { kind: 'inline', value: content } },
})

t.test(
  'a proof holds for its slots only, and its length tells nothing about the others',
  async (t) => {
    const leavesOf = (slots) => slots.map((slot) => bytes(`leaf ${slot}`))
    for (const [used, some] of await fc.sample(slotSets, { seed: 1, numRuns: 100 })) {
      const tree = slotTree(bytes('seed'), used, leavesOf(used))
      const proof = tree.prove(some)
      const alone = slotTree(bytes('seed'), some, leavesOf(some)).prove(some)
      const moved = ascending(some.map((slot) => slot ^ 1))
      t.same(
        [
          isProven(tree.root, some, leavesOf(some), proof),
          proof.length === alone.length,
          isProven(tree.root, moved, leavesOf(some), proof) && String(moved) !== String(some),
          isProven(tree.root, some, leavesOf(some), proof.subarray(32)),
          new Set(toHex(alone).match(/.{64}/g)).size === alone.length / 32,
        ],
        [true, true, false, false, true],
      )
    }
  },
)

t.test('served entries open to what was stored, and a descriptor key opens no body', async (t) => {
  for (const [used, slots] of await fc.sample(slotSets, { seed: 2, numRuns: 20 })) {
    const { blob, root } = encryptPack(
      PACK,
      bytes('seed'),
      used.map((slot) => entryAt(slot)),
    )
    const stored = loadPack(PACK, blob)
    const open = (part, keyOf) =>
      verifyServedPack({ pack: PACK, root, slots }, part, stored.serve(slots, part)).map(
        (entry, i) => openEntry(PACK, entry, part, keyOf(entryAt(slots[i]).key)),
      )
    const expected = slots.map((slot) => entryAt(slot))
    t.same(
      open('body', (key) => key),
      expected.map(({ descriptor, body }) => ({ descriptor, body })),
    )
    t.same(
      open('descriptor', descriptorKeyOf),
      expected.map(({ descriptor }) => ({ descriptor })),
    )
    t.throws(() => open('body', descriptorKeyOf), { code: 'PACK_DAMAGED' })
  }
})

t.test(
  'no changed byte of a served pack is accepted, nor a descriptor in place of a body',
  async (t) => {
    const { blob, root } = encryptPack(
      PACK,
      bytes('seed'),
      [3, 200].map((slot) => entryAt(slot)),
    )
    const stored = loadPack(PACK, blob)
    const opened = { pack: PACK, root, slots: [3] }
    const served = stored.serve([3], 'body')
    const codeOf = (data) => {
      try {
        return verifyServedPack(opened, 'body', data) && 'accepted'
      } catch ({ code }) {
        return code
      }
    }
    const codes = new Set([...served.keys()].map((at) => codeOf(flipped(served, at))))
    t.same(
      [...codes].filter((code) => !/^(CODEC_|PACK_PROOF_MISMATCH)/.test(code)),
      [],
    )
    t.same([stored.serve([3], 'descriptor'), stored.serve([200], 'body')].map(codeOf), [
      'PACK_PROOF_MISMATCH',
      'PACK_PROOF_MISMATCH',
    ])
  },
)

t.test('a pack that ends just past a chunk is padded to a size that a blob can have', async (t) => {
  const sizeWith = (length) =>
    encryptPack(PACK, bytes('seed'), [entryAt(0, new Uint8Array(length))]).blob.length
  const overhead = sizeWith(100_000) - 100_000
  t.equal(chunkCount(BigInt(sizeWith(BLOB_LIMITS.chunkBytes + 1 - overhead))), 2)
})

async function deal(used, holders, threshold) {
  const sets = await splitKeys(
    { pack: PACK, number: 1, threshold },
    used.map((slot) => entryAt(slot)),
    holders,
    random,
  )
  const dealing = {
    number: 1,
    threshold,
    holders: sets.map((set, i) => ({ node: i + 1, root: rootsOf(set).root })),
  }
  return { sets, dealing }
}

t.test('any t holders give the keys, and fewer give none', async (t) => {
  const sizes = fc.constantFrom([1, 1], [2, 2], [3, 3], [4, 3], [5, 4], [7, 5])
  for (const [[used, slots], [holders, threshold], first] of await fc.sample(
    fc.tuple(slotSets, sizes, fc.nat(6)),
    { seed: 3, numRuns: 30 },
  )) {
    const { sets, dealing } = await deal(used, holders, threshold)
    const chosen = Array.from({ length: threshold }, (_, i) => (first + i) % holders)
    for (const part of ['body', 'descriptor']) {
      const released = chosen.map((i) => releaseShares(sets[i], rootsOf(sets[i]), part, slots))
      const keys = slots
        .map((slot) => entryAt(slot).key)
        .map((key) => toHex(part === 'body' ? key : descriptorKeyOf(key)))
      t.ok(
        released.every((shares, i) =>
          areSharesValid({ pack: PACK, slots }, dealing, chosen[i] + 1, part, shares),
        ),
      )
      t.same((await combineKeys(released)).map(toHex), keys)
      if (threshold > 1)
        t.notOk((await combineKeys(released.slice(1))).some((key) => keys.includes(toHex(key))))
    }
  }
})

t.test('a wrong share is told from a right one by itself', async (t) => {
  const { sets, dealing } = await deal([1, 2, 300], 4, 3)
  const good = releaseShares(sets[0], rootsOf(sets[0]), 'body', [2, 300])
  const isValid = (shares, node = 1, part = 'body') =>
    areSharesValid({ pack: PACK, slots: [2, 300] }, dealing, node, part, shares)
  t.ok(isValid(good))
  t.notOk(
    [...good.shares.keys()].some((at) => isValid({ ...good, shares: flipped(good.shares, at) })),
  )
  t.notOk(isValid({ ...good, x: good.x ^ 1 }))
  t.notOk(isValid(good, 2), "as another holder's")
  t.notOk(isValid(good, 1, 'descriptor'), 'as the other part')
})

t.test('an erased share is gone, and the others keep their proofs', async (t) => {
  const {
    sets: [set],
    dealing,
  } = await deal([1, 2, 300], 4, 3)
  const erased = eraseShares(eraseShares(set, new Set([1, 300])), new Set([1, 2, 300]))
  const stored = toHex(encode(shareSet, erased))
  t.notOk(
    ['body', 'descriptor'].some((part) =>
      stored.includes(toHex(set[part].shares.subarray(32, 64))),
    ),
  )
  t.equal(releaseShares(erased, rootsOf(erased), 'body', [1, 2]), undefined)
  t.ok(
    areSharesValid(
      { pack: PACK, slots: [1] },
      dealing,
      1,
      'body',
      releaseShares(erased, rootsOf(erased), 'body', [1]),
    ),
  )
})
