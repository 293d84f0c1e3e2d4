/** Names the released commit and loads modules from a checkout. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

export const RELEASE = 'c22edce'
/** Holds the files that the released code produced. */
export const RELEASE_FOLDER = join(import.meta.dirname, RELEASE)
export const THIS_CHECKOUT = resolve(import.meta.dirname, '../..')

/** Returns the checkout named on the command line. It must be at the release and unmodified. */
export function releasedCheckout(): string {
  const path = process.argv[2]
  if (path === undefined) throw new Error(`pass the path of a checkout of ${RELEASE}`)
  const git = (...args: string[]) => execFileSync('git', ['-C', path, ...args]).toString()
  if (!git('rev-parse', 'HEAD').startsWith(RELEASE)) throw new Error(`${path} is not at ${RELEASE}`)
  if (git('status', '--porcelain', '--untracked-files=no') !== '') {
    throw new Error(`${path} has local changes`)
  }
  return resolve(path)
}

/** Imports the first of `paths` that exists. For a moved module, list the new path first. */
export async function importFrom<T>(checkout: string, ...paths: string[]): Promise<T> {
  const found = paths.map((path) => join(checkout, path)).find((path) => existsSync(path))
  if (found === undefined) throw new Error(`${checkout} has no ${paths.join(' or ')}`)
  return (await import(pathToFileURL(found).href)) as T
}
