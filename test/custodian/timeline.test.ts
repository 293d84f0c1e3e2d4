// Whatever has happened to the timeline and to the ledger, it proposes every version.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { valueTerm, WORKLISTS } from '../../custodian-api/messages/timeline.ts'
import { TimelineStore } from '../../custodian/timeline/timeline-store.ts'
import { Timeline } from '../../custodian/timeline/timeline.ts'
import { ANY, extractVersionFacts } from '../../custodian/timeline/version-facts.ts'
import { toTimelineClauses } from '../../gateway/fhir/search/list-question.ts'
import { dateTest, DATE_PREFIXES } from '../../gateway/fhir/search/matching.ts'
import { toHex, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { foldChart, recordIdOf, visibleHeights } from '../../primitives/calls/charts/chart-log.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { testDirectory } from '../helpers/directory.ts'

const SUBJECTS = [1, 2, 3].map((n) => new Uint8Array(32).fill(n))
const READY = [[valueTerm(WORKLISTS.get('Task').status, 'ready')]]
const keyOf = (n) => new Uint8Array(16).fill(n)
const contentOf = (json) => ({
  descriptor: { ...json, id: 'a' },
  bytes: utf8Bytes(JSON.stringify(json)),
})
const nameOf = ({ record, version, timeMs }) => `${toHex(record)}/${version} at ${timeMs}`
/** Three blocks have each time. */
const timeAt = (height) => BigInt(height) / 3n

/** A ledger with one row in each block, and a custodian's timeline of it. */
function createScene(directory) {
  const blocks = []
  let epoch = 0
  let serial = 0
  function logOf(subject) {
    const rows = blocks.filter((row) => row.subject[0] === subject[0])
    return { rows, head: { revision: rows.length }, chart: foldChart(subject, rows) }
  }
  function append(n, kind, value) {
    const height = BigInt(blocks.length + 1)
    const row = { height, timeMs: timeAt(height), transaction: u32Bytes(serial++) }
    blocks.push({ ...row, subject: SUBJECTS[n % 3], change: { kind, value } })
  }
  const node = {
    index_changes({ after }) {
      const head = { newest: blocks.length, inherited: 0, epoch }
      if (!(after <= blocks.length)) return { ...head, subjects: null, height: blocks.length }
      const subjects = blocks.slice(after, after + 4).map(({ subject }) => toHex(subject))
      return { ...head, subjects, height: after + subjects.length }
    },
    custody_subjects: ({ from = 0 }) => ({
      items: [toHex(SUBJECTS[from])],
      next: from < 2 ? from + 1 : null,
    }),
    index_charts: ({ subjects }) => ({ items: subjects.map(() => ({})) }),
  }
  const scene = {
    counts: { logs: 0, opened: 0 },
    write(n, more) {
      const labels = { keys: [keyOf(n % 4)], flags: [0] }
      const status = n % 5 < 3 ? 'ready' : 'failed'
      append(n, 'pack', {
        import: u32Bytes(serial),
        originals: [],
        labels,
        slots: [0],
        status,
        ...more,
      })
    },
    writeUnreadable: (n) => scene.write(n, { isUnreadable: true }),
    /** Its packs become visible with the last. */
    import(n) {
      const id = u32Bytes(serial)
      for (const step of [0, 3, 6]) scene.write(n + step, { import: id })
    },
    async repair() {
      for (const { change } of blocks) change.value.isUnreadable = false
      await scene.timeline.maintain(Date.now() + DAY_MS)
    },
    erase(n) {
      append(n, 'erasure', { records: [idInChart(SUBJECTS[n % 3], keyOf(n % 4))] })
      scene.timeline.erase([SUBJECTS[n % 3]])
    },
    eraseUnnoticed: (n) =>
      append(n, 'erasure', { records: [idInChart(SUBJECTS[n % 3], keyOf(n % 4))] }),
    /** The ledger has lost its last block, and gets another. */
    recover(n) {
      epoch++
      blocks.pop()
      scene.write(n)
    },
    async restart() {
      await scene.timeline?.close()
      scene.timeline = new Timeline({
        client: { callSigned: async (method, params) => node[method](params) },
        openStore: () => new TimelineStore(directory, new Uint8Array(32)),
        async logOf(subject) {
          scene.counts.logs++
          return logOf(subject)
        },
        async *read(entries) {
          for (const entry of entries.filter(({ pack }) => !pack.isUnreadable)) {
            scene.counts.opened++
            yield {
              entry,
              ...contentOf({ resourceType: entry.pack.type ?? 'Task', status: entry.pack.status }),
            }
          }
          scene.afterRead?.()
        },
        erasuresApplied: async () => {},
        signal: new AbortController().signal,
      })
    },
    clear() {
      blocks.length = 0
      epoch++
    },
    sql(statement) {
      const db = IndexDb.open(join(directory, 'search', 'timeline.db'), { version: 2 })
      const rows = db.all(statement)
      db.close()
      return rows
    },
    question(more) {
      const asOfMs = timeAt(blocks.length)
      const span = { height: BigInt(blocks.length), asOfMs, fromMs: 0n, toMs: asOfMs }
      const paging = { isDescending: false, after: null, limit: 3 }
      return {
        type: 'Task',
        isHistory: false,
        clauses: [],
        subjects: null,
        ...span,
        ...paging,
        ...more,
      }
    },
    async list(question = scene.question()) {
      const { versions, next } = await scene.timeline.propose(question)
      return next ? [...versions, ...(await scene.list({ ...question, after: next }))] : versions
    },
    /** The bits of `n` choose the question. */
    async check(n = 0) {
      const asOfMs = timeAt(n & 1 ? blocks.length >> 1 : blocks.length)
      const kind = n & 2 ? { isHistory: true } : { clauses: n & 4 ? READY : [] }
      const subjects = n & 8 ? SUBJECTS.slice(1) : null
      const fromMs = n & 16 ? asOfMs / 2n : 0n
      const isDescending = (n & 32) > 0
      const found = await scene.list(
        scene.question({ ...kind, asOfMs, fromMs, toMs: asOfMs, subjects, isDescending }),
      )
      const due = (subjects ?? SUBJECTS).map(logOf).flatMap(({ chart, rows }) => {
        const timeOf = (entry) => timeAt(visibleHeights(rows)[entry.position])
        return chart.entries
          .filter(
            (entry) => entry.state === 'live' && timeOf(entry) >= fromMs && timeOf(entry) <= asOfMs,
          )
          .filter(
            (entry) =>
              kind.isHistory || entry.history.findLast((each) => timeOf(each) <= asOfMs) === entry,
          )
          .filter(
            ({ pack }) => kind.clauses !== READY || pack.status === 'ready' || pack.isUnreadable,
          )
          .map((entry) => ({ ...entry, record: recordIdOf(chart, entry), timeMs: timeOf(entry) }))
      })
      assert.deepEqual(found.map(nameOf).sort(), due.map(nameOf).sort())
      const times = found.map(({ timeMs }) => Number(timeMs))
      assert.deepEqual(
        times,
        times.toSorted((a, b) => (isDescending ? b - a : a - b)),
      )
    },
  }
  return scene
}

async function indexedScene(t) {
  const directory = testDirectory(t)
  const scene = createScene(directory)
  await scene.restart()
  t.teardown(() => scene.timeline.close())
  for (let n = 0; n < 24; n++) scene.write(n)
  await scene.check()
  return [scene, join(directory, 'search')]
}

t.test('no version is missed or repeated, as of any time', async (t) => {
  const [scene] = await indexedScene(t)
  const names = [
    'write',
    'writeUnreadable',
    'import',
    'erase',
    'eraseUnnoticed',
    'recover',
    'restart',
    'check',
  ]
  const steps = fc.array(fc.tuple(fc.constantFrom(...names), fc.nat(63)), { minLength: 15 })
  const property = fc.property(steps, fc.nat(63), async (list, last) => {
    scene.clear()
    for (const [name, n] of list) await scene[name](n)
    await Promise.all([scene.check(last), scene.check(2)])
  })
  await t.resolves(fc.assert(property, { seed: 127, numRuns: 25 }))
})

t.test('after a restart, a question costs only what has changed', async (t) => {
  const [scene] = await indexedScene(t)
  await scene.restart()
  scene.write(1)
  await scene.check()
  t.same(scene.counts, { logs: 3 + 1, opened: 24 + 1 })
  t.equal(await scene.timeline.propose(scene.question({ height: 26n })), undefined, 'it is behind')
})

t.test('an entry that does not open is proposed for every type, until it opens', async (t) => {
  const [scene] = await indexedScene(t)
  scene.writeUnreadable(4)
  t.has(await scene.list(scene.question({ type: 'Flag' })), [
    { version: 3, outline: null, isUnopened: true },
  ])
  await scene.repair()
  t.same([await scene.list(scene.question({ type: 'Flag' })), scene.counts.opened], [[], 25])
  t.same(scene.sql('SELECT 1 FROM postings WHERE replacedMs > 0'), [], 'replaced terms are pruned')
  for (const n of [0, 2, 4]) await scene.check(n)
})

t.test('a question with many patients and terms gets the same versions', async (t) => {
  const [scene] = await indexedScene(t)
  const others = Array.from({ length: 400 }, (_, n) => n)
  const few = scene.question({ subjects: [SUBJECTS[0]], clauses: READY, limit: 100 })
  const subjects = [SUBJECTS[0], ...others.map((n) => u32Bytes(n))]
  const clauses = [[...READY[0], ...others.map(String)]]
  t.same(await scene.list({ ...few, subjects, clauses }), await scene.list(few))
})

t.test('many Patient records of one chart take several answers', async (t) => {
  const [scene] = await indexedScene(t)
  for (let n = 10; n < 40; n++)
    scene.write(0, { type: 'Patient', labels: { keys: [keyOf(n)], flags: [0] } })
  const question = scene.question({ type: 'Patient', limit: 512 })
  t.ok((await scene.timeline.propose(question)).versions.length < 30)
  t.equal((await scene.list(question)).length, 30)
})

t.test('a deeply nested file and a long stay have facts', async (t) => {
  const bytes = utf8Bytes(
    `{"resourceType":"Task","status":${'['.repeat(50_000)}${']'.repeat(50_000)}}`,
  )
  t.same(extractVersionFacts({ descriptor: { resourceType: 'Task' }, bytes }).terms, [ANY])
  const location = Array.from({ length: 100 }, (_, n) => ({ location: { display: `Ward ${n}` } }))
  t.same(
    JSON.parse(extractVersionFacts(contentOf({ resourceType: 'Encounter', location })).outline),
    {
      location,
    },
  )
})

t.test('a damaged file fails one question, and is built again', async (t) => {
  const [scene] = await indexedScene(t)
  scene.sql("UPDATE versions SET sealed = x'00'")
  await t.rejects(scene.check(), { code: 'VAULT_IO' })
  await t.resolves(scene.check(2))
})

t.test('an erasure overwrites the rows, also those that were being read', async (t) => {
  const [scene, folder] = await indexedScene(t)
  const onDisk = () =>
    Buffer.concat(readdirSync(folder).map((name) => readFileSync(join(folder, name))))
  const rows = scene.sql('SELECT key, sealed FROM versions').flatMap(Object.values)
  t.notOk(
    ['Task', 'ready', SUBJECTS[0], toHex(SUBJECTS[0])].some((each) => onDisk().includes(each)),
  )
  for (const n of [0, 1, 2]) scene.erase(n)
  const left = onDisk()
  t.notOk(rows.some((each) => left.includes(each)))
  await scene.check(2)
  scene.write(3)
  scene.afterRead = () => {
    scene.afterRead = undefined
    scene.erase(3)
  }
  await scene.list()
  await t.resolves(scene.check(2))
})

t.test('a date that passes the filters has a term of their clause', async (t) => {
  const date = fc
    .tuple(
      fc.nat(24 * 20),
      fc.constantFrom(4, 7, 10, 10, 19, 19),
      fc.constantFrom('Z', '+14:00', '-12:00', ''),
    )
    .map(
      ([hours, length, zone]) =>
        new Date(Date.UTC(2023, 11, 22, hours)).toISOString().slice(0, length) +
        (length > 10 ? zone : ''),
    )
  const value = fc
    .tuple(fc.constantFrom(...Object.keys(DATE_PREFIXES)), date)
    .map((parts) => parts.join(''))
  const few = (each) => fc.array(each, { minLength: 1, maxLength: 2 })
  const property = fc.property(
    date,
    date,
    fc.nat(4),
    few(few(value)),
    async (a, b, shape, lists) => {
      const [start, end] = [a, b].sort()
      const period = [{ start }, { end }][shape] ?? { start, end }
      const { terms } = extractVersionFacts(contentOf({ resourceType: 'Encounter', period }))
      const filters = lists.map((values) => ({ parameter: { name: 'date' }, values }))
      const clauses = await toTimelineClauses(undefined, { type: 'Encounter', filters })
      const passes = lists.every((values) => values.some((each) => dateTest(each)(period)))
      assert.ok(!passes || clauses.every((clause) => terms.some((term) => clause.includes(term))))
    },
  )
  await t.resolves(fc.assert(property, { seed: 127, numRuns: 2_000 }))
})

t.test('the facts hold no other text, and fit everything where the body is unknown', async (t) => {
  const stay = contentOf({
    resourceType: 'Encounter',
    status: 'planned',
    class: { code: 'IMP', display: 'x' },
    type: [{ text: 'x' }],
  })
  t.equal(extractVersionFacts(stay).outline, '{"status":"planned","class":{"code":"IMP"}}')
  t.has(extractVersionFacts({ descriptor: stay.descriptor }), {
    types: ['Encounter'],
    terms: [ANY],
    outline: null,
  })
  const participant = ['Patient', 'RelatedPerson', 'Location'].map((type) => ({
    actor: { reference: `${type}/a`, display: 'x' },
  }))
  t.equal(
    extractVersionFacts(contentOf({ resourceType: 'Appointment', participant })).outline,
    '{"participant":[{"actor":{"type":"Location","display":"x"}}]}',
  )
  const scan = { descriptor: { resourceType: 'Observation' }, bytes: utf8Bytes('%PDF-') }
  t.same(extractVersionFacts(scan).types, ['DocumentReference'])
})
