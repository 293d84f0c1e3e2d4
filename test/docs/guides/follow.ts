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
  /** Replaces longer text, such as a system folder or another host. It applies before `fill`. */
  replace?: Record<string, string>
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
  const reader = openReader(home, ports, {
    FHIR: fhir,
    TOKEN: read('city-hospital/gateway-token'),
    ANA: accounts.ana[0].account,
    BEN: accounts.ben[0].account,
  })
  await reader.type(printed.match(/^ {2}export .*$/gm)!.join('\n'))
  return reader
}

/** Each guide starts in `home`, which is also `$TOP`. `ports` maps printed ports to free ones. */
export function openReader(home: string, ports: object, variables: object) {
  // By default, curl exits with 0 on an HTTP error.
  writeFileSync(join(home, '.curlrc'), 'fail-with-body\nsilent\nshow-error\nnoproxy = "*"\n')
  const shell = openShell(home, { ...variables, CURL_HOME: home, TOP: home })

  async function follow(t: Test, guide: Guide) {
    const { page, before, after, fill = {}, replace = {} } = guide
    const own = (script?: string) => (script === undefined ? [] : commandsOf(script))
    const steps = blocksOf(page)
      .flatMap(commandsOf)
      .filter((command) => entryFor(command, guide.skip) === undefined)
      .map((command) => entryFor(command, guide.around)?.(command) ?? command)
    let seen = ''
    await shell.type(`cd '${home}'`)
    for (const step of [...own(before), ...steps, ...own(after)]) {
      const local = Object.entries(replace).reduce(
        (text, [printed, used]) => text.replaceAll(printed, used),
        step,
      )
      const command = local.replaceAll(/(?<!\$)\b\w+\b/g, (word) => {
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
  return { follow, ...shell }
}
