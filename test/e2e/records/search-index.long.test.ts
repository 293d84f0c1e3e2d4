// A custodian keeps its index on a real network. The test opens the published segments itself,
// with the custodian's keys, so it also sees postings that a search would hide.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import t from 'tap'
import * as stele from '../../../client/index.ts'
import { indexes, segments } from '../../../contracts/search/tables.ts'
import { listCopies } from '../../../custodian/backup/backup-copy.ts'
import { Backups } from '../../../custodian/backup/backups.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { writeRecoveryMark } from '../../../custodian/backup/recovery-mark.ts'
import { CustodianKeys, openMasterKey } from '../../../custodian/stores/master-key.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { IndexFiles } from '../../../custodian/search/index-files.ts'
import { Indexer } from '../../../custodian/search/indexer.ts'
import { SMALL_SEGMENTS_MAX } from '../../../custodian/search/merge-plan.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { Tasks } from '../../../host/tasks.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SEARCH_FIELDS } from '../../../primitives/calls/policy.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { loadGroup } from '../../../privacy/search/group.ts'
import { evaluate } from '../../../privacy/search/oprf.ts'
import { beginsHead } from '../../../privacy/search/parts.ts'
import { Segment, termInput, tokenOf } from '../../../privacy/search/segment.ts'
import { parseTerm } from '../../../privacy/search/terms.ts'
import { eventually } from '../../helpers/dev.ts'
import { startImportScene } from '../../helpers/scenes/import-scene.ts'
import { hurryTasks } from '../../helpers/time/short-waits.ts'

t.setTimeout(290_000)
hurryTasks(t, /search index could not be (?:updated|reported)/, /^the search keys/)
const scene = await startImportScene(t, { members: 2 })
const { client, door } = scene.hospital
const config = loadCustodianConfig(scene.config)
const passphrase = readFileSync(join(scene.network.nodes[0].folder, 'passphrase'), 'utf8').trim()
const master = await openMasterKey(config.keystore, passphrase)
const group = await loadGroup()
const ana = await scene.newPatient()
const ben = await scene.newPatient()

const published = () =>
  remoteState(client).read((reader) => {
    const row = reader.get(indexes, 1)
    return { ...row, blobs: row.segments.map((id) => reader.get(segments, 1, id).blob) }
  })

function download(who, blob) {
  const path = `/vault/${toHex(blob)}/0`
  const headers = () => who.signedHeaders(`GET ${path}`, {})
  return who.transport.bytes({ verb: 'GET', path, headers, bytesMax: 2 ** 21 }, {})
}

/** Every posting of a term, oldest segment first, as "ana 1". A dead patient has a cross. */
async function postings(field, text) {
  const keys = await new IndexFiles(join(config.dataDir, 'search'), master).keys()
  const { segments: ids, blobs } = await published()
  const found = []
  for (const [i, id] of ids.entries()) {
    const segment = new Segment(await download(client, blobs[i]))
    const input = termInput(id, parseTerm(field, text).value)
    const token = tokenOf(evaluate(group, keys[SEARCH_FIELDS.indexOf(field)], input))
    for (const [position, flagged] of segment.find(field, token)) {
      const { subject, version } = segment.item(position)
      found.push(`${toHex(subject) === ana.id ? 'ana' : 'ben'} ${version}${flagged ? '†' : ''}`)
    }
  }
  return found
}

const concept = (code) => ({ coding: [{ system: 'http://loinc.org', code }] })

async function put(patient, id, code, options = {}) {
  const path = join(scene.directory, `${id}.json`)
  const resource = {
    ...{ resourceType: 'Observation', id, status: 'final', code: concept(code) },
    ...{ category: [concept('lab')], component: [{ code: concept(`${code}-part`) }] },
    subject: { reference: `Patient/${patient.id.slice(0, 8)}` },
  }
  writeFileSync(
    path,
    JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: [{ resource }] }),
  )
  let record
  const onStored = (_subject, _resource, stored) => (record = stored.record)
  const { warnings } = await withImportPlan([path], { labeller: createLabeller() }, (plan) =>
    importFhir(scene.hospital, plan, {
      subject: patient.account,
      source: IMPORTER,
      onStored,
      ...options,
    }),
  )
  return { record, warnings: warnings.filter((each) => each.includes('search')) }
}

const settled = () =>
  eventually(
    () => door.index('status'),
    (s) => !s.busy && s.waiting === 0,
  )
const until = (field, text, expected) =>
  eventually(
    () => postings(field, text),
    (found) => found.join() === expected.join(),
  )
