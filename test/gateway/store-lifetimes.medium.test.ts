// Erasure and expiry in the stores of all features, on a chain in memory whose state stands in for proofs.
import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import Fastify from 'fastify'
import t from 'tap'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { PortalApi } from '../../gateway/core/api.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { Sweeper } from '../../gateway/core/sweeper.ts'
import { serveFhir } from '../../gateway/fhir-routes.ts'
import { openPartStore } from '../../gateway/fhir/export/spool.ts'
import { ImportJobs } from '../../gateway/fhir/import/jobs.ts'
import { PARTS } from '../../gateway/portal-routes.ts'
import { listEnd } from '../../node/charts/erasure-state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import { eventually } from '../helpers/dev.ts'
import { gatewayAddOns } from '../helpers/networks/add-ons.ts'

const SLOW = { timeout: 300_000 }
const SEED = Number(process.env.STELE_TEST_SEED ?? 1)
const ROOT = join(import.meta.dirname, '../..')
const LATER = 8e12
const PROFILE = { id: 'client lab', kind: 'service' }

/** Every store that an erasure reaches, with one patient's values. `word` stands for her data. */
const valuesOf = (patient, word) => ({
  'access-requests-open': { [patient]: [{ untilMs: LATER, request: word }] },
  'helper-invitations': { [word]: { patient, untilMs: LATER, box: word } },
  'helper-invitations-recent': { [patient]: [{ key: word, untilMs: LATER }] },
  'helper-names': { [patient]: { helper: word } },
  aliases: {
    [patient.slice(0, 32)]: { [`lab Patient/${patient}`]: word },
    [`lab Patient/${word}`]: patient,
  },
  appointments: { [word]: { patient, name: word } },
  beacon: { [patient.slice(0, 8)]: { counted: { [patient]: 1 } } },
  'bulk-import-journal': {
    [`${patient.slice(0, 8)} 0`]: {
      patients: [patient],
      receivedMs: 1,
      end: { stored: { results: [{ issue: { diagnostics: word } }, { warnings: [word] }] } },
    },
  },
  'bulk-import-bodies': { [`${patient.slice(0, 8)} 0`]: word },
  'bulk-imports': {
    [patient.slice(0, 8)]: {
      id: patient.slice(0, 8),
      expiresMs: LATER,
      report: { issue: [{ diagnostics: `line 1: ${word}`, expression: [word] }] },
    },
  },
  claims: { [word]: { patient, record: 'claim', claim: { memberId: word } } },
  connections: {
    [word]: [{ id: 'id', owner: { account: 'doctor' }, charts: [{ account: patient }] }],
  },
  'device-owners': {
    [patient]: { devices: [{ key: word }], notices: [], sealed: 0, stored: 0, flushedMs: LATER },
  },
  'device-spool': { [`${patient} 1`]: { signature: word, points: [], receivedMs: LATER } },
  'drug-patients': { [patient]: [{ serial: word }] },
  'export-parts': { [patient.slice(0, 8)]: [{ subject: patient, text: word }] },
  exports: {
    [patient.slice(0, 8)]: {
      id: patient.slice(0, 8),
      url: `$export?patient=${word}`,
      named: [patient],
      expiresMs: LATER,
    },
  },
  'handover-arrivals': { [patient]: { from: 2, letterUntilMs: LATER, proposal: word } },
  'health-link-files': { [word]: { account: patient } },
  'health-links': { [patient]: [{ id: word, ended: 'revoked', untilMs: LATER }] },
  invitations: { [word]: { invitee: { kind: 'patient' }, account: patient, createdMs: LATER } },
  'lock-intents': { [patient]: { isLocked: true, officer: word, atMs: LATER } },
  'lost-phone-reports': { [word]: { patients: [patient], atMs: LATER } },
  'mail-addresses': { [patient]: { mailbox: { address: word } } },
  'mail-code-counts': { [word]: [{ account: patient, untilMs: LATER }] },
  'mail-codes': { [patient]: { mailbox: { address: word }, untilMs: LATER } },
  'mail-former-addresses': { [patient]: [{ mailbox: { address: word } }] },
  'mail-news': { [`${word} ${patient}`]: { account: 'helper', subject: patient, untilMs: LATER } },
  'mail-news-days': { [word]: { account: patient, sentMs: LATER } },
  'mail-outbox': { [word]: { accounts: ['contact', patient], message: { timeMs: LATER } } },
  'mail-queue': { [word]: { accounts: ['contact', patient], untilMs: LATER } },
  mismatches: { [`caller ${patient}`]: { [word]: LATER } },
  'opening-names': { [word]: { subjects: [patient], box: word, untilMs: LATER } },
  openings: { [patient]: [{ subject: word }] },
  'patient-uploads': { [patient]: [{ id: word }] },
  'patient-writes': { [patient]: { [word]: 1 } },
  'approval-requests': {
    [word]: { id: word, patient, createdMs: LATER, ended: { state: 'expired' } },
  },
  'recoveries-sent': { [word]: { patient, createdMs: LATER, unsent: [], sent: [] } },
  'record-reports': { [patient]: [{ subject: patient, record: 'reported', message: word }] },
  'review-notes': { [word]: { patient, note: { text: word, timeMs: LATER } } },
  'studies-cases': { [patient.slice(0, 8)]: { times: { [patient]: [1] } } },
  'studies-optouts': { [patient.slice(0, 8)]: [patient] },
  'studies-rows': { [word]: { patients: [patient], readMs: LATER, untilMs: LATER } },
  'studies-values': { [word]: { rows: { [patient]: [1] }, readMs: LATER, untilMs: LATER } },
  'subscription-patients': { [word]: { [`patient.identifier=${word}`]: patient } },
  subscriptions: {
    [word]: {
      id: word,
      status: 'off',
      criteria: `Flag?patient.identifier=${word}`,
      grant: { profile: PROFILE },
    },
  },
  transactions: {
    [patient.slice(0, 8)]: {
      atMs: LATER,
      charts: [{ account: patient, resources: [{ text: word }] }],
    },
  },
  'trial-entries': { [word]: { patient } },
  'trial-links': { [patient]: [{ consents: [word] }] },
  'wallet-copies': { [patient]: { id: word } },
  'wallet-copy-ids': { [word]: [patient] },
})
const REACHED = Object.keys(valuesOf('', ''))

