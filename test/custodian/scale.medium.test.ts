// A custodian's work does not follow the number of its patients. It counts the files and rows read.
import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { hashCopy } from '../../custodian/backup/backup-copy.ts'
import { Backups } from '../../custodian/backup/backups.ts'
import { destroyAbandoned, destroyErased } from '../../custodian/erasure/destroy-keys.ts'
import { findDuplicates } from '../../custodian/patients/duplicates.ts'
import { Lookup } from '../../custodian/lookup/lookup.ts'
import { CustodianKeys } from '../../custodian/stores/master-key.ts'
import { encodeIdentityFile } from '../../custodian-api/patients/patient-file.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import { bySize } from '../helpers/runner/size.ts'

const SIZES = bySize({ usual: [15, 150], full: [10_000, 100_000] })
t.setTimeout(bySize({ usual: 120_000, full: 3_600_000 }))
const account = (n) => bytes32(`patient ${n}`)
const tagKey = bytes32('tags')
const root = testDirectory(t)

let reads = 0
for (const [{ prototype }, method] of [
  [Lookup, 'read'],
  [EncryptedFiles, 'get'],
]) {
  const real = prototype[method]
  prototype[method] = function (...args) {
    reads++
    return real.apply(this, args)
  }
}
const { entries } = EncryptedFiles.prototype
EncryptedFiles.prototype.entries = async function* (...args) {
  for await (const entry of entries.apply(this, args)) {
    reads++
    yield entry
  }
}

/** Patients 0 to 2 are namesakes, and 0 and 1 have one number. */
async function admit(keys, n) {
  const subject = account(n)
  const identity = toIdentity({
    names: [`Maria ${n < 3 ? 'Quintero' : toHex(subject).slice(0, 8)}`],
    birthDates: [`${n < 3 ? 1930 : 1940 + (n % 80)}-03-04`],
    identifiers: [{ system: 'urn:mrn', value: `M-${n || 1}` }],
  })
  await keys.putTagKey(subject, tagKey)
  await keys.patients.claim(subject, identity, 'confirm')
  await keys.packs.put(
    { subject, pack: subject, entries: [{ slot: 0, key: tagKey, note: tagKey }] },
    0,
  )
  const digest = toHex(hashCopy({ tagKey, file: encodeIdentityFile(identity) }))
  const snapshot = await keys.patients.labels.read(subject, (state) => state)
  await keys.patients.labels.backedUp(subject, snapshot, { digest, revision: 0, copies: [] })
}

async function workAt(t, size) {
  const directory = join(root, String(size))
  const work = {}
  const state = { values: async (asked) => asked, absentAtMs: async () => DAY_MS }
  const parts = { state, logger, signal: new AbortController().signal }
  async function restart() {
    parts.keys?.stop()
    parts.keys = new CustodianKeys({ directory }, tagKey)
    await parts.keys.start()
    for (const store of parts.keys.stores) await store.complete()
    const backups = new Backups({ member: 1 }, { ...parts, signal: new AbortController().signal })
    const due = []
    backups.changed = (subject) => due.push(subject)
    await backups.pass()
    return due
  }
  async function measure(name, task, into = work) {
    const before = reads
    const from = performance.now()
    const result = await task()
    into[name] = reads - before
    t.comment(
      `${size} patients, ${name}: ${into[name]} reads, ${(performance.now() - from).toFixed(1)} ms`,
    )
    return result
  }
  await restart()
  await measure(
    'load',
    () => forEachBounded([...Array(size).keys()], 8, (n) => admit(parts.keys, n)),
    {},
  )
  parts.keys.stop()
  const lookups = join(directory, 'lookups')
  const sizes = readdirSync(lookups).map((name) => statSync(join(lookups, name)).size)
  t.comment(`${size} patients: ${sizes.reduce((a, b) => a + b)} bytes of lookups`)
  rmSync(lookups, { recursive: true })
  t.same(await measure('migration', restart, {}), [])
  await destroyAbandoned(parts, DAY_MS, 5)

  await parts.keys.patients.claim(account(4), toIdentity({ names: ['Maria Lund'] }), 'confirm')
  t.same(await measure('restart', restart), [account(4)], 'the missing backup is found')
  await measure('clean-up', () => destroyAbandoned(parts, DAY_MS, 5))
  const { patients, packs } = parts.keys
  const find = (words, isInside, born = []) =>
    patients.everyone.findByName({ names: [[{ words, isInside }]], born })
  const searches = {
    name: () => patients.search('Maria Quintero'),
    start: () => find(['ma', 'qui'], false),
    part: () => find(['inter'], true),
    born: () => find(['maria'], false, [[{ from: '0000-01-01', to: '1935-12-31' }]]),
  }
  for (const [name, search] of Object.entries(searches))
    t.equal((await measure(`search by ${name}`, search)).length, 3)
  t.equal((await measure('duplicates', () => findDuplicates(patients))).length, 1)

  state.values = async (asked) => asked.map(() => undefined)
  const erasure = { subject: account(2), all: true, packs: [], records: [], timeMs: 1 }
  await measure('erasure', () => destroyErased(parts, [erasure]))
  t.same([(await searches.name()).length, await packs.has(account(2))], [2, false])
  parts.keys.stop()
  return work
}

t.test(
  'a restart, a clean-up, searches and an erasure read as much at ten times the size',
  async (t) => {
    const small = await workAt(t, SIZES[0])
    t.ok(Object.values(small).every((count) => count > 0))
    t.same(await workAt(t, SIZES[1]), small)
  },
)
