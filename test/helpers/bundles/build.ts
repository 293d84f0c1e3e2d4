// Usage: build.ts FOLDER
// Bundles the libraries that consist of many files into a new folder.
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'

const ROOT = resolve(import.meta.dirname, '../../..')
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

const [folder] = process.argv.slice(2)
const outdir = `${folder}.${process.pid}`
await build({
  entryPoints: Object.fromEntries(LIBRARIES.map((name) => [name, `library:${name}`])),
  plugins: [nameExports],
  outdir,
  absWorkingDir: ROOT,
  bundle: true,
  splitting: true,
  format: 'esm',
  platform: 'node',
  // It finds its workers beside its own files.
  external: ['pino'],
  // Errors are told apart by their names, which a clash between two modules would change.
  keepNames: true,
  banner: {
    js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
  },
  logLevel: 'error',
})
writeFileSync(join(outdir, 'package.json'), JSON.stringify({ type: 'module', entries: LIBRARIES }))
try {
  renameSync(outdir, folder)
} catch (error) {
  if (!existsSync(folder)) throw error
  rmSync(outdir, { recursive: true }) // Another process built the same meanwhile.
}
