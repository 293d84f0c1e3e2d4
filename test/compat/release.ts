/** Names the released commits and loads modules from a checkout. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** Releases 0.1.0, 0.2.0, 0.3.0, 0.4.0, 0.5.0 and 0.6.0. */
export const RELEASES = [
  'c22edce',
  '4deff9f4',
  '0b3c5777',
  'bb52f782',
  '664b2f58',
  'da58f9de7',
] as const
export type Release = (typeof RELEASES)[number]

/** The release whose public names are kept. Its folder has the only list of them. */
export const NAMED_RELEASE: Release = 'da58f9de7'

/** Holds the files that the released code produced. */
export const folderOf = (release: Release): string => join(import.meta.dirname, release)

/** The oldest release, from which the rolling upgrade starts. */
export const RELEASE = RELEASES[0]
export const RELEASE_FOLDER = folderOf(RELEASE)
export const THIS_CHECKOUT = resolve(import.meta.dirname, '../..')

/** Returns the checkout named on the command line. It must be at `release` and unmodified. */
export function releasedCheckout(release: Release): string {
  const path = process.argv[2]
  if (path === undefined) throw new Error(`pass the path of a checkout of ${release}`)
  const git = (...args: string[]) => execFileSync('git', ['-C', path, ...args]).toString()
  if (!git('rev-parse', 'HEAD').startsWith(release)) throw new Error(`${path} is not at ${release}`)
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
