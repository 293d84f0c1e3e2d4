// Builds the package into dist/: the SDK, the program, the portal and the manual. npm runs this on
// install, on pack and for a git dependency, with whatever Node the user has. It is plain JavaScript,
// so that an older Node gets as far as the line that says what to install.
import '../main/require-node.js'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { currentBundle } from '../main/find-program.js'
import { compileEntries, TSC } from './compile-entries.js'
import { writeShippedLock } from './shipped-lock.js'

const root = join(import.meta.dirname, '..')
const dist = join(root, 'dist')

if (!existsSync(TSC)) {
  // After `npm install --omit=dev` the command line still runs, from the sources.
  const optional = ['install', 'ci'].includes(process.env.npm_command)
  process.stderr.write(
    'stele: dist/ was not built; TypeScript is missing (npm install --include=dev)\n',
  )
  process.exit(optional ? 0 : 1)
}

// The portal and the manual replace their own folders, and only after a change: a gateway may be
// reading them.
for (const name of existsSync(dist) ? readdirSync(dist) : [])
  if (!name.startsWith('portal') && name !== 'docs') rmSync(join(dist, name), { recursive: true })

async function runScript(name) {
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const options = { env, stdio: ['ignore', 2, 2] }
  const child = spawn(process.execPath, [join(import.meta.dirname, name)], options)
  const [code, signal] = await once(child, 'exit')
  if (code !== 0) throw new Error(`scripts/${name} ended with ${code ?? signal}`)
}

// The four parts take about equally long, and none reads what another writes.
const scripts = ['build-program.js', 'build-portal.js', 'build-manual.js']
const others = Promise.allSettled(scripts.map(runScript))
try {
  compileEntries()
  writeShippedLock(root)
} finally {
  await others
}
for (const { status, reason } of await others) if (status === 'rejected') throw reason

// The checkout runs the same bundle that the package ships.
cpSync(currentBundle().folder, join(dist, 'program'), { recursive: true })

const { versionOfSources } = await import('../dist/host/build-version.js')
writeFileSync(join(dist, 'VERSION'), `${versionOfSources(root)}\n`)
