// Bundles the `stele` program, because Node takes several times as long to load its thousands of
// files one by one. The bundle has one entry for the command line, and one for each thread.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { isAbsolute, join, relative } from 'node:path'
import { build } from 'rolldown'
import { licenceNotices } from './licence-notices.js'
import { followLinks } from './source-links.js'

const ROOT = join(import.meta.dirname, '..')
const MAIN = 'main/cli.ts'
const COMMAND_LIST = 'cli/main.ts'
/**
 * These packages have native code, WebAssembly or data beside their own files. Each must be among
 * the `dependencies` of package.json, or an installation would lack it. The container image has
 * only these and their own dependencies, so name those that `createRequire` loads too.
 */
export const EXTERNAL =
  /^(?:@cedar-policy\/cedar-wasm|@docknetwork\/crypto-wasm|@medplum\/definitions|classic-level|libsodium-sumo|msgpackr|sodium-native|unpdf)(?:\/|$)/
/** These are not installed. The libraries that try to load them work without them. */
const OPTIONAL = ['bufferutil', 'pg-native', 'utf-8-validate']
const COMMAND_IMPORT = 'import(`./commands/${path}.ts`)'

/** A bundler cannot follow a computed import, so each listed command gets an import of its own. */
function withCommandImports(text) {
  if (!text.includes(COMMAND_IMPORT))
    throw new Error(`${COMMAND_LIST} must contain ${COMMAND_IMPORT}`)
  const imports = [...text.matchAll(/'([a-z/-]+)'/g)]
    .filter(([, path]) => existsSync(join(ROOT, `cli/commands/${path}.ts`)))
    .map(([, path]) => `'${path}': () => import('./commands/${path}.ts')`)
  return text.replace(COMMAND_IMPORT, `({ ${[...new Set(imports)]} })[path]()`)
}

/** Reads our own files. `onInput` gets the path of each before it is read. */
function ownSources(onInput) {
  const emitted = new Set()
  function emit(context, kind, path) {
    const fileName = path.replaceAll('/', '-').replace(/\.ts$/, '.js')
    if (emitted.has(path)) return fileName
    emitted.add(path)
    if (kind === 'thread') context.emitFile({ type: 'chunk', id: join(ROOT, path), fileName })
    else {
      onInput(path)
      context.emitFile({ type: 'asset', source: readFileSync(join(ROOT, path)), fileName })
    }
    return fileName
  }
  return {
    name: 'own-sources',
    load(id) {
      const path = relative(ROOT, id)
      if (!isAbsolute(id) || path.includes('node_modules/')) return null
      onInput(path)
      const text = readFileSync(id, 'utf8')
      const linked = followLinks(path, text, (kind, target) => emit(this, kind, target))
      return path === COMMAND_LIST ? withCommandImports(linked) : linked
    },
  }
}

/**
 * Importing `node:http` reads all its exports, and `WebSocket` loads the whole of Node's `fetch`
 * library. That takes a tenth of a command's time. Through CommonJS, an export is read when it is used.
 */
const LAZY_HTTP = '\0lazy-http.cjs'
const lazyHttp = {
  name: 'lazy-http',
  resolveId: { filter: { id: /^(?:node:)?http$/ }, handler: () => LAZY_HTTP },
  load: {
    filter: { id: /lazy-http\.cjs$/ },
    handler: () => "module.exports = process.getBuiltinModule('node:http')",
  },
}

/** Writes the bundle into `folder`, with `main.js` as the command line. */
export async function bundleProgram(folder, onInput) {
  const { output } = await build({
    cwd: ROOT,
    input: { main: MAIN },
    platform: 'node',
    external: [EXTERNAL, ...OPTIONAL],
    plugins: [lazyHttp, ownSources(onInput)],
    onLog(level, log) {
      if (log.code === 'UNRESOLVED_IMPORT') throw new Error(log.message)
    },
    output: {
      dir: folder,
      format: 'esm',
      // Names without a hash let the compile cache keep what an edit did not change.
      chunkFileNames: '[name].js',
      // Errors are told apart by their names, which a clash between two modules would change.
      keepNames: true,
      comments: false,
      // V8 keeps a file with one character beyond Latin-1 at two bytes for each character.
      minify: {
        compress: false,
        mangle: false,
        codegen: { removeWhitespace: false, asciiOnly: true },
      },
      sourcemap: 'hidden',
      sourcemapExcludeSources: true,
      sourcemapPathTransform: (source) => relative(ROOT, join(folder, source)),
    },
  })
  const modules = output.flatMap((file) => file.moduleIds ?? [])
  writeFileSync(join(folder, 'licenses.txt'), licenceNotices(modules))
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n')
}
