// Stele runs on the user's Node, and tells a Node that is too old in one line what to install.
// Other versions are played by a script that reports one, or by this Node with a changed number.
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import t from 'tap'
import { testDirectory } from '../helpers/directory.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const INSTALL = 'stele: install Node.js 26 or later from https://nodejs.org; '

function write(path, text) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode: 0o755 })
  return path
}

function run(command, args, env) {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: ROOT, env, encoding: 'utf8' })
  return { status, stdout, stderr }
}

/** The package's launcher behind a link, on a machine whose PATH has no Node. */
function machine(t) {
  const folder = testDirectory(t)
  const root = join(folder, 'my app/node_modules/stele')
  const bin = join(folder, 'bin')
  cpSync(join(ROOT, 'node/stele'), join(root, 'node/stele'))
  write(join(root, 'dist/main/launch.js'), 'console.log("package")')
  mkdirSync(bin)
  symlinkSync(join(root, 'node/stele'), join(bin, 'stele'))
  for (const tool of ['dirname', 'readlink'])
    symlinkSync(run('sh', ['-c', `command -v ${tool}`]).stdout.trim(), join(bin, tool))
  return {
    root,
    bin,
    stele: (env) => run(join(bin, 'stele'), [], { PATH: bin, ...env }),
    /** An installation whose `node` prints its arguments, and whose header names `major`. */
    nodeOf(version, major = Number.parseInt(version)) {
      const prefix = join(folder, `node ${version}`)
      const header = `#ifndef VERSION_H\n\n#define NODE_MAJOR_VERSION ${major}\n`
      write(join(prefix, 'include/node/node_version.h'), header)
      const script = `[ "$1" = --version ] && echo v${version} || echo "$@"`
      return write(join(prefix, 'bin/node'), `#!/bin/sh\n${script}\n`)
    },
  }
}

t.test('the launcher takes the Node on the PATH, and prefers sources to dist/', async (t) => {
  const { root, bin, stele } = machine(t)
  symlinkSync(process.execPath, join(bin, 'node'))
  t.equal(stele().stdout, 'package\n')
  write(join(root, 'main/launch.js'), 'console.log("sources")')
  t.equal(stele().stdout, 'sources\n')
})

t.test('STELE_NODE comes before the PATH', async (t) => {
  const { bin, stele, nodeOf } = machine(t)
  symlinkSync(nodeOf('20.19.6'), join(bin, 'node'))
  t.equal(stele({ STELE_NODE: process.execPath }).stdout, 'package\n')
})

t.test('an older or missing Node gets one line from the launcher', async (t) => {
  const { bin, stele, nodeOf } = machine(t)
  const refusal = (found) => ({ status: 1, stdout: '', stderr: `${INSTALL}${found}\n` })
  t.same(stele(), refusal('found no node on the PATH'))
  t.same(stele({ STELE_NODE: '/removed/node' }), refusal('found no /removed/node'))
  const broken = write(join(bin, 'broken'), '#!/bin/sh\nexit 127\n')
  t.same(stele({ STELE_NODE: broken }), refusal(`${broken} does not start`))
  for (const version of ['8.17.0', '25.9.0']) {
    const node = nodeOf(version)
    t.same(stele({ STELE_NODE: node }), refusal(`${node} is v${version}`))
  }
  write(join(bin, '../include/node/node_version.h'), '#define NODE_MAJOR_VERSION 26\n')
  symlinkSync(nodeOf('20.19.6'), join(bin, 'node'))
  t.same(stele(), refusal(`${bin}/node is v20.19.6`), 'a link does not belong to the header')
})

t.test("only Node 26 gets V8's flags, and no Node may open a debugger", async (t) => {
  const { stele, nodeOf } = machine(t)
  const flagsFor = (node) => stele({ STELE_NODE: node }).stdout
  t.match(flagsFor(nodeOf('26.0.0')), /^--disable-sigusr1 .*--no-parallel-scavenge /)
  t.match(flagsFor(nodeOf('27.0.0')), /^--disable-sigusr1 --disable-warning=\w+ \//)
  t.match(flagsFor(nodeOf('unasked', 26)), '--no-parallel-scavenge', 'the header spares a start')
})

const AS_NODE_24 = `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'24.1.0'})`

t.test('the build and the program end with that line', async (t) => {
  for (const script of ['scripts/build.js', 'scripts/sdk/pack.js', 'main/launch.js']) {
    const stderr = `${INSTALL}${process.execPath} is ${process.version}\n`
    t.same(run(process.execPath, [AS_NODE_24, script], {}), { status: 1, stdout: '', stderr })
  }
})

t.test('each entry of the SDK checks the version before it loads anything else', async (t) => {
  const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  for (const source of Object.values(exports).flatMap((entry) => entry['stele-source'] ?? [])) {
    const [first] = /^(?:import|export) .*/m.exec(readFileSync(join(ROOT, source), 'utf8'))
    t.match(first, /^import '.*\/platform\/require-node\.ts'$/, source)
  }
  const refused = run(process.execPath, [AS_NODE_24, 'primitives/platform/require-node.ts'], {})
  t.match(refused, { status: 1, stderr: `Error: ${INSTALL}this is v24.1.0\n` })
})