function scene(t) {
  const world = new ChartWorld()
  const folder = testDirectory(t)
  const fhir = { port: 8600, url: 'http://127.0.0.1:8600' }
  const portal = { port: 8601, url: 'http://127.0.0.1:8601' }
  writeFileSync(
    join(folder, 'gateway.yaml'),
    JSON.stringify({ version: 1, custodian: 'c.yaml', dataDir: 'data', fhir, portal }),
  )
  const counts = { proofs: 0, reads: 0 }
  const ledger = {
    world,
    last: async () => toHex(listEnd(ledger.world.reader).last ?? new Uint8Array(0)),
    async prove(_context, schema, keys) {
      counts.proofs += keys.length
      return keys.map((key) => ledger.world.state.get(key)).map((row) => row && decode(schema, row))
    },
    proveAll: (...args) => ledger.prove(...args),
    closedAmong: async () => new Set(),
  }
  function start() {
    const chain = { id: world.chain, genesis: world.genesis }
    const client = { chain, nowMs: Date.now, signer: () => ({ id: world.hospital.account }) }
    const parts = { institution: { client }, masterKey: bytes32('key'), rpc: fhir.url, logger }
    const context = new GatewayContext(loadGatewayConfig(join(folder, 'gateway.yaml')), parts)
    const counted = (read) => (arg) => {
      counts.reads++
      return read(arg)
    }
    context.watchTable = (name, table) =>
      name !== 'export-parts'
        ? table
        : {
            get: counted((id) => table.get(id)),
            entries: counted((onDamaged) => table.entries(onDamaged)),
            put: (id, value) => table.put(id, value),
            delete: (id) => table.delete(id),
          }
    return { context, sweeper: new Sweeper(context, ledger) }
  }
  function erase(patient, ...records) {
    const subject = patient.account
    const { code } =
      records.length > 0
        ? ledger.world.call(patient, 'charts', 'erase', { subject, records })
        : ledger.world.call(patient, 'charts', 'eraseAll', { subject })
    if (code !== 'OK') throw new Error(code)
  }
  return { world, ledger, counts, start, erase, at: (...path) => join(folder, ...path) }
}

const entriesOf = async (store) => Array.fromAsync((await store).entries())

