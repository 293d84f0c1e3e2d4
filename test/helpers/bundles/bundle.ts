// Finds the bundle of the largest libraries, which test files load, and builds it if there is none.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'

const ROOT = resolve(import.meta.dirname, '../../..')
const CACHE = join(ROOT, 'node_modules/.cache/bundles')
const BUILD = 'test/helpers/bundles/build.ts'
/** A run that was started before an edit still loads parts of its own bundle. */
const KEEP_MS = 86_400_000

/** Returns the bundle's folder. */
export function librariesBundle(): string {
  const inputs = [BUILD, 'package.json', 'package-lock.json']
  const hash = createHash('sha256').update(ROOT)
  for (const path of inputs) {
    const { size, mtimeMs } = statSync(`${ROOT}/${path}`)
    hash.update(`${path} ${size} ${mtimeMs}\n`)
  }
  const folder = join(CACHE, `libraries-${hash.digest('hex').slice(0, 16)}`)
  if (existsSync(folder)) return folder

  mkdirSync(CACHE, { recursive: true })
  for (const path of readdirSync(CACHE).map((name) => join(CACHE, name))) {
    const built = statSync(path, { throwIfNoEntry: false })?.mtimeMs
    if (built < Date.now() - KEEP_MS) rmSync(path, { recursive: true, force: true })
  }
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  execFileSync(process.execPath, [join(ROOT, BUILD), folder], { env })
  return folder
}
