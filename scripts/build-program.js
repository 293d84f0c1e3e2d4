// Builds the program of a checkout into a numbered folder of .bundles/, and makes it the current
// one. A running process loads parts of its bundle later, so a folder stays while it is held open.
import {
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { BUNDLES, CURRENT, currentBundle, stampOf } from '../cli/find-program.js'
import { bundleProgram } from './bundle-program.js'

/** Besides the sources, these decide what the bundle holds. */
const RECIPE = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'scripts/bundle-program.js',
  'scripts/licence-notices.js',
  'scripts/source-links.js',
]

/** A process may end at any moment or belong to another user, and only Linux has /proc. */
function fromProc(read, path) {
  try {
    return read(path)
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(error.code)) return []
    throw error
  }
}

function removeUnused() {
  const folders = readdirSync(BUNDLES, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => join(BUNDLES, name))
  const open = fromProc(readdirSync, '/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => fromProc(readdirSync, `/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`))
    .flatMap((link) => fromProc(readlinkSync, link))
  const used = new Set([...open, currentBundle()?.folder])
  for (const folder of folders)
    if (!used.has(folder)) rmSync(folder, { recursive: true, force: true })
}

/** The compile cache goes by paths, so the lowest free number keeps it from growing with each edit. */
function moveToFreeNumber(draft) {
  for (let number = 0; ; number++) {
    try {
      renameSync(draft, join(BUNDLES, String(number)))
      return number
    } catch (error) {
      if (error.code !== 'ENOTEMPTY' && error.code !== 'EEXIST') throw error
    }
  }
}

const draft = join(BUNDLES, `draft-${process.pid}`)
rmSync(draft, { recursive: true, force: true })
mkdirSync(draft, { recursive: true })
openSync(draft, 'r')

// A file is stamped before it is read, so an edit during the build leads to another one.
const stamps = Object.fromEntries(RECIPE.map((path) => [path, stampOf(path)]))
await bundleProgram(draft, (path) => (stamps[path] = stampOf(path)))
removeUnused()
const number = moveToFreeNumber(draft)
writeFileSync(`${CURRENT}.${process.pid}`, JSON.stringify({ number, stamps }))
renameSync(`${CURRENT}.${process.pid}`, CURRENT)
