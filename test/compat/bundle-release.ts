// Bundles an installed release in its own folder, because loading its sources takes a process longer
// than most of its work. Each entry becomes a .js file beside its source, and the launcher is replaced.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'rolldown'

/** The launcher, the threads and the modules that tests load. Each release has some of them. */
const ENTRIES = [
  'cli/launch.js',
  'node/launch.js',
  'node/signatures/presentation-worker.ts',
  'node/signatures/worker.ts',
  'node/verify-worker.ts',
  'cli/devnet/create-network.ts',
  'client/emergency/index.ts',
  'client/index.ts',
  'client/portal/index.ts',
  'keystore/keystore.ts',
  'node/genesis-file.ts',
  'node/index.ts',
  'node/keys.ts',
]
/** The commands that tests run. */
const COMMANDS = ['custodian', 'record', 'start', 'verify']
/** These have native code, WebAssembly or data beside their own files, or are not installed. */
const EXTERNAL =
  /^(?:@medplum\/definitions|bufferutil|classic-level|libsodium-wrappers-sumo|msgpackr|sodium-native|utf-8-validate|vite)(?:\/|$)/

/** Makes a module find its files and threads from wherever the bundler puts its code. */
function relocatable(path: string): string {
  const imports = COMMANDS.map((name) => `${name}: () => import('./commands/${name}.ts')`)
  return readFileSync(path, 'utf8')
    .replace('import(`./commands/${name}.ts`)', `({ ${imports} })[name]()`)
    .replace('worker${extname(import.meta.filename)}`', 'worker.js`')
    .replace("'./verify-worker.ts'", "'./verify-worker.js'")
    .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path)))
    .replaceAll('import.meta.filename', JSON.stringify(path))
    .replaceAll('import.meta.dirname', JSON.stringify(join(path, '..')))
}

export async function bundleRelease(checkout: string): Promise<void> {
  const entries = ENTRIES.filter((path) => existsSync(join(checkout, path)))
  const isOwn = (id: string) => id.endsWith('.ts') && !id.includes('node_modules/', checkout.length)
  await build({
    cwd: checkout,
    input: Object.fromEntries(entries.map((path) => [path.slice(0, -'.ts'.length), path])),
    platform: 'node',
    external: [EXTERNAL],
    plugins: [{ name: 'relocate', load: (id) => (isOwn(id) ? relocatable(id) : null) }],
    // Errors are told apart by their names, which a clash between two modules would change.
    output: { dir: checkout, chunkFileNames: 'parts/[name].js', keepNames: true, comments: false },
  })
}
