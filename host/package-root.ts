/** Finds the checkout or the installed package, from a source file, a compiled one or the bundle. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'

function rootAbove(folder: string): string {
  if (existsSync(join(folder, 'node/stele'))) return folder
  if (dirname(folder) === folder) throw new Error('the package lacks its launcher, node/stele')
  return rootAbove(dirname(folder))
}

/** The folder that holds `node/stele`, `ops/` and `dist/`. */
export const PACKAGE_ROOT: string = rootAbove(import.meta.dirname)

/** An installed package has no sources. */
export const IS_CHECKOUT: boolean = existsSync(join(PACKAGE_ROOT, 'cli/main.ts'))