async function found(code) {
  const details = { who: 'Dr Rao', device: 'ward 3', reason: 'follow-up' }
  const asked = { where: [{ code }], purpose: 'TREAT', details, descriptors: false }
  const { hits, complete, failed } = await stele.search(scene.doctor.client, asked)
  return [hits.length, complete, ...failed.map((each) => each.code)]
}
const run = async (...args) => {
  const { code, stdout, stderr } = await scene.run(...args)
  if (code !== 0) throw new Error(stderr)
  return stdout
}

t.test('records and identifiers are in the index when the import returns', async (t) => {
  t.same((await put(ana, 'a1', 'first')).warnings, [])
  for (const term of [
    ['code', 'http://loinc.org|first'],
    ['code', 'first-part'],
    ['category', 'lab'],
    ['type', 'Observation'],
  ])
    t.same(await postings(...term), ['ana 1'], term.join(' '))
  await run('identity', 'patient', '--account', ana.id, '--identifier', 'urn:mrn|47-11')
  t.same(await postings('identifier', 'urn:mrn|4711'), ['ana 0'])
  await run('identity', 'patient', '--account', ana.id, '--deceased')
  t.same(await postings('identifier', 'urn:mrn|4711'), ['ana 0', 'ana 0†'])

  const { revision, blobs } = await published()
  await put(ana, 'a1', 'first')
  t.equal((await published()).revision, revision, 'an import that adds nothing publishes nothing')
  t.match(await door.index('status'), { records: 1 }, 'backups are not indexed')
  for (const who of [ana, scene.doctor])
    await t.rejects(download(who.client, blobs[0]), { code: 'RPC_FORBIDDEN' })
})

t.test('merges drop corrected and withdrawn versions, and an older identity', async (t) => {
  const { record } = await put(ben, 'b1', 'wrong')
  await stele.withdrawRecords(client, {
    subject: ben.account,
    records: [record],
    reason: 'entered-in-error',
  })
  await put(ana, 'a1', 'second')
  await put(ben, 'b2', 'second')
  t.ok((await settled()).segments <= SMALL_SEGMENTS_MAX)
  t.same((await postings('code', 'second')).sort(), ['ana 2', 'ben 1'])
  t.same([await postings('code', 'first'), await postings('code', 'wrong')], [[], []])
  t.same(await postings('identifier', 'urn:mrn|4711'), ['ana 0†'])
})

t.test('an erasure rewrites the segment', async (t) => {
  const { record } = await put(ben, 'b3', 'secret')
  t.same(await postings('code', 'secret'), ['ben 1'])
  await stele.eraseRecords(ben.client, [record])
  await until('code', 'secret', [])
  t.same((await postings('code', 'second')).sort(), ['ana 2', 'ben 1'])
})

t.test('after a crash, it indexes what was not flushed, and segments that it lost', async (t) => {
  await settled()
  await put(ben, 'b4', 'late', { flush: false })
  const terms = join(config.dataDir, 'search', 'terms', 'files')
  const [lost] = readdirSync(terms, { recursive: true }).filter((name) => name.length > 2)
  writeFileSync(join(terms, lost), 'damaged')
  await scene.crashCustodian()
  t.match(await settled(), { records: 3, unreadable: 0, failure: null })
  t.same((await postings('type', 'Observation')).sort(), ['ana 2', 'ben 1', 'ben 1'])
})

t.test('lost keys start a new index', async (t) => {
  const before = await published()
  rmSync(join(config.dataDir, 'search', 'keys'), { recursive: true })
  await scene.crashCustodian()
  await settled()
  t.notSame((await published()).dealing.commitments[0][0], before.dealing.commitments[0][0])
  t.same(await postings('code', 'late'), ['ben 1'])
  t.same(await postings('identifier', 'urn:mrn|4711'), ['ana 0†'])
})

t.test('the command counts format 1 records, and rebuilds', async (t) => {
  await put(ben, 'b5', 'old', { format: 1 })
  t.match(await run('search', 'index'), /3 records indexed[^]*1 record in format 1/)
  t.same(await found('late'), [1, false, 'SEARCH_INDEX_INCOMPLETE'])
  await run('record', 'repack', '--subject', ben.id)
  t.same(await found('late'), [1, true])
  t.same(await postings('code', 'old-part'), ['ben 2'])
  const { dealing } = JSON.parse(await run('search', 'index', '--status', '--json'))
  const rebuilt = JSON.parse(await run('search', 'index', '--rebuild', '--json'))
  t.match(rebuilt, { records: 4, formatOne: 0, dealing: dealing + 1 })
  // Each step of a rebuild publishes a segment, and a few small ones are not merged.
  t.ok(rebuilt.segments >= 1 && rebuilt.segments <= SMALL_SEGMENTS_MAX)
  t.same(await postings('code', 'old-part'), ['ben 2'])
})

