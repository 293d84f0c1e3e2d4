// When the indexer flushes, under a fake clock. Its queue and its following of the ledger are real,
// and a map stands in for the segments, which large-index.medium.test.ts covers.
import assert from 'node:assert/strict'
import t from 'tap'
import { IndexWriter } from '../../../custodian/search/index-writer.ts'
import { Indexer } from '../../../custodian/search/indexer.ts'
import { PROMPT_FLUSHES } from '../../../custodian/search/prompt-flushes.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { override } from '../../helpers/time/short-waits.ts'

// The runner turns batching off as it loads that module. Under another URL, it loads as shipped.
const shipped = await import('../../../custodian/search/prompt-flushes.ts?shipped')
override(t, PROMPT_FLUSHES, shipped.PROMPT_FLUSHES)

const TICK_MS = 500
const LAG_MS_MAX = 30_000
const AT_ONCE_MS = 1_000
const subjectOf = (patient) => new Uint8Array(32).fill(patient)

class Hospital {
  nowMs = 0
  transactions = 0
  /** This many steps of the writer fail. */
  failures = 0
  stepMs = 0
  /** The account that each block has changed. */
  #blocks = []
  /** By account: the `revision` of its chart and the number of its `identity`. */
  #stored = new Map()
  #indexed = new Map()
  /** What must be in the index by `dueMs`. */
  #promises = []

