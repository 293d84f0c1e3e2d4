// Finds the bundle of the present sources, and builds it if there is none. Node needs three seconds
// to load the 2,300 files of a Stele node, and one to load their bundle.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { SOURCES } from '../../../host/build-version.ts'

const ROOT = resolve(import.meta.dirname, '../../..')
const CACHE = join(ROOT, 'node_modules/.cache/bundles')
const BUILD = 'test/helpers/bundles/build.ts'
/** A network that was started before an edit still loads parts of its own bundle. */
const KEEP_MS = 86_400_000

const sourceFiles = () =>
  SOURCES.filter((name) => name !== 'package.json').flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true }).map((name) => `${folder}/${name}`),
  )

/** Returns the bundle's folder. */
export function bundleOf(kind: 'commands' | 'libraries'): string {
  const inputs = [BUILD, 'package.json', 'package-lock.json']
  const hash = createHash('sha256').update(ROOT)
  for (const path of kind === 'commands' ? [...inputs, ...sourceFiles()] : inputs) {
    const { size, mtimeMs } = statSync(`${ROOT}/${path}`)
    hash.update(`${path} ${size} ${mtimeMs}\n`)
  }
  const folder = join(CACHE, `${kind}-${hash.digest('hex').slice(0, 16)}`)
  if (existsSync(folder)) return folder

  mkdirSync(CACHE, { recursive: true })
  for (const path of readdirSync(CACHE).map((name) => join(CACHE, name))) {
    const built = statSync(path, { throwIfNoEntry: false })?.mtimeMs
    if (built < Date.now() - KEEP_MS) rmSync(path, { recursive: true, force: true })
  }
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  execFileSync(process.execPath, [join(ROOT, BUILD), kind, folder], { env })
  return folder
}
