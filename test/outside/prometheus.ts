// Provides Debian's Prometheus. The package is only unpacked: installing it would start a service.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { installed, run } from './cache.ts'

/** The folder with `prometheus` and `promtool`. */
export async function installPrometheus(): Promise<string> {
  const root = await installed('prometheus', 'debian', async (folder) => {
    // Debian 13 moved promtool into a package of its own.
    const download = 'apt-get download prometheus $(apt-cache pkgnames promtool | grep -x promtool)'
    await run('sh', ['-c', `cd "$0" && ${download}`, folder])
    for (const name of readdirSync(folder))
      await run('dpkg-deb', ['-x', join(folder, name), folder])
  })
  return join(root, 'usr/bin')
}