t.test('an erased patient leaves the index', async (t) => {
  await stele.erasePatient(ana.client)
  await until('identifier', 'urn:mrn|4711', [])
  t.same(await postings('code', 'second'), ['ben 1'])
})

t.test('a search waits for a write that nobody flushed, also across a crash', async (t) => {
  for (const code of ['waited', 'crashed']) {
    await put(ben, code, code, { flush: false })
    if (code === 'crashed') await scene.crashCustodian()
    await eventually(() => awaitIndex(door), Boolean)
    t.same(await postings('code', code), ['ben 1'])
  }
})

t.test(
  'a write is indexed if the custodian restarts between its keys and its commit',
  async (t) => {
    const keepPack = door.keepPack.bind(door)
    const keeping = t.capture(door, 'keepPack', async (keys) => {
      keeping.restore()
      await keepPack(keys)
      await scene.crashCustodian()
      await eventually(() => awaitIndex(door), Boolean)
    })
    await put(ben, 'between', 'between', { flush: false })
    await eventually(() => awaitIndex(door), Boolean)
    t.same(await postings('code', 'between'), ['ben 1'])
  },
)

/** Runs an indexer with tiny parts in the custodian's place. `onCall` sees its requests. */
function withIndexer(onCall, work, part = 2) {
  return scene.withoutCustodian(async () => {
    const keys = new CustodianKeys({ directory: config.dataDir }, master)
    async function callSigned(method, ...rest) {
      await onCall(method)
      return client.callSigned(method, ...rest)
    }
    const tasks = new Tasks(logger)
    const { signal } = tasks
    const indexer = new Indexer(
      {
        directory: config.dataDir,
        member: 1,
        masterKey: master,
        sizes: { part, segment: 1_000 },
      },
      { client: { ...client, callSigned }, keys, logger, signal, erasuresApplied: async () => {} },
    )
    await indexer.open()
    tasks.repeat(...indexer.background)
    const idle = () =>
      eventually(
        () => indexer.carryOut('status'),
        (s) => !s.busy && s.waiting === 0,
      )
    try {
      await work(indexer, idle, keys)
    } finally {
      await tasks.stop()
      await indexer.close()
    }
  })
}

t.test('a start scans nothing, and searchers hear of a rebuild', async (t) => {
  await settled()
  const { promise: released, resolve: release } = Promise.withResolvers()
  let scans = 0
  const onCall = (method) => method === 'custody_subjects' && ++scans && released
  await withIndexer(onCall, async (indexer, idle) => {
    await idle()
    t.equal(scans, 0)
    await indexer.carryOut('rebuild')
    await eventually(() => scans, Boolean)
    t.same(await found('late'), [0, false, 'SEARCH_INDEX_INCOMPLETE'])
    release()
    await idle()
    t.same(await found('late'), [1, true])
  })
})

// By now the custodian runs in this process, where it surveys the holders more often.
t.test('a holder that lost its shares gets new ones, and the segments stay', async (t) => {
  await settled()
  const before = await published()
  const { folder } = scene.network.nodes[1]
  const [files] = readdirSync(folder, { recursive: true }).filter((name) =>
    name.endsWith('search/files'),
  )
  rmSync(join(folder, files), { recursive: true })
  const after = await eventually(published, ({ dealing }) => dealing.number > before.dealing.number)
  t.same([after.holders, after.segments], [[1, 2], before.segments])
  t.same((await client.callSigned('index_state', { survey: true })).holding, [1, 2])
  await t.rejects(ana.client.callSigned('index_state', {}), { code: 'RPC_FORBIDDEN' })
})

t.test('those who search by identifier hear of a patient file that cannot be read', async (t) => {
  const gap = async () => (await client.callSigned('index_state', {})).details.gap
  await withIndexer(
    () => {},
    async (indexer, idle, { patients }) => {
      await idle()
      const damage = new SteleError({ code: 'KEY_STORE_DAMAGED', message: 'damaged' })
      const reading = t.capture(patients, 'identity', () => Promise.reject(damage))
      await indexer.carryOut('rebuild')
      await idle()
      t.equal(await gap(), 'backlog')
      t.same(await found('late'), [1, false, 'SEARCH_INDEX_INCOMPLETE'])
      reading.restore()
      await indexer.carryOut('scan')
      await idle()
      t.equal(await gap(), null)
    },
  )
})

