/**
 * Runs the fixture's network through the `node/stele` launcher of a checkout. The generator uses
 * the released checkout, and the test uses this one.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseDocument } from 'yaml'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import '../helpers/home.ts'
// The fixtures' wallets have the real cost, and the readings open them many times.
import '../helpers/preloads/remember-keys.js'

export const MEMBERS = ['city-hospital', 'lake-clinic', 'north-lab', 'research-institute'] as const
/** The first member stores the records and runs the only custodian. */
export const CUSTODIAN_CONFIG = `${MEMBERS[0]}/custodian.yaml`

/** Ends a hang. A healthy network needs a small fraction of this. */
const WAIT_MS_MAX = 120_000

/** Runs the commands of one checkout in one folder. */
export class Stele {
  readonly #launcher: string
  readonly #folder: string
  /** By configuration file, or `up`. */
  readonly #stops = new Map<string, () => Promise<void>>()

  constructor(checkout: string, folder: string) {
    this.#launcher = join(checkout, 'node/stele')
    this.#folder = folder
  }

  /** Runs a command and returns its standard output. Throws unless it exits with 0. */
  run(...args: string[]): Promise<string> {
    return new Promise((resolve, reject) => {
      const options = { cwd: this.#folder, timeout: WAIT_MS_MAX }
      execFile(this.#launcher, args, options, (error, stdout, stderr) => {
        if (error === null) resolve(stdout)
        else
          reject(new Error(`stele ${args.join(' ')} failed:\n${stdout}${stderr}`, { cause: error }))
      })
    })
  }

  /** Runs a command with `--json` and parses its output. */
  async json<T = Record<string, unknown>>(...args: string[]): Promise<T> {
    return JSON.parse(await this.run(...args, '--json')) as T
  }

  /** Starts the nodes and the custodian on free ports, and waits until all are ready. */
  async startNetwork({ members = [...MEMBERS], interrupted = false } = {}): Promise<
    { rpc: string; metrics: string }[]
  > {
    // A restarted node keeps its RPC port. With port 0, any other socket could get it meanwhile.
    const rpcPorts = await freePorts(members.length)
    // Genesis fixes the peer addresses, so each node gets a route to every peer's real port.
    const addresses = (await freePorts(members.length)).map((port) => `/ip4/127.0.0.1/tcp/${port}`)
    const routes = addresses.map((address, i) => `${i + 1}=${address}`)
    const nodes = await Promise.all(
      members.map(async (member, i) => {
        const config = `${member}/config.yaml`
        this.configure(config, {
          'p2p.listen': [addresses[i]],
          'p2p.routes': routes,
          'rpc.port': rpcPorts[i],
          'admin.port': 0,
        })
        if (interrupted && i === 0) await this.killWhileIndexing('start', config, 'uses')
        return this.start<{ rpc: string; metrics: string }>('start', config)
      }),
    )
    this.configure(CUSTODIAN_CONFIG, { rpc: nodes[0]!.rpc })
    if (interrupted) await this.killWhileIndexing('custodian', CUSTODIAN_CONFIG, 'rows')
    await Promise.all([
      this.start('custodian', CUSTODIAN_CONFIG),
      ...nodes.map(({ metrics }) => waitUntilReady(metrics)),
    ])
    return nodes
  }

  /**
   * Starts a server on released data, and kills it in the middle of filling each of these tables of
   * its indexes. They fill side by side, so the kills come in the order in which they begin.
   */
  async killWhileIndexing(command: string, config: string, ...tables: string[]): Promise<void> {
    const preload = `--import=${new URL('die-at-write.js', import.meta.url)}`
    const flags = `${process.env['STELE_NODE_FLAGS']} ${preload}`
    const env = { ...process.env, STELE_NODE_FLAGS: flags, COMPAT_FATAL_TABLES: tables.join() }
    const options = { cwd: this.#folder, timeout: WAIT_MS_MAX, env }
    const killedAt = await new Promise<string>((resolve, reject) => {
      execFile(this.#launcher, [command, '--config', config], options, (error, output, log) => {
        const table = output.split('\n').at(-1)!
        if (error?.signal === 'SIGKILL' && tables.includes(table)) resolve(table)
        else reject(new Error(`stele ${command} did not fill ${tables.join(' or ')}:\n${log}`))
      })
    })
    const left = tables.filter((each) => each !== killedAt)
    if (left.length > 0) await this.killWhileIndexing(command, config, ...left)
  }

