// Usage: build.ts commands|libraries FOLDER
// Bundles the command line, or the libraries that consist of many files, into a new folder.
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'

const ROOT = resolve(import.meta.dirname, '../../..')
/** These find native code, workers or data beside their own files. */
const EXTERNAL = [
  '@medplum/definitions',
  'classic-level',
  'libsodium-wrappers-sumo',
  'msgpackr',
  // It names its records after its classes, which a bundle renames.
  'oidc-provider',
  'pino',
  'sodium-native',
]
/** List all of a package's entry points that we import, or a process loads two copies of it. */
const LIBRARIES = [
  '@chainsafe/libp2p-noise',
  '@fastify/rate-limit',
  '@fastify/websocket',
  '@hpke/core',
  '@libp2p/crypto/keys',
  '@libp2p/gossipsub',
  '@libp2p/identify',
  '@libp2p/interface',
  '@libp2p/peer-id',
  '@libp2p/tcp',
  '@libp2p/yamux',
  '@libp2p/yamux/stream',
  '@multiformats/multiaddr',
  'fastify',
  'jose',
  'libp2p',
  'prom-client',
  'typebox',
  'typebox/compile',
  'typebox/value',
  'yaml',
]

const PROGRAMS = [
  'cli/main.ts',
  'cli/demo/actor-desk.ts',
  'cli/demo/actor-person.ts',
  'node/repair/table-worker.ts',
  'node/signatures/worker.ts',
  'node/signatures/presentation-worker.ts',
]
/** These start a program that is beside them, and it is in the bundle too. */
const STARTERS = [
  'cli/demo/actor-process.ts',
  'node/signatures/verifier.ts',
  'node/signatures/presentations.ts',
]

/** Any other source file still finds the files beside it. */
const keepLocations = {
  name: 'keep-locations',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      if (STARTERS.includes(relative(ROOT, path))) return undefined
      const meta = { url: pathToFileURL(path), filename: path, dirname: dirname(path) }
      const contents = readFileSync(path, 'utf8').replace(
        /import\.meta\.(url|filename|dirname)/g,
        (_, key) => JSON.stringify(meta[key]),
      )
      return { contents, loader: 'ts' }
    }),
}

/** Without a list of names, a CommonJS package would have only a default export. */
const nameExports = {
  name: 'name-exports',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^library:/ }, ({ path }) => ({ path, namespace: 'library' }))
    onLoad({ filter: /./, namespace: 'library' }, async ({ path }) => {
      const library = path.slice('library:'.length)
      const names = Object.keys(await import(library)).filter((name) => name !== 'module.exports')
      return { contents: `export { ${names} } from '${library}'`, resolveDir: ROOT }
    })
  },
}

const KINDS = {
  commands: {
    entryPoints: Object.fromEntries(PROGRAMS.map((path) => [basename(path, '.ts'), path])),
    plugins: [keepLocations],
  },
  libraries: {
    entryPoints: Object.fromEntries(LIBRARIES.map((name) => [name, `library:${name}`])),
    plugins: [nameExports],
  },
}

const [kind, folder] = process.argv.slice(2)
const outdir = `${folder}.${process.pid}`
await build({
  ...KINDS[kind],
  outdir,
  absWorkingDir: ROOT,
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  external: EXTERNAL,
  // Errors are told apart by their names, which a clash between two modules would change.
  keepNames: true,
  banner: {
    js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
  },
  logLevel: 'error',
})
const entries = Object.keys(KINDS[kind].entryPoints)
writeFileSync(join(outdir, 'package.json'), JSON.stringify({ type: 'module', entries }))
try {
  renameSync(outdir, folder)
} catch (error) {
  if (!existsSync(folder)) throw error
  rmSync(outdir, { recursive: true }) // Another process built the same meanwhile.
}
