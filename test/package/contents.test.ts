// The package holds what the manual and the help texts use, and the build compiles all that can run.
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, statSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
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

// The compiler follows imports, so it cannot find these files by itself.
t.test('the build compiles every entry, conditional import, command and worker', async (t) => {
  const tsc = ['node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json', '--listFilesOnly']
  const listed = run(process.execPath, ...tsc).split('\n')
  const compiled = new Set(listed.map((path) => relative(ROOT, path)))
  const { exports, imports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const wanted = [
    ...Object.values(exports).flatMap((entry) => entry['stele-source'] ?? []),
    ...Object.values(imports).flatMap((conditions) => Object.values(conditions)),
    ...filesLike('cli/**/*.{ts,js}', 'node/**/*worker.ts'),
  ]
  t.strictSame(
    wanted.filter((path) => !compiled.has(join(path))),
    [],
  )
})
