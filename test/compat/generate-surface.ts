/**
 * Writes `surface.json` from the released code.
 *
 * Usage: node test/compat/generate-surface.ts CHECKOUT RELEASE
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { folderOf, releasedCheckout, RELEASES } from './release.ts'
import { collectSurface } from './surface.ts'

const release = RELEASES.find((each) => each === process.argv[3])
if (release === undefined) throw new Error(`pass a checkout, then ${RELEASES.join(' or ')}`)
const surface = await collectSurface(releasedCheckout(release))
mkdirSync(folderOf(release), { recursive: true })
writeFileSync(join(folderOf(release), 'surface.json'), `${JSON.stringify(surface, null, 2)}\n`)
