// Finds the module that runs the command line. The package has one bundle. A checkout bundles its
// sources again after an edit. Like launch.js, this is plain JavaScript.
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** The checkout, or the package's dist/. */
const ROOT = join(import.meta.dirname, '..')
const SOURCE = join(ROOT, 'cli/main.ts')
export const BUNDLES = join(ROOT, '.bundles')
/** Names a checkout's newest bundle, and the files that it was made from. */
export const CURRENT = join(BUNDLES, 'current.json')

/** Changes whenever the file does. `path` is relative to the checkout. */
export function stampOf(path) {
  const found = statSync(`${ROOT}/${path}`, { throwIfNoEntry: false })
  return found === undefined ? 'missing' : `${found.size} ${found.mtimeMs}`
}

export function currentBundle() {
  if (!existsSync(CURRENT)) return undefined
  const { number, stamps } = JSON.parse(readFileSync(CURRENT, 'utf8'))
  return { folder: join(BUNDLES, String(number)), stamps }
}

const isUpToDate = ({ folder, stamps }) =>
  existsSync(folder) && Object.entries(stamps).every(([path, stamp]) => stampOf(path) === stamp)

/** False after `npm install --omit=dev`, and for a service that may not write to the checkout. */
function canBuild() {
  if (!existsSync(join(ROOT, 'node_modules/rolldown'))) return false
  try {
    accessSync(existsSync(BUNDLES) ? BUNDLES : ROOT, constants.W_OK)
    return true
  } catch (error) {
    if (['EACCES', 'EPERM', 'EROFS'].includes(error.code)) return false
    throw error
  }
}

/** The bundler runs in a process of its own, so that a service does not keep its memory. */
export function buildBundle() {
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const script = join(ROOT, 'scripts/build-program.js')
  const { status } = spawnSync(process.execPath, [script], { env, stdio: ['ignore', 2, 2] })
  if (status !== 0) throw new Error('the sources could not be bundled')
  return currentBundle().folder
}

/** Returns the URL of the module that exports `runCli`. */
export function findProgram() {
  if (!existsSync(SOURCE)) return pathToFileURL(join(ROOT, 'program/main.js')).href
  if (process.env.STELE_FROM_SOURCES === '1') return pathToFileURL(SOURCE).href
  const current = currentBundle()
  const isUsable = current !== undefined && isUpToDate(current)
  if (!isUsable && !canBuild()) return pathToFileURL(SOURCE).href
  const folder = isUsable ? current.folder : buildBundle()
  // A later build removes the bundles that no process holds open.
  openSync(folder, 'r')
  return pathToFileURL(join(folder, 'main.js')).href
}
