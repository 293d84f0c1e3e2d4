// The drug demo passes its own checks. At the usual size its steps run on a shared network. The full
// size runs `npm run demo:drugs`, which must also leave no process or folder behind.
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { setScene, STEPS } from '../../examples/drugs/steps.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { demoCommands } from '../helpers/networks/demo-commands.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { bySize } from '../helpers/runner/size.ts'
import { processesOf } from '../helpers/networks/up.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }

async function runSteps(t) {
  const { network } = await startSampleNetwork(t)
  const scene = await setScene(network, () => {})
  scene.stele = demoCommands(t, network.directory, { answers: [1, 4] })
  const said = []
  for (const [title, step] of STEPS)
    await t.test(title, LONG, (t) => t.resolves(step(scene, (line) => said.push(line))))
  t.equal(STEPS.length, 8)
  return said.join('\n')
}

function runProgram(t) {
  const folder = shortFolder(t)
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const { status, stdout, stderr } = spawnSync(process.execPath, ['examples/drugs/demo.ts'], {
    cwd: join(import.meta.dirname, '../..'),
    env: { ...env, TMPDIR: folder },
    encoding: 'utf8',
    timeout: 560_000,
  })
  t.equal(status, 0, 'every check holds', { stdout, stderr })
  t.equal(stdout.match(/^✓ /gm)?.length, 10)
  t.same(processesOf(`${folder}/`), [])
  t.same(
    readdirSync(folder).filter((name) => name.startsWith('stele-up')),
    [],
  )
  return stdout
}

const run = bySize({ usual: runSteps, full: runProgram })
t.match(await run(t), /duplicate: another institution has the pack/)
