// An index of 20 million records at full size. At the usual size, its parts are tiny instead.
import assert from 'node:assert/strict'
import t from 'tap'
import { PART_SIZES } from '../../../custodian/search/merge-plan.ts'
import { compareBytes, toHex } from '../../../primitives/bytes.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { IndexRig, subjectOf, yearOf } from './index-rig.ts'

const SMALL = { sizes: { part: 400, segment: 20_000 }, codes: 10 }
const SIZE = bySize({
  usual: { ...SMALL, patients: 400, records: 5, batch: 8, stepsPerCheck: 20 },
  full: {
    sizes: PART_SIZES,
    codes: 500,
    patients: 200_000,
    records: 100,
    batch: 800,
    stepsPerCheck: 100,
  },
})
t.setTimeout(bySize({ usual: 120_000, full: 3_600_000 }))

const range = (from, count) => Array.from({ length: count }, (_, i) => from + i)
const RARE = [['code', '|rare']]

/** Lets the erasures finish, and compares searches with the charts. */
async function check(rig, patients) {
  while (rig.set.kept.some(({ stale }) => stale)) await rig.writer.merge()
  assert.deepEqual(
    await rig.find(RARE),
    rig.expected((p, r) => rig.codeOf(p, r) === 'rare'),
  )
  const codes = patients.slice(-2).map((p) => rig.codeOf(p, 2))
  const year = yearOf(patients.at(-1), 2)
  assert.deepEqual(
    await rig.find(
      [
        ['code', ...codes.map((code) => `|${code}`)],
        ['type', 'T2'],
      ],
      { year },
    ),
    rig.expected(
      (p, r) => r % 3 === 2 && yearOf(p, r) === year && codes.includes(rig.codeOf(p, r)),
    ),
  )
  for (const n of [1, 2]) {
    assert.deepEqual(
      await rig.find([['identifier', ...patients.map((p) => `${p}/${n}`)]]),
      patients
        .filter((p) => rig.charts[p]?.identity === n)
        .map((p) => `${p}:0`)
        .sort(),
    )
  }
}

/** Also that the vault and the folder keep nothing but the published index. */
async function checkAll(rig) {
  let count = 0
  let last = new Uint8Array(32)
  for await (const { p, records } of rig.matches([['date', 'any']])) {
    const { records: length, gone } = rig.charts[p]
    assert.deepEqual(
      records.sort((a, b) => a - b),
      range(1, length).filter((r) => !gone.includes(r)),
    )
    assert.ok(compareBytes(last, (last = subjectOf(p))) < 0)
    count++
  }
  assert.equal(count, rig.charts.filter(Boolean).length)
  const names = (list) => new Set(list.map(({ id }) => toHex(id)))
  const files = rig.set.kept.flatMap((each) => each.files)
  assert.deepEqual(rig.rows, names([...rig.set.kept, ...files]))
  assert.deepEqual(names(rig.set.terms.all()), names(files))
}

t.test('it answers correctly during merges and erasures, at a cost that stays level', async (t) => {
  const rig = new IndexRig(t, SIZE)
  await rig.restart()
  const touched = []
  let steps = 0

  async function growTo(patients) {
    while (rig.charts.length < patients) {
      while (rig.charts.length < patients && rig.set.kept.length < 56)
        await rig.add(range(rig.charts.length, SIZE.batch), SIZE.records)
      while (rig.writer.isMergeDue) {
        await rig.writer.merge()
        if (++steps % SIZE.stepsPerCheck !== 0) continue
        const free = range(5, rig.charts.length - 5).filter((p) => !touched.includes(p))
        const [a, b, c] = range(0, 3).map((i) => free[(steps * 7919 + i * 11) % free.length])
        touched.push(a, b, c)
        await rig.add([a], 2)
        await rig.erase(b)
        await rig.erase(c, 2)
        await check(rig, touched)
      }
    }
  }
  async function measure(p) {
    const search = await rig.workOf(() => rig.find(RARE))
    const page = await rig.workOf(async () => {
      const { value } = await rig.matches([['date', 'any']], { from: subjectOf(p) }).next()
      assert.equal(value.p, p)
    })
    const hasCandidate = (first, last) =>
      compareBytes(first, subjectOf(p)) <= 0 && compareBytes(subjectOf(p), last) <= 0
    const common = await rig.workOf(async () =>
      assert.deepEqual(
        await rig.find([['date', 'any']], { candidates: () => hasCandidate }),
        rig.expected((each) => each === p),
      ),
    )
    const erasure = await rig.workOf(() => rig.erase(p).then(() => rig.settle()))
    const { kept } = rig.set
    const figures = {
      records: kept.reduce((sum, { records }) => sum + records, 0),
      segments: kept.length,
      parts: rig.set.terms.all().length,
      searchChunks: search.chunks,
      pageChunks: page.chunks,
      commonChunks: common.chunks,
      erasureBlobs: erasure.uploads,
      erasureBytes: erasure.uploadedBytes,
      peakMiB: process.resourceUsage().maxRSS >> 10,
    }
    t.comment(JSON.stringify(figures))
    // A head takes up to three chunks, as does a hit. A segment without parts is read whole.
    const chunksPerPart = bySize({ usual: 1, full: 3 })
    const opening = kept.reduce(
      (sum, { head, weight }) => sum + (head ? chunksPerPart : Math.ceil(weight / 36_000)),
      0,
    )
    t.ok(kept.length <= 10, 'evaluations for each term')
    t.ok(search.chunks <= opening + 3 * chunksPerPart, 'a search reads only parts with hits')
    t.ok(page.chunks <= opening + 3 * chunksPerPart * kept.length, 'a page starts at its cursor')
    t.ok(
      common.chunks <= opening + chunksPerPart * kept.length,
      'a term of every record reads only the parts of patients who consent',
    )
    t.ok(erasure.uploads <= 2, 'an erasure writes a part and a head')
    return figures
  }

  await growTo(SIZE.patients / 10)
  const small = await measure(3)
  await growTo(SIZE.patients)
  const large = await measure(4)
  t.ok(large.parts > 7 * small.parts && rig.calls.amend > 0)
  t.comment(JSON.stringify(rig.calls))
  await rig.restart()
  await check(rig, touched)
  await checkAll(rig)
})

