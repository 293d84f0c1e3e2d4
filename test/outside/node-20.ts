// The oldest Node that the install and the SDK support, with the npm that came with it.
import { symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { installed, run } from './cache.ts'

export const NODE_20 = '20.19.6'
const PACKAGES = [`node-linux-${process.arch}@${NODE_20}`, 'npm@10.9.10']

/** The folder to put first on the `PATH`. It has `node`, `npm` and `npx`. */
export async function installNode20(): Promise<string> {
  const home = await installed('node-20', PACKAGES.join(' '), async (folder) => {
    const quietly = ['--no-audit', '--no-fund', '--ignore-scripts']
    await run('npm', ['install', '--prefix', folder, ...quietly, ...PACKAGES])
    // Tests take every folder under a node_modules/ off the PATH.
    await symlink('node_modules/.bin', join(folder, 'bin'))
  })
  return join(home, 'bin')
}
