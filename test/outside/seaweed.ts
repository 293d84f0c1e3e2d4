// Runs a real SeaweedFS server on loopback, as the S3 store of tests.
import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { S3Client } from '../../host/s3/client.ts'
import type { S3Config } from '../../host/s3/config.ts'
import { S3Transport } from '../../host/s3/transport.ts'
import { installed, run } from './cache.ts'

const PACKAGE = 'seaweedfs=4.18'
const START_MS_MAX = 240_000

const isOnPath = (program: string, flag: string) => spawnSync(program, [flag]).error === undefined

/** The `weed` program: conda-forge's if micromamba is installed, otherwise the one on the PATH. */
export async function installSeaweed(): Promise<string> {
  if (!isOnPath('micromamba', '--version')) {
    if (isOnPath('weed', 'version')) return 'weed'
    throw new Error(
      'The S3 tests need SeaweedFS. Install micromamba (https://mamba.readthedocs.io), which ' +
        'fetches it from conda-forge, or put `weed` of SeaweedFS 4.18 on the PATH.',
    )
  }
  const channel = ['--override-channels', '-c', 'conda-forge']
  const folder = await installed('seaweedfs', PACKAGE, (folder) =>
    run('micromamba', ['create', '-y', '-q', '-p', join(folder, 'env'), ...channel, PACKAGE]),
  )
  return join(folder, 'env/bin/weed')
}

export interface Seaweed {
  /** An existing bucket, with its credentials in a file. */
  readonly config: S3Config & { readonly credentialsFile: string }
  /** Creates another bucket. */
  bucket(name: string): Promise<S3Config>
  /** Kills the server and keeps its data. */
  kill(): Promise<void>
  /** Starts it again on the same ports, after killing it if it runs. */
  restart(): Promise<void>
  /** Kills it and removes its data. */
  stop(): Promise<void>
}

export async function startSeaweed(): Promise<Seaweed> {
  const weed = await installSeaweed()
  const folder = mkdtempSync(join(tmpdir(), 'stele-s3-'))
  const path = (name: string) => join(folder, name)
  const ports = await freePorts(8)
  const accessKey = randomBytes(8).toString('hex')
  const secretKey = randomBytes(16).toString('hex')
  const actions = ['Admin', 'Read', 'Write', 'List']
  const identities = [{ name: 'stele', credentials: [{ accessKey, secretKey }], actions }]
  writeFileSync(path('s3.json'), JSON.stringify({ identities }))
  const credentials = `aws_access_key_id = ${accessKey}\naws_secret_access_key = ${secretKey}\n`
  writeFileSync(path('credentials'), credentials, { mode: 0o600 })
  const config = {
    endpoint: `http://127.0.0.1:${ports[6]}`,
    bucket: 'stele',
    credentialsFile: path('credentials'),
  }
  const args = [
    ...['server', `-dir=${folder}`, '-s3', `-s3.config=${path('s3.json')}`],
    // By default it listens on the machine's outside address, and may report usage.
    ...['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-s3.ip.bind=127.0.0.1'],
    ...['-master.telemetry=false', '-s3.port.iceberg=0'],
    ...['master', 'volume', 'filer', 's3'].flatMap((part, i) => [
      `-${part}.port=${ports[2 * i]}`,
      `-${part}.port.grpc=${ports[2 * i + 1]}`,
    ]),
    ...[`-filer.localSocket=${path('filer.sock')}`, `-s3.localSocket=${path('s3.sock')}`],
    // One master needs no election, which would delay each restart.
    ...['-master.peers=none', '-master.volumeSizeLimitMB=1024', '-volume.max=100'],
  ]
  let child: ChildProcess | undefined
  const isRunning = () => child?.exitCode === null && child.signalCode === null
  const killNow = () => child?.kill('SIGKILL')
  process.on('exit', killNow)

  // A polite stop takes 30 s.
  async function kill() {
    if (isRunning() && killNow()) await once(child!, 'exit')
  }

  async function stop() {
    await kill()
    process.off('exit', killNow)
    rmSync(folder, { recursive: true, force: true })
  }

  async function bucket(name: string) {
    const created = { ...config, bucket: name }
    await new S3Transport(created, { attempts: 1 }).send({ method: 'PUT', accept: [409] })
    return created
  }

  async function restart() {
    await kill()
    const log = openSync(path('log'), 'a')
    child = spawn(weed, args, { cwd: folder, stdio: ['ignore', log, log] })
    closeSync(log)
    const probe = new S3Client({ ...config, bucket: 'probe' }, { attempts: 1 })
    for (const deadline = Date.now() + START_MS_MAX; ; await sleep(200)) {
      try {
        await bucket('probe')
        await bucket(config.bucket)
        await probe.put('ready', randomBytes(4096))
        await probe.get('ready')
        return
      } catch (cause) {
        if (isRunning() && Date.now() < deadline) continue
        const output = readFileSync(path('log'), 'utf8').slice(-3000)
        await stop()
        throw new Error(`SeaweedFS did not start:\n${output}`, { cause })
      }
    }
  }

  await restart()
  return { config, bucket, kill, restart, stop }
}

if (import.meta.main) console.log(await installSeaweed())
