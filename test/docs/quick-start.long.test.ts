// Runs the commands of docs/quick-start.md and docs/staff/enrolment.md on the network of `npm start`, and
// compares what they print with the output that the pages show. Then it follows the guides of
// guides/followed.ts, and stops the network. At full size, the tours of guides/tours.ts come last.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import type { Test } from 'tap'
import { TO_TRY } from '../../cli/demo/up-output.ts'
import { changeContexts, readContexts } from '../../cli/support/contexts/context-file.ts'
import { ROOT } from '../../docs/generate/sources.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { bySize } from '../helpers/runner/size.ts'
import { processesOf, startUp } from '../helpers/networks/up.ts'
import { startReader } from './guides/follow.ts'
import { FURTHER, USUAL } from './guides/followed.ts'
import { TOURS } from './guides/tours.ts'
import { useSdk } from './sdk-cases.ts'

const SLOW = { timeout: 280_000 }
const WHOLE = { timeout: bySize({ usual: 1_200_000, full: 3_600_000 }) }
t.setTimeout(WHOLE.timeout)

function blocks(page: string, language: string) {
  const fenced = new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms')
  const source = readFileSync(new URL(page, ROOT), 'utf8')
  return [...source.matchAll(fenced)].map(([, body]) => body!.trimEnd())
}

/** In a page's output, "…" stands for any text and columns may have any width. */
function patternOf(line: string) {
  const escaped = line.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&')
  return new RegExp(`^${escaped.replaceAll(/ +/g, ' +').replaceAll('…', '.*')}$`)
}

function showsOutput(t: Test, page: string, output: string) {
  const lines = output.split('\n')
  let next = 0
  for (const shown of blocks(page, 'text').flatMap((block) => block.split('\n'))) {
    const pattern = patternOf(shown)
    const found = lines.findIndex((line, i) => i >= next && pattern.test(line))
    t.not(found, -1, shown, { output })
    next = Math.max(next, found + 1)
  }
}

const folder = shortFolder(t)
const contexts = join(folder, 'contexts.json')
/** The context that an earlier `stele up --data` has left. */
const earlier = {
  name: 'dev',
  chain: new Uint8Array(32),
  rpc: ['http://127.0.0.1:8545'],
  genesis: join(folder, 'genesis.json'),
  person: null,
  institution: null,
  people: [],
  institutions: [],
}
writeFileSync(earlier.genesis, '')
await changeContexts(() => ({ current: null, contexts: [earlier] }), contexts)
// Without the flags of tests, every process starts as it does for a user.
const env = { TMPDIR: folder, STELE_CONTEXTS: contexts, STELE_NODE_FLAGS: '' }
const options = bySize({ usual: [], full: ['--features', '--volunteers', '12'] })
const up = startUp(t, options, env, { through: 'npm' })
const printed = await up.printed(/^ready/m)
const exports = printed.match(/^ {2}export .*$/gm)!

/** Runs commands as in another terminal, which knows only the printed `export` lines. */
async function run(commands: readonly string[]) {
  const script = ['exec 2>&1', 'set -euo pipefail', ...exports, ...commands].join('\n')
  const { NODE_OPTIONS: _preloads, ...inherited } = process.env
  const shell = spawn('bash', ['-c', script], {
    cwd: folder,
    env: inherited,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const [output, [code]] = await Promise.all([text(shell.stdout), once(shell, 'exit')])
  return { code, output }
}

t.test('npm start saves its context under a free name, and makes it current', async (t) => {
  t.match(printed, /context +dev-2\n[^]*stele consent grant --as ana/)
  t.equal(readContexts(contexts).current, 'dev-2')
})

t.test('the quick start prints what its page shows', SLOW, async (t) => {
  const [start, ...steps] = blocks('docs/quick-start.md', 'sh')
  t.equal(start, 'npm start')
  t.strictSame(steps, TO_TRY, 'stele up suggests the same commands')
  for (const step of steps) t.match(printed, step)
  const inReadme = blocks('README.md', 'sh')[1]!.match(/^stele .*?(?= +#|$)/gm)
  t.strictSame(inReadme, steps.slice(0, 3), 'and so does the README')

  const { code, output } = await run(steps)
  t.equal(code, 0, 'every command succeeds', { output })
  showsOutput(t, 'docs/quick-start.md', output)
  t.match(output, /Observation .* st-brigid +\(imported\)$/m, 'the chart has the second hospital')

  const own = await run(['stele chart --as ana'])
  t.match(own, { code: 0, output: /depressive/ }, 'Ana sees her restricted diagnosis')
  t.notMatch(output, /depressive|sertraline|immunodef|dolutegravir|lamivudine/i, 'Dr Rao does not')
  const again = await run([steps[1]!])
  t.not(again.code, 0, 'the chart is closed after the revocation', again)
  t.notMatch(again.output, 'Observation')
})

t.test('a new patient and a new clinician are enrolled as the page shows', SLOW, async (t) => {
  copyFileSync(new URL('examples/patient.json', ROOT), join(folder, 'patient.json'))
  const { code, output } = await run(blocks('docs/staff/enrolment.md', 'sh'))
  t.equal(code, 0, 'every command succeeds', { output })
  showsOutput(t, 'docs/staff/enrolment.md', output)
})

// This comes before the guides, which leave City Hospital's gateway stopped.
t.test('the SDK stores a record, and another hospital reads it', SLOW, (t) => {
  const data = /^data +(\S+)/m.exec(printed)![1]
  const fhir = /http:\S+\/fhir/.exec(printed)![0]
  const token = readFileSync(join(data, 'city-hospital/gateway-token'), 'utf8').trim()
  return useSdk(t, { contexts, fhir, token })
})

t.test('the commands of the guides run as printed', WHOLE, async (t) => {
  const reader = await startReader(join(folder, 'reader'), printed)
  t.teardown(reader.close)
  for (const guide of bySize({ usual: USUAL, full: [...USUAL, ...FURTHER] }))
    await t.test(guide.page, SLOW, (t) => reader.follow(t, guide))
})

t.test('SIGTERM leaves no process, folder or context behind', SLOW, async (t) => {
  up.child.kill('SIGTERM')
  await up.ended
  t.strictSame(processesOf(`${folder}/`), [])
  t.strictSame(
    readdirSync(folder).filter((name) => name.startsWith('stele')),
    [],
  )
  t.strictSame(readContexts(contexts), { current: null, contexts: [earlier] })
})

for (const { name, start, guides } of bySize({ usual: [], full: TOURS })) {
  t.test(name, WHOLE, async (t) => {
    const reader = await start(t, shortFolder(t))
    t.teardown(reader.close)
    for (const guide of guides) await t.test(guide.page, WHOLE, (t) => reader.follow(t, guide))
  })
}
