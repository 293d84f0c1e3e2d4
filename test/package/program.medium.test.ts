// A checkout runs a bundle of its present sources. The real launcher and build run on a tiny program.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { testDirectory } from '../helpers/directory.ts'
import { cannotHide, hiding } from '../helpers/hidden-folder.ts'

t.setTimeout(290_000)

const ROOT = resolve(import.meta.dirname, '../..')
const COPIED = `package.json tsconfig.json scripts main/launch.js main/find-program.js
  main/require-node.js host/compile-cache.js host/source-stacks.ts`

const MAIN = `import { translateUncaught } from '../host/source-stacks.ts'
translateUncaught()
const COMMANDS: string[] = ['where', 'fail', 'later']
export async function runCli([, , path]: string[]): Promise<void> {
  if (COMMANDS.includes(path!)) await import(\`./commands/\${path}.ts\`)
}`
const FAIL = `import { stackOf } from '../../host/source-stacks.ts'
type Erased = number
setImmediate(() => { throw new Error('uncaught') })
console.log(stackOf(new Error('here')))`
const LATER = `import { once } from 'node:events'
import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
console.error('waiting')
await once(process.stdin.resume(), 'end')
const worker = new Worker(new URL(\`./thread\${extname(import.meta.filename)}\`, import.meta.url))
console.log(...(await once(worker, 'message')))`
const threadSaying = (word) => `import { readFileSync } from 'node:fs'
import { parentPort } from 'node:worker_threads'
parentPort!.postMessage('${word} ' + readFileSync(new URL('./data/word.txt', import.meta.url)))`

function checkout(t) {
  const root = join(testDirectory(t), 'my checkout')
  const write = (path, content) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
  }
  for (const path of COPIED.split(/\s+/))
    cpSync(join(ROOT, path), join(root, path), { recursive: true })
  mkdirSync(join(root, 'node_modules'))
  symlinkSync(join(ROOT, 'node_modules/rolldown'), join(root, 'node_modules/rolldown'))
  write('main/cli.ts', "export { runCli } from '../cli/main.ts'")
  write('cli/main.ts', MAIN)
  write('cli/commands/where.ts', "console.log('one')")
  write('cli/commands/fail.ts', FAIL)
  write('cli/commands/later.ts', LATER)
  write('cli/commands/thread.ts', threadSaying('first'))
  write('cli/commands/data/word.txt', 'thread')
  const env = { NODE_COMPILE_CACHE: join(root, 'compiled') }
  const launch = join(root, 'main/launch.js')
  const run = (command, more) =>
    spawnSync(process.execPath, [launch, command], { env: { ...env, ...more }, encoding: 'utf8' })
  const start = (command) => spawn(process.execPath, [launch, command], { env })
  const bundles = () => readdirSync(join(root, '.bundles')).filter((name) => /^\d/.test(name))
  const runWithoutProc = (command) =>
    spawnSync(...hiding('/proc', process.execPath, launch, command), {
      env: { ...env, PATH: process.env.PATH },
      encoding: 'utf8',
    })
  return { root, write, run, runWithoutProc, start, bundles }
}

t.test('an edit takes effect at once, and a running process keeps its own bundle', async (t) => {
  const { write, run, start, bundles } = checkout(t)
  const running = start('later')
  t.teardown(() => running.kill())
  await once(running.stderr, 'data')
  t.equal(run('where').stdout, 'one\n')
  const [first, ...others] = bundles()
  t.same(others, [], 'unchanged sources are built once')

  write('cli/commands/thread.ts', threadSaying('second'))
  for (const word of ['eight', 'eleven', 'fifteen']) {
    write('cli/commands/where.ts', `console.log('${word}')`)
    t.equal(run('where').stdout, `${word}\n`)
  }
  t.has(bundles(), { 0: first, length: 3 }, 'the one in use, the newest, and the one before it')
  running.stdin.end()
  t.equal(await text(running.stdout), 'first thread\n')
  t.equal(run('later').stdout, 'second thread\n', 'the build found the thread and its data')
})

const skip = cannotHide('/proc')

t.test('without /proc, a build keeps its bundle, and those in use', { skip }, async (t) => {
  const { write, runWithoutProc, start } = checkout(t)
  t.has(runWithoutProc('where'), { stdout: 'one\n', stderr: '' })
  const running = start('later')
  t.teardown(() => running.kill())
  await once(running.stderr, 'data')
  for (const word of ['eight', 'eleven']) {
    write('cli/commands/where.ts', `console.log('${word}')`)
    t.equal(runWithoutProc('where').stdout, `${word}\n`)
  }
  running.stdin.end()
  t.equal(await text(running.stdout), 'first thread\n')
})

