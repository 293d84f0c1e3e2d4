// Finds the module that runs the command line. The package has one bundle. A checkout bundles its
// sources again after an edit. Like launch.js, this is plain JavaScript.
import { spawnSync } from 'node:child_process'
import {
  accessSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readFileSync,
  statSync,
} from 'node:fs'
import * as modules from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** The checkout, or the package's dist/. An old Node must get as far as the launcher's message. */
const ROOT = fileURLToPath(new URL('..', import.meta.url))
const SOURCE = join(ROOT, 'main/cli.ts')
export const BUNDLES = join(ROOT, '.bundles')
/** Names a checkout's newest bundle, and the files that it was made from. */
export const CURRENT = join(BUNDLES, 'newest.json')

/** Changes whenever the file does. `path` is relative to the checkout. */
export function stampOf(path) {
  const found = statSync(ROOT + path, { throwIfNoEntry: false })
  return found === undefined ? 'missing' : `${found.size} ${found.mtimeMs}`
}

/** Undefined before the first build, and if this user cannot read its record or a crash tore it. */
export function currentBundle() {
  try {
    const { name, stamps } = JSON.parse(readFileSync(CURRENT, 'utf8'))
    return { name, folder: join(BUNDLES, name), stamps }
  } catch (error) {
    if (error instanceof SyntaxError || ['ENOENT', 'EACCES'].includes(error.code)) return undefined
    throw error
  }
}

const isUpToDate = ({ folder, stamps }) =>
  existsSync(folder) && Object.entries(stamps).every(([path, stamp]) => stampOf(path) === stamp)

/** False after `npm install --omit=dev`, in a read-only checkout, and in that of another user. */
function canBuild() {
  if (!existsSync(join(ROOT, 'node_modules/rolldown'))) return false
  if (statSync(ROOT).uid !== process.getuid()) return false
  try {
    accessSync(existsSync(BUNDLES) ? BUNDLES : ROOT, constants.W_OK)
    return true
  } catch (error) {
    if (['EACCES', 'EPERM', 'EROFS'].includes(error.code)) return false
    throw error
  }
}

/** The bundler runs in a process of its own, so that a service does not keep its memory. */
function buildBundle() {
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const script = join(ROOT, 'scripts/build-program.js')
  const { status } = spawnSync(process.execPath, [script], { env, stdio: ['ignore', 2, 2] })
  if (status !== 0) throw new Error('the sources could not be bundled')
  return currentBundle()
}

/** Returns the `url` of the module that exports `runCli`, and the `name` of a checkout's bundle. */
export function findProgram() {
  const moduleAt = (path, name = '') => ({ url: pathToFileURL(path).href, name })
  if (!existsSync(SOURCE)) return moduleAt(join(ROOT, 'program/main.js'))
  if (process.env.STELE_FROM_SOURCES === '1') return moduleAt(SOURCE)
  const current = currentBundle()
  const isUsable = current !== undefined && isUpToDate(current)
  if (!isUsable && !canBuild()) return moduleAt(SOURCE)
  const { folder, name } = isUsable ? current : buildBundle()
  // A later build removes the bundles that no process holds open.
  openSync(folder, 'r')
  return moduleAt(join(folder, 'main.js'), name)
}

/**
 * Returns a check that ends the process if another package has been installed over this one. The
 * parts of two bundles have the same file names but other exports, so they must never be mixed.
 */
function guardAgainstReplacement(entry) {
  // While the file is open, no other file can get its number.
  const opened = openSync(entry, 'r')
  const checked = new Set()
  return (part) => {
    if (checked.has(part)) return
    checked.add(part)
    if (statSync(entry, { throwIfNoEntry: false })?.ino === fstatSync(opened).ino) return
    process.stderr.write('stele: another version was installed, so this process must restart\n')
    process.exit(1)
  }
}

/**
 * Imports the module that `findProgram` named. The parts of a bundle lie in one folder and import
 * each other thousands of times, so Node is spared its search for links and package scopes.
 */
export function importProgram(url) {
  const folder = new URL('./', url).href
  const requireSameBundle = guardAgainstReplacement(new URL(url))
  function resolve(specifier, context, next) {
    const isPart = context.parentURL?.startsWith(folder) && /^\.\/[\w.-]+\.js$/.test(specifier)
    if (!isPart) return next(specifier, context)
    requireSameBundle(specifier)
    return { url: folder + specifier.slice(2), format: 'module', shortCircuit: true }
  }
  if (url.endsWith('.js')) modules.registerHooks({ resolve })
  return import(url)
}
