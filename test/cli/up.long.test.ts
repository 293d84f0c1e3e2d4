// What `stele up` does with a taken port, a half-made folder and the folder of another network.
// up-cases.ts has the cases that need its whole network.
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { startDevNetwork } from '../../cli/devnet/dev-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { SLOW_HEARTBEAT, startUp } from '../helpers/networks/up.ts'

t.setTimeout(290_000)
const SLOW = { timeout: 280_000 }

const folder = shortFolder(t)
const contexts = join(folder, 'contexts.json')
const temporary = join(folder, 'tmp')
mkdirSync(temporary)
const env = { ...SLOW_HEARTBEAT, STELE_CONTEXTS: contexts, TMPDIR: temporary }
const directory = join(folder, 'other')

t.test('the folder of another network is refused', SLOW, async (t) => {
  const other = await startDevNetwork({ nodes: 1, directory })
  await other.stop()
  t.match(await startUp(t, ['--data', directory], env).ended, { code: 2, stderr: /did not create/ })
})

t.test('a taken port is named, and nothing starts', async (t) => {
  const [port] = await freePorts(1)
  const server = createServer().listen(port, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  t.match(await startUp(t, ['--port-base', String(port)], env).ended, {
    code: 1,
    stderr: new RegExp(`DEV_PORT_IN_USE: .*port=${port}`),
  })
  t.strictSame(
    readdirSync(temporary).filter((name) => name.startsWith('stele')),
    [],
  )
})

t.test('a start that was killed while it moved the new folders is finished', SLOW, async (t) => {
  mkdirSync(join(directory, '.making'))
  renameSync(join(directory, 'genesis.json'), join(directory, '.making/genesis.json'))
  writeFileSync(join(directory, 'city-hospital/kept'), '')
  const network = await startDevNetwork({ nodes: 1, directory })
  await network.stop()
  t.strictSame(readdirSync(directory).sort(), [
    'city-hospital',
    'genesis.json',
    'up.lock',
    'up.lock.pid',
  ])
  t.ok(existsSync(join(directory, 'city-hospital/kept')))
})
