// Writes the JavaScript of the package `stele-sdk`. It takes the portable half of `#hash` and the
// like on Node too, so the package needs no native module.
import { writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { build } from 'rolldown'
import { licenceNotices } from '../licence-notices.js'

const ROOT = join(import.meta.dirname, '../..')
/** The code of these libraries is copied into the package, because each would be a bad dependency. */
export const INLINED = new Set([
  // It depends on some twenty packages that only its own build needs.
  '@lhncbc/ucum-lhc',
  // It brings a native module with an install script.
  'msgpackr',
])

/** The package that an import names. Undefined for a path, and for `#hash` and the like. */
export const packageName = (specifier) => /^(?:@[^/]+\/)?\w[^/]*/.exec(specifier)?.[0]

/** A file keeps its path. Those of libraries move to vendor/, because npm packs no node_modules/. */
const outputPath = ({ name }) => `${name.replaceAll('node_modules/', 'vendor/')}.js`

/** Writes one module for each source file, and returns the packages that these still import. */
export async function bundleSdk(sources, folder) {
  const libraries = new Set()
  function staysExternal(specifier, importer) {
    const name = packageName(specifier)
    if (name === undefined || importer === undefined || INLINED.has(name)) return false
    if (relative(ROOT, importer).startsWith('node_modules/')) return false
    libraries.add(name)
    return true
  }
  const { output } = await build({
    cwd: ROOT,
    input: sources,
    platform: 'browser',
    external: staysExternal,
    onLog(level, log) {
      if (log.code === 'UNRESOLVED_IMPORT') throw new Error(log.message)
    },
    output: {
      dir: folder,
      format: 'esm',
      // An application's bundler can then leave out each module that it does not use.
      preserveModules: true,
      preserveModulesRoot: ROOT,
      entryFileNames: outputPath,
      // Editors take the comments from the declarations.
      comments: false,
    },
  })
  const modules = output.flatMap((file) => file.moduleIds ?? [])
  writeFileSync(join(folder, 'licenses.txt'), licenceNotices(modules))
  return libraries
}
