// Goal: `stele --version` tells builds apart, with git and without.
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { versionOfSources } from '../../host/build-version.ts'
import { STELE_VERSION } from '../../host/version.ts'
import { testDirectory } from '../helpers/directory.ts'
import '../helpers/home.ts'

t.test('the version names the commit, and a hash where the commit does not tell', async (t) => {
  const root = testDirectory(t)
  const git = (...args) =>
    execFileSync(
      'git',
      [
        '-c',
        'user.name=a',
        '-c',
        'user.email=a@example.org',
        '-c',
        'commit.gpgsign=false',
        ...args,
      ],
      { cwd: root, encoding: 'utf8' },
    )
  const versionWith = (path, text) => {
    writeFileSync(join(root, path), text)
    return versionOfSources(root)
  }
  mkdirSync(join(root, 'cli'))
  const bare = versionWith('cli/a.ts', 'one')
  t.match(bare, /^\d+\.\d+\.\d+(?:-dev)?\+src\.[0-9a-f]{10}$/)
  t.not(versionWith('cli/a.ts', 'two'), bare)
  t.equal(versionWith('cli/a.ts', 'one'), bare)

  git('init', '-q')
  t.equal(versionOfSources(root), bare, 'no commit yet')
  git('add', '.')
  git('commit', '-qm', 'first')
  const clean = `${STELE_VERSION}+g${git('rev-parse', 'HEAD').slice(0, 10)}`
  t.equal(versionOfSources(root), clean)
  t.equal(versionWith('notes.md', 'x'), clean, 'a file that is not part of the program')
  const added = versionWith('cli/b.ts', 'x')
  rmSync(join(root, 'cli/b.ts'))
  const modified = [added, versionWith('cli/a.ts', 'two'), versionWith('cli/a.ts', 'three')]
  for (const version of modified) t.ok(version.startsWith(`${clean}.modified.`), version)
  t.equal(new Set(modified).size, 3)
})

t.test('the command prints it', async (t) => {
  const root = resolve(import.meta.dirname, '../..')
  t.equal(
    execFileSync(join(root, 'node/stele'), ['--version'], { encoding: 'utf8' }),
    `${versionOfSources(root)}\n`,
  )
})