/** Five equal segments, whose merge is due. Patient 0 needs two parts. */
async function beforeMerge(t) {
  const rig = new IndexRig(t, SMALL)
  await rig.restart()
  for (const p of range(1, 5)) await rig.add([0, p], 13)
  return rig
}

t.test('a kill or an error before or after any transaction loses nothing', async (t) => {
  for (let at = 1, isHit = true; isHit; at++) {
    const rig = await beforeMerge(t)
    let count = 0
    rig.onSend = async () => assert.notEqual(++count, at, 'killed')
    const settle = () =>
      rig.settle().catch(async (error) => {
        assert.equal(error.message, 'killed')
        await (at % 3 === 0 ? rig.set.refresh() : rig.restart())
        assert.deepEqual(rig.set.lost, [])
        await rig.settle()
      })
    await settle()
    await rig.erase(1, 2)
    await settle()
    isHit = count >= at
    rig.onSend = async () => {}
    await rig.add([6], 1)
    await t.resolves(checkAll(rig), `at point ${at}`)
  }
})

t.test('a merge respects what changes after it has passed a patient', async (t) => {
  const rig = await beforeMerge(t)
  const [a, b] = range(1, 5).sort((x, y) => compareBytes(subjectOf(x), subjectOf(y)))
  rig.withdraw(a, 3)
  t.equal((await rig.writer.versionsOf(subjectOf(a))).size, 13)
  rig.onSend = async (call) => assert.notEqual(call, 'assemble')
  await t.rejects(rig.settle())
  rig.onSend = async () => {}
  t.equal((await rig.writer.versionsOf(subjectOf(a))).size, 12, 'an undo would index it again')
  const { stage } = rig.calls
  await rig.add([a], 1)
  await rig.erase(b, 2)
  await rig.settle()
  t.match(rig.calls, { stage, assemble: 1, amend: 1 }, 'it does not start again')
  await check(rig, [a, b])
  await checkAll(rig)
  const ids = [rig.set.kept[0].files[0].id]
  await t.rejects(rig.find(RARE, { ids }), { code: 'SEARCH_SEGMENT_DAMAGED' }, 'a part alone')
})

t.test('new items take a small merge along, so that a batch is one transaction', async (t) => {
  const random = new SeededRandom(226)
  const rig = new IndexRig(t, { sizes: PART_SIZES, codes: 10 })
  await rig.restart()
  const patients = range(0, 6)
  await rig.add(patients, 2)
  const BATCHES = 40
  for (let batch = 0; batch < BATCHES; batch++) {
    const p = random.pick(patients)
    await rig.add([...new Set([p, random.pick(patients)])], 1, { mayMerge: true })
    await rig.settle()
    await check(rig, patients)
  }
  t.equal(rig.calls.publish, 1 + BATCHES)
  await checkAll(rig)

  // A file that the merge needs does not open.
  const blocks = t.capture(rig.set.terms, 'blocks', async () => undefined)
  while (blocks().length === 0) await rig.add([1], 1, { mayMerge: true })
  blocks.restore()
  await t.resolves(checkAll(rig), 'the new items are published alone')
})
