// The package holds what the manual and the help texts use.
import { execFileSync } from 'node:child_process'
import { globSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'

const ROOT = resolve(import.meta.dirname, '../..')
const env = { ...process.env, NODE_OPTIONS: '' }
const run = (program, ...args) => execFileSync(program, args, { cwd: ROOT, env, encoding: 'utf8' })
const filesLike = (...patterns) =>
  globSync(patterns, { cwd: ROOT }).filter((path) => statSync(join(ROOT, path)).isFile())

t.setTimeout(290_000)

t.test('the package has ops/, the changelog, and every page with its examples', async (t) => {
  const [{ files }] = Object.values(
    JSON.parse(run('npm', 'pack', '--dry-run', '--ignore-scripts', '--json')),
  )
  const shipped = new Set(files.map(({ path }) => path))
  const wanted = [
    'CHANGELOG.md',
    'ops/systemd/stele.service',
    'docs/operators/installation.md',
    ...filesLike('ops/**', 'docs/**/*.md', 'docs/examples/*', 'docs/images/*'),
  ]
  t.strictSame(
    wanted.filter((path) => !shipped.has(path)),
    [],
  )
})
