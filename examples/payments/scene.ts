/** What the steps of the payments demo share: a sample network, and its command line. */
import { switchOnFeatures } from '../../cli/demo/features.ts'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { commandsOn, type NetworkScene } from '../shared/sample-scene.ts'
import type { Say } from '../shared/run-demo.ts'
import { ADD_ONS } from '../../main/add-ons.ts'

export type Scene = NetworkScene

export async function setScene(network: SampleNetwork, say: Say): Promise<Scene> {
  await switchOnFeatures(network.directory, ['coin', 'claims'], ADD_ONS)
  return { network, stele: await commandsOn(network, import.meta.dirname, say) }
}
