// Preloaded into the `stele` processes of tests: loads the command line from its bundle.
import { registerHooks } from 'node:module'
import { pathToFileURL } from 'node:url'

const MAIN = new URL('../../../cli/main.ts', import.meta.url).href
/** Another preloaded module may patch a source file, which the bundle would not notice. */
const isPatched = process.execArgv.filter((flag) => flag.startsWith('--import')).length > 1

const hooks = registerHooks({
  resolve(specifier, context, next) {
    const resolved = next(specifier, context)
    if (resolved.url !== MAIN) return resolved
    hooks.deregister()
    if (isPatched) return resolved
    return { url: pathToFileURL(`${process.env.STELE_TEST_BUNDLE}/main.js`).href, format: 'module' }
  },
})
