/** Runs this checkout's commands in one process, because starting Node costs more than most of them. */
import { CommandLine } from '../helpers/command-lines.ts'
import { Stele } from './network.ts'
import { THIS_CHECKOUT } from './release.ts'

/** Its commands run one after another, so none may wait for a later one. */
export class SteleWithSharedCommands extends Stele {
  readonly #folder: string
  /** By environment, since a running process would miss a new clock or preloaded module. */
  readonly #lines = new Map<string, CommandLine>()

  constructor(folder: string) {
    super(THIS_CHECKOUT, folder)
    this.#folder = folder
  }

  override async run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.#line().run(...args)
    if (code !== 0) throw new Error(`stele ${args.join(' ')} failed:\n${stdout}${stderr}`)
    return stdout
  }

  override async stop(configs?: readonly string[]): Promise<void> {
    const lines = [...this.#lines.values()]
    this.#lines.clear()
    await Promise.all([super.stop(configs), ...lines.map((line) => line.stop())])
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
