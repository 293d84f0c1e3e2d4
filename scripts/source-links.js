// Finds the files that a source file needs without importing them: the modules of its threads and
// child processes, and data such as WebAssembly. Both builds follow these links, so neither has a list.
import { dirname, join } from 'node:path'

/** `new URL(`./NAME${extname(import.meta.filename)}`, import.meta.url)` names a module to run. */
const THREAD =
  /new URL\(\s*`\.\/([\w-]+)\$\{extname\(import\.meta\.filename\)\}`,\s*import\.meta\.url,?\s*\)/g
/** `new URL('./PATH', import.meta.url)` names a data file. */
const DATA = /new URL\(\s*'\.\/([\w./-]+(?<!\.[jt]s))',\s*import\.meta\.url,?\s*\)/g
/** Loads a package that is left out of the bundle. */
const REQUIRE = /createRequire\(import\.meta\.url\)/g
/** These modules ask where they lie, and expect to be moved into the bundle. */
const LOCATORS = ['host/package-root.ts', 'host/source-stacks.ts']

/**
 * Calls `visit('thread' | 'data', path)` for each link of the file at `path`, and returns the text
 * with each link pointing at the name that `visit` returned. Paths are relative to the checkout.
 * Throws on any other use of `import.meta`, which would mean something else in the bundle.
 */
export function followLinks(path, text, visit) {
  if (LOCATORS.includes(path)) return text
  const unknown = [THREAD, DATA, REQUIRE].reduce((rest, form) => rest.replace(form, ''), text)
  if (unknown.includes('import.meta')) {
    throw new Error(`${path} uses import.meta in a form that scripts/source-links.js does not know`)
  }
  const replacer = (kind, ending) => (link, name) => {
    const target = visit(kind, join(dirname(path), name + ending))
    // The same number of lines keeps the source map right.
    return `new URL('./${target}', import.meta.url${link.replace(/[^\n]/g, '')})`
  }
  return text.replace(DATA, replacer('data', '')).replace(THREAD, replacer('thread', '.ts'))
}
