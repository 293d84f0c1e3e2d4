// Compiles the package into dist/. npm runs this on install, on pack and for a git dependency,
// with whatever Node the user has, so it is plain JavaScript.
import { spawnSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'

const root = join(import.meta.dirname, '..')
const dist = join(root, 'dist')
const tsc = join(root, 'node_modules/typescript/bin/tsc')
const WASM = 'node/signatures/ed25519-batch/ed25519-batch.wasm'

if (!existsSync(tsc)) {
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
// Each further thread would infer the same types again.
const args = [tsc, '-p', join(root, 'tsconfig.build.json'), '--singleThreaded']
// Standard output belongs to npm: `npm pack` prints the name of the tarball there.
const compiled = spawnSync(process.execPath, args, {
  env: { GOGC: '200', ...process.env },
  stdio: ['ignore', 2, 2],
})
if (compiled.status !== 0) process.exit(1)

mkdirSync(dirname(join(dist, WASM)), { recursive: true })
copyFileSync(join(root, WASM), join(dist, WASM))

// `#hash` and the like resolve through the nearest package.json, so dist/ gets its own.
const { type, imports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const manifest = JSON.stringify({ type, imports }, null, 2).replaceAll('.ts"', '.js"')
writeFileSync(join(dist, 'package.json'), `${manifest}\n`)

await import('./build-portal.js')

const { versionOfSources } = await import('../dist/host/build-version.js')
writeFileSync(join(dist, 'VERSION'), `${versionOfSources(root)}\n`)
