// Goal: the demo tells its whole story, ends by itself and leaves nothing behind; interrupted, it does so too.
// Method: the command that `npm run demo` runs, with one generated patient; processes are looked for by the demo's own folder in their command lines.
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import t from 'tap'
import { processesOf } from '../helpers/networks/up.ts'

t.setTimeout(290_000)

const ROOT = resolve(import.meta.dirname, '../..')

interface Run { readonly code: number | null; readonly output: string }

/** Runs the demo with its temporary folder inside `folder`; `onOutput` may interrupt it. */
function runDemo(folder: string, args: readonly string[], onOutput: (output: string, interrupt: () => void) => void = () => {}): Promise<Run> {
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const child = spawn(join(ROOT, 'node/stele'), ['demo', ...args], { cwd: folder, env: { ...env, TMPDIR: folder }, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text
      onOutput(output, () => child.kill('SIGINT'))
    })
  }
  // Not at its exit: what it said last may still be on its way then.
  return new Promise((done) => child.once('close', (code) => done({ code, output })))
}

/** What demos left. */
const leftIn = (folder: string): string[] => readdirSync(folder).filter((name) => name.startsWith('stele'))

const folder = mkdtempSync(join(tmpdir(), 'st-'))
t.teardown(() => rmSync(folder, { recursive: true, force: true }))

t.test('the demo shows refusal, grant, reading, loss of the leader, revocation, audit, erasure and proof, and exits with 0', async (t) => {
  const { code, output } = await runDemo(folder, ['--patients', '1'])
  t.equal(code, 0, output.slice(-2_000))
  for (const shown of [
    /storing them as packs \(.*\): \d+ records in 2 transactions/, /asks for the chart without consent \(.*\): refused at both hospitals/, /✓ the patient lets Dr Rao read/,
    /opens the merged chart \(.*\): \d+ records from 2 hospitals in 2 decisions/, /decrypted from \d+ bytes/, /asks for a restricted record.*: refused/, /asks for a visit, which the consent does not cover \(.*\): refused/,
    /killing the leader node.*: the other nodes kept working, and refused the request/, /while that node and the custodian are down \(.*\): \d+ records from 2 hospitals in 2 decisions/,
    /Dr Rao asks for the chart again \(.*\): refused/, /reuse an approval from before the revocation \(.*\): refused/, /Dr Rao, physician at Lakeside Clinic, read \d+ records \(\d+ test results/,
    /erases a test result \(.*\): all 4 institutions confirmed/, /each signed by at least 3 of 4 institutions/, /the whole demo took/,
  ]) t.match(output, shown)
  t.notMatch(output, /✗|failed/)
  t.same(processesOf(folder), [], 'no process is left')
  t.same(leftIn(folder), [], 'no folder is left')
})

t.test('Ctrl-C in the middle stops everything and removes the folder', async (t) => {
  const { code } = await runDemo(folder, ['--patients', '1'], (output, interrupt) => { if (output.includes('✓ starting 4 institutions')) interrupt() })
  t.equal(code, 130)
  t.same(processesOf(folder), [])
  t.same(leftIn(folder), [])
})

t.test('a wrong option prints how to use the demo and starts nothing', async (t) => {
  t.match(await runDemo(folder, ['--nodes', '3']), { code: 2, output: /--fhir DIR/ })
  const missing = await runDemo(folder, ['--fhir', join(folder, 'nowhere')])
  t.equal(missing.code, 1)
  t.match(missing.output, /ENOENT/)
  t.same(leftIn(folder), [])
})

t.test('bundles that the demo cannot use are refused in one line, before anything starts', async (t) => {
  const bundle = (...resources: object[]): string => JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: resources.map((resource) => ({ resource })) })
  const patient = (id: string): object => ({ resourceType: 'Patient', id })
  const cases: [string, string | undefined, RegExp][] = [
    ['empty', undefined, /the folder has no FHIR bundles/],
    ['text', 'hello', /FHIR_NOT_JSON.*file=a\.json/],
    ['other', '{"name":"x"}', /FHIR_NOT_A_BUNDLE.*file=a\.json/],
    ['two', bundle(patient('a'), patient('b')), /FHIR_SEVERAL_PATIENTS.*file=a\.json/],
    ['bare', bundle(patient('a')), /needs a bundle with a Patient and at least one Observation/],
  ]
  for (const [name, text, said] of cases) {
    mkdirSync(join(folder, name))
    if (text !== undefined) writeFileSync(join(folder, name, 'a.json'), text)
    const { code, output } = await runDemo(folder, ['--fhir', name])
    t.equal(code, 1, name)
    t.match(output, said)
    t.notMatch(output, /starting|\n +at /)
  }
  t.match(await runDemo(folder, ['--fhir', 'text/a.json']), { code: 1, output: /takes a folder of bundles, not a file/ })
  t.same(leftIn(folder), [])
})

t.test('closing the output, as `| head` does, stops everything too', async (t) => {
  const child = spawn(join(ROOT, 'node/stele'), ['demo', '--patients', '1'], { env: { ...process.env, TMPDIR: folder }, stdio: ['ignore', 'pipe', 'ignore'] })
  // Its first line fails, and by then the nodes are on their way up.
  child.stdout.destroy()
  t.same(await once(child, 'exit'), [130, null])
  t.same(processesOf(folder), [])
  t.same(leftIn(folder), [])
})
