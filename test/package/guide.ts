// Runs the commands of the installation guide in bash, as its reader would. Only the ports and the
// two system folders are moved, and words in capitals are copied from earlier output.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePortBase } from '../helpers/networks/site.ts'
import { poll } from '../../primitives/async/retry.ts'

const PAGE = readFileSync(new URL('../../docs/operators/installation.md', import.meta.url), 'utf8')
const COPIED = {
  CODE: /^code +(\S+)\n/m,
  PROPOSAL: /stele member vote (\S+) /,
  NETWORK: /stele member vote .* --network (\S+) /,
  FINGERPRINT: /^fingerprint +(\S+)\n/m,
}

function openTerminal(script, options) {
  const child = spawn('bash', ['-ec', script], options)
  const terminal = { child, output: '', isClosed: false }
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text) => (terminal.output += text))
  const closed = once(child, 'close').finally(() => (terminal.isClosed = true))
  const fail = (what) => new Error(`${what}: ${script}\n${terminal.output}`)
  return Object.assign(terminal, {
    closed,
    async shows(pattern) {
      const until = (found) => found !== null || terminal.isClosed
      const look = async () => pattern.exec(terminal.output)
      const found = await poll(look, { until, pauseMs: 100, attempts: 3000 })
      if (found === null) throw fail(`no ${pattern}`)
      return found[1]
    },
    async succeeds() {
      const [code] = await closed
      if (code !== 0) throw fail(`exit code ${code}`)
      return terminal.output
    },
  })
}

class Guide {
  /** The blocks of commands that have not run yet, by heading. */
  unread = new Map()
  /** The terminals of `stele run`, by folder. */
  running = {}
  #terminals = []
  #host

  constructor(folder, env, portBase) {
    Object.assign(this, { folder, portBase, prefix: join(folder, 'opt'), bin: join(folder, 'bin') })
    mkdirSync(this.bin)
    this.env = { ...env, PATH: `${this.bin}:${env.PATH}`, STELE_PASSPHRASE: 'typed by a person' }
    for (const section of PAGE.split('\n## ')) {
      const blocks = [...section.matchAll(/```sh\n(.*?)\n```/gs)].map(([, block]) => block)
      if (blocks.length > 0) this.unread.set(section.split('\n')[0], blocks)
    }
  }

  port = (printed) => this.portBase + Number(printed) - 8600

  async #open(script) {
    for (const [word, pattern] of Object.entries(COPIED))
      if (script.includes(word)) script = script.replaceAll(word, await this.#host.shows(pattern))
    const moved = script
      .replaceAll(/(?<=--port-base |localhost:)86\d\d/g, this.port)
      .replaceAll('/opt/stele', this.prefix)
      .replaceAll('/usr/local/bin', this.bin)
    const terminal = openTerminal(moved, { cwd: this.folder, env: this.env })
    this.#terminals.push(terminal)
    return terminal
  }

  /** In the reader's first terminal, which keeps its variables. Other terminals lack them. */
  async type(script) {
    const kept = `touch variables; . ./variables; set -a\n${script}\nexport -p > variables`
    return (await this.#open(kept)).succeeds()
  }

  /** Starts a command in a terminal of its own. */
  begin = (line) => this.#open(`exec ${line}`)

  async #meet([first, ...others]) {
    this.#host = await this.#open(first)
    const all = [this.#host, ...(await Promise.all(others.map((line) => this.#open(line))))]
    const read = await Promise.all(all.map((each) => each.shows(COPIED.FINGERPRINT)))
    for (const { child } of all) child.stdin.end(new Set(read).size === 1 ? 'yes\n' : 'no\n')
    await Promise.all(all.map((each) => each.succeeds()))
  }

  async start(lines) {
    for (const line of lines) this.running[line.split(' ').at(-1)] = await this.begin(line)
    await Promise.all(Object.values(this.running).map((each) => each.shows(/ is ready: /)))
  }

  /** Returns what the section's last ordinary block printed. */
  async follow(heading) {
    let output
    for (const block of this.unread.get(heading)) {
      const lines = block.split('\n').filter((line) => !line.startsWith('#'))
      if (lines[0].startsWith('stele run ')) await this.start(lines)
      else if (block.startsWith('# Each in a terminal')) await this.#meet(lines)
      else output = await this.type(block)
    }
    this.unread.delete(heading)
    return output
  }

  async close() {
    for (const { child } of this.#terminals) child.kill('SIGINT')
    await Promise.all(this.#terminals.map(({ closed }) => closed))
  }
}

export const openGuide = async (folder, env) => new Guide(folder, env, await freePortBase(50))
