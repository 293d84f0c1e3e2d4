import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import t from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import type { Logger } from '../../../primitives/ports.ts'
import { BLOB_REPAIR_DEFAULTS, BlobRepair } from '../../../node/records/repair-blobs.ts'
import type { BlobRepairOptions, BlobRepairPorts } from '../../../node/records/repair-blobs.ts'
import { createCluster } from '../../vault/cluster.ts'
import type { Vault } from '../../vault/cluster.ts'
import { filesBelow, makeBlob, putAll, random } from '../../vault/fixtures.ts'
import { until } from '../../helpers/cluster.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'
import { manualTimers } from '../../helpers/time/manual-timers.ts'
import { testDirectory } from '../../helpers/directory.ts'

const clock = { monotonicMs: () => performance.now() }
const repairOf = ({ store, reader, repair }: Vault, options: Partial<BlobRepairOptions> = {}, logger: Logger = silentLogger): BlobRepair => new BlobRepair({ ...BLOB_REPAIR_DEFAULTS, ...options }, { store, reader, repair, clock, logger })

function flip({ directory }: Vault, blob: Uint8Array, at: number): void {
  const path = filesBelow(directory).find((name) => basename(name) === toHex(blob))!
  const content = readFileSync(path)
  content[at]! ^= 1
  writeFileSync(path, content)
}

t.test('a damaged blob that no other member has is never served, and the damage stays named', async (t) => {
  const cluster = await createCluster(testDirectory(t), 2)
  t.teardown(() => cluster.stop())
  const blob = makeBlob(0, 500)
  await putAll(cluster.vaults[0]!.store, blob)
  flip(cluster.vaults[0]!, blob.ref.blob, 7)
  const blobs = repairOf(cluster.vaults[0]!)
  await t.rejects(blobs.chunk(blob.ref.blob, 0), { code: 'VAULT_DAMAGED' })
  await t.rejects(blobs.chunk(random.bytes(32), 0), { code: 'VAULT_NOT_FOUND' })
  await blobs.stop()
})

t.test('a damaged chunk is served intact from another member and mended here', async (t) => {
  const cluster = await createCluster(testDirectory(t), 3)
  t.teardown(() => cluster.stop())
  const [first] = cluster.vaults
  const blob = makeBlob(1, 500)
  await putAll(first!.store, blob)
  await first!.replicator.replicate(random.bytes(32), 1, [blob.ref])
  flip(first!, blob.ref.blob, 7)
  const blobs = repairOf(first!)
  t.ok(Buffer.from(await blobs.chunk(blob.ref.blob, 0)).equals(blob.chunks[0]!), 'the bytes are the right ones')
  t.same((await blobs.hashes(blob.ref.blob)).hashes, blob.hashes)
  await waitUntilSound(first!, blob.ref.blob)
  await blobs.stop()
})

async function waitUntilSound({ store }: Vault, blob: Uint8Array): Promise<void> {
  while ((await store.verify(blob)).length > 0) await new Promise((resolve) => setImmediate(resolve))
}

t.test('a vault without room for what it lacks is read back all the same', async (t) => {
  let scrubs = 0
  const told: unknown[] = []
  const full = { removeUnnamed: () => Promise.resolve(0), complete: () => Promise.reject(new SteleError({ code: 'VAULT_QUOTA', message: 'the vault is full' })) }
  const repair = { scrub: () => Promise.resolve({ blobs: ++scrubs, repaired: [], unrepaired: [] }) }
  const blobs = new BlobRepair({ ...BLOB_REPAIR_DEFAULTS, scrubFirstMs: 0, scrubIntervalMs: 1 }, { copies: full, repair, clock, logger: { ...silentLogger, error: (fields: unknown) => told.push(fields) } } as unknown as BlobRepairPorts)
  blobs.start()
  await until(() => scrubs > 1)
  await blobs.stop()
  t.ok(told.length > 0)
  for (const each of told) t.match(each, { error: { code: 'VAULT_QUOTA' } })
})

