// Types the commands of a guide into one shell, as a reader does.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { ROOT } from '../../../docs/generate/sources.ts'
import { blocksOf, commandsOf } from './pages.ts'

/** The keys of `skip`, `exits` and `around` are parts of the commands that they apply to. */
export interface Guide {
  page: string
  /** Does what the page's prose asks for, and makes the files that the reader would bring. */
  before?: string
  /** Each placeholder's shell text, or a pattern that finds it in the page's output so far. */
  fill?: Record<string, string | RegExp>
  /** Why a command is not run. */
  skip?: Record<string, string>
  /** Exit codes other than 0. */
  exits?: Record<string, number>
  around?: Record<string, (command: string) => string>
  after?: string
  shows: RegExp[]
}

export const entryFor = <T>(command: string, entries: Record<string, T> = {}) =>
  Object.entries(entries).find(([part]) => command.includes(part))?.[1]

/** A shell that keeps its variables and functions. Closing it stops its background jobs. */
function openShell(cwd: string, variables: object) {
  const { NODE_OPTIONS: _preloads, ...inherited } = process.env
  const env = { ...inherited, ...variables }
  const shell = spawn('bash', [], { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] })
  const ended = once(shell, 'exit')
  const lines = createInterface({ input: shell.stdout })[Symbol.asyncIterator]()
  shell.stdin.write(`exec 2>&1; set -o pipefail; trap 'kill $(jobs -p); wait' EXIT\n`)
  return {
    async type(command: string) {
      shell.stdin.write(`{ ${command}\n} </dev/null; printf '\\nshell status %s\\n' $?\n`)
      let output = ''
      for (let line = await lines.next(); !line.done; line = await lines.next()) {
        const status = /^shell status (\d+)$/.exec(line.value)
        if (status) return { code: Number(status[1]), output }
        output += `${line.value}\n`
      }
      throw new Error(`the shell ended at ${command}\n${output}`)
    },
    async close() {
      shell.stdin.end()
      await ended
    },
  }
}

/** `printed` is the output of `stele up`. Its data appears as `demo` in the new folder `home`. */
export async function startReader(home: string, printed: string) {
  const data = /^data +(\S+)/m.exec(printed)![1]
  const fhir = /http:\S+\/fhir/.exec(printed)![0]
  const [mllp, pages] = await freePorts(2)
  const ports = { 8504: new URL(fhir).port, 2575: mllp, 9000: pages }
  const read = (path: string) => readFileSync(join(data, path), 'utf8').trim()
  const accounts = JSON.parse(read('people/accounts.json'))

  mkdirSync(home)
  symlinkSync(data, join(home, 'demo'))
  for (const name of ['examples', 'docs', 'test'])
    symlinkSync(new URL(name, ROOT), join(home, name))
  // By default, curl exits with 0 on an HTTP error.
  writeFileSync(join(home, '.curlrc'), 'fail-with-body\nsilent\nshow-error\nnoproxy = "*"\n')
  const shell = openShell(home, {
    CURL_HOME: home,
    FHIR: fhir,
    TOKEN: read('city-hospital/gateway-token'),
    ANA: accounts.ana[0].account,
    BEN: accounts.ben[0].account,
  })
  await shell.type(printed.match(/^ {2}export .*$/gm)!.join('\n'))

  async function follow(t: Test, guide: Guide) {
    const { page, before, after, fill = {} } = guide
    const own = (script?: string) => (script === undefined ? [] : commandsOf(script))
    const steps = blocksOf(page)
      .flatMap(commandsOf)
      .filter((command) => entryFor(command, guide.skip) === undefined)
      .map((command) => entryFor(command, guide.around)?.(command) ?? command)
    let seen = ''
    await shell.type(`cd '${home}'`)
    for (const step of [...own(before), ...steps, ...own(after)]) {
      const command = step.replaceAll(/(?<!\$)\b\w+\b/g, (word) => {
        const value = fill[word] ?? ports[word] ?? word
        return value instanceof RegExp ? (value.exec(seen)?.[0] ?? word) : value
      })
      const { code, output } = await shell.type(command)
      seen += output
      const name = step.trim().split(/\n| +#/)[0]
      const details = { command, output: seen.slice(-2_000) }
      if (!t.equal(code, entryFor(step, guide.exits) ?? 0, name, details)) return
    }
    for (const pattern of guide.shows)
      t.ok(pattern.test(seen), `prints ${pattern}`, { output: seen.slice(-2_000) })
  }
  return { follow, close: shell.close }
}