t.test('a lost patient file makes no search short without a warning', async (t) => {
  const [cy, di, ed] = await Promise.all([1, 2, 3].map(() => scene.newPatient()))
  const number = ({ id }, value, ...more) =>
    run('identity', 'patient', '--account', id, '--identifier', `urn:mrn|${value}`, ...more)
  await number(cy, 'wrong')
  await number(cy, 'cy', '--replace')
  await Promise.all([number(di, 'di'), number(ed, 'ed')])
  const gap = async () => (await client.callSigned('index_state', {})).details.gap
  const outcome = async () => [(await postings('identifier', 'urn:mrn|cy')).length, await gap()]
  const copies = async () => listCopies((await stele.getChartLog(client, cy.account)).chart)
  await withIndexer(
    () => {},
    async (indexer, idle, keys) => {
      const after = (command) => indexer.carryOut(command).then(idle).then(outcome)
      const lose = ({ account }) => keys.patients.stores[0].delete(account)
      const backUp = () =>
        new Backups(
          { member: 1 },
          { client, keys, logger, signal: new AbortController().signal },
        ).backUp(cy.account)
      await idle()
      await keys.start()
      await lose(cy)
      t.same(await after('scan'), [1, null])
      t.ok(await keys.patients.hasFile(cy.account), 'a scan restores it')

      await lose(cy)
      const outage = t.capture(keys.packs, 'getIntact', async () => undefined)
      await t.rejects(backUp(), { code: 'KEY_STORE_DAMAGED' }, 'no backup replaces an unread one')
      t.same(await after('rebuild'), [0, 'backlog'], 'while its backup does not open')
      outage.restore()
      t.same(await after('scan'), [1, null], 'once it opens')

      await lose(cy)
      await backUp()
      t.ok(await keys.patients.hasFile(cy.account), 'a backup restores it')

      await lose(cy)
      await keys.packs.keepOnly((await copies()).at(-1).pack.pack, new Set())
      t.same(await after('rebuild'), [0, 'backlog'], 'without the keys of its backup')
      await writeRecoveryMark(config.dataDir, (await copies()).at(-1).changedAt)
      t.same(await after('scan'), [0, null], 'after the loss is accepted')
      t.notOk(await keys.patients.hasFile(cy.account), 'a number that was replaced stays away')
      await Promise.all([lose(di), lose(ed), keys.patients.labels.delete(ed.account)])
    },
    // `postings` reads only segments of one part.
    1_000,
  )
  const asked = toIdentity({ identifiers: [{ system: 'urn:mrn', value: 'ed' }] })
  t.same((await door.findAccounts(asked)).map(toHex), [ed.id], 'a lookup restores it')
  await put(di, 'd1', 'other')
  t.match(
    await door.identity(di.account),
    { identifiers: [{ value: 'di' }] },
    'a write restores it',
  )
})

t.test('searchers hear of a change that waits long, and of no other', async (t) => {
  const { promise: released, resolve: release } = Promise.withResolvers()
  const onCall = (method) => method === 'index_charts' && released
  await settled()
  await put(ben, 'slow', 'slow', { flush: false })
  await withIndexer(onCall, async (indexer, idle) => {
    await eventually(
      () => indexer.carryOut('status'),
      ({ waiting }) => waiting > 0,
    )
    t.same(await found('late'), [1, true])
    const queue = new DatabaseSync(join(config.dataDir, 'search', 'progress.db'))
    queue.exec('UPDATE due SET sinceMs = sinceMs - 60000')
    queue.close()
    await eventually(
      () => client.callSigned('index_state', {}),
      ({ details }) => details.gap,
    )
    t.same(await found('slow'), [0, false, 'SEARCH_INDEX_INCOMPLETE'])
    release()
    await idle()
    t.same(await found('slow'), [1, true])
  })
})

t.test('nodes search a segment in parts, and an erasure rewrites one of them', async (t) => {
  // The custodian would merge a fifth segment into one blob, so the other indexer adds it.
  const records = []
  while ((await settled()).segments < SMALL_SEGMENTS_MAX)
    records.push((await put(ben, `p${records.length}`, 'parted')).record)
  await put(ben, 'last', 'parted', { flush: false })
  await withIndexer(
    () => {},
    (_, idle) => idle(),
  )
  const before = await published()
  const blobs = await Promise.all(before.blobs.map((blob) => download(client, blob)))
  const at = blobs.findIndex(beginsHead)
  await t.rejects(download(ben.client, before.blobs[at]), { code: 'RPC_FORBIDDEN' })
  t.same(await found('parted'), [records.length + 1, true])
  await stele.eraseRecords(ben.client, [records[0]])
  const after = await eventually(published, ({ revision }) => revision > before.revision)
  t.same(after.segments, before.segments)
  t.notSame(after.blobs[at], before.blobs[at])
  t.same(await found('parted'), [records.length, true])
})