  constructor(t) {
    const hospital = this
    this.directory = testDirectory(t)
    t.teardown(() => this.indexer.close())
    t.teardown(() => void delete performance.now)
    performance.now = () => this.nowMs
    override(t, Date, { now: () => this.nowMs })
    override(t, IndexWriter.prototype, {
      sync: async () => {},
      changedIdentity: async (name) => (this.#lacks(name, 'identity') ? {} : undefined),
      async index(names) {
        return hospital.#index(names, this.progress)
      },
    })
  }

  #lacks(name, part, wanted = this.#stored.get(name)[part]) {
    return (this.#indexed.get(name)?.[part] ?? 0) < wanted
  }

  #index(names, progress) {
    if (this.failures > 0) throw new Error(`the node is down, ${--this.failures} more times`)
    this.nowMs += this.stepMs
    if (names.some((name) => this.#lacks(name, 'revision') || this.#lacks(name, 'identity')))
      this.transactions++
    for (const name of names) {
      this.#indexed.set(name, { ...this.#stored.get(name) })
      progress.setRevision(name, this.#stored.get(name).revision)
    }
    return []
  }

  /** Starts the custodian. One that runs already loses its memory, and flushes nothing first. */
  async start() {
    await this.indexer?.close()
    const node = {
      index_changes: ({ after = 0 }) => {
        const { length } = this.#blocks
        return { subjects: this.#blocks.slice(after), height: length, newest: length, inherited: 0 }
      },
      index_state: () => ({ row: null }),
      custody_subjects: () => ({ items: [], next: null }),
    }
    this.indexer = new Indexer(
      { directory: this.directory, member: 1, masterKey: new Uint8Array(32) },
      {
        client: { callSigned: async (method, params) => node[method](params) },
        keys: { tagKeys: () => [] },
        logger: silentLogger,
        signal: new AbortController().signal,
        erasuresApplied: async () => {},
      },
    )
    await this.indexer.open()
    this.tasks = this.indexer.background.map((task) => ({ ...task, dueMs: 0 }))
    await this.pass(TICK_MS)
  }

  /** Lets time pass, and throws if the index is late with anything. */
  async pass(ms) {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs += TICK_MS
      for (const task of this.tasks.filter(({ dueMs }) => dueMs <= this.nowMs)) {
        const waitMs = await task.pass().then(
          () => task.schedule.intervalMs,
          (error) => (assert.match(error.message, /the node is down/), task.schedule.retryMs),
        )
        task.dueMs = this.nowMs + waitMs
      }
      this.check(({ dueMs }) => dueMs <= this.nowMs)
    }
  }

  check(isDue = () => true) {
    this.#promises = this.#promises.filter(({ name, part, value }) =>
      this.#lacks(name, part, value),
    )
    assert.deepEqual(this.#promises.filter(isDue), [], `missing at ${this.nowMs} ms`)
  }

  #promise(name, part, withinMs) {
    const value = ++this.#stored.get(name)[part]
    this.#promises.push({ name, part, value, dueMs: this.nowMs + withinMs })
  }

  /** As a gateway does before each message. */
  claim(patient, { isRenamed = false, withinMs = AT_ONCE_MS } = {}) {
    const name = toHex(subjectOf(patient))
    const isNew = !this.#stored.has(name)
    if (isNew) this.#stored.set(name, { revision: 0, identity: 0 })
    if (isNew || isRenamed) this.#promise(name, 'identity', withinMs)
    this.indexer.identityClaimed(subjectOf(patient))
  }

  /** A write that the custodian is not told of, as if it crashed before the commit. */
  commit(patient, withinMs = LAG_MS_MAX - TICK_MS) {
    const name = toHex(subjectOf(patient))
    this.#blocks.push(name)
    this.#promise(name, 'revision', withinMs)
  }

  message(patient, { recordsWithinMs, ...claim } = {}) {
    this.claim(patient, claim)
    this.indexer.packKept(subjectOf(patient), 4)
    this.commit(patient, recordsWithinMs)
    this.indexer.written(subjectOf(patient), true)
  }

  /** Sends a message every two seconds, to ten patients in turns. */
  async feed(count) {
    for (let at = 0; at < count; at++) {
      this.message(at % 10)
      await this.pass(2_000)
    }
  }
}

async function started(t) {
  const hospital = new Hospital(t)
  await hospital.start()
  return hospital
}

t.test('ten messages of a steady feed share a transaction', async (t) => {
  const hospital = await started(t)
  await hospital.feed(20)
  hospital.transactions = 0
  await hospital.feed(300)
  t.ok(hospital.transactions <= 30, `${hospital.transactions} transactions for 300 messages`)
})

t.test('rare writes are searchable at once, also after a feed has ended', async (t) => {
  const hospital = await started(t)
  await hospital.feed(20)
  await hospital.pass(60_000)
  for (let count = 0; count < 10; count++) {
    hospital.message(1, { recordsWithinMs: AT_ONCE_MS })
    await t.resolves(hospital.pass(35_000))
  }
})

t.test('a batch that fails is tried again without waiting for another', async (t) => {
  const hospital = await started(t)
  await hospital.feed(20)
  for (let count = 0; count < 5; count++) {
    hospital.failures = 1
    await hospital.feed(25)
    t.equal(hospital.failures, 0)
  }
})

t.test('a slow batch does not hold up a new name', async (t) => {
  const hospital = await started(t)
  await hospital.feed(20)
  await hospital.indexer.carryOut('catchUp')
  hospital.stepMs = 3_000
  for (const before = hospital.transactions; hospital.transactions === before;)
    await hospital.feed(1)
  hospital.stepMs = 0
  hospital.message(1, { isRenamed: true })
  await t.resolves(hospital.pass(AT_ONCE_MS))
})

t.test('a new patient of an importer waits for its flush', async (t) => {
  const hospital = await started(t)
  hospital.claim(1, { withinMs: LAG_MS_MAX })
  hospital.commit(1)
  hospital.indexer.written(subjectOf(1), false)
  await hospital.pass(10_000)
  t.equal(hospital.transactions, 0)
  await hospital.indexer.carryOut('flush')
  hospital.check()
})

for (let seed = 1; seed <= bySize({ usual: 4, full: 200 }); seed++)
  t.test(`nothing is late among searches, new names and crashes: seed ${seed}`, async (t) => {
    const random = new SeededRandom(seed)
    const hospital = await started(t)
    const gapMsMax = [2_000, 4_000, 12_000, 40_000][seed % 4]
    let patients = 1
    // These may each cost a transaction. A restart also fills the bucket of three prompt flushes.
    let reasons = 4
    hospital.message(0)
    while (hospital.nowMs < 900_000) {
      await hospital.pass(TICK_MS + random.below(gapMsMax))
      const patient = random.below(patients)
      if (random.chance(0.9)) {
        hospital.message(patient)
        continue
      }
      reasons++
      const event = random.pick(['admission', 'renaming', 'correction', 'search', 'crash'])
      if (event === 'admission') hospital.message(patients++)
      else if (event === 'renaming') hospital.message(patient, { isRenamed: true })
      else if (event === 'correction') hospital.claim(patient, { isRenamed: true })
      else if (event === 'search') {
        assert.equal((await hospital.indexer.carryOut('catchUp')).failure, null)
        hospital.check()
      } else {
        hospital.commit(patient)
        await hospital.start()
        reasons += 3
      }
      await hospital.pass(AT_ONCE_MS)
    }
    await hospital.pass(LAG_MS_MAX)
    hospital.check()
    const batches = hospital.nowMs / 20_000
    t.ok(hospital.transactions <= batches + reasons, `${hospital.transactions} transactions`)
  })
