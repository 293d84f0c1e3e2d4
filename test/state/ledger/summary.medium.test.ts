// A start from summaries recovers what a full read does, reads little, and hides no damage for good.
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { nodeFileSystem } from '../../../state/fs/node-file-system.ts'
import { DATA_OFFSET } from '../../../state/ledger/format.ts'
import { readLedger } from '../../../state/ledger/image.ts'
import { openLedger } from '../../../state/ledger/open.ts'
import { LedgerScrub } from '../../../state/ledger/scrub.ts'
import { listSegments, segmentPath } from '../../../state/ledger/segment.ts'
import { SummaryFiles } from '../../../state/ledger/summary-files.ts'
import { Crashed, CrashFileSystem, randomFrom } from '../../helpers/crash-file-system.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { flipBit } from '../../helpers/flip.ts'
import { scanLedger } from '../../helpers/scan-ledger.ts'
import { bySize } from '../../helpers/runner/size.ts'
import {
  DIRECTORY,
  openNormal,
  openRepair,
  testCollaborators,
  testEntry,
  testOptions,
} from './fixture.ts'

const QUICK = { useSummaries: true }
const scrubOf = (disk, directory = DIRECTORY) => new LedgerScrub(disk, directory, async () => {})
const openQuick = (disk, more = {}) =>
  openLedger(testOptions({ ...QUICK, ...more }), testCollaborators(disk))

async function scrubAll(disk) {
  const scrub = scrubOf(disk)
  for (let done = await scrub.checkNext(0); done > 0;) done = await scrub.checkNext(done)
}

async function read(disk, summaries?) {
  let visited = 0
  const image = await readLedger(disk, DIRECTORY, undefined, () => visited++, summaries)
  const { index, certificates } = image.state
  const rows = []
  for (let i = index.firstIndex; i <= index.lastIndex; i++)
    rows.push([i, index.term(i), index.heightAt(i), index.location(i)])
  for (let at = certificates.covering(0); at; at = certificates.covering(at.height + 1))
    rows.push(at)
  return { visited, content: { image, rows, certificates: certificates.length } }
}

/** Returns how many records the summaries saved. */
async function mustEqualFullRead(disk) {
  const full = await read(disk)
  const quick = await read(disk, new SummaryFiles(disk, DIRECTORY))
  deepStrictEqual(quick.content, full.content)
  return full.visited - quick.visited
}

function randomStep(ledger, disk, below) {
  const { term, vote, commit } = ledger.hardState()
  const last = ledger.lastIndex()
  const bytes = new Uint8Array(1 + below(200)).fill(below(256))
  const next = (from) =>
    Array.from({ length: 1 + below(4) }, (_, i) => ({
      ...testEntry(from + i, term, below(900)),
      ...(below(6) === 0 && { height: 0 }),
    }))
  const from = commit + 1 + below(last - commit + 1)
  const steps = [
    () => ledger.append({ hardState: { term: term + 1, vote: below(4), commit } }),
    () => ledger.appendLazy({ hardState: { term, vote, commit: from - 1 } }),
    () => ledger.append({ truncateFrom: from, entries: below(3) === 0 ? [] : next(from) }),
    () => ledger.append({ refusals: [{ index: last, term, code: 'ROOT', root: bytes }] }),
    () => ledger.append({ attestation: { epoch: term, height: last, bytes } }),
    () => ledger.appendLazy({ certificate: { height: below(last + 1), bytes } }),
    () => ledger.appendLazy({ certificate: { height: last, bytes } }),
    () => ledger.replaceFrom(from, from, next(from)),
    () => below(4) === 0 && ledger.prune(below(commit + 1)),
    () => (below(4) === 0 ? scrubAll(disk) : scrubOf(disk).summarizeNew()),
  ]
  return (steps[below(14)] ?? (() => ledger.append({ entries: next(last + 1) })))()
}

t.test('summaries equal the full read across truncations, prunes and crashes', async (t) => {
  let saved = 0
  let crashes = 0
  let pruned = 0
  for (let seed = 1; seed <= bySize({ usual: 20, full: 1000 }); seed++) {
    const random = randomFrom(seed)
    const below = (bound) => Math.floor(random() * bound)
    let disk = new CrashFileSystem()
    for (let life = 0; life < 6; life++) {
      const { ledger, damaged } = await openQuick(disk)
      // A crash inside `replaceFrom` leaves a repair to finish.
      if (damaged?.every(({ kind }) => kind === 'hole')) break
      if (ledger.firstIndex() > 1) pruned++
      disk.options = {
        crashAt: disk.calls + 1 + below(300),
        seed,
        unsynced: ['lost', 'kept', 'some'][below(3)],
      }
      try {
        for (let step = 0; step < 60; step++) await randomStep(ledger, disk, below)
      } catch (error) {
        if (!((error.cause ?? error) instanceof Crashed)) throw error
        crashes++
      }
      disk = below(2) === 0 ? disk.crash() : disk.kill()
      saved += await mustEqualFullRead(disk)
    }
  }
  t.ok(saved > 1000 && crashes > 20 && pruned > 5, JSON.stringify({ saved, crashes, pruned }))
})

async function grow(disk, blocks, bytes, options = {}) {
  const ledger = await openNormal(disk, {}, options)
  for (let height = ledger.lastIndex() + 1; height <= blocks; height++) {
    const written = ledger.append({
      hardState: { term: 1, vote: 2, commit: height - 1 },
      entries: [testEntry(height, 1, bytes)],
      attestation: { epoch: 0, height, bytes: new Uint8Array(200) },
      certificate: { height, bytes: new Uint8Array(400) },
    })
    if (height % 500 === 0) await written
  }
  await ledger.close()
  await scrubOf(disk, options.directory).summarizeNew()
  return disk
}

