// Provides helm, docker-compose and nginx, which check the files in ops/.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { installed, run } from './cache.ts'

const PACKAGES = ['kubernetes-helm=4.2', 'docker-compose', 'nginx=1.31']

/** The path of conda-forge's build if micromamba is installed, otherwise the name on the PATH. */
export async function deployTool(name: 'helm' | 'docker-compose' | 'nginx'): Promise<string> {
  if (spawnSync('micromamba', ['--version']).error !== undefined) {
    if (spawnSync(name, ['--help']).error === undefined) return name
    throw new Error(`This test needs ${name} on the PATH, or micromamba to install it.`)
  }
  const create = ['create', '-y', '-q', '--override-channels', '-c', 'conda-forge', ...PACKAGES]
  const folder = await installed('deploy', String(PACKAGES), (folder) =>
    run('micromamba', [...create, '-p', join(folder, 'env')]),
  )
  return join(folder, 'env/bin', name)
}
