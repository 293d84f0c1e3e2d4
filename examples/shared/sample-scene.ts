/** The network of `stele up` for a demo, and the command line on it. */
import { join } from 'node:path'
import { saveContext } from '../../cli/demo/sample-context.ts'
import { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { Commands } from '../dataset/commands.ts'
import type { Demo, Say } from './run-demo.ts'

export interface NetworkScene {
  readonly network: SampleNetwork
  readonly stele: Commands
}

/** Unlike its base class, it may be stopped while it is still starting. */
class TemporaryNetwork extends SampleNetwork {
  readonly #stopping = new AbortController()
  #starting: Promise<void> | undefined

  constructor() {
    super(undefined)
  }

  begin(onWarning: Say): Promise<void> {
    this.#starting = this.start({ signal: this.#stopping.signal, onProgress: () => {}, onWarning })
    return this.#starting
  }

  override async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.allSettled([this.#starting])
    await super.stop()
  }
}

/** The options of `runDemo` for this network. */
export const ON_SAMPLE_NETWORK: Pick<Demo<TemporaryNetwork, never>, 'network' | 'start'> = {
  network: TemporaryNetwork,
  start: ['starting four institutions', (network, say) => network.begin(say)],
}

/** Commands that find the network and its people by name. `folder` is left out of what is shown. */
export async function commandsOn(network: SampleNetwork, folder: string, say: Say) {
  const contexts = join(network.directory, 'contexts.json')
  await saveContext(network, contexts)
  process.env['STELE_CONTEXTS'] = contexts
  return new Commands(network.directory, (line) =>
    say(`    $ ${line.replaceAll(`${folder}/`, '')}`),
  )
}
