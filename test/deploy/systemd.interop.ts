// systemd's own checker reads the units. No systemd runs them.
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { testDirectory } from '../helpers/directory.ts'
import { ROOT } from './image.ts'

t.setTimeout(600_000)

function analyze(...args) {
  const { error, status, stdout, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
  if (error)
    throw new Error('systemd-analyze is missing: see docs/contributors/testing.md', {
      cause: error,
    })
  return { status, said: stdout + stderr }
}

t.test('the units are valid, and their exposure is at most 2 of 10', async (t) => {
  const folder = testDirectory(t)
  const units = ['stele', 'stele-custodian', 'stele-gateway'].map((name) => {
    const unit = readFileSync(join(ROOT, `ops/systemd/${name}.service`), 'utf8')
    const path = join(folder, `${name}.service`)
    // The checker looks for the program.
    writeFileSync(path, unit.replace('/usr/local/bin/stele', join(ROOT, 'node/stele')))
    return path
  })
  const { status, said } = analyze('verify', ...units)
  t.equal(status, 0, said)
  t.notMatch(said, 'stele', 'no warning either')
  for (const unit of units) {
    const { status, said } = analyze('security', '--offline=true', '--threshold=20', unit)
    t.equal(status, 0, said.trim().split('\n').at(-1))
  }
})
