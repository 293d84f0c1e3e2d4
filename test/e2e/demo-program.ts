// Runs one of the demos in examples/ as `npm run demo:NAME` does.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SCRIPT_FLAGS } from '../helpers/home.ts'
import { processesOf, SLOW_HEARTBEAT } from '../helpers/networks/up.ts'

/** Checks that it ticks so many steps, and leaves no process or folder behind. Returns its output. */
export function runDemoProgram(t, name, steps) {
  const folder = mkdtempSync(join(tmpdir(), 'st-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const args = [...SCRIPT_FLAGS, `examples/${name}/demo.ts`]
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: join(import.meta.dirname, '../..'),
    env: { ...env, ...SLOW_HEARTBEAT, TMPDIR: folder },
    encoding: 'utf8',
    timeout: 850_000,
  })
  t.equal(status, 0, 'every check holds', { stdout, stderr })
  t.equal(stdout.match(/^✓ /gm)?.length, steps)
  t.same(processesOf(`${folder}/`), [])
  t.same(
    readdirSync(folder).filter((each) => each.startsWith('stele-demo')),
    [],
  )
  return stdout
}
