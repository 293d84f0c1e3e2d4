// Lets the services of any network share processes, as those of a sample network do.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { INSTITUTIONS } from '../../../cli/demo/people.ts'
import { ServiceHosts } from './service-hosts.ts'

/** Returns a function in place of `startChild`. Its services can be stopped, but not killed. */
export function sharedLauncher(t) {
  const hosts = new ServiceHosts()
  const root = mkdtempSync(join(tmpdir(), 'stele-hosts-'))
  // The hosts keep their logs in a folder of this name.
  const logs = join(root, INSTITUTIONS[0].slug)
  mkdirSync(logs)
  t.teardown(async () => {
    await hosts.end()
    rmSync(root, { recursive: true })
  })
  return (kind, args) => hosts.start(kind, args, logs)
}
