// Installs a released commit from the repository's history, with its own dependencies.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { installed, run } from '../outside/cache.ts'
import { RELEASE, RELEASES, THIS_CHECKOUT, type Release } from './release.ts'

export const LAST_RELEASE = RELEASES.at(-1)!
/** The releases whose code a test runs. */
export const RUNNING_RELEASES: readonly Release[] = [
  'c22edce',
  '4deff9f4',
  '664b2f58',
  LAST_RELEASE,
]
export const RELEASE_ABSENT = `the git history does not have ${RELEASE}: fetch all of it`

/** A history that has the oldest release has the later ones too. */
export const hasRelease = (): boolean =>
  spawnSync('git', ['-C', THIS_CHECKOUT, 'cat-file', '-e', `${RELEASE}^{commit}`]).status === 0

/** Returns the folder of the checkout. An early release gets the entries that `bundle-release.ts` lists. */
export function installRelease(release: Release = RELEASE): Promise<string> {
  const recipe = release + readFileSync(join(import.meta.dirname, 'bundle-release.ts'), 'utf8')
  return installed(`stele-${release}`, recipe, async (folder) => {
    const archive = join(folder, 'release.tar')
    await run('git', ['-C', THIS_CHECKOUT, 'archive', '-o', archive, release])
    await run('tar', ['-xf', archive, '-C', folder])
    const flags = ['--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund']
    if (existsSync(join(folder, 'scripts/build-program.js'))) {
      // A later release bundles itself at its first start, with its development dependencies.
      await run('npm', ['ci', ...flags])
      return run(join(folder, 'node/stele'), ['--version'])
    }
    await run('npm', ['ci', '--omit=dev', ...flags])
    const { bundleRelease } = await import('./bundle-release.ts')
    await bundleRelease(realpathSync(folder))
  })
}