t.test(
  "every store says whether it holds patients' data, and the docs name those that keep it",
  async (t) => {
    const docs = readFileSync(join(ROOT, 'docs/reference/records/erasure.md'), 'utf8')
    const rawTables = []
    let count = 0
    for (const path of globSync('{gateway,add-ons/*/gateway}/**/*.ts', { cwd: ROOT })) {
      const source = readFileSync(join(ROOT, path), 'utf8')
      if (source.includes('storage.open(')) rawTables.push(path)
      for (const call of source.split(/(?:ontext|\])\s*\.store(?:<[^(]*>)?\(/).slice(1)) {
        const terms = call.split(/\)\n/, 1)[0]
        const name = /^'(.*?)'/.exec(terms)?.[1]
        count++
        t.match(terms, /NO_PATIENTS|patientsOf|\.\.\.lifetime/i, `${name} in ${path}`)
        if (name === undefined || /NO_PATIENTS|patientsOf: 'none'/.test(terms)) continue
        if (terms.includes("patientsOf: 'kept'"))
          t.ok(docs.includes(`\`${name}\``), `${name} is in the docs`)
        else t.ok(REACHED.includes(name), `${name} has values in this test`)
      }
    }
    t.ok(count > 50)
    const known = [
      'add-ons/studies/gateway/earlier-tables.ts',
      'add-ons/studies/gateway/site-series.ts',
      'gateway/core/store.ts',
      'gateway/portal/imports/imports.ts',
    ]
    t.same(rawTables.sort(), known, 'a table without a store has no lifetime')
  },
)

t.test('an erased patient leaves every store, and the others stay', SLOW, async (t) => {
  const { world, start, erase } = scene(t)
  const patients = ['before', 'during', 'never'].map((when) => {
    const actor = world.enroll(1, 'patient', when)
    return { actor, id: toHex(actor.account), word: `word-${when}` }
  })
  // Without lifetimes, as an earlier release wrote them.
  const { context: earlier } = start()
  for (const { id, word } of patients)
    for (const [name, values] of Object.entries(valuesOf(id, word)))
      for (const entry of Object.entries(values)) await (await earlier.store(name)).put(...entry)
  erase(patients[0].actor)

  const { context, sweeper } = start()
  t.teardown(() => context.stop())
  const api = new PortalApi(Fastify(), context)
  for (const serve of PARTS) await serve(api, context)
  const addOns = await gatewayAddOns()
  for (const { portal } of addOns) await portal(api, context)
  await serveFhir(Fastify(), context, addOns)
  // The start deletes the body of an import that has ended, so the jobs get theirs only now.
  for (const job of context.service(ImportJobs).table.all.values()) job.pages = 1
  // Its parent opens it when that is needed.
  const isOpen = (name) => context.sweeps.has(name) || name === 'wallet-copy-ids'
  await eventually(
    async () => REACHED.filter((name) => !isOpen(name)),
    (closed) => closed.length === 0,
  )
  async function storesWith({ id, word }) {
    const texts = await Promise.all(
      REACHED.map((name) => entriesOf(context.store(name)).then(JSON.stringify)),
    )
    return REACHED.filter((_, at) => texts[at].includes(id) || texts[at].includes(word))
  }
  await sweeper.erase()
  t.same(await Promise.all(patients.map(storesWith)), [[], REACHED, REACHED])
  erase(patients[1].actor)
  await sweeper.erase()
  await sweeper.expire()
  t.same(await Promise.all(patients.map(storesWith)), [[], [], REACHED])
})

t.test('copies of what is erased go after late writes, restarts and restores', SLOW, async (t) => {
  const kinds = [
    'write',
    'write',
    'write',
    'record',
    'record',
    'patient',
    'restart',
    'back up',
    'restore',
    'restore a store',
  ]
  const step = fc.tuple(fc.constantFrom(...kinds), fc.nat(2), fc.constantFrom('a', 'b'))
  for (const steps of await fc.sample(fc.array(step, { minLength: 25, maxLength: 25 }), {
    seed: SEED,
    numRuns: 6,
  })) {
    const { world, start, erase, at } = scene(t)
    const patients = ['ana', 'bo', 'cy'].map((name) => world.enroll(1, 'patient', name))
    for (const { account: subject } of patients) t.equal(world.store(['a', 'b'], { subject }), 'OK')
    const text = JSON.stringify({ meta: { lastUpdated: new Date(Number(world.timeMs)) } })
    const erased = new Set()
    let gateway = start()
    let lines = []
    let backedUp
    for (const [kind, who, name] of steps) {
      const subject = toHex(patients[who].account)
      const record = world.recordId(name, fromHex(subject))
      const version = `${toHex(record)}/1`
      if (kind === 'write') {
        lines = [...lines, { subject, version, text }]
        await (await openPartStore(gateway.context)).put('part', lines)
      } else if (kind === 'patient' && !erased.has(subject)) {
        erase(patients[who])
        erased.add(subject)
      } else if (kind === 'record' && !erased.has(subject) && !erased.has(version)) {
        erase(patients[who], record)
        erased.add(version)
      } else if (kind === 'back up' && !backedUp && lines.length > 0) {
        cpSync(at('data'), at('backup'), { recursive: true })
        backedUp = lines
      } else if (kind.startsWith('restore') && backedUp) {
        const part = kind === 'restore' ? '' : 'export-parts'
        rmSync(at('data', part), { recursive: true })
        cpSync(at('backup', part), at('data', part), { recursive: true })
        lines = backedUp
      }
      if (kind.startsWith('rest')) gateway = start()
      const parts = await openPartStore(gateway.context)
      await gateway.sweeper.erase()
      lines = lines.filter((line) => !erased.has(line.subject) && !erased.has(line.version))
      t.strictSame((await parts.get('part')) ?? [], lines, `${kind}, with the seed ${SEED}`)
    }
  }
})

