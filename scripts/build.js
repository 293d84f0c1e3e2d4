// Builds the package into dist/: the SDK, the program and the portal. npm runs this on install, on
// pack and for a git dependency, with whatever Node the user has, so it is plain JavaScript.
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildBundle } from '../cli/find-program.js'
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

// The portal's build replaces its own folder, and only after a change: a gateway may be reading it.
for (const name of existsSync(dist) ? readdirSync(dist) : [])
  if (!name.startsWith('portal')) rmSync(join(dist, name), { recursive: true })

compileEntries()
writeShippedLock(root)
// The checkout runs the same bundle that the package ships.
cpSync(buildBundle().folder, join(dist, 'program'), { recursive: true })
await import('./build-portal.js')

const { versionOfSources } = await import('../dist/host/build-version.js')
writeFileSync(join(dist, 'VERSION'), `${versionOfSources(root)}\n`)
