/**
 * Runs this checkout's commands in one process, and its services in two more, because starting Node
 * and warming it up cost more than most of their work.
 */
import assert from 'node:assert/strict'
import { dirname, join, relative } from 'node:path'
import { CommandLine } from '../helpers/command-lines.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { Stele } from './network.ts'
import { THIS_CHECKOUT } from './release.ts'

/** Its commands run one after another, so none may wait for a later one. */
export class SteleInSharedProcesses extends Stele {
  readonly #folder: string
  /** By environment, since a running process would miss a new clock or preloaded module. */
  readonly #lines = new Map<string, CommandLine>()
  readonly #hosts = new ServiceHosts()
  /** The running services by configuration file, in the order of their start. */
  readonly #services = new Map()
  #network

  constructor(folder: string) {
    super(THIS_CHECKOUT, folder)
    this.#folder = folder
  }

  override async run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#line().run(...args)
    if (code !== 0) throw new Error(`stele ${args.join(' ')} failed:\n${stdout}${stderr}`)
    return stdout
  }

  override async start<T>(command: string, config: string): Promise<T> {
    const path = join(this.#folder, config)
    const kind = command === 'start' ? 'node' : command
    const { ready } = await this.#launch(kind, [command, '--config', path, '--json'], dirname(path))
    return ready
  }

  /** Takes the steps of `stele up` without options. */
  override async up<T>(): Promise<T> {
    const { SampleNetwork } = await import('../../cli/demo/sample-network.ts')
    const { saveContext } = await import('../../cli/demo/sample-context.ts')
    const { readyJson } = await import('../../cli/demo/up-output.ts')
    this.#network = new SampleNetwork(this.#folder)
    await this.#network.start({
      hasFeed: true,
      launch: this.#launch,
      signal: new AbortController().signal,
      onProgress: () => {},
      onWarning: console.error,
    })
    const context = await saveContext(this.#network, process.env['STELE_CONTEXTS']!)
    return readyJson(this.#network, context) as T
  }

  override stopPartOfUp(config: string): Promise<void> {
    return this.stop([config])
  }

  override async stop(configs?: readonly string[]): Promise<void> {
    try {
      for (const config of configs ?? [...this.#services.keys()].reverse()) {
        const service = this.#services.get(config)
        this.#services.delete(config)
        assert.ok(service.isRunning, `the process of ${config} has ended by itself`)
        await service.stop()
      }
    } finally {
      if (configs === undefined) await this.#endProcesses()
    }
  }

  async #endProcesses(): Promise<void> {
    await Promise.all([this.#hosts.end(), ...this.#lines.values().map((line) => line.stop())])
    this.#lines.clear()
    await this.#network?.stop()
    this.#network = undefined
  }

  readonly #launch = async (kind: string, args: string[], folder: string) => {
    const service = await this.#hosts.start(kind, args, folder)
    const config = relative(this.#folder, args[args.indexOf('--config') + 1]!)
    this.#services.set(config, service)
    assert.equal(service.ready.held, undefined)
    return service
  }

  #line(): CommandLine {
    const key = JSON.stringify(process.env)
    if (!this.#lines.has(key)) {
      const preloads = process.env['STELE_NODE_FLAGS']?.match(/--import=\S+/g) ?? []
      this.#lines.set(key, new CommandLine(this.#folder, { NODE_OPTIONS: preloads.join(' ') }))
    }
    return this.#lines.get(key)!
  }
}
