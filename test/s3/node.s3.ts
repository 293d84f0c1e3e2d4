// One node moves its vault to SeaweedFS, stores charts and a large file there, and reads them
// after the server was killed.
import { createHash, randomBytes } from 'node:crypto'
import { createReadStream, createWriteStream, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import t from 'tap'
import { parseDocument } from 'yaml'
import { openSite } from '../../bench/capacity/site.ts'
import { Cleanup } from '../../bench/cleanup.ts'
import { eraseRecords, getErasureStatus } from '../../client/actions/erasure/erase.ts'
import { S3Client } from '../../host/s3/client.ts'
import { saveWallet } from '../../keystore/wallet-store.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { eventually } from '../helpers/dev.ts'
import { bySize } from '../helpers/runner/size.ts'
import { spawnStele } from '../helpers/stele.ts'
import { filesBelow } from '../vault/fixtures.ts'
import { objectsIn } from '../vault/object-files.ts'
import { restartWith } from './restart-with.ts'
import { sharedSeaweed } from './server.ts'
import { archivedTrail } from './trail-case.ts'

const MIB = 1024 * 1024
/** Above the 256 MiB that the SDK may keep in memory. */
const FILE_MIB = bySize({ usual: 320, full: 1024 })
const PEAK_MIB_MAX = 512
/** No more than the file, so no command can have held it. */
const COMMAND_MIB_MAX = Math.min(FILE_MIB, PEAK_MIB_MAX)
const RESOURCES = 29
const SHORT_ERASURE = `--import=${import.meta.resolve('../helpers/time/short-erasure.js')}`

t.setTimeout(0)
t.test('a node with its vault on S3', { timeout: 880_000 }, async (t) => {
  const cleanup = new Cleanup()
  t.teardown(() => cleanup.run())
  const [seaweed, site] = await Promise.all([sharedSeaweed(t), openSite(cleanup)])
  const { network, hospital } = site
  const { folder, data, rpc } = network.nodes[0].process
  const path = (name) => join(folder, name)
  // `stele verify` and a restarted node must apply the same delay as the node that made the blocks.
  const commands = new CommandLine(folder, { NODE_OPTIONS: SHORT_ERASURE })
  cleanup.add(() => commands.stop())
  const objects = () => Array.fromAsync(new S3Client(seaweed.config).list('blobs/'))
  const isLarge = ({ size }) => size > FILE_MIB * MIB

  /** Runs a command in a process of its own, and checks its memory. */
  async function measured(...args) {
    const env = { STELE_NODE_FLAGS: `--import=${join(import.meta.dirname, 'peak-memory.js')}` }
    const { code, stdout, stderr } = await spawnStele([...args, '--json'], { cwd: folder, env })
    if (code !== 0) throw new Error(`${args.join(' ')}: ${stdout} ${stderr}`)
    const peak = Math.round(Number(/peak KiB: (\d+)/.exec(stderr)[1]) / 1024)
    t.ok(peak < COMMAND_MIB_MAX, `${args[0]} ${args[1]} peaked at ${peak} MiB`)
    return JSON.parse(stdout)
  }

  function nodeMib(field) {
    const status = readFileSync(`/proc/${network.nodes[0].process.pid}/status`, 'utf8')
    return Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)[1]) / 1024)
  }

  // The file comes first, because a new server takes no object yet.
  const written = createHash('sha256')
  await pipeline(
    function* () {
      for (let i = 0; i < FILE_MIB; i++) {
        const piece = randomBytes(MIB)
        written.update(piece)
        yield piece
      }
    },
    createWriteStream(path('scan')),
  )

  const moved = await site.importConsenting(1, RESOURCES)
  const config = parseDocument(readFileSync(path('config.yaml'), 'utf8'))
  config.set('vault', { driver: 's3', s3: seaweed.config })
  writeFileSync(path('config.yaml'), config.toString())
  const move = ['vault', 'move', '--config', 'config.yaml', '--to', 's3', '--delete-source']
  t.match(await commands.run(...move), { code: 1, stderr: /LEDGER_LOCKED/ }, 'not while it runs')
  await network.end(0, 'SIGTERM')
  t.match(await spawnStele(['start', '--config', path('config.yaml')]), {
    code: 1,
    stderr: /VAULT_ELSEWHERE/,
  })
  t.match(await commands.run(...move), { code: 0, stdout: /on s3/, stderr: /copy: (\d+) of \1 / })
  // The flags of other tests trade memory for time, and this test measures a user's memory.
  await restartWith(network, [SHORT_ERASURE])

  const [subject, added] = await site.importConsenting(2, RESOURCES)
  const about = ['--subject', toHex(subject)]
  const put = ['record', 'put', '--config', 'custodian.yaml', '--file', 'scan']
  const resting = nodeMib('VmRSS')
  const { record } = await measured(...put, ...about)
  rmSync(path('scan'))
  const large = (await objects()).filter(isLarge)
  t.equal(large.length, 1, 'the file is in the bucket')
  for (const local of ['blobs', 'partial']) t.strictSame(filesBelow(join(data, 'vault', local)), [])
  t.strictSame(await objectsIn(join(data, 'vault')), [])

  await seaweed.kill()
  const askHashes = () =>
    hospital.client.callSigned('vault_hashes', { blob: large[0].key.slice(-64) }, { retries: 0 })
  await t.rejects(askHashes(), { code: 'VAULT_UNAVAILABLE', retryable: true })
  await seaweed.restart()
  await eventually(askHashes, Boolean)

  await t.resolves(site.read([...moved, added], RESOURCES), 'both charts are complete')
  await saveWallet(path('rao.json'), site.physicianWallet, 'a test passphrase', {
    cost: KEYSTORE_TEST_COST,
  })
  writeFileSync(path('rao.txt'), 'a test passphrase', { mode: 0o600 })
  const reader = ['--wallet', 'rao.json', '--passphrase-file', 'rao.txt', '--reason', 'follow-up']
  const nodes = ['--rpc', rpc, '--genesis', join(network.directory, 'genesis.json')]
  await measured(
    'record',
    'get',
    ...reader,
    ...nodes,
    ...about,
    '--record',
    record,
    '--out',
    'read',
  )
  const read = createHash('sha256')
  for await (const piece of createReadStream(path('read'), { highWaterMark: MIB }))
    read.update(piece)
  t.equal(read.digest('hex'), written.digest('hex'), `${FILE_MIB} MiB came back unchanged`)
  const peak = nodeMib('VmHWM')
  t.ok(peak < PEAK_MIB_MAX, `the node peaked at ${peak} MiB`)
  t.ok(peak - resting < FILE_MIB, `it grew by ${peak - resting} MiB, so it never held the file`)

  const { erasures } = await eraseRecords(hospital.client, [fromHex(record)], { subject })
  t.match(await getErasureStatus(hospital.client, erasures[0].id, { waitMs: 300_000 }), {
    complete: true,
  })
  t.strictSame((await objects()).filter(isLarge), [], 'the erasure deleted the object')

  await network.end(0, 'SIGTERM')
  const verify = async () =>
    JSON.parse(
      (await commands.run('verify', '--data', folder, '--only', 'chain,vault', '--json')).stdout,
    )
  const stored = await objects()
  const report = await verify()
  t.match(report, { sound: true, vault: { blobs: stored.length } })
  t.ok(report.vault.promised > 0)
  const client = new S3Client(seaweed.config)
  await client.put(stored[0].key, randomBytes(stored[0].size))
  for (const { key } of stored.slice(1)) await client.delete(key)
  const codes = new Set((await verify()).findings.map(({ code }) => code))
  t.strictSame([...codes].sort(), ['VAULT_DAMAGED', 'VAULT_NOT_FOUND'])

  await archivedTrail(t, { site, seaweed, commands, config })
})
