import { spawnSync } from 'node:child_process'
import t from 'tap'

t.test('the port that fetch refuses is never chosen', async (t) => {
  const module = import.meta.resolve('../../../cli/devnet/free-ports.ts')
  const script = `const { freePorts } = await import('${module}')
    console.log(await freePorts(1).catch((error) => error.code))`
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', script], {
    env: { STELE_DEV_PORTS: '10080-10081' },
    encoding: 'utf8',
  })
  t.equal(stdout.trim(), 'DEV_PORT_IN_USE')
})
