/**
 * Writes `surface.json` from the released code.
 *
 * Usage: node test/compat/generate-surface.ts CHECKOUT
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RELEASE_FOLDER, releasedCheckout } from './release.ts'
import { collectSurface } from './surface.ts'

const surface = await collectSurface(releasedCheckout())
mkdirSync(RELEASE_FOLDER, { recursive: true })
writeFileSync(join(RELEASE_FOLDER, 'surface.json'), `${JSON.stringify(surface, null, 2)}\n`)