t.test('copies are completed while a scrub goes on, and the scrub resumes after a restart', async (t) => {
  const [places, progress] = [[], []]
  const scrubPath = join(testDirectory(t), 'scrub')
  const next = Buffer.alloc(32).fill(0x40, 0, 1)
  const metrics = { passProgress: { set: (value, { pass }) => pass === 'scrub' && progress.push(value) } }
  for (let start = 0; start < 2; start++) {
    let completed = 0
    const copies = { removeUnnamed: () => Promise.resolve(0), complete: () => Promise.resolve({ fetched: ++completed, missing: 0 }) }
    const repair = {
      scrub: (signal: AbortSignal, _pause: unknown, from: Uint8Array) => new Promise((resolve, reject) => {
        if (from === undefined) return resolve({ blobs: 1, repaired: [], unrepaired: [], next })
        places.push(toHex(from))
        signal.addEventListener('abort', () => reject(signal.reason as Error))
      }),
    }
    const blobs = new BlobRepair({ ...BLOB_REPAIR_DEFAULTS, scrubFirstMs: 0, scrubIntervalMs: 1, scrubPath }, { copies, repair, metrics, clock, logger: silentLogger } as unknown as BlobRepairPorts)
    blobs.start()
    await until(() => completed > 1 && places.length > start)
    await blobs.stop()
  }
  t.same([places, progress], [[toHex(next), toHex(next)], [0.25]])
})

t.test('the scrub is paced by reads for small blobs, and by bytes for large ones', async (t) => {
  const advance = manualTimers(t, (ms) => ms >= 1_000)
  const done = []
  const started = Promise.withResolvers()
  const scrub = async (_signal, pace) => {
    started.resolve()
    await Promise.all([1, 1, 5_000].map((bytes, i) => pace(bytes).then(() => done.push(i))))
    return { blobs: 3, repaired: [], unrepaired: [] }
  }
  const blobs = new BlobRepair({ ...BLOB_REPAIR_DEFAULTS, scrubFirstMs: 0, scrubReadsPerSecond: 1, scrubBytesPerSecond: 1_000 }, { repair: { scrub }, clock: { monotonicMs: () => 0 }, logger: silentLogger })
  blobs.start()
  await started.promise
  for (const [ms, count] of [[999, 1], [1, 2], [4_999, 2], [1, 3]]) {
    advance(ms)
    await new Promise(setImmediate)
    t.equal(done.length, count)
  }
  await blobs.stop()
})

t.test('the scrub finds and mends what nobody has read, again and again, and stops when told', async (t) => {
  const cluster = await createCluster(testDirectory(t), 2)
  t.teardown(() => cluster.stop())
  const [first] = cluster.vaults
  const blob = makeBlob(0, 500)
  await putAll(first!.store, blob)
  await first!.replicator.replicate(random.bytes(32), 1, [blob.ref])
  let passed = (): void => {}
  const log = keepingLogger(({ phrase }) => { if (phrase === 'all blobs were read back') passed() })
  const nextPass = (): Promise<void> => new Promise((resolve) => { passed = resolve })
  const blobs = repairOf(first!, { scrubFirstMs: 1, scrubIntervalMs: 1 }, log.logger)
  const pass = nextPass()
  blobs.start()
  await pass
  flip(first!, blob.ref.blob, 9)
  flip(first!, blob.ref.blob, Number(blob.ref.size) + 1)
  await nextPass()
  await nextPass()
  await blobs.stop()
  t.ok(log.lines.some(({ fields }) => fields['repaired'] === 2))
  t.same(await first!.store.verify(blob.ref.blob), [])
  const { length } = log.lines
  await new Promise((resolve) => setTimeout(resolve, 20))
  t.equal(log.lines.length, length, 'nothing runs after the stop')
})
