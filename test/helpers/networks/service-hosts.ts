// Runs the services of a sample network in few processes. Each service is still the program's own
// command, with its own files and ports, but a process loads and optimizes their code only once.
import { fork } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { INSTITUTIONS } from '../../../cli/demo/people.ts'
import '../home.ts'
import { heightsAt, watchHeights } from '../time/node-heights.ts'

const LOG_END_LENGTH = 2000
const presentFlags = () => process.env['STELE_NODE_FLAGS']

/** False if a signal has frozen or ended a child process. */
export function isAwakeProcess({ pid, exitCode, signalCode }) {
  if (exitCode !== null || signalCode !== null) return false
  return !/^State:\s+[TZ]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
}

/** The hosts whose process has not ended, of all networks. */
const liveHosts = new Set<Host>()

/** The hosts that can answer now. */
export const awakeHosts = () => [...liveHosts].filter((host) => host.isAwake)

/** One process. It ends with this one at the latest. */
class Host {
  flags = presentFlags()
  #log
  #requests = 0
  #waiting = new Map()

  constructor(log) {
    const { NODE_OPTIONS: _preloads, ...env } = process.env
    const stderr = openSync(log, 'a', 0o600)
    this.#log = log
    this.process = fork(join(import.meta.dirname, 'service-host-process.js'), [], {
      execArgv: ['--disable-warning=ExperimentalWarning', ...this.flags.split(' ').filter(Boolean)],
      env: { MALLOC_ARENA_MAX: '2', ...env },
      stdio: ['ignore', 'ignore', stderr, 'ipc'],
    })
    closeSync(stderr)
    this.process.on('message', (answer) => this.#waiting.get(answer.id)(answer))
    this.exited = new Promise((done) => this.process.once('exit', (code) => done(code ?? 128)))
    liveHosts.add(this)
    this.process.once('exit', () => liveHosts.delete(this))
  }

  /** The path of its log, from the network's folder. */
  get name() {
    return join(basename(dirname(this.#log)), basename(this.#log))
  }

  get isAwake() {
    return this.process.connected && isAwakeProcess(this.process)
  }

  get isRunning() {
    return this.process.connected && !this.process.killed
  }

  async ask(request) {
    const id = ++this.#requests
    const answered = new Promise((done) => {
      this.#waiting.set(id, done)
      this.process.send({ id, ...request }, (error) => error && done({ error }))
    })
    const ended = this.exited.then((code) => ({ error: `its process ended with code ${code}` }))
    const { value, error } = await Promise.race([answered, ended])
    if (error === undefined) return value
    const said = readFileSync(this.#log, 'utf8').slice(-LOG_END_LENGTH)
    throw new Error(`could not ${request.action} ${request.config}: ${error}\n${said}`)
  }

  /** Runs an action of the process's `TaskWatch`. */
  askTasks(action, request) {
    return this.ask({ action, config: 'the background tasks', args: request })
  }

  async end() {
    if (this.process.connected) this.process.disconnect()
    await this.exited
  }
}

/**
 * The nodes share one process, and the custodians and gateways another, so that their long
 * computations delay no heartbeat. The logs of both are in the first member's folder.
 */
export class ServiceHosts {
  #hosts = new Map()
  #apart

  /** `apart` names the services that have a process and a log of their own, such as `node 1`. */
  constructor(apart = []) {
    this.#apart = new Set(apart)
  }

  /** Starts the processes of the later services, so that they load while the nodes elect a leader. */
  prepare = async (folders) => {
    for (const folder of folders)
      for (const kind of ['custodian', 'gateway']) this.#place(kind, folder)
  }

  /** Takes the place of `startChild`. The child can also `stopService` and leave its process running. */
  start = async (kind, args, folder) => {
    const { name, isApart, host } = this.#place(kind, folder)
    const config = args[args.indexOf('--config') + 1]
    const ready = await host.ask({ action: 'start', config, args })
    let stopping
    const stopService = () => (stopping ??= host.isRunning && host.ask({ action: 'stop', config }))
    const isAwake = () => host.isRunning && host.isAwake && stopping === undefined
    if (kind === 'node') watchHeights(folder, heightsAt(ready.rpc, isAwake))
    return {
      ready,
      pid: host.process.pid,
      exited: host.exited,
      get process() {
        if (isApart) return host.process
        throw new Error(`${name} shares its process; add it to KILLED in sample-network.ts`)
      },
      get isRunning() {
        return host.isRunning && stopping === undefined
      },
      /** False if its process has ended, or if a new one would preload other modules. */
      get canReuseProcess() {
        return host.isRunning && host.flags === presentFlags()
      },
      stopService,
      async stop() {
        await stopService()
        if (isApart) await host.end()
      },
    }
  }

  #place(kind, folder) {
    const member = INSTITUTIONS.findIndex(({ slug }) => slug === basename(folder)) + 1
    const name = `${kind} ${member}`
    const isApart = this.#apart.has(name)
    const sharedLog = `../${INSTITUTIONS[0].slug}/all-${kind === 'node' ? 'nodes' : 'others'}.log`
    const host = this.#hostOf(join(folder, isApart ? `${kind}.log` : sharedLog))
    return { name, isApart, host }
  }

  #hostOf(log) {
    if (!this.#hosts.get(log)?.isRunning) this.#hosts.set(log, new Host(log))
    return this.#hosts.get(log)
  }

  /** Ends the processes without stopping their services first. */
  async end() {
    await Promise.all(this.#hosts.values().map((host) => host.end()))
  }
}
