// SMART's own JavaScript client. Its browser build needs none of its large dependencies.
import { join } from 'node:path'
import { installed, run } from './cache.ts'

const VERSION = '2.6.3'
const BUILD = 'package/build/fhir-client.pure.min.js'

/** The path of the script. */
export async function installSmartClient(): Promise<string> {
  const home = await installed('fhirclient', VERSION, async (folder) => {
    await run('npm', ['pack', '--pack-destination', folder, `fhirclient@${VERSION}`])
    await run('tar', ['-xzf', join(folder, `fhirclient-${VERSION}.tgz`), '-C', folder, BUILD])
  })
  return join(home, BUILD)
}
