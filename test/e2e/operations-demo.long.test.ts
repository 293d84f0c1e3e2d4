// `npm run demo:operations` passes its own checks, and leaves no process or folder behind.
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { shortFolder } from '../helpers/custodian-door.ts'
import { SCRIPT_FLAGS } from '../helpers/home.ts'
import { processesOf } from '../helpers/up.ts'

t.setTimeout(880_000)

const folder = shortFolder(t)
const { NODE_OPTIONS: _preloads, ...env } = process.env
const args = [...SCRIPT_FLAGS, 'examples/operations/demo.ts']
const { status, stdout, stderr } = spawnSync(process.execPath, args, {
  cwd: join(import.meta.dirname, '../..'),
  env: { ...env, TMPDIR: folder },
  encoding: 'utf8',
  timeout: 850_000,
})

t.comment(stdout)
t.equal(status, 0, 'every check holds', { stdout, stderr })
t.equal(stdout.match(/^✓ /gm)?.length, 11)
t.match(stdout, /none of \d+ record keys, \d+ tag keys, \d+ share files/)
t.match(stdout, /reads all \d+ charts in full/)
t.same(processesOf(`${folder}/`), [])
t.same(
  readdirSync(folder).filter((name) => name.startsWith('stele-demo')),
  [],
)
