/** Finds the checkout or the installed package, from a source file, a compiled one or the bundle. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'

/** Built code lies one folder deeper, below dist/ or .bundles/. */
const TO_ROOT = import.meta.filename.endsWith('.ts') ? '..' : '../..'

/** The folder that holds `node/stele`, `ops/` and `dist/`. */
export const PACKAGE_ROOT: string = join(import.meta.dirname, TO_ROOT)

/** An installed package has no sources. */
export const IS_CHECKOUT: boolean = existsSync(join(PACKAGE_ROOT, 'cli/main.ts'))