t.test('a routine erasure opens no value, and a restart proves nothing again', SLOW, async (t) => {
  const { world, ledger, counts, start, erase } = scene(t)
  const subject = toHex(world.patient.account)
  const copy = fromHex(toHex(Buffer.from('copy'.padEnd(16))) + subject.slice(0, 32))
  t.equal(world.store([{ name: 'copy', record: copy }]), 'OK')
  const lineOf = (name) => ({
    subject,
    version: `${toHex(world.recordId(name))}/1`,
    text: JSON.stringify({ meta: { lastUpdated: new Date(Number(world.timeMs) + 1) } }),
  })
  const old = ['0 0', '4 249'].map(lineOf)
  const first = start()
  await (await openPartStore(first.context)).put('part', old)
  await first.sweeper.erase()
  counts.reads = 0
  erase(world.patient, copy)
  erase(world.enroll(1, 'patient', 'another'))
  await first.sweeper.erase()
  t.equal(counts.reads, 0)

  // More than one page of the stored list.
  for (let pack = 0; pack < 5; pack++) {
    const names = Array.from({ length: 250 }, (_, at) => `${pack} ${at}`)
    t.equal(world.store(names), 'OK')
    erase(world.patient, ...names.map((name) => world.recordId(name)))
    await first.sweeper.erase()
  }
  counts.proofs = 0
  const { context, sweeper } = start()
  const parts = await openPartStore(context)
  await parts.put('part', [...old, lineOf('0 0')])
  await sweeper.erase()
  t.same(await parts.get('part'), [lineOf('0 0')], 'a version from after the erasure stays')
  t.equal(counts.proofs, 0)

  ledger.world = new ChartWorld()
  await parts.put('part', old)
  await sweeper.erase()
  t.same(await parts.get('part'), old, 'a recovered chain lacks those erasures')
  erase(ledger.world.patient)
  await sweeper.erase()
  t.same(await parts.get('part'), [])
})

t.test('values expire by a confirmed clock, beside damaged and failing ones', SLOW, async (t) => {
  const { ledger, start, at } = scene(t)
  const earlier = await start().context.store('things')
  for (const key of 'abcdefgh') await earlier.put(key, 1)
  for (const path of globSync(at('data/things/files/*/*'))) writeFileSync(path, 'damaged')
  const values = { failing: 1, old: 1, renewed: 1, young: LATER }
  for (const entry of Object.entries(values)) await earlier.put(...entry)
  const { context, sweeper } = start()
  let isFailing = true
  const store = await context.store('things', {
    expiresAt: (atMs) => atMs,
    async without(_value, _ended, key) {
      if (key === 'failing' && isFailing) throw new Error('disk')
      if (key === 'renewed') await store.put(key, LATER)
    },
  })
  const left = () => Promise.all(Object.keys(values).map((key) => store.get(key)))
  const { last } = ledger
  ledger.last = () => Promise.reject(new Error('clock'))
  await t.rejects(sweeper.expire(), /clock/)
  t.strictSame(await left(), Object.values(values))
  ledger.last = last
  await t.rejects(sweeper.expire(), /disk/)
  t.strictSame(await left(), [1, undefined, LATER, LATER])
  isFailing = false
  await sweeper.expire()
  t.equal(await store.get('failing'), undefined)
})