  /** Stops these processes, or all that this object started. Throws unless all exit with 0. */
  async stop(configs: readonly string[] = [...this.#stops.keys()]): Promise<void> {
    const results = await Promise.allSettled(configs.map((config) => this.#stops.get(config)!()))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  /** Sets keys such as `rpc.port` in a YAML file and leaves the other keys as they are. */
  configure(file: string, values: Readonly<Record<string, unknown>>): void {
    const path = join(this.#folder, file)
    const document = parseDocument(readFileSync(path, 'utf8'))
    for (const [key, value] of Object.entries(values)) document.setIn(key.split('.'), value)
    writeFileSync(path, document.toString())
  }

  /** Starts a server and returns the line of JSON that it prints once it listens. */
  start<T>(command: string, config: string): Promise<T> {
    return this.#serve(config, [command, '--config', config])
  }

  /** Starts `stele up` on the folder, and returns its line of JSON. */
  up<T>(...flags: string[]): Promise<T> {
    return this.#serve('up', ['up', '--data', '.', ...flags])
  }

  /** Stops one service that `up` has started, given its configuration file and its process. */
  stopPartOfUp(_config: string, pid: number): Promise<void> {
    return stopProcess(pid)
  }

  async #serve<T>(name: string, args: string[]): Promise<T> {
    const child = spawn(this.#launcher, [...args, '--json'], {
      cwd: this.#folder,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const closed = once(child, 'close')
    let log = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => (log += text))
    const failure = (what: string) => new Error(`stele ${args.join(' ')} ${what}\n${log}`)

    this.#stops.set(name, async () => {
      this.#stops.delete(name)
      child.kill('SIGTERM')
      const timer = setTimeout(() => child.kill('SIGKILL'), WAIT_MS_MAX)
      const [code, signal] = await closed.finally(() => clearTimeout(timer))
      if (code !== 0) throw failure(`exited with ${code ?? signal}`)
    })

    const signal = AbortSignal.timeout(WAIT_MS_MAX)
    for await (const line of createInterface({ input: child.stdout, signal })) {
      const ready = JSON.parse(line) as T & { error?: unknown; held?: unknown }
      if (ready.error !== undefined || ready.held !== undefined) throw failure(`reported ${line}`)
      return ready
    }
    throw failure('did not start')
  }
}

/** A vote on an upgrade lapses after so many blocks, and takes effect soon. Call it before a node starts. */
export function shortenVotes(blocks: number): void {
  const preload = new URL(`short-vote.js?blocks=${blocks}`, import.meta.url)
  process.env['STELE_NODE_FLAGS'] += ` --import=${preload}`
}

/** Polls until `check` returns true. An error in `check` ends the wait. */
export async function waitUntil(what: string, check: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + WAIT_MS_MAX
  // Many checks make the nodes work, so a long wait asks less often.
  for (let pauseMs = 50; !(await check()); pauseMs = Math.min(1.5 * pauseMs, 500)) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${what}`)
    await sleep(pauseMs)
  }
}

/** Waits until a service is ready. `metrics` is the URL of its admin listener. */
export function waitUntilReady(metrics: string): Promise<void> {
  return waitUntil(`${metrics}/readyz to return 200`, async () => {
    const response = await fetch(`${metrics}/readyz`)
    await response.text()
    return response.ok
  })
}

/** Stops a process that `stele up` has started, and waits for its end. */
export async function stopProcess(pid: number): Promise<void> {
  process.kill(pid)
  await waitUntil(`process ${pid} to stop`, async () => !isRunning(pid))
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    if (error.code === 'ESRCH') return false
    throw error
  }
}
