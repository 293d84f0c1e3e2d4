/** Writes the commands with which the portal's tour has its user stop a node and start it again. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SampleNode } from '../../client/gateway/settings.ts'
import { LAUNCHER } from '../devnet/children.ts'
import type { DevNode } from '../devnet/dev-network.ts'

const shellWord = (path: string): string =>
  /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`

/**
 * The commands work in any folder, with no `stele` on the PATH. The first reads the process id from
 * the node's lock, so it also stops a node that was started again.
 */
export function nodeCommands({ id, data, folder }: DevNode): SampleNode {
  return {
    member: id,
    stop: `kill $(cat ${shellWord(join(data, 'node.lock.pid'))})`,
    start: `${shellWord(LAUNCHER)} start --config ${shellWord(join(folder, 'config.yaml'))}`,
  }
}

export function listSampleNodes(directory: string, nodes: readonly DevNode[]): void {
  const json = JSON.stringify(nodes.map(nodeCommands), null, 2)
  writeFileSync(join(directory, 'people', 'nodes.json'), `${json}\n`)
}
