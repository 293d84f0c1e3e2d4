// The custodian's segment writer, the contract and the node's reader, with generated charts.
import { createHash } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { drafts, segments } from '../../../contracts/search/tables.ts'
import { SegmentSet } from '../../../custodian/search/segment-set.ts'
import { SegmentWriter } from '../../../custodian/search/segment-writer.ts'
import { segmentIdsWrittenBy, segmentRowOf } from '../../../node/chain/stored-segments.ts'
import { matchesIn } from '../../../node/search/matches.ts'
import { openSegment } from '../../../node/search/open-segment.ts'
import { SegmentCache } from '../../../node/search/segment-cache.ts'
import { concatBytes, fromHex, toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { searchCalls } from '../../../primitives/calls/search.ts'
import { encode } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { BLOB_LIMITS } from '../../../privacy/blob.ts'
import { coverOf } from '../../../privacy/search/dates.ts'
import { PATIENT_KEY, termInput, tokenOf } from '../../../privacy/search/segment.ts'
import { withFile } from '../../../storage/disk.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { SearchWorld, seededBytes } from '../../helpers/worlds/search-world.ts'

/** A hash stands in for the OPRF, which has its own tests. */
const outputOf = (field, input) =>
  new Uint8Array(createHash('sha512').update(field).update(input).digest())
const pause = async () => {}
const numberIn = (bytes) => Buffer.from(bytes).readUInt32BE(bytes.length - 4)
export const subjectOf = (p) => concatBytes(sha256(u32Bytes(p)).subarray(4), u32Bytes(p))
/** Records count from 1. */
const keyOf = (r) => concatBytes(new Uint8Array(12), u32Bytes(r))
export const yearOf = (p, r) => 2015 + ((p + r) % 10)

export class IndexRig {
  readonly world = new SearchWorld()
  /** What searches must find. */
  readonly charts = []
  readonly work = { chunks: 0, uploads: 0, uploadedBytes: 0 }
  readonly calls = { publish: 0, stage: 0, assemble: 0, amend: 0 }
  /** The rows whose blobs a vault would keep for good. */
  readonly rows = new Set()
  /** Called before and after each transaction. */
  onSend = async () => {}
  readonly #random = seededBytes('index')

  constructor(t, { sizes, codes }) {
    Object.assign(this, { sizes, codes, folder: testDirectory(t), vault: testDirectory(t) })
    this.world.deal({ key: 'empty' })
    t.teardown(() => this.set.terms.close())
  }

  codeOf = (p, r) => (r === 1 && p < 3 ? 'rare' : (p * 31 + r * 7) % this.codes)

  async restart() {
    await this.set?.terms.close()
    const ledger = this.#ledger()
    const set = (this.set = new SegmentSet(this.folder, new Uint8Array(32), ledger))
    await set.start((error) => {
      throw error
    })
    await set.refresh()
    const chartOf = async (subject) => {
      const { revision, gone } = this.charts[numberIn(subject)]
      return { revision, isCurrent: ({ key }) => !gone.includes(numberIn(key)) }
    }
    this.writer = new SegmentWriter(this.sizes, {
      set,
      ledger,
      chartOf,
      outputOf,
      pause,
      random: this.#random,
    })
  }

  #ledger() {
    const { world } = this
    return {
      async state() {
        const { index: row, reader } = world
        const draft = reader.get(drafts, 1)
        const blobs = row.segments.map((id) => toHex(reader.get(segments, 1, id).blob))
        return { row, details: { blobs, draft: draft ? { ...draft, id: toHex(draft.id) } : null } }
      },
      charts: async (names) =>
        new Map(names.map((name) => [name, this.charts[numberIn(fromHex(name))]])),
      upload: async (id, bytes) => {
        const stored = world.stored(id, { size: BigInt(bytes.length) })
        writeFileSync(join(this.vault, toHex(stored.blob)), bytes)
        this.work.uploads++
        this.work.uploadedBytes += bytes.length
        return stored
      },
      send: async (call, args) => {
        await this.onSend(call)
        const { code } = world.send(world.hospital, 'search', call, args)
        if (code !== 'OK') throw new Error(`${call}: ${code}`)
        this.calls[call]++
        for (const id of segmentIdsWrittenBy(call, encode(searchCalls[call], args)))
          this.rows.add(toHex(id))
        for (const id of this.rows) {
          const { blob, retiredMs } = segmentRowOf(world.reader, 1, fromHex(id))
          if (retiredMs !== null && this.rows.delete(id)) rmSync(join(this.vault, toHex(blob)))
        }
        await this.onSend(call)
      },
    }
  }

  /** Publishes further records of these patients, and gives each a new identifier. */
  async add(patients, count, { mayMerge = false } = {}) {
    const added = patients.map((p) => {
      const chart = (this.charts[p] ??= { revision: 0, records: 0, identity: 0, gone: [] })
      const subject = subjectOf(p)
      const items = Array.from({ length: count }, () => {
        const r = ++chart.records
        const code = this.codeOf(p, r)
        const terms = [
          { field: 'date', value: 'any' },
          { field: 'type', value: `T${r % 3}` },
          ...['s|lab', '|lab'].map((value) => ({ field: 'category', value })),
          ...[`s|${code}`, `|${code}`, `group ${r % 4}`].map((value) => ({ field: 'code', value })),
        ]
        return { subject, key: keyOf(r), version: 1, date: `${yearOf(p, r)}-03-09`, terms }
      })
      const terms = [{ field: 'identifier', value: `${p}/${++chart.identity}` }]
      items.push({ subject, key: PATIENT_KEY, version: 0, terms })
      return { subject, revision: ++chart.revision, items }
    })
    if (mayMerge) await this.set.terms.reading(() => this.writer.add(added))
    else await this.writer.replace([], added)
  }

  withdraw(p, r) {
    this.charts[p].gone.push(r)
    this.charts[p].revision++
  }

  /** One record, or the patient. */
  erase(p, r) {
    if (r === undefined) this.charts[p] = null
    else this.withdraw(p, r)
    const records = r === undefined ? [] : [concatBytes(keyOf(r), keyOf(r))]
    return this.set.terms.erase([{ subject: subjectOf(p), all: r === undefined, records }])
  }

  async settle() {
    while (this.writer.isMergeDue) await this.writer.merge()
  }

  /** With an empty cache, and without the ledger's check that would hide what is erased. */
  async *matches(clauses, { year, from, candidates, ids = this.world.index.segments } = {}) {
    const { chunkBytes } = BLOB_LIMITS
    const chunk = (blob, index) =>
      withFile(join(this.vault, toHex(blob)), 'r', async (file) => {
        this.work.chunks++
        const bytes = new Uint8Array(
          Math.min(chunkBytes, (await file.stat()).size - index * chunkBytes),
        )
        return (await file.read(bytes, { position: index * chunkBytes })).buffer
      })
    const cache = new SegmentCache({ chunk })
    const cover = year && coverOf({ since: `${year}-01-01`, until: `${year}-12-31` })
    const terms = clauses.flatMap(([field, ...values], clause) =>
      values.map((value) => ({ field, value, clause })),
    )
    const loading = ids.map(async (id) => ({
      ...(await openSegment(cache, this.world.reader, 1, id)),
      tokens: terms.map(({ field, value }) =>
        tokenOf(outputOf(field, termInput(id, value)), cover),
      ),
    }))
    for await (const { subject, items } of matchesIn(
      await Promise.all(loading),
      terms,
      pause,
      from,
      candidates,
    ))
      yield { p: numberIn(subject), records: items.map(({ key }) => numberIn(key)) }
  }

  async find(...query) {
    const matches = await Array.fromAsync(this.matches(...query))
    return matches.flatMap(({ p, records }) => records.map((r) => `${p}:${r}`)).sort()
  }

  expected(isHit) {
    const hits = []
    this.charts.forEach((chart, p) => {
      for (let r = 1; r <= (chart?.records ?? 0); r++)
        if (isHit(p, r) && !chart.gone.includes(r)) hits.push(`${p}:${r}`)
    })
    return hits.sort()
  }

  async workOf(act) {
    for (const name of Object.keys(this.work)) this.work[name] = 0
    await act()
    return { ...this.work }
  }
}
