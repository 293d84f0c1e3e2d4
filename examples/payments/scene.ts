/** What the steps of the payments demo share: a sample network, and its command line. */
import { join } from 'node:path'
import { switchOnFeatures } from '../../cli/demo/features.ts'
import { saveContext } from '../../cli/demo/sample-context.ts'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { Commands } from '../dataset/commands.ts'
import type { Say } from '../shared/run-demo.ts'

export interface Scene {
  readonly network: SampleNetwork
  readonly stele: Commands
}

export async function setScene(network: SampleNetwork, say: Say): Promise<Scene> {
  await switchOnFeatures(network.directory, ['coin', 'claims'])
  const contexts = join(network.directory, 'contexts.json')
  await saveContext(network, contexts)
  process.env['STELE_CONTEXTS'] = contexts
  const show = (line: string): void => say(`    $ ${line.replace(`${import.meta.dirname}/`, '')}`)
  return { network, stele: new Commands(network.directory, show) }
}
