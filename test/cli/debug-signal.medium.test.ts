// SIGUSR1 must not open Node's debugger. Each signal goes to a process that the test started.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { startActor } from '../../cli/demo/actor-process.ts'
import { writeGenesis } from '../../host/genesis-file.ts'
import { testGenesis } from '../client/fake-node.ts'
import '../helpers/home.ts'

const root = resolve(import.meta.dirname, '../..')
const { NODE_OPTIONS: _preloads, ...env } = process.env

const STARTS = {
  'node/stele': [join(root, 'node/stele')],
  'node main/launch.js': [process.execPath, '--inspect-port=0', join(root, 'main/launch.js')],
}

for (const [name, [program, ...start]] of Object.entries(STARTS)) {
  t.test(name, async (t) => {
    const genesis = join(t.testdir(), 'genesis.json')
    writeGenesis(genesis, testGenesis())
    const child = spawn(program!, [...start, 'verify', 'receipt', '-', '--genesis', genesis], {
      env: { ...env, STELE_NODE_FLAGS: '--inspect-port=0' },
      stdio: ['pipe', 'ignore', 'pipe'],
    })
    const log = text(child.stderr)
    const exit = once(child, 'exit')
    // More than a pipe holds, so the write ends only while the command is reading.
    const feed = () => new Promise((done) => child.stdin.write(Buffer.alloc(2 ** 21, ' '), done))
    await feed()
    child.kill('SIGUSR1')
    await feed()
    child.stdin.end()
    t.same(await exit, [4, null], 'the command goes on, and rejects the blank receipt')
    t.notMatch(await log, /debugger|inspector/i)
  })
}

t.test('a process of the demo', async (t) => {
  const folder = t.testdir()
  const genesis = join(folder, 'genesis.json')
  writeGenesis(genesis, testGenesis())
  // The actor makes no request in this test.
  const actor = startActor('actor-person', folder, [genesis, 'http://node.invalid'])
  t.teardown(() => actor.stop())
  const answers = () => t.rejects(actor.ask('nothing', {}), { code: 'DEMO_METHOD_UNKNOWN' })
  await answers()
  process.kill(actor.pid, 'SIGUSR1')
  for (let i = 0; i < 20; i++) await answers()
  await actor.stop()
  t.notMatch(readFileSync(join(folder, 'actor.log'), 'utf8'), /debugger|inspector/i)
})