t.test('without /proc, the real program starts a node, and stops it', { skip }, async (t) => {
  const data = testDirectory(t)
  const line = [
    join(ROOT, 'node/stele'),
    'dev',
    '--nodes',
    '1',
    '--data',
    join(data, 'net'),
    '--json',
  ]
  const env = { ...process.env, STELE_CONTEXTS: join(data, 'contexts.json') }
  const dev = spawn(...hiding('/proc', ...line), { env })
  t.teardown(() => dev.kill())
  const [exit, said] = [once(dev, 'exit'), text(dev.stderr)]
  const { value: ready } = await createInterface(dev.stdout)[Symbol.asyncIterator]().next()
  if (ready === undefined) throw new Error(await said)
  const [{ rpc }] = JSON.parse(ready).nodes
  const status = hiding('/proc', line[0], 'status', '--rpc', rpc)
  t.match(spawnSync(...status, { env, encoding: 'utf8' }), { status: 0, stdout: /^chain +\w+$/m })
  dev.kill()
  t.same(await exit, [0, null])
})

t.test('a running process loads no part of a package that was installed over it', async (t) => {
  const { root, write, start } = checkout(t)
  rmSync(join(root, 'main/cli.ts'))
  function install(version) {
    rmSync(join(root, 'program'), { recursive: true, force: true })
    write('program/part.js', `console.log('${version}')`)
    const wait =
      "console.log('waiting'); process.stdin.resume().on('end', () => import('./part.js'))"
    write('program/main.js', `export function runCli() { ${wait} }`)
  }
  install('old')
  const old = start('later')
  await once(old.stdout, 'data')
  install('new')
  old.stdin.end()
  const [said, [code]] = await Promise.all([text(old.stderr), once(old, 'exit')])
  t.match({ code, said }, { code: 1, said: /another version was installed/ })
  const restarted = start('later')
  restarted.stdin.end()
  t.equal(await text(restarted.stdout), 'waiting\nnew\n')
})

t.test('a torn record of the build, or a new installation, leads to a new bundle', async (t) => {
  const { write, run, bundles } = checkout(t)
  run('where')
  for (const path of ['.bundles/newest.json', 'node_modules/.package-lock.json']) {
    const newest = bundles().at(-1)
    write(path, '{')
    t.equal(run('where').stdout, 'one\n', path)
    t.not(bundles().at(-1), newest)
  }
})

t.test('a stack trace names the source, and the sources can run instead', async (t) => {
  const { root, write, run } = checkout(t)
  t.match(run('fail').stdout, /^Error: here\n +at cli\/commands\/fail\.ts:4:21\n/)
  t.match(run('fail').stderr, /Error: uncaught\n +at .*\(cli\/commands\/fail\.ts:3:28\)\n/)
  const fromSources = /^Error: here\n +at file:.*\/cli\/commands\/fail\.ts:4:21\n/
  t.match(run('fail', { STELE_FROM_SOURCES: '1' }).stdout, fromSources)
  rmSync(join(root, 'node_modules/rolldown'))
  write('cli/commands/fail.ts', `${FAIL}\n`)
  t.match(run('fail').stdout, fromSources, 'without the bundler, an old bundle does not run')
})

t.test('the build refuses what would fail only in the bundle', async (t) => {
  const { root, write, run } = checkout(t)
  write('cli/commands/where.ts', 'console.log(import.meta.dirname)')
  t.match(run('where'), { status: 1, stderr: /cli\/commands\/where\.ts uses import\.meta/ })
  write('cli/commands/where.ts', "import 'no-such-package'")
  t.match(run('where'), { status: 1, stderr: /no-such-package[^]*could not be bundled/ })
  write('cli/commands/where.ts', '')
  rmSync(join(root, 'cli/commands/thread.ts'))
  t.match(run('where'), { status: 1, stderr: /commands\/thread\.ts[^]*could not be bundled/ })
})

t.test('the real program reports a bug with its place in the source', async (t) => {
  const bug = `--import=data:text/javascript,process.stdout.write=()=>{throw%20Error()}`
  const env = { ...process.env, STELE_NODE_FLAGS: bug, STELE_CONTEXTS: join(t.testdir(), 'none') }
  const options = { env, encoding: 'utf8' }
  const { stderr } = spawnSync(join(ROOT, 'node/stele'), ['context', 'list', '--json'], options)
  t.match(stderr, /\n +at print\w* \(cli\/support\/output\.ts:\d+:\d+\)\n/)
})