const sample = await grow(new CrashFileSystem(), 24, 300)
const third = segmentPath(DIRECTORY, 3)
const records = []
await scanLedger(
  sample,
  DIRECTORY,
  (record, { segment, offset }) => segment === 3 && records.push({ ...record, offset }),
)
const offsetOf = (type) => records.find((record) => record.type === type).offset

t.test('a damaged or lost summary costs one segment, and is made again', async (t) => {
  const path = third.replace('segment', 'summary')
  const all = await mustEqualFullRead(sample)
  const harms = [(disk) => disk.lose(path), (disk) => disk.spoil(path, 0)]
  for (let at = 0; at < sample.bytesOf(path).length; at += 97)
    harms.push(
      (disk) => (disk.bytesOf(path)[at] ^= 1),
      (disk) => disk.truncate(path, at),
    )
  for (const harm of harms) {
    const disk = sample.copy()
    harm(disk)
    t.equal(await mustEqualFullRead(disk), all - records.length)
    await scrubOf(disk).summarizeNew()
    t.equal(await mustEqualFullRead(disk), all)
  }
})

t.test('the scrub finds damage, and the next start sees it', async (t) => {
  const harms = {
    payload: [false, (disk) => (disk.bytesOf(third)[offsetOf('entry') + 200] ^= 1)],
    header: [false, (disk) => (disk.bytesOf(third)[offsetOf('hardState') + 20] ^= 1)],
    'zeroed end': [false, (disk) => disk.bytesOf(third).fill(0, records.at(-1).offset)],
    'bad sector': [false, (disk) => disk.spoil(third, DATA_OFFSET + 1024)],
    'zeroed records': [false, (disk) => disk.bytesOf(third).fill(0, DATA_OFFSET)],
    short: [true, (disk) => disk.truncate(third, DATA_OFFSET + 512)],
    missing: [true, (disk) => disk.lose(third)],
  }
  for (const [name, [seenAtStart, harm]] of Object.entries(harms)) {
    const disk = sample.copy()
    const restarted = sample.copy()
    for (const each of [disk, restarted]) harm(each)
    if (seenAtStart) t.equal((await openQuick(restarted)).status, 'repair', name)
    await t.rejects(scrubAll(disk), { code: 'LEDGER_DAMAGED' }, name)
    t.equal((await openQuick(disk)).status, 'repair', name)
    t.same(await new SummaryFiles(disk, DIRECTORY).list(), [])
  }
})

t.test('what a repair leaves raises no further alarm', async (t) => {
  const harms = records.map(
    ({ offset }) =>
      (disk) =>
        (disk.bytesOf(third)[offset + 20] ^= 1),
  )
  harms.push(
    (disk) => disk.lose(third),
    (disk) => [3, 4].map((n) => disk.lose(segmentPath(DIRECTORY, n))),
  )
  for (const harm of harms) {
    const disk = sample.copy()
    harm(disk)
    const repair = await openRepair(disk)
    await repair.repairLocal()
    if (repair.damaged.length > 0)
      await repair.replaceCommitted(Array.from({ length: 24 }, (_, i) => testEntry(i + 1)))
    await (await repair.finish()).ledger.close()
    await grow(disk, 36, 300)
    await scrubAll(disk)
    t.ok((await mustEqualFullRead(disk)) > 50)
  }
})

t.test('a full disk leaves no half summary', async (t) => {
  const disk = sample.copy()
  disk.fault = (call) => {
    if (call === 'write') throw new Error('full')
  }
  await t.rejects(scrubAll(disk), { message: 'full' })
  t.equal((await new SummaryFiles(disk, DIRECTORY).list())[0], 2)
})

t.test(
  'a restart reads two segments at any size, and any that a program changed',
  { timeout: 3_600_000 },
  async (t) => {
    // A million patients: 15 GB.
    const { blocks, segmentBytes } = bySize({
      usual: { blocks: 4000, segmentBytes: 2 ** 20 },
      full: { blocks: 2_000_000, segmentBytes: 2 ** 24 },
    })
    const options = { directory: testDirectory(t), segmentBytes }
    let bytes = 0
    const counting = {
      ...nodeFileSystem,
      async open(path, mode) {
        const file = await nodeFileSystem.open(path, mode)
        return {
          ...file,
          read(offset, length) {
            bytes += length
            return file.read(offset, length)
          },
        }
      },
    }
    for (const size of [blocks / 10, blocks]) {
      await grow(nodeFileSystem, size, 6500, options)
      const segments = (await listSegments(nodeFileSystem, options.directory)).length
      for (const useSummaries of [true, false]) {
        bytes = 0
        const began = performance.now()
        const ledger = await openNormal(counting, {}, { ...options, useSummaries })
        t.comment(
          `${size} blocks, summaries ${useSummaries}: ${bytes} bytes, ${Math.round(performance.now() - began)} ms`,
        )
        if (useSummaries)
          t.ok(bytes <= 2 * segmentBytes + segments * (DATA_OFFSET + 1024) + 24 * size)
        else t.ok(bytes >= segments * segmentBytes)
        t.same(ledger.entry(7), testEntry(7, 1, 6500))
        t.equal(ledger.certificateCovering(7).height, 7)
        await ledger.close()
      }
    }
    flipBit(segmentPath(options.directory, 2), 100_000)
    const opened = await openQuick(nodeFileSystem, options)
    t.equal(opened.status, 'repair')
    await opened.repair.close()
  },
)
