// Builds the program of a checkout into a new folder of .bundles/, and makes it the current one.
// A running process loads parts of its bundle later. So a folder stays while it is held open, and
// its name is never used again: the parts of two builds do not fit together.
import {
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { BUNDLES, CURRENT, currentBundle, stampOf } from '../main/find-program.js'
import { compileCacheFolder } from '../host/compile-cache.js'
import { bundleProgram } from './bundle-program.js'

/** Besides the sources, these decide what the bundle holds. npm lists its installation in the third. */
const RECIPE = [
  'package.json',
  'package-lock.json',
  'node_modules/.package-lock.json',
  'tsconfig.json',
  'scripts/bundle-program.js',
  'scripts/licence-notices.js',
  'scripts/source-links.js',
]

/** Undefined if the process has ended or belongs to another user, and without Linux's /proc. */
function fromProc(read, path) {
  try {
    return read(`/proc/${path}`, 'utf8')
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(error.code)) return undefined
    throw error
  }
}

/** The paths that processes hold open. Undefined if Stele runs where this user cannot look. */
function openPaths() {
  const paths = new Set()
  for (const pid of fromProc(readdirSync, '')?.filter((name) => /^\d+$/.test(name)) ?? []) {
    const handles = fromProc(readdirSync, `${pid}/fd`)
    const isStele = () => fromProc(readFileSync, `${pid}/cmdline`)?.includes('main/launch.js')
    if (handles === undefined && isStele()) return undefined
    for (const handle of handles ?? []) paths.add(fromProc(readlinkSync, `${pid}/fd/${handle}`))
  }
  return paths
}

/** Removes the bundles that no process uses. This process holds the folder `built` open. */
function removeUnused(built) {
  const names = readdirSync(BUNDLES).filter((name) => /^\d+-\d+$/.test(name))
  const used = openPaths()
  // A list without that folder would lack those of other processes too, as it does without /proc.
  if (!used?.has(built)) return
  used.add(currentBundle()?.folder)
  const compiled = compileCacheFolder()
  for (const name of names) {
    const folder = join(BUNDLES, name)
    const isOwn = statSync(folder, { throwIfNoEntry: false })?.uid === process.getuid()
    if (used.has(folder) || !isOwn) continue
    rmSync(folder, { recursive: true, force: true })
    if (compiled !== undefined) rmSync(join(compiled, name), { recursive: true, force: true })
  }
}

// Services under other users read this code, and none of them may change it.
process.umask(0o022)
const name = `${Date.now()}-${process.pid}`
const folder = join(BUNDLES, name)
mkdirSync(folder, { recursive: true })
openSync(folder, 'r')

// A file is stamped before it is read, so an edit during the build leads to another one.
const stamps = Object.fromEntries(RECIPE.map((path) => [path, stampOf(path)]))
await bundleProgram(folder, (path) => (stamps[path] = stampOf(path)))
removeUnused(folder)
writeFileSync(`${CURRENT}.${process.pid}`, JSON.stringify({ name, stamps }))
renameSync(`${CURRENT}.${process.pid}`, CURRENT)
